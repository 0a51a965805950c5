/** Requests about very many topics or partitions are answered in slices, as if they had been answered at once. */

import assert from "node:assert/strict";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { offsetFetch } from "../../../src/common/protocol/messages/09_offset_fetch.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import { initProducerId } from "../../../src/common/protocol/messages/22_init_producer_id.ts";
import { addPartitionsToTxn } from "../../../src/common/protocol/messages/24_add_partitions_to_txn.ts";
import { endTxn } from "../../../src/common/protocol/messages/26_end_txn.ts";
import { describeLogDirs } from "../../../src/common/protocol/messages/35_describe_log_dirs.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { batch, valuesIn } from "../../harness/batches.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { eventually } from "../../harness/eventually.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const test = wireTests(sharedBroker());

const names = Array.from({ length: 700 }, (_, index) => `many-${index}`);
const topic = (name: string) => ({
  name,
  numPartitions: 1,
  replicationFactor: 1,
  assignments: [],
  configs: [],
});
const codesOf = (answers: readonly { readonly errorCode?: number }[]) => [
  ...new Set(answers.map((one) => one.errorCode)),
];

test("many topics: one request can create, produce to, fetch or delete all topics of a large set, with results in request order", async (client) => {
  const wanted = [topic("twice"), ...names.map(topic), topic("twice"), topic("a.b"), topic("a_b")];
  const created = await client.send(createTopics, 7, {
    topics: wanted,
    timeoutMs: 60_000,
    validateOnly: false,
  });
  assert.equal(created.topics.length, names.length + 3);
  const refused = created.topics.filter(({ errorCode }) => errorCode !== ErrorCode.NONE);
  assert.deepEqual(
    refused.map(({ name }) => name),
    ["twice", "a_b"],
    "what belongs together is decided together",
  );

  const send = (value: string) =>
    client.send(produce, 9, {
      transactionalId: null,
      acks: 1,
      timeoutMs: 60_000,
      topicData: names.map((name) => ({ name, partitionData: [{ index: 0, records: batch([value]) }] })),
    });
  // All at once: each begins when the one before it is in the logs.
  const [described, ...produced] = await Promise.all([
    client.send(metadata, 9, { topics: null }),
    ...["a", "b", "c"].map(send),
  ]);
  assert.equal(described.topics.filter(({ name }) => name!.startsWith("many-")).length, names.length);
  produced.forEach(({ responses }, index) => {
    assert.deepEqual(responses.map(({ name }) => name), names);
    const offsets = new Set(responses.map(({ partitionResponses }) => partitionResponses[0]!.baseOffset));
    assert.deepEqual([...offsets], [index]);
  });

  const ends = await client.send(listOffsets, 5, {
    replicaId: -1,
    topics: names.map((name) => ({ name, partitions: [{ partitionIndex: 0, timestamp: -1 }] })),
  });
  assert.deepEqual([...new Set(ends.topics.map(({ partitions }) => partitions[0]!.offset))], [3]);
  const read = await client.send(fetch, 12, {
    maxWaitMs: 0,
    minBytes: 1,
    maxBytes: 10_000_000,
    topics: names.map((name) => ({
      topic: name,
      partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 10_000 }],
    })),
  });
  const values = read.responses.map(({ partitions }) => valuesIn(partitions[0]!.records!).join(""));
  assert.deepEqual([values.length, ...new Set(values)], [names.length, "abc"]);

  const deleted = await client.send(deleteTopics, 5, { topicNames: [...names, "a.b"], timeoutMs: 60_000 });
  assert.deepEqual(
    [deleted.responses.length, ...codesOf(deleted.responses)],
    [names.length + 1, ErrorCode.NONE],
  );
  const left = await client.send(metadata, 9, { topics: null });
  assert.deepEqual(left.topics.filter(({ name }) => name!.startsWith("many-")), []);
});

