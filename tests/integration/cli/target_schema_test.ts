/** `sluice produce` encodes JSON objects and CSV rows with the schema of the target. */

import assert from "node:assert/strict";
import { sharedBroker } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { Rest } from "../../harness/rest.ts";

const shared = sharedBroker({ http: "127.0.0.1:0" });
const sluice = commands(shared).run;
const register = (subject: string, schema: string, schemaType = "AVRO") =>
  new Rest(shared.broker.httpUrl).done("POST", `/subjects/${subject}/versions`, { schema, schemaType });
const avroRecord = (fields: readonly object[]) => JSON.stringify({ type: "record", name: "Row", fields });

async function exported(topic: string) {
  const { stdout } = await sluice(`consume ${topic} --exit --format json`);
  return stdout.trim().split("\n").map((line) => JSON.parse(line));
}

Deno.test("produce encodes a JSON object value with the target topic's subject, whichever export fields are left without the other forms", async () => {
  await register("orders-value", avroRecord([{ name: "total", type: "int" }]));
  // Only the first record is valid UTF-8.
  await sluice("produce orders --schema orders-value", '{"total":1}\n{"total":1000}');
  const optional = ["offset", "valueChecksum"];
  const value = { total: 9 };
  const lines = (await exported("orders")).flatMap((line) =>
    Array.from({ length: 2 ** optional.length }, (_, mask) => {
      const removed = optional.filter((_, bit) => mask & 1 << bit).map((name) => [name, undefined]);
      return JSON.stringify({
        ...line,
        ...Object.fromEntries(removed),
        value,
        valueBase64: undefined,
        decodedValue: undefined,
      });
    })
  );
  for (const topic of ["orders", "plain"]) {
    const { code, stderr } = await sluice(`produce ${topic} --format json`, lines.join("\n"));
    assert.equal(code, 0, stderr);
  }
  assert.deepEqual(
    (await exported("orders")).slice(2).map((one) => one.decodedValue),
    lines.map(() => value),
  );
  assert.deepEqual((await exported("plain")).map((one) => one.value), lines.map(() => '{"total":9}'));
  assert.match(
    (await sluice("produce orders --format json", '{"value":{"total":"x"}}')).stderr,
    /does not match/,
  );
});

Deno.test("produce encodes a JSON object key with the topic's key subject, and refuses a string key", async () => {
  await register("keyed-key", avroRecord([{ name: "id", type: "int" }]));
  const input = '{"key":{"id":1},"value":{}}\n{"key":"{\\"id\\":1}","value":"x"}';
  assert.match(
    (await sluice("produce keyed --format json", input)).stderr,
    /line 2: the key is plain JSON or text/,
  );
  assert.deepEqual((await exported("keyed")).map((one) => one.decodedKey), [{ id: 1 }]);
});

Deno.test("produce refuses a JSON object value if the schema registry denies the lookup of the topic's subject", async () => {
  await sluice("topic create unknown");
  const registry = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => Response.json({ error_code: 40301, message: "denied" }, { status: 403 }),
  );
  try {
    const flags = `--format json --registry http://127.0.0.1:${registry.addr.port}`;
    const { code, stderr } = await sluice(`produce unknown ${flags}`, '{"value":{}}\n{"value":"text"}');
    assert.equal(code, 1);
    assert.match(stderr, /line 1: cannot read the subject "unknown-value"/);
    assert.deepEqual((await exported("unknown")).map((one) => one.value), ["text"]);
  } finally {
    await registry.shutdown();
  }
});

const SCHEMAS = {
  AVRO: avroRecord([
    { name: "sku", type: "string" },
    { name: "count", type: "int" },
    { name: "price", type: ["null", "double"] },
    { name: "paid", type: "boolean" },
    { name: "tags", type: { type: "array", items: "string" }, default: [] },
  ]),
  JSON: JSON.stringify({
    properties: {
      sku: { type: "string" },
      count: { $ref: "#/definitions/count" },
      price: { oneOf: [{ type: "null" }, { type: "number" }] },
      paid: { type: "boolean" },
      tags: { type: "array" },
    },
    definitions: { count: { type: "integer" } },
  }),
  PROTOBUF: `syntax = "proto3"; message Row {
    string sku = 1; int32 count = 2; optional double price = 3; bool paid = 4; repeated string tags = 5;
  }`,
};

for (const [type, schema] of Object.entries(SCHEMAS)) {
  Deno.test(`produce converts CSV cells to the field types of the topic's ${type} schema, and refuses a row that does not match`, async () => {
    const topic = `rows-${type}`;
    await register(`${topic}-value`, schema, type);
    const csv = 'sku,count,price,paid,tags\n007,02,-0.5,TRUE,"[""a""]"\n1e3,3,,true,\nx,many,1,true,\n';
    for (const flags of [` --schema ${topic}-value`, ""]) {
      const { code, stderr } = await sluice(`produce ${topic} --format csv --key-column count${flags}`, csv);
      assert.equal(code, 1);
      assert.match(stderr, /row 4: .*count/);
    }
    const stored = (await exported(topic)).map(({ key, decodedValue: { sku, count, price, paid, tags } }) => [
      key,
      sku,
      count,
      price?.double ?? price ?? null,
      paid,
      tags ?? [],
    ]);
    const expected = [["02", "007", 2, -0.5, true, ["a"]], ["3", "1e3", 3, null, true, []]];
    assert.deepEqual(stored, [...expected, ...expected]);
  });
}

