/**
 * Gives records a due time: the time from which the workers of a share group may receive them.
 *
 * The sender only adds a header; the broker enforces the delay. This file also refuses delays that exceed the topic's
 * retention.
 */

import { encodeUtf8 } from "../../core/bytes/utf8.ts";
import { RecentMap } from "../../core/collections/recent_map.ts";
import { messageOf, UsageError } from "../../core/errors.ts";
import { DELIVER_AT_HEADER, dueTimeOf } from "../../protocol/records/queue_headers.ts";
import { topicConfigValue } from "../admin/configs.ts";
import type { Cluster } from "../cluster.ts";
import type { ProducerRecord } from "../producer/options.ts";

/** A topic's retention is read again after this time. */
const RETENTION_AGE_MS = 60_000;

/** Returns the value of the header for a delay. Throws {@link UsageError} if the header cannot hold it. */
function dueTimeHeader(delayMs: number, nowMs: number): Uint8Array {
  const value = encodeUtf8(String(Math.ceil(nowMs + delayMs)));
  if (dueTimeOf(value) >= 0) return value;
  throw new UsageError(`invalid delay of ${delayMs} ms; expected less than 30,000 years`);
}

export class Delays {
  readonly #cluster: Cluster;
  /** By topic: its retention (`ms`), and when that was read. */
  readonly #retentions: RecentMap<string, { readonly readMs: number; readonly ms: number }>;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#retentions = new RecentMap(RETENTION_AGE_MS, () => cluster.options.clock.monotonicMs());
  }

  /** The time by the brokers' clock. */
  get nowMs(): number {
    return this.#cluster.brokerWallMs();
  }

  /** Returns the record with a due time instead of any that it had. The delay counts from `nowMs`. */
  delayed(record: ProducerRecord, delayMs: number, nowMs = this.nowMs): ProducerRecord {
    const others = record.headers?.filter(({ key }) => key !== DELIVER_AT_HEADER) ?? [];
    const value = dueTimeHeader(delayMs, nowMs);
    return { ...record, headers: [...others, { key: DELIVER_AT_HEADER, value }] };
  }

  /** Whether a recent {@link checkRetention} has shown that the topic keeps a record for `delayMs`. */
  isKnownToOutlast(topic: string, delayMs: number): boolean {
    const known = this.#retentions.get(topic);
    return known !== undefined && delayMs < known.ms &&
      this.#cluster.options.clock.monotonicMs() - known.readMs <= RETENTION_AGE_MS;
  }

  /**
   * Throws {@link UsageError} if retention may delete a record of an existing topic before its delay has passed. Any
   * delay is accepted if the user may not read the topic's configs.
   */
  async checkRetention(topic: string, delayMs: number): Promise<void> {
    if (this.isKnownToOutlast(topic, delayMs)) return;
    // No retention would make an invalid delay acceptable, so that error comes first.
    dueTimeHeader(delayMs, this.nowMs);
    const ms = await this.#retentionMs(topic);
    this.#retentions.set(topic, { readMs: this.#cluster.options.clock.monotonicMs(), ms });
    if (delayMs < ms) return;
    throw new UsageError(
      `cannot delay a record by ${delayMs} ms: topic "${topic}" has retention.ms=${ms}, so the record may be ` +
        `deleted before it is due; raise the retention with "sluice topic alter ${topic} -c retention.ms=DURATION"`,
    );
  }

  async #retentionMs(topic: string): Promise<number> {
    const valueOf = (config: string) => topicConfigValue(this.#cluster, topic, config);
    try {
      const retentionMs = Number(await valueOf("retention.ms") ?? -1);
      return retentionMs < 0 || await valueOf("cleanup.policy") === "compact" ? Infinity : retentionMs;
    } catch (error) {
      this.#cluster.options.logger.warn("cannot compare a delay with the topic's retention", {
        reason: messageOf(error),
      });
      return Infinity;
    }
  }
}
