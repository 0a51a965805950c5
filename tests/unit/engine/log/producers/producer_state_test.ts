/** Idempotent producers (KIP-98, KIP-360) and transactions as the log sees them. */

import assert from "node:assert/strict";
import { DecodeError } from "../../../../../src/common/core/errors.ts";
import { decodeProducerSnapshot } from "../../../../../src/engine/log/producers/producer_snapshot.ts";
import { ProducerState } from "../../../../../src/engine/log/producers/producer_state.ts";
import { BatchView } from "../../../../../src/common/records/batch.ts";
import { BatchBuilder } from "../../../../../src/common/records/batch_builder.ts";
import { controlKey, endTxnMarkerValue } from "../../../../../src/common/records/control_record.ts";
import { batchOf } from "../../../../harness/log_world.ts";

const LAST_SEQUENCE = 2147483647;

/** A batch of `count` records of producer 7. */
function batch(
  baseSequence: number,
  count = 1,
  options: { epoch?: number; transactional?: boolean; leaderEpoch?: number } = {},
): BatchView {
  const values = Array.from({ length: count }, () => "v");
  return new BatchView(batchOf(values, {
    producerId: 7,
    producerEpoch: options.epoch ?? 0,
    partitionLeaderEpoch: options.leaderEpoch ?? 0,
    baseSequence,
    isTransactional: options.transactional ?? false,
  }));
}

function marker(
  type: "Abort" | "Commit",
  options: { epoch?: number; coordinatorEpoch?: number } = {},
): BatchView {
  const builder = new BatchBuilder({
    producerId: 7,
    producerEpoch: options.epoch ?? 0,
    isControl: true,
    isTransactional: true,
  });
  const value = endTxnMarkerValue(options.coordinatorEpoch ?? 0);
  builder.append({ timestamp: 2000, key: controlKey(type), value });
  return new BatchView(builder.build());
}

/** A state that has seen batches one after the other from offset 0 on. */
function stateAfter(...seen: readonly BatchView[]): { state: ProducerState; end: number } {
  const state = new ProducerState();
  let end = 0;
  for (const each of seen) {
    state.apply(each, end, end + each.lastOffsetDelta);
    end += each.lastOffsetDelta + 1;
  }
  return { state, end };
}

Deno.test("a batch with the next sequence number is accepted, and a skipped or old sequence gets OUT_OF_ORDER_SEQUENCE_NUMBER", () => {
  const { state } = stateAfter(batch(0, 3), batch(3, 2));
  assert.equal(state.check(batch(5)), null);
  assert.equal(state.check(batch(6)), "out-of-order-sequence");
  assert.equal(state.check(batch(4)), "out-of-order-sequence");
});

Deno.test("an unknown producer may start at any sequence (Kafka 4: no UNKNOWN_PRODUCER_ID)", () => {
  assert.equal(new ProducerState().check(batch(1234)), null);
});

Deno.test("retries of the last five batches are recognized as duplicates, but not of the sixth", () => {
  const seen = [0, 1, 2, 3, 4, 5].map((sequence) => batch(sequence * 2, 2));
  const { state } = stateAfter(...seen);
  assert.equal(state.findDuplicate(seen[0]!), null);
  assert.equal(state.check(seen[0]!), "out-of-order-sequence");
  for (const [index, each] of seen.entries()) {
    if (index > 0) assert.equal(state.findDuplicate(each)?.lastOffset, index * 2 + 1);
  }
  assert.equal(state.findDuplicate(batch(10, 1)), null, "the same first sequence but fewer records");
  assert.equal(state.findDuplicate(batch(10, 2, { epoch: 1 })), null, "another epoch");
});

Deno.test("retries of the last five batches of each of three earlier leader epochs are recognized as duplicates", () => {
  const seen = Array.from({ length: 50 }, (_, at) => batch(at, 1, { leaderEpoch: Math.floor(at / 10) }));
  const { state, end } = stateAfter(...seen);
  for (const [offset, each] of seen.entries()) {
    const isKept = offset >= 10 && offset % 10 >= 5;
    assert.equal(state.findDuplicate(each)?.lastOffset, isKept ? offset : undefined);
  }
  state.apply(batch(0, 1, { epoch: 1, leaderEpoch: 4 }), end, end);
  assert.equal(state.findDuplicate(batch(39, 1, { epoch: 1 })), null, "another producer epoch");
});

Deno.test("after sequence numbers wrap around, a batch that reuses a sequence from an earlier leader epoch is not a duplicate", () => {
  const { state } = stateAfter(batch(0));
  for (let sequence = LAST_SEQUENCE - 5; sequence <= LAST_SEQUENCE; sequence++) {
    state.apply(batch(sequence, 1, { leaderEpoch: 1 }), sequence, sequence);
  }
  assert.equal(state.findDuplicate(batch(0)), null);
});

