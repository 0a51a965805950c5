/** How a follower copies what its leader has, whatever the leader answers (KIP-227, KIP-279, KIP-595). */

import assert from "node:assert/strict";
import type { ReplicaResponse } from "../../../../../src/engine/broker/repair/log_comparison.ts";
import type { Partition } from "../../../../../src/engine/broker/replica/partition.ts";
import { LeaderFetcher } from "../../../../../src/engine/broker/replication/leader_fetcher.ts";
import { ByteQuota } from "../../../../../src/common/core/work/byte_quota.ts";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import { nodeId, type Uuid } from "../../../../../src/common/core/ids.ts";
import type { LogConfig } from "../../../../../src/engine/log/log_config.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { MemoryNetwork } from "../../../../../src/common/platform/network/memory_network.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import {
  fetch,
  type FetchRequest,
  type FetchResponse,
} from "../../../../../src/common/protocol/messages/01_fetch.ts";
import { fetchSnapshot } from "../../../../../src/common/protocol/messages/59_fetch_snapshot.ts";
import { listOffsets } from "../../../../../src/common/protocol/messages/02_list_offsets.ts";
import { handlerTable } from "../../../../../src/engine/server/shared_apis/api_versions.ts";
import { handler } from "../../../../../src/engine/server/handlers.ts";
import { Server } from "../../../../../src/engine/server/server.ts";
import { batchOf, ManualTime } from "../../../../harness/log_world.ts";
import { NO_JITTER } from "../../../../harness/no_jitter.ts";
import { replicaOn, stateOf, type TestReplica } from "../../../../harness/replica.ts";
import { LeaderContact } from "../../../../../src/engine/broker/replication/leader_contact.ts";

type Data = FetchResponse["responses"][number]["partitions"][number];

const TOPIC_ID = "AAAAAAAAAAAAAAAAAAAAJg" as Uuid;
const features = () => ({ supported: [], finalized: new Map(), finalizedEpoch: -1 });

/** Lets everything run that waits for nothing but promises. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 300; turn++) await Promise.resolve();
}

/** A leader that answers as the test says, one request at a time, and a fetcher of node 2 that fetches from it. */
class World implements AsyncDisposable {
  readonly time = new ManualTime();
  /** What was asked, in order. */
  readonly requests: FetchRequest[] = [];
  /** The sessions whose wait the follower wanted to end. */
  readonly woken: number[] = [];
  /** Where the leader's log begins and ends, for ListOffsets. */
  readonly range = { start: 0, end: 0 };
  /** The leader's log, where a test needs its producers. */
  log: PartitionLog | null = null;
  /** Why it does not tell them. */
  producersError: number = ErrorCode.NONE;
  /** The follower's broker, as it is registered. */
  readonly self = { id: nodeId(2), epoch: 20 };
  hasRoom = true;
  readonly fetcher: LeaderFetcher;
  readonly #network = new MemoryNetwork();
  /** The response to a comparison of batches. By default the leader has none to compare. */
  compared: ReplicaResponse | null = {
    id: nodeId(1),
    logStartOffset: 0,
    logEndOffset: Infinity,
    highWatermark: 0,
    missingTo: -1,
    epochs: [],
    batches: new Uint8Array(0),
  };
  readonly #server: Server;
  readonly #waiting: ((response: FetchResponse) => void)[] = [];

