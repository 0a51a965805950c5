/** Counts the records that came too late for an operator, and warns of them without flooding the log. */

import type { Logger } from "../../core/logger.ts";
import type { Clock } from "../../platform/platform.ts";
import type { LateRecord } from "../task/task.ts";

/** The minimum time between two warnings, in milliseconds. */
const INTERVAL_MS = 10_000;

/** A human-readable reason why a record was dropped. */
export function lateReason({ store, timeMs }: Pick<LateRecord, "store" | "timeMs">): string {
  const time = new Date(timeMs);
  return `too late for store "${store}", whose stream time is already ` +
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

  /** `topic` is the topic that receives late records; null if they are dropped. */
  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }, topic: string | null) {
    this.#clock = clock;
    this.#logger = logger;
    this.#topic = topic;
  }

  add(late: LateRecord, partition: number): void {
    if (this.count++ > this.#toldCount) return;
    this.#last = `${late.topic}-${partition} at offset ${late.record.offset} was ${lateReason(late)}`;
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
      ? "dropped. To process them, increase the grace period (this delays final results); to keep them, " +
        "pass --late-topic TOPIC"
      : `written to "${this.#topic}"`;
    this.#logger.warn(`late records so far: ${this.count}, ${fate}`, { reason: this.#last });
    this.#toldCount = this.count;
    this.#toldMs = nowMs;
  }
}
