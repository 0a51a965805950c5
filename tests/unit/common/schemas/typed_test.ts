/** Typed values lose nothing, and a reader's schema gives its shape to the data of other versions. */

import assert from "node:assert/strict";
import { ByteWriter } from "../../../../src/common/core/bytes/byte_writer.ts";
import { Prng } from "../../../simulator/prng.ts";
import { parseAvro } from "../../../../src/common/schemas/avro/avro.ts";
import { Decimal } from "../../../../src/common/schemas/decimal.ts";
import { parseJsonSchema } from "../../../../src/common/schemas/json/json_schema.ts";
import { decodeText, decodeValue } from "../../../../src/common/schemas/json_output.ts";
import { parseProtobuf } from "../../../../src/common/schemas/protobuf/protobuf.ts";
import { CHEAP_COST, type Schema } from "../../../../src/common/schemas/schema.ts";
import { forSchema, jsonOf, storedText, valueOfStored } from "../../../../src/common/serdes/values.ts";
import { generateAvro, generateProtobuf } from "./generated.ts";

const avro = (type: unknown) => parseAvro(JSON.stringify(type), new Map());
const record = (...fields: object[]) => avro({ type: "record", name: "R", fields });
const proto = (text: string) => parseProtobuf(`syntax = "proto3"; ${text}`, new Map());
const decimal = (scale: number) => ({ type: "bytes", logicalType: "decimal", precision: 38, scale });

function checkRoundTrip(schema: Schema, data: Uint8Array, seed: number): void {
  const what = `seed ${seed}: ${schema.canonical}`;
  const value = schema.readTyped(data);
  const stored = valueOfStored(storedText(value));
  for (const one of [value, stored]) {
    assert.deepEqual(schema.typedEncoderOf!()(forSchema(one, true)), data, what);
  }
  assert.deepEqual(schema.readTyped(schema.converterFrom(schema)(data)), value, what);
  const shown = decodeText(schema, data);
  assert.equal(decodeText(schema, schema.converterFrom(schema)(data)), shown, what);
  assert.deepEqual(schema.readTyped(schema.encode(shown)), value, `${what} shows another value: ${shown}`);
  const { length } = shown;
  if (schema.maxCheapBytes >= data.length) {
    assert(length <= CHEAP_COST * (data.length + 1) / (schema.maxCheapBytes + 1) + 2_000, what);
  }
}

Deno.test("random Avro data keeps its bytes and value when decoded to typed values and encoded again", () => {
  for (let seed = 1; seed <= 400; seed++) {
    const { json, write } = generateAvro(new Prng(seed));
    const schema = avro(json);
    for (let round = 0; round < 5; round++) {
      const writer = new ByteWriter();
      write(writer);
      checkRoundTrip(schema, writer.toBytes(), seed);
    }
  }
});

Deno.test("random Protobuf data keeps its bytes and value when decoded to typed values and encoded again", () => {
  for (let seed = 1; seed <= 60; seed++) {
    const { text, json } = generateProtobuf(new Prng(seed));
    const schema = parseProtobuf(text, new Map());
    for (let round = 0; round < 10; round++) checkRoundTrip(schema, schema.encode(json()), seed);
  }
});

Deno.test("typed reading returns an Avro long as a bigint, a decimal as a Decimal, and JSON numbers without losing digits", () => {
  const types = {
    long: "long",
    price: decimal(18),
    at: { type: "long", logicalType: "timestamp-millis" },
    raw: "bytes",
    tags: { type: "map", values: "double" },
    either: ["float", "double", "null"],
  };
  const row = record(...Object.entries(types).map(([name, type]) => ({ name, type })));
  const json =
    '{"long":1,"price":1.123456789012345678,"at":5,"raw":"ÿ","tags":{"a":"NaN"},"either":{"float":21.3}}';
  assert.deepEqual(row.readTyped(row.encode(json)), {
    long: 1n,
    price: new Decimal("1.123456789012345678"),
    at: new Date(5),
    raw: Uint8Array.of(255),
    tags: new Map([["a", NaN]]),
    either: { float: 21.3 },
  });
  const payment = proto("message P { int64 amount_cents = 1; bytes raw = 2; optional float rate = 3; }");
  assert.deepEqual(payment.readTyped(payment.encode('{"amountCents":5,"raw":"/w=="}')), {
    amount_cents: 5n,
    raw: Uint8Array.of(255),
  });
  const any = parseJsonSchema("{}", new Map());
  const numbers = "[1.5,12345678901234567891,0.12345678901234567891]";
  const typed = any.readTyped(any.encode(numbers));
  assert.deepEqual(typed, [1.5, 12345678901234567891n, new Decimal("0.12345678901234567891")]);
  assert.equal(jsonOf(typed), numbers);
});

