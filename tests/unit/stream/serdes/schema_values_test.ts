/** What applications get of records with schemas, in `testStream` and `sluice stream test` as in a run. */

import assert from "node:assert/strict";
import { Decimal, schema, stream, table, testStream } from "../../../../src/stream/index.ts";
import type { SchemaChoice, SchemaText } from "../../../../src/common/serdes/serde.ts";
import { temporaryDirectory } from "../../../harness/broker.ts";
import { runCommand } from "../../../harness/command.ts";

const avro = (...fields: object[]): SchemaText => ({
  type: "AVRO",
  schema: JSON.stringify({ type: "record", name: "Row", fields }),
});
const amounts = avro({
  name: "amount",
  type: { type: "bytes", logicalType: "decimal", precision: 38, scale: 18 },
});
const payments: SchemaText = {
  type: "PROTOBUF",
  schema: 'syntax = "proto3"; message P { int32 amount_cents = 1; }',
};

/** Sends values through an application, and returns what it has got and its warnings. */
async function received(text: SchemaText, choice: SchemaChoice, ...values: unknown[]) {
  const got: unknown[] = [];
  const app = await testStream(
    () => stream("in", { value: schema(choice) }).foreach((one) => void got.push(one)),
    {
      schemas: { "in-value": text },
    },
  );
  for (const value of values) await app.send("in", { value });
  return { got, warnings: app.warnings.join("\n") };
}

Deno.test("typed decimals keep their digits through a repartition topic, a store and a sink", async () => {
  const value = schema<{ amount: Decimal }>({ typed: true });
  const app = await testStream(() => {
    stream("in", { value }).groupBy(() => "all").reduce((sum, one) => ({
      amount: sum.amount.plus(one.amount),
    })).to("out", { value });
  }, { schemas: { "in-value": amounts, "out-value": amounts } });
  for (const amount of ["1.123456789012345678", "12345678901234567891"]) {
    await app.send("in", { value: { amount } });
  }
  assert.deepEqual(app.read("out").at(-1)!.value, {
    amount: new Decimal("12345678901234567892.123456789012345678"),
  });
  assert.deepEqual(app.warnings, []);
});

Deno.test("untyped values are read as plain JSON, with all digits, and with one warning if a field changes its form", async () => {
  const exact = new Decimal("1.123456789012345678");
  for (
    const [text, sent, got, warning] of [
      [amounts, { amount: 1.5 }, { amount: 1.5 }, /^$/],
      [amounts, { amount: exact }, { amount: exact }, /^$/],
      [{ type: "JSON", schema: "{}" }, [2n ** 63n + 1n], [2n ** 63n + 1n], /^$/],
      [
        avro({ name: "a", type: "double" }),
        { a: NaN },
        { a: "NaN" },
        /a: the number NaN is read as the text/,
      ],
      [
        avro({ name: "a", type: ["string", "bytes"] }),
        { a: Uint8Array.of(255) },
        { a: { bytes: "ÿ" } },
        /bytes are read as text/,
      ],
      [
        payments,
        { amount_cents: 5 },
        { amountCents: 5 },
        /amount_cents as amountCents; choose \{ typed: true \}/,
      ],
    ] as const
  ) {
    const result = await received(text, {}, sent, sent);
    assert.deepEqual(result.got, [got, got]);
    assert.match(result.warnings, warning);
    assert(!result.warnings.includes("\n"), "it warns once");
  }
  assert.equal((await received(payments, { typed: false }, { amountCents: 5 })).warnings, "");
  assert.deepEqual((await received(payments, { typed: true }, { amount_cents: 5 })).got, [{
    amount_cents: 5,
  }]);
});

Deno.test("the reader option converts records to the reader schema, and rejects an unknown schema or one of another type", async () => {
  const writer = avro({ name: "id", type: "int" }, { name: "note", type: "string" });
  const reader = avro({ name: "id", type: "long" }, { name: "town", type: "string", default: "?" });
  const sent = { id: 1, note: "" };
  assert.deepEqual((await received(writer, { reader }, sent)).got, [{ id: 1, town: "?" }]);
  assert.deepEqual((await received(writer, { reader, typed: true }, sent)).got, [{ id: 1n, town: "?" }]);
  await assert.rejects(received(writer, { reader: 7 }, sent), /unknown schema 7 in the option "reader"/);
  await assert.rejects(received(writer, { reader: payments }, sent), /is AVRO, but that of .* is PROTOBUF/);
  assert.throws(() => schema({ reader: "x" as never }), /reader is invalid/);
});

