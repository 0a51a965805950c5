/** Warns of a join with a table that drops nearly all records, which is rarely what its author wants. */

import type { Logger } from "../../common/core/logger.ts";
import type { JoinCounts } from "../task/task_parts.ts";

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