Deno.test("Protobuf data with a group and an undeclared field keeps its bytes when decoded to typed values and encoded again", () => {
  const old = (rest: string) =>
    parseProtobuf(`message M { optional group G = 1 { repeated int32 a = 1; } ${rest} }`, new Map());
  const data = old("optional string more = 2;").encode('{"g":{"a":[1,2]},"more":"x"}');
  const schema = old("extensions 2 to 9;");
  assert.deepEqual(schema.typedEncoderOf!()(schema.readTyped(data)), data);
});

Deno.test("a typed value that violates the schema is refused with its path", () => {
  const payment = proto("message P { int32 cents = 1; oneof to { string iban = 2; bool cash = 3; } }");
  for (
    const [schema, value, reason] of [
      [payment, { cents: "5" }, /cents: expected int32, not "5"/],
      [payment, { cents: 2 ** 31 }, /cents: invalid int32/],
      [payment, { cent: 5 }, /P has no field cent/],
      [payment, { iban: "", cash: true }, /iban and cash are set/],
      [record({ name: "a", type: decimal(1) }), { a: new Decimal("0.25") }, /a: expected bytes \(decimal/],
      [avro("int"), 2n ** 31n, /expected int/],
      [avro({ type: "int", logicalType: "date" }), new Date(1), /expected int \(date\)/],
      [record(), new Map(), /expected R/],
    ] as const
  ) assert.throws(() => schema.typedEncoderOf!()(value), reason);
  const nulls = avro({ type: "array", items: "null" });
  assert.throws(() => nulls.readTyped(Uint8Array.of(0x80, 0xa0, 0xd9, 0xe6, 0x1d, 0)), /more than \d+ parts/);
});

Deno.test("decimals add, multiply and round exactly", () => {
  const price = new Decimal("0.10");
  assert.deepEqual(
    [
      price.plus(0.2),
      price.minus(1n),
      price.times("-1.25"),
      price.times("-1.25").round(2),
      price.round(0),
      price.round(3),
    ].map(String),
    ["0.30", "-0.90", "-0.1250", "-0.13", "0", "0.100"],
  );
  assert.deepEqual([price.compare("1e-1"), price.compare(1), Number(price)], [0, -1, 0.1]);
  assert.throws(() => (price as unknown as number) + 1, /use plus/);
  assert.throws(() => new Decimal("1e999999999"), /invalid decimal/);
});

const readAs = (reader: Schema, writer: Schema, json: string) =>
  decodeText(reader, reader.converterFrom(writer)(writer.encode(json)));

Deno.test("an Avro reader schema applies defaults, aliases and type promotions, and drops fields that it does not declare", () => {
  const color = (symbols: string[]) => ({ type: "enum", name: "C", symbols, default: "RED" });
  const writer = record(
    { name: "gone", type: { type: "array", items: "string" } },
    { name: "sum", type: { type: "map", values: "int" } },
    { name: "color", type: ["null", color(["BLUE", "RED"])] },
  );
  const reader = record(
    { name: "color", type: color(["RED"]) },
    { name: "town", type: ["null", "string"], default: null },
    { name: "total", aliases: ["sum"], type: { type: "map", values: ["null", "double"] } },
  );
  assert.equal(
    readAs(reader, writer, '{"gone":["x"],"sum":{"a":7},"color":"BLUE"}'),
    '{"color":"RED","town":null,"total":{"a":7}}',
  );
  assert.throws(
    () => readAs(reader, writer, '{"gone":[],"sum":{},"color":null}'),
    /color: cannot read null as C/,
  );
  assert.throws(() => readAs(writer, record(), "{}"), /gone is missing and has no default/);
  assert.throws(() => readAs(avro(decimal(2)), avro(decimal(3)), "1.5"), /scale 3\) as .*scale 2/);
  assert.throws(() => readAs(avro(decimal(2)), avro("string"), '"9.5"'), /cannot read string as .*decimal/);
  assert.throws(() => readAs(avro("string"), avro(decimal(2)), "1.5"), /decimal.* as string/);
});

