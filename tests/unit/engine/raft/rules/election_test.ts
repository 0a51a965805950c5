import assert from "node:assert/strict";
import { leaderEpoch, nodeId, offset } from "../../../../../src/common/core/ids.ts";
import type { Effect } from "../../../../../src/engine/raft/step.ts";
import { beginQuorumEpoch, fetchRequest, key, logOf, replyTo, TestReplica, voteRequest } from "../replica.ts";

const PRE = { preVote: true } as const;

function granted(replica: TestReplica, request: ReturnType<typeof voteRequest>): boolean {
  const reply = replica.request(request);
  assert.equal(reply?.type, "vote");
  return reply.type === "vote" && reply.voteGranted;
}

function indexOf(effects: readonly Effect[], type: Effect["type"]): number {
  return effects.findIndex((effect) => effect.type === type);
}

Deno.test("raft election: a voter persists its vote before sending the Vote response (Raft section 5.1)", () => {
  const replica = new TestReplica();
  replica.start();
  const effects = replica.step({ type: "request", token: 7, request: voteRequest(2, 1) });
  assert.deepEqual(replica.last("persist")?.state, {
    leaderId: nodeId(-1),
    leaderEpoch: leaderEpoch(1),
    votedKey: key(2),
  });
  assert.ok(indexOf(effects, "persist") >= 0 && indexOf(effects, "persist") < indexOf(effects, "reply"));
  const reply = replyTo(effects, 7);
  assert.ok(reply?.type === "vote" && reply.voteGranted);
});

Deno.test("raft election: a voter grants its vote to only one candidate per epoch, also when asked again (Raft section 5.2)", () => {
  const replica = new TestReplica();
  replica.start();
  assert.equal(granted(replica, voteRequest(2, 1)), true);
  assert.equal(granted(replica, voteRequest(3, 1)), false);
  assert.equal(granted(replica, voteRequest(2, 1)), true);
  assert.equal(granted(replica, voteRequest(3, 2)), true);
});

Deno.test("raft election: after a restart, a voter grants its vote in that epoch only to the candidate it had voted for (Raft section 5.2)", () => {
  const replica = new TestReplica({ saved: { leaderEpoch: leaderEpoch(1), votedKey: key(2) } });
  replica.start();
  assert.equal(granted(replica, voteRequest(3, 1)), false);
  assert.equal(granted(replica, voteRequest(2, 1)), true);
});

Deno.test("raft election: after a vote, the same node id with another directory id gets no vote in that epoch (KIP-853)", () => {
  const replica = new TestReplica({ saved: { leaderEpoch: leaderEpoch(1), votedKey: key(2) } });
  replica.start();
  assert.equal(granted(replica, voteRequest(2, 1, { replicaKey: key(2, 9) })), false);
});

Deno.test("raft election: a vote request for a different directory id of this node is refused (KIP-853)", () => {
  const replica = new TestReplica();
  replica.start();
  const reply = replica.request(voteRequest(2, 1, { voterKey: key(1, 9) }));
  assert.ok(reply?.type === "vote" && !reply.voteGranted);
  assert.equal(reply.errorCode, 125);
  assert.equal(replica.raft.leaderEpoch, 0);
});

Deno.test("raft election: a vote or pre-vote is refused if the candidate's log is behind the voter's log (Raft section 5.4.1)", () => {
  const behind = { lastOffsetEpoch: leaderEpoch(2), lastOffset: offset(2) };
  const even = { lastOffsetEpoch: leaderEpoch(2), lastOffset: offset(3) };
  for (const preVote of [false, true]) {
    const replica = new TestReplica({ log: logOf([1, 2, 2]), saved: { leaderEpoch: leaderEpoch(2) } });
    replica.start();
    assert.equal(granted(replica, voteRequest(2, 3, { preVote, ...behind })), false);
    assert.equal(granted(replica, voteRequest(3, 3, { preVote, ...even })), true);
  }
});

Deno.test("raft election: a Vote with an older epoch gets FENCED_LEADER_EPOCH, and a newer epoch is adopted even if the vote is refused", () => {
  const replica = new TestReplica({ log: logOf([4]), saved: { leaderEpoch: leaderEpoch(5) } });
  replica.start();
  const old = replica.request(voteRequest(2, 4));
  assert.equal(old?.errorCode, 74);
  assert.equal(granted(replica, voteRequest(2, 9)), false);
  assert.equal(replica.raft.leaderEpoch, 9);
  assert.deepEqual(replica.last("persist")?.state.votedKey, null);
});

Deno.test("raft election: a follower refuses a vote request for an epoch whose leader it knows", () => {
  const replica = new TestReplica();
  replica.follow(2, 1);
  assert.equal(granted(replica, voteRequest(3, 1)), false);
});

