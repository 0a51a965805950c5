/** `sluice cluster quorum` while the leadership of the controllers changes. */

import assert from "node:assert/strict";
import type { QuorumDescription } from "../../../../src/client/admin/quorum.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { describeQuorum } from "../../../../src/common/protocol/messages/55_describe_quorum.ts";
import { addRaftVoter } from "../../../../src/common/protocol/messages/80_add_raft_voter.ts";
import { removeRaftVoter } from "../../../../src/common/protocol/messages/81_remove_raft_voter.ts";
import { FakeCluster } from "../../client/fake_cluster.ts";
import { runProgram } from "../fake_process.ts";

const DIRECTORY = "AAAAAAAAAAAAAAAAAAAABQ";

/** Controllers 0 and 3, of which 3 has a vote or not. The first change is made by a leader that cannot say so. */
function changingLeaders(isVoter: boolean) {
  const fake = new FakeCluster();
  let [votes, asked] = [isVoter, 0];
  const stateOf = (replicaId: number) => ({ replicaId, replicaDirectoryId: DIRECTORY, logEndOffset: 9 });
  fake.handle(describeQuorum, () => {
    const partition = {
      partitionIndex: 0,
      errorCode: 0,
      leaderId: 0,
      leaderEpoch: 1,
      highWatermark: 9,
      currentVoters: [0, 4, ...votes ? [3] : []].map(stateOf),
      observers: votes ? [] : [stateOf(3)],
    };
    return {
      errorCode: 0,
      topics: [{ topicName: "__cluster_metadata", partitions: [partition] }],
      nodes: [],
    };
  });
  const change = (wanted: boolean, unchanged: number) => () => {
    const errorCode = ++asked === 1 ? ErrorCode.NOT_LEADER_OR_FOLLOWER : unchanged;
    votes = wanted;
    return { errorCode, errorMessage: null };
  };
  fake.handle(addRaftVoter, change(true, ErrorCode.DUPLICATE_VOTER));
  fake.handle(removeRaftVoter, change(false, ErrorCode.VOTER_NOT_FOUND));
  return { fake, votes: () => votes };
}

for (const [action, isVoter] of [["add 3 --address 127.0.0.1:9", false], ["remove 3", true]] as const) {
  Deno.test(`cluster quorum ${action}: succeeds if the previous quorum leader has already made the requested voter change`, async () => {
    const { fake, votes } = changingLeaders(isVoter);
    const [{ host, port }] = fake.addresses as [{ host: string; port: number }];
    const args = ["cluster", "quorum", ...action.split(" "), "-b", `${host}:${port}`];
    const { code, stderr } = await runProgram({ args }, fake.network);
    assert.equal(code, 0, stderr);
    assert.equal(votes(), !isVoter);
    fake.close();
  });
}

Deno.test("cluster quorum shows no lag for a voter whose offset the leader does not know", async () => {
  const fake = new FakeCluster();
  const currentVoters = [9, -1, 7].map((logEndOffset, replicaId) => ({
    replicaId,
    replicaDirectoryId: DIRECTORY,
    logEndOffset,
  }));
  const partition = {
    partitionIndex: 0,
    errorCode: 0,
    leaderId: 0,
    leaderEpoch: 1,
    highWatermark: 7,
    currentVoters,
    observers: [],
  };
  fake.handle(
    describeQuorum,
    () => ({
      errorCode: 0,
      topics: [{ topicName: "__cluster_metadata", partitions: [partition] }],
      nodes: [],
    }),
  );
  const [{ host, port }] = fake.addresses as [{ host: string; port: number }];
  const { stdout } = await runProgram(
    { args: ["cluster", "quorum", "-o", "json", "-b", `${host}:${port}`] },
    fake.network,
  );
  fake.close();
  assert.deepEqual(
    (JSON.parse(stdout) as QuorumDescription).replicas.map(({ logEndOffset, lag }) => [logEndOffset, lag]),
    [[9, 0], [null, null], [7, 2]],
  );
});