Deno.test("sluice stream test validates input and output with the --schema files, and reports a subject without a schema", async () => {
  const folder = temporaryDirectory();
  const library = new URL("../../../../src/stream/index.ts", import.meta.url).href;
  Deno.writeTextFileSync(`${folder}/p.proto`, payments.schema);
  Deno.writeTextFileSync(
    `${folder}/app.ts`,
    `import { stream } from "${library}";
    const payments = stream("in", { value: "schema" });
    payments.mapValues((one) => one.amountCents > 5 ? one : { wrong: 1 }).to("out", { value: "schema" });
    payments.mapValues((one) => one).to("other", { value: "schema" });`,
  );
  const flags = ["in", "out"].flatMap((topic) => ["--schema", `${topic}-value=${folder}/p.proto`]);
  const input = [7, 1, "x"].map((cents) => JSON.stringify({ value: { amount_cents: cents } })).join("\n");
  const { stdout, stderr, code } = await runCommand([
    "stream",
    "test",
    `${folder}/app.ts`,
    "--format",
    "%t %v",
    ...flags,
  ], { input });
  assert.deepEqual([code, stdout], [1, 'out {"amountCents":7}\nother {"amountCents":7}\n'], stderr);
  assert.match(stderr, /the test has no schema for "other-value"/);
  assert.match(stderr, /line 2: the value does not match the schema of "out-value"/);
  assert.match(stderr, /line 3: the value does not match the schema for "in"/);
});

Deno.test("a join of int keys with long keys matches when both sides use the same reader schema", async () => {
  const [ints, longs] = ["int", "long"].map((type) => avro({ name: "id", type }));
  const joined = async (choice: SchemaChoice) => {
    const key = schema<object>(choice);
    const app = await testStream(
      () => stream("a", { key }).join(table("b", { key }), () => 1).to("out", { key: "json" }),
      { schemas: { "a-key": ints!, "b-key": longs! } },
    );
    for (const topic of ["b", "a", "a"]) await app.send(topic, { key: { id: 7 }, value: 1 });
    return { count: app.read("out").length, warnings: app.warnings };
  };
  assert.deepEqual(await joined({ typed: true, reader: longs! }), { count: 2, warnings: [] });
  assert.deepEqual(await joined({}), { count: 2, warnings: [] });
});

Deno.test("a float or double field refuses a Decimal or bigint that it cannot hold, and rounds a number with a warning", async () => {
  const proto = (field: string): SchemaText => ({
    type: "PROTOBUF",
    schema:
      `syntax = "proto3"; import "google/protobuf/wrappers.proto"; import "google/protobuf/struct.proto";
      message P { ${field} a = 1; }`,
  });
  const warningsOf = async (text: SchemaText, typed: boolean, a: unknown) =>
    (await received(text, { typed }, { a }, { a })).warnings;
  const [long, price] = [new Decimal("0.12345678901234567891"), new Decimal("1234567.89")];
  for (
    const [type, lost, kept] of [
      ["double", [long, 2n ** 53n + 1n], [price, new Decimal("0.10"), 5n, 2n ** 60n, 1 / 3]],
      ["float", [long, price, 16_777_217n, 16_777_217], [new Decimal("21.30"), 21.3, Math.fround(1 / 3)]],
    ] as const
  ) {
    const wrapper = `google.protobuf.${type === "float" ? "Float" : "Double"}Value`;
    for (
      const [text, typed] of [
        [avro({ name: "a", type }), true],
        [avro({ name: "a", type: ["null", type] }), false],
        [proto(type), true],
        [proto(type), false],
        [proto(wrapper), false],
      ] as const
    ) {
      for (const value of kept) assert.equal(await warningsOf(text, typed, value), "");
      for (const value of lost) {
        const rounding = new RegExp(`a: the number ${value} is rounded to \\S+ in a ${type}`);
        if (typeof value === "number") assert.match(await warningsOf(text, typed, value), rounding);
        else await assert.rejects(warningsOf(text, typed, value), rounding);
      }
    }
  }
  for (const typed of [true, false]) {
    const text = avro({ name: "a", type: "long" });
    assert.match(
      await warningsOf(text, typed, 2 ** 60),
      /1152921504606846976 is rounded to \d+7000 in a long/,
    );
    for (const value of [2n ** 60n, 1e18]) assert.equal(await warningsOf(text, typed, value), "");
  }
  assert.match(await warningsOf(proto("int64"), false, 2 ** 60), /1152921504606846976 is rounded to \d+7000/);
  for (const value of [1152921504606847000n, 1e18]) {
    assert.equal(await warningsOf(proto("int64"), false, value), "");
  }
  assert.equal(await warningsOf(proto("double"), false, 2 ** 60), "");
  assert.match(await warningsOf(proto("float"), true, 16_777_217), /a: the number 16777217 is rounded/);
  await assert.rejects(warningsOf(proto("repeated double"), false, [String(long)]), /a: .* is rounded/);
  await assert.rejects(warningsOf(proto("google.protobuf.Value"), false, [long]), /a: .* is rounded/);
  await assert.rejects(warningsOf(proto("double"), true, String(long)), /a: expected double/);
});

