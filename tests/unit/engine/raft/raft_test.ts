import assert from "node:assert/strict";
import { InvariantError } from "../../../../src/common/core/assert.ts";
import { leaderEpoch, nodeId, offset } from "../../../../src/common/core/ids.ts";
import { fetchRequest, key, logOf, replyTo, TestReplica, voter, voteRequest } from "./replica.ts";

Deno.test("raft: a single voter becomes leader at startup, with one write of quorum-state (KIP-595)", () => {
  const replica = new TestReplica({ voters: [1] });
  replica.reportsAppends = false;
  const effects = replica.start();
  assert.deepEqual(effects.map(({ type }) => type), ["persist", "leaderChanged", "appendControl"]);
  assert.deepEqual(replica.last("persist")?.state, {
    leaderId: nodeId(1),
    leaderEpoch: leaderEpoch(1),
    votedKey: key(1),
  });
  assert.equal(replica.raft.isLeader, true);
});

Deno.test("raft: a single voter advances the high watermark only after the records are flushed", () => {
  const replica = new TestReplica({ voters: [1] });
  replica.reportsFlushes = false;
  replica.start();
  assert.deepEqual(replica.all("highWatermark"), []);
  replica.flush();
  assert.equal(replica.last("highWatermark")?.offset, 3);
  assert.equal(replica.last("leaderReady")?.leaderEpoch, 1);
  replica.propose(5);
  assert.deepEqual([replica.last("appendProposal")?.baseOffset, replica.raft.highWatermark], [3, 3]);
  replica.flush();
  assert.equal(replica.raft.highWatermark, 8);
});

Deno.test("raft: a restarted single voter becomes leader of the next epoch immediately, with no timer pending", () => {
  const saved = { leaderEpoch: leaderEpoch(7), leaderId: nodeId(1), votedKey: key(1) };
  const replica = new TestReplica({ voters: [1], saved, log: logOf([7, 7]) });
  replica.start();
  assert.deepEqual([replica.raft.role, replica.raft.leaderEpoch], ["leader", 8]);
  assert.equal(replica.raft.highWatermark > 2, true);
  assert.equal(replica.nextDeadlineMs, Infinity);
});

Deno.test("raft: a new leader appends only a LeaderChange record if the log already has the KRaftVersion and Voters records", () => {
  const kraftVersions = [{ offset: offset(1), version: 1 }];
  const voterSets = [{ offset: offset(2), voters: [voter(1)] }];
  const saved = { leaderEpoch: leaderEpoch(1) };
  const replica = new TestReplica({
    voters: [1],
    log: logOf([1, 1, 1], { voterSets, kraftVersions }),
    saved,
  });
  replica.start();
  assert.deepEqual(replica.last("appendControl")?.records.map(({ type }) => type), ["leaderChange"]);
});

Deno.test("raft: with only Kafka's bootstrap snapshot, the first leader appends the version and voters records (KIP-853)", () => {
  const latestSnapshot = { offset: offset(0), epoch: leaderEpoch(0) };
  const replica = new TestReplica({ voters: [1], log: logOf([], { latestSnapshot }) });
  replica.start();
  const types = replica.last("appendControl")?.records.map(({ type }) => type);
  assert.deepEqual(types, ["leaderChange", "kraftVersion", "voters"]);
});

Deno.test("raft: the leader of a static quorum (kraft.version 0) appends only a LeaderChange record", () => {
  const replica = new TestReplica({ voters: [1], config: { bootstrapKRaftVersion: 0 } });
  replica.start();
  assert.deepEqual(replica.last("appendControl")?.records.map(({ type }) => type), ["leaderChange"]);
});

Deno.test("raft: the state machine throws an InvariantError if it gets another input while an append result is outstanding", () => {
  const replica = new TestReplica({ voters: [1] });
  replica.reportsAppends = false;
  replica.start();
  assert.throws(() => replica.advance(1), InvariantError);
});

Deno.test("raft: an append result that was not requested or has the wrong end offset throws an InvariantError", () => {
  const replica = new TestReplica({ voters: [1] });
  replica.start();
  assert.throws(() => replica.step({ type: "appended", endOffset: offset(9) }), InvariantError);
  const other = new TestReplica({ voters: [1] });
  other.reportsAppends = false;
  other.start();
  assert.throws(() => other.step({ type: "appended", endOffset: offset(9) }), InvariantError);
});

Deno.test("raft: a clock input that moves backwards fails an assertion", () => {
  const replica = new TestReplica();
  replica.start();
  assert.throws(() => replica.advance(-1), InvariantError);
});

