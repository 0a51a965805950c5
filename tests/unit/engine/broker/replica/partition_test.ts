/** How a leader moves the high watermark and wishes for ISRs, and how roles change (KIP-497, KIP-903, KIP-966). */

import assert from "node:assert/strict";
import type { Partition } from "../../../../../src/engine/broker/replica/partition.ts";
import { nodeId } from "../../../../../src/common/core/ids.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { appendTo, fetchFrom, replicaOn, stateOf } from "../../../../harness/replica.ts";
import { batchOf } from "../../../../harness/log_world.ts";

/** The ids of the ISR that a leader wants, as "1,2"; null when it wants no other. */
function wishOf(partition: Partition): string | null {
  const proposal = partition.proposeIsr(7);
  return proposal === null ? null : proposal.members.map(({ brokerId }) => brokerId).join();
}

Deno.test("a sole replica advances the high watermark on its own", async () => {
  const only = await replicaOn(1, stateOf({ replicas: [1] }));
  appendTo(only, 3);
  assert.equal(only.partition.highWatermark, 3);
  assert.equal(only.partition.leading, null);
});

Deno.test("the high watermark advances only to the lowest offset that all replicas in the ISR have fetched", async () => {
  const leader = await replicaOn(1, stateOf());
  appendTo(leader, 5);
  const all = leader.partition.replicated(5);
  assert.equal(leader.partition.highWatermark, 0);
  fetchFrom(leader, 2, 5);
  assert.equal(leader.partition.highWatermark, 0);
  fetchFrom(leader, 3, 4);
  assert.equal(leader.partition.highWatermark, 4);
  fetchFrom(leader, 3, 5);
  assert.equal(leader.partition.highWatermark, 5);
  assert.equal(await all, true);
});

Deno.test("a follower that is far behind and not in sync does not hold the high watermark back", async () => {
  const leader = await replicaOn(1, stateOf({ isr: [1, 2] }));
  appendTo(leader, 5);
  fetchFrom(leader, 3, 1);
  fetchFrom(leader, 2, 5);
  assert.equal(leader.partition.highWatermark, 5);
});

Deno.test("a replica proposed for the ISR holds back the high watermark before the controller has confirmed it (KIP-497)", async () => {
  const leader = await replicaOn(1, stateOf({ isr: [1, 2] }));
  fetchFrom(leader, 2, 0);
  fetchFrom(leader, 3, 0);
  assert.equal(leader.wishes, 1);
  assert.equal(wishOf(leader.partition), "1,2,3");
  leader.time.advance(60_000);
  appendTo(leader, 2);
  fetchFrom(leader, 2, 2);
  assert.equal(leader.partition.highWatermark, 0, "replica 3 may be elected already");
  leader.partition.withdrawIsr();
  leader.time.advance(60_000);
  leader.partition.checkIsr();
  assert.equal(leader.partition.highWatermark, 2, "surely it was not added, and it is far behind");
});

Deno.test("a replica proposed for removal from the ISR holds back the high watermark until the controller confirms (KIP-497)", async () => {
  const leader = await replicaOn(1, stateOf());
  appendTo(leader, 2);
  fetchFrom(leader, 2, 2);
  leader.time.advance(1_001);
  fetchFrom(leader, 2, 2);
  leader.partition.checkIsr();
  assert.equal(leader.wishes, 1);
  assert.equal(wishOf(leader.partition), "1,2");
  assert.equal(leader.partition.highWatermark, 0);
  leader.partition.update(stateOf({ isr: [1, 2], partitionEpoch: 1 }));
  assert.equal(leader.partition.highWatermark, 2);
});

Deno.test("only one ISR change is proposed at a time", async () => {
  const leader = await replicaOn(1, stateOf({ isr: [1] }));
  fetchFrom(leader, 2, 0);
  assert.equal(wishOf(leader.partition), "1,2");
  fetchFrom(leader, 3, 0);
  assert.equal(leader.wishes, 1);
  assert.equal(wishOf(leader.partition), null);
  leader.partition.update(stateOf({ isr: [1, 2], partitionEpoch: 1 }));
  assert.equal(wishOf(leader.partition), "1,2,3");
});

