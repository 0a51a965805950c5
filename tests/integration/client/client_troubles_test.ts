/** `sluice/client` with records that it cannot read, a registry that is down, and what else a service meets. */

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { ClientEvent, KafkaError } from "../../../src/package/client/index.d.cts";
import { bootstrapOf, sharedBroker, startBroker } from "../../harness/broker.ts";
import { until } from "../../harness/eventually.ts";
import { CASE_CONFIGS, clientAt, createTopic, firstRecords, numbers } from "../../harness/library/target.ts";

const shared = sharedBroker({ configs: CASE_CONFIGS });
const target = () => ({ bootstrap: bootstrapOf(shared.address) });

const avro = (...fields: object[]) =>
  ({
    type: "AVRO",
    schema: JSON.stringify({
      type: "record",
      name: "Order",
      fields: [{ name: "id", type: "int" }, ...fields],
    }),
  }) as const;
const ORDERS = { value: { typed: true, writer: avro() } };

Deno.test("client: a record that cannot be decoded throws INVALID_RECORD by default, and can be skipped or passed to a callback", async () => {
  await using kafka = await clientAt(target());
  await createTopic(kafka, "poison");
  const unknownSchema = new Uint8Array([0, 0, 0, 9, 9, 2]);
  await kafka.send("poison", { value: { id: 0 } }, ORDERS);
  const plain = { key: "k", value: new TextEncoder().encode("no schema"), headers: { h: "1" } };
  await kafka.send<Uint8Array, string>("poison", [plain, { value: unknownSchema }], { value: "bytes" });
  await kafka.send("poison", { value: { id: 3 } }, ORDERS);

  const { code, retriable, record } = await firstRecords(kafka.consume("poison", ORDERS), 2).catch((one) =>
    one
  );
  assert.deepEqual([code, retriable], ["INVALID_RECORD", false]);
  assert.deepEqual([record.topic, record.partition, record.offset], ["poison", 0, 1]);
  assert.deepEqual(record.value, new TextEncoder().encode("no schema"));

  const offsets = [];
  for await (const { records } of kafka.consume("poison", { ...ORDERS, onUnreadable: "skip" }).batches()) {
    if (offsets.push(...records.map(({ offset }) => offset)) === 2) break;
  }
  // On a busy machine, the first sends are slow enough for a warning.
  const warnings = kafka.warnings.filter((text) => !text.startsWith("failed to produce records; retrying"));
  assert.deepEqual([offsets, warnings.length], [[0, 3], 2], warnings.join("\n"));

  const options = { ...ORDERS, group: "poison" };
  const refusal = new Error("no room");
  const refusing = kafka.consume("poison", { ...options, onUnreadable: () => Promise.reject(refusal) });
  await assert.rejects(firstRecords(refusing, 2), refusal);
  const parking = kafka.consume("poison", {
    ...options,
    onUnreadable: ({ record }) => kafka.send("parked", record),
  });
  assert.equal((await firstRecords(parking, 1))[0]!.offset, 3);
  assert.equal((await firstRecords(kafka.consume("poison", options), 1))[0]!.offset, 3);
  const [first, second] = await firstRecords(kafka.consume("parked"), 2);
  assert.deepEqual([first!.key, first!.value, first!.headers], ["k", "no schema", { h: "1" }]);
  assert.equal(second!.value, new TextDecoder().decode(unknownSchema));
});

Deno.test("client: producers, consumers and workers retry during a schema registry outage, and registry failures throw KafkaError", async () => {
  let [refusals, status] = [0, 503];
  await using registry = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () =>
      refusals-- > 0
        ? Response.json({ error_code: status * 100 + 1, message: "no" }, { status })
        : Response.json({ ...avro(), id: 1, version: 1 }),
  );
  const connect = () =>
    clientAt({ ...target(), options: { registry: `http://127.0.0.1:${registry.addr.port}` } });
  const format = { value: "schema" } as const;
  const afterOutage = async (use: (kafka: Awaited<ReturnType<typeof connect>>) => Promise<unknown>) => {
    await using kafka = await connect();
    refusals = 3;
    return await use(kafka);
  };
  await afterOutage((kafka) => kafka.send("blip", { value: { id: 1 } }, format));
  status = 429;
  const read = await afterOutage(async (kafka) =>
    (await firstRecords(kafka.consume("blip", format), 1))[0]!.value
  );
  status = 503;
  const job = await afterOutage((kafka) =>
    new Promise((resolve) => kafka.work("blip", format, (job) => resolve([job.value, job.deliveryCount])))
  );
  assert.deepEqual([read, job], [{ id: 1 }, [{ id: 1 }, 1]]);

  await using kafka = await connect();
  refusals = Infinity;
  const impatient = kafka.consume("blip", { ...format, outageTimeout: 500 });
  await assert.rejects(firstRecords(impatient, 1), { code: "REGISTRY_UNAVAILABLE", retriable: true });
  status = 403;
  const error: KafkaError = await kafka.send("blip", { value: { id: 2 } }, format).catch((one) => one);
  assert.deepEqual([error.name, error.code, error.retriable], ["KafkaError", "REGISTRY_ERROR", false]);
});