  constructor() {
    this.#server = new Server({
      random: NO_JITTER,
      clock: this.time.clock,
      timers: this.time,
      network: this.#network,
      logger: silentLogger,
      limits: {
        maxRequestBytes: 1e6,
        maxConnections: 10,
        maxConnectionsPerIp: 10,
        maxIdleMs: 1e9,
        maxInFlight: 10,
      },
    });
    const address = this.#server.bind("PLAINTEXT", { host: "memory", port: 0 });
    const answerFetch = handler(fetch, (request) => {
      if (request.wakesSessionId > 0) {
        this.woken.push(request.wakesSessionId);
        return { sessionId: 0, responses: [] };
      }
      this.requests.push(request);
      return new Promise<FetchResponse>((resolve) => this.#waiting.push(resolve));
    }, { overlap: "same" });
    const answerOffsets = handler(listOffsets, ({ topics }) => ({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, timestamp }) => ({
          partitionIndex,
          errorCode: ErrorCode.NONE,
          timestamp: -1,
          offset: timestamp === -1 ? this.range.end : this.range.start,
          leaderEpoch: 1,
        })),
      })),
    }));
    const answerProducers = handler(fetchSnapshot, ({ topics }) => ({
      errorCode: ErrorCode.NONE,
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partition: index, snapshotId }) => ({
          index,
          errorCode: this.producersError,
          snapshotId,
          size: 0,
          position: 0,
          unalignedRecords: this.log?.producers.encodeBefore(snapshotId.endOffset) ?? new Uint8Array(0),
        })),
      })),
    }), { isOwn: true });
    const handlers = [answerFetch, answerOffsets, answerProducers];
    this.#server.serve("PLAINTEXT", handlerTable(handlers, features));
    const unlimited = () => new ByteQuota(this.time.clock, () => Infinity);
    this.fetcher = new LeaderFetcher({
      random: NO_JITTER,
      hasRoom: () => this.hasRoom,
      others: { ask: () => Promise.resolve(this.compared) },
      leaderId: nodeId(1),
      self: () => this.self,
      address: () => address,
      contact: new LeaderContact({
        clock: this.time.clock,
        pausedMs: () => 0,
        patienceMs: 30_000,
        maxWaitMs: 30_000,
        onUnreachable: () => {},
        onReached: () => {},
      }),
      clock: this.time.clock,
      logger: silentLogger,
      quotas: { leader: unlimited(), follower: unlimited(), rebalance: unlimited() },
      connection: {
        network: this.#network,
        clock: this.time.clock,
        timers: this.time,
        clientId: "follower",
        softwareVersion: "1.0",
        requestTimeoutMs: 30_000,
      },
      settings: {
        maxBytes: 1e6,
        maxResponseBytes: 1e7,
        maxWaitMs: 500,
        minBytes: 1,
        backoffMs: 1000,
        isForwarding: false,
      },
    });
  }

  /** Node 2's replica of a partition that node 1 leads in epoch 1. */
  async replica(index = 0, config: Partial<LogConfig> = {}): Promise<TestReplica> {
    const replica = await replicaOn(2, stateOf(), { time: this.time, config });
    Object.assign(replica.partition, { topicId: TOPIC_ID, index });
    return replica;
  }

  async follow(partition: Partition): Promise<void> {
    this.fetcher.follow(partition);
    await settle();
  }

  /** Answers the oldest request that waits, with what there is of each partition. */
  async answer(data: Record<number, Partial<Data>>, options: Partial<FetchResponse> = {}): Promise<void> {
    const respond = this.#waiting.shift();
    assert.ok(respond !== undefined, "a request waits");
    const partitions = Object.entries(data).map(([index, one]): Data => ({
      partitionIndex: Number(index),
      errorCode: ErrorCode.NONE,
      highWatermark: 0,
      logStartOffset: 0,
      abortedTransactions: null,
      records: new Uint8Array(0),
      ...one,
    }));
    const responses = partitions.length === 0 ? [] : [{ topic: "", topicId: TOPIC_ID, partitions }];
    respond({ sessionId: 7, responses, ...options });
    await settle();
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  /** What the last request names: `index@offset epoch`. */
  get asked(): string[] {
    return this.requests.at(-1)!.topics.flatMap(({ partitions }) =>
      partitions.map((one) => `${one.partition}@${one.fetchOffset} ${one.lastFetchedEpoch}`)
    );
  }

  /** Where the log begins of the partition that was named last, in whichever request. */
  get toldLogStartOffset(): number {
    const topics = this.requests.flatMap(({ topics }) => topics);
    return topics.flatMap(({ partitions }) => partitions).at(-1)!.logStartOffset;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.fetcher.close();
    await this.#server.stop(0);
  }
}