test("many topics: a Metadata request for 1,100 missing topics auto-creates 1,000, and a retry creates the rest", async (client) => {
  const topics = Array.from({ length: 1_100 }, (_, index) => ({ name: `named-${index}` }));
  const ask = async () => {
    const answer = await client.send(metadata, 9, { topics, allowAutoTopicCreation: true });
    assert.deepEqual(answer.topics.map(({ name }) => name), topics.map(({ name }) => name));
    return answer.topics.map(({ errorCode }) => errorCode);
  };
  const absent = (await ask()).filter((code) => code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  assert.equal(absent.length, 100);
  await eventually(async () => assert.deepEqual([...new Set(await ask())], [ErrorCode.NONE]), 60_000);
});

test("many topics: CreateTopics with 10,500 topics returns a result for each, with POLICY_VIOLATION beyond 10,000", async (client) => {
  const topics = Array.from({ length: 10_500 }, (_, index) => topic(`bad name ${index}`));
  const request = { topics: [...topics, topics[0]!], timeoutMs: 60_000, validateOnly: false };
  const answer = await client.send(createTopics, 7, request);
  assert.deepEqual(answer.topics.map(({ name }) => name), topics.map(({ name }) => name));
  const codes = answer.topics.map(({ errorCode }) => errorCode);
  assert.equal(codes[0], ErrorCode.INVALID_REQUEST, "it is there twice");
  assert.deepEqual(codesOf(answer.topics.slice(1, 10_000)), [ErrorCode.INVALID_TOPIC_EXCEPTION]);
  assert.deepEqual(codesOf(answer.topics.slice(10_000)), [ErrorCode.POLICY_VIOLATION]);

  const named = Array.from({ length: 100_000 }, (_, index) => ({ name: `absent-${index}` }));
  const described = await client.send(metadata, 9, {
    topics: [...named, named[0]!],
    allowAutoTopicCreation: false,
  });
  assert.deepEqual(described.topics.map(({ name }) => name), named.map(({ name }) => name));
  assert.deepEqual(codesOf(described.topics), [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);
});

test("many partitions: offset commits, descriptions and one transaction succeed for all 700 partitions of a topic", async (client) => {
  const indexes = Array.from({ length: 700 }, (_, index) => index);
  const name = "wide";
  const wide = { ...topic(name), numPartitions: indexes.length };
  await client.send(createTopics, 7, { topics: [wide], timeoutMs: 60_000, validateOnly: false });
  /** Asks until the coordinator is there. */
  const ready = async <T>(ask: () => Promise<T>, errorOf: (answer: T) => number): Promise<T> => {
    for (;;) {
      const answer = await ask();
      if (errorOf(answer) === ErrorCode.NONE) return answer;
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  };
  for (const keyType of [0, 1]) {
    const asked = { keyType, coordinatorKeys: [name] };
    await ready(() => client.send(findCoordinator, 4, asked), (answer) => answer.coordinators[0]!.errorCode);
  }

  const commit = () =>
    client.send(offsetCommit, 8, {
      groupId: name,
      generationIdOrMemberEpoch: -1,
      memberId: "",
      topics: [{
        name,
        partitions: indexes.map((partitionIndex) => ({
          partitionIndex,
          committedOffset: partitionIndex,
          committedMetadata: "",
        })),
      }],
    });
  const { topics: committed } = await ready(commit, ({ topics }) => topics[0]!.partitions[0]!.errorCode);
  assert.deepEqual(
    committed[0]!.partitions,
    indexes.map((partitionIndex) => ({ partitionIndex, errorCode: 0 })),
  );
  const fetched = await client.send(offsetFetch, 8, { groups: [{ groupId: name, topics: null }] });
  const offsets = fetched.groups[0]!.topics[0]!.partitions.map((one) => Number(one.committedOffset));
  assert.deepEqual(offsets.sort((a, b) => a - b), indexes);

  const { results } = await client.send(describeLogDirs, 4, {
    topics: [{ topic: name, partitions: indexes }],
  });
  assert.deepEqual(
    results.flatMap((one) => one.topics[0]!.partitions.map((each) => each.partitionIndex)),
    indexes,
  );

  const asked = { transactionalId: name, transactionTimeoutMs: 60_000 };
  const producer = await ready(() => client.send(initProducerId, 4, asked), ({ errorCode }) => errorCode);
  const { producerId, producerEpoch } = producer;
  await client.send(addPartitionsToTxn, 3, {
    v3AndBelowTransactionalId: name,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name, partitions: indexes }],
  });
  const ended = { transactionalId: name, producerId, producerEpoch, committed: true };
  assert.equal((await client.send(endTxn, 3, ended)).errorCode, ErrorCode.NONE);
  // The next transaction may begin once every partition has its marker.
  await ready(() => client.send(initProducerId, 4, asked), ({ errorCode }) => errorCode);
  const ends = await client.send(listOffsets, 5, {
    replicaId: -1,
    topics: [{ name, partitions: indexes.map((partitionIndex) => ({ partitionIndex, timestamp: -1 })) }],
  });
  assert.deepEqual(ends.topics[0]!.partitions.map(({ offset }) => offset), indexes.map(() => 1));
});