Deno.test("a Protobuf reader matches fields by number, and a JSON reader by property name", () => {
  const writer = proto("message Line {} message Bill { string name = 1; int32 gone = 2; }");
  const data = writer.encoderOf!("Bill")('{"name":"ann","gone":1}');
  const reader = proto("package shop; message Bill { string customer = 1; int32 total = 3; }");
  assert.deepEqual(reader.readTyped(reader.converterFrom(writer)(data)), { customer: "ann", total: 0 });

  const line = { properties: { count: { default: 1 }, price: {} } };
  const shape = { properties: { lines: { items: { $ref: "#/definitions/line" } } }, definitions: { line } };
  assert.equal(
    readAs(
      parseJsonSchema(JSON.stringify(shape), new Map()),
      parseJsonSchema("{}", new Map()),
      '{"lines":[{"price":1.50,"x":1}],"y":2}',
    ),
    '{"lines":[{"count":1,"price":1.50}]}',
  );
});

Deno.test("a Protobuf float is shown with the fewest digits that round-trip", () => {
  const schema = proto(
    'import "google/protobuf/wrappers.proto"; message R { repeated float a = 1; google.protobuf.FloatValue b = 2; }',
  );
  assert.equal(decodeText(schema, schema.encode('{"a":[21.3],"b":0.1}')), '{"a":[21.3],"b":0.1}');
});

Deno.test("Protobuf 64-bit integers decode as numbers, but as strings with a warning if the message has an extension field set", () => {
  const text = "message M { optional int64 a = 1; extensions 2 to 9; } extend M { optional int32 b = 2; }";
  const schema = parseProtobuf(text, new Map());
  const losses: string[] = [];
  const read = (json: string) => decodeValue(schema, schema.encode(json), ({ text }) => losses.push(text));
  assert.deepEqual([read('{"a":5}'), losses], [{ a: 5 }, []]);
  assert.deepEqual(read('{"a":5,"[b]":1}'), { "a": "5", "[b]": 1 });
  assert.match(losses.join(), /64-bit integers .* as text/);
});

Deno.test("a JSON reader schema keeps each property that any of its subschemas or references declares", () => {
  const $schema = "https://json-schema.org/draft/2020-12/schema";
  const has = (name: string, one = {}) => ({ properties: { [name]: one } });
  const inner = { $id: "urn:x:t", ...has("m", { $ref: "#/$defs/m" }), $defs: { m: has("b") } };
  const outer = { m: has("a", { default: 0 }) };
  const both = { a: 1, b: 2 };
  const cases: [shape: object, given: unknown, wanted?: unknown][] = [
    [{ $schema, $ref: "#/$defs/x", ...has("a"), $defs: { x: has("b") } }, both],
    [{ $schema, $ref: "#/$defs/x", required: ["a"], $defs: { x: has("b") } }, both],
    [{ $schema, ...has("a", { $ref: "#x" }), $defs: { x: { $anchor: "x", ...has("b") } } }, { a: { b: 1 } }],
    [{ ...has("a", { $ref: "#x" }), definitions: { x: { $id: "#x", ...has("b") } } }, { a: { b: 1 } }],
    [{ $schema, prefixItems: [has("a")], items: has("b", { default: 0 }) }, [{ a: 1 }, { b: 2 }]],
    [{ items: has("a"), contains: has("b") }, [both]],
    [{ $schema, ...has("t", inner), $defs: outer }, { t: { m: { b: 1 } } }],
    [{ $schema, $ref: "#/$defs/inner/properties/m", $defs: { ...outer, inner } }, { b: 1 }],
    [{ $schema, ...has("a"), dependentSchemas: { a: has("b") } }, both],
    [{ $schema, ...has("a"), unevaluatedProperties: { type: "number" } }, both],
    [{ ...has("a"), dependencies: { a: ["b"] } }, both],
    [{ ...has("a"), const: both }, both],
    [{ ...has("t", has("a")), allOf: [has("t", has("b"))] }, { t: both }],
    [{ ...has("a"), required: ["b"] }, { ...both, c: 3 }, both],
    [{ ...has("a", { $ref: "#/$defs/x" }), $defs: { x: { default: 1 } } }, {}, { a: 1 }],
    [{ ...has("a", { default: 1 }), allOf: [has("b")] }, { b: 2 }, both],
    [{ ...has("a"), "title": "t", "connect.index": 1 }, both, { a: 1 }],
    [{ $schema, ...has("a"), unevaluatedProperties: false }, both, { a: 1 }],
  ];
  const writer = parseJsonSchema("{}", new Map());
  for (const [shape, given, wanted = given] of cases) {
    const text = JSON.stringify(shape);
    const read = readAs(parseJsonSchema(text, new Map()), writer, JSON.stringify(given));
    assert.deepEqual(JSON.parse(read), wanted, text);
  }
});

