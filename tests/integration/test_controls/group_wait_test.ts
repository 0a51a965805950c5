/** `sluice group wait` returns only when its conditions hold, and otherwise says which one does not. */

import assert from "node:assert/strict";
import { encodeAssignment } from "../../../src/client/group/consumer_protocol.ts";
import { GroupAdmin } from "../../../src/client/group/group_admin.ts";
import { batch } from "../../harness/batches.ts";
import { clientOf } from "../../harness/client.ts";
import { GroupMember, subscriptionTo } from "../../harness/group_member.ts";
import { commitTransaction, openTransaction } from "../../harness/open_transaction.ts";
import { createTopic, freshTopic, produceTo, topicWith } from "../../harness/requests.ts";
import { ACCEPT, newQueue, send, ShareMember } from "../../harness/share_member.ts";
import { LONG_SESSION } from "../diagnostics/logged_broker.ts";
import { testBroker } from "./test_broker.ts";

const { shared, test, json, run, sluice } = testBroker();

/** Asserts that a wait times out for the given reason. A busy machine may need more time for the first check. */
async function assertUnmet(words: string, reason: RegExp): Promise<void> {
  for (let timeoutMs = 200;; timeoutMs *= 4) {
    const { code, stderr } = await run(`group wait ${words} --timeout ${timeoutMs}ms`);
    assert.equal(code, 1, stderr);
    if (!stderr.includes("the brokers did not respond") || timeoutMs > 10_000) {
      return assert.match(stderr, reason);
    }
  }
}

/** Joins as the only member, subscribed to a topic. Returns a function that assigns partitions to the member. */
async function join(member: GroupMember, topic: string) {
  await member.join({ ...LONG_SESSION, protocols: [{ name: "range", metadata: subscriptionTo(topic) }] });
  return (...partitions: number[]) =>
    member.trySync({
      assignments: [{
        memberId: member.memberId,
        assignment: encodeAssignment(new Map([[topic, partitions]])),
      }],
    });
}

test("group wait --members waits until the group exists, has that many members, is stable and has all partitions assigned", async (client) => {
  const topic = freshTopic();
  await createTopic(client, topic, { partitions: 2 });
  using member = await GroupMember.connect(shared.address, "members");
  await assertUnmet("members --members 1", /waiting for group "members": there is no such group/);
  assert.equal((await json("group wait members --members 0")).state, "Dead");
  const waiting = json("group wait members --members 1");
  let assign = await join(member, topic);
  await assertUnmet("members --members 2", /it has 1 member \(wire-test\), not 2/);
  await assertUnmet("members", /its state is CompletingRebalance/);
  await assign(0);
  await assertUnmet("members --members 1", new RegExp(`no member is assigned ${topic}-1`));
  assign = await join(member, topic);
  await assign(0, 1);
  assert.deepEqual(await waiting, { groupId: "members", state: "Stable", members: 1, lag: null });
});

test("group wait --lag does not treat a partition without a committed offset as having a lag of 0", async (client) => {
  const topic = freshTopic();
  await createTopic(client, topic, { partitions: 2 });
  for (const partition of [0, 1]) await produceTo(client, { topic, partition }, batch(["a", "b"]));
  await sluice(`group reset lagging --topic ${topic}:0 --to end`);
  await assertUnmet(
    "lagging --lag 0",
    new RegExp(`no committed offset for ${topic}-1, so its lag is unknown`),
  );
  await sluice(`group reset lagging --topic ${topic}:1 --to 1`);
  await assertUnmet("lagging --lag 0", new RegExp(`its lag is 1 \\(${topic}-1\\), which is above 0`));
  assert.equal((await json("group wait lagging --lag 5")).lag, 1);
});

test("group wait --lag does not trust a committed offset beyond the end of the partition", async (client) => {
  const topic = freshTopic();
  await createTopic(client, topic);
  await produceTo(client, { topic }, batch(["a"]));
  using cluster = clientOf([shared.address]);
  await new GroupAdmin(cluster, "ahead").commit([{ topic, partition: 0, offset: 3 }]);
  await assertUnmet("ahead --lag 0", new RegExp(`its committed offset is beyond the end of ${topic}-0`));
});

test("group wait --lag covers the topics of --topic, and those that a member subscribes to", async (client) => {
  const [read, unread] = [freshTopic(), freshTopic()];
  for (const topic of [read, unread]) {
    await createTopic(client, topic);
    await produceTo(client, { topic }, batch(["a"]));
  }
  await sluice(`group reset two --topic ${read} --to end`);
  assert.equal((await json(`group wait two --topic ${read}`)).lag, 0);
  const uncommitted = new RegExp(`no committed offset for ${unread}-0`);
  await assertUnmet(`two --lag 0 --topic ${read} --topic ${unread}`, uncommitted);
  await assertUnmet("two --topic misspelled", /topic "misspelled" does not exist/);
  using member = await GroupMember.connect(shared.address, "two");
  const assign = await join(member, unread);
  await assertUnmet("two --lag 0", /the subscriptions of its members are unknown/);
  await assign();
  await assertUnmet("two --lag 0", uncommitted);
});

test("group wait --lag 0 counts the records of a transaction as lag, but not its commit marker", async (client) => {
  const topic = await topicWith(client);
  await sluice(`group reset markers --topic ${topic} --to start`);
  const producer = await openTransaction(client, topic, { transactionalId: "markers" });
  await assertUnmet("markers --lag 0", /its lag is 1/);
  await commitTransaction(client, "markers", producer);
  await assertUnmet("markers --lag 0", /its lag is [12]/);
  await sluice(`group reset markers --topic ${topic} --to 1`);
  assert.equal((await json("group wait markers --lag 0")).lag, 0);
});

test("group wait --lag 0 waits until a share group has fetched and acknowledged all records", async (client) => {
  const queue = await newQueue(client);
  await send(client, queue, 2);
  const member = new ShareMember(client, queue);
  await member.join();
  await assertUnmet(`${queue.groupId} --lag 0`, /lag is/);
  await member.take();
  await assertUnmet(`${queue.groupId} --lag 0`, /its lag is 2/);
  await member.acknowledge([[0, 1, ACCEPT]]);
  assert.equal((await json(`group wait ${queue.groupId} --lag 0 --members 1`)).lag, 0);
});