Deno.test("raft election: a voter grants pre-votes to several candidates and persists nothing (KIP-996)", () => {
  const replica = new TestReplica();
  replica.start();
  replica.forget();
  assert.equal(granted(replica, voteRequest(2, 0, PRE)), true);
  assert.equal(granted(replica, voteRequest(3, 0, PRE)), true);
  assert.deepEqual(replica.all("persist"), []);
});

Deno.test("raft election: a follower refuses pre-votes only between a successful fetch from the leader and the fetch timeout (KIP-996)", () => {
  const replica = new TestReplica();
  replica.follow(2, 1);
  assert.equal(granted(replica, voteRequest(3, 1, PRE)), true);
  replica.answerFetch();
  assert.equal(granted(replica, voteRequest(3, 1, PRE)), false);
  replica.advance(2000);
  assert.equal(replica.raft.role, "prospective");
  assert.equal(granted(replica, voteRequest(3, 1, PRE)), true);
});

Deno.test("raft election: a leader refuses pre-votes of its epoch", () => {
  const replica = new TestReplica();
  replica.lead();
  assert.equal(granted(replica, voteRequest(3, 1, { preVote: true, lastOffset: offset(99) })), false);
});

Deno.test("raft election: after the election timeout a voter requests pre-votes in its epoch, then votes in the next (KIP-996)", () => {
  const replica = new TestReplica({ log: logOf([0]) });
  replica.start();
  replica.advance(999);
  assert.equal(replica.sent("vote"), undefined);
  replica.advance(1);
  assert.equal(replica.raft.role, "prospective");
  assert.deepEqual([replica.sent("vote", 2)?.request.preVote, replica.raft.leaderEpoch], [true, 0]);
  const effects = replica.answerVote(2, true);
  assert.equal(replica.raft.role, "candidate");
  assert.deepEqual([replica.sent("vote", 3)?.request.preVote, replica.raft.leaderEpoch], [false, 1]);
  assert.ok(indexOf(effects, "persist") < indexOf(effects, "send"));
  assert.deepEqual(replica.last("persist")?.state.votedKey, key(1));
  replica.answerVote(3, true);
  assert.equal(replica.raft.role, "leader");
});

Deno.test("raft election: a voter with an empty log stands only after all voters have granted its pre-vote", () => {
  const replica = new TestReplica();
  replica.start();
  replica.advance(1000);
  replica.answerVote(2, true);
  replica.advance(900);
  assert.equal(replica.raft.role, "prospective");
  replica.answerVote(3, true);
  assert.equal(replica.raft.role, "candidate");
});

Deno.test("raft election: the election timeout is extended by a random delay (Raft section 5.2)", () => {
  const replica = new TestReplica({ config: { random: (bound) => bound - 1 } });
  replica.start();
  assert.equal(replica.nextDeadlineMs <= replica.nowMs + 2000, true);
  replica.advance(1999);
  assert.equal(replica.raft.role, "unattached");
  replica.advance(1);
  assert.equal(replica.raft.role, "prospective");
});

Deno.test("raft election: a prospective candidate whose pre-votes are rejected becomes a follower of the known leader again (KIP-996)", () => {
  const replica = new TestReplica();
  replica.follow(2, 1);
  replica.advance(2000);
  assert.deepEqual([replica.raft.role, replica.raft.leaderId], ["prospective", 2]);
  replica.answerVote(2, false);
  replica.answerVote(3, false);
  assert.deepEqual([replica.raft.role, replica.raft.leaderId, replica.raft.leaderEpoch], ["follower", 2, 1]);
});

Deno.test("raft election: a defeated candidate waits, and then requests pre-votes again (KIP-595)", () => {
  const replica = new TestReplica({ log: logOf([0]) });
  replica.start();
  replica.advance(1000);
  replica.answerVote(2, true);
  replica.answerVote(2, false);
  replica.answerVote(3, false);
  assert.equal(replica.raft.role, "candidate");
  assert.ok(replica.nextDeadlineMs > replica.nowMs && replica.nextDeadlineMs < replica.nowMs + 1000);
  replica.wait();
  assert.deepEqual([replica.raft.role, replica.raft.leaderEpoch], ["prospective", 1]);
});

Deno.test("raft election: a candidate that receives BeginQuorumEpoch for its epoch becomes a follower (Raft section 5.2)", () => {
  const replica = new TestReplica({ log: logOf([0]) });
  replica.start();
  replica.advance(1000);
  replica.answerVote(2, true);
  assert.equal(replica.raft.role, "candidate");
  replica.request(beginQuorumEpoch(3, 1));
  assert.deepEqual([replica.raft.role, replica.raft.leaderId], ["follower", 3]);
});

Deno.test("raft election: late pre-vote responses do not count as votes for a candidate", () => {
  const replica = new TestReplica({ voters: [1, 2, 3, 4, 5], log: logOf([0]) });
  replica.start();
  replica.advance(1000);
  const preVotes = [2, 3, 4].map((id) => replica.sent("vote", id)!);
  replica.answerVote(2, true);
  replica.answerVote(3, true);
  assert.equal(replica.raft.role, "candidate");
  for (const { requestId } of preVotes) {
    replica.step({
      type: "response",
      requestId,
      response: {
        type: "vote",
        errorCode: 0,
        leaderId: nodeId(-1),
        leaderEpoch: leaderEpoch(1),
        leaderEndpoints: [],
        voteGranted: true,
      },
    });
  }
  assert.equal(replica.raft.role, "candidate");
});