Deno.test("a JSON reader schema fills in the defaults of every subschema that applies to a value", () => {
  const $schema = "https://json-schema.org/draft/2020-12/schema";
  const has = (name: string, one: object = { default: 1 }) => ({ properties: { [name]: one } });
  const kind = (name: string) => ({ properties: { k: { const: name }, [name]: { default: 1 } } });
  const cases: [shape: object, given: unknown, wanted: unknown][] = [
    [{ allOf: [has("a"), has("b")] }, {}, { a: 1, b: 1 }],
    [has("a", { allOf: [{ default: 1 }] }), {}, { a: 1 }],
    [{ ...has("a", { default: 2 }), allOf: [has("a")] }, {}, { a: 2 }],
    [
      { $schema, ...has("t", { $ref: "#x" }), $defs: { x: { $anchor: "x", ...has("a") } } },
      { t: {} },
      { t: { a: 1 } },
    ],
    [{ ...has("a", { $ref: "#x" }), definitions: { x: { $id: "#x", default: 1 } } }, {}, { a: 1 }],
    [has("t", { $ref: "other.json" }), { t: {} }, { t: { o: 1 } }],
    [has("t", { oneOf: [{ type: "null" }, has("a")] }), { t: {} }, { t: { a: 1 } }],
    [{ oneOf: [kind("a"), kind("b")] }, { k: "b" }, { k: "b", b: 1 }],
    [{ anyOf: [{ type: "null" }, { ...has("a"), required: ["a"] }] }, {}, { a: 1 }],
    [{ if: { required: ["k"] }, then: has("a"), else: has("b") }, {}, { b: 1 }],
    [{ $schema, dependentSchemas: { k: has("a"), j: has("b") } }, { k: 0 }, { k: 0, a: 1 }],
    [
      { patternProperties: { "^x": has("a") }, additionalProperties: has("b") },
      { x: {}, y: {} },
      { x: { a: 1 }, y: { b: 1 } },
    ],
    [{ $schema, prefixItems: [has("a")], items: has("b") }, [{}, {}], [{ a: 1 }, { b: 1 }]],
    [{ items: [has("a")], additionalItems: has("b") }, [{}, {}], [{ a: 1 }, { b: 1 }]],
    [{ properties: { a: { default: 1 }, t: { $ref: "#" } } }, { t: {} }, { a: 1, t: { a: 1 } }],
  ];
  const writer = parseJsonSchema("{}", new Map());
  const references = new Map([["other.json", JSON.stringify(has("o"))]]);
  for (const [shape, given, wanted] of cases) {
    const text = JSON.stringify(shape);
    const read = readAs(parseJsonSchema(text, references), writer, JSON.stringify(given));
    assert.deepEqual(JSON.parse(read), wanted, text);
  }
  const exact = parseJsonSchema('{"allOf":[{"properties":{"a":{"default":9007199254740993}}}]}', new Map());
  assert.equal(readAs(exact, writer, "{}"), '{"a":9007199254740993}');
});

Deno.test("a map key that occurs twice in the data is shown once, with its last value", () => {
  const entries = Uint8Array.of(6, 2, 97, 2, 2, 98, 4, 2, 97, 6, 0);
  assert.equal(decodeText(avro({ type: "map", values: "int" }), entries), '{"a":3,"b":2}');
  const entry = (key: number, value: number) => [0x0a, 4, 0x08, key, 0x10, value];
  const data = Uint8Array.of(0, ...entry(1, 1), ...entry(2, 2), ...entry(1, 3));
  assert.equal(decodeText(proto("message M { map<int32, int32> m = 1; }"), data), '{"m":{"1":3,"2":2}}');
});

Deno.test("a default that matches no branch of its union is refused with the name of its field", () => {
  const schema = record({ name: "a", type: ["null", "int"], default: "x" });
  assert.throws(() => schema.encode("{}"), /^SchemaError: a: expected null or int, not "x"$/);
});
