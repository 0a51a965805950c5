/** Pipelined requests share a write, and otherwise behave as if they had been sent one by one. */

import assert from "node:assert/strict";
import { Prng } from "../simulator/prng.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { produce } from "../../src/common/protocol/messages/00_produce.ts";
import { listOffsets } from "../../src/common/protocol/messages/02_list_offsets.ts";
import { findCoordinator } from "../../src/common/protocol/messages/10_find_coordinator.ts";
import { initProducerId } from "../../src/common/protocol/messages/22_init_producer_id.ts";
import { batch } from "../harness/batches.ts";
import { BOTH, SMALL_SEGMENTS, StagedCluster } from "./staged_cluster.ts";

const { NONE, KAFKA_STORAGE_ERROR } = ErrorCode;
const DAY_MS = 86_400_000;

async function started(replicas = [1], configs: Record<string, string> = {}): Promise<StagedCluster> {
  const staged = new StagedCluster(replicas.map(() => BOTH), {
    "log.reserved.disk.bytes": 0,
    "log.retention.ms": -1,
  });
  await staged.start();
  for (const topic of ["t", "model"]) {
    await staged.createTopic(topic, replicas, configs);
    await staged.leaderOf(topic);
  }
  return staged;
}

function requestOf(staged: StagedCluster, records: Uint8Array, name = "t") {
  const { topicId } = staged.replica(1, name)!;
  return {
    acks: -1,
    timeoutMs: 30_000,
    topicData: [{ name, topicId, partitionData: [{ index: 0, records }] }],
  };
}

/** Sends a request for each batch. Returns the error code and the base offset of each. */
async function pipeline(
  staged: StagedCluster,
  batches: readonly Uint8Array[],
  { topic = "t", transactionalId = null as string | null } = {},
) {
  const requests = batches.map((records) => ({ ...requestOf(staged, records, topic), transactionalId }));
  const responses = await staged.sendTogether(
    1,
    (connection) => Promise.all(requests.map((one) => connection.send(produce, one))),
  );
  return responses.map(({ responses: [topic] }) => {
    const { errorCode, baseOffset } = topic!.partitionResponses[0]!;
    return [errorCode, baseOffset];
  });
}

/** Batches of one record each, from an idempotent producer. */
function numbered(sequences: readonly number[], producer = {}): Uint8Array[] {
  return sequences.map((baseSequence) =>
    batch([{ value: `${baseSequence}`, timestamp: 1 }], {
      producerId: 7,
      producerEpoch: 0,
      baseSequence,
      ...producer,
    })
  );
}

function acceptedAt(offsets: readonly number[]): number[][] {
  return offsets.map((offset) => [NONE, offset]);
}

/** Counts the writes to the segments of "t" on a node, and calls `before` ahead of each. */
function watchWrites(staged: StagedCluster, id: number, before = () => {}): { count: number } {
  const writes = { count: 0 };
  staged.node(id).machine.faults.onOperation = (action, path) => {
    if (action !== "write" || !/\/t-0\/\d+\.log$/.test(path)) return;
    writes.count++;
    before();
  };
  return writes;
}

/** Everything that an append changes. */
function stateOf(staged: StagedCluster, topic = "t") {
  const { log } = staged.replica(1, topic)!;
  return {
    offsets: [log.logEndOffset, log.highWatermark, log.lastStableOffset],
    segments: log.segments.list.map((
      { baseOffset, sizeBytes, maxTimestamp },
    ) => [baseOffset, sizeBytes, maxTimestamp]),
    indexes: [log.active.indexes!.offsets.encode().slice(), log.active.indexes!.times.encode().slice()],
    producers: log.producers.encodeBefore(Infinity),
    fileBytes: log.active.file().size,
  };
}

