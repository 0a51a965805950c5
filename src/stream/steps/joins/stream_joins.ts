/**
 * Joins two streams. Two records match if they have the same key and their timestamps are close enough.
 *
 * Left and outer joins also store unmatched records, and emit them with null when stream time passes their window plus
 * the grace period. A late record is reported, but is still joined with the records that the other side has kept.
 */

import type { MakeStep, Step } from "../../graph/node.ts";
import { NULL_KEY } from "../../task/record_problems.ts";
import { settled } from "../../../common/serdes/promises.ts";
import type { StoreSpec } from "../../stores/store.ts";
import type { TimeRow, TimeStore } from "../../stores/time_store.ts";
import type { TaskParts } from "../../task/task_parts.ts";
import { unshared } from "../../../common/serdes/values.ts";
import { keyTypeIn, withKeyType } from "../key_types.ts";

// deno-lint-ignore no-explicit-any -- The types are those of the streams that are joined.
export type Joiner = (left: any, right: any, key: any) => unknown;

/** One side of a stream-stream join. */
export interface JoinSide {
  readonly isLeft: boolean;
  /** The records of this side, which the other side looks up. */
  readonly store: StoreSpec<TimeStore<unknown, unknown>>;
  /** The records of this side that have no match yet. Null if the join does not emit this side's unmatched records. */
  readonly unmatched: StoreSpec<TimeStore<unknown, unknown[]>> | null;
  /**
   * A matching record of the other side may be up to `beforeMs` earlier, or up to `afterMs` later, than the record of
   * this side.
   */
  readonly beforeMs: number;
  readonly afterMs: number;
}

export interface StreamJoin {
  readonly left: JoinSide;
  readonly right: JoinSide;
  readonly graceMs: number;
  readonly join: Joiner;
}

interface Unmatched {
  readonly side: JoinSide;
  readonly rows: TimeStore<unknown, unknown[]>;
  readonly key: unknown;
  readonly row: TimeRow<unknown[]>;
}

/**
 * Returns a function that emits the records that found no match before their join window closed.
 *
 * It must run before each record that advances the time. An unmatched record that came later could replace a newer
 * match of its key in a table, depending on the records of other keys.
 */
function releasing(join: StreamJoin, task: TaskParts, next: Step) {
  /** No unmatched record is older than this. */
  const due = task.mark(`${join.left.store.name}.due`);
  const shortestMs = Math.min(
    ...[join.left, join.right].map((one) => one.unmatched ? one.afterMs : Infinity),
  );
  return (nowMs: number): void => {
    if (due.ms + shortestMs + join.graceMs >= nowMs) return;
    due.ms = Infinity;
    const released: Unmatched[] = [];
    for (const side of [join.right, join.left]) {
      const rows = side.unmatched && task.store(side.unmatched);
      for (const [key, row] of rows?.between(0, Infinity) ?? []) {
        if (row.time + side.afterMs + join.graceMs >= nowMs) {
          due.ms = Math.min(due.ms, row.time);
          break;
        }
        released.push({ side, rows: rows!, key, row });
      }
    }
    emitAllUnmatched(released, next);
  };
}

/** Returns the unmatched records of `key` whose join window has closed at `nowMs`. */
function closedOf(join: StreamJoin, task: TaskParts, key: unknown, nowMs: number): Unmatched[] {
  return [join.right, join.left].flatMap((side) => {
    const rows = side.unmatched && task.store(side.unmatched);
    const lastMs = nowMs - side.afterMs - join.graceMs - 1;
    return rows === null || lastMs < 0
      ? []
      : rows.fetch(key, 0, lastMs).map((row) => ({ side, rows, key, row }));
  });
}

function emitAllUnmatched(released: Unmatched[], next: Step): void {
  const closingMs = ({ side, row }: Unmatched) => row.time + side.afterMs;
  for (const one of released.sort((a, b) => closingMs(a) - closingMs(b))) emitUnmatched(one, next);
}

function emitUnmatched({ side, rows, key, row }: Unmatched, next: Step): void {
  rows.put(key, { time: row.time, value: null, timestamp: row.time });
  const headers = withKeyType([], row.keyType);
  for (const value of row.value) next(key, pairOf(side, value, null), row.time, headers);
}

/** Returns the values of two joined records as the pair `[left, right]`. */
function pairOf(side: JoinSide, value: unknown, partner: unknown): readonly [unknown, unknown] {
  return side.isLeft ? [value, partner] : [partner, value];
}

export const joiningStreams = (join: StreamJoin, side: JoinSide): MakeStep => (task, next) => {
  const other = side.isLeft ? join.right : join.left;
  const own = task.store(side.store);
  const others = task.store(other.store);
  const ownUnmatched = side.unmatched && task.store(side.unmatched);
  const othersUnmatched = other.unmatched && task.store(other.unmatched);
  const observed = task.time(`${join.left.store.name}.time`);
  const each: Step = (key, pair, timestamp, headers) => {
    const [left, right] = pair as ReturnType<typeof pairOf>;
    next(key, settled(join.join(left, right, key), "join") ?? null, timestamp, headers);
  };
  const alone = task.attempts.separate(each);
  const due = task.mark(`${join.left.store.name}.due`);
  const release = releasing(join, task, alone);
  if (side.isLeft) {
    observed.onAdvance = () => release(observed.ms);
    observed.holdsAt = (ms) =>
      [side, other].some(({ unmatched, afterMs }) =>
        unmatched !== null && task.store(unmatched).hasBetween(0, ms - afterMs - join.graceMs - 1)
      );
  }

  return (key, value, timestamp, headers) => {
    observed.see(timestamp);
    if (value === null) return;
    if (key === null) {
      if (ownUnmatched === null) return task.warn(NULL_KEY);
      return each(key, pairOf(side, value, null), timestamp, headers);
    }
    const isKept = own.append(key, timestamp, value);
    if (!isKept || timestamp + side.afterMs + join.graceMs < observed.ms) {
      task.late(side.store.name, observed.ms);
    }
    if (timestamp >= observed.ms) release(observed.ms);
    const last = timestamp + side.afterMs;
    const partners = others.fetch(key, Math.max(0, timestamp - side.beforeMs), last);
    // Behind a repartition topic, stream time lags. A match must still follow the older results of its key, unless
    // these wait for a partner that an upstream task holds back.
    if (partners.length > 0 && timestamp > observed.ms && !task.getsDelayed) {
      emitAllUnmatched(closedOf(join, task, key, timestamp), alone);
    }
    for (const partner of partners) {
      // The partner may have been emitted as unmatched.
      if (othersUnmatched !== null && partner.time + other.afterMs + join.graceMs < observed.ms) {
        task.late(side.store.name, observed.ms);
      }
      if (othersUnmatched !== null && othersUnmatched.get(key, partner.time) !== null) {
        othersUnmatched.put(key, { time: partner.time, value: null, timestamp });
      }
      each(key, pairOf(side, unshared(value), partner.value), Math.max(timestamp, partner.time), headers);
    }
    if (partners.length > 0 || ownUnmatched === null) return;
    if (last + join.graceMs < observed.ms) each(key, pairOf(side, value, null), timestamp, headers);
    else {
      const former = ownUnmatched.get(key, timestamp)?.value ?? [];
      due.ms = Math.min(due.ms, timestamp);
      ownUnmatched.put(key, {
        time: timestamp,
        value: [...former, value],
        timestamp,
        keyType: keyTypeIn(headers),
      });
    }
  };
};
