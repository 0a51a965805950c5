/** Applications whose records have schemas of a registry. */

import assert from "node:assert/strict";
import { decodeText } from "../../../../src/common/schemas/json_output.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { parserOf } from "../../../../src/common/schemas/parse.ts";
import type { Schema, SchemaType } from "../../../../src/common/schemas/schema.ts";
import { encoderOf, SCHEMA_HEADERS, schemaDataOf } from "../../../../src/common/schemas/wire_format.ts";
import { globalTable, schema, stream, table, testStream } from "../../../../src/stream/index.ts";
import { LocalRun } from "../../../../src/stream/local_run.ts";
import { declared } from "../../../../src/stream/graph/application.ts";
import type { SinkRecord } from "../../../../src/stream/records.ts";
import { topologyOf } from "../../../../src/stream/graph/subtopologies.ts";

const order = JSON.stringify({
  type: "record",
  name: "Order",
  fields: [{ name: "customer", type: "string" }, { name: "total", type: "long" }],
});
const customer = JSON.stringify({
  type: "object",
  properties: { name: { type: "string" } },
  required: ["name"],
});
const bill =
  `syntax = "proto3"; message Line { int64 total = 1; } message Bill { string customer = 1; int64 total = 2; }`;

interface Order {
  readonly customer: string;
  readonly total: number;
}

interface Customer {
  readonly name: string;
}

interface Id {
  readonly id: string;
}

/** A registry with a schema for each subject, whose ids count from 1. It answers later, as real ones do. */
async function registryWith(schemas: Readonly<Record<string, readonly [SchemaType, string]>>) {
  const all: { readonly subject: string; readonly id: number; readonly parsed: Schema }[] = [];
  for (const [subject, [type, text]] of Object.entries(schemas)) {
    all.push({ subject, id: all.length + 1, parsed: (await parserOf(type))(text, new Map()) });
  }
  const asked: unknown[] = [];
  const found = async (what: unknown, index: number) => {
    asked.push(what);
    await Promise.resolve();
    return all[index] ?? null;
  };
  return {
    asked,
    all,
    find: (name: string | number) => found(name, Number(name) - 1),
    newest: (subject: string) => found(subject, all.findIndex((one) => one.subject === subject)),
  };
}

type Registry = Awaited<ReturnType<typeof registryWith>>;

/** Runs an application with a registry. */
async function runWith(registry: Registry, declare: () => void) {
  const topology = topologyOf(await declared(declare), "app");
  topology.schemas.registry = registry;
  const written: (SinkRecord & { readonly topic: string })[] = [];
  const reasons: string[] = [];
  const run = new LocalRun(topology, {
    wallMs: 0,
    written: (topic, record) => void written.push({ topic, ...record }),
    failed: ({ error }) => void reasons.push((error as Error).message),
  });
  const shown = (part: "key" | "value", record: SinkRecord) => {
    const bytes = record[part];
    const data = schemaDataOf(part, bytes, record.headers);
    if (data === null) return bytes && new TextDecoder().decode(bytes);
    const { subject, parsed } = registry.all[Number(data.schema) - 1]!;
    return `${subject} ${decodeText(parsed, data.data)}`;
  };
  return {
    reasons,
    give: (
      topic: string,
      key: string | null,
      value: Uint8Array | null,
      headers: SinkRecord["headers"] = [],
    ) => run.process(topic, { key: key === null ? null : encodeUtf8(key), value, timestamp: 0, headers }),
    /** The subject of the schema and the JSON of each value. */
    read: (topic: string) =>
      written.filter((one) => one.topic === topic).map((one) => [shown("key", one), shown("value", one)]),
    giveBytes: (topic: string, key: Uint8Array, value: Uint8Array) =>
      run.process(topic, { key, value, timestamp: 0, headers: [] }),
    partitionKeys: (topic: string) =>
      written.filter((one) => one.topic === topic).map(({ partitionKey }) => partitionKey),
    headers: (topic: string) =>
      written.filter((one) => one.topic === topic).flatMap(({ headers }) => headers),
  };
}

const encoded = ({ all }: Registry, subject: string, value: unknown) => {
  const { id, parsed } = all.find((one) => one.subject === subject)!;
  return encoderOf(id, parsed)(JSON.stringify(value));
};

Deno.test("values are decoded with the schema id that they carry, and encoded with the schema of the sink topic's subject", async () => {
  const registry = await registryWith({
    "orders-value": ["AVRO", order],
    "bills-value": ["PROTOBUF", bill],
  });
  const run = await runWith(registry, () => {
    const orders = stream<Order>("orders", { value: "schema" });
    orders.filter(({ total }) => total > 100).to("large");
    orders.mapValues(({ customer, total }) => ({ customer, total: total * 2 }))
      .to("bills", { value: schema({ message: "Bill" }) });
    orders.flatMapValues(({ customer }) => [...customer]).to("letters");
  });
  for (const total of [170, 7]) {
    await run.give("orders", "a", encoded(registry, "orders-value", { customer: "ann", total }));
  }
  assert.deepEqual(run.reasons, []);
  assert.deepEqual(run.read("large"), [["a", 'orders-value {"customer":"ann","total":170}']]);
  assert.deepEqual(run.read("bills"), [
    ["a", 'bills-value {"customer":"ann","total":"340"}'],
    ["a", 'bills-value {"customer":"ann","total":"14"}'],
  ]);
  assert.deepEqual(run.read("letters").map(([, value]) => value).join(""), "annann");
  assert.deepEqual(registry.asked, ["bills-value", 1]);
});

