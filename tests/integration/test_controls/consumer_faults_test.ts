/** Fault rules for the requests of consumers: fetches, metadata, offsets, groups and share groups. */

import assert from "node:assert/strict";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { consumerGroupHeartbeat } from "../../../src/common/protocol/messages/68_consumer_group_heartbeat.ts";
import { batch } from "../../harness/batches.ts";
import { GroupMember } from "../../harness/group_member.ts";
import { createTopic, freshTopic, produceTo, topicWith, tryFetch } from "../../harness/requests.ts";
import { ACCEPT, newQueue, send, ShareMember } from "../../harness/share_member.ts";
import { LONG_SESSION } from "../diagnostics/logged_broker.ts";
import { errorName, testBroker } from "./test_broker.ts";

const { shared, test, fault, hits, json, describe, sluice } = testBroker();

/** Longer than the wire client waits for a response. */
const LONG_WAIT_MS = 600_000;

test("a fetch fault rule immediately fails an idle partition of a fetch session, and does not affect the other partitions", async (client) => {
  const topic = freshTopic();
  const topicId = await createTopic(client, topic, { partitions: 2 });
  const partitions = [0, 1].map((partition) => ({ partition, fetchOffset: 0, partitionMaxBytes: 1_000 }));
  const limits = { minBytes: 1, maxBytes: 1_000 };
  const { sessionId } = await client.send(fetch, 16, {
    ...limits,
    maxWaitMs: 0,
    sessionEpoch: 0,
    topics: [{ topicId, partitions }],
  });
  const next = async (sessionEpoch: number, maxWaitMs: number) =>
    (await client.send(fetch, 16, { ...limits, maxWaitMs, sessionId, sessionEpoch, topics: [] })).responses
      .flatMap((one) => one.partitions).map((one) =>
        `${one.partitionIndex} ${errorName(one)} ${one.records!.length > 0}`
      );
  assert.deepEqual(await next(1, 0), []);
  await fault(`fetch --topic ${topic} --partition 1 --error NOT_LEADER_OR_FOLLOWER --count 1`);
  assert.deepEqual(await next(2, LONG_WAIT_MS), ["1 NOT_LEADER_OR_FOLLOWER false"]);
  await produceTo(client, { topic, partition: 1 }, batch(["a"]));
  assert.deepEqual(await next(3, LONG_WAIT_MS), ["1 NONE true"]);
});

test("adding a fetch fault rule makes waiting fetches return at once without records", async (client) => {
  const topic = await topicWith(client);
  const waiting = tryFetch(client, { topic }, 0, { maxWaitMs: LONG_WAIT_MS });
  await sluice("topic list");
  await fault("fetch --error KAFKA_STORAGE_ERROR");
  assert.equal((await waiting).records!.length, 0);
});

test("an injected Metadata error prevents auto-creation, and an injected unknown topic is omitted from the list of all topics", async (client) => {
  const [existing, missing] = [await topicWith(client), freshTopic()];
  const ask = async (names: string[] | null) =>
    (await client.send(metadata, 12, {
      topics: names && names.map((name) => ({ name })),
      allowAutoTopicCreation: true,
    }))
      .topics.map((one) => `${one.name} ${errorName(one)}`);
  await fault(`metadata --topic ${missing} --error LEADER_NOT_AVAILABLE`);
  assert.deepEqual(await ask([missing, existing]), [`${existing} NONE`, `${missing} LEADER_NOT_AVAILABLE`]);
  await fault(`metadata --topic ${existing} --error UNKNOWN_TOPIC_OR_PARTITION`);
  assert.deepEqual(
    (await ask(null)).filter((one) => one.startsWith(existing) || one.startsWith(missing)),
    [],
  );
});

test("group wait and fault commands still work while a fault rule drops every Metadata response", async () => {
  await fault("metadata --lose-response");
  await sluice("group wait nobody --members 0");
  assert.deepEqual(await hits(), [0]);
});

