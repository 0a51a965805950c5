/**
 * Measures the usage of clients against the quotas of one kind.
 *
 * The meters only compute throttle times; the caller delays or rejects the request. Clients that share a quota share a
 * meter, and a client without a quota is not measured.
 */

import { BoundedMap } from "../../core/collections/bounded_map.ts";
import { ClientLimits, type QuotaEntity, type QuotaUse, THROTTLED_FOR_MS } from "./limits.ts";
import { type QuotaWindows, SampledRate } from "./sampled_rate.ts";

/**
 * The maximum number of clients whose usage is tracked at the same time. A limit is needed, because clients choose
 * their own ids.
 */
const MAX_MEASURED = 10_000;

/** The client that a quota applies to. */
export interface MeasuredClient {
  readonly user: string;
  readonly clientId: string;
}

/** The usage of the clients that share a limit. */
interface Meter {
  /** One of those clients. */
  readonly client: MeasuredClient;
  readonly rate: SampledRate;
  readonly bucket: TokenBucket;
  throttledUntilMs: number;
}

export class Meters {
  /** Metrics: the total recorded usage, and the number of times that a client was throttled. */
  counted = 0;
  heldBack = 0;
  protected readonly windows: QuotaWindows;
  readonly kind: string;
  readonly #meters = new BoundedMap<string, Meter>(MAX_MEASURED);
  #limits: ClientLimits;

  /** `kind` is Kafka's name of the limit, such as `producer_byte_rate`. */
  constructor(kind: string, windows: QuotaWindows) {
    this.kind = kind;
    this.windows = windows;
    this.#limits = new ClientLimits(kind, []);
  }

  get isActive(): boolean {
    return !this.#limits.isEmpty;
  }

  useQuotas(entities: Iterable<QuotaEntity>): void {
    this.#limits = new ClientLimits(this.kind, entities);
    if (this.#limits.isEmpty) this.#meters.clear();
    for (const meter of this.#meters.values()) meter.throttledUntilMs = -Infinity;
  }

  onThrottled(client: MeasuredClient, untilMs: number): void {
    const meter = this.find(client)?.meter;
    if (meter !== undefined) meter.throttledUntilMs = Math.max(meter.throttledUntilMs, untilMs);
  }

  /** Yields the use of each limit by the clients that have used it or were throttled lately. */
  *uses(nowMs: number): Generator<QuotaUse> {
    for (const [sharedBy, meter] of this.#meters) {
      const applied = this.#limits.find(meter.client.user, meter.client.clientId);
      const rate = meter.rate.perSecond(nowMs);
      const isThrottled = meter.throttledUntilMs > nowMs - THROTTLED_FOR_MS;
      if (applied?.sharedBy !== sharedBy || (rate === 0 && !isThrottled)) continue;
      const { source, user, clientId } = applied;
      yield { source, quota: this.kind, user, clientId, ip: null, rate, isThrottled };
    }
  }

  protected find(client: MeasuredClient): { readonly limit: number; readonly meter: Meter } | null {
    const applied = this.#limits.isEmpty ? null : this.#limits.find(client.user, client.clientId);
    if (applied === null) return null;
    const meter = this.#meters.use(applied.sharedBy, () => ({
      client,
      rate: new SampledRate(this.windows),
      bucket: new TokenBucket(this.windows),
      throttledUntilMs: -Infinity,
    }));
    return { limit: applied.limit, meter };
  }

  protected count({ rate }: Meter, value: number, nowMs: number): void {
    rate.record(value, nowMs);
    this.counted += value;
  }
}

/** Meters for quotas whose usage is recorded after a request was processed: produced bytes and request time. */
export class RateMeters extends Meters {
  /** Records usage; returns the throttle time in milliseconds. */
  record(client: MeasuredClient, value: number, nowMs: number): number {
    const found = this.find(client);
    if (found === null) return 0;
    this.count(found.meter, value, nowMs);
    const waitMs = found.meter.rate.waitMs(found.limit, nowMs);
    if (waitMs > 0) this.heldBack++;
    return waitMs;
  }

