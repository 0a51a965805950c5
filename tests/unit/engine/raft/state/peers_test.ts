import assert from "node:assert/strict";
import { nodeId } from "../../../../../src/common/core/ids.ts";
import { Peers } from "../../../../../src/engine/raft/state/peers.ts";
import { DEFAULT_TIMEOUTS } from "../../../../harness/raft_timeouts.ts";
import type { RaftConfig } from "../../../../../src/engine/raft/types.ts";
import { key, voteRequest } from "../replica.ts";

const PEER = nodeId(2);
const request = voteRequest(1, 1);

function peers(random: (bound: number) => number = () => 0): Peers {
  const config: RaftConfig = {
    ...DEFAULT_TIMEOUTS,
    localKey: key(1),
    localEndpoints: [],
    canBeVoter: true,
    bootstrapVoters: [],
    bootstrapKRaftVersion: 1,
    bootstrapServerIds: [],
    requestTimeoutMs: 100,
    retryBackoffMs: 20,
    random,
  };
  return new Peers(config);
}

Deno.test("raft peers: no further request may be sent to a peer with a request in flight, while other peers are unaffected", () => {
  const all = peers();
  const requestId = all.sent(PEER, request, 0, 100);
  assert.equal(all.isReady(PEER, 0), false);
  assert.equal(all.isReady(nodeId(3), 0), true);
  assert.equal(all.onResponse(requestId, 100)?.to, PEER);
  assert.equal(all.isReady(PEER, 0), true);
});

Deno.test("raft peers: a duplicate response, or one that arrives after the request timeout, is ignored", () => {
  const all = peers();
  const first = all.sent(PEER, request, 0, 100);
  assert.equal(all.readyAtMs(PEER), 100);
  all.expire(99);
  assert.equal(all.isReady(PEER, 99), false);
  all.expire(100);
  assert.equal(all.isReady(PEER, 100), true);
  assert.equal(all.onResponse(first, 100), null);
  const second = all.sent(PEER, request, 100, 100);
  assert.ok(all.onResponse(second, 100));
  assert.equal(all.onResponse(second, 100), null);
});

Deno.test("raft peers: each consecutive failure doubles the backoff, and a success resets it", () => {
  const all = peers();
  const waits: number[] = [];
  for (let failure = 0; failure < 7; failure++) {
    all.failed(all.sent(PEER, request, 0, 100), 0);
    waits.push(all.readyAtMs(PEER));
  }
  assert.deepEqual(waits, [20, 40, 80, 160, 320, 500, 500]);
  all.onResponse(all.sent(PEER, request, 500, 100), 500);
  assert.equal(all.isReady(PEER, 500), true);
  all.failed(all.sent(PEER, request, 500, 100), 500);
  assert.equal(all.readyAtMs(PEER), 520);
});

Deno.test("raft peers: jitter shortens a backoff by at most half", () => {
  const all = peers((bound) => bound - 1);
  all.failed(all.sent(PEER, request, 0, 100), 0);
  assert.equal(all.readyAtMs(PEER), 10);
});
