/** What `consume` promises, on Sluice and on Apache Kafka. */

import assert from "node:assert/strict";
import type {
  Client,
  ConsumeOptions,
  Consumer,
  ReceivedRecord,
  Subscribed,
} from "../../../src/package/client/index.d.cts";
import { eventually, until } from "../eventually.ts";
import { clientAt, createTopic, firstRecords, numbers, sleep, sorted, type Target } from "./target.ts";

/** A loop that runs in the background, and remembers its records and partitions. */
function startLoop(kafka: Client, topics: Subscribed | Subscribed[], options: ConsumeOptions) {
  const [records, partitions] = [[] as ReceivedRecord[], new Set<number>()];
  const consumer = kafka.consume(topics, {
    ...options,
    onAssigned: (places) => places.forEach(({ partition }) => partitions.add(partition)),
    onRevoked: (places) => places.forEach(({ partition }) => partitions.delete(partition)),
  });
  const done = (async () => {
    for await (const record of consumer) records.push(record);
  })();
  const reach = (isSo: () => boolean) => Promise.race([done, until(isSo, `${isSo}`)]);
  return { consumer, records, partitions, reach, [Symbol.asyncDispose]: () => consumer.close() };
}

const inTwoPartitions = (values: number[]) => values.map((value) => ({ partition: value % 2, value }));

async function transactionOfRevoked(target: Target): Promise<void> {
  await using kafka = await clientAt(target);
  const topic = "lib-collected";
  await createTopic(kafka, topic, 2);
  await kafka.send(topic, inTwoPartitions([0, 1]));
  const options = { group: topic, autoCommit: false };
  await using first = startLoop(kafka, topic, options);
  await first.reach(() => first.records.length === 2);
  await using second = startLoop(kafka, topic, options);
  await second.reach(() => second.records.length === 1);
  const commit = (consumer: Consumer) => kafka.transaction(topic, (own) => own.commitOffsets(consumer));
  await assert.rejects(commit(first.consumer), { code: "ILLEGAL_GENERATION", message: /was revoked/ });
  await commit(second.consumer);
}

async function computingLoop(target: Target): Promise<void> {
  await using kafka = await clientAt(target);
  await createTopic(kafka, "lib-computed");
  await kafka.send("lib-computed", numbers(1000).map((value) => ({ value })));
  let hasTicked = false;
  for await (const { offset } of kafka.consume("lib-computed")) {
    if (offset === 0) setTimeout(() => hasTicked = true);
    if (hasTicked) break;
    assert(offset < 500, "a timer runs");
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
  }
}

async function slowLoop(target: Target): Promise<void> {
  await using kafka = await clientAt(target);
  await createTopic(kafka, "lib-backlog", 2);
  await kafka.send("lib-backlog", numbers(3000).map((value) => ({ partition: 0, value })));
  for await (const { partition, offset } of kafka.consume("lib-backlog")) {
    if (partition === 1) break;
    if (offset === 0) await kafka.send("lib-backlog", { partition: 1, value: "urgent" });
    assert(offset < 2000, "the other partition has its turn");
    await sleep(20);
  }
}

async function missingTopic(target: Target): Promise<void> {
  await using kafka = await clientAt(target);
  await using loop = startLoop(kafka, "lib-mistyped", {});
  await loop.reach(() => kafka.warnings.some((text) => text.includes('"lib-mistyped" did not exist')));
}

async function runningGroups(target: Target): Promise<void> {
  await using kafka = await clientAt(target);
  await createTopic(kafka, "lib-joined", 2);
  await Promise.all((["roundrobin", "cooperative-sticky", "kafkajs"] as const).map(async (assignor) => {
    const group = `lib-${assignor}`;
    await using first = startLoop(kafka, "lib-joined", { group, assignors: [assignor] });
    await first.reach(() => first.partitions.size === 2);
    await using second = startLoop(kafka, "lib-joined", { group });
    await second.reach(() => second.partitions.size === 1 && first.partitions.size === 1);
    assert.deepEqual(sorted([...first.partitions, ...second.partitions]), [0, 1]);
  }));
}