  /** Returns the throttle time that the usage so far requires, in milliseconds. */
  waitMs(client: MeasuredClient, nowMs: number): number {
    const found = this.find(client);
    return found === null ? 0 : found.meter.rate.waitMs(found.limit, nowMs);
  }
}

/**
 * Token-bucket meters, for quotas that can refuse work: controller mutations and fetched bytes. Unlike a sampled rate, a
 * bucket never forgets a debt, so a client gains nothing by reconnecting.
 */
export class TokenMeters extends Meters {
  /**
   * Takes tokens and returns 0. If the client's bucket lacks the tokens that the request needs in advance, takes nothing
   * and returns the throttle time in milliseconds.
   */
  take(client: MeasuredClient, tokens: number, nowMs: number): number {
    const found = this.find(client);
    if (found === null) return 0;
    const waitMs = found.meter.bucket.waitMs(found.limit, nowMs, this.neededInAdvance(tokens, found.limit));
    if (waitMs > 0) this.heldBack++;
    else {
      found.meter.bucket.take(tokens, found.limit, nowMs);
      this.count(found.meter, tokens, nowMs);
    }
    return waitMs;
  }

  /**
   * Takes tokens even if the bucket is already empty. This is for requests that cannot be rejected for exceeding the
   * quota, such as those of old API versions. Returns the throttle time in milliseconds.
   */
  overdraw(client: MeasuredClient, tokens: number, nowMs: number): number {
    const found = this.find(client);
    if (found === null) return 0;
    found.meter.bucket.take(tokens, found.limit, nowMs);
    this.count(found.meter, tokens, nowMs);
    const waitMs = found.meter.bucket.waitMs(found.limit, nowMs);
    if (waitMs > 0) this.heldBack++;
    return waitMs;
  }

  /** The balance that a request for `tokens` needs. By default, any bucket that is not overdrawn will do. */
  protected neededInAdvance(_tokens: number, _limit: number): number {
    return 0;
  }
}

/** Meters for `consumer_byte_rate`. As in Kafka, the burst is the quota of all windows but one. */
export class FetchMeters extends TokenMeters {
  constructor({ count, sizeMs }: QuotaWindows) {
    super("consumer_byte_rate", { count: Math.max(1, count - 1), sizeMs });
  }

  /** Returns the most bytes to read for one response, which is the burst. */
  most(client: MeasuredClient): number {
    const found = this.find(client);
    return found === null ? Infinity : Math.ceil(this.#burst(found.limit));
  }

  isOverdrawn(client: MeasuredClient, nowMs: number): boolean {
    const found = this.find(client);
    return found !== null && found.meter.bucket.waitMs(found.limit, nowMs) > 0;
  }

  /** A response needs its bytes in advance. Unlike in Kafka, a batch that is larger than the burst is still delivered. */
  protected override neededInAdvance(bytes: number, limit: number): number {
    return Math.min(bytes, this.#burst(limit));
  }

  #burst(limit: number): number {
    return limit * this.windows.count * this.windows.sizeMs / 1000;
  }
}

/**
 * A token bucket for the controller mutation quota (KIP-599) and the fetch quota. Its capacity is the rate multiplied by the total length
 * of the quota windows. A request may take more tokens than are left, which makes the balance negative.
 */
class TokenBucket {
  readonly #windows: QuotaWindows;
  /** The balance; null before the first use, when the bucket is full. */
  #tokens: number | null = null;
  #filledMs = 0;

  constructor(windows: QuotaWindows) {
    this.#windows = windows;
  }

  /** The time until the balance has reached `needed`, in milliseconds. `rate` is per second. */
  waitMs(rate: number, nowMs: number, needed = 0): number {
    return Math.max(0, Math.round((needed - this.balance(rate, nowMs)) / rate * 1000));
  }

  take(tokens: number, rate: number, nowMs: number): void {
    this.#tokens = this.balance(rate, nowMs) - tokens;
  }

  balance(rate: number, nowMs: number): number {
    const { count, sizeMs } = this.#windows;
    const capacity = rate * count * sizeMs / 1000;
    const filled = (this.#tokens ?? capacity) + rate * (nowMs - this.#filledMs) / 1000;
    this.#filledMs = nowMs;
    return this.#tokens = Math.min(capacity, filled);
  }
}