test("an OffsetCommit with an injected error stores no offset for the failed partitions", async () => {
  using member = await GroupMember.connect(shared.address, "billing");
  const topic = freshTopic();
  await createTopic(member.wire, topic, { partitions: 2 });
  const commit = async (committedOffset: number) => {
    const partitions = [0, 1].map((partitionIndex) => ({
      partitionIndex,
      committedOffset,
      committedMetadata: "",
    }));
    const { topics } = await member.wire.send(offsetCommit, 9, {
      groupId: "billing",
      memberId: "",
      topics: [{ name: topic, partitions }],
    });
    return topics.map((one) => one.partitions.map(errorName));
  };
  await fault("offset-commit --partition 1 --error OFFSET_METADATA_TOO_LARGE --count 1");
  assert.deepEqual(await commit(1), [["NONE", "OFFSET_METADATA_TOO_LARGE"]]);
  await fault("offset-commit --group other --error NOT_COORDINATOR");
  await fault("offset-commit --group billing --error REBALANCE_IN_PROGRESS");
  assert.deepEqual(await commit(2), [["REBALANCE_IN_PROGRESS", "REBALANCE_IN_PROGRESS"]]);
  const { partitions } = await describe("billing");
  assert.deepEqual(partitions.map((one: { committedOffset: number }) => one.committedOffset), [1]);
  assert.deepEqual(await hits(), [1, 0, 1]);
});

test("an OffsetCommit fault rule applies only if its error code is valid for the group's protocol (classic or consumer)", async () => {
  using classic = await GroupMember.connect(shared.address, "classic");
  await classic.enter(LONG_SESSION);
  const { wire } = classic;
  const name = await topicWith(wire);
  const joining = { memberId: "one", memberEpoch: 0, rebalanceTimeoutMs: 60_000, topicPartitions: [] };
  const { memberEpoch } = await wire.send(consumerGroupHeartbeat, 1, {
    ...joining,
    groupId: "modern",
    subscribedTopicNames: [name],
  });
  const topics = [{ name, partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: "" }] }];
  await fault("offset-commit --group classic --error STALE_MEMBER_EPOCH");
  for (const error of ["ILLEGAL_GENERATION", "REBALANCE_IN_PROGRESS", "STALE_MEMBER_EPOCH"]) {
    await fault(`offset-commit --group modern --error ${error}`);
  }
  const members = [
    { groupId: "classic", memberId: classic.memberId, generationIdOrMemberEpoch: classic.generationId },
    { groupId: "modern", memberId: "one", generationIdOrMemberEpoch: memberEpoch },
  ];
  for (const member of members) await wire.send(offsetCommit, 9, { ...member, topics });
  assert.deepEqual(await hits(), [0, 0, 0, 1]);
});

test("an injected UNKNOWN_MEMBER_ID also removes the member, so that it does not block the next rebalance", async () => {
  using member = await GroupMember.connect(shared.address, "evicted");
  await member.enter(LONG_SESSION);
  await fault("heartbeat --error UNKNOWN_MEMBER_ID --count 1");
  assert.equal(await member.beat(), "UNKNOWN_MEMBER_ID");
  member.memberId = "";
  await member.enter(LONG_SESSION);
  assert.deepEqual(member.members, [member.memberId]);
});

test("an injected ShareFetch error acquires no records, and an injected ShareAcknowledge error leaves the records locked", async (client) => {
  const queue = await newQueue(client);
  const member = new ShareMember(client, queue);
  await member.join();
  await member.poll();
  await send(client, queue, 2);
  await fault(
    `share-fetch --group ${queue.groupId} --topic ${queue.topic} --error KAFKA_STORAGE_ERROR --count 1`,
  );
  const { responses } = await member.fetchOnce({ topics: [], maxWaitMs: LONG_WAIT_MS });
  assert.deepEqual(responses[0]!.partitions.map(errorName), ["KAFKA_STORAGE_ERROR"]);
  assert.deepEqual(await member.take(), ["0-1#1"]);
  await fault("share-acknowledge --error NOT_LEADER_OR_FOLLOWER --count 1");
  assert.equal(await member.acknowledge([[0, 1, ACCEPT]]), "NOT_LEADER_OR_FOLLOWER");
  assert.equal(await member.acknowledge([[0, 1, ACCEPT]]), "NONE");
  assert.equal((await json(`group wait ${queue.groupId} --lag 0`)).lag, 0);
});
