/**
 * Gives records a due time: the time from which the workers of a share group may receive them.
 *
 * The sender only adds a header; the broker enforces the delay. This file also warns of delays that exceed the topic's
 * retention.
 */

import { encodeUtf8 } from "../../core/bytes/utf8.ts";
import { RecentMap } from "../../core/collections/recent_map.ts";
import { messageOf, UsageError } from "../../core/errors.ts";
import { within } from "../../platform/time/within.ts";
import { DELIVER_AT_HEADER, dueTimeOf } from "../../protocol/records/queue_headers.ts";
import { topicConfigValue } from "../admin/configs.ts";
import type { Cluster } from "../cluster.ts";
import type { ProducerRecord } from "../producer/options.ts";

/** A topic's retention is read again after this time, and a warning about it is then repeated. */
const RETENTION_AGE_MS = 60_000;

/** A broker that does not respond delays the retention check for no longer than this. */
const RETENTION_WAIT_MS = 2_000;

export class Delays {
  readonly #cluster: Cluster;
  /** By topic: its retention (`ms`), and when that was read. After a warning, `ms` is Infinity to suppress repeats. */
  readonly #retentions: RecentMap<string, { readonly readMs: number; ms: Promise<number> }>;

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
    const value = encodeUtf8(String(Math.ceil(nowMs + delayMs)));
    if (dueTimeOf(value) < 0) {
      throw new UsageError(`invalid delay of ${delayMs} ms; expected less than 30,000 years`);
    }
    return { ...record, headers: [...others, { key: DELIVER_AT_HEADER, value }] };
  }

  /**
   * Warns if retention may delete a record of an existing topic before its delay has passed. There is no warning if the
   * user may not read the topic's configs. Never rejects.
   */
  async checkRetention(topic: string, delayMs: number): Promise<void> {
    const { clock, timers, logger } = this.#cluster.options;
    let known = this.#retentions.get(topic);
    if (known === undefined || clock.monotonicMs() - known.readMs > RETENTION_AGE_MS) {
      this.#retentions.set(topic, known = { readMs: clock.monotonicMs(), ms: this.#retentionMs(topic) });
    }
    const reading = known.ms;
    const retentionMs = await within(timers, RETENTION_WAIT_MS, reading) ?? Infinity;
    if (delayMs < retentionMs || known.ms !== reading) return;
    known.ms = Promise.resolve(Infinity);
    logger.warn("retention may delete the delayed records before their delivery time", {
      reason: `the delay is ${delayMs} ms, and topic "${topic}" has retention.ms=${retentionMs}`,
    });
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