Deno.test("a replica that is fenced, or is behind the start of the leader's epoch, does not join the ISR", async () => {
  const leader = await replicaOn(1, stateOf({ isr: [1] }));
  appendTo(leader, 4);
  leader.partition.update(stateOf({ isr: [1], leaderEpoch: 2, partitionEpoch: 1 }));
  leader.log.highWatermark = 4;
  fetchFrom(leader, 2, 3);
  assert.equal(leader.wishes, 0);
  leader.ineligible.add(2);
  fetchFrom(leader, 2, 4);
  assert.equal(leader.wishes, 0);
  leader.ineligible.delete(2);
  fetchFrom(leader, 2, 4);
  assert.equal(wishOf(leader.partition), "1,2");
});

Deno.test("a replica that lost the end of its log in a crash is not proposed for the ISR until it has caught up again", async () => {
  const leader = await replicaOn(1, stateOf({ isr: [1, 3] }));
  appendTo(leader, 4);
  leader.partition.update(stateOf({ isr: [1, 3], leaderEpoch: 2, partitionEpoch: 1 }));
  leader.ineligible.add(2);
  fetchFrom(leader, 2, 4);
  leader.ineligible.delete(2);
  fetchFrom(leader, 2, 1);
  assert.equal(wishOf(leader.partition), null, "more may be committed than this leader knows of");
  fetchFrom(leader, 2, 4);
  assert.equal(wishOf(leader.partition), "1,2,3");
});

Deno.test("the high watermark does not advance with too few in-sync replicas (KIP-966)", async () => {
  const leader = await replicaOn(1, stateOf({ isr: [1] }), { minInSyncReplicas: 2 });
  appendTo(leader, 2);
  assert.equal(leader.partition.hasEnoughInSync, false);
  assert.equal(leader.partition.highWatermark, 0);
  fetchFrom(leader, 2, 2);
  leader.partition.update(stateOf({ isr: [1, 2], partitionEpoch: 1 }));
  assert.equal(leader.partition.hasEnoughInSync, true);
  assert.equal(leader.partition.highWatermark, 2);
});

Deno.test("below min.insync.replicas, a follower rejoins the ISR only at the log end, not at the high watermark (seed 730653)", async () => {
  const leader = await replicaOn(1, stateOf({ replicas: [1, 2] }), { minInSyncReplicas: 2 });
  fetchFrom(leader, 2, 0);
  appendTo(leader, 2);
  leader.time.advance(1_001);
  assert.equal(wishOf(leader.partition), "1");
  leader.partition.update(stateOf({ replicas: [1, 2], isr: [1], partitionEpoch: 1 }));
  assert.equal(wishOf(leader.partition), null, "it has all that is committed, and not all there is");
  fetchFrom(leader, 2, 2);
  assert.equal(wishOf(leader.partition), "1,2");
});

Deno.test("min.insync.replicas is capped at the number of replicas", async () => {
  const leader = await replicaOn(1, stateOf({ replicas: [1, 2], isr: [1, 2] }), { minInSyncReplicas: 5 });
  assert.equal(leader.partition.hasEnoughInSync, true);
  const only = await replicaOn(1, stateOf({ replicas: [1] }), { minInSyncReplicas: 2 });
  appendTo(only, 1);
  assert.equal(only.partition.highWatermark, 1);
});

Deno.test("a follower of a busy leader stays in the ISR if each fetch reaches the leader's log end offset as of the previous fetch", async () => {
  const leader = await replicaOn(1, stateOf());
  for (let round = 0; round < 5; round++) {
    appendTo(leader, 1);
    fetchFrom(leader, 2, round);
    fetchFrom(leader, 3, 0);
    leader.time.advance(400);
  }
  leader.partition.checkIsr();
  assert.equal(wishOf(leader.partition), "1,2");
});

Deno.test("an idle follower that keeps fetching stays in the ISR, and has the full replica.lag.time.max.ms once records arrive", async () => {
  const leader = await replicaOn(1, stateOf());
  for (const follower of [2, 3]) fetchFrom(leader, follower, 0);
  leader.time.advance(100_000);
  leader.partition.checkIsr();
  // Both fetch without naming the partition, which has not changed.
  for (const follower of [2, 3]) leader.heard.set(follower, leader.time.clock.monotonicMs());
  appendTo(leader, 1);
  leader.time.advance(900);
  leader.partition.checkIsr();
  assert.equal(leader.wishes, 0);
  leader.time.advance(200);
  leader.partition.checkIsr();
  assert.equal(leader.wishes, 1);
});

