/** Whether changes are allowed, in both directions, where other registries are known to have an opinion. */

import assert from "node:assert/strict";
import { parserOf } from "../../../../src/common/schemas/parse.ts";
import type { SchemaType } from "../../../../src/common/schemas/schema.ts";

/** `backward`: the second schema reads what the first one wrote. `forward`: the other way around. */
type Verdict = "both" | "backward" | "forward" | "neither";

async function check(
  type: SchemaType,
  cases: readonly (readonly [string, string, Verdict])[],
): Promise<void> {
  const parse = await parserOf(type);
  for (const [first, second, wanted] of cases) {
    const [before, after] = [parse(first, new Map()), parse(second, new Map())];
    const backward = after.incompatibilitiesWith(before).length === 0;
    const forward = before.incompatibilitiesWith(after).length === 0;
    const verdict = backward ? forward ? "both" : "backward" : forward ? "forward" : "neither";
    assert.equal(verdict, wanted, `${first} becomes ${second}`);
  }
}

Deno.test("sample JSON Schema changes, such as changed property types or content models, get the expected compatibility verdicts", async () => {
  const [text, integer] = [{ type: "string" }, { type: "integer" }];
  const open = (properties: object, more = {}) => ({ type: "object", properties, ...more });
  const closed = (properties: object, more = {}) =>
    open(properties, { additionalProperties: false, ...more });
  const patterns = { patternProperties: { "^s_": text, "^i_": integer } };
  const cases: readonly (readonly [unknown, unknown, Verdict])[] = [
    [true, false, "forward"],
    [{ $id: "http://x/a", type: "object" }, { $id: "http://x/b", type: "object" }, "both"],
    [{ type: ["object"] }, { type: ["object", "array"] }, "backward"],
    [open({ a: text }), closed({ a: text, b: text }), "forward"],
    [open({ a: text }, { additionalProperties: true }), open({ a: text }), "both"],
    [open({ a: text }), open({ a: text }, { required: ["unknown"] }), "both"],
    [open({ a: text }), open({ a: text }, patterns), "both"],
    [open({ a: text }), open({ a: text }, { propertyNames: { pattern: "^[a-z]+$" } }), "both"],
    [closed({ a: text }, patterns), closed({ a: text, i_1: { type: "number" } }, patterns), "backward"],
    [closed({ i_1: integer }), closed({}, { patternProperties: { "^i_": { type: "number" } } }), "backward"],
    [{ dependencies: { a: text, b: text } }, { dependencies: { a: text } }, "backward"],
    [{ dependencies: { a: text } }, { dependencies: { b: text } }, "neither"],
    [{ oneOf: [text] }, { allOf: [text] }, "both"],
    [{ oneOf: [text, integer] }, { allOf: [text] }, "forward"],
    [{ oneOf: [text, integer] }, { oneOf: [integer, text] }, "both"],
    [{ allOf: [text, { enum: ["a"] }] }, { allOf: [{ enum: ["a", "b"] }, text] }, "backward"],
    [{ allOf: [text, { enum: ["a"] }] }, { allOf: [text, { enum: ["b"] }] }, "neither"],
    [text, { ...text, not: { enum: ["a"] } }, "forward"],
  ];
  await check("JSON", cases.map(([a, b, verdict]) => [JSON.stringify(a), JSON.stringify(b), verdict]));
});

Deno.test("sample Protobuf schema changes, such as changed field types, get the expected compatibility verdicts", async () => {
  const message = (fields: string, more = "") => `syntax = "proto3"; ${more} message M { ${fields} }`;
  const google = (type: string) =>
    message(`google.protobuf.${type} a = 1;`, 'import "google/protobuf/wrappers.proto";');
  await check("PROTOBUF", [
    [message("int64 a = 1; string b = 2;"), message("int64 a = 2; string b = 1;"), "neither"],
    [message("repeated int64 a = 1;"), message("repeated int64 a = 1 [packed = false];"), "both"],
    [message("int64 a = 1;"), `${message("int64 a = 1;")} message N {}`, "backward"],
    [message("int64 a = 1;"), `${message("int64 a = 1;")} service S { rpc Get(M) returns (M); }`, "both"],
    [message("E e = 1; enum E { A = 0; B = 1; }"), message("F e = 1; enum F { A = 0; }"), "both"],
    [message("E e = 1; enum E { A = 0; }"), message("string e = 1;"), "neither"],
    [google("Int64Value"), message("int64 a = 1;"), "neither"],
    [google("Int64Value"), google("StringValue"), "neither"],
    [message("int64 a = 1; oneof o { string b = 2; }"), message("int64 a = 1;"), "both"],
    [message("oneof o { string a = 1; }"), message("oneof o { string a = 1; int32 b = 2; }"), "backward"],
    [
      message("oneof o { string a = 1; } oneof p { int32 b = 2; }"),
      message("oneof o { string a = 1; int32 b = 2; }"),
      "forward",
    ],
    [
      message("map<string, int32> a = 1;"),
      message("repeated N a = 1; message N { string key = 1; int32 value = 2; }"),
      "neither",
    ],
  ]);
});

Deno.test("sample Avro schema changes, such as changed field types, enums or decimals, get the expected compatibility verdicts", async () => {
  const record = (type: unknown, more = {}) =>
    JSON.stringify({ type: "record", name: "R", fields: [{ name: "a", type, ...more }] });
  const symbols = (name: string, more = {}) => record({ type: "enum", name, symbols: ["A"], ...more });
  const decimal = (precision: number) => record({ type: "bytes", logicalType: "decimal", precision });
  await check("AVRO", [
    [record("string"), record("string", { default: "x" }), "both"],
    [record("string"), record(["null", "string"]), "backward"],
    [record(["null", "int"]), record(["null", "long"]), "backward"],
    [record(["null", "string"]), record(["string", "null"]), "both"],
    [record(["int", "string"]), record(["boolean", "string"]), "neither"],
    [record("long"), record({ type: "long", logicalType: "timestamp-millis" }), "both"],
    [decimal(10), decimal(12), "both"],
    [symbols("E"), symbols("E", { default: "A" }), "both"],
    [symbols("E"), symbols("F"), "neither"],
    [record("string"), record("string", { name: "b", aliases: ["a"] }), "backward"],
  ]);
});