/** A batch as a leader in `epoch` has written it. */
function written(baseOffset: number, values: readonly string[], epoch = 1): Uint8Array {
  return batchOf(values, { baseOffset, partitionLeaderEpoch: epoch });
}

Deno.test("a follower appends fetched records, and immediately sends its next fetch from the new log end offset", async () => {
  await using world = new World();
  const { partition, log } = await world.replica();
  await world.follow(partition);
  assert.deepEqual(world.asked, ["0@0 -1"]);
  assert.equal(world.requests[0]!.replicaState.replicaEpoch, 20);
  await world.answer({ 0: { records: written(0, ["a", "b"]), highWatermark: 1 } });
  assert.equal(log.logEndOffset, 2);
  assert.equal(log.highWatermark, 1);
  assert.deepEqual(world.asked, ["0@2 1"]);
  assert.equal(world.requests[1]!.sessionEpoch, 1);
  await world.answer({ 0: { highWatermark: 2 } });
  assert.equal(log.highWatermark, 2);
  assert.deepEqual(world.asked, [], "what has not changed is not said again");
});

Deno.test("a follower truncates its log at the diverging offset, and fetches again from that offset", async () => {
  await using world = new World();
  const { partition, log } = await world.replica();
  log.appendAsFollower(written(0, ["a"], 0));
  log.appendAsFollower(written(1, ["lost"], 0));
  await world.follow(partition);
  assert.deepEqual(world.asked, ["0@2 0"]);
  await world.answer({ 0: { divergingEpoch: { epoch: 0, endOffset: 1 }, highWatermark: 2 } });
  assert.equal(log.logEndOffset, 1);
  // The request that went out meanwhile names nothing.
  while (world.asked.length === 0) await world.answer({});
  assert.deepEqual(world.asked, ["0@1 0"]);
  await world.answer({ 0: { records: written(1, ["kept"]) } });
  assert.equal(log.logEndOffset, 2);
});

Deno.test("on divergence, a follower also drops records that its leader has deleted (seed 730671)", async () => {
  await using world = new World();
  const { partition, log } = await world.replica();
  log.appendAsFollower(written(0, ["a"], 0));
  log.appendAsFollower(written(1, ["lost"], 0));
  log.appendAsFollower(written(2, ["lost"], 0));
  await world.follow(partition);
  // The leader wrote from 1 on in another epoch, and has deleted all below 2: of epoch 0 it only knows that it is over.
  await world.answer({
    0: { divergingEpoch: { epoch: 0, endOffset: 2 }, highWatermark: 3, logStartOffset: 2 },
  });
  assert.deepEqual([log.segments.first.baseOffset, log.logEndOffset], [2, 2]);
  while (world.asked.length === 0) await world.answer({});
  assert.deepEqual(world.asked, ["0@2 -1"]);
});

Deno.test("a corrupt batch is not appended, and is fetched again after a backoff", async () => {
  await using world = new World();
  const { partition, log } = await world.replica();
  await world.follow(partition);
  const corrupt = written(0, ["a"]);
  corrupt[corrupt.length - 1]! ^= 1;
  await world.answer({ 0: { records: corrupt } });
  assert.equal(log.logEndOffset, 0);
  assert.equal(world.waiting, 0, "there is nothing else to ask for");
  world.time.advance(1000);
  await settle();
  assert.deepEqual(world.asked, ["0@0 -1"]);
});

