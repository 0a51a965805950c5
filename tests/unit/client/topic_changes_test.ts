/** Writes while a topic is deleted, is created again, or gets another leader. */

import assert from "node:assert/strict";
import { sendAtomically } from "../../../src/tools/admin/records/send.ts";
import type { ClusterOptions } from "../../../src/client/cluster.ts";
import { PARTITIONERS } from "../../../src/client/partitioner.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { addPartitionsToTxn } from "../../../src/common/protocol/messages/24_add_partitions_to_txn.ts";
import { FakeCluster } from "./fake_cluster.ts";
import { FakeTransactions } from "./fake_transactions.ts";

function open(options: Partial<ClusterOptions> = {}) {
  const fake = new FakeCluster(2);
  const cluster = fake.client(options);
  const close = () => {
    cluster.close();
    fake.close();
  };
  return { fake, cluster, [Symbol.dispose]: close };
}

function recordOf(text: string) {
  const bytes = new TextEncoder().encode(text);
  return { key: bytes, value: bytes };
}

const changes: Record<string, (fake: FakeCluster) => void> = {
  "a recreated topic": (fake) => fake.createTopic("t"),
  "a new leader": (fake) => Object.assign(fake.partition("t"), { leader: 1, leaderEpoch: 1 }),
};

for (const [name, change] of Object.entries(changes)) {
  Deno.test(`with acks=0, a producer finds ${name} after the broker has closed the connection`, async () => {
    const lost = Promise.withResolvers<void>();
    using world = open({ onLost: () => lost.resolve() });
    const { fake, cluster } = world;
    const producer = new Producer(cluster, { acks: 0 });
    await producer.open("t");
    change(fake);
    fake.onRequest = (api) => api === produce ? "close" : undefined;
    await producer.send("t", recordOf("refused"));
    await producer.flush();
    await lost.promise;

    const arrived = Promise.withResolvers<void>();
    fake.onRequest = () => undefined;
    fake.onProduce = () => void arrived.resolve();
    await producer.send("t", recordOf("later"));
    await producer.close();
    await arrived.promise;
    assert.deepEqual(fake.values("t"), ["later"]);
  });

  Deno.test(`with acks=0, a producer in a node loses no record to ${name} that the node knows`, async () => {
    using world = open({
      localTopic(name) {
        const { topicId, partitions } = fake.topics.get(name)!;
        return { id: topicId, partitions };
      },
    });
    const fake: FakeCluster = world.fake;
    const producer = new Producer(world.cluster, { acks: 0 });
    await producer.open("t");
    change(fake);
    const arrived = Promise.withResolvers<void>();
    fake.onProduce = () => void arrived.resolve();
    await producer.send("t", recordOf("first"));
    await producer.close();
    await arrived.promise;
    assert.deepEqual(fake.values("t"), ["first"]);
  });
}

Deno.test("a client in a node accepts no metadata from a broker that lags behind the node", async () => {
  using world = open({ localTopic: () => ({ id: newest.topicId, partitions: { length: 2 } }) });
  const fake: FakeCluster = world.fake;
  const deleted = fake.createTopic("t", [0, 0]);
  const newest = fake.createTopic("t", [0, 0]);
  const states = [deleted, null, { ...newest, partitions: newest.partitions.slice(1) }];
  fake.handle(metadata, (request) => {
    const [state = newest] = states.splice(0, 1);
    if (state === null) fake.topics.delete("t");
    else fake.topics.set("t", state);
    return fake.metadataFor(request);
  });
  const { topicId, partitions } = await world.cluster.topic("t");
  assert.deepEqual([topicId, partitions.length], [newest.topicId, 2]);
});

const records = Array.from("abcdefghij", (letter) => ({ topic: "t", record: recordOf(letter) }));
const options = { transactionalId: "id", createsTopics: false, maxRequestBytes: 1_000 };

for (const before of [addPartitionsToTxn, produce]) {
  for (const count of [2, 3, 5]) {
    Deno.test(`a transaction starts again if its topic is recreated with ${count} partitions before ${before.name}`, async () => {
      using world = open();
      const { fake, cluster } = world;
      const coordinator = new FakeTransactions(fake);
      const first = fake.createTopic("t", [0, 0, 0]);
      fake.onRequest = (api) => {
        if (api === before && fake.topics.get("t") === first) fake.createTopic("t", Array(count).fill(0));
        return undefined;
      };
      const results = await sendAtomically(cluster, records, options);
      assert.deepEqual(
        results.map(({ partition }) => partition),
        records.map(({ record }) => PARTITIONERS.java(record.key, count)),
      );
      assert.deepEqual(coordinator.ends, ["abort", "commit"]);
    });
  }
}

Deno.test("a transaction does not wait for the coordinator to learn of a deleted topic", async () => {
  using world = open();
  const { fake, cluster } = world;
  fake.createTopic("t");
  new FakeTransactions(fake).onAdd = (topic) => {
    fake.topics.delete(topic);
    return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  };
  await assert.rejects(sendAtomically(cluster, records, options), /there is no such topic/);
  assert.equal(fake.asked.get(addPartitionsToTxn.name), 1);
});
