/** What a producer is told when an append cannot be acknowledged after all. */

import assert from "node:assert/strict";
import type { BrokerContext } from "../../../../../src/engine/broker/context.ts";
import { produceApi } from "../../../../../src/engine/broker/handlers/00_produce.ts";
import type { OffsetWaiter } from "../../../../../src/engine/broker/replica/offset_waiters.ts";
import { Timeouts } from "../../../../../src/common/core/work/timeouts.ts";
import { BrokerCounters, Traffic } from "../../../../../src/common/metrics/traffic.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type {
  ProduceRequest,
  ProduceResponse,
} from "../../../../../src/common/protocol/messages/00_produce.ts";
import { handlerOf } from "../../../../../src/engine/server/declaration.ts";
import { noQuotas, openAccess } from "../../../../harness/access.ts";
import { batch } from "../../../../harness/batches.ts";
import { answerOf } from "../../../../harness/handler.ts";
import { plainAdmission } from "../../../../harness/replica.ts";

const FAST_DISK = { diskDelayMs: () => 0 };

interface BrokerState {
  readonly partition: Record<string, unknown>;
  readonly hasLease?: boolean;
}

/** Connects to a broker that is like this. `send` returns the error code of an append with acks=all. */
function connect(options: BrokerState) {
  const settings = { admission: plainAdmission };
  const partition = {
    hasEnoughInSync: true,
    tier: null,
    settings,
    state: { replicas: [1, 2] },
    traffic: new Traffic(),
    ...options.partition,
  };
  const state: { notLed?: number } = {};
  const broker = {
    replicas: {
      leaderOf: () => state.notLed ?? partition,
      find: () => partition,
      minInSyncReplicas: () => 1,
      directoryOf: () => "data",
      configOf: () => undefined,
      counters: new BrokerCounters(),
    },
    access: openAccess,
    quotas: noQuotas,
    diskGuard: { admits: () => true },
    timeouts: new Timeouts({ clock: { monotonicMs: () => 0 }, timers: { after: () => ({ cancel() {} }) } }),
    platform: {},
    hasLease: () => options.hasLease ?? true,
  } as unknown as BrokerContext;
  const handler = handlerOf(produceApi, broker);
  const context = { apiVersion: 9, connection: { closed: false } };
  const send = async (records: Uint8Array) => {
    const request = {
      transactionalId: null,
      acks: -1,
      timeoutMs: 1000,
      topicData: [{ name: "t", partitionData: [{ index: 0, records }] }],
    } as unknown as ProduceRequest;
    const response: ProduceResponse = await answerOf(handler, request, context);
    return response.responses[0]!.partitionResponses[0]!.errorCode;
  };
  return { partition, state, send };
}

/** A wait for replicas that ends after the handler has returned. */
function endingIn(isReplicated: boolean) {
  return (waiter: OffsetWaiter) => queueMicrotask(() => waiter.settle(isReplicated));
}

function codeOf(options: BrokerState): Promise<number> {
  return connect(options).send(batch(["a"]));
}

/** The same of one that is never replicated, on a log that went offline or did not. */
function codeAfterLostWait(offline: Error | null): Promise<number> {
  const append = () => ({
    error: null,
    baseOffset: 0,
    lastOffset: 0,
    logAppendTimeMs: -1,
    logStartOffset: 0,
    duplicate: false,
  });
  return codeOf({
    partition: { log: { offline, active: FAST_DISK }, append, whenReplicated: endingIn(false) },
  });
}

Deno.test("an acks=all produce returns KAFKA_STORAGE_ERROR if the log could not be flushed", async () => {
  assert.equal(await codeAfterLostWait(new Error("the disk failed")), ErrorCode.KAFKA_STORAGE_ERROR);
});

Deno.test("an acks=all produce returns NOT_LEADER_OR_FOLLOWER if the leader changes while it waits", async () => {
  assert.equal(await codeAfterLostWait(null), ErrorCode.NOT_LEADER_OR_FOLLOWER);
});

