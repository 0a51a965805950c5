/**
 * Enforces the quotas of clients for produce, fetch and request time. The response is sent immediately and contains the
 * throttle time. During that time, the server starts no further request of the connection. So the quota also works if
 * the client ignores the throttle time (KIP-219). A Fetch over the quota also gets no records, because its
 * client could otherwise escape the quota by reconnecting. `cluster_work.ts` decides which requests are exempt.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { LogFields, Logger } from "../../../common/core/logger.ts";
import { isPending } from "../../../common/core/work/later.ts";
import { metered } from "../../../common/core/work/meter.ts";
import { isSteps, type Steps } from "../../../common/core/work/steps.ts";
import type { NodeFinding } from "../../../common/metrics/samples.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import { fetch, type FetchResponse } from "../../../common/protocol/messages/01_fetch.ts";
import { produce } from "../../../common/protocol/messages/00_produce.ts";
import { shareFetch } from "../../../common/protocol/messages/78_share_fetch.ts";
import type { Api } from "../../../common/protocol/schema.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { QuotaEntity, QuotaUse } from "../../../common/security/quota/limits.ts";
import { HostAddresses, type HostSource } from "../../../common/security/quota/host_addresses.ts";
import {
  FetchMeters,
  type MeasuredClient,
  Meters,
  RateMeters,
} from "../../../common/security/quota/meters.ts";
import type { QuotaWindows } from "../../../common/security/quota/sampled_rate.ts";
import type { Access } from "../access/access.ts";
import { isClusterWork, isForBrokers } from "./cluster_work.ts";
import { ConnectionQuota } from "./connection_quota.ts";
import { type Handler, NO_RESPONSE, type RequestContext } from "../handlers.ts";
import { EventLog } from "../../../common/core/event_log.ts";
import { clientFields } from "../request_log/fields.ts";

/** An immutable map whose values are the quota entities with their limits. The keys of the map are not needed here. */
export type QuotaMap = { readonly size: number; values(): Iterable<QuotaEntity> };

/** A finished request. */
interface FinishedRequest {
  readonly api: Api;
  readonly context: RequestContext;
  /** How long the handler took, in milliseconds. */
  readonly busyMs: number;
}

const EMPTY: QuotaMap = new Map();

export class ClientQuotas {
  readonly produced: RateMeters;
  readonly consumed: FetchMeters;
  /** Meters for the request time quota, in percent of one CPU. */
  readonly requestTime: RateMeters;
  readonly connections: ConnectionQuota;
  /** The controller enforces this quota. The broker only sees the throttle times in the responses that it forwards. */
  readonly #mutations: Meters;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #windows: QuotaWindows;
  readonly #events: EventLog;
  #quotas = EMPTY;

