import assert from "node:assert/strict";
import { leaderEpoch, NO_NODE, type NodeId, offset } from "../../../../src/common/core/ids.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { ZERO_UUID } from "../../../../src/common/core/bytes/uuid.ts";
import { ElectionLog } from "../../../../src/engine/quorum/election_log.ts";
import type { Effect, RaftEvent } from "../../../../src/engine/raft/step.ts";
import type { Role, Voter } from "../../../../src/engine/raft/types.ts";

const id = (number: number) => number as NodeId;
const key = (number: number) => ({ id: id(number), directoryId: ZERO_UUID });
const voters: Voter[] = [1, 2, 3].map((one) => ({
  ...key(one),
  endpoints: [],
  minKRaftVersion: 0,
  maxKRaftVersion: 1,
}));

/** An election log, and what it has said. */
function observed() {
  const said: string[] = [];
  const log = new ElectionLog({
    ...silentLogger,
    info: (message, fields) => void said.push(`${message} ${JSON.stringify(fields)}`),
  });
  const step = (event: RaftEvent, state: [Role, leader: number, epoch: number], effects: Effect[] = []) => {
    const [role, leader, epoch] = state;
    log.onStep(event, effects, { role, leaderId: id(leader), leaderEpoch: leaderEpoch(epoch), voters });
  };
  return { said, step };
}

const tick: RaftEvent = { type: "tick" };
const leads = (leader: number, epoch: number): Effect => ({
  type: "leaderChanged",
  leaderId: id(leader),
  leaderEpoch: leaderEpoch(epoch),
  isLocal: false,
});

Deno.test("an election is logged once, with its reason, the votes and the winner", () => {
  const { said, step } = observed();
  step(tick, ["follower", 3, 4], [leads(3, 4)]);
  step({ type: "requestFailed", requestId: 1, refused: true }, ["follower", 3, 4]);
  for (let attempt = 0; attempt < 5; attempt++) {
    step(tick, ["prospective", 3, 4]);
    step(tick, ["follower", 3, 4]);
  }
  step(tick, ["candidate", NO_NODE, 5]);
  const change = {
    type: "leaderChange" as const,
    leaderId: id(1),
    voters: [],
    grantingVoters: [key(1), key(2)],
  };
  const won: Effect = {
    type: "appendControl",
    baseOffset: offset(9),
    leaderEpoch: leaderEpoch(5),
    records: [change],
  };
  step(tick, ["leader", 1, 5], [leads(1, 5), won]);
  assert.deepEqual(said, [
    'the metadata quorum has a leader {"leader":3,"epoch":4}',
    'starting a pre-vote among the controllers {"epoch":4,"reason":"the process of the leader, node 3, ' +
    'has exited"}',
    'starting an election as a candidate for quorum leader {"epoch":5}',
    'the metadata quorum has a leader {"leader":1,"epoch":5}',
    'elected leader of the metadata quorum {"epoch":5,"votes":"1,2"}',
  ]);
});

Deno.test("votes are logged with their candidate, and a repeated refusal only once", () => {
  const { said, step } = observed();
  const ask = (voteGranted: boolean, epoch: number) => {
    const request = {
      type: "vote" as const,
      preVote: false,
      replicaKey: key(2),
      replicaEpoch: leaderEpoch(epoch),
      voterKey: key(1),
      lastOffsetEpoch: leaderEpoch(1),
      lastOffset: offset(1),
    };
    const reply = { type: "vote" as const, errorCode: 0, leaderId: NO_NODE, leaderEpoch: leaderEpoch(epoch) };
    step(
      { type: "request", token: 1, request },
      ["unattached", NO_NODE, 6],
      [{ type: "reply", token: 1, reply: { ...reply, leaderEndpoints: [], voteGranted } }],
    );
  };
  ask(true, 6);
  ask(false, 5);
  ask(false, 5);
  assert.deepEqual(said, [
    'voted for a controller {"candidate":2,"epoch":6}',
    'rejected a vote request from a controller {"candidate":2,"epoch":5,"reason":"epoch 6 has begun"}',
  ]);
});