Deno.test("an older producer epoch gets INVALID_PRODUCER_EPOCH, and a newer epoch must begin at sequence 0", () => {
  const { state, end } = stateAfter(batch(0, 3, { epoch: 2 }));
  assert.equal(state.check(batch(3, 1, { epoch: 1 })), "invalid-producer-epoch");
  assert.equal(state.check(batch(3, 1, { epoch: 3 })), "out-of-order-sequence");
  const bumped = batch(0, 1, { epoch: 3 });
  assert.equal(state.check(bumped), null);
  state.apply(bumped, end, end);
  assert.equal(state.check(batch(3, 1, { epoch: 2 })), "invalid-producer-epoch");
  assert.equal(state.findDuplicate(batch(0, 3, { epoch: 2 })), null);
});

Deno.test("sequences wrap from 2^31-1 to 0, between batches and within one", () => {
  const atEnd = stateAfter(batch(LAST_SEQUENCE - 1, 2));
  assert.equal(atEnd.state.check(batch(0)), null);
  assert.equal(atEnd.state.check(batch(1)), "out-of-order-sequence");
  const across = batch(LAST_SEQUENCE, 3);
  assert.equal(across.lastSequence, 1);
  const { state } = stateAfter(across);
  assert.equal(state.check(batch(2)), null);
  assert.equal(state.findDuplicate(across)?.lastOffset, 2);
});

Deno.test("the last stable offset does not advance past a transaction until the transaction's marker is replicated", () => {
  const { state } = stateAfter(batch(0, 2), batch(2, 2, { transactional: true }));
  assert.equal(state.firstUnstableOffset, 2);
  assert.equal(state.check(batch(4)), "invalid-txn-state");
  assert.equal(state.check(batch(0, 1, { epoch: 1 })), "invalid-txn-state", "in another epoch, too");
  assert.equal(state.check(batch(4, 1, { transactional: true })), null);
  assert.deepEqual(state.apply(marker("Abort"), 4, 4), {
    producerId: 7,
    firstOffset: 2,
    lastOffset: 4,
    aborted: true,
  });
  state.onHighWatermark(4);
  assert.equal(state.firstUnstableOffset, 2);
  state.onHighWatermark(5);
  assert.equal(state.firstUnstableOffset, -1);
  assert.equal(
    state.apply(marker("Commit"), 5, 5),
    null,
    "a marker of a transaction that wrote nothing here",
  );
});

Deno.test("a transaction marker with a stale epoch gets INVALID_PRODUCER_EPOCH or TRANSACTION_COORDINATOR_FENCED", () => {
  const { state } = stateAfter(
    batch(0, 1, { epoch: 1, transactional: true }),
    marker("Commit", { epoch: 1, coordinatorEpoch: 5 }),
  );
  assert.equal(
    state.checkMarker(marker("Commit", { epoch: 0, coordinatorEpoch: 5 })),
    "invalid-producer-epoch",
  );
  assert.equal(
    state.checkMarker(marker("Commit", { epoch: 1, coordinatorEpoch: 4 })),
    "transaction-coordinator-fenced",
  );
  assert.equal(state.checkMarker(marker("Commit", { epoch: 1, coordinatorEpoch: 5 })), null);
});

Deno.test("after a transaction marker bumps the producer epoch, the next batch must start at sequence 0 (KIP-890)", () => {
  const { state } = stateAfter(batch(0, 2, { transactional: true }), marker("Commit", { epoch: 1 }));
  assert.equal(state.check(batch(2, 1, { epoch: 1, transactional: true })), "out-of-order-sequence");
  assert.equal(state.check(batch(0, 1, { epoch: 1, transactional: true })), null);
});

Deno.test("a marker written during transaction verification makes the pending batch fail with INVALID_TXN_STATE (KIP-890)", () => {
  const first = batch(0, 1, { transactional: true });
  const { state } = stateAfter();
  const guard = state.startVerification(7, 0, { nowMs: 0, baseSequence: 0 })!;
  assert.equal(
    state.startVerification(7, 0, { nowMs: 0, baseSequence: 0 }),
    guard,
    "one question for all batches",
  );
  assert.equal(state.checkVerified(first, guard), null);
  state.apply(marker("Abort"), 0, 0);
  assert.equal(state.checkVerified(first, guard), "invalid-txn-state");
  const again = state.startVerification(7, 0, { nowMs: 0, baseSequence: 0 })!;
  state.apply(first, 1, 1);
  assert.equal(
    state.startVerification(7, 0, { nowMs: 0, baseSequence: 1 }),
    null,
    "it is open, nobody is asked",
  );
  assert.equal(state.checkVerified(batch(1, 1, { transactional: true }), again), null);
  assert.notEqual(state.startVerification(7, 1, { nowMs: 0 }), null, "another epoch is another transaction");
});