Deno.test("a leader out of contact with the controller returns NOT_LEADER_OR_FOLLOWER instead of OUT_OF_ORDER_SEQUENCE_NUMBER", async () => {
  // A leader that was cut off refused for good what followed a batch that its successor had acknowledged (seed 110239).
  const log = { logStartOffset: 0 };
  const outOfOrder = { log, append: () => ({ error: "out-of-order-sequence", message: "" }) };
  assert.equal(await codeOf({ partition: outOfOrder }), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  assert.equal(await codeOf({ partition: outOfOrder, hasLease: false }), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  const tooLarge = { log, append: () => ({ error: "message-too-large", message: "" }) };
  assert.equal(await codeOf({ partition: tooLarge, hasLease: false }), ErrorCode.MESSAGE_TOO_LARGE);
});

Deno.test("produce: in-flight batches after a refused batch get the same error; a real sequence gap gets OUT_OF_ORDER_SEQUENCE_NUMBER", async () => {
  const { NOT_ENOUGH_REPLICAS: REFUSED, OUT_OF_ORDER_SEQUENCE_NUMBER: GAP } = ErrorCode;
  const known = { producerEpoch: 0, lastSequence: 2 };
  const log = { logStartOffset: 0, producers: { find: () => known } };
  const append = () => ({ error: "out-of-order-sequence", message: "" });
  const { partition, send } = connect({ partition: { log, append } });
  const sendAt = (baseSequence: number, producerId = 7) =>
    send(batch(["a"], { producerId, producerEpoch: 0, baseSequence }));
  const refuseAt = async (baseSequence: number) => {
    partition.hasEnoughInSync = false;
    assert.equal(await sendAt(baseSequence), REFUSED);
    partition.hasEnoughInSync = true;
  };
  await refuseAt(5);
  assert.equal(await sendAt(5), GAP, "the refused batch itself");
  await refuseAt(5);
  assert.equal(await sendAt(6, 8), GAP, "another producer");
  for (const sequence of [6, 7, 8, 9]) assert.equal(await sendAt(sequence), REFUSED);
  assert.equal(await sendAt(6), GAP, "sent again without the refused batch");
  await refuseAt(5);
  known.lastSequence = 5;
  assert.equal(await sendAt(7), GAP, "the refused batch has been stored since");
});

/** A leader whose log does not know the producer, and so takes any sequence. `stored` counts what it took. */
function connectAsUnknown(isReplicated = true) {
  const log = { offline: null, stored: 0, active: FAST_DISK, producers: { find: () => undefined } };
  const append = () => ({ error: null, baseOffset: log.stored, lastOffset: log.stored++, duplicate: false });
  const { partition, state, send } = connect({
    partition: { log, append, whenReplicated: endingIn(isReplicated) },
  });
  const sendAt = (baseSequence: number) =>
    send(batch(["a"], { producerId: 7, producerEpoch: 0, baseSequence }));
  return { log, partition, state, sendAt };
}

Deno.test("after a producer's first batch is refused, its later batches get the same error until the first is resent", async () => {
  for (const errorCode of [ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]) {
    const { log, state, sendAt } = connectAsUnknown();
    state.notLed = errorCode;
    assert.equal(await sendAt(0), errorCode);
    delete state.notLed;
    for (const sequence of [1, 2, 3, 4]) assert.equal(await sendAt(sequence), errorCode);
    assert.equal(log.stored, 0);
    for (const sequence of [0, 1, 2, 3, 4, 5]) assert.equal(await sendAt(sequence), ErrorCode.NONE);
  }
});

Deno.test("after a producer's first batch is truncated by a leader change, its next batch gets NOT_LEADER_OR_FOLLOWER", async () => {
  const { log, sendAt } = connectAsUnknown(false);
  assert.equal(await sendAt(0), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(await sendAt(1), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(log.stored, 1);
});

Deno.test("a new leader answers an unknown producer's non-first batches with NOT_LEADER_OR_FOLLOWER, and accepts their retries", async () => {
  for (const retried of [[0, 1, 2], [1, 2]]) {
    const { log, partition, sendAt } = connectAsUnknown();
    Object.assign(partition, { leaderEpoch: 1, state: { replicas: [1, 2] } });
    for (const sequence of [1, 2]) assert.equal(await sendAt(sequence), ErrorCode.NOT_LEADER_OR_FOLLOWER);
    assert.equal(log.stored, 0);
    for (const sequence of retried) assert.equal(await sendAt(sequence), ErrorCode.NONE);
  }
});

Deno.test("after a NOT_ENOUGH_REPLICAS refusal, an unknown producer's later batches get that error once, and their retries are stored", async () => {
  const { log, partition, sendAt } = connectAsUnknown();
  partition.hasEnoughInSync = false;
  await sendAt(3);
  partition.hasEnoughInSync = true;
  const inFlight = [100, 101, 102, 103, 104];
  for (const sequence of inFlight) assert.equal(await sendAt(sequence), ErrorCode.NOT_ENOUGH_REPLICAS);
  for (const sequence of inFlight) assert.equal(await sendAt(sequence), ErrorCode.NONE);
  assert.equal(log.stored, inFlight.length);
});
