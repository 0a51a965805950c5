/** An injected error leaves the state that the real one implies, and never replaces a real refusal. */

import assert from "node:assert/strict";
import { endTxn } from "../../../src/common/protocol/messages/26_end_txn.ts";
import { initProducerId } from "../../../src/common/protocol/messages/22_init_producer_id.ts";
import { batch } from "../../harness/batches.ts";
import { becomes } from "../../harness/eventually.ts";
import { GroupMember } from "../../harness/group_member.ts";
import { openTransaction, takeId } from "../../harness/open_transaction.ts";
import { createTopic, produceTo, topicWith, tryFetch, tryProduce } from "../../harness/requests.ts";
import { ACCEPT, newQueue, send, ShareMember } from "../../harness/share_member.ts";
import { LONG_SESSION } from "../diagnostics/logged_broker.ts";
import { errorName, testBroker } from "./test_broker.ts";

const { shared, test, fault, hits, run, sluice, describe } = testBroker();

for (
  const [error, recovery] of [
    ["PRODUCER_FENCED", "PRODUCER_FENCED"],
    ["INVALID_PRODUCER_EPOCH", "PRODUCER_FENCED"],
    ["INVALID_PRODUCER_ID_MAPPING", "NONE"],
    ["INVALID_TXN_STATE", "NONE"],
  ] as const
) {
  test(`an injected ${error} aborts the transaction, and the producer's recovery gets ${recovery}`, async (client) => {
    const topic = await topicWith(client);
    const producer = {
      transactionalId: error,
      ...await openTransaction(client, topic, { transactionalId: error }),
    };
    await fault(`end-txn --error ${error} --count 1`);
    assert.equal(errorName(await client.send(endTxn, 4, { ...producer, committed: true })), error);
    await produceTo(client, { topic }, batch(["later"]));
    await becomes(async () => (await sluice(`consume ${topic} --exit --committed`)).stdout, "later\n");
    assert.equal(
      errorName(await client.send(initProducerId, 4, { ...producer, transactionTimeoutMs: 60_000 })),
      recovery,
    );
  });
}

test("after an injected INVALID_PRODUCER_ID_MAPPING, the producer's abort gets that error too, and no fence", async (client) => {
  const [transactionalId, error] = ["expiring", "INVALID_PRODUCER_ID_MAPPING"];
  const producer = await openTransaction(client, await topicWith(client), { transactionalId });
  await fault(`end-txn --error ${error} --count 1`);
  for (const committed of [true, false]) {
    assert.equal(errorName(await client.send(endTxn, 4, { transactionalId, ...producer, committed })), error);
  }
});

for (const error of ["REBALANCE_IN_PROGRESS", "ILLEGAL_GENERATION"]) {
  test(`an injected ${error} starts a rebalance`, async () => {
    using member = await GroupMember.connect(shared.address, error);
    await member.enter(LONG_SESSION);
    await fault(`heartbeat --error ${error} --count 1`);
    assert.deepEqual([await member.beat(), await member.beat()], [error, "REBALANCE_IN_PROGRESS"]);
  });
}

test("an injected FENCED_INSTANCE_ID removes the static member", async () => {
  using member = await GroupMember.connect(shared.address, "static", { groupInstanceId: "web-1" });
  await member.enter(LONG_SESSION);
  await fault("heartbeat --error FENCED_INSTANCE_ID --count 1");
  assert.equal(await member.beat(), "FENCED_INSTANCE_ID");
  assert.deepEqual((await describe("static")).members, []);
});

test("an injected INVALID_RECORD_STATE releases the records, and UNKNOWN_MEMBER_ID removes the share member", async (client) => {
  const queue = await newQueue(client);
  const member = new ShareMember(client, queue);
  await member.join();
  await member.poll();
  await send(client, queue, 1);
  await member.take();
  await fault("share-acknowledge --error INVALID_RECORD_STATE --count 1");
  assert.equal(await member.acknowledge([[0, 0, ACCEPT]]), "INVALID_RECORD_STATE");
  assert.match(String(await member.take()), /#2$/);
  await fault("share-group-heartbeat --error UNKNOWN_MEMBER_ID --count 1");
  await member.heartbeat();
  assert.deepEqual((await describe(queue.groupId)).members, []);
});

test("a request that the broker refuses anyway gets its real error, and is no hit", async (client) => {
  const topic = "strict";
  await createTopic(client, topic, { configs: { "max.message.bytes": "200", "cleanup.policy": "compact" } });
  using member = await GroupMember.connect(shared.address, "zombies");
  await member.enter(LONG_SESSION);
  const zombie = await takeId(client, "zombie");
  await takeId(client, "zombie");
  for (const api of ["produce", "fetch", "heartbeat", "end-txn"]) {
    await fault(`${api} --error UNKNOWN_SERVER_ERROR`);
  }
  assert.deepEqual([
    errorName(await tryProduce(client, { topic }, batch([{ key: "k", value: "x".repeat(300) }]))),
    errorName(await tryProduce(client, { topic }, batch([{ value: "no key" }]))),
    errorName(await tryProduce(client, { topic, partition: 7 }, batch([{ key: "k", value: "x" }]))),
    errorName(await tryFetch(client, { topic }, 99)),
    await member.beat({ generationId: 99 }),
    await member.beat({ memberId: "stranger" }),
    errorName(await client.send(endTxn, 4, { ...zombie, transactionalId: "zombie", committed: true })),
  ], [
    "MESSAGE_TOO_LARGE",
    "INVALID_RECORD",
    "UNKNOWN_TOPIC_OR_PARTITION",
    "OFFSET_OUT_OF_RANGE",
    "ILLEGAL_GENERATION",
    "UNKNOWN_MEMBER_ID",
    "PRODUCER_FENCED",
  ]);
  assert.deepEqual(await hits(), [0, 0, 0, 0]);
});

test("a rule that can never match is refused, and so is an error that Kafka 4.4 does not return", async (client) => {
  const topic = await topicWith(client);
  for (
    const [rule, reason] of [
      ["produce --topic orders* --lose-response", /topic/],
      [`produce --topic ${topic} --partition 1 --lose-response`, /has no partition 1/],
      ["produce --topic __consumer_offsets --lose-response", /never match/],
      ["find-coordinator --group a --transactional-id b --lose-response", /never match/],
      ["find-coordinator --group a --error TRANSACTIONAL_ID_AUTHORIZATION_FAILED", /never match/],
      ["heartbeat --error COORDINATOR_LOAD_IN_PROGRESS", /cannot return/],
      ["offset-commit --error REQUEST_TIMED_OUT", /cannot return/],
    ] as const
  ) assert.match((await run(`fault add ${rule}`)).stderr, reason);
  assert.deepEqual(await hits(), []);
});
