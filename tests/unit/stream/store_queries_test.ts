/** Every key that a listing shows is found by a query with that text. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Decimal } from "../../../src/common/schemas/decimal.ts";
import { type RowQuery, rowsOf, shownJson } from "../../../src/stream/store_queries.ts";
import { type AnySerde, serdeOf, storedSerde } from "../../../src/common/serdes/serde.ts";
import { keyValueStore } from "../../../src/stream/stores/key_value_store.ts";
import { StateMemory } from "../../../src/stream/stores/rows/memory.ts";
import type { Store } from "../../../src/stream/stores/store.ts";
import { timeStore } from "../../../src/stream/stores/time_store.ts";
import { versionedStore } from "../../../src/stream/stores/versioned_store.ts";
import { openedStore } from "./opened_store.ts";

/** A table, windows and a history, in which the value of each key is its index. */
function storesWith(keySerde: AnySerde, keys: readonly unknown[]) {
  const options = { name: "s", keySerde, valueSerde: storedSerde };
  const memory = new StateMemory();
  const table = openedStore(keyValueStore(options), memory).store;
  const windows =
    openedStore(timeStore({ ...options, layout: "", retentionMs: null, secondBytes: 4 }), memory).store;
  const history = openedStore(versionedStore({ ...options, historyMs: 10 }), memory).store;
  keys.forEach((key, value) => {
    table.put(key, value, 1);
    windows.put(key, { time: 1, value, timestamp: 1 });
    history.put(key, value, 1);
  });
  return [table, windows, history] as const;
}

const query = (store: Store, query: Omit<RowQuery, "limit">) => rowsOf([store], { ...query, limit: 100 })[0]!;

const text = fc.oneof(
  fc.string(),
  fc.constantFrom("1", "NaN", "AQ==", "null", "{}", "1970-01-01T00:00:00.000Z"),
);
const bytes = fc.uint8Array({ maxLength: 4 });
const scalar = fc.oneof(
  text,
  bytes,
  fc.boolean(),
  fc.nat(2),
  fc.double(),
  fc.constantFrom(NaN, Infinity, 1e20, 2 ** 53, 2n ** 53n + 1n, 0n, 1n),
  fc.bigInt(),
  fc.date(),
  fc.tuple(fc.integer(), fc.nat(9)).map(([digits, scale]) => new Decimal(`${digits}e-${scale}`)),
);
const { anyKey } = fc.letrec((tie) => {
  const parts = fc.array(fc.oneof(tie("anyKey"), fc.constantFrom(null, undefined)), { maxLength: 7 });
  return {
    anyKey: fc.oneof(
      { maxDepth: 2 },
      scalar,
      parts,
      parts.map((all) => Object.fromEntries(all.map((one, at) => [`f${9 - at}`, one]))),
      parts.map((all) => new Set(all)),
      fc.array(fc.tuple(scalar, tie("anyKey")), { maxLength: 2 }).map((all) => new Map(all)),
    ),
  };
});

class Day {
  constructor(readonly number: number) {}
  next = () => new Day(this.number + 1);
}
const daySerde: AnySerde = {
  serialize: (day: Day) => Uint8Array.of(day.next().number),
  deserialize: ([next]) => new Day(next! - 1),
};

const KEYS: readonly (readonly [string, AnySerde, fc.Arbitrary<unknown>])[] = [
  ["JSON", storedSerde, anyKey],
  ["text", serdeOf("text"), text],
  ["bytes", serdeOf("bytes"), bytes],
  ["double", serdeOf("double"), fc.oneof(fc.double(), fc.constantFrom(NaN, -Infinity, -0))],
  ["long", serdeOf("long"), fc.maxSafeInteger()],
  ["a class", daySerde, fc.nat(200).map((number) => new Day(number))],
];

for (const [name, serde, key] of KEYS) {
  Deno.test(`each key that a store query lists for ${name} can be looked up by its displayed text`, async () => {
    await fc.assert(
      fc.property(fc.array(key, { maxLength: 6 }), (keys) => {
        const stores = storesWith(serde, keys);
        for (const row of query(stores[0], {})) {
          const json = shownJson(row.key);
          // A terminal shows strings without their quotes, and a store of text takes only those.
          const bare = json.startsWith('"') ? JSON.parse(json) : json;
          for (const key of name === "text" ? [bare] : [json, bare]) {
            for (const store of stores) {
              const found = query(store, { key });
              assert.ok(found.some((one) => [json, bare].includes(shownJson(one.key))), key);
              const isAlone =
                query(stores[0], {}).filter((one) => [json, bare].includes(shownJson(one.key))).length === 1;
              if (isAlone) assert.ok(found.some(({ value }) => value === row.value), key);
            }
          }
        }
      }),
      { seed: 64, numRuns: 100, examples: name === "JSON" ? [[["{}", new Map()]]] : [] },
    );
  });
}

Deno.test("a store query for an absent key returns no row, even if a similar key exists", () => {
  for (const store of storesWith(storedSerde, [{ id: 1n }, new Set([1]), 2 ** 53])) {
    for (const key of ['{"id":2}', "[2]", "9007199254740993"]) assert.deepEqual(query(store, { key }), []);
  }
});

Deno.test("a range query compares Decimal and bigint keys by value, like plain numbers", () => {
  const between = (keys: unknown[], from?: string, to?: string) =>
    query(storesWith(storedSerde, keys)[0], { from, to }).map(({ value }) => value).sort();
  const numbers = [new Decimal("1.99"), new Decimal("3.50"), 4n, 5, new Decimal("10.01")];
  for (const to of ["9", "10"]) assert.deepEqual(between(numbers, "2", to), [1, 2, 3]);
  assert.deepEqual(between(numbers, "3.50", "3.50"), [1]);
  for (const type of [Number, BigInt]) {
    const keys = [1, 2, 3].map((id) => ({ id: type(id) }));
    assert.deepEqual(between(keys, '{"id":2}'), [1, 2]);
    assert.deepEqual(between(keys, undefined, '{"id": 2}'), [0, 1]);
  }
  assert.deepEqual(between(["x"], undefined, "aaaa"), []);
});

Deno.test("query output shows Infinity and NaN as strings", () => {
  assert.equal(shownJson({ min: Infinity, all: [NaN] }), '{"min":"Infinity","all":["NaN"]}');
});
