/** What a replica makes of the news that others cannot reach a node either: it waits less long, and asks before it acts. */

import assert from "node:assert/strict";
import { leaderEpoch, nodeId } from "../../../../src/common/core/ids.ts";
import { TestReplica, voteRequest } from "./replica.ts";

const LEADER = new Set([nodeId(2)]);

function followerOfTwo(id = 1): TestReplica {
  const replica = new TestReplica({ id });
  replica.follow(2, 3);
  replica.answerFetch();
  return replica;
}

function grantsPreVote(replica: TestReplica): boolean {
  const reply = replica.request(voteRequest(3, 3, { preVote: true }));
  return reply?.type === "vote" && reply.voteGranted;
}

Deno.test("raft: a follower starts an election before the fetch timeout if the leader is silent and reported unreachable", () => {
  const replica = followerOfTwo();
  replica.advance(400);
  replica.step({ type: "unreachable", ids: LEADER });
  assert.deepEqual([replica.raft.role, grantsPreVote(replica)], ["follower", false]);
  replica.advance(350);
  assert.equal(grantsPreVote(replica), true);
  replica.advance(20);
  assert.equal(replica.raft.role, "prospective");
});

Deno.test("raft: a follower starts no election while its fetches succeed, even if the leader is reported unreachable", () => {
  const replica = followerOfTwo();
  replica.step({ type: "unreachable", ids: LEADER });
  for (let round = 0; round < 20; round++) {
    replica.advance(500);
    replica.answerFetch();
    assert.deepEqual([replica.raft.role, grantsPreVote(replica)], ["follower", false]);
  }
});

Deno.test("raft: a follower whose leader is reported unreachable keeps retrying pre-votes, at a limited rate, after rejections", () => {
  const replica = followerOfTwo();
  replica.step({ type: "unreachable", ids: LEADER });
  const asked = [];
  for (let ms = 0; ms < 1_500; ms += 10) {
    replica.advance(10);
    if (replica.raft.role !== "prospective") continue;
    asked.push(replica.nowMs);
    replica.answerVote(3, false);
    replica.answerVote(2, false);
    assert.equal(replica.raft.role, "follower");
  }
  assert.ok(asked.length >= 5 && asked.length < 12, `${asked.length} times`);
});

Deno.test("raft: an observer stops fetching from a leader reported unreachable, and asks another node for the leader", () => {
  const observer = new TestReplica({ id: 9 });
  observer.follow(2, 3);
  observer.answerFetch();
  observer.step({ type: "unreachable", ids: LEADER });
  observer.advance(750);
  assert.equal(observer.raft.leaderId, -1);
  observer.wait();
  assert.notEqual(observer.sent("fetch")?.to, 2);
});

Deno.test("raft: an observer retries a leader reported unreachable if all other nodes still name that node as leader (seed 510381)", () => {
  const observer = new TestReplica({ id: 9 });
  observer.follow(2, 3);
  observer.answerFetch();
  observer.step({ type: "unreachable", ids: LEADER });
  observer.advance(750);
  const named = { errorCode: 6, leaderId: nodeId(2), leaderEpoch: leaderEpoch(3) };
  const response = observer.fetchResponse({ ...named, errorCode: 0 });
  const lostMs = observer.nowMs;
  // The connection of the first request is broken.
  let asked = { requestId: observer.sent("fetch", 2)!.requestId, atMs: Infinity };
  for (let ms = 0; ms < 2_000 && observer.raft.lastContactMs < lostMs; ms += 10) {
    observer.advance(10);
    const { requestId } = observer.sent("fetch", 2)!;
    if (requestId !== asked.requestId) asked = { requestId, atMs: observer.nowMs };
    // A login comes before the first response of the leader.
    if (observer.nowMs >= asked.atMs + 200) observer.step({ type: "response", requestId, response });
    if (observer.sent("fetch")!.to !== 2) observer.answerFetch(named);
  }
  assert(observer.raft.lastContactMs > lostMs);
});

Deno.test("raft: a follower counts as connected only shortly after a timely fetch response, and a sole voter always does", () => {
  const replica = followerOfTwo();
  assert.equal(replica.raft.hasQuorumContact(replica.nowMs + 500), true);
  assert.equal(replica.raft.hasQuorumContact(replica.nowMs + 700), false);
  // What has waited in its sockets while it stood still is no news.
  replica.advance(5_000);
  replica.answerFetch();
  assert.equal(replica.raft.hasQuorumContact(replica.nowMs), false);
  const alone = new TestReplica({ voters: [1] });
  alone.lead();
  assert.equal(alone.raft.hasQuorumContact(alone.nowMs + 60_000), true);
});

Deno.test("raft: an idle follower stays in contact with a distant leader", () => {
  for (const roundTripMs of [0, 40, 110, 200, 450]) {
    const replica = followerOfTwo();
    const gapsMs: number[] = [];
    for (let fetches = 0; fetches < 10; fetches++) {
      const gapMs = replica.sent("fetch")!.request.maxWaitMs + roundTripMs;
      replica.advance(gapMs);
      // The first responses show the round trip.
      if (fetches > 3) assert(replica.raft.hasQuorumContact(replica.nowMs), `round trip ${roundTripMs}`);
      replica.answerFetch();
      gapsMs.push(gapMs);
    }
    assert(gapsMs.every((gapMs) => gapMs >= 500), "fetches are no more frequent than on a short link");
  }
});

Deno.test("raft: a follower counts as in contact with the quorum only after a Fetch response, not on learning the leader's id", () => {
  const replica = new TestReplica({ id: 1 });
  replica.follow(2, 3);
  assert.equal(replica.raft.hasQuorumContact(replica.nowMs), false);
  replica.answerFetch();
  assert.equal(replica.raft.hasQuorumContact(replica.nowMs), true);
});