Deno.test("a transaction verification started by a fenced producer epoch does not invalidate that of the newer epoch (KIP-890)", () => {
  const { state } = stateAfter();
  const guard = state.startVerification(7, 1, { nowMs: 0, baseSequence: 0 })!;
  const fenced = state.startVerification(7, 0, { nowMs: 0, baseSequence: 0 })!;
  assert.equal(state.checkVerified(batch(0, 1, { epoch: 1, transactional: true }), guard), null);
  assert.equal(state.checkVerified(batch(0, 1, { transactional: true }), fenced), "invalid-txn-state");
});

Deno.test("with concurrent verifications, only the batch with the lowest sequence may begin the transaction (KIP-890)", () => {
  const { state } = stateAfter();
  const guard = state.startVerification(7, 0, { nowMs: 0, baseSequence: 4 })!;
  state.startVerification(7, 0, { nowMs: 0, baseSequence: 5 });
  assert.equal(state.checkVerified(batch(5, 1, { transactional: true }), guard), "out-of-order-sequence");
  assert.equal(state.checkVerified(batch(4, 1, { transactional: true }), guard), null);
  const second = { nowMs: 0, baseSequence: 4, transactionVersion: 2 };
  const raising = state.startVerification(7, 1, second)!;
  const late = batch(4, 1, { epoch: 1, transactional: true });
  assert.equal(
    state.checkVerified(late, raising),
    "out-of-order-sequence",
    "with a new epoch the first has sequence 0",
  );
});

Deno.test("with transaction version 2, a late marker that does not bump the epoch gets INVALID_PRODUCER_EPOCH (KIP-1228)", () => {
  const raising = { transactionVersion: 2 };
  const { state, end } = stateAfter(batch(0, 1, { transactional: true }));
  assert.equal(state.checkMarker(marker("Commit"), raising), "invalid-producer-epoch");
  const ended = marker("Commit", { epoch: 1 });
  assert.equal(state.checkMarker(ended, raising), null);
  state.apply(ended, end, end);
  assert.equal(state.checkMarker(ended, raising), null, "nothing is open that it could end");
  state.apply(batch(0, 1, { epoch: 1, transactional: true }), end + 1, end + 1);
  assert.equal(state.checkMarker(ended, raising), "invalid-producer-epoch");
  assert.equal(state.checkMarker(ended), null, "older coordinators use an epoch for many transactions");
});

Deno.test("a producer snapshot preserves each producer's recent batches and open transaction", () => {
  const { state } = stateAfter(batch(0, 2), batch(2, 3, { transactional: true }));
  const bytes = state.encode();
  const saved = decodeProducerSnapshot(bytes);
  assert.deepEqual(saved.map(({ producerId, lastSequence }) => [producerId, lastSequence]), [[7, 1], [7, 4]]);
  const again = new ProducerState();
  again.load(bytes, 2000, 86_400_000);
  assert.equal(again.check(batch(5, 1, { transactional: true })), null);
  assert.equal(again.findDuplicate(batch(2, 3))?.lastOffset, 4);
  assert.equal(again.findDuplicate(batch(0, 2))?.lastOffset, 1);
  assert.equal(again.firstUnstableOffset, 2);
});

Deno.test("a producer snapshot with a corrupt byte or a truncated end throws a DecodeError", () => {
  const bytes = stateAfter(batch(0, 2)).state.encode();
  for (let at = 0; at < bytes.length; at++) {
    const corrupt = bytes.slice();
    corrupt[at]! ^= 0x40;
    assert.throws(() => decodeProducerSnapshot(corrupt), DecodeError, `byte ${at}`);
    assert.throws(() => decodeProducerSnapshot(bytes.subarray(0, at)), DecodeError);
  }
});

Deno.test("an idle producer's state expires after producer.id.expiration.ms, unless the producer has an open transaction", () => {
  const idle = stateAfter(batch(0)).state;
  idle.expire(1000 + 4999, 5000);
  assert.equal(idle.size, 1);
  idle.expire(1000 + 5000, 5000);
  assert.equal(idle.size, 0);
  const open = stateAfter(batch(0, 1, { transactional: true })).state;
  open.expire(1e15, 5000);
  assert.equal(open.size, 1);
  const again = new ProducerState();
  again.load(stateAfter(batch(0)).state.encode(), 1e15, 5000);
  assert.equal(again.size, 0, "what expired while the log was closed is not loaded");
});
