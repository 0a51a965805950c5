/**
 * Logs rate-limited warnings about late, failed and otherwise suspect records. Each has a count and names the last
 * record.
 */

import { WarningLimiter, type WarningLimiterParts } from "../../common/core/warning_limiter.ts";
import type { LateRecord, RecordProblem } from "../task/task_host.ts";

const REMEDIES = {
  grace: "increase the grace period (this delays final results)",
  history: "increase the history of the store",
  retention: "increase the retention of the store, or put no rows with times far ahead",
};

/** A human-readable reason why a record was dropped. */
export function lateReason({ store, timeMs, option }: LateRecord): string {
  const time = new Date(timeMs);
  const reached = option === "retention"
    ? "whose stream time an earlier put has advanced to"
    : "whose stream time is already";
  return `too late for store "${store}", ${reached} ` +
    `${Number.isNaN(time.getTime()) ? timeMs : time.toISOString()}`;
}

export class RecordWarnings {
  /** For late and failed records, which are missing from the results. */
  readonly #skipped: WarningLimiter;
  readonly #problems: WarningLimiter;

  constructor(parts: WarningLimiterParts) {
    this.#skipped = new WarningLimiter(parts, { repeatMs: 10_000 });
    this.#problems = new WarningLimiter(parts, { repeatMs: 600_000 });
  }

  /** The number of late records since the instance started. A record that is processed again counts again. */
  get lateCount(): number {
    return this.#skipped.totalOf("late");
  }

  /** `lateTopic` receives the late records; null if they are dropped. */
  onLate(late: LateRecord, partition: number, lateTopic: string | null): void {
    const { offset } = late.record;
    this.#skipped.count("late", (total) => {
      const outcome = lateTopic === null
        ? `dropped. To process them, ${REMEDIES[late.option]}; to keep them, pass --late-topic TOPIC`
        : `written to "${lateTopic}"`;
      const reason = `${late.topic}-${partition} at offset ${offset} was ${lateReason(late)}`;
      return { message: `late records so far: ${total}, ${outcome}`, fields: { reason } };
    });
  }

  onFailed(reason: string, deadLetterTopic: string): void {
    this.#skipped.count("failed", (total) => ({
      message: `failed records so far: ${total}, written to "${deadLetterTopic}"`,
      fields: { reason },
    }));
  }

  /** See record_problems.ts. */
  onProblem({ problem, topic, record: { offset } }: RecordProblem, partition: number): void {
    this.#problems.count(problem, (count) => {
      const last = `${topic}-${partition} at offset ${offset}`;
      const reason = `records so far: ${count}, the last from ${last}`;
      return { message: problem, fields: { count, last, reason } };
    });
  }

  /** See {@link WarningLimiter.flush}. */
  flush(options: { readonly isLast?: boolean } = {}): void {
    this.#skipped.flush(options);
    this.#problems.flush(options);
  }
}