Deno.test("raft election: a vote request is repeated if the voter does not respond", () => {
  const replica = new TestReplica({ config: { requestTimeoutMs: 100, retryBackoffMs: 20 } });
  replica.start();
  replica.advance(1000);
  const first = replica.sent("vote", 2)!;
  replica.step({ type: "requestFailed", requestId: first.requestId });
  assert.equal(replica.sent("vote", 2), first);
  replica.advance(20);
  const second = replica.sent("vote", 2)!;
  assert.notEqual(second, first);
  replica.advance(100);
  assert.notEqual(replica.sent("vote", 2), second);
});

Deno.test("raft election: an observer never stands for election", () => {
  const replica = new TestReplica({ id: 4 });
  replica.start();
  replica.advance(60_000);
  assert.equal(replica.sent("vote"), undefined);
  assert.equal(replica.raft.role, "unattached");
});

Deno.test("raft election: a node whose directory id differs from its voter entry is an observer and requests no votes (KIP-853)", () => {
  const replica = new TestReplica({ config: { localKey: key(1, 2) } });
  replica.start();
  assert.equal(replica.raft.isVoter, false);
  replica.advance(60_000);
  assert.equal(replica.sent("vote"), undefined);
});

Deno.test("raft election: a restarted leader does not resume leadership of its old epoch, and must be elected in a new epoch", () => {
  const saved = { leaderEpoch: leaderEpoch(3), leaderId: nodeId(1), votedKey: key(1) };
  const replica = new TestReplica({ saved, log: logOf([3]) });
  replica.start();
  assert.deepEqual([replica.raft.role, replica.raft.leaderId], ["unattached", -1]);
  assert.equal(replica.request(fetchRequest(2, 3, [1, 3]))?.errorCode, 6);
  assert.equal(
    granted(replica, voteRequest(2, 3, { lastOffset: offset(9), lastOffsetEpoch: leaderEpoch(3) })),
    false,
  );
  replica.advance(1000);
  replica.answerVote(2, true);
  assert.equal(replica.raft.leaderEpoch, 4);
});

Deno.test("raft election: when two voters request pre-votes at the same time, the one with the higher id defers to the lower id", () => {
  const replica = new TestReplica({ id: 2, log: logOf([0]) });
  replica.start();
  replica.wait();
  assert.equal(replica.raft.role, "prospective");
  const ask = (from: number, preVote: boolean, epoch: number) =>
    granted(replica, { ...voteRequest(from, epoch, { preVote, lastOffset: offset(1) }), voterKey: key(2) });
  assert.equal(ask(1, true, 0), true);
  replica.answerVote(1, true);
  assert.equal(replica.raft.role, "prospective");
  // It stands itself when nothing comes of the other one.
  replica.advance(80);
  assert.equal(replica.raft.role, "candidate");

  const other = new TestReplica({ id: 2, log: logOf([0]) });
  other.start();
  other.wait();
  assert.equal(
    granted(other, { ...voteRequest(3, 0, { preVote: true, lastOffset: offset(1) }), voterKey: key(2) }),
    true,
  );
  other.answerVote(1, true);
  assert.equal(other.raft.role, "candidate");
});

Deno.test("raft election: a split vote is retried before the election timeout if the remaining voter refuses connections", () => {
  const replica = new TestReplica({ log: logOf([0]) });
  replica.start();
  replica.wait();
  replica.answerVote(2, true);
  assert.equal(replica.raft.role, "candidate");
  replica.step({ type: "requestFailed", requestId: replica.sent("vote", 3)!.requestId, refused: true });
  replica.answerVote(2, false);
  replica.advance(50);
  assert.equal(replica.raft.role, "prospective");
});

Deno.test("raft election: a voter that lost committed records votes only for the longest log, after hearing from all other voters", () => {
  const committed = { offset: offset(5), epoch: leaderEpoch(1), voters: 3 };
  const replica = new TestReplica({ log: logOf([], { committed }) });
  replica.start();
  const ask = (from: number, end: number) =>
    granted(replica, voteRequest(from, 2, { lastOffset: offset(end), lastOffsetEpoch: leaderEpoch(1) }));
  assert.equal(ask(2, 5), false, "node 3 may have a later commit");
  replica.request(fetchRequest(9, 2, [5, 1]));
  assert.equal(ask(2, 5), false, "an observer does not stand in for node 3");
  replica.request(fetchRequest(3, 2, [7, 1]));
  assert.equal(ask(2, 5), false, "node 3 has more");
  assert.equal(ask(3, 7), true);
});
