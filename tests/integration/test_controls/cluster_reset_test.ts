/** `sluice cluster reset` empties a test broker, and running clients can continue. */

import assert from "node:assert/strict";
import { consumerGroupHeartbeat } from "../../../src/common/protocol/messages/68_consumer_group_heartbeat.ts";
import { addPartitionsToTxn } from "../../../src/common/protocol/messages/24_add_partitions_to_txn.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { shareGroupHeartbeat } from "../../../src/common/protocol/messages/76_share_group_heartbeat.ts";
import { findSchema } from "../../../src/common/protocol/own/find_schema.ts";
import { batch } from "../../harness/batches.ts";
import { eventually } from "../../harness/eventually.ts";
import { GroupMember } from "../../harness/group_member.ts";
import { commitTransaction, openTransaction } from "../../harness/open_transaction.ts";
import { check, createTopic, produceTo } from "../../harness/requests.ts";
import { newQueue, ShareMember } from "../../harness/share_member.ts";
import { StreamThread, topologyOf } from "../../harness/streams_groups/thread.ts";
import { LONG_SESSION } from "../diagnostics/logged_broker.ts";
import { errorName, testBroker } from "./test_broker.ts";

const { shared, test, fault, logged, run, sluice, describe } = testBroker({
  "group.initial.rebalance.delay.ms": LONG_SESSION.rebalanceTimeoutMs,
});

const reset = () => sluice("cluster reset --yes");

const topics = async () => (await sluice("topic list")).stdout.match(/^[^_\t][^\t]*(?=\t)/gm) ?? [];

/** Internal topics, such as `_schemas`, stay. */
async function assertEmpty(): Promise<void> {
  assert.deepEqual(await topics(), []);
  for (const noun of ["group", "transaction", "fault"]) {
    assert.equal((await sluice(`${noun} list`)).stdout, "", noun);
  }
}

test("cluster reset removes groups of every type with their members, and a pending JoinGroup gets UNKNOWN_MEMBER_ID", async (client) => {
  await createTopic(client, "t");
  const share = new ShareMember(client, await newQueue(client));
  await share.join();
  await share.poll();
  const joining = { memberId: "one", memberEpoch: 0, rebalanceTimeoutMs: 60_000, topicPartitions: [] };
  const request = { ...joining, groupId: "consumer", subscribedTopicNames: ["t"] };
  check("join", (await client.send(consumerGroupHeartbeat, 1, request)).errorCode);
  const topology = topologyOf({ sourceTopics: ["t"] });
  check(
    "join",
    (await new StreamThread({ groupId: "streams", memberId: "one", topology }).beat(client)).errorCode,
  );
  await sluice("group reset stopped --topic t --to end");
  using pending = await GroupMember.connect(shared.address, "pending");
  assert.equal(errorName(await pending.tryJoin(LONG_SESSION)), "MEMBER_ID_REQUIRED");
  using delayed = await GroupMember.connect(shared.address, "delayed", { groupInstanceId: "web-1" });
  const join = delayed.tryJoin(LONG_SESSION);
  await eventually(async () => assert.equal((await describe("delayed")).members.length, 1));
  await fault("heartbeat --delay 1s");

  await reset();
  await assertEmpty();
  assert.equal(errorName(await join), "UNKNOWN_MEMBER_ID");
  await logged({ group: "consumer", reason: "the cluster was reset" });
});

