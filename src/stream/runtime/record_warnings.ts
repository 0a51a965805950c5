/**
 * Logs rate-limited warnings about late, failed and otherwise suspect records. Each has a count and names the last
 * record.
 */

import type { Logger } from "../../common/core/logger.ts";
import { WarningLimiter, type WarningLimiterParts } from "../../common/core/warning_limiter.ts";
import type { LateRecord, RecordProblem } from "../task/task_host.ts";
import type { JoinCounts } from "../task/task_parts.ts";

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

// Warns of a join with a table that drops nearly all records, which is rarely what its author wants.

const MIN_RECORDS = 10;
const DROPPED_SHARE = 0.95;
/** A join is judged each time after this many records, and at first whenever its input pauses. */
const ENOUGH_RECORDS = 10_000;

export class DroppingJoins {
  readonly #logger: Logger;
  readonly #joins = new Map<string, JoinCounts & { recordsAtLastCheck: number; minRecords: number }>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Returns the counters of a join, which the join's steps in all tasks increment directly. */
  countsOf(join: string): JoinCounts {
    if (!this.#joins.has(join)) {
      this.#joins.set(join, { records: 0, dropped: 0, recordsAtLastCheck: 0, minRecords: MIN_RECORDS });
    }
    return this.#joins.get(join)!;
  }

  /**
   * Logs the warnings that are due, at most one for each join. Call it a few times a second, and with `isLast` when the
   * instance stops.
   */
  tell({ isLast = false } = {}): void {
    for (const [join, counts] of this.#joins) {
      const { records, dropped, recordsAtLastCheck, minRecords } = counts;
      counts.recordsAtLastCheck = records;
      const isDue = isLast || records === recordsAtLastCheck || records >= ENOUGH_RECORDS;
      if (!isDue || records < minRecords) continue;
      // Earlier matches must not hide that the keys have stopped matching.
      if (records >= ENOUGH_RECORDS) {
        Object.assign(counts, { records: 0, dropped: 0, minRecords: ENOUGH_RECORDS });
      }
      if (dropped < DROPPED_SHARE * records) continue;
      counts.minRecords = Infinity;
      this.#logger.warn(
        `${join} has dropped ${dropped} of ${records} records, because it found no row for them`,
        {
          reason:
            "a record finds only a row with an equal key, and in table() only one that is not newer than itself; " +
            "load the table first or join a globalTable(), or keep such records with leftJoin",
        },
      );
    }
  }
}