for (const configs of [{}, { "flush.messages": "1" }]) {
  Deno.test(`five pipelined batches are stored with one disk write on each replica, with ${JSON.stringify(configs)}`, async () => {
    const staged = await started([1, 2, 3], configs);
    await pipeline(staged, numbered([0]));
    const before = stateOf(staged);
    const assertHidden = () => assert.deepEqual(stateOf(staged), before);
    const writes = [watchWrites(staged, 1, assertHidden), watchWrites(staged, 2), watchWrites(staged, 3)];
    assert.deepEqual(await pipeline(staged, numbered([1, 2, 3, 4, 5])), acceptedAt([1, 2, 3, 4, 5]));
    assert.deepEqual(writes.map(({ count }) => count), [1, 1, 1]);
    for (const id of [1, 2, 3]) assert.equal(staged.replica(id, "t")!.localEndOffset, 6);
  });
}

Deno.test("a follower stores batches that the leader pushed and that arrive together with a single disk write", async () => {
  const staged = await started([1, 2, 3]);
  for (let count = 0; count < 8; count++) await staged.write("t", [{ value: "fill" }]);
  const writes = [watchWrites(staged, 2), watchWrites(staged, 3)];
  const link = staged.world.fabric.link("10.0.0.1", "10.0.0.2");
  link.cut = true;
  for (const records of numbered([0, 1, 2, 3])) {
    staged.replica(1, "t")!.append(records);
    await staged.wait(5);
  }
  link.cut = false;
  await staged.reach(() => staged.replica(1, "t")!.highWatermark === 12);
  assert.deepEqual(writes.map(({ count }) => count), [1, 4]);
});

Deno.test("pipelined batches of a transaction take two disk writes: one for the first batch and one for all the rest", async () => {
  const staged = await started();
  const transactionalId = "payments";
  await staged.send(1, findCoordinator, { keyType: 1, coordinatorKeys: [transactionalId] });
  await staged.wait(1000);
  const { producerId, producerEpoch } = await staged.send(1, initProducerId, {
    transactionalId,
    transactionTimeoutMs: 60_000,
  });
  const batches = numbered([0, 1, 2, 3], { producerId, producerEpoch, isTransactional: true });
  const outside = numbered([4], { producerId, producerEpoch });
  const writes = watchWrites(staged, 1);
  assert.deepEqual(await pipeline(staged, [...batches, ...outside], { transactionalId }), [
    ...acceptedAt([0, 1, 2, 3]),
    [ErrorCode.INVALID_TXN_STATE, -1],
  ]);
  assert.equal(writes.count, 2);
  assert.equal(staged.replica(1, "t")!.lastStableOffset, 0);
});

for (const replicas of [[1], [1, 2, 3]]) {
  Deno.test(`on a full disk, all pipelined batches of one write get KAFKA_STORAGE_ERROR and none is stored, with ${replicas.length} replicas`, async () => {
    const staged = await started(replicas, { "index.interval.bytes": "0" });
    await pipeline(staged, numbered([0]));
    const before = stateOf(staged);
    const { medium } = staged.node(1).machine;
    const { capacityBytes } = medium;
    // One of the batches would fit.
    watchWrites(staged, 1, () => medium.capacityBytes = medium.usedBytes + 100);
    assert.deepEqual(await pipeline(staged, numbered([1, 2, 3])), Array(3).fill([KAFKA_STORAGE_ERROR, -1]));
    assert.deepEqual(stateOf(staged), before);
    watchWrites(staged, 1);
    medium.capacityBytes = capacityBytes;
    assert.deepEqual(
      await pipeline(staged, numbered([4])),
      [[KAFKA_STORAGE_ERROR, -1]],
      "a batch that was in flight",
    );
    assert.deepEqual(await pipeline(staged, numbered([1, 2, 3, 4])), acceptedAt([1, 2, 3, 4]));
  });
}

Deno.test("a failed disk write of pipelined acks=0 batches closes the producer's connection", async () => {
  const staged = await started();
  await pipeline(staged, numbered([0]));
  watchWrites(staged, 1, () => staged.node(1).machine.medium.capacityBytes = 0);
  const connection = await staged.sendTogether(1, async (connection) => {
    const requests = numbered([1, 2]).map((records) => ({ ...requestOf(staged, records), acks: 0 }));
    await Promise.all(requests.map((one) => connection.send(produce, one, { noResponse: true })));
    return connection;
  });
  await staged.reach(() => connection.closed);
});

