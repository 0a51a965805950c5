import assert from "node:assert/strict";
import { TestReplica } from "../replica.ts";

const roles = {
  follower(replica: TestReplica) {
    replica.follow(2, 3);
    replica.answerFetch();
    return 2_000;
  },
  leader(replica: TestReplica) {
    replica.lead();
    return 3_000;
  },
  candidate(replica: TestReplica) {
    replica.start();
    replica.advance(2_000);
    for (const id of [2, 3]) replica.answerVote(id, true);
    return 1_000;
  },
};

for (const [role, enter] of Object.entries(roles)) {
  Deno.test(`raft: the timeout of a ${role} counts only the time in which its process runs`, () => {
    const replica = new TestReplica();
    const timeoutMs = enter(replica);
    for (let ranMs = 0; ranMs < timeoutMs; ranMs += 100) {
      replica.pause(900);
      assert.equal(replica.raft.role, role);
      replica.advance(100);
    }
    assert.notEqual(replica.raft.role, role);
  });
}

Deno.test("raft: a vote that arrives during a pause of the candidate counts", () => {
  const replica = new TestReplica();
  roles.candidate(replica);
  replica.pause(5_000);
  replica.answerVote(2, true);
  assert.equal(replica.raft.role, "leader");
});

Deno.test("raft: a leader that keeps its role after a pause is still out of touch", () => {
  const replica = new TestReplica();
  replica.lead();
  replica.pause(60_000);
  assert.deepEqual([replica.raft.role, replica.raft.hasQuorumContact(replica.nowMs)], ["leader", false]);
});

Deno.test("raft: a message that is read shortly after a pause never shows contact with the quorum", () => {
  const replica = new TestReplica();
  roles.follower(replica);
  replica.pause(1_500);
  replica.advance(400);
  replica.answerFetch();
  replica.advance(300);
  assert.equal(replica.raft.hasQuorumContact(replica.nowMs), false);
  replica.answerFetch();
  assert.equal(replica.raft.hasQuorumContact(replica.nowMs), true);
});
