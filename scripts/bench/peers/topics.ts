/** Creates, inspects and deletes the topics of a benchmark, for every peer alike. */

import { type Admin, Kafka, logLevel } from "kafkajs";
import { messageOf } from "../../../src/common/core/errors.ts";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import { check } from "../../../tests/harness/requests.ts";
import { WireClient } from "../../../tests/harness/wire.ts";
import { sleep } from "./process.ts";

/** What a topic is made with. */
export interface TopicShape {
  readonly partitions: number;
  readonly replicationFactor?: number;
  /** Further topic configs. */
  readonly topicConfigs?: Readonly<Record<string, string>>;
}

const LEADERS_TIMEOUT_MS = 60_000;
const STATE_ATTEMPTS = 3;

async function untilLed(admin: Admin, topic: string, partitions: number): Promise<void> {
  const endMs = performance.now() + LEADERS_TIMEOUT_MS;
  while (performance.now() < endMs) {
    // Right after its creation a broker may not know the topic yet.
    const found = await admin.fetchTopicMetadata({ topics: [topic] }).catch(() => null);
    const led = found?.topics[0]?.partitions.filter(({ leader }) => leader >= 0).length ?? 0;
    // A leader that is known may not have its log yet; asking it for its offsets says whether it has.
    if (led === partitions && await admin.fetchTopicOffsets(topic).then(() => true, () => false)) return;
    await sleep(50);
  }
  throw new Error(`topic ${topic} had no leaders within ${LEADERS_TIMEOUT_MS / 1000} s`);
}

/** The first record of a leader's epoch makes Kafka sync a checkpoint. With many partitions that would hide the rest. */
async function touchAll(kafka: Kafka, topic: string, partitions: number): Promise<void> {
  const producer = kafka.producer();
  await producer.connect();
  const messages = Array.from({ length: partitions }, (_, partition) => ({ partition, value: "first" }));
  await producer.send({ topic, messages, timeout: 60_000 });
  await producer.disconnect();
}

/** Runs `task` with a topic of a name of its own, which is deleted afterwards. */
export async function withTopic<T>(
  bootstrap: string,
  shape: TopicShape,
  task: (topic: string, admin: Admin) => Promise<T>,
): Promise<T> {
  const topic = `bench-${crypto.randomUUID().slice(0, 8)}`;
  const kafka = new Kafka({ brokers: bootstrap.split(","), logLevel: logLevel.NOTHING });
  const admin = kafka.admin();
  await admin.connect();
  try {
    await admin.createTopics({
      waitForLeaders: false,
      timeout: 60_000,
      topics: [{
        topic,
        numPartitions: shape.partitions,
        replicationFactor: shape.replicationFactor ?? 1,
        // What is deleted leaves the disk at once: neither peer's figures should depend on what the other has written.
        configEntries: Object.entries({ "file.delete.delay.ms": "100", ...shape.topicConfigs })
          .map(([name, value]) => ({ name, value })),
      }],
    });
    await untilLed(admin, topic, shape.partitions);
    if (shape.partitions > 1) await touchAll(kafka, topic, shape.partitions);
    return await task(topic, admin);
  } finally {
    await admin.disconnect();
    await deleteTopic(bootstrap, topic, shape);
  }
}

function connectToFirst(bootstrap: string): Promise<WireClient> {
  const [host = "", port] = bootstrap.split(",")[0]!.split(":");
  return WireClient.connect({ host, port: Number(port) });
}

/** Kafka 4.4 closes the connection when kafkajs deletes a topic. */
async function deleteTopic(bootstrap: string, topic: string, { partitions }: TopicShape): Promise<void> {
  using client = await connectToFirst(bootstrap);
  const { responses } = await client.send(deleteTopics, 5, { topicNames: [topic], timeoutMs: 60_000 });
  check(`delete topic ${topic}`, responses[0]!.errorCode);
  // The files are removed after the response. With many of them, that must not overlap the other peer's next run.
  await sleep(partitions);
}

/** Returns the sums of a topic's start offsets and end offsets, and the number of partitions with an incomplete ISR. */
export async function topicState(bootstrap: string, name: string) {
  for (let attempt = 1;; attempt++) {
    try {
      return await readTopicState(bootstrap, name);
    } catch (error) {
      // Kafka closes the connections of a network thread that it removes.
      if (attempt === STATE_ATTEMPTS) throw error;
      console.log(`reading the state of ${name} again: ${messageOf(error)}`);
      await sleep(100);
    }
  }
}

async function readTopicState(bootstrap: string, name: string) {
  using client = await connectToFirst(bootstrap);
  const { brokers, topics } = await client.send(metadata, 9, {
    topics: [{ name }],
    allowAutoTopicCreation: false,
  });
  const { errorCode, partitions } = topics[0]!;
  check(`describe topic ${name}`, errorCode);
  const sums = { start: 0, end: 0 };
  for (const { nodeId, host, port } of brokers) {
    using leader = await WireClient.connect({ host, port });
    const led = partitions.filter(({ leaderId }) => leaderId === nodeId);
    for (const [field, timestamp] of [["end", -1], ["start", -2]] as const) {
      const wanted = led.map(({ partitionIndex }) => ({ partitionIndex, timestamp }));
      const response = await leader.send(listOffsets, 6, {
        replicaId: -1,
        topics: [{ name, partitions: wanted }],
      });
      for (const partition of response.topics.flatMap((topic) => topic.partitions)) {
        check(`list the offsets of ${name}`, partition.errorCode);
        sums[field] += partition.offset;
      }
    }
  }
  const underReplicated = partitions.filter(({ isrNodes, replicaNodes }) =>
    isrNodes.length < replicaNodes.length
  );
  return { ...sums, underReplicatedPartitions: underReplicated.length };
}
