/** A key and a value, as returned by a user function such as that of `map`. */

import { UsageError } from "../../core/errors.ts";
import { settled } from "../promises.ts";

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
