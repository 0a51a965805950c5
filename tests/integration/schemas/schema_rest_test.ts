/** Records that have schemas, over the REST interface: readable for those who may describe the subject. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../src/common/core/bytes/utf8.ts";
import { crc32c } from "../../../src/common/records/checksums/crc32c.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";
import { guardedRegistry } from "../../../src/tools/http/remote/guarded_registry.ts";
import { clientOf } from "../../harness/client.ts";

const schemas = {
  AVRO:
    `{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"state","type":"string"}]}`,
  JSON: `{"type":"object","properties":{"id":{"type":"integer"},"state":{"type":"string"}}}`,
  PROTOBUF: `syntax = "proto3"; message Order { int64 id = 1; string state = 2; }`,
} as const;

const register = ({ rest }: TestNode, subject: string, schemaType: keyof typeof schemas) =>
  rest.done("POST", `/subjects/${subject}/versions`, { schemaType, schema: schemas[schemaType] });

const produce = (node: TestNode, words: string, input: string) =>
  commands(node).succeed(`produce ${words}`, input);

Deno.test("rest: a record with a schema is returned with decodedValue and valueSchema in addition to its raw bytes", async () => {
  await using node = await startNode(REST_CONFIGS);
  const { rest } = node;
  for (const type of ["AVRO", "JSON", "PROTOBUF"] as const) {
    await register(node, "other", type).catch(() => {});
    const { id } = await register(node, `${type}-value`, type);
    await produce(node, `${type} --schema ${type}-value`, `{"id":9007199254740993,"state":"paid"}`);
    const path = `/topics/${type}/partitions/0/consume`;
    const answer = await (await rest.request("GET", path)).text();
    const sent = type === "PROTOBUF" ? `"9007199254740993"` : "9007199254740993";
    assert.ok(answer.includes(`"decodedValue":{"id":${sent},"state":"paid"}`), answer);
    const { records: [record] } = JSON.parse(answer);
    assert.deepEqual(record.valueSchema, { type, id, subject: `${type}-value`, version: 1 });
    assert.equal(record.key, null);
    assert.ok(!("keySchema" in record) && !("decodedKey" in record));

    const { records: [bytes] } = await rest.done("GET", `${path}?format=base64`);
    assert.deepEqual(Object.keys(bytes).slice(4), [
      "key",
      "value",
      "valueBase64",
      "valueChecksum",
      "headers",
    ]);
    const { records: found } = await rest.done("GET", `/topics/${type}/records?value="state":"paid"`);
    assert.equal(found[0].decodedValue.state, "paid");
    const events = await (await rest.request("GET", `/topics/${type}/stream?from=earliest&limit=1`)).text();
    assert.ok(events.includes(`"decodedValue":{"id":${sent},"state":"paid"}`), events);
  }
});

Deno.test("rest: an undecodable record is returned as bytes, with the reason if it starts with a schema id prefix", async () => {
  await using node = await startNode(REST_CONFIGS);
  const { rest } = node;
  await register(node, "t-value", "AVRO");
  await rest.done("POST", "/topics/t", { configs: { "retention.ms": -1 } });
  const lines = [
    { key: "k", valueBase64: btoa(`{"a":1.0}`), headers: { h: "x" }, timestamp: 5 },
    { valueBase64: Uint8Array.of(0, 0, 0, 0, 9, 1).toBase64(), timestamp: 5 },
    // It begins with the id of a schema, and is no record of it.
    { valueBase64: Uint8Array.of(0, 0, 0, 0, 1, 255).toBase64(), timestamp: 5 },
  ];
  await produce(node, "t --format json", lines.map((one) => JSON.stringify(one)).join("\n"));
  const place = (offset: number) => `{"topic":"t","partition":0,"offset":${offset},"timestamp":5,`;
  const { topicId } = await (await rest.request("GET", "/topics/t")).json();
  assert.equal(
    await (await rest.request("GET", "/topics/t/partitions/0/consume")).text(),
    `{"topic":"t","partition":0,"topicId":"${topicId}","records":[${
      place(0)
    }"key":"k","value":"{\\"a\\":1.0}","headers":[{"key":"h","value":"x"}],"keyHash":{"name":"java","partition":0}},${
      place(1)
    }"key":null,"value":"\\u0000\\u0000\\u0000\\u0000\\t\\u0001","valueChecksum":"2bf7a446-none",` +
      '"headers":[],"valueProblem":"schema ' +
      "9: the registry has no such schema, or this user is not authorized to see " +
      `it"},${place(2)}"key":null,"value":"<binary: see valueBase64>","valueBase64":"AAAAAAH/",` +
      '"valueChecksum":"e9f5b7ac-none","headers":[],"valueProblem":"schema 1: id: ' +
      'cannot read 1 bytes: only 0 remain"}],"nextOffset":3,"startOffset":0,"endOffset":3}\n',
  );
});

Deno.test("rest: the checksum of a long undecodable record covers its bytes", async () => {
  await using node = await startNode(REST_CONFIGS);
  const value = `\0\0\0\0\t${"x".repeat(100_000)}`;
  await node.rest.done("POST", "/topics/t", {});
  await produce(node, "t --format json", JSON.stringify({ value }));
  const { records: [record] } = await node.rest.done("GET", "/topics/t/partitions/0/consume");
  assert.equal(record.value, value);
  assert.equal(record.valueChecksum, `${crc32c(encodeUtf8(value)).toString(16)}-none`);
});

Deno.test("rest: records are decoded only for users who may describe the schema's subject", async () => {
  await using node = await startNode({
    ...REST_CONFIGS,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:admin;User:ANONYMOUS",
    "cluster.first.users": "admin:a\nreader:r",
    "http.login": true,
  });
  const as = (user: string) => ({ headers: { authorization: `Basic ${btoa(user)}` } });
  const admin = as("admin:a");
  const body = { schema: schemas.AVRO };
  // Named after the record, as clients may choose.
  assert.equal((await node.rest.ask("POST", "/subjects/Order/versions", { ...admin, body })).status, 200);
  await produce(node, "t --schema Order", `{"id":1,"state":"paid"}`);
  const allow = async (topic: string, operation = "read") => {
    const words = [
      "acl",
      "add",
      "reader",
      operation,
      `topic:${topic}`,
      "--bootstrap",
      bootstrapOf(node.address),
    ];
    assert.equal((await runCommand(words)).code, 0);
  };
  const recordsFor = async (user: string, more = "") => {
    const { status, body } = await node.rest.ask("GET", `/topics/t/records?from=earliest${more}`, as(user));
    return status === 200 ? body.records : status;
  };
  await allow("t");
  await becomes(async () => (await recordsFor("reader:r")).length, 1);
  const [seen] = await recordsFor("reader:r");
  assert.ok(!("decodedValue" in seen) && !("valueSchema" in seen));
  assert.deepEqual(await recordsFor("reader:r", `&value="state"`), [], "nor is it searched for them");
  assert.equal((await recordsFor("admin:a", `&value="state"`))[0].valueSchema.subject, "Order");
  const written = async (valueSchema: object) => {
    const value = { id: 2, state: "b" };
    return await node.rest.ask("POST", "/topics/t/produce", {
      ...as("reader:r"),
      body: { value, valueSchema },
    });
  };
  await allow("t", "write");
  await becomes(async () => (await written({ subject: "t-value" })).status, 422);
  assert.match((await written({ subject: "Order" })).body.detail, /not found/);
  assert.match((await written({ ...body, subject: "Order" })).body.detail, /may not WRITE topic Order/);
  assert.equal((await written({ schema: schemas.JSON, type: "JSON" })).status, 200);
  await allow("Order");
  await becomes(async () => (await recordsFor("reader:r"))[0].decodedValue?.state, "paid");
});

/** What `sluice consume` makes of all records of a topic. */
async function consumed(node: TestNode, topic: string) {
  const env = { SLUICE_BOOTSTRAP: bootstrapOf(node.address) };
  const words = ["consume", topic, "--exit", "--null", "-", "--format", "%v{hex} %k %v"];
  return (await runCommand(words, { env })).stdout.trimEnd().split("\n");
}

