/** The stateless processing steps. Each step handles a record without using earlier records. */

import type { MakeStep } from "../graph/node.ts";
import { NULL_KEY } from "../task/record_problems.ts";
import { settled } from "../../common/serdes/promises.ts";
import { headersOfNewKey } from "./key_types.ts";
import { checkedList, checkedPair } from "./pairs.ts";
import { unshared } from "../../common/serdes/values.ts";

// deno-lint-ignore no-explicit-any -- The types are those of the stream that the step is for.
type Code<R> = (value: any, key: any) => R;

/** Creates a filter step that passes on the records for which `predicate` returns `wanted`. */
export const filtering = (predicate: Code<boolean>, wanted: boolean): MakeStep => (_, next) =>
  wanted
    ? (key, value, timestamp, headers) => {
      if (settled(predicate(value, key), "filter")) next(key, value, timestamp, headers);
    }
    : (key, value, timestamp, headers) => {
      if (!settled(predicate(value, key), "filterNot")) next(key, value, timestamp, headers);
    };

export const mapping =
  (mapper: Code<readonly [unknown, unknown]>): MakeStep =>
  (_, next) =>
  (
    key,
    value,
    timestamp,
    headers,
  ) => {
    const mapped = checkedPair(mapper(value, key), "map");
    next(mapped[0] ?? null, mapped[1] ?? null, timestamp, headersOfNewKey(headers, key, mapped[0]));
  };

export const mappingValues =
  (mapper: Code<unknown>): MakeStep => (_, next) => (key, value, timestamp, headers) =>
    next(key, settled(mapper(value, key), "mapValues") ?? null, timestamp, headers);

export const selectingKeys =
  (mapper: Code<unknown>): MakeStep => (_, next) => (key, value, timestamp, headers) => {
    const made = settled(mapper(value, key), "selectKey or groupBy") ?? null;
    next(made, value, timestamp, headersOfNewKey(headers, key, made));
  };

export const flatMapping =
  (mapper: Code<Iterable<readonly [unknown, unknown]>>): MakeStep =>
  (_, next) =>
  (key, value, timestamp, headers) => {
    for (const one of checkedList(mapper(value, key), "flatMap")) {
      const pair = checkedPair(one, "flatMap");
      next(pair[0] ?? null, unshared(pair[1] ?? null), timestamp, headersOfNewKey(headers, key, pair[0]));
    }
  };

export const flatMappingValues =
  (mapper: Code<Iterable<unknown>>): MakeStep => (_, next) => (key, value, timestamp, headers) => {
    for (const one of checkedList(mapper(value, key), "flatMapValues")) {
      next(key, unshared(one ?? null), timestamp, headers);
    }
  };

export const peeking = (look: Code<void>): MakeStep => (_, next) => (key, value, timestamp, headers) => {
  settled(look(value, key), "peek or foreach");
  next(key, value, timestamp, headers);
};

/** Sends a record to the first branch whose predicate accepts it; a null predicate accepts all. */
export const splitting =
  (predicates: readonly (Code<boolean> | null)[]): MakeStep =>
  (_, _next, each) =>
  (
    key,
    value,
    timestamp,
    headers,
  ) => {
    for (let index = 0; index < predicates.length; index++) {
      const predicate = predicates[index]!;
      if (predicate === null || settled(predicate(value, key), "branch")) {
        return each[index]!(key, value, timestamp, headers);
      }
    }
  };

/** A step that passes each record on unchanged. */
export const passing: MakeStep = (_, next) => next;

/** Drops the records that have no key. */
export const keyed: MakeStep = (task, next) => (key, value, timestamp, headers) =>
  key === null ? task.warn(NULL_KEY) : next(key, value, timestamp, headers);
