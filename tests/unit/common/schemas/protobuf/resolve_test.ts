/** A Protobuf reader gets each value as it was written, or the record fails with the field and both types. */

import assert from "node:assert/strict";
import { decodeText } from "../../../../../src/common/schemas/json_output.ts";
import { parseProtobuf } from "../../../../../src/common/schemas/protobuf/protobuf.ts";

const proto = (fields: string) =>
  parseProtobuf(
    `syntax = "proto3"; message M { ${fields} } enum E { A = 0; B = 1; } message P { int32 k = 1; int32 v = 2; }`,
    new Map(),
  );

/** Returns a function that writes a typed value with the fields `written`, and reads it with `wanted`. */
function through(written: string, wanted: string) {
  const [writer, reader] = [proto(written), proto(wanted)];
  return (value: unknown) => reader.readTyped(reader.converterFrom(writer)(writer.typedEncoderOf!()(value)));
}

const INTEGERS = ["int", "sint", "sfixed", "uint", "fixed"].flatMap((name) => [`${name}32`, `${name}64`]);
const EDGES = [0n, 31n, 32n, 63n, 64n].flatMap((bits) => [2n ** bits - 1n, 2n ** bits + 5n, -(2n ** bits)]);

function holds(type: string, value: bigint): boolean {
  const size = type.endsWith("64") ? 2n ** 64n : 2n ** 32n;
  const least = /^[uf]/.test(type) ? 0n : -size / 2n;
  return value >= least && value < least + size;
}

const PLACES: readonly [(type: string) => string, (value: unknown) => unknown, string][] = [
  [(type) => `${type} a = 1;`, (a) => ({ a }), "a"],
  [(type) => `repeated ${type} a = 1;`, (a) => ({ a: [a, a] }), "a"],
  [(type) => `map<string, ${type}> a = 1;`, (a) => ({ a: new Map([["k", a]]) }), "a"],
  [(type) => `map<${type}, string> a = 1;`, (a) => ({ a: new Map([[a, "v"]]) }), "a"],
  [
    (type) => `message N { ${type} b = 1; } map<bool, N> a = 1;`,
    (b) => ({ a: new Map([[true, { b }]]) }),
    "a.b",
  ],
];

Deno.test("an integer read as another integer type keeps its value if it fits, and otherwise fails with the field's path", () => {
  for (const [fields, wrap, path] of PLACES) {
    const typed = (type: string, value: bigint) => wrap(type.endsWith("64") ? value : Number(value));
    for (const [from, to] of INTEGERS.flatMap((from) => INTEGERS.map((to) => [from, to] as const))) {
      const read = through(fields(from), fields(to));
      for (const value of EDGES.filter((one) => holds(from, one))) {
        const reason = new RegExp(`${path}: cannot read the value ${value} of .*${from} as .*${to}`);
        if (holds(to, value)) assert.deepEqual(read(typed(from, value)), typed(to, value));
        else assert.throws(() => read(typed(from, value)), reason);
      }
    }
  }
});

Deno.test("reading a field with a changed type or label either preserves the value exactly or throws", () => {
  for (
    const [from, to, value, expected] of [
      ["float", "double", 21.3, 21.3],
      ["double", "float", 21.3, 21.3],
      ["double", "float", 0.123456789, /0.123456789 of double as float/],
      ["float", "fixed32", 1.5, /float as fixed32/],
      ["sfixed64", "double", 5n, /sfixed64 as double/],
      ["sint32", "bool", 1, true],
      ["int32", "bool", 2, /2 of int32 as bool/],
      ["E", "sint64", "B", 1n],
      ["int64", "E", 2n ** 32n + 1n, /int64 as E/],
      ["string", "bytes", "a", Uint8Array.of(97)],
      ["bytes", "string", Uint8Array.of(255), /UTF-8 of bytes as string/],
      ["string", "repeated int32", "a", /string as repeated int32/],
      ["repeated int32", "string", [97], /repeated int32 as string/],
      ["P", "string", { k: 1 }, /P as string/],
      ["string", "P", "\b\x01", /string as P/],
      ["P", "bytes", { k: 1 }, Uint8Array.of(8, 1)],
      ["bytes", "P", Uint8Array.of(8, 1), { k: 1, v: 0 }],
      ["int32", "repeated sint32", 5, [5]],
      ["repeated int32", "int32", [5], 5],
      ["repeated string", "string", ["a", "b"], /several values of repeated string as string/],
      ["map<sint32, sint32>", "repeated P", new Map([[1, 2]]), [{ k: 1, v: 2 }]],
      ["repeated P", "map<sint32, int32>", [{ k: 1, v: 2 }], new Map([[1, 2]])],
      [
        "repeated P",
        "map<int32, int32>",
        [{ k: 1 }, { k: 1 }],
        /equal keys of repeated P as map<int32, int32>/,
      ],
    ] as const
  ) {
    const read = () => through(`${from} a = 1;`, `${to} a = 1;`)({ a: value });
    if (expected instanceof RegExp) assert.throws(read, expected);
    else assert.deepEqual(read(), { a: expected }, `${from} as ${to}`);
  }
  const fields = "int32 a = 1; int32 b = 2;";
  assert.throws(() => through(fields, `oneof c { ${fields} }`)({ a: 1, b: 2 }), /a and b are set/);
});

Deno.test("conversion to a reader schema converts group fields, and decodes unknown fields that the reader declares", () => {
  assert.deepEqual(through("", "int32 a = 1;")({ $unknown: Uint8Array.of(8, 5) }), { a: 5 });
  const old = (field: string) => parseProtobuf(`message M { optional group G = 1 { ${field} } }`, new Map());
  const [writer, reader] = [old("optional sint32 a = 1;"), old("required int32 a = 1;")];
  const read = (json: string) => decodeText(reader, reader.converterFrom(writer)(writer.encode(json)));
  assert.equal(read('{"g":{"a":5}}'), '{"g":{"a":5}}');
  assert.throws(() => read('{"g":{}}'), /g: the required field a is missing/);
});
