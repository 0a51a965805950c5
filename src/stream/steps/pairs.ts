/** Checks the pairs and lists that user functions return, such as those of `map` and `flatMap`. */

import { UsageError } from "../../common/core/errors.ts";
import { settled } from "../../common/serdes/promises.ts";
import { shownValue } from "../../common/serdes/values.ts";

export type Pair = readonly [key: unknown, value: unknown];

/**
 * Checks that a user function returned a `[key, value]` array. An object such as Kafka Streams' `KeyValue` is rejected,
 * because it would produce a record with neither key nor value.
 */
export function checkedPair(made: unknown, operator: string): Pair {
  if (Array.isArray(made)) return made as unknown as Pair;
  settled(made, operator);
  throw new UsageError(`${operator}: the function must return a pair [key, value]`);
}

/** Checks that a user function returned an array or another iterable. */
export function checkedList<T>(made: Iterable<T>, operator: string): Iterable<T> {
  if (typeof settled(made, operator)?.[Symbol.iterator] === "function") return made;
  throw new UsageError(
    `${operator}: the function returned ${shownValue(made)}; expected a list, or [] for no records`,
  );
}