Deno.test("a partition that the leader does not serve yet is refetched later, while other partitions keep replicating", async () => {
  await using world = new World();
  const [first, second] = [await world.replica(0), await world.replica(1)];
  await world.follow(first.partition);
  await world.follow(second.partition);
  await world.answer({ 0: { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER } });
  await world.answer({ 1: { records: written(0, ["b"]) } });
  assert.equal(second.log.logEndOffset, 1);
  assert.deepEqual(world.asked, ["1@1 1"]);
  world.time.advance(20);
  await settle();
  assert.deepEqual(world.woken, [7], "it ends the wait of the request in flight");
  await world.answer({});
  assert.deepEqual(world.asked, ["0@0 -1"]);
});

Deno.test("after FENCED_LEADER_EPOCH, a follower stops fetching the partition until the metadata has the next leader epoch", async () => {
  await using world = new World();
  const { partition } = await world.replica();
  await world.follow(partition);
  await world.answer({ 0: { errorCode: ErrorCode.FENCED_LEADER_EPOCH } });
  world.time.advance(60_000);
  await settle();
  assert.equal(world.requests.length, 1);
  partition.update(stateOf({ leaderEpoch: 2, partitionEpoch: 1 }));
  await world.follow(partition);
  assert.equal(world.requests[1]!.topics[0]!.partitions[0]!.currentLeaderEpoch, 2);
  assert.deepEqual(world.requests[1]!.forgottenTopicsData, [], "what is named again is not forgotten");
});

Deno.test("a follower behind the leader's log start offset discards its log and fetches from that offset", async () => {
  await using world = new World();
  const { partition, log } = await world.replica();
  log.appendAsFollower(written(0, ["old"]));
  Object.assign(world.range, { start: 50, end: 60 });
  await world.follow(partition);
  await world.answer({ 0: { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE } });
  world.time.advance(20);
  await settle();
  assert.deepEqual([log.logStartOffset, log.logEndOffset, log.highWatermark], [50, 50, 50]);
  assert.deepEqual(world.asked, ["0@50 -1"]);
});

Deno.test("a follower that resets its log to the leader's start offset first obtains the producer state (seed 6200322)", async () => {
  await using world = new World();
  const { partition, log } = await world.replica();
  const { log: leader } = await replicaOn(1, stateOf());
  leader.append(batchOf(["old"], { producerId: 7, producerEpoch: 0, baseSequence: 0, timestamp: 2e12 }), {
    leaderEpoch: 1,
  });
  world.log = leader;
  world.producersError = ErrorCode.NOT_LEADER_OR_FOLLOWER;
  Object.assign(world.range, { start: 50, end: 60 });
  await world.follow(partition);
  await world.answer({ 0: { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE } });
  assert.deepEqual([log.logEndOffset, world.waiting], [0, 0]);
  world.producersError = ErrorCode.NONE;
  world.time.advance(1000);
  await settle();
  await world.answer({ 0: { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE } });
  assert.equal(log.logEndOffset, 50);
  assert.equal(log.producers.find(7)?.lastSequence, 0);
});

Deno.test("a follower whose leader's log start offset lies inside a batch appends that whole batch and keeps replicating", async () => {
  // It could not append a batch from its middle on, or went back and forth between the two offsets.
  await using world = new World();
  const { partition, log } = await world.replica();
  Object.assign(world.range, { start: 2, end: 4 });
  await world.follow(partition);
  await world.answer({ 0: { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE } });
  world.time.advance(20);
  await settle();
  assert.deepEqual(world.asked, ["0@2 -1"]);
  const batch = { records: written(0, ["deleted", "deleted", "kept", "kept"]), logStartOffset: 2 };
  await world.answer({ 0: { ...batch, highWatermark: 4 } });
  while (world.asked.length === 0) await world.answer({});
  assert.deepEqual(world.asked, ["0@4 1"]);
  assert.deepEqual([log.logStartOffset, log.logEndOffset, log.highWatermark], [2, 4, 4]);
  await world.answer({ 0: { records: written(4, ["next"]), logStartOffset: 2 } });
  assert.equal(log.logEndOffset, 5);
});