Deno.test("an idle follower that stopped fetching long ago leaves the ISR as soon as records arrive", async () => {
  const leader = await replicaOn(1, stateOf());
  for (const follower of [2, 3]) fetchFrom(leader, follower, 0);
  leader.time.advance(100_000);
  leader.heard.set(2, leader.time.clock.monotonicMs());
  leader.partition.checkIsr();
  assert.equal(leader.wishes, 0, "what there is it has");
  appendTo(leader, 1);
  assert.equal(wishOf(leader.partition), "1,2");
});

Deno.test("a follower fetch with a stale broker epoch gets NOT_LEADER_OR_FOLLOWER (KIP-903)", async () => {
  const leader = await replicaOn(1, stateOf());
  assert.equal(fetchFrom(leader, 2, 0, 20), ErrorCode.NONE);
  assert.equal(fetchFrom(leader, 2, 0, 10), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(fetchFrom(leader, 4, 0), ErrorCode.UNKNOWN_LEADER_EPOCH, "it is no replica");
  leader.brokerEpochs.set(3, 30);
  assert.equal(fetchFrom(leader, 3, 0, 29), ErrorCode.NOT_LEADER_OR_FOLLOWER, "it is registered anew since");
  assert.equal(fetchFrom(leader, 3, 0, 30), ErrorCode.NONE);
});

Deno.test("a new leader epoch discards the followers' recorded fetch positions, even if the leader is the same broker", async () => {
  const leader = await replicaOn(1, stateOf());
  appendTo(leader, 3);
  for (const follower of [2, 3]) fetchFrom(leader, follower, 3);
  // Epoch 2 had another leader, for which they may have cut their logs; this broker has not heard of it.
  leader.partition.update(stateOf({ leaderEpoch: 3, partitionEpoch: 2 }));
  appendTo(leader, 1);
  fetchFrom(leader, 2, 4);
  assert.equal(leader.partition.highWatermark, 3);
  fetchFrom(leader, 3, 1);
  assert.equal(leader.partition.highWatermark, 3, "it never moves back");
  fetchFrom(leader, 3, 4);
  assert.equal(leader.partition.highWatermark, 4);
});

Deno.test("appends that wait for replicas fail when the leadership is lost", async () => {
  const leader = await replicaOn(1, stateOf());
  appendTo(leader, 1);
  const waiting = leader.partition.replicated(1);
  leader.partition.update(stateOf({ leader: 2, leaderEpoch: 2, partitionEpoch: 1 }));
  assert.equal(await waiting, false);
  assert.equal(await leader.partition.replicated(1), false);
});

Deno.test("appends that wait for a flush succeed if the log is moved to another disk meanwhile", async () => {
  const config = { flushMessages: 1 };
  const { partition, log } = await replicaOn(1, stateOf({ replicas: [1, 2] }), { config });
  const flushed = Promise.withResolvers<boolean>();
  log.flushedTo = () => flushed.promise;
  partition.append(batchOf(["v"]));
  const [replicated, durable] = [partition.replicated(1), partition.flushed(1)];
  const { log: copy } = await replicaOn(1, stateOf({ replicas: [1] }), { config });
  copy.append(batchOf(["v"]), { leaderEpoch: 1 });
  copy.takePlaceOf(log);
  partition.useLog(copy);
  // The old log is given up before its slow disk has answered.
  flushed.resolve(false);
  assert.equal(await durable, true);
  partition.onFollowerFetch({ replicaId: nodeId(2), brokerEpoch: -1, fetchOffset: 1, logStartOffset: 0 });
  assert.equal(await replicated, true);
});

Deno.test("a partition state update with an older partition epoch does not change the ISR", async () => {
  const leader = await replicaOn(1, stateOf({ isr: [1] }));
  leader.partition.update(stateOf({ isr: [1, 2], partitionEpoch: 5 }));
  leader.partition.update(stateOf({ isr: [1], partitionEpoch: 4 }));
  assert.deepEqual(leader.partition.state.isr, [1, 2]);
});

Deno.test("the response to an ISR proposal is ignored once newer metadata has arrived", async () => {
  const leader = await replicaOn(1, stateOf({ isr: [1] }));
  fetchFrom(leader, 2, 0);
  const proposal = leader.partition.proposeIsr(7)!;
  assert.equal(leader.partition.isCurrent(proposal), true);
  leader.partition.update(stateOf({ isr: [1], partitionEpoch: 1 }));
  assert.equal(leader.partition.isCurrent(proposal), false);
});

Deno.test("a leader in the RECOVERING state proposes an AlterPartition to report its recovery (KIP-704)", async () => {
  const leader = await replicaOn(1, stateOf({ isr: [1], leaderRecoveryState: 1 }));
  assert.equal(leader.wishes, 1);
  assert.equal(wishOf(leader.partition), "1");
  const only = await replicaOn(1, stateOf({ replicas: [1], leaderRecoveryState: 1 }));
  assert.equal(wishOf(only.partition), "1");
});

Deno.test("a replica elected while its log is being truncated becomes leader only after the truncation has finished", async () => {
  const replica = await replicaOn(2, stateOf());
  const done = Promise.withResolvers<void>();
  const cut = replica.partition.role.cut(() => done.promise);
  replica.partition.update(stateOf({ leader: 2, leaderEpoch: 2, partitionEpoch: 1, isr: [2, 3] }));
  assert.equal(replica.partition.isLeader, false);
  done.resolve();
  await cut;
  assert.equal(replica.partition.isLeader, true);
  assert.equal(replica.lateRoles, 1);
  assert.equal(replica.log.epochs.latestEpoch, 2);
});

Deno.test("a leader's epoch starts at its log end offset, before anything is written in it", async () => {
  const leader = await replicaOn(1, stateOf({ isr: [1] }));
  appendTo(leader, 2);
  leader.partition.update(stateOf({ isr: [1], leaderEpoch: 4, partitionEpoch: 1 }));
  assert.deepEqual(leader.log.epochs.entries, [{ epoch: 1, startOffset: 0 }, { epoch: 4, startOffset: 2 }]);
  assert.deepEqual(leader.partition.endOfEpoch(1), { epoch: 1, endOffset: 2 });
  assert.deepEqual(leader.partition.endOfEpoch(4), { epoch: 4, endOffset: 2 });
});

Deno.test("a follower's high watermark never exceeds its log end offset, and is not lowered by a leader's response", async () => {
  const follower = await replicaOn(2, stateOf());
  const batch = batchOf(["a"], { partitionLeaderEpoch: 1 });
  assert.equal(follower.log.appendAsFollower(batch).error, null);
  follower.partition.onLeaderHighWatermark(9);
  assert.equal(follower.partition.highWatermark, 1);
  follower.partition.onLeaderHighWatermark(0);
  assert.equal(follower.partition.highWatermark, 1);
});

Deno.test("DeleteRecords completes when every live replica has deleted the records (KIP-107)", async () => {
  const leader = await replicaOn(1, stateOf());
  appendTo(leader, 4);
  const fetched = (id: number, logStartOffset: number) =>
    leader.partition.onFollowerFetch({
      replicaId: nodeId(id),
      brokerEpoch: -1,
      fetchOffset: 4,
      logStartOffset,
    });
  for (const id of [2, 3]) fetched(id, 0);
  leader.partition.raiseLogStart(3);
  const deleted = leader.partition.deleted(3);
  assert.equal(leader.partition.lowWatermark, 0);
  fetched(2, 3);
  assert.equal(leader.partition.lowWatermark, 0);
  // Who is about to stop is still in sync, and may lead next.
  leader.ineligible.add(3);
  leader.partition.checkIsr();
  assert.equal(leader.partition.lowWatermark, 0);
  leader.fenced.add(3);
  leader.partition.checkIsr();
  assert.equal(leader.partition.lowWatermark, 3);
  // The replica that is away learns of the deletion from the metadata.
  assert.notEqual(leader.partition.deleted(3), true);
  const { logStart, partitionEpoch } = leader.partition.proposeIsr(1)!;
  assert.ok(logStart?.offset === 3);
  leader.partition.update({ ...leader.partition.state, partitionEpoch: partitionEpoch + 1, logStart });
  assert.equal(await deleted, true);
  assert.equal(leader.partition.proposeIsr(1), null);
  assert.equal(leader.partition.deleted(2), true);
});

Deno.test("a follower's idle fetch session is notified when the leader pauses the partition for a repair", async () => {
  const { partition } = await replicaOn(1, stateOf());
  let isTold = false;
  partition.fetches.replicas.add({
    isWaiting: false,
    onReadable() {},
    onMoved() {},
    finish: () => isTold = true,
  });
  await partition.role.pause(() => Promise.resolve());
  assert.ok(isTold);
});

Deno.test("a replica outside the ISR holds back the high watermark only while it has recently been caught up", async () => {
  const leader = await replicaOn(1, stateOf({ isr: [1, 2] }));
  appendTo(leader, 2);
  fetchFrom(leader, 3, 0);
  assert.equal(leader.partition.isWaitedFor(nodeId(3)), false);
  fetchFrom(leader, 3, 2);
  appendTo(leader, 1);
  fetchFrom(leader, 2, 3);
  assert.equal(leader.partition.highWatermark, 2);
  assert.equal(leader.partition.isWaitedFor(nodeId(3)), true);
  leader.time.advance(1_001);
  assert.equal(leader.partition.isWaitedFor(nodeId(3)), false);
  leader.partition.checkIsr();
  assert.equal(leader.partition.highWatermark, 3);
});

Deno.test("metadata that repeats the current partition state leaves a pending ISR proposal pending", async () => {
  const leader = await replicaOn(1, stateOf({ isr: [1] }));
  fetchFrom(leader, 2, 0);
  assert.equal(wishOf(leader.partition), "1,2");
  // The controller's answer comes first, another follower has caught up, and then the metadata come.
  leader.partition.update(stateOf({ isr: [1, 2], partitionEpoch: 1 }));
  fetchFrom(leader, 3, 0);
  assert.equal(wishOf(leader.partition), "1,2,3");
  leader.partition.update(stateOf({ isr: [1, 2], partitionEpoch: 1 }));
  leader.time.advance(60_000);
  appendTo(leader, 1);
  fetchFrom(leader, 2, 1);
  assert.equal(leader.partition.highWatermark, 0, "replica 3 may be in the ISR by now");
});

Deno.test("a replica that has left the ISR does not hold back the high watermark, even if recently caught up", async () => {
  const leader = await replicaOn(1, stateOf());
  for (const follower of [2, 3]) fetchFrom(leader, follower, 0);
  leader.heard.set(3, leader.time.clock.monotonicMs());
  appendTo(leader, 2);
  // Broker 3 stops, and is back at once.
  leader.partition.update(stateOf({ isr: [1, 2], partitionEpoch: 1 }));
  fetchFrom(leader, 3, 1);
  fetchFrom(leader, 2, 2);
  assert.equal(leader.partition.highWatermark, 2);
  assert.equal(leader.partition.isWaitedFor(nodeId(3)), false);
});

Deno.test("a replica outside the ISR that missed appends while it was down does not hold back the high watermark", async () => {
  const leader = await replicaOn(1, stateOf());
  for (const follower of [2, 3]) fetchFrom(leader, follower, 0);
  leader.heard.set(3, leader.time.clock.monotonicMs());
  // Broker 3 had everything when it ended; then records come, and it is back before the lag time is over.
  leader.partition.update(stateOf({ isr: [1, 2], partitionEpoch: 1 }));
  appendTo(leader, 2);
  assert.equal(leader.partition.isWaitedFor(nodeId(3)), false);
  fetchFrom(leader, 3, 1);
  fetchFrom(leader, 2, 2);
  assert.equal(leader.partition.highWatermark, 2);
});

Deno.test("a former leader does not report its local start as the start of a tiered partition (seed 6200211)", async () => {
  const tier = { retentionMs: -1, retentionBytes: -1, copyLagMs: 0, copyLagBytes: 0 };
  for (const [config, told] of [[{ tier }, -1], [{}, 5]] as const) {
    const replica = await replicaOn(1, stateOf({ replicas: [1] }), { config });
    appendTo(replica, 9);
    replica.partition.raiseLogStart(5);
    assert.equal(replica.partition.reportedStartOffset, 5);
    replica.partition.update(stateOf({ replicas: [1], leader: -1, leaderEpoch: 2, partitionEpoch: 1 }));
    assert.equal(replica.partition.reportedStartOffset, told);
  }
});

Deno.test("a newly started replica counts as catching up from the time its partition has a leader until it first joins the ISR", async () => {
  const { partition } = await replicaOn(2, stateOf({ leader: -1, isr: [] }));
  const seen = [partition.isCatchingUp];
  for (const [partitionEpoch, isr] of [[1], [1, 2], [1]].entries()) {
    partition.update(stateOf({ isr, partitionEpoch }));
    seen.push(partition.isCatchingUp);
  }
  assert.deepEqual(seen, [false, true, false, false]);
});
