/**
 * A key that an application builds finds the row whose key the schema writes as the same bytes, or the application
 * warns.
 */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { globalTable, schema, stream, table, testStream } from "../../../src/stream/index.ts";
import { declared } from "../../../src/stream/graph/application.ts";
import { topologyOf } from "../../../src/stream/graph/subtopologies.ts";
import { givenSchemas } from "../../../src/stream/serdes/given_schemas.ts";
import { rowsOf } from "../../../src/stream/store_queries.ts";
import type { KeyValueStore } from "../../../src/stream/stores/key_value_store.ts";
import { StateMemory } from "../../../src/stream/stores/rows/memory.ts";
import type { StoreSpec } from "../../../src/stream/stores/store.ts";
import { openedStore } from "./opened_store.ts";
import type { SchemaText } from "../../../src/common/serdes/serde.ts";

/** A field of a key. Each list in `values` has the ways to write one value; undefined leaves the field out. */
interface Field {
  readonly type: unknown;
  readonly values: readonly (readonly unknown[])[];
}

const LARGE = 2n ** 60n + 1n;
const PROTOBUF: readonly Field[] = [
  { type: "int32", values: [[0, undefined, null], [7, 7n]] },
  { type: "int64", values: [[0n, 0, undefined], [5n, 5], [LARGE], [LARGE + 1n]] },
  { type: "string", values: [["", undefined, null], ["a"]] },
  { type: "bool", values: [[false, undefined], [true]] },
  { type: "Kind", values: [["NONE", 0, undefined], ["SOME", 1]] },
  { type: "optional int32", values: [[undefined, null], [0]] },
  { type: "repeated int32", values: [[[], undefined], [[1], [1n]]] },
  { type: "bytes", values: [[new Uint8Array(), undefined], [Uint8Array.of(1)]] },
  { type: "Inner", values: [[{ n: 0 }, {}], [{ n: 1 }]] },
];
const AVRO: readonly Field[] = [
  { type: { type: "int", default: 3 }, values: [[3, undefined, 3n], [0]] },
  { type: { type: "long" }, values: [[5n, 5], [LARGE], [LARGE + 1n]] },
  { type: { type: ["null", "string"], default: null }, values: [[null, undefined], ["a", { string: "a" }]] },
  { type: { type: "float" }, values: [[0.1, Math.fround(0.1)], [1]] },
  {
    type: { type: { type: "long", logicalType: "timestamp-millis" } },
    values: [[new Date(1_000), 1_000], [new Date(0)]],
  },
];

function schemaOf(fields: readonly Field[]): SchemaText {
  if (typeof fields[0]!.type === "string") {
    const lines = fields.map(({ type }, at) => `${type} field_x${at} = ${at + 1};`).join(" ");
    const others = "enum Kind { NONE = 0; SOME = 1; } message Inner { int32 n = 1; }";
    return { type: "PROTOBUF", schema: `syntax = "proto3"; message K { ${lines} } ${others}` };
  }
  const named = fields.map(({ type }, at) => ({ name: `field_x${at}`, ...type as object }));
  return { type: "AVRO", schema: JSON.stringify({ type: "record", name: "K", fields: named }) };
}

/** Two ways to write a key; they are the same key if `isSame`. */
const cases = fc.constantFrom(PROTOBUF, AVRO).chain((all) =>
  fc.shuffledSubarray([...all], { minLength: 1, maxLength: 3 })
)
  .chain((fields) =>
    fc.record({
      picks: fc.tuple(...fields.map(() => fc.tuple(fc.nat(), fc.nat()))),
      isSame: fc.boolean(),
      isCamel: fc.boolean(),
      typed: fc.boolean(),
    }).map(({ picks, isSame, isCamel, typed }) => {
      const built = fields.flatMap(({ type, values }, at) => {
        const [value, way] = picks[at]!;
        const forms = values[(value + Number(!isSame && at === 0)) % values.length]!;
        const form = forms[way % forms.length];
        // Only the JSON of Protobuf has two names for a field.
        const name = isCamel && !typed && typeof type === "string" ? `fieldX${at}` : `field_x${at}`;
        return form === undefined ? [] : [[name, form] as const];
      });
      const row = fields.map(({ values }, at) => [`field_x${at}`, values[picks[at]![0] % values.length]![0]]);
      return {
        text: schemaOf(fields),
        row: Object.fromEntries(row),
        built: Object.fromEntries(built.reverse()),
        isSame,
        typed,
      };
    })
  );

const rowOf = (_: unknown, row: unknown) => row ?? "none";
const within = { within: 10 };
type Join = (key: never, built: () => object) => { to(topic: string, options: { key: "json" }): void };
const moved = (key: never) => stream<unknown, object>("t", { key }).repartition({ key: "json" }).toTable();