Deno.test("rest: produce encodes a value with a valueSchema that is given as a schema id, a subject or schema text", async () => {
  await using node = await startNode(REST_CONFIGS);
  const { rest } = node;
  const value = { id: 1, state: "a" };
  const written = async (topic: string, valueSchema: object) => {
    await rest.done("POST", `/topics/${topic}/produce`, { value, valueSchema });
    return (await consumed(node, topic)).at(-1)!;
  };
  const hex = "00000000010202" + "61";
  const decoded = `- {"id":1,"state":"a"}`;
  assert.equal(await written("t", { schema: schemas.AVRO }), `${hex} ${decoded}`);
  assert.equal(await written("t", { schema: schemas.AVRO }), `${hex} ${decoded}`);
  assert.deepEqual(await rest.done("GET", "/subjects"), ["t-value"]);
  assert.equal(await written("u", { subject: "t-value" }), `${hex} ${decoded}`);
  // As REST proxies name it.
  assert.equal(await written("u", { schema_id: 1 }), `${hex} ${decoded}`);
  const [record] = (await rest.done("GET", "/topics/u/records")).records;
  assert.equal(await written("u", record.valueSchema), `${hex} ${decoded}`, "what an answer says works, too");
  await rest.done("POST", "/topics/u/produce", record);
  assert.equal(
    (await consumed(node, "u")).at(-1),
    `${hex} ${decoded}`,
    "a record that was read keeps its bytes",
  );
  assert.match(await written("j", { schema: schemas.JSON, type: "JSON" }), /^0000000002[^ ]* - {"id":1,/);
  const two = `${schemas.PROTOBUF} message Other { int64 id = 1; string state = 2; }`;
  const other = { schema: two, type: "PROTOBUF", message: "Other", subject: "named" };
  assert.equal(await written("p", other), `00000000030202` + `08011201` + `61 - {"id":"1","state":"a"}`);
  assert.deepEqual(await rest.done("GET", "/subjects"), ["j-value", "named", "t-value"]);
});

Deno.test("rest: producing a previously read record re-encodes it only if its decoded JSON or its schema was changed", async () => {
  await using node = await startNode(REST_CONFIGS);
  const { rest } = node;
  await register(node, "t-value", "AVRO");
  await register(node, "j-value", "JSON");
  const text = `{"value":{"id":7,"state":"a"},"valueSchema":{"id":1}}`;
  await rest.ask("POST", "/topics/t/produce", { text, headers: { "content-type": "application/json" } });
  const [record] = (await rest.done("GET", "/topics/t/records")).records;
  const edited = { ...record, decodedValue: { id: 2, state: "b" } };
  const headers = [{ key: "__value_schema_id", valueBase64: "AAAAAAE=" }];
  const records = [
    { ...record, decodedValue: { state: "a", id: record.decodedValue.id } },
    { ...record, valueSchema: { ...record.valueSchema, subject: "of another cluster" } },
    edited,
    {
      valueBase64: btoa("\x0e\x02a"),
      decodedValue: edited.decodedValue,
      headers,
      valueSchema: { subject: "j-value" },
    },
  ];
  await rest.done("POST", "/topics/u/produce", { records });
  const [original] = await consumed(node, "t");
  assert.deepEqual((await consumed(node, "u")).map((line) => line.replace(/^(0000000002)\w+/, "$1")), [
    original,
    original,
    `0000000001040262 - {"id":2,"state":"b"}`,
    `0000000002 - {"id":2,"state":"b"}`,
  ]);
  // Both ids round to the same double, but no library would write that double with these digits.
  const asJson = { "content-type": "application/json" };
  const large = `{"value":{"id":1152921504606846977,"state":"a"},"valueSchema":{"id":1}}`;
  await rest.ask("POST", "/topics/large/produce", { text: large, headers: asJson });
  const [read] = (await rest.done("GET", "/topics/large/records")).records;
  const next = JSON.stringify(read).replace(/"id":1152\d+/, `"id":1152921504606846978`);
  await rest.ask("POST", "/topics/v/produce", { text: next, headers: asJson });
  assert.match((await consumed(node, "v")).join(), /{"id":1152921504606846978,/);
  for (const body of [{ ...record, decodedValue: { id: "x" } }, { ...record, valueSchema: { id: 9 } }]) {
    await rest.refused(422, "POST", "/topics/u/produce", { body });
  }
});

Deno.test("rest: valueSchema encodes the records of a JSON batch, of newline-delimited JSON and of a transaction", async () => {
  await using node = await startNode(REST_CONFIGS);
  const { rest } = node;
  await register(node, "t-value", "AVRO");
  const valueSchema = { subject: "t-value" };
  const keySchema = { schema: `"string"` };
  const value = { id: 1, state: "a" };
  await rest.done("POST", "/topics/t/produce", {
    valueSchema,
    keySchema,
    records: [{ key: "k", value }, { key: "k", value: null }, { value: { ...value, id: 2 } }],
  });
  const lines = [{ value, valueSchema }, { valueBase64: btoa("plain") }].map((one) => JSON.stringify(one))
    .join("\n");
  const headers = { "content-type": "application/x-ndjson" };
  assert.equal((await rest.ask("POST", "/topics/t/produce", { text: lines, headers })).status, 200);
  await rest.done("POST", "/transactions", { topics: { t: [{ value, valueSchema }] } });
  const shown = (await consumed(node, "t")).map((line) => line.replace(/^[^ ]* /, ""));
  const first = `{"id":1,"state":"a"}`;
  assert.deepEqual(shown, [
    `"k" ${first}`,
    `"k" -`,
    `- {"id":2,"state":"a"}`,
    `- ${first}`,
    "- plain",
    `- ${first}`,
  ]);
});

Deno.test("rest: a value that violates its schema is refused with its path, and nothing is stored", async () => {
  await using node = await startNode(REST_CONFIGS);
  const { rest } = node;
  await register(node, "t-value", "AVRO");
  const valueSchema = { subject: "t-value" };
  const value = { id: 1, state: "a" };
  const wrong = { id: "x", state: "a" };
  const refused = async (status: number, body: object, path = "/topics/t/produce") =>
    (await rest.refused(status, "POST", path, { body })).detail;
  assert.match(
    await refused(422, { value: wrong, valueSchema }),
    /\/value .*schema: id: expected long, not "x"/,
  );
  const many = { records: [{ value }, { value: wrong }], valueSchema };
  assert.match(await refused(422, many), /\/records\/1\/value .*id: expected long/);
  const transaction = { topics: { t: [{ value: wrong, valueSchema }] } };
  assert.match(await refused(422, transaction, "/transactions"), /topics\.t\[0\].*id: expected long/);
  assert.match(await refused(422, { valueBase64: "AA==", valueSchema }), /send the data as JSON in "value"/);
  const headers = { __value_schema_id: "x" };
  assert.match(await refused(422, { value, valueSchema, headers }), /conflicts with valueSchema/);
  assert.match(await refused(422, { value, valueSchema: {} }), /expected id or subject or schema/);
  assert.match(await refused(422, { value, valueSchema: { id: 7 } }), /valueSchema: .*"id":7.* not found/);
  assert.match(await refused(422, { value, valueSchema: { id: 1, version: 2 } }), /not found/);
  assert.match(
    await refused(422, { value, valueSchema: { ...valueSchema, message: "A" } }),
    /a message type can be chosen only for Protobuf/,
  );
  assert.match(await refused(422, { value, valueSchema: { schema: "{" } }), /valueSchema: Invalid schema/);
  assert.match(await refused(409, { value, valueSchema: { schema: `"int"` } }), /incompatible/i);
  assert.equal((await rest.ask("GET", "/topics/t")).status, 404);
  const choice = (...symbols: string[]) => ({ schema: JSON.stringify({ type: "enum", name: "E", symbols }) });
  await rest.done("POST", "/subjects/t-key/versions", choice("A", "B"));
  assert.match(
    await refused(409, { key: "A", value, keySchema: choice("A") }),
    /The new schema is missing enum/,
  );
});

Deno.test("rest: a read returns fewer records per page if small records decode to very large values", async () => {
  await using node = await startNode(REST_CONFIGS);
  const { rest } = node;
  const schema = JSON.stringify({ type: "array", items: "null" });
  const { id } = await rest.done("POST", "/subjects/t-value/versions", { schema });
  // 100,000 nulls, in 4 bytes.
  const value = Uint8Array.of(0, 0, 0, 0, id, 0xc0, 0x9a, 0x0c, 0);
  const records = Array.from({ length: 12 }, () => ({ valueBase64: value.toBase64() }));
  await rest.done("POST", "/topics/t/produce", { records });
  const first = await rest.done("GET", "/topics/t/partitions/0/consume");
  assert.equal(first.records[0].decodedValue.length, 100_000);
  assert.deepEqual([first.records.length, first.nextOffset], [9, 9]);
  const page = await rest.done("GET", "/topics/t/records");
  assert.deepEqual([page.records.length, page.isDone], [9, false]);
  const next = await rest.done("GET", `/topics/t/records?continuation=${page.continuation}`);
  assert.deepEqual([next.records.length, next.isDone], [3, true]);
  const events = await (await rest.request("GET", "/topics/t/stream?from=earliest&limit=12")).text();
  const offsets = [...events.matchAll(/"offset":(\d+)/g)].map(([, offset]) => Number(offset));
  assert.deepEqual(offsets, records.map((_, index) => index));
});

Deno.test("the dashboard's permission check for a schema id uses the schema context from the subject parameter, and returns the schema", async () => {
  await using node = await startNode(REST_CONFIGS);
  using cluster = clientOf([node.address]);
  const { id } = await register(node, ":.team:orders-value", "AVRO");
  const guarded = guardedRegistry({
    exists: () => Promise.resolve(true),
    ask: (method, path) => node.rest.done(method, path),
  }, cluster);
  const path = `/schemas/ids/${id}?subject=:.team:`;
  assert.deepEqual(await guarded.ask("GET", path), await node.rest.done("GET", path));
});

Deno.test("rest: produce with a subject alias uses the aliased subject's schema and compatibility rules", async () => {
  await using node = await startNode(REST_CONFIGS);
  const { rest } = node;
  await register(node, "orders-value", "AVRO");
  await rest.done("PUT", "/config/short", { alias: "orders-value" });
  const path = "/topics/orders/produce";
  await rest.done("POST", path, { value: { id: 1, state: "paid" }, valueSchema: { subject: "short" } });
  const body = { value: "text", valueSchema: { subject: "short", schema: `"string"` } };
  await rest.refused(409, "POST", path, { body });
});