Deno.test("client: a producer given an explicit writer schema keeps using that schema after the subject gets a newer version", async () => {
  const old = avro({ name: "fax", type: ["null", "string"], default: null });
  const send = async (value: object, writer?: typeof old | number) => {
    await using kafka = await clientAt(target());
    await kafka.send(
      "faxes",
      { key: { id: 1 }, value },
      { key: ORDERS.value, value: { typed: true, ...writer && { writer } } },
    );
  };
  await send({ id: 0, fax: "a" }, old);
  await send({ id: 1 }, avro());
  await assert.rejects(send({ id: 2, fax: "b" }), /does not match/);
  await send({ id: 2, fax: "b" }, old);
  await using kafka = await clientAt(target());
  const stored = await firstRecords(kafka.consume<Uint8Array>("faxes", { value: "bytes" }), 3);
  const ids = stored.map(({ value }) => value[4]!);
  assert.deepEqual([ids[2] === ids[0], ids[2] === ids[1]], [true, false]);
  await send({ id: 3, fax: "c" }, ids[0]);
  await assert.rejects(send({ id: 4 }, 9999), /unknown schema 9999 in the option "writer"/);
  // A stream application would be warned that its sink changes the shape of the records.
  const typed = { value: { typed: true } };
  await firstRecords(kafka.consume("faxes", typed), 4);
  await kafka.send("faxes", { value: { id: 5 } }, typed);
  assert.deepEqual(kafka.warnings, []);
});

Deno.test("client: each job runs in its own AsyncLocalStorage context, and its events are published on the diagnostics channel", async () => {
  await using kafka = await clientAt(target());
  await kafka.send("contexts", numbers(6).map((value) => ({ value })));
  const storage = new AsyncLocalStorage<unknown>();
  const [found, types]: [unknown[], string[]] = [[], []];
  const listen = (event: unknown) => void types.push((event as ClientEvent).type);
  subscribe("sluice/client", listen);
  const worker = storage.run("start", () =>
    kafka.work("contexts", { parallel: 2 }, async ({ value }) => {
      found.push(storage.getStore());
      storage.enterWith(value);
      await Promise.resolve();
    }));
  worker.pause();
  storage.run("request", () => worker.resume());
  await until(() => found.length === 6, "all jobs");
  await worker.close();
  unsubscribe("sluice/client", listen);
  assert.deepEqual(found, Array(6).fill("start"));
  assert.deepEqual(types.filter((type) => type.startsWith("job.")).sort(), [
    ...Array(6).fill("job.ended"),
    ...Array(6).fill("job.started"),
  ]);
});

Deno.test("client: an async onEvent listener that rejects causes a warning, and the jobs continue", async () => {
  const onEvent = ({ type }: ClientEvent) =>
    type === "job.started" && Promise.reject(new Error("no metrics"));
  await using kafka = await clientAt({ ...target(), options: { onEvent } });
  const { warnings } = kafka;
  await kafka.send("listeners", numbers(2).map((value) => ({ value })));
  const values: unknown[] = [];
  kafka.work("listeners", {}, ({ value }) => values.push(value));
  await until(() => values.length === 2, "both jobs");
  assert(warnings.includes('onEvent has failed for "job.started": no metrics'), warnings.join());
});

Deno.test("client: resetGroup accepts a Date as the target timestamp, and rejects an invalid Date", async () => {
  await using kafka = await clientAt(target());
  await createTopic(kafka, "dated");
  const times = [3_000, 2_000, 1_000].map((ms) => new Date(Date.now() - ms));
  await kafka.send("dated", times.map((timestamp) => ({ value: 1, timestamp })));
  const reset = (to: Date) => kafka.admin.resetGroup({ group: "dated", topics: [{ topic: "dated" }], to });
  await reset(times[1]!);
  assert.equal((await kafka.admin.describeGroup({ group: "dated" })).partitions[0]!.committedOffset, 1);
  await assert.rejects(reset(new Date(NaN)), /Invalid Date/);
});

Deno.test("client: after a new cluster takes over the same address, a schema id cached from the old cluster is not written to it", async () => {
  await using former = await startBroker({ configs: CASE_CONFIGS });
  const { address } = former;
  await using kafka = await clientAt({ bootstrap: bootstrapOf(address) });
  await kafka.send("orders", { value: { id: 1 } }, ORDERS);
  await former.stop();
  const waiting = assert.rejects(kafka.send("orders", { value: { id: 2 } }, ORDERS), {
    code: "INCONSISTENT_CLUSTER_ID",
    retriable: true,
  });
  await using _new = await startBroker({ configs: CASE_CONFIGS, port: address.port });
  await waiting;
  // Another schema gets the id that the orders had.
  await kafka.send(
    "others",
    { value: { id: 0, more: 0 } },
    { value: { writer: avro({ name: "more", type: "int" }) } },
  );
  await kafka.send("orders", { value: { id: 3 } }, ORDERS);
  assert.deepEqual((await firstRecords(kafka.consume("orders", ORDERS), 1))[0]!.value, { id: 3 });
  assert.equal(kafka.warnings.filter((text) => text.startsWith("the cluster was replaced")).length, 1);
});