Deno.test("raft: a leader that shuts down sends EndQuorumEpoch with the most up-to-date voter as first preferred successor (KIP-595)", () => {
  const replica = new TestReplica();
  replica.lead();
  replica.request(fetchRequest(2, 1, [0, 0]));
  replica.request(fetchRequest(3, 1, [3, 1]));
  replica.forget();
  replica.step({ type: "shutdown", timeoutMs: 5000 });
  assert.equal(replica.raft.role, "resigned");
  assert.equal(replica.last("shutdownComplete"), undefined);
  assert.deepEqual(replica.sent("endQuorumEpoch", 2)?.request.preferredCandidates, [key(3), key(2)]);
  for (const id of [2, 3]) {
    assert.equal(replica.last("shutdownComplete"), undefined);
    replica.step({
      type: "response",
      requestId: replica.sent("endQuorumEpoch", id)!.requestId,
      response: {
        type: "endQuorumEpoch",
        errorCode: 0,
        leaderId: nodeId(-1),
        leaderEpoch: leaderEpoch(1),
        leaderEndpoints: [],
      },
    });
  }
  assert.ok(replica.last("shutdownComplete"));
});

Deno.test("raft: without responses a leader's shutdown completes at its timeout, and a follower's completes immediately", () => {
  const leader = new TestReplica();
  leader.lead();
  leader.step({ type: "shutdown", timeoutMs: 300 });
  leader.advance(299);
  assert.equal(leader.last("shutdownComplete"), undefined);
  leader.advance(1);
  assert.ok(leader.last("shutdownComplete"));
  const follower = new TestReplica();
  follower.follow(2, 1);
  follower.step({ type: "shutdown", timeoutMs: 300 });
  assert.ok(follower.last("shutdownComplete"));
});

Deno.test("raft: after shutdown, votes, fetches and proposals get BROKER_NOT_AVAILABLE and no timer remains", () => {
  const replica = new TestReplica({ voters: [1] });
  replica.start();
  replica.step({ type: "shutdown", timeoutMs: 300 });
  assert.equal(replica.request(voteRequest(2, 9))?.errorCode, 8);
  assert.equal(replica.request(fetchRequest(2, 1, [0, 0]))?.errorCode, 8);
  replica.propose();
  assert.equal(replica.last("refuseProposal")?.errorCode, 8);
  assert.equal(replica.advance(60_000).length, 0);
  assert.equal(replica.nextDeadlineMs, Infinity);
});

Deno.test("raft: a resign request for the current epoch makes the leader send EndQuorumEpoch, and a stale one is ignored", () => {
  const replica = new TestReplica();
  replica.lead();
  replica.step({ type: "resign", leaderEpoch: leaderEpoch(0) });
  assert.equal(replica.raft.role, "leader");
  replica.step({ type: "resign", leaderEpoch: leaderEpoch(1) });
  assert.equal(replica.raft.role, "resigned");
  assert.ok(replica.sent("endQuorumEpoch", 2));
});

Deno.test("raft: a resigned leader refuses votes in its epoch but grants pre-votes, and later becomes prospective", () => {
  const replica = new TestReplica();
  replica.lead();
  replica.step({ type: "resign", leaderEpoch: leaderEpoch(1) });
  const far = { lastOffset: offset(9), lastOffsetEpoch: leaderEpoch(1) };
  const vote = replica.request(voteRequest(2, 1, far));
  assert.ok(vote?.type === "vote" && !vote.voteGranted);
  const preVote = replica.request(voteRequest(2, 1, { ...far, preVote: true }));
  assert.ok(preVote?.type === "vote" && preVote.voteGranted);
  replica.advance(1000);
  assert.equal(replica.raft.role, "unattached");
  replica.advance(1000);
  assert.equal(replica.raft.role, "prospective");
});

Deno.test("raft: each of two delayed fetches gets exactly one response, across an append and later timeouts", () => {
  const replica = new TestReplica();
  replica.lead();
  const effects = [
    ...replica.step({ type: "request", token: 1, request: fetchRequest(2, 1, [3, 1]) }),
    ...replica.step({ type: "request", token: 2, request: fetchRequest(3, 1, [3, 1]) }),
    ...replica.propose(),
    ...replica.advance(10_000),
    ...replica.advance(10_000),
  ];
  assert.ok(replyTo(effects, 1));
  assert.ok(replyTo(effects, 2));
});

Deno.test("raft: reporting a snapshot that covers uncommitted records throws an InvariantError (KIP-630)", () => {
  const replica = new TestReplica();
  replica.lead();
  const snapshotId = { offset: offset(3), epoch: leaderEpoch(1) };
  assert.throws(() => replica.step({ type: "snapshotCreated", snapshotId }), InvariantError);
});
