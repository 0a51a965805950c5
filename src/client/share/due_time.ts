/**
 * Gives records a due time: the time from which the workers of a share group may receive them.
 *
 * The sender only adds a header; the broker enforces the delay.
 */

import { encodeUtf8 } from "../../common/core/bytes/utf8.ts";
import { UsageError } from "../../common/core/errors.ts";
import { DELIVER_AT_HEADER, dueTimeOf } from "../../common/records/due_time.ts";
import type { Cluster } from "../cluster.ts";
import type { ProducerRecord } from "../producer/options.ts";

/** Returns the value of the header for a delay. Throws {@link UsageError} if the header cannot hold it. */
function dueTimeHeader(delayMs: number, nowMs: number): Uint8Array {
  const value = encodeUtf8(String(Math.ceil(nowMs + delayMs)));
  if (dueTimeOf(value) >= 0) return value;
  throw new UsageError(`invalid delay of ${delayMs} ms; expected less than 30,000 years`);
}

export class Delays {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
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
}