async function pauseAndSeek(target: Target): Promise<void> {
  await using kafka = await clientAt(target);
  const topic = "lib-steered";
  await createTopic(kafka, topic, 2);
  await kafka.send(topic, inTwoPartitions(numbers(10)));
  const consumer: Consumer<number> = kafka.consume(topic, {
    group: topic,
    autoCommit: false,
    onAssigned: () => consumer.seek({ topic, partition: 1, offset: 3 }),
    onRevoked: () =>
      consumer.commit([{ topic, partition: 0, offset: 4 }, { topic, partition: 1, offset: 5 }]),
  });
  consumer.pause({ topic, partition: 1 });
  const batches: number[][] = [];
  for await (const batch of consumer.batches({ size: 3 })) {
    batches.push(batch.records.map(({ value }) => value));
    if (batches.length === 1) consumer.seek(batch.records[1]!);
    if (batches.length === 3) consumer.resume();
    if (batch.partition === 1) break;
  }
  assert.deepEqual(batches, [[0, 2, 4], [2, 4, 6], [8], [7, 9]]);
  assert.equal((await firstRecords(kafka.consume(topic, { group: topic }), 1))[0]!.value, 8);
  const chosen = await firstRecords(kafka.consume({ topic, partition: 1, offset: 2 }), 3);
  assert.deepEqual(chosen.map(({ value }) => value), [5, 7, 9]);
}

async function commitAfterSeek(target: Target): Promise<void> {
  await using kafka = await clientAt(target);
  const topic = "lib-sought";
  await createTopic(kafka, topic);
  await kafka.send(topic, numbers(5).map((value) => ({ value })));
  const commits: Record<string, (consumer: Consumer) => unknown> = {
    commit: (consumer) => consumer.commit(),
    transaction: (consumer) => kafka.transaction(topic, (own) => own.commitOffsets(consumer)),
    close: () => {},
  };
  for (const [way, commit] of Object.entries(commits)) {
    const group = `${topic}-${way}`;
    const consumer = kafka.consume(topic, { group, autoCommit: way === "close" });
    for await (const record of consumer) {
      await consumer.commit([{ ...record, offset: 3 }]);
      consumer.seek({ ...record, offset: "start" });
      await commit(consumer);
      break;
    }
    assert.equal((await firstRecords(kafka.consume(topic, { group }), 1))[0]!.offset, 0, way);
  }
}

async function outOfRange(target: Target): Promise<void> {
  await using kafka = await clientAt(target);
  await createTopic(kafka, "lib-range");
  await kafka.send("lib-range", { value: "old" });
  await using loop = startLoop(kafka, { topic: "lib-range", partition: 0, offset: 99 }, { from: "end" });
  await loop.reach(() => kafka.warnings.some((text) => text.includes("continues at 1 instead of 99")));
  await kafka.send("lib-range", { value: "new" });
  await loop.reach(() => loop.records.length > 0);
  assert.equal(loop.records[0]!.value, "new");
}

async function patternAndStaticMember(target: Target): Promise<void> {
  await using kafka = await clientAt(target);
  for (const topic of ["lib-like-a", "lib-like-b", "lib-unlike"]) {
    await createTopic(kafka, topic);
    await kafka.send(topic, { value: topic });
  }
  await using loop = startLoop(kafka, /^lib-like-/, { group: "lib-like", instanceId: "one" });
  await loop.reach(() => loop.records.length === 2);
  assert.deepEqual(loop.records.map(({ value }) => value).sort(), ["lib-like-a", "lib-like-b"]);
  await loop.consumer.close();
  const { members } = await kafka.admin.describeGroup({ group: "lib-like" });
  assert.equal(members.length, 1, "a static member keeps its place");
}

/** Needs a cluster of `brokers`. `stop` stops the one with the id 2. */
export async function checkOfflinePartition(
  target: Target,
  { brokers, stop }: { readonly brokers: number; stop(): Promise<void> },
): Promise<void> {
  await using kafka = await clientAt(target);
  const topic = "lib-offline";
  await kafka.admin.createTopic({ topic, partitions: brokers, replicationFactor: 1 });
  await eventually(async () => void await kafka.admin.describeTopic({ topic }));
  await kafka.send(topic, numbers(brokers).map((partition) => ({ partition, value: partition })));
  const { partitions } = await kafka.admin.describeTopic({ topic });
  const online = partitions.filter(({ leader }) => leader !== 2).map(({ partition }) => partition);
  assert.equal(online.length, brokers - 1);
  await stop();
  for (const options of [{}, { group: topic }, { group: `${topic}-classic`, protocol: "classic" }] as const) {
    const records = await firstRecords(kafka.consume<number>(topic, options), online.length);
    assert.deepEqual(sorted(records.map(({ value }) => value)), sorted(online));
  }
}

export const readingCases = {
  "a transaction fails when a partition of its records was taken away": transactionOfRevoked,
  "a loop that only computes lets timers run": computingLoop,
  "the backlog of one partition starves no other": slowLoop,
  "a topic that a consumer creates is named in a warning": missingTopic,
  "a member joins a running group with that group's assignor": runningGroups,
  "a consumer pauses, seeks, reads batches and commits chosen offsets": pauseAndSeek,
  "a commit after a seek to the start has that offset": commitAfterSeek,
  "an offset that is out of range continues at the option from": outOfRange,
  "a static member reads the topics of a pattern": patternAndStaticMember,
};