Deno.test("a schema id in a header decodes the value, and the header is forwarded only if the value is unchanged", async () => {
  const registry = await registryWith({ "orders-value": ["AVRO", order] });
  const run = await runWith(registry, () => {
    const orders = stream<Order>("orders", { value: "schema" });
    orders.filter(() => true).to("copies");
    orders.mapValues(({ total }) => total).to("totals");
  });
  const value = encoded(registry, "orders-value", { customer: "ann", total: 7 });
  const header = { key: SCHEMA_HEADERS.value, value: value.slice(0, 5) };
  await run.give("orders", "a", value.slice(5), [header]);
  assert.deepEqual(run.read("copies"), [["a", 'orders-value {"customer":"ann","total":7}']]);
  assert.deepEqual(run.read("totals"), [["a", "7"]]);
  assert.deepEqual([run.headers("copies"), run.headers("totals")], [[header], []]);
});

Deno.test("a join finds rows of a table with schema keys, and repartitions by the same key bytes as the table's topic", async () => {
  const id = JSON.stringify({ type: "record", name: "Id", fields: [{ name: "id", type: "string" }] });
  const registry = await registryWith({
    "customers-key": ["AVRO", id],
    "customers-value": ["JSON", customer],
    "orders-value": ["AVRO", order],
  });
  const declare = (isGlobal: boolean) => () => {
    const options = { key: "schema", value: "schema" } as const;
    const orders = stream<Order>("orders", { value: "schema" });
    const keyOf = (one: Order) => ({ id: one.customer });
    const join = (one: Order, { name }: Customer) => `${name}: ${one.total}`;
    if (isGlobal) orders.join(globalTable<Customer, Id>("customers", options), keyOf, join).to("out");
    else {
      orders.selectKey(keyOf).join(table<Customer, Id>("customers", options), join).to("out", {
        key: "json",
      });
    }
  };
  const customerKey = encoded(registry, "customers-key", { id: "ann" });
  for (const isGlobal of [true, false]) {
    const run = await runWith(registry, declare(isGlobal));
    await run.giveBytes("customers", customerKey, encoded(registry, "customers-value", { name: "Ann" }));
    await run.give("orders", "o1", encoded(registry, "orders-value", { customer: "ann", total: 7 }));
    assert.deepEqual(run.reasons, []);
    assert.deepEqual(run.read("out"), [[isGlobal ? "o1" : '{"id":"ann"}', "Ann: 7"]]);
    if (!isGlobal) assert.deepEqual(run.partitionKeys("app-orders-joined-repartition"), [customerKey]);
  }
});

Deno.test("a record whose schema is missing or does not match fails with the reason, and later records are still processed", async () => {
  const registry = await registryWith({ "in-value": ["AVRO", order], "out-value": ["JSON", customer] });
  const run = await runWith(registry, () => {
    const records = stream<Order>("in", { value: "schema" });
    records.mapValues((one) => one.total > 1 ? { name: one.customer } : one).to("out", { value: "schema" });
    records.peek(() => {}).to((one) => one.customer, { value: "schema" });
  });
  await run.give("in", "a", Uint8Array.of(0, 0, 0, 0, 9, 1));
  await run.give("in", "b", encodeUtf8("{}"));
  for (const total of [1, 2]) {
    await run.give("in", "c", encoded(registry, "in-value", { customer: "x", total }));
  }
  await run.give("in", "d", null);
  assert.deepEqual(run.read("out"), [["c", 'out-value {"name":"x"}']]);
  const noSubject =
    '"x-value" has no schema to write with; register one with "sluice schema register x-value FILE"';
  assert.deepEqual(
    run.reasons.sort(),
    [
      noSubject,
      "Cannot read properties of null (reading 'total')",
      "the registry has no schema 9, which the value refers to",
      'the value does not match the schema of "out-value": the value is {"customer":"x","total":1}, ' +
      'but must have the field "name"',
      "the value has no schema id",
    ].sort(),
  );
});

Deno.test("testStream without registered schemas serializes the values of the schema serde as JSON", async () => {
  const app = await testStream(() => {
    stream<Order>("orders", { value: "schema" }).mapValues(({ total }) => ({ total })).to("totals", {
      value: schema({ subject: "shop.Total" }),
    });
  });
  await app.send("orders", { value: { customer: "ann", total: 7 } });
  assert.deepEqual(app.read("totals").map(({ value }) => value), [{ total: 7 }]);
});

Deno.test("Protobuf int64 values are summed exactly, as numbers or as bigints where a number would lose precision", async () => {
  const total = 'syntax = "proto3"; message Total { int64 total = 1; }';
  const declare = () =>
    stream<{ total: number | bigint }>("in", { value: "schema" }).groupByKey()
      .reduce((sum, { total }) => ({
        total: typeof total === "bigint" ? total + 1n : Number(sum.total) + total,
      }))
      .to("out", { value: "schema" });
  const registry = await registryWith({ "in-value": ["PROTOBUF", total], "out-value": ["PROTOBUF", total] });
  const run = await runWith(registry, declare);
  const app = await testStream(declare);
  for (const total of [250, 30, 2n ** 60n]) {
    await run.give("in", "a", encoded(registry, "in-value", { total: String(total) }));
    await app.send("in", { key: "a", value: { total } });
  }
  const totals = [250, 280, 2n ** 60n + 1n];
  assert.deepEqual(run.read("out"), totals.map((total) => ["a", `out-value {"total":"${total}"}`]));
  assert.deepEqual(app.read("out").map(({ value }) => value), totals.map((total) => ({ total })));
});
