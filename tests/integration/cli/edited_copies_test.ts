/** Commands and REST take the same records in JSON, and store an edit or nothing. */

import assert from "node:assert/strict";
import { sharedBroker } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { Rest } from "../../harness/rest.ts";

const shared = sharedBroker({ http: "127.0.0.1:0" });
const sluice = (line: string, record?: object) =>
  commands(shared).run(line, {
    input: JSON.stringify(record) ?? "",
    env: { SLUICE_REGISTRY: shared.broker.httpUrl },
  });
const lines = async (line: string) => (await sluice(line)).stdout.trim().split("\n");
const post = (topic: string, record: object) =>
  new Rest(shared.broker.httpUrl).ask("POST", `/topics/${topic}/produce`, { text: JSON.stringify(record) });

const schemas = {
  AVRO: '{"type":"record","name":"Order","fields":[{"name":"total","type":"int"}]}',
  PROTOBUF: 'syntax = "proto3"; message Order { int32 total = 1; }',
};

for (const [type, schema] of Object.entries(schemas)) {
  for (
    const [part, field, flag] of [
      ["value", "decodedValue", "--schema"],
      ["key", "decodedKey", "--key-schema"],
    ] as const
  ) {
    Deno.test(`importing an exported record whose ${part} in ${type} was edited stores the edited data`, async () => {
      const topic = `${type}-${part}`;
      // The bytes of a small number are text, and those of a large one need base64.
      for (const total of [1, 1_000]) {
        await post(topic, { value: "v", [part]: { total }, [`${part}Schema`]: { type, schema } });
      }
      const exported = (await lines(`consume ${topic} --exit --format json`)).map((line) => JSON.parse(line));
      const fromRest =
        (await new Rest(shared.broker.httpUrl).done("GET", `/topics/${topic}/records`)).records;
      for (const record of [...exported, ...fromRest]) {
        const edited = { ...record, [field]: { total: 9 } };
        assert.equal((await sluice(`produce ${topic} --format json`, edited)).stderr, "");
        assert.equal((await post(topic, edited)).status, 200);
        for (const readOnly of [{ total: 9 }, '{"total":9}']) {
          const conflicting = { ...record, [part]: readOnly };
          assert.match((await sluice(`produce ${topic} --format json`, conflicting)).stderr, /edit "decoded/);
          assert.equal((await post(topic, conflicting)).status, 422);
        }
        assert.equal(
          (await sluice(`produce ${topic} --format json ${flag} ${topic}-${part}`, edited)).stderr,
          "",
        );
        const wrong = { ...record, [field]: { total: "x" } };
        assert.match(
          (await sluice(`produce ${topic} --format json`, wrong)).stderr,
          /line 1: .*does not match.*total/,
        );
        assert.equal((await post(topic, wrong)).status, 422);
      }
      const stored = await lines(`consume ${topic} --exit --format json`);
      assert.deepEqual(stored.map((line) => JSON.parse(line)[field].total), [1, 1_000, ...Array(12).fill(9)]);
    });
  }
}

Deno.test("the produce command and REST produce store identical records for the same JSON input, in three input forms", async () => {
  const records = [
    { value_base64: "YQ==", headers: null, timestamp: new Date().toISOString() },
    { valueBase64: "YQ==", partition: null, topic: null, offset: "7" },
    { value: { total: 1 }, value_schema: { schema: schemas.AVRO }, headers: { a: 1 } },
  ];
  for (const record of records) {
    assert.equal((await sluice("produce same --format json", record)).code, 0);
    assert.equal((await post("same", record)).status, 200);
  }
  const expected = ["a ", "a ", '{"total":1} a=1'].flatMap((line) => [line, line]);
  assert.deepEqual(
    (await sluice("consume same --exit --format %v_%h")).stdout.trim().replaceAll("_", " ").split("\n"),
    expected,
  );
});

Deno.test("produce stores nothing from an export file in which one line has an edited decodedValue that violates its schema", async () => {
  for (const total of [1, 2]) {
    await post("filed", { value: { total }, valueSchema: { schema: schemas.AVRO } });
  }
  const [first, second] = await lines("consume filed --exit --format json");
  const file = await Deno.makeTempFile();
  try {
    await Deno.writeTextFile(file, `${first}\n${second!.replace('"total":2', '"total":"x"')}\n`);
    const { code, stderr } = await sluice(`produce filed --format json -f ${file}`);
    assert.equal(code, 1);
    assert.match(stderr, /line 2: field "decodedValue" differs .*\n.*nothing of .* was stored/);
    await Deno.writeTextFile(file, first!);
    assert.equal((await sluice(`produce filed --format json -f ${file}`)).stderr, "");
    const totals = (await lines("consume filed --exit")).map((line) => JSON.parse(line).total);
    assert.deepEqual(totals, [1, 2, 1]);
  } finally {
    await Deno.remove(file);
  }
});

Deno.test("consume does not mistake a key that is a small 8-byte integer for schema id 0", async () => {
  await post("longs", { keyBase64: "AAAAAAAAAAc=", value: "v" });
  const { stdout, stderr } = await sluice("consume longs --exit --format json");
  assert.deepEqual([JSON.parse(stdout).keyProblem, stderr], [undefined, ""]);
});

Deno.test("an exported binary record without its base64 fields is refused on import, and not stored as null", async () => {
  await post("binary", { records: [{ key: "a", valueBase64: "/w==" }, { keyBase64: "/w==", value: "b" }] });
  const fromRest = (await new Rest(shared.broker.httpUrl).done("GET", "/topics/binary/records")).records;
  const exported = (await lines("consume binary --exit --format json")).map((line) => JSON.parse(line));
  for (
    const { key = null, value = null, keyBase64 = null, valueBase64 = null } of [...exported, ...fromRest]
  ) {
    const advice = /its bytes are missing; keep the field "(key|value)Base64"/;
    assert.match((await sluice("produce filtered --format json", { key, value })).stderr, advice);
    assert.match((await post("filtered", { key, value })).body.detail, advice);
    assert.equal(
      (await sluice("produce filtered --format json", { key, value, keyBase64, valueBase64 })).stderr,
      "",
    );
  }
  assert.deepEqual(await lines("consume filtered --exit --format %k{hex}%v{hex}"), [
    "61ff",
    "ff62",
    "61ff",
    "ff62",
  ]);
});

Deno.test("producing plain JSON to a topic whose values have a schema is refused, unless --schema is given", async () => {
  const value = { total: 1 };
  await post("typed", { value, valueSchema: { schema: schemas.AVRO } });
  const refusal = /the value is plain JSON or text, but the values of "typed" have a schema; .* typed-value/;
  assert.match((await sluice("produce typed", value)).stderr, refusal);
  assert.match((await sluice("produce typed --format json", { value: '{"total":1}' })).stderr, refusal);
  assert.match((await post("typed", { value })).body.detail, refusal);
  assert.equal((await lines("consume typed --exit")).length, 1);
  assert.equal((await sluice("produce typed --schema typed-value", value)).stderr, "");
});

Deno.test("a string that would be stored as text among keys or values with a schema is refused for that part", async () => {
  const schema = { schema: '"string"' };
  await sluice("produce strings --format json", {
    key: "ann",
    keySchema: schema,
    value: "hello",
    valueSchema: schema,
  });
  const [exported] = await lines("consume strings --exit --format json");
  const { key, value, decodedKey, decodedValue } = JSON.parse(exported!);
  const cases = [
    [{ key, value }, []],
    [{ key, value: null }, []],
    [{ key, value: decodedValue }, ["value"]],
    [{ key: decodedKey, value }, ["key"]],
    [{ key: decodedKey, value: decodedValue }, ["key"]],
  ] as const;
  const refusedParts = (text = "") =>
    Array.from(text.matchAll(/the (\w+) is plain JSON or text, .*? strings-\1/g), ([, part]) => part);
  for (const [record, parts] of cases) {
    assert.deepEqual(refusedParts((await sluice("produce strings --format json", record)).stderr), parts);
    assert.deepEqual(refusedParts((await post("strings", record)).body.detail), parts);
  }
});

Deno.test("produce and REST accept records in the JSON formats of kcat -J and rpk", async () => {
  const ts = Date.now();
  const kcat = { topic: "t", partition: 0, offset: 4, tstype: "create", ts, broker: 1 };
  const rpk = (fields: object) => ({ topic: "t", ...fields, timestamp: ts, partition: 0, offset: 4 });
  const cases = [
    [{ ...kcat, headers: ["a", "1", "a", null], key: "k", payload: "v" }, "k/v/a=1,a=-"],
    [{ ...kcat, key: "k", payload: null }, "k/-/"],
    [rpk({ value: "v", headers: [{ key: "a", value: "1" }] }), "-/v/a=1"],
    [rpk({ key: "k" }), "k/-/"],
    [rpk({ key: "k", value: "" }), "k//"],
  ] as const;
  for (const [record] of cases) {
    assert.equal((await sluice("produce others --format json", record)).stderr, "");
    assert.equal((await post("others", record)).status, 200);
  }
  const lost = { topic: "t", partition: 0, offset: 4, timestamp: ts, key: "k", headers: [] };
  const binaryHeader = rpk({ value: "v", headers: [{ key: "original-offset", value: "\0\uFFFD" }] });
  const throughJq = [{ key: "\uFFFD" }, { payload: "\uFFFD" }, { headers: ["a", "\uFFFD"] }]
    .map((fields) => ({ ...kcat, key: "k", payload: "v", ...fields }));
  for (const record of [rpk({ value: "\uFFFD" }), binaryHeader, rpk({ value_size: 3 }), lost, ...throughJq]) {
    assert.equal((await sluice("produce others --format json", record)).code, 1);
  }
  const expected = cases.flatMap(([, line]) => Array(2).fill(`${ts}/${line}`));
  assert.deepEqual(await lines("consume others --exit --null - --format %T/%k/%v/%h"), expected);
});

Deno.test("an import refuses an edited '<binary: ...>' placeholder, but accepts a record that really contains that text", async () => {
  const text = "eu-<binary: see keyBase64>";
  const line = {
    topic: "t",
    partition: 0,
    offset: 0,
    timestamp: Date.now(),
    key: "k",
    value: "v",
    headers: [],
  };
  const edits = [
    { key: text },
    { key: text, keyBase64: "/w==" },
    { key: text, keySchema: { schema: '"string"' } },
    { value: { keys: [text] } },
  ];
  for (const edit of edits) {
    const record = { ...line, ...edit };
    assert.match((await sluice("produce literal --format json", record)).stderr, /line 1: .*the placeholder/);
    assert.equal((await post("literal", record)).status, 422);
  }
  await post("literal", { keyBase64: btoa(text), valueBase64: btoa(text) });
  const [exported] = await lines("consume literal --exit --format json");
  const [fromRest] = (await new Rest(shared.broker.httpUrl).done("GET", "/topics/literal/records")).records;
  await sluice("produce literal --format json", JSON.parse(exported!));
  await post("literal", fromRest);
  assert.deepEqual(await lines("consume literal --exit --format %k%v"), Array(3).fill(text + text));
});

Deno.test("an import refuses 64-bit integers that a JSON tool has rounded", async () => {
  const ids = "1790000000123456789,1790000000123456790";
  const valueSchema = { schema: '{"type":"map","values":{"type":"array","items":"long"}}' };
  await post("rounded", { value: `{"ids":[${ids}]}`, valueSchema });
  const record = JSON.parse((await lines("consume rounded --exit --format json"))[0]!);
  const rounded = record.decodedValue.ids;
  for (const decodedValue of [{ ids: rounded }, { ids: rounded.slice(1) }, { renamed: rounded }]) {
    const edits = [{ ...record, decodedValue }, { value: decodedValue, valueText: `{"ids":[${ids}]}` }];
    for (const edit of edits) {
      assert.match((await sluice("produce rounded --format json", edit)).stderr, /line 1: .*after rounding/);
      assert.equal((await post("rounded", edit)).status, 422);
    }
  }
  assert.equal((await post("rounded", { ...record, value: "{broken" })).status, 422);
  assert.deepEqual(await lines("consume rounded --exit"), [`{"ids":[${ids}]}`]);
});

Deno.test("an edited export of a Protobuf record keeps its message type instead of using the schema's first message", async () => {
  const schema = `${schemas.PROTOBUF} message Refund { int32 total = 1; }`;
  await post("refunds", {
    value: { total: 1 },
    valueSchema: { type: "PROTOBUF", schema, message: "Refund" },
  });
  const record = JSON.parse((await lines("consume refunds --exit --format json"))[0]!);
  const replaced = { ...record, value: { total: 2 } };
  assert.match((await sluice("produce refunds --format json", replaced)).stderr, /edit "decodedValue"/);
  assert.equal((await post("refunds", replaced)).status, 422);
  await sluice("produce refunds --format json", { ...record, decodedValue: { total: 2 } });
  const stored = await lines("consume refunds --exit --no-decode --format %v{hex}");
  assert.deepEqual(stored.map((hex) => hex.slice(10)), ["02020801", "02020802"]);
});

Deno.test("produce stores nothing from a file with a record whose size or timestamp the broker would refuse", async () => {
  await sluice("topic create small -c max.message.bytes=1000");
  const file = await Deno.makeTempFile();
  try {
    for (const [flags, large] of [["--format csv", 2_000], ["--format line", 990]] as const) {
      await Deno.writeTextFile(file, `id\na\nb\n${"x".repeat(large)}\nc\n`);
      const { stderr } = await sluice(`produce small ${flags} -z none -f ${file}`);
      assert.match(stderr, /\d: the record has .* max.message.bytes is 1000\n.*nothing of .* was stored/);
    }
    const future = await Deno.makeTempFile();
    await Deno.writeTextFile(future, `{"value":"a"}\n{"value":"b","timestamp":${Date.now() * 1000}}\n`);
    const { stderr } = await sluice(`produce small --format json -f ${future}`).finally(() =>
      Deno.remove(future)
    );
    assert.match(stderr, /line 2: the timestamp \d+ is further .* message.timestamp.after.max.ms/);
    assert.equal((await sluice("consume small --exit")).stdout, "");
    assert.equal((await sluice(`produce small -z gzip -f ${file}`)).code, 0);
  } finally {
    await Deno.remove(file);
  }
});

Deno.test("a value with a repeated name is refused by the schemas that would keep only one", async () => {
  for (const type of ["AVRO", "PROTOBUF"] as const) {
    await post(`twice-${type}`, { value: { total: 1 }, valueSchema: { type, schema: schemas[type] } });
    const { stderr } = await commands(shared).run(`produce twice-${type} --schema twice-${type}-value`, {
      input: '{"total":1,"total":2}',
    });
    assert.match(stderr, /has the name "total" twice/);
  }
});
