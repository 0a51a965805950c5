/** Counts the records that came too late for an operator, and warns of them without flooding the log. */

import type { Logger } from "../../core/logger.ts";
import type { Clock } from "../../platform/platform.ts";
import type { LateRecord } from "../task/task.ts";

/** The minimum time between two warnings, in milliseconds. */
const INTERVAL_MS = 10_000;

const REMEDIES = {
  grace: "increase the grace period (this delays final results)",
  history: "increase the history of the store",
  retention: "increase the retention of the store, or put no rows with times far ahead",
};

/** A human-readable reason why a record was dropped. */
export function lateReason({ store, timeMs, option }: LateRecord): string {
  const time = new Date(timeMs);
  const reached = option === "retention"
    ? "where an earlier put has moved the time to"
    : "whose stream time is already";
  return `too late for store "${store}", ${reached} ` +
    `${Number.isNaN(time.getTime()) ? timeMs : time.toISOString()}`;
}

export class LateRecords {
  /**
   * The number of late records since the instance started. A record that is processed again after an error is counted
   * again.
   */
  count = 0;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #topic: string | null;
  #toldCount = 0;
  #toldMs = -Infinity;
  #last = "";
  #remedy = "";

  /** `topic` is the topic that receives late records; null if they are dropped. */
  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }, topic: string | null) {
    this.#clock = clock;
    this.#logger = logger;
    this.#topic = topic;
  }

  add(late: LateRecord, partition: number): void {
    if (this.count++ > this.#toldCount) return;
    this.#last = `${late.topic}-${partition} at offset ${late.record.offset} was ${lateReason(late)}`;
    this.#remedy = REMEDIES[late.option];
    this.tell();
  }

  /**
   * Logs a warning if more records were late since the last warning. Warnings are rate-limited, unless `isLast` is set.
   */
  tell({ isLast = false }: { readonly isLast?: boolean } = {}): void {
    if (this.count === this.#toldCount) return;
    const nowMs = this.#clock.monotonicMs();
    if (!isLast && nowMs - this.#toldMs < INTERVAL_MS) return;
    const fate = this.#topic === null
      ? `dropped. To process them, ${this.#remedy}; to keep them, pass --late-topic TOPIC`
      : `written to "${this.#topic}"`;
    this.#logger.warn(`late records so far: ${this.count}, ${fate}`, { reason: this.#last });
    this.#toldCount = this.count;
    this.#toldMs = nowMs;
  }
}
