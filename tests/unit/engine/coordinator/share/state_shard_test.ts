/** The share coordinator when its log is slow or refuses records. */

import assert from "node:assert/strict";
import type {
  StateEvent,
  StateOperation,
} from "../../../../../src/engine/coordinator/share/state_requests.ts";
import { StateShard } from "../../../../../src/engine/coordinator/share/state_shard.ts";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { Prng } from "../../../../simulator/prng.ts";
import { LeaderEpochCache } from "../../../../../src/engine/log/files/leader_epoch_cache.ts";
import type { TopicsImage } from "../../../../../src/common/metadata/image.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";

const key = { groupId: "g", topicId: "t" as Uuid, partition: 0 };
const config = {
  updatesPerSnapshot: 500,
  writeTimeoutMs: 5_000,
  coldSnapshotIntervalMs: 1e6,
  pruneIntervalMs: 1e6,
};

function initialized(partition = { leaderEpoch: 1 }) {
  const topics = { byId: new Map([[key.topicId, { partitions: [partition] }]]) } as unknown as TopicsImage;
  const shard = new StateShard(config, { topics: () => topics, endOffset: () => 0 });
  const step = (event: StateEvent, ms = 0) => shard.step(event, { monotonicMs: ms, wallMs: ms });
  const ask = (operation: StateOperation) => step({ ...operation, key, token: 1 });
  step({ type: "loaded" });
  ask({ type: "initialize", stateEpoch: 1, startOffset: 0 });
  step({ type: "appended", appendId: 1 });
  return { step, ask };
}

const accept = (offset: number): StateOperation => ({
  type: "write",
  stateEpoch: 1,
  leaderEpoch: 0,
  startOffset: 0,
  deliveryCompleteCount: 1,
  checkpoint: null,
  stateBatches: [{
    firstOffset: offset,
    lastOffset: offset,
    deliveryState: 2,
    deliveryCount: 1,
    retryAtMs: -1,
    reason: null,
  }],
});

Deno.test("a read waits for earlier writes, and both get COORDINATOR_NOT_AVAILABLE after share.coordinator.write.timeout.ms", () => {
  const { step, ask } = initialized();
  assert.deepEqual(ask(accept(3)).replies, []);
  assert.deepEqual(ask({ type: "read", leaderEpoch: 0 }).replies, []);
  const codes = step({ type: "tick" }, 5_000).replies.map(({ response }) => response.errorCode);
  assert.deepEqual(codes, [ErrorCode.COORDINATOR_NOT_AVAILABLE, ErrorCode.COORDINATOR_NOT_AVAILABLE]);
});

Deno.test("after a failed append, a read is answered only once a snapshot of the whole share state has been written", () => {
  const { step, ask } = initialized();
  ask(accept(3));
  step({ type: "appendFailed", appendId: 2, errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE });
  const { replies, appends } = ask({ type: "read", leaderEpoch: 0 });
  assert.deepEqual([replies, appends[0]!.records[0]!.type], [[], "snapshot"]);
  const { response } = step({ type: "appended", appendId: 3 }).replies[0]!;
  assert.deepEqual(response.stateBatches, appends[0]!.records[0]!.value!.stateBatches);
});

Deno.test("a repeated share state initialization with the same state epoch writes nothing, so acknowledgements are kept", () => {
  const { step, ask } = initialized();
  ask(accept(3));
  step({ type: "appended", appendId: 2 });
  assert.deepEqual(ask({ type: "initialize", stateEpoch: 1, startOffset: 0 }).appends, []);
  assert.equal(ask({ type: "initialize", stateEpoch: 2, startOffset: 0 }).appends.length, 1);
});

Deno.test("share state for offsets that a new leader's log has reused is discarded, and state for earlier offsets is kept", () => {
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

Deno.test("the share state covers exactly the finished records, across power failures and unclean elections", () => {
  for (let seed = 1; seed <= 300; seed++) {
    const prng = new Prng(seed);
    const partition = { leaderEpoch: 0 };
    const { step, ask } = initialized(partition);
    // Each log is the epochs of its records.
    const logs: number[][] = [[], [], []];
    let finished: number[] = [];
    for (let epoch = 0; epoch < 8; partition.leaderEpoch = ++epoch) {
      const log = prng.pick(logs);
      if (prng.chance(0.3)) log.length = prng.below(log.length + 1);
      const epochs = new LeaderEpochCache();
      for (const [offset, epoch] of log.entries()) epochs.learn(epoch, offset);
      epochs.assign(epoch, log.length);
      log.push(...new Array(prng.below(8)).fill(epoch));
      if (prng.chance(0.3)) logs[prng.below(logs.length)] = [...log];
      if (prng.chance(0.3)) continue;
      const read = ask({
        type: "read",
        leaderEpoch: epoch,
        log: { endOffset: log.length, epochs: epochs.entries },
      });
      const replies = [...read.replies, ...step({ type: "appended", appendId: 1e6 }).replies];
      const { startOffset } = replies.at(-1)!.response;
      const common = finished.filter((epoch, offset) => log[offset] === epoch).length;
      assert.equal(startOffset, common, `seed ${seed} in epoch ${epoch}`);
      finished = log.slice(0, common + prng.below(log.length - common + 1));
      // A write without ranges comes from a reset to the latest offset, or from a skipped transaction marker.
      const write = { leaderEpoch: epoch, startOffset: finished.length, stateBatches: [] };
      ask({ ...accept(0), ...write } as StateOperation);
    }
  }
});

Deno.test("a start offset set by an operator is lowered to the start of a later leader epoch that reuses its offsets", () => {
  const { step, ask } = initialized({ leaderEpoch: 3 });
  ask({ type: "initialize", stateEpoch: 2, startOffset: 20 });
  const epochs = [{ epoch: 2, startOffset: 0 }, { epoch: 3, startOffset: 2 }, { epoch: 4, startOffset: 5 }];
  ask({ type: "read", leaderEpoch: 4, log: { endOffset: 30, epochs } });
  assert.equal(step({ type: "appended", appendId: 100 }).replies.at(-1)!.response.startOffset, 5);
});

Deno.test("records that a leader recovered from another replica stay acknowledged after the next leader change", () => {
  const partition = { leaderEpoch: 3 };
  const { step, ask } = initialized(partition);
  const read = (startOffset: number) => {
    const epochs = [{ epoch: 0, startOffset: 0 }, { epoch: 3, startOffset }];
    const { replies } = ask({ type: "read", ...partition, log: { endOffset: startOffset, epochs } });
    return [...replies, ...step({ type: "appended", appendId: 1e6 }).replies].at(-1)!.response.startOffset;
  };
  read(20);
  read(23);
  ask({ ...accept(0), leaderEpoch: 3, startOffset: 23, stateBatches: [] } as StateOperation);
  partition.leaderEpoch = 4;
  assert.equal(read(23), 23);
});