Deno.test("an Avro reader fails if its type cannot hold the writer's number, or has another decimal scale", async () => {
  const read = (writer: unknown, reader: unknown, a: unknown) =>
    received(
      avro({ name: "a", type: writer }),
      { typed: true, reader: avro({ name: "a", type: reader }) },
      { a },
    );
  assert.deepEqual(await read("long", "double", 5n), { got: [{ a: 5 }], warnings: "" });
  await assert.rejects(read("long", "double", 2n ** 53n + 1n), /a: the number 9007199254740993 is rounded/);
  await assert.rejects(read("int", "float", 16_777_217), /a: the number 16777217 is rounded/);
  const decimal = (scale: number) => ({ type: "bytes", logicalType: "decimal", precision: 9, scale });
  await assert.rejects(read(decimal(2), decimal(3), "1.50"), /a: cannot read/);
});

Deno.test("a timestamp written to an Avro field with another time unit is converted exactly, or else causes an error or a warning", async () => {
  const timeOf = (logicalType: string) =>
    avro({
      name: "t",
      type: ["null", { type: logicalType === "time-millis" ? "int" : "long", logicalType }],
    });
  const value = schema({ typed: true });
  const units = ["millis", "micros", "nanos"];
  for (
    const [kind, t, all] of [
      ["timestamp", "2023-11-14T22:13:20Z", units],
      ["local-timestamp", "1985-11-14T22:13:20", units],
      ["time", "00:00:20", units.slice(0, 2)],
    ] as const
  ) {
    for (const [from, to] of all.flatMap((from) => all.map((to) => [from, to]))) {
      const app = await testStream(
        () => stream("in", { value }).mapValues((one) => one).to("out", { value }),
        {
          schemas: { "in-value": timeOf(`${kind}-${from}`), "out-value": timeOf(`${kind}-${to}`) },
        },
      );
      await app.send("in", { value: { t } });
      const isKept = from === to || `${kind}-${from}` === "timestamp-millis";
      const warning = `^the values of "out": t: .* a time in ${from}.* ${kind}-${to}; convert`;
      assert.match(app.warnings.join(), isKept ? /^$/ : new RegExp(warning));
    }
  }
  for (const t of [0n, 5n, -1n, 253_402_300_799_999n, 2n ** 63n - 1n]) {
    assert.equal((await received(timeOf("timestamp-millis"), { typed: true }, { t })).warnings, "");
  }
});

Deno.test("a record fails if its sink would lose data, such as Map keys that collide as strings", async () => {
  const json: SchemaText = { type: "JSON", schema: "{}" };
  const numbers = avro({ name: "part", type: { type: "map", values: "int" } });
  const twins = new Map<unknown, number>([[1, 10], ["1", 20]]);
  for (
    const [text, part, warning] of [
      [json, new Date(NaN), /invalid Date/],
      ...[json, numbers, undefined].flatMap((text) =>
        [
          [text, new Error("why"), /type Error/],
          [text, [1].values(), /type Array Iterator/],
          [text, twins, /keys of a Map/],
        ] as const
      ),
    ] as const
  ) {
    for (const typed of [false, true]) {
      const app = await testStream(
        () => stream("in").mapValues(() => ({ part })).to("out", { value: schema({ typed }) }),
        { schemas: text === undefined ? {} : { "out-value": text } },
      );
      await assert.rejects(app.send("in", { value: 1 }), warning, `${text?.type}, typed ${typed}`);
    }
  }
});

Deno.test("a sink that inherits the source's newest schema warns if the values were read with an older reader schema", async () => {
  const total = { name: "total", type: "int" };
  const [old, newest] = [avro(total), avro(total, { name: "currency", type: "string", default: "EUR" })];
  const warningsOf = async (reader: SchemaText, sink: { value?: "schema" }) => {
    const app = await testStream(
      () => stream("in", { value: schema({ reader }) }).peek(() => {}).to("out", sink),
      { schemas: { "in-value": newest, "out-value": reader } },
    );
    await app.send("in", { value: { total: 2, currency: "USD" } });
    return app.warnings.join();
  };
  assert.match(await warningsOf(old, {}), /the values of "out": .* newest of "in-value" .* get defaults/);
  assert.equal(await warningsOf(old, { value: "schema" }), "");
  assert.equal(await warningsOf(newest, {}), "");
});