const JOINS: Readonly<Record<string, Join>> = {
  "a table": (key, built) =>
    stream("in").selectKey(built).leftJoin(table<unknown, object>("t", { key }), rowOf),
  "a moved table": (key, built) => stream("in").selectKey(built).leftJoin(moved(key), rowOf),
  "a global table": (key, built) =>
    stream("in").leftJoin(globalTable<unknown, object>("t", { key }), built, rowOf),
  "a foreign key": (key, built) => table("in").leftJoin(table<unknown, object>("t", { key }), built, rowOf),
  "a foreign key of a moved table": (key, built) => table("in").leftJoin(moved(key), built, rowOf),
  "a stream": (key, built) =>
    stream("in").selectKey(built).join(stream<unknown, object>("t", { key }), rowOf, within),
  "a stream from the left": (key, built) =>
    stream<unknown, object>("t", { key }).join(stream("in").selectKey(built), (row) => row, within),
};

for (const [name, join] of Object.entries(JOINS)) {
  Deno.test(`a join with ${name} matches a row by any equivalent representation of its schema key, and no other row`, async () => {
    const mayWait = name.includes("foreign") || name.includes("stream");
    await fc.assert(
      fc.property(cases, fc.boolean(), async ({ text, row, built, isSame, typed }, isLate) => {
        const app = await testStream(
          () => join(schema({ typed }) as never, () => built).to("out", { key: "json" }),
          { schemas: { "t-key": text } },
        );
        const sends = [
          () => app.send("t", { key: row, value: "row" }),
          () => app.send("in", { key: "k", value: 1 }),
        ];
        for (const send of isLate && mayWait ? sends.reverse() : sends) await send();
        assert.equal(app.read("out").at(-1)?.value === "row", isSame);
        assert.deepEqual(
          app.warnings.filter((text) => /schema|never equal/.test(text) && !text.includes("typed: true")),
          [],
        );
      }),
      { seed: 64, numRuns: 150 },
    );
  });
}

const schemas = { "t-key": schemaOf(PROTOBUF.slice(0, 3)) };
const key = schema<object>({ typed: true });
const FULL = { field_x0: 7, field_x1: 0n, field_x2: "" };

async function warningsOf(declare: () => unknown): Promise<string> {
  const app = await testStream(declare, { schemas });
  await app.send("t", { key: FULL, value: 1 });
  await app.send("in", { key: "k", value: 1 });
  return app.warnings.filter((text) => text.startsWith('the keys of "t"')).join();
}

Deno.test("a Date in a join key matches the table row whose key field holds the date's ISO text", async () => {
  const app = await testStream(
    () =>
      stream("in").selectKey((): object => ({ field_x2: new Date(0) })).join(table("t", { key }), rowOf).to(
        "out",
      ),
    { schemas },
  );
  await app.send("t", { key: { field_x2: new Date(0).toJSON() }, value: "row" });
  await app.send("in", { key: "k", value: 1 });
  assert.equal(app.read("out")[0]?.value, "row");
});

Deno.test("a store query finds a row by an equivalent representation of its schema key", async () => {
  const application = await declared(() => table("t", { key, store: "rows" }));
  const { schemas: bound, subtopologies } = topologyOf(application, "app");
  bound.registry = await givenSchemas(schemas, null);
  const { spec } = subtopologies[0]!.stores[0]!;
  await spec.readKeys!.load();
  const rows = openedStore(spec as StoreSpec<KeyValueStore<object, string>>, new StateMemory()).store;
  rows.put(FULL, "row", 0);
  for (const isTyped of [false, true]) {
    const found = (key: string) =>
      rowsOf([rows], { key, isTyped, limit: 9 }, spec.readKeys).flat().map(({ value }) => value);
    assert.deepEqual(['{"field_x0":7}', '{"field_x0":8}', '"a"'].map(found), [["row"], [], []]);
  }
});

Deno.test("a global table join whose lookup key does not match the table's key schema causes a warning", async () => {
  const declare = () => stream("in").leftJoin(globalTable("t", { key }), () => ({ FIELD_X0: 7 }), rowOf);
  assert.match(await warningsOf(declare), /looks for the key \{ FIELD_X0: 7 \}, which does not match/);
});

Deno.test("a foreign key rewritten in an equivalent representation still gets table updates, and a different key does not", async () => {
  const app = await testStream(
    () => table<object>("in").leftJoin(table("t", { key }), (value) => value, rowOf).to("out"),
    { schemas },
  );
  const after = async (value: object, row: string) => {
    await app.send("in", { key: "k", value });
    await app.send("t", { key: FULL, value: row });
    return app.read("out").at(-1)!.value;
  };
  assert.equal(await after({ field_x0: 7 }, "one"), "one");
  assert.equal(await after({ field_x0: 7, field_x1: 0, field_x2: "" }, "two"), "two");
  assert.equal(await after({ field_x0: 8 }, "three"), "none");
});