  constructor(config: BrokerConfig, platform: HostSource, logger: Logger) {
    this.#clock = platform.clock;
    this.#events = new EventLog({ clock: platform.clock, logger }, { linesPerSubject: 1 });
    this.#windows = quotaWindows(config);
    this.produced = new RateMeters("producer_byte_rate", this.#windows);
    this.consumed = new FetchMeters(this.#windows);
    this.requestTime = new RateMeters("request_percentage", this.#windows);
    this.#mutations = new Meters("controller_mutation_rate", this.#windows);
    this.connections = new ConnectionQuota(this.#windows, { hosts: new HostAddresses(platform), logger });
  }

  /** Applies the quotas of a metadata image, and returns whether they have changed. */
  useQuotas(quotas: QuotaMap): boolean {
    if (quotas === this.#quotas) return false;
    this.#quotas = quotas;
    this.connections.useQuotas(quotas);
    const entities = [...quotas.values()];
    for (const meters of [this.produced, this.consumed, this.requestTime, this.#mutations]) {
      meters.useQuotas(entities);
    }
    return true;
  }

  /** Returns what the clients of the last seconds use of their quotas. */
  uses(): QuotaUse[] {
    const nowMs = this.#clock.monotonicMs();
    const measured = [this.produced, this.consumed, this.requestTime, this.connections];
    return [
      ...measured.flatMap((meters) => [...meters.uses(nowMs)]),
      ...Array.from(this.#mutations.uses(nowMs), (use) => ({ ...use, rate: null })),
    ];
  }

  /** Names the throttled clients for `sluice doctor`. These are only notes, because a quota is meant to throttle. */
  findings(): NodeFinding[] {
    return this.uses().filter(({ isThrottled }) => isThrottled).map(({ quota, user, clientId, ip }) => {
      const who = Object.entries({ user, "client id": clientId, address: ip })
        .flatMap(([part, name]) => name === null ? [] : `${part} ${JSON.stringify(name)}`).join(" with ");
      return {
        status: "note",
        check: "quotas",
        detail: `${who} is throttled by ${quota}; see "sluice quota list"`,
      };
    });
  }

  /** Returns the maximum bytes of records that the client's fetch quota allows in one response. */
  maxFetchBytes(context: RequestContext): number {
    if (!this.consumed.isActive || isClusterWork(context.connection)) return Infinity;
    return this.consumed.most(clientOf(context));
  }

  /** Like {@link maxFetchBytes}, but 0 while the quota is exceeded, because acquired records cannot be withheld. */
  maxShareFetchBytes(context: RequestContext): number {
    const bytes = this.maxFetchBytes(context);
    const isOverdrawn = bytes < Infinity &&
      this.consumed.isOverdrawn(clientOf(context), this.#clock.monotonicMs());
    return isOverdrawn ? 0 : bytes;
  }

  /**
   * Counts the `bytes` of a consumer's Fetch response, and returns 0. If a quota does not allow the response, counts
   * nothing and returns the throttle time in milliseconds. The response must then have no partitions.
   */
  admitFetch(context: RequestContext, bytes: number): number {
    if (this.#quotas.size === 0 || isClusterWork(context.connection)) return 0;
    const client = clientOf(context);
    // The HTTP server pauses for this quota itself, and resumes just below the limit. Its fetches would rarely pass.
    const timeMs = context.connection.principal.via === undefined ? this.timeThrottleMs(client) : 0;
    if (timeMs > 0) return this.#throttle(context, this.requestTime, timeMs);
    const bytesMs = this.consumed.take(client, bytes, this.#clock.monotonicMs());
    return this.#throttle(context, this.consumed, bytesMs);
  }

  /** Counts time on the event loop against the client's request quota, and returns its {@link timeThrottleMs}. */
  recordTime(client: MeasuredClient, busyMs: number): number {
    // The request quota is a percentage of one CPU. Dividing `busyMs` by 10 converts it to percent of a second.
    const waitMs = this.requestTime.record(client, busyMs / 10, this.#clock.monotonicMs());
    return Math.min(waitMs, this.#windows.sizeMs);
  }

  /** Returns the throttle time for the client's request quota. As in Kafka, it is at most one quota window. */
  timeThrottleMs(client: MeasuredClient): number {
    return Math.min(this.requestTime.waitMs(client, this.#clock.monotonicMs()), this.#windows.sizeMs);
  }

  /** Records and logs that a quota delays a client by `fields.delayMs`. */
  onThrottled(
    meters: Meters,
    client: MeasuredClient,
    fields: LogFields & { readonly delayMs: number },
  ): void {
    meters.onThrottled(client, this.#clock.monotonicMs() + fields.delayMs);
    const subject = `${meters.kind} ${client.user} ${client.clientId}`;
    this.#events.info("a quota throttles a client", { quota: meters.kind, ...fields }, { subject });
  }

  /**
   * Wraps a handler so that its requests count against client quotas. If no quota is configured, the overhead is one
   * comparison.
   */
  measured(handler: Handler, access: Pick<Access, "has">): Handler {
    const { api, handle } = handler;
    return {
      ...handler,
      handle: (request, context: RequestContext) => {
        const isFree = this.#quotas.size === 0 || isClusterWork(context.connection) ||
          (isForBrokers(api, request) && access.has(context, ClusterPermission.CLUSTER_ACTION));
        return isFree ? handle(request, context) : this.#measure(handler, request, context);
      },
    };
  }

  /** Calls the handler and measures the client's usage. */
  *#measure({ api, handle }: Handler, request: unknown, context: RequestContext): Steps<unknown> {
    let busyMs = 0;
    const steps = function* (): Steps<unknown> {
      const work = handle(request, context);
      return isSteps(work) ? yield* work : work;
    };
    const measure = <T>(step: () => T): T => {
      const startMs = this.#clock.monotonicMs();
      const result = step();
      busyMs += this.#clock.monotonicMs() - startMs;
      return result;
    };
    const result = yield* metered(steps(), { measure, pause: () => null });
    const settle = (body: unknown) => this.#recordAndThrottle({ api, context, busyMs }, body);
    return isPending(result) ? result.then(settle) : settle(result);
  }

  /** Counts a request and its response against the quotas, and mutes the connection if one is exceeded. */
  #recordAndThrottle({ api, context, busyMs }: FinishedRequest, body: unknown): unknown {
    const nowMs = this.#clock.monotonicMs();
    const client = clientOf(context);
    const waitForTimeMs = this.recordTime(client, busyMs);
    const waitForBytesMs = api.key === produce.key
      ? this.produced.record(client, context.requestBytes ?? 0, nowMs)
      : api.key === shareFetch.key
      ? this.consumed.overdraw(client, consumedBytes(body as FetchResponse), nowMs)
      : 0;
    // The response may already contain a throttle time, from the controller mutation quota or from `admitFetch`. The
    // longest time wins.
    const { throttleTimeMs: existingThrottleMs = 0 } = body === NO_RESPONSE
      ? {}
      : body as { throttleTimeMs?: number };
    const waitMs = Math.max(waitForTimeMs, waitForBytesMs, existingThrottleMs);
    if (waitMs === 0 || (api.key === fetch.key && waitMs === existingThrottleMs)) return body;
    const byteQuota = api.key === produce.key ? this.produced : this.consumed;
    const otherQuota = waitMs === waitForTimeMs ? this.requestTime : this.#mutations;
    const throttleTimeMs = this.#throttle(
      context,
      waitMs === waitForBytesMs ? byteQuota : otherQuota,
      waitMs,
    );
    return body === NO_RESPONSE ? body : { ...body as object, throttleTimeMs };
  }

  /** Mutes the connection, and returns the throttle time for the response. */
  #throttle(context: RequestContext, meters: Meters, delayMs: number): number {
    if (delayMs === 0) return 0;
    context.connection.mute(delayMs);
    this.onThrottled(meters, clientOf(context), { ...clientFields(context), delayMs });
    return Math.min(delayMs, 0x7fffffff);
  }
}

/**
 * Returns the user and the client id that determine which quota applies to a request. As in Kafka, the user is the
 * principal's name without its type.
 */
export function clientOf({ clientId, connection }: RequestContext): MeasuredClient {
  return { user: connection.principal.name, clientId: clientId ?? "" };
}

function consumedBytes({ responses }: FetchResponse): number {
  let bytes = 0;
  for (const { partitions } of responses) {
    for (const { records } of partitions) {
      bytes += (records as { readonly byteLength: number } | null)?.byteLength ?? 0;
    }
  }
  return bytes;
}

/** Reads the number and length of the quota windows from the config. */
export function quotaWindows(config: BrokerConfig): QuotaWindows {
  return { count: config.get("quota.window.num"), sizeMs: config.get("quota.window.size.seconds") * 1000 };
}