Deno.test("a follower whose log end offset is beyond the leader's truncates its log to the leader's log end offset", async () => {
  await using world = new World();
  const { partition, log } = await world.replica();
  for (let offset = 0; offset < 5; offset++) log.appendAsFollower(written(offset, ["x"]));
  Object.assign(world.range, { start: 0, end: 3 });
  await world.follow(partition);
  await world.answer({ 0: { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE } });
  world.time.advance(20);
  await settle();
  assert.equal(log.logEndOffset, 3);
});

Deno.test("a follower whose log moves to another directory during a flush continues fetching at its log end offset", async () => {
  await using world = new World();
  const { partition, log } = await world.replica(0, { flushMessages: 1 });
  await world.follow(partition);
  const flushed = Promise.withResolvers<boolean>();
  log.flushedTo = () => flushed.promise;
  const records = written(0, ["a"]);
  await world.answer({ 0: { records: records.slice() } });
  const { log: copy } = await world.replica();
  copy.appendAsFollower(records);
  partition.useLog(copy);
  log.abandon();
  flushed.resolve(false);
  await settle();
  while (world.waiting > 0 && world.asked.length === 0) await world.answer({});
  assert.deepEqual(world.asked, ["0@1 1"]);
});

Deno.test("adding two partitions to a fetcher interrupts its pending fetch only once, and the next fetch includes both", async () => {
  await using world = new World();
  await world.follow((await world.replica(0)).partition);
  await world.answer({});
  for (const index of [1, 2]) await world.follow((await world.replica(index)).partition);
  assert.deepEqual([world.waiting, world.woken], [1, [7]]);
  await world.answer({ 0: { records: written(0, ["a"]) } });
  assert.deepEqual(world.asked, ["1@0 -1", "2@0 -1", "0@1 1"]);
});

Deno.test("handling OFFSET_OUT_OF_RANGE for one partition interrupts the pending fetch of another (seed 2030170)", async () => {
  await using world = new World();
  const { partition, log } = await world.replica(0);
  await world.follow(partition);
  await world.follow((await world.replica(1)).partition);
  await world.answer({});
  Object.assign(world.range, { start: 50, end: 60 });
  await world.answer({ 0: { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE } });
  assert.deepEqual([world.waiting, world.woken], [1, [7]]);
  await world.answer({});
  assert.equal(log.logStartOffset, 50);
});

Deno.test("a follower does not append records from a fetch that it sent in the previous leader epoch", async () => {
  await using world = new World();
  const { partition, log } = await world.replica();
  await world.follow(partition);
  await world.answer({});
  partition.update(stateOf({ leaderEpoch: 2, partitionEpoch: 1 }));
  await world.follow(partition);
  await world.answer({ 0: { records: written(0, ["late"]) } });
  assert.deepEqual([log.logEndOffset, world.asked], [0, ["0@0 -1"]]);
});

Deno.test("with flush.messages=1, a follower sends no fetch in a new leader epoch while its records are still being flushed", async () => {
  await using world = new World();
  const { partition, log } = await world.replica(0, { flushMessages: 1 });
  await world.follow(partition);
  log.flushedTo = () => new Promise(() => {});
  await world.answer({ 0: { records: written(0, ["a"]) } });
  partition.update(stateOf({ leaderEpoch: 2, partitionEpoch: 1 }));
  await world.follow(partition);
  assert.equal(world.requests.length, 1);
});

Deno.test("a follower sends a full fetch if the leader has lost the session", async () => {
  await using world = new World();
  const { partition } = await world.replica();
  await world.follow(partition);
  await world.answer({});
  assert.deepEqual(world.asked, []);
  await world.answer({}, { errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND, sessionId: 0 });
  assert.equal(world.requests.at(-1)!.sessionEpoch, 0);
  assert.deepEqual(world.asked, ["0@0 -1"]);
});

