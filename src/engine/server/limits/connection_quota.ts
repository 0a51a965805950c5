/** Limits how many connections per second each client address may open (KIP-612). */

import { BoundedMap } from "../../../common/core/collections/bounded_map.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { canonicalHost } from "../../../common/security/acl/hosts.ts";
import { hostsIn } from "../../../common/security/quota/entities.ts";
import type { HostAddresses } from "../../../common/security/quota/host_addresses.ts";
import { type QuotaEntity, type QuotaUse, THROTTLED_FOR_MS } from "../../../common/security/quota/limits.ts";
import { type QuotaWindows, SampledRate } from "../../../common/security/quota/sampled_rate.ts";
import type { QuotaMap } from "./client_quotas.ts";

const KIND = "connection_creation_rate";
/** The maximum number of client addresses whose connection rate is tracked at the same time. */
const MAX_MEASURED = 10_000;

export class ConnectionQuota {
  /** How many connections were refused. */
  heldBack = 0;
  readonly #windows: QuotaWindows;
  readonly #hosts: HostAddresses;
  readonly #logger: Logger;
  #quotas: QuotaMap | undefined;
  /** The entity with the connection rate limit of each address. The key null holds the default limit. */
  readonly #limits = new Map<string | null, QuotaEntity>();
  readonly #meters = new BoundedMap<string, { readonly rate: SampledRate; refusedMs: number }>(MAX_MEASURED);

  constructor(windows: QuotaWindows, tools: { readonly hosts: HostAddresses; readonly logger: Logger }) {
    this.#windows = windows;
    this.#hosts = tools.hosts;
    this.#logger = tools.logger;
  }

  /** Applies the quotas of a metadata image. Quotas for host names apply once the names are resolved. */
  useQuotas(quotas: QuotaMap): void {
    this.#quotas = quotas;
    this.#setLimits(quotas);
    const hosts = hostsIn([...quotas.values()].map(({ entity }) => entity));
    if (hosts.some((host) => this.#hosts.of(host) === undefined)) void this.#lookUp(hosts, quotas);
  }

  async #lookUp(hosts: readonly string[], quotas: QuotaMap): Promise<void> {
    const unknown = await this.#hosts.find(hosts);
    if (this.#quotas !== quotas) return;
    this.#setLimits(quotas);
    if (unknown.length === 0) return;
    this.#logger.warn(
      "cannot resolve the host names of some connection quotas; the broker tries again when any quota " +
        "changes",
      {
        hosts: unknown.join(", "),
      },
    );
  }

  #setLimits(quotas: QuotaMap): void {
    this.#limits.clear();
    for (const source of quotas.values()) {
      const ip = source.entity.find(({ entityType }) => entityType === "ip");
      if (ip === undefined || !source.limits.has(KIND)) continue;
      const address = ip.entityName === null ? null : this.#hosts.of(ip.entityName);
      if (address !== undefined) this.#limits.set(address, source);
    }
    if (this.#limits.size === 0) this.#meters.clear();
  }

  #sourceOf(address: string): QuotaEntity | undefined {
    return this.#limits.get(address) ?? this.#limits.get(null);
  }

  *uses(nowMs: number): Generator<QuotaUse> {
    for (const [ip, meter] of this.#meters) {
      const [source, rate] = [this.#sourceOf(ip), meter.rate.perSecond(nowMs)];
      const isThrottled = meter.refusedMs > nowMs - THROTTLED_FOR_MS;
      if (source === undefined || (rate === 0 && !isThrottled)) continue;
      yield { source, quota: KIND, user: null, clientId: null, ip, rate, isThrottled };
    }
  }

  /**
   * Counts a new connection. Returns 0 if it is within the quota. Otherwise returns a delay in milliseconds; the caller
   * must close the connection after that delay.
   */
  take(host: string, nowMs: number): number {
    if (this.#limits.size === 0) return 0;
    const address = canonicalHost(host);
    const limit = this.#sourceOf(address)?.limits.get(KIND);
    if (limit === undefined) return 0;
    const meter = this.#meters.use(
      address,
      () => ({ rate: new SampledRate(this.#windows), refusedMs: -Infinity }),
    );
    const { rate } = meter;
    rate.record(1, nowMs);
    const waitMs = Math.min(rate.waitMs(limit, nowMs), this.#windows.sizeMs);
    if (waitMs === 0) return 0;
    // Refused connections do not count; otherwise a client that keeps trying could never connect again.
    rate.record(-1, nowMs);
    meter.refusedMs = nowMs;
    this.heldBack++;
    return waitMs;
  }
}