test("heartbeats of members removed by a cluster reset get UNKNOWN_MEMBER_ID, not the fatal GROUP_ID_NOT_FOUND", async (client) => {
  await createTopic(client, "t");
  const joining = { memberId: "one", memberEpoch: 0, subscribedTopicNames: ["t"] };
  const consumer = { ...joining, rebalanceTimeoutMs: 60_000, topicPartitions: [] };
  const thread = new StreamThread({
    groupId: "app",
    memberId: "one",
    topology: topologyOf({ sourceTopics: ["t"] }),
  });
  const beat = async (groupId: string, memberEpoch: number) =>
    errorName(await client.send(consumerGroupHeartbeat, 1, { ...consumer, groupId, memberEpoch }));
  const shareBeat = async (memberEpoch: number) =>
    errorName(await client.send(shareGroupHeartbeat, 1, { ...joining, groupId: "workers", memberEpoch }));
  await eventually(async () => assert.equal(await beat("billing", 0), "NONE"));
  assert.deepEqual([await shareBeat(0), errorName(await thread.beat(client))], ["NONE", "NONE"]);

  await reset();
  await createTopic(client, "t");
  const { topics: [committed] } = await client.send(offsetCommit, 9, {
    groupId: "billing",
    memberId: "one",
    generationIdOrMemberEpoch: 2,
    topics: [{ name: "t", partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: "" }] }],
  });
  const errors = [
    errorName(committed!.partitions[0]!),
    await beat("billing", 2),
    await shareBeat(2),
    errorName(await thread.beat(client)),
  ];
  assert.deepEqual(errors, Array(4).fill("UNKNOWN_MEMBER_ID"));
  assert.deepEqual([await beat("other", 2), await beat("billing", 0)], ["GROUP_ID_NOT_FOUND", "NONE"]);
  await reset();
});

test("cluster reset aborts open transactions, and a producer without an open transaction can start a new one afterwards", async (client) => {
  await createTopic(client, "payments");
  const idle = await openTransaction(client, "payments", { transactionalId: "idle" });
  await commitTransaction(client, "idle", idle);
  await openTransaction(client, "payments", { transactionalId: "open" });
  await reset();
  await assertEmpty();
  await logged({
    message: "aborted a transaction",
    transactionalId: "open",
    reason: "the cluster was reset",
  });

  await createTopic(client, "payments");
  const { resultsByTopicV3AndBelow: [added] } = await client.send(addPartitionsToTxn, 3, {
    v3AndBelowTransactionalId: "idle",
    v3AndBelowProducerId: idle.producerId,
    v3AndBelowProducerEpoch: idle.producerEpoch,
    v3AndBelowTopics: [{ name: "payments", partitions: [0] }],
  });
  assert.equal(added!.resultsByPartition[0]!.partitionErrorCode, 0);
  assert.match((await sluice("transaction list")).stdout, /^idle\tOngoing/);
});

test("after a cluster reset, an idempotent producer can continue its sequence in the recreated topic", async (client) => {
  for (const baseSequence of [0, 1]) {
    await createTopic(client, "orders");
    const records = batch(["a"], { producerId: 7, producerEpoch: 0, baseSequence });
    assert.equal(await produceTo(client, { topic: "orders" }, records), 0);
    await reset();
  }
});

test("after cluster reset, a subject accepts a schema incompatible with its former one, and old schema ids still resolve", async (client) => {
  const ask = (request: { id?: number; text?: string }) =>
    client.send(findSchema, 0, {
      subject: "orders-value",
      id: request.id ?? -1,
      schemaType: request.text === undefined ? "" : "AVRO",
      schema: new TextEncoder().encode(request.text ?? ""),
    });
  const old = await ask({ text: '"string"' });
  await reset();
  await assertEmpty();
  assert.equal((await ask({})).registryCode, 40401);
  const incompatible = await ask({ text: '"int"' });
  assert.equal(incompatible.registryCode, 0);
  assert.notEqual(incompatible.id, old.id);
  assert.equal(new TextDecoder().decode((await ask({ id: old.id })).schema), '"string"');
});

test("cluster reset deletes nothing without --yes or with --dry-run", async (client) => {
  await reset();
  await createTopic(client, "kept");
  assert.match((await run("cluster reset")).stderr, /add --yes to reset the cluster, which deletes 1 topic/);
  assert.match((await sluice("cluster reset --dry-run")).stdout, /^delete\ttopic\tkept/);
  assert.deepEqual(await topics(), ["kept"]);
});
