/** The client's transactions on a broker: what kafkajs reads of them, and who may go on (KIP-98, KIP-360, KIP-447). */

import assert from "node:assert/strict";
import kafkajs from "kafkajs";
import { createTopics } from "../../../src/client/admin/topics.ts";
import type { Cluster } from "../../../src/client/cluster.ts";
import type { Committer } from "../../../src/client/group/group_offsets.ts";
import { GroupConsumer } from "../../../src/client/group/member/group_consumer.ts";
import { faultOf } from "../../../src/client/transactions/faults.ts";
import { TransactionalProducer } from "../../../src/client/transactions/transactional_producer.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { bootstrapOf, sharedBroker } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { until } from "../../harness/eventually.ts";
import { freshTopic } from "../../harness/requests.ts";

const shared = sharedBroker({ args: ["--set", "group.initial.rebalance.delay.ms=0"] });

async function newTopic(cluster: Cluster, partitions = 1): Promise<string> {
  const name = freshTopic("transactions");
  await createTopics(cluster, [{ name, partitions, replicationFactor: 1, configs: [] }]);
  return name;
}

function initialized(cluster: Cluster, transactionalId: string): Promise<TransactionalProducer> {
  return TransactionalProducer.init(cluster, { transactionalId, timeoutMs: 60_000, lingerMs: 0 });
}

async function send(
  producer: TransactionalProducer,
  topic: string,
  values: readonly string[],
): Promise<void> {
  for (const value of values) await producer.send(topic, { key: null, value: encodeUtf8(value) });
}

/** What kafkajs reads of committed records, up to a value that is the last one. */
async function readByKafkajs(topic: string, last: string): Promise<string[]> {
  const kafka = new kafkajs.Kafka({
    brokers: [bootstrapOf(shared.address)],
    logLevel: kafkajs.logLevel.NOTHING,
  });
  const consumer = kafka.consumer({ groupId: `${topic}-reader`, maxWaitTimeInMs: 50 });
  const values: string[] = [];
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: ({ message }) => Promise.resolve(void values.push(String(message.value))),
  });
  await until(() => values.includes(last), `"${last}" of ${topic}`);
  await consumer.disconnect();
  return values;
}

Deno.test("KafkaJS reads the transactional producer's committed records, but not its aborted or fenced records", async () => {
  using cluster = clientOf([shared.address]);
  const topic = await newTopic(cluster);
  const first = await initialized(cluster, topic);
  first.begin();
  await send(first, topic, ["a", "b"]);
  await first.commit();
  first.begin();
  await send(first, topic, ["aborted"]);
  await first.abort();
  first.begin();
  await send(first, topic, ["c"]);
  await first.commit();
  first.begin();
  await send(first, topic, ["fenced"]);

  const second = await initialized(cluster, topic);
  await assert.rejects(first.commit(), (error) => faultOf(error) === "fenced");
  await assert.rejects(first.abort(), (error) => faultOf(error) === "fenced");
  second.begin();
  await send(second, topic, ["d"]);
  await second.commit();
  await first.close();
  await second.close();
  assert.deepEqual(await readByKafkajs(topic, "d"), ["a", "b", "c", "d"]);
});

Deno.test("group offsets sent in a transaction are committed with the transaction, and are refused for a former group member", async () => {
  using cluster = clientOf([shared.address]);
  const topic = await newTopic(cluster);
  using readers = clientOf([shared.address]);
  const consumer = new GroupConsumer(readers, {
    groupId: `${topic}-group`,
    topics: [topic],
    autoCommitIntervalMs: null,
    startAt: { at: "start" },
  });
  const producer = await initialized(cluster, topic);
  producer.begin();
  await send(producer, topic, ["a"]);
  await producer.commit();
  await consumer.next();
  const place = { topic, partition: 0 };
  const committer = (generationId: number): Committer => ({
    groupId: `${topic}-group`,
    memberId: consumer.memberId,
    generationId,
    groupInstanceId: null,
  });
  const committed = async () => (await consumer.committed([place])).map(({ offset }) => offset);

  producer.begin();
  await producer.sendOffsets(committer(consumer.generationId), [{ ...place, offset: 1 }]);
  await producer.commit();
  assert.deepEqual(await committed(), [1]);

  producer.begin();
  const late = producer.sendOffsets(committer(consumer.generationId - 1), [{ ...place, offset: 7 }]);
  await assert.rejects(late, (error) => faultOf(error) === "not a member");
  await assert.rejects(producer.commit(), (error) => faultOf(error) === "not a member");
  await producer.abort();
  assert.deepEqual(await committed(), [1]);

  producer.begin();
  await producer.sendOffsets(committer(consumer.generationId), [{ ...place, offset: 2 }]);
  await producer.commit();
  assert.deepEqual(await committed(), [2]);
  await producer.close();
  await consumer.close();
});

Deno.test("a transaction with a refused record fails to commit with an abortable error, and the next transaction commits", async () => {
  using cluster = clientOf([shared.address]);
  const topic = await newTopic(cluster);
  const producer = await initialized(cluster, topic);
  producer.begin();
  await send(producer, topic, ["lost"]);
  await producer.send(topic, { key: null, value: new Uint8Array(1_048_570) });
  await assert.rejects(producer.commit(), (error) => faultOf(error) === "abortable");
  await producer.abort();
  producer.begin();
  await send(producer, topic, ["kept"]);
  await producer.commit();
  await producer.close();
  assert.deepEqual(await readByKafkajs(topic, "kept"), ["kept"]);
});
