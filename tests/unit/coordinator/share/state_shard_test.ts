/** The share coordinator when its log is slow or refuses records. */

import assert from "node:assert/strict";
import type { StateEvent, StateOperation } from "../../../../src/coordinator/share/state_requests.ts";
import { StateShard } from "../../../../src/coordinator/share/state_shard.ts";
import type { Uuid } from "../../../../src/core/ids.ts";
import type { TopicsImage } from "../../../../src/metadata/image.ts";
import { ErrorCode } from "../../../../src/protocol/error_codes.ts";

const key = { groupId: "g", topicId: "t" as Uuid, partition: 0 };
const config = {
  updatesPerSnapshot: 500,
  writeTimeoutMs: 5_000,
  coldSnapshotIntervalMs: 1e6,
  pruneIntervalMs: 1e6,
};

function initialized() {
  const topics = { byId: new Map([[key.topicId, { partitions: [{}] }]]) } as unknown as TopicsImage;
  const shard = new StateShard(config, { topics: () => topics, endOffset: () => 0 });
  const step = (event: StateEvent, ms = 0) => shard.step(event, { monotonicMs: ms, wallMs: ms });
  const ask = (operation: StateOperation) => step({ ...operation, key, token: 1 });
  step({ type: "loaded" });
  ask({ type: "initialize", stateEpoch: 1, startOffset: 0 });
  step({ type: "appended", appendId: 1 });
  return { step, ask };
}

const accept = (offset: number): StateOperation => ({
  ...{
    type: "write",
    stateEpoch: 1,
    leaderEpoch: 0,
    startOffset: 0,
    deliveryCompleteCount: 1,
    checkpoint: null,
  },
  stateBatches: [{
    firstOffset: offset,
    lastOffset: offset,
    deliveryState: 2,
    deliveryCount: 1,
    retryAtMs: -1,
  }],
});

Deno.test("a read waits for the writes before it, and both give up after share.coordinator.write.timeout.ms", () => {
  const { step, ask } = initialized();
  assert.deepEqual(ask(accept(3)).replies, []);
  assert.deepEqual(ask({ type: "read", leaderEpoch: 0 }).replies, []);
  const codes = step({ type: "tick" }, 5_000).replies.map(({ response }) => response.errorCode);
  assert.deepEqual(codes, [ErrorCode.COORDINATOR_NOT_AVAILABLE, ErrorCode.COORDINATOR_NOT_AVAILABLE]);
});

Deno.test("after a failed append nothing is read until a snapshot has the whole state", () => {
  const { step, ask } = initialized();
  ask(accept(3));
  step({ type: "appendFailed", appendId: 2, errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE });
  const { replies, appends } = ask({ type: "read", leaderEpoch: 0 });
  assert.deepEqual([replies, appends[0]!.records[0]!.type], [[], "snapshot"]);
  const { response } = step({ type: "appended", appendId: 3 }).replies[0]!;
  assert.deepEqual(response.stateBatches, appends[0]!.records[0]!.value!.stateBatches);
});

Deno.test("a late repetition of an initialization does not undo acknowledgements", () => {
  const { step, ask } = initialized();
  ask(accept(3));
  step({ type: "appended", appendId: 2 });
  assert.deepEqual(ask({ type: "initialize", stateEpoch: 1, startOffset: 0 }).appends, []);
  assert.equal(ask({ type: "initialize", stateEpoch: 2, startOffset: 0 }).appends.length, 1);
});

Deno.test("a state forgets the offsets that a new leader's log has reused, and only those", () => {
  const readAfter = (before: readonly StateOperation[], epochStart: number, endOffset: number) => {
    const { step, ask } = initialized();
    for (const operation of before) ask(operation);
    const log = { endOffset, epochs: [{ epoch: 0, startOffset: 0 }, { epoch: 1, startOffset: epochStart }] };
    ask({ type: "read", leaderEpoch: 1, log });
    const { startOffset, stateBatches } = step({ type: "appended", appendId: 100 }).replies.at(-1)!.response;
    return [startOffset, stateBatches.map(({ lastOffset }) => lastOffset)];
  };
  assert.deepEqual(readAfter([accept(3), accept(7)], 8, 8), [0, [3, 7]]);
  assert.deepEqual(readAfter([accept(3), accept(7)], 5, 30), [0, [3]]);
  assert.deepEqual(readAfter([{ ...accept(24), startOffset: 24 } as StateOperation], 5, 30), [5, []]);
  const reset = { type: "initialize", stateEpoch: 2, startOffset: 20 } as const;
  assert.deepEqual(readAfter([reset], 5, 30), [20, []], "an operator's offset may be of any epoch");
  assert.deepEqual(readAfter([reset], 5, 10), [10, []]);
});
