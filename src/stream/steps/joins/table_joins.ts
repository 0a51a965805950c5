/** The steps that join a stream with a table, or two tables by key. */

import { changeStep, type View } from "../../dsl/parts.ts";
import type { MakeStep } from "../../graph/node.ts";
import { NULL_KEY, RELATED_TABLES } from "../../task/record_problems.ts";
import { settled } from "../../../common/serdes/promises.ts";
import type { Timed } from "../../stores/rows/cell.ts";
import type { Joiner } from "./stream_joins.ts";
import { madeBefore, type TableState } from "../tables.ts";
import { unshared } from "../../../common/serdes/values.ts";
import { UsageError } from "../../../common/core/errors.ts";

export interface StreamTableJoin {
  readonly join: Joiner;
  /** Names the join in a warning. */
  readonly name: string;
  /** Whether records without a matching row are passed on, too. */
  readonly isLeft: boolean;
  /** Returns the key of the table row to look up for a record. */
  readonly keyOf: (value: unknown, key: unknown) => unknown;
}

export const joiningRows =
  (view: View, { name, join, isLeft, keyOf }: StreamTableJoin): MakeStep => (task, next) => {
    const look = view.open(task);
    const counts = task.joinCounts(name);
    return (key, value, timestamp, headers) => {
      if (value === null) return;
      const rowKey = keyOf(value, key) ?? null;
      const row = rowKey === null ? null : look(rowKey, timestamp);
      counts.records++;
      if (row !== null) next(key, settled(join(value, row.value, key), "join") ?? null, timestamp, headers);
      else if (isLeft) next(key, settled(join(value, null, key), "leftJoin") ?? null, timestamp, headers);
      else if (key === null && rowKey === null) task.warn(NULL_KEY);
      else counts.dropped++;
    };
  };

export interface TableJoin {
  readonly join: Joiner;
  /**
   * Which table's row may be missing in a result: "none" for an inner join, "right" for a left join, and "both" for an
   * outer join.
   */
  readonly mayLack: "none" | "right" | "both";
}

/** Joins the left and right rows that have the same key. Returns null if the join has no result for that key. */
function joinedRow(
  { join, mayLack }: TableJoin,
  key: unknown,
  left: Timed<unknown> | null,
  right: Timed<unknown> | null,
) {
  if (left === null && (right === null || mayLack !== "both")) return null;
  if (right === null && mayLack === "none") return null;
  const value = settled(join(left?.value ?? null, right?.value ?? null, key), "join") ?? null;
  return value === null
    ? null
    : { value, timestamp: Math.max(left?.timestamp ?? -1, right?.timestamp ?? -1) };
}

export const joinedView = (left: View, right: View, options: TableJoin): View => ({
  stores: [...left.stores, ...right.stores],
  open: (task) => {
    const ofLeft = left.open(task);
    const ofRight = right.open(task);
    return (key) => joinedRow(options, key, ofLeft(key), ofRight(key));
  },
});

export interface TableJoinSide {
  readonly isLeft: boolean;
  readonly other: View;
  /**
   * Whether one change of a table reaches both sides. The other side's row may then be the new one already, so it does
   * not tell what the former result was.
   */
  readonly isRelated: boolean;
}

/**
 * Creates one side of a table-table join. When a row of this side's table changes, the step joins it with the other
 * table's row for the same key.
 */
export const joiningTables =
  (state: TableState, options: TableJoin, { isLeft, other, isRelated }: TableJoinSide): MakeStep =>
  (
    task,
    next,
  ) => {
    const look = other.open(task);
    const needsOther = options.mayLack === "none" || (options.mayLack === "right" && !isLeft);
    return changeStep((key, change, timestamp, headers) => {
      if (key === null || change.isLate) return;
      const partner = look(key);
      const hadNoResult = partner === null &&
        (needsOther || (change.next === null && change.previous === null));
      if (hadNoResult && !(isRelated && change.next === null)) return;
      if (isRelated && state.sendsPrevious && change.previous !== null && state.store === null) {
        throw new UsageError(RELATED_TABLES);
      }
      const valueOf = (value: unknown, row: Timed<unknown> | null) => {
        const own = value === null ? null : { value, timestamp };
        return (isLeft ? joinedRow(options, key, own, row) : joinedRow(options, key, row, own))
          ?.value ?? null;
      };
      const previous = state.sendsPrevious
        ? madeBefore(() => valueOf(change.previous, unshared(partner)))
        : null;
      const latest = Math.max(timestamp, partner?.timestamp ?? -1);
      next(key, { next: valueOf(change.next, partner), previous }, latest, headers);
    });
  };

/** Stores the joined rows. If the sides are related, only the state store knows the former result. */
export const merging = (state: TableState, isRelated: boolean): MakeStep => (task, next) => {
  if (state.store === null) return next;
  const rows = task.store(state.store);
  return changeStep((key, change, timestamp, headers) => {
    const known = isRelated ? { next: change.next, previous: rows.get(key)?.value ?? null } : change;
    if (isRelated && known.next === null && known.previous === null) return;
    rows.put(key, change.next, timestamp);
    next(key, known, timestamp, headers);
  });
};