Deno.test("a broker that re-registers during a pending request sends a full fetch (seed 840827)", async () => {
  await using world = new World();
  const [first, second] = [await world.replica(0), await world.replica(1)];
  await world.follow(first.partition);
  await world.answer({});
  world.self.epoch = 21;
  await world.follow(second.partition);
  await world.answer({});
  assert.deepEqual(
    world.asked,
    ["0@0 -1", "1@0 -1"],
    "the leader knows its replicas by their broker's epoch",
  );
});

Deno.test("a follower always sends full fetches to a leader that keeps no sessions", async () => {
  await using world = new World();
  const { partition } = await world.replica();
  await world.follow(partition);
  await world.answer({}, { sessionId: 0 });
  assert.equal(world.requests.at(-1)!.sessionEpoch, 0);
  assert.deepEqual(world.asked, ["0@0 -1"]);
});

Deno.test("a fetch response is ignored by a replica that has become the leader", async () => {
  await using world = new World();
  const { partition, log } = await world.replica();
  await world.follow(partition);
  partition.update(stateOf({ leader: 2, leaderEpoch: 2, partitionEpoch: 1 }));
  world.fetcher.unfollow(partition);
  await world.answer({ 0: { records: written(0, ["late"]), highWatermark: 1 } });
  assert.equal(log.logEndOffset, 0);
  assert.equal(world.waiting, 0);
});

Deno.test("a follower adopts its leader's log start offset, and reports that offset in its next fetch", async () => {
  await using world = new World();
  const { partition, log } = await world.replica();
  await world.follow(partition);
  await world.answer({ 0: { records: written(0, ["a", "b", "c"]), highWatermark: 3 } });
  await world.answer({ 0: { highWatermark: 3, logStartOffset: 2 } });
  assert.equal(log.logStartOffset, 2);
  assert.equal(world.requests.at(-1)!.topics[0]!.partitions[0]!.logStartOffset, 2);
});

Deno.test("a follower reports a log start offset raised by its own retention, even without new records (KIP-392, seed 700020)", async () => {
  await using world = new World();
  const { partition, log } = await world.replica();
  await world.follow(partition);
  await world.answer({ 0: { records: written(0, ["a", "b", "c"]), highWatermark: 3 } });
  await world.answer({ 0: { highWatermark: 3 } });
  log.raiseLogStartOffset(2);
  world.fetcher.tell(partition);
  await settle();
  await world.answer({});
  assert.equal(world.toldLogStartOffset, 2);
});

Deno.test("a follower adopts the leader's higher log start offset even while a report of its own log start offset is pending", async () => {
  await using world = new World();
  const { partition, log } = await world.replica();
  await world.follow(partition);
  await world.answer({ 0: { records: written(0, ["a", "b", "c"]), highWatermark: 3 } });
  await world.answer({ 0: { highWatermark: 3 } });
  log.raiseLogStartOffset(1);
  world.fetcher.tell(partition);
  await settle();
  assert.deepEqual(world.woken, [7]);
  await world.answer({ 0: { highWatermark: 3, logStartOffset: 2 } });
  await world.answer({});
  assert.equal(log.logStartOffset, 2, "the leader does not say it again");
  assert.equal(world.toldLogStartOffset, 2);
});

Deno.test("a follower whose disk is full appends no records, but still adopts the leader's new log start offset", async () => {
  await using world = new World();
  const { partition, log } = await world.replica();
  await world.follow(partition);
  await world.answer({ 0: { records: written(0, ["a", "b"]), highWatermark: 2 } });
  world.hasRoom = false;
  for (const logStartOffset of [0, 2]) {
    await world.answer({ 0: { records: written(2, ["c"]), highWatermark: 3, logStartOffset } });
    assert.deepEqual([log.logStartOffset, log.logEndOffset], [logStartOffset, 2]);
    world.time.advance(500);
    await settle();
  }
  assert.equal(world.toldLogStartOffset, 2);
  world.hasRoom = true;
  await world.answer({ 0: { records: written(2, ["c"]), highWatermark: 3, logStartOffset: 2 } });
  assert.equal(log.logEndOffset, 3);
});