Deno.test("after a kill in the middle of one disk write of several batches, retries store each batch exactly once", async () => {
  const staged = await started();
  await pipeline(staged, numbered([0]));
  const survivors = new Set<number>();
  for (let first = 1; first < 25; first += 4) {
    const sequences = [first, first + 1, first + 2, first + 3];
    watchWrites(staged, 1, () => staged.node(1).crash("process"));
    await assert.rejects(pipeline(staged, numbered(sequences)), { name: "NetworkError" });
    watchWrites(staged, 1);
    await staged.start();
    survivors.add((await staged.leaderOf("t")).log.logEndOffset - first);
    assert.deepEqual(await pipeline(staged, numbered(sequences)), acceptedAt(sequences));
  }
  assert(survivors.size > 1, "the writes were torn in different batches");
  assert.deepEqual(
    [...(await staged.read("t")).values()],
    Array.from({ length: 25 }, (_, offset) => `=${offset}`),
  );
});

Deno.test("a ListOffsets request pipelined after Produce requests returns an end offset that includes their batches", async () => {
  const staged = await started();
  await pipeline(staged, numbered([0]));
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
  const [, listed] = await staged.sendTogether(1, (connection) =>
    Promise.all([
      Promise.all(numbered([1, 2]).map((records) => connection.send(produce, requestOf(staged, records)))),
      connection.send(listOffsets, { replicaId: -1, isolationLevel: 0, topics }),
    ]));
  assert.equal(listed.topics[0]!.partitions[0]!.offset, 3);
});

/** Mostly valid batches, with retries, gaps, new epochs, wrong checksums and timestamps that roll the segment. */
function* randomBatches(prng: Prng): Generator<Uint8Array, never> {
  const producers = [7, 8].map((producerId) => ({ producerId, producerEpoch: 0, baseSequence: 0 }));
  const sent: Uint8Array[] = [];
  for (let timestamp = 1;; timestamp += prng.chance(0.03) ? 8 * DAY_MS : 1) {
    const producer = producers[prng.chance(0.15) ? 1 : 0]!;
    const value = "x".repeat(prng.below(prng.chance(0.1) ? 3000 : 50));
    const records = Array.from({ length: 1 + prng.below(3) }, () => ({ value, timestamp }));
    if (prng.chance(0.03)) {
      Object.assign(producer, { producerEpoch: producer.producerEpoch + 1, baseSequence: 0 });
    }
    if (prng.chance(0.1) && sent.length > 0) yield prng.pick(sent.slice(-8));
    if (prng.chance(0.05)) yield batch(records, { ...producer, baseSequence: producer.baseSequence + 1 });
    if (prng.chance(0.05)) yield batch(records, producer).fill(1, -1);
    if (prng.chance(0.3)) yield batch(records);
    sent.push(batch(records, { ...producer, compression: prng.pick(["none", "gzip"] as const) }));
    producer.baseSequence += records.length;
    yield sent.at(-1)!;
  }
}

for (const [seed, configs] of [{}, SMALL_SEGMENTS, { "compression.type": "lz4" }].entries()) {
  Deno.test(`pipelined Produce requests give the same responses and log as sequential ones, with ${JSON.stringify(configs)}`, async () => {
    const staged = await started([1], configs);
    const prng = new Prng(seed);
    const source = randomBatches(prng);
    const writes = watchWrites(staged, 1);
    const offsets = new Set<unknown>();
    for (let round = 0; round < 40; round++) {
      const batches = Array.from({ length: 2 + prng.below(12) }, () => source.next().value);
      const expected = [];
      for (const records of batches) expected.push(...await pipeline(staged, [records], { topic: "model" }));
      assert.deepEqual(await pipeline(staged, batches), expected);
      assert.deepEqual(stateOf(staged), stateOf(staged, "model"));
      for (const [, offset] of expected) offsets.add(offset);
    }
    assert.deepEqual(await staged.read("t"), await staged.read("model"));
    assert(writes.count < 0.8 * offsets.size, `${writes.count} writes for ${offsets.size} batches`);
  });
}