/** Writes `{ a: value }` to a sink, and returns the field that the sink's serde reads back, and the warnings. */
async function written(text: SchemaText, value: unknown, typed = true) {
  const app = await testStream(
    () => stream("in").mapValues(() => ({ a: value })).to("out", { value: schema({ typed }) }),
    { schemas: { "out-value": text } },
  );
  await app.send("in", { value: 1 });
  return { got: app.read<{ a: unknown }>("out")[0]!.value!.a, warnings: app.warnings.join("\n") };
}

const avroOf = (type: unknown) => avro({ name: "a", type });
const protobufOf = (type: string): SchemaText => ({
  type: "PROTOBUF",
  schema: `syntax = "proto3"; message M { ${type} a = 1; }`,
});
const cents = { type: "bytes", logicalType: "decimal", precision: 9, scale: 2 };

Deno.test("a bigint is written to the long branch of an Avro union and a Decimal to the decimal branch, even by an untyped sink", async () => {
  for (
    const [union, value, branch] of [
      [["int", "long"], 5n, { long: 5 }],
      [["int", "long", "float", "double"], 5n, { long: 5 }],
      [["double", cents], new Decimal("1.50"), { bytes: 1.5 }],
    ] as const
  ) assert.deepEqual((await written(avroOf(union), value, false)).got, branch);
  await assert.rejects(written(avroOf(["int", "double"]), 5n, false), /more than one union branch/);
});

Deno.test("a sink with typed: true warns when it converts a value, such as bytes or a Date, to a different schema type", async () => {
  const [bytes, day] = [Uint8Array.of(65), new Date(0)];
  const json: SchemaText = { type: "JSON", schema: "{}" };
  const map = avroOf({ type: "map", values: "int" });
  for (
    const [text, value, warning] of [
      [avroOf("string"), bytes, /a: a Uint8Array is written as Base64 text/],
      [avroOf(["null", "string"]), bytes, /a: a Uint8Array is written as Base64 text/],
      [json, [bytes], /a Uint8Array is written as Base64 text/],
      [avroOf("string"), day, /a: a Date is written as text/],
      [avroOf("bytes"), day, /a: a Date is written as text/],
      [avroOf("bytes"), "é", /a: a string is written as one byte for each character/],
      [avroOf(cents), bytes, /a: a Uint8Array is written as the raw bytes of a decimal/],
      [map, new Map([[1, 1]]), /the map key 1 is written as text/],
    ] as const
  ) {
    assert.match((await written(text, value)).warnings, warning);
    assert.doesNotMatch((await written(text, value, false)).warnings, /is written as/);
  }
  for (
    const [text, value] of [
      [avroOf("bytes"), bytes],
      [avroOf(["string", "bytes"]), bytes],
      [avroOf({ type: "long", logicalType: "timestamp-micros" }), day],
      [avroOf(cents), "1.5"],
      [json, [day, 5n]],
      [map, new Map([["1", 1]])],
    ] as const
  ) assert.equal((await written(text, value)).warnings, "");
  await assert.rejects(written(map, new Map([[{ id: 1 }, 1]])), /expected a string as a map key/);
});

Deno.test("Avro and Protobuf sinks accept and reject the same bigint and Decimal values", async () => {
  for (
    const [avroType, protobufType, value, got, warning] of [
      ["int", "int32", 5n, 5, /^$/],
      ["int", "sint32", new Decimal("-5"), -5, /^$/],
      ["long", "int64", new Decimal("9007199254740993"), 9007199254740993n, /^$/],
      ["double", "double", new Decimal("1.50"), 1.5, /^$/],
      ["double", "double", 2n ** 53n + 1n],
      ["float", "float", new Decimal("0.123456789012")],
      ["double", "double", new Decimal("1e-400")],
      ["int", "int32", 2n ** 31n],
      ["long", "int64", new Decimal("1.5")],
      ["double", "double", 10n ** 400n],
      ["string", "string", 5n],
    ] as const
  ) {
    for (const text of [avroOf(avroType), protobufOf(protobufType)]) {
      if (warning === undefined) await assert.rejects(written(text, value), /does not match the schema/);
      else {
        const found = await written(text, value);
        assert.equal(found.got, got);
        assert.match(found.warnings, warning);
      }
    }
  }
});
