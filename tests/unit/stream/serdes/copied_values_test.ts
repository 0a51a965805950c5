/** An application that copies a record as plain JSON writes an equal record, or the record fails. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Decimal, schema, stream, testStream } from "../../../../src/stream/index.ts";
import type { SchemaText } from "../../../../src/common/serdes/serde.ts";

const avro = (type: unknown): SchemaText => ({
  type: "AVRO",
  schema: JSON.stringify({ type: "record", name: "Row", fields: [{ name: "a", type }] }),
});
const proto = (type: string): SchemaText => ({
  type: "PROTOBUF",
  schema: `syntax = "proto3"; message Row { optional ${type} a = 1; }`,
});
const DECIMAL = { type: "bytes", logicalType: "decimal", precision: 38, scale: 18 };
const JSON_SCHEMA: SchemaText = { type: "JSON", schema: "{}" };

const longs = fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n);
const decimals = fc.oneof(
  fc.bigInt(-(10n ** 30n), 10n ** 30n),
  fc.bigInt(0n, 999n).map((one) => one * 10n ** 16n),
)
  .map((unscaled) => new Decimal(`${unscaled}e-18`));
const doubles = fc.double().filter((one) => !Object.is(one, -0));

const FORMATS: readonly (readonly [string, SchemaText, fc.Arbitrary<unknown>])[] = [
  ["an Avro decimal", avro(DECIMAL), decimals],
  [
    "Avro decimals in a union and an array",
    avro(["null", { type: "array", items: DECIMAL }]),
    fc.array(decimals),
  ],
  ["an Avro long", avro("long"), longs],
  ["an Avro double", avro("double"), doubles],
  ["Avro bytes", avro("bytes"), fc.uint8Array()],
  ["a Protobuf int64", proto("int64"), longs],
  ["a Protobuf double", proto("double"), doubles],
  ["Protobuf bytes", proto("bytes"), fc.uint8Array()],
  ["a JSON integer", JSON_SCHEMA, longs],
  [
    "a JSON fraction",
    JSON_SCHEMA,
    fc.bigInt(10n ** 20n, 10n ** 30n).map((one) => new Decimal(`${one}7e-18`)),
  ],
];

/** Sends typed values through a step that reads and writes plain JSON. The topic "exact" gets them unchanged. */
function copying(text: SchemaText, step: (row: object) => object) {
  const typed = schema({ typed: true });
  return testStream(() => {
    stream("typed", { value: typed }).mapValues((row) => row).to("in", { value: typed });
    stream<object>("in", { value: "schema" }).mapValues(step).to("out", { value: "schema" });
    stream("in", { value: typed }).to("exact");
    stream("out", { value: typed }).to("copy");
  }, { schemas: Object.fromEntries(["typed", "in", "out"].map((topic) => [`${topic}-value`, text])) });
}

for (const [name, text, values] of FORMATS) {
  Deno.test(`a copy of ${name} is equal, or fails because of its digits`, async () => {
    const copy = async (a: unknown) => {
      const app = await copying(text, (row) => ({ ...row }));
      const error = await app.send("typed", { value: { a } }).then(() => null, (error: Error) => error);
      if (error === null) assert.deepEqual(app.read("copy")[0]!.value, app.read("exact")[0]!.value);
      else assert.match(error.message, /would be written rounded/);
    };
    await fc.assert(fc.property(values, copy), { numRuns: 40, seed: 1 });
  });
}

Deno.test("an untyped copy keeps all digits of a decimal", async () => {
  const value = { a: new Decimal("1.123456789012345678") };
  const copied = await copying(avro(DECIMAL), (row) => ({ ...row }));
  await copied.send("typed", { value });
  assert.deepEqual(copied.read("out").map((one) => one.value), [value]);
});

Deno.test("a copy of a Protobuf record fails if it would lack an unknown field", async () => {
  const app = await copying(proto("int32"), (row) => ({ ...row }));
  const value = { a: 1, $unknown: Uint8Array.of(16, 5) };
  await assert.rejects(app.send("typed", { value }), /the copy would lack data of the record.*field 2/);
});
