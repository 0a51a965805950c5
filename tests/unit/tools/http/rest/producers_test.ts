import assert from "node:assert/strict";
import { sendRecords } from "../../../../../src/tools/admin/records/send.ts";
import { Producers } from "../../../../../src/tools/http/rest/records/write/producers.ts";
import { runningTime } from "../../../../harness/running_time.ts";
import { FakeCluster } from "../../../client/fake_cluster.ts";

Deno.test("the REST API closes and replaces a producer that has written to more than 1,000 topics, without losing records", async () => {
  const fake = new FakeCluster();
  const cluster = fake.client();
  let closed = 0;
  const producers = new Producers({ open: () => cluster, close: () => closed++ }, false);
  const record = { key: null, value: new Uint8Array(1), headers: [] };
  const store = (topic: string) =>
    producers.use(topic, { acks: "all" }, [record], async (producer) => {
      await producer.send(topic, record);
      await producer.flush();
      return producer;
    });
  fake.createTopic("t0");
  const first = await store("t0");
  for (let index = 1; index <= 1_000; index++) {
    fake.createTopic(`t${index}`);
    await store(`t${index}`);
  }
  assert.equal(first.topicCount, 1_001);
  assert.notEqual(await store("t0"), first);
  assert.equal(closed, 1, "the client of the first producer is closed");
  assert.equal(fake.topics.get("t0")?.partitions[0]?.batches.length, 2);
  cluster.close();
  fake.close();
});

Deno.test("records with a schema get a separate producer connection per topic, up to a bounded number of connections", () => {
  const fake = new FakeCluster();
  const clients: ReturnType<typeof fake.client>[] = [];
  const producers = new Producers({
    open: () => clients[clients.push(fake.client()) - 1]!,
    close: (client) => client.close(),
  }, false);
  /** Returns the producer of a request that never ends. */
  const hold = (topic: string, value: Uint8Array) => {
    let used: unknown;
    void producers.use(
      topic,
      { acks: "all" },
      [{ key: null, value }],
      (one) => new Promise(() => used = one),
    );
    return used;
  };
  const [named, plain] = [Uint8Array.of(0, 0, 0, 0, 1, 2), Uint8Array.of(65)];
  const costly = new Set(Array.from({ length: 50 }, () => hold("costly", named)));
  assert.equal(costly.size, 2);
  assert.ok(!costly.has(hold("other", named)) && !costly.has(hold("other", plain)));
  assert.equal(hold("a", plain), hold("b", plain), "records without a schema still share batches");
  for (let index = 0; index < 100; index++) assert.ok(!costly.has(hold(`t${index}`, named)));
  assert.equal(clients.length, 17, "the number of connections is bounded");
  for (const client of clients) client.close();
  fake.close();
});

Deno.test("a request whose body arrives after the producers were closed is refused with status 503", async () => {
  const producers = new Producers({ open: () => assert.fail("no client is opened"), close() {} }, false);
  await producers.close(runningTime);
  const late = producers.use("t", { acks: "all" }, [], () => assert.fail("nothing is sent"));
  await assert.rejects(late, { status: 503 });
});

Deno.test("records in flight keep their partitioner when their topic is created again with other partitions", async () => {
  const fake = new FakeCluster();
  const cluster = fake.client();
  const producers = new Producers({ open: () => cluster, close() {} }, false);
  const records = Array.from("abcdefghij", (letter) => {
    const key = new TextEncoder().encode(letter);
    return { key, value: key, hash: "librdkafka" } as const;
  });
  const store = (topic: string) =>
    producers.use(topic, { acks: "all" }, records, async (producer) => {
      for (const record of records) await producer.send(topic, record, () => {});
      await producer.flush();
    });
  fake.createTopic("again", [0, 0]);
  await store("again");
  for (const topic of ["again", "new"]) {
    fake.createTopic(topic, [0, 0, 0]);
    await store(topic);
  }
  for (const index of [0, 1, 2]) assert.deepEqual(fake.values("again", index), fake.values("new", index));
  cluster.close();
  fake.close();
});

Deno.test("outside a node, a write uses added partitions once the metadata is a second old", async () => {
  const fake = new FakeCluster();
  let nowMs = 0;
  const cluster = fake.client({ clock: { wallMs: () => 0, monotonicMs: () => nowMs } });
  const producers = new Producers({ open: () => cluster, close() {} }, false);
  const records = Array.from(
    "abcdefghij",
    (letter) => ({ key: new TextEncoder().encode(letter), value: null }),
  );
  const usedPartitions = async () => {
    const results = await producers.use(
      "t",
      { acks: "1" },
      records,
      (one) => sendRecords(one, "t", records),
    );
    return new Set(results.map(({ partition }) => partition)).size;
  };
  const { partitions } = fake.createTopic("t", [0, 0]);
  const added = partitions.pop()!;
  assert.equal(await usedPartitions(), 1);
  partitions.push(added);
  nowMs += 1_000;
  assert.equal(await usedPartitions(), 2);
  await producers.close(runningTime);
  cluster.close();
  fake.close();
});
