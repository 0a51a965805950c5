/** What a Fetch that waits leaves behind: nothing, for consumers poll the same connection for days. */

import assert from "node:assert/strict";
import type { BrokerContext } from "../../../../../src/engine/broker/context.ts";
import { FetchSessions } from "../../../../../src/engine/broker/fetch/session.ts";
import { FetchPlace } from "../../../../../src/engine/broker/fetch/waiting_fetches.ts";
import { fetchApi } from "../../../../../src/engine/broker/handlers/01_fetch.ts";
import { Timeouts } from "../../../../../src/common/core/work/timeouts.ts";
import { STORAGE_ERROR } from "../../../../../src/engine/log/read/log_read.ts";
import { BrokerCounters, Traffic } from "../../../../../src/common/metrics/traffic.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type { FetchRequest, FetchResponse } from "../../../../../src/common/protocol/messages/01_fetch.ts";
import { handlerOf } from "../../../../../src/engine/server/declaration.ts";
import type { RequestContext } from "../../../../../src/engine/server/handlers.ts";
import { noQuotas, openAccess } from "../../../../harness/access.ts";
import { answerOf } from "../../../../harness/handler.ts";
import { Prng } from "../../../../simulator/prng.ts";

/** A broker that leads one empty partition, and the timer that it set last. */
function brokerWithEmptyPartition() {
  const watches = new FetchPlace();
  const partition = {
    fetches: { readers: watches },
    highWatermark: 0,
    lastStableOffset: 0,
    offsetAfterGap: (offset: number) => offset,
    checkEpoch: () => ErrorCode.NONE,
    traffic: new Traffic(),
    log: {
      logStartOffset: 0,
      logEndOffset: 0,
      read: () => ({ kind: "records", records: new Uint8Array(0) }),
    },
  };
  const timer = { expire: () => {} };
  const timers = {
    after(_: number, task: () => void) {
      timer.expire = task;
      return { cancel() {} };
    },
  };
  const broker = {
    platform: { clock: { monotonicMs: () => 0 }, timers },
    timeouts: new Timeouts({ clock: { monotonicMs: () => 0 }, timers }),
    access: openAccess,
    quotas: noQuotas,
    fetchSessions: new FetchSessions(new Prng(1), () => 1_000),
    groups: { readers: { onRequest() {}, onRecords() {} } },
    config: { get: (name: string) => name === "replica.selector.class" ? null : 1_000_000 },
    replicas: { leaderOf: () => partition, find: () => partition, counters: new BrokerCounters() },
  };
  return { broker: broker as unknown as BrokerContext, watches, timer };
}

const request = {
  replicaId: -1,
  replicaState: { replicaId: -1, replicaEpoch: -1 },
  maxWaitMs: 500,
  minBytes: 1,
  maxBytes: 1_000_000,
  isolationLevel: 0,
  sessionId: 0,
  sessionEpoch: -1,
  topics: [{
    topic: "t",
    partitions: [{
      partition: 0,
      currentLeaderEpoch: -1,
      fetchOffset: 0,
      lastFetchedEpoch: -1,
      logStartOffset: -1,
      partitionMaxBytes: 1_000_000,
    }],
  }],
  forgottenTopicsData: [],
} as unknown as FetchRequest;

Deno.test("a partition keeps no reference to a fetch that has completed after a wait", async () => {
  const { broker, watches, timer } = brokerWithEmptyPartition();
  const answer = answerOf(handlerOf(fetchApi, broker), request, { apiVersion: 12, connection: {} });
  assert.equal(watches.size, 1);
  timer.expire();
  const { responses } = await answer as FetchResponse;
  assert.equal(responses.length, 1);
  assert.equal(watches.size, 0);
});

Deno.test("a fetch whose client has disconnected stops listening on its partitions", () => {
  const { broker, watches } = brokerWithEmptyPartition();
  const connection = { closed: false };
  const context = { apiVersion: 12, connection } as unknown as RequestContext;
  void answerOf(handlerOf(fetchApi, broker), request, context);
  assert.equal(watches.size, 1);
  connection.closed = true;
  context.wait!.onClientEnded();
  assert.equal(watches.size, 0);
});

Deno.test("on a disk failure, Fetch v5 returns NOT_LEADER_OR_FOLLOWER and Fetch v6 returns KAFKA_STORAGE_ERROR", async () => {
  const { broker } = brokerWithEmptyPartition();
  broker.replicas.find("t", 0)!.log.read = () => STORAGE_ERROR;
  for (const [apiVersion, error] of [[5, "NOT_LEADER_OR_FOLLOWER"], [6, "KAFKA_STORAGE_ERROR"]] as const) {
    const context = { apiVersion, connection: {} };
    const { responses } = await answerOf(handlerOf(fetchApi, broker), request, context) as FetchResponse;
    assert.equal(responses[0]!.partitions[0]!.errorCode, ErrorCode[error]);
  }
});

Deno.test("a fetch returns without waiting for its timeout if records arrive on one partition while another is read from disk", async () => {
  const { broker, watches } = brokerWithEmptyPartition();
  const empty = broker.replicas.leaderOf("t", 0) as unknown as { highWatermark: number };
  const loading = Promise.withResolvers<{ kind: "records"; records: Uint8Array }>();
  const cold = {
    ...empty,
    highWatermark: 5,
    log: {
      logStartOffset: 0,
      config: { maxMessageBytes: 1_000 },
      read: () => ({ kind: "cold", load: () => loading.promise }),
    },
  };
  const find = (_: string, index: number) => index === 0 ? empty : cold;
  Object.assign(broker.replicas, { leaderOf: find, find });
  const wanted = request.topics[0]!.partitions[0]!;
  const both = {
    ...request,
    minBytes: 100,
    topics: [{ topic: "t", partitions: [wanted, { ...wanted, partition: 1 }] }],
  };
  const connection = {};
  const answer = answerOf(handlerOf(fetchApi, broker), both, { apiVersion: 12, connection } as never);
  empty.highWatermark = 3;
  loading.resolve({ kind: "records", records: new Uint8Array(10) });
  for (let turn = 0; turn < 20; turn++) await Promise.resolve();
  assert.equal(watches.size, 0, "nobody would tell a watch of what came before it");
  const { responses } = await answer as FetchResponse;
  assert.deepEqual(responses[0]!.partitions.map((one) => one.records?.byteLength), [0, 10]);
});

Deno.test("large fetches that time out together are each read in their own event-loop iteration", async () => {
  const { broker, timer } = brokerWithEmptyPartition();
  let reads = 0;
  const { log } = broker.replicas.find("t", 0)!;
  const { read } = log;
  log.read = (...options) => (reads++, read(...options));
  const turns: (() => void)[] = [];
  broker.platform.timers.yield = () => new Promise((resolve) => void turns.push(resolve));
  const [wanted] = request.topics[0]!.partitions;
  const partitions = Array.from({ length: 40 }, (_, partition) => ({ ...wanted!, partition }));
  const many = { ...request, topics: [{ topic: "t", partitions }] } as unknown as FetchRequest;
  const connection = {};
  const expiries: (() => void)[] = [];
  const answers = [0, 1, 2].map(() => {
    const answer = answerOf(handlerOf(fetchApi, broker), many, { apiVersion: 12, connection } as never);
    expiries.push(timer.expire);
    return answer;
  });
  reads = 0;
  for (const expire of expiries) expire();
  assert.equal(reads, 0, "the turn in which the time is up belongs to all");
  for (const [index, begin] of turns.entries()) {
    begin();
    await answers[index];
    assert.equal(reads, 40 * (index + 1));
  }
  assert.equal(turns.length, 3);
});
