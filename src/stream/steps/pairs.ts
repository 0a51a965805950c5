/** The keys and values that functions of a program return together. */

import { UsageError } from "../../core/errors.ts";
import { settled } from "../promises.ts";

export type Pair = readonly [key: unknown, value: unknown];

/**
 * Rejects objects such as the `KeyValue` of Kafka Streams, because they would become records without a key and a value.
 */
export function checkedPair(made: unknown, operator: string): Pair {
  if (Array.isArray(made)) return made as unknown as Pair;
  settled(made, operator);
  throw new UsageError(`${operator}: its function did not return a pair; expected [key, value]`);
}
