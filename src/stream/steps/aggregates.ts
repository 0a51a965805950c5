/** The steps of aggregations, which combine all records of a key into one value. */

import { UsageError } from "../../common/core/errors.ts";
import { isSameList } from "../../common/core/collections/lists.ts";
import { changeStep } from "../dsl/parts.ts";
import type { Change, MakeStep } from "../graph/node.ts";
import { NO_AGGREGATE, NULL_KEY } from "../task/record_problems.ts";
import type { AnySerde } from "../../common/serdes/serde.ts";
import { storedText, unshared, valueOfStored } from "../../common/serdes/values.ts";
import { headersOfNewKey } from "./key_types.ts";
import { checkedPair } from "./pairs.ts";
import { madeBefore, type TableState } from "./tables.ts";

// deno-lint-ignore no-explicit-any -- The types are those of the stream that the step is for.
export type Adder = (aggregate: any, value: any, key: any) => unknown;

export interface Aggregation {
  /** Creates the initial aggregate of a key. If this is null, the first record's value is used instead. */
  readonly initial: (() => unknown) | null;
  readonly add: Adder;
}

/**
 * Returns a function that creates a separate initial value for each key. Two keys must not share one object, because
 * the application may modify that object.
 */
export function firstOf<A>(initial: A | undefined): (() => A) | null {
  if (initial === undefined) return null;
  if (typeof initial !== "object") return () => initial;
  try {
    // The copy comes from the stored form, because `structuredClone` turns a `Decimal` into a plain object.
    const text = storedText(initial, true);
    return () => valueOfStored(text) as A;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    // Only a serde of the application can store this value.
    return () => structuredClone(initial);
  }
}

/**
 * Checks that the initializer of `aggregate` is a function. Users may pass an initial value by mistake, because
 * `reduce` accepts an initial value.
 */
export function checkedInitializer<A>(initializer: () => A): () => A {
  if (typeof initializer === "function") return initializer;
  throw new UsageError(
    "aggregate: the initializer is not a function; pass a function that returns the initial value, such " +
      "as () => 0",
  );
}

/**
 * Checks and returns the result of an aggregator, subtractor or merger. Throws if the result is undefined,
 * because the user's function most likely lacks a `return`.
 */
export function checkedAggregate(result: unknown): unknown {
  if (result === undefined) throw new UsageError(NO_AGGREGATE);
  return result;
}

/** Returns a function that makes an initial aggregate which no other key shares. */
export const copiesOf = (initial: () => unknown) => (): unknown => unshared(initial());

/** Returns a function that computes the new aggregate from the previous aggregate (null at first) and a record. */
export function adderOf({ initial, add }: Aggregation): Adder {
  const first = initial && copiesOf(initial);
  return (former, value, key) => {
    if (former !== null) return checkedAggregate(add(former, value, key));
    return first === null ? value : checkedAggregate(add(first(), value, key));
  };
}

/** Aggregates the records of a stream. Records without a key or a value are ignored. */
export const aggregating = (state: TableState, aggregation: Aggregation): MakeStep => (task, next) => {
  const rows = task.store(state.store!);
  const added = adderOf(aggregation);
  return (key, value, recordTimestamp, headers) => {
    if (key === null) return task.warn(NULL_KEY);
    if (value === null) return;
    const former = rows.get(key);
    const previous = state.sendsPrevious ? unshared(former?.value ?? null) : null;
    const timestamp = former === null ? recordTimestamp : Math.max(recordTimestamp, former.timestamp);
    const aggregate = added(former?.value ?? null, value, key);
    rows.put(key, aggregate, timestamp);
    next(key, { next: aggregate, previous }, timestamp, headers);
  };
};

export interface TableAggregation extends Aggregation {
  /** Subtracts a value that was added before. */
  readonly subtract: Adder;
}

/** Aggregates the rows of a table: the old value of a row is subtracted before the new one is added. */
export const aggregatingRows =
  (state: TableState, aggregation: TableAggregation): MakeStep => (task, next) => {
    const rows = task.store(state.store!);
    const added = adderOf(aggregation);
    return changeStep((key, change, recordTimestamp, headers) => {
      if (key === null) return;
      const former = rows.get(key);
      const previous = state.sendsPrevious ? unshared(former?.value ?? null) : null;
      const timestamp = former === null ? recordTimestamp : Math.max(recordTimestamp, former.timestamp);
      let aggregate: unknown = former?.value ?? null;
      if (change.previous !== null && aggregate !== null) {
        aggregate = checkedAggregate(aggregation.subtract(aggregate, change.previous, key));
      }
      if (change.next !== null) aggregate = added(aggregate, change.next, key);
      rows.put(key, aggregate, timestamp);
      next(key, { next: aggregate, previous }, timestamp, headers);
    });
  };

/** Whether two keys are equal once they are serialized. */
export function isSameKey(one: unknown, other: unknown, serde: AnySerde): boolean {
  if (one === other) return true;
  return typeof one === "object" && isSameList(serde.serialize(one, ""), serde.serialize(other, ""));
}

/**
 * Creates the step for a table's `groupBy`. The step maps each changed row to a group key and a value. If a row moves
 * to another group, the step emits a removal for the old group key and an addition for the new one.
 */
export const regrouping =
  (
    select: (value: unknown, key: unknown) => readonly [unknown, unknown],
    keySerde: AnySerde,
  ): MakeStep =>
  (task, next) => {
    const selected = (value: unknown, key: unknown, { isNew = false } = {}) => {
      const made = value === null ? null : select(value, key);
      const pair = made === null ? null : checkedPair(made, "groupBy");
      if (isNew && pair !== null && (pair[0] ?? null) === null) task.warn(NULL_KEY);
      return pair === null || (pair[0] ?? null) === null || (pair[1] ?? null) === null ? null : pair;
    };
    return changeStep((key, change, timestamp, headers) => {
      if (change.isLate) return;
      const previous = madeBefore(() => selected(change.previous, key));
      const now = selected(change.next, key, { isNew: true });
      const emit = (group: unknown, ofGroup: Change<unknown>) =>
        next(group, ofGroup, timestamp, headersOfNewKey(headers, key, group));
      if (previous !== null && now !== null && isSameKey(previous[0], now[0], keySerde)) {
        return emit(now[0], { next: now[1], previous: previous[1] });
      }
      if (previous !== null) emit(previous[0], { next: null, previous: previous[1] });
      if (now !== null) emit(now[0], { next: now[1], previous: null });
    });
  };