Deno.test("produce converts the CSV key column to the type of --key-schema, and refuses an empty key cell", async () => {
  await register("counted-key", '"long"');
  const { stderr } = await sluice(
    "produce counted --format csv --key-column id --key-schema counted-key",
    "id,n\n7,1\n,2",
  );
  assert.match(stderr, /row 3: column "id" is empty/);
  assert.deepEqual((await exported("counted")).map((one) => one.decodedKey), [7]);
});

Deno.test("produce encodes JSON numbers, booleans and arrays with the topic's registered schema, or stores them as text without one", async () => {
  const cases = [[5, '"long"'], [true, '"boolean"'], [[1], '{"type":"array","items":"int"}']] as const;
  for (const [index, [json, schema]] of cases.entries()) {
    for (const part of ["key", "value"]) await register(`typed-${index}-${part}`, schema);
    for (const topic of [`typed-${index}`, `untyped-${index}`]) {
      const line = JSON.stringify({ key: json, value: json });
      assert.deepEqual(await sluice(`produce ${topic} -o json`, line), { code: 0, stdout: "", stderr: "" });
    }
    const [[typed], [untyped]] = [await exported(`typed-${index}`), await exported(`untyped-${index}`)];
    assert.deepEqual([typed.decodedKey, typed.decodedValue], [json, json]);
    assert.deepEqual([untyped.key, untyped.value], [JSON.stringify(json), JSON.stringify(json)]);
  }
});

Deno.test("produce encodes the CSV key column with the schema of the topic's key subject", async () => {
  for (const [type, key] of [["long", 7], ["string", "7"]]) {
    await register(`${type}-keys-key`, `"${type}"`);
    assert.equal((await sluice(`produce ${type}-keys -o csv --key-column id`, "id\n7")).code, 0);
    assert.deepEqual((await exported(`${type}-keys`)).map((one) => one.decodedKey), [key]);
  }
});

Deno.test("a CSV row with an empty key cell is produced with a null key, and is refused if the topic is compacted", async () => {
  await sluice("topic create state -c cleanup.policy=compact");
  const produce = (topic: string) => sluice(`produce ${topic} -o csv --key-column id`, "id,n\n,ann\n1,ben");
  assert.match((await produce("state")).stderr, /row 2: missing key/);
  assert.equal((await produce("events")).code, 0);
  assert.deepEqual((await exported("events")).map((one) => one.key), [null, "1"]);
});

Deno.test("a bare number in a CSV date or time cell is refused as ambiguous, unless the number can only be a Unix timestamp", async () => {
  const cases = [
    ["int", "date", "2026-01-31", ["20260131", "260131"]],
    ["int", "time-millis", "12:30", ["1230"]],
    ["long", "timestamp-millis", "1769860800000", ["20260131", "20260131120000"]],
  ] as const;
  for (const [type, logicalType, valid, ambiguous] of cases) {
    await register(
      `${logicalType}-value`,
      avroRecord([{ name: "at", type: ["null", { type, logicalType }] }]),
    );
    const { stderr } = await sluice(`produce ${logicalType} -o csv`, ["at", valid, ...ambiguous].join("\n"));
    assert.match(stderr, /row 3: column "at": "\d+" is ambiguous/);
    assert.equal((await exported(logicalType)).length, 1);
  }
});

Deno.test("an import refuses a record that was exported without decoding and then given a decodedValue field", async () => {
  const fields = ["id", "count"].map((name) => ({ name, type: "int", default: 0 }));
  await register("partial-value", avroRecord(fields));
  // Only the first record is valid UTF-8.
  await sluice("produce partial --schema partial-value", '{"id":1}\n{"id":1000}');
  await sluice("produce unregistered -o json", JSON.stringify({ valueBase64: btoa("\0\0\0\x10\0\x02") }));
  const rest = new Rest(shared.broker.httpUrl);
  for (const source of ["partial --no-decode", "unregistered"]) {
    const { stdout } = await sluice(`consume ${source} --exit --format json`);
    for (const line of stdout.trim().split("\n").map((text) => JSON.parse(text))) {
      const text = JSON.stringify({ ...line, decodedValue: { count: 2 } });
      const { code, stderr } = await sluice("produce partial -o json", text);
      assert.equal(code, 1, text);
      assert.match(stderr, /field "decodedValue"/);
      assert.equal((await rest.ask("POST", "/topics/partial/produce", { text })).status, 422);
      // jq gives null for a field that the export lacks.
      await sluice("produce unedited -o json", JSON.stringify({ ...line, decodedValue: null }));
    }
  }
  assert.equal((await exported("partial")).length, 2);
  assert.equal((await exported("unedited")).length, 3);
});
