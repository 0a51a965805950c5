/** Odd requests about records: to store, to read, to look for and to delete them. */

import { batch } from "../batches.ts";
import { produceTo } from "../requests.ts";
import type { OddCases, OddContext } from "./ask.ts";
import { INT64_MAX, INT64_MIN, LONG, UNKNOWN_ID, ZERO_ID } from "./names.ts";

const one = ({ idOf }: OddContext) => ({ name: "one", topic: "one", topicId: idOf("one") });
const absent = { name: "absent", topic: "absent", topicId: UNKNOWN_ID };
const nameless = { name: "", topic: "", topicId: ZERO_ID };
const time = 1_700_000_000_000;
const record = { key: "k", value: "v", timestamp: time };

/** To the topic "three", whose records nobody reads. */
function producing(...partitionData: readonly object[]) {
  return (context: OddContext) => ({
    acks: -1,
    timeoutMs: 3_000,
    topicData: [{ name: "three", topicId: context.idOf("three"), partitionData }],
  });
}

/** Bytes of a batch with one of them changed. */
function corrupt(at: number, value: number, records = batch([record])): Uint8Array {
  const copy = records.slice();
  copy[at] = value;
  return copy;
}

/** What an idempotent producer sends: its epoch, the first sequence and how many records. */
type Sent = readonly [epoch: number, sequence: number, count?: number];

/** Sends some batches of a producer of its own, and asks with the next one. */
const idempotent = (next: Sent, ...before: readonly Sent[]) => async (context: OddContext) => {
  // The name tells the case and the version.
  const producerId = Number(context.fresh.replace(/\D/g, "")) * 100 + context.version;
  const batchOf = ([producerEpoch, baseSequence, count = 1]: Sent) =>
    batch(Array(count).fill(record), { producerId, producerEpoch, baseSequence });
  for (const one of before) await produceTo(context.client, { topic: "three", partition: 2 }, batchOf(one));
  return producing({ index: 2, records: batchOf(next) })(context);
};
const INT_MAX = 2_147_483_647;

const good = { index: 0, records: batch([record]) };
const produce = {
  "no topic": { acks: -1, timeoutMs: 3_000 },
  "no partition": producing(),
  "empty records": producing({ index: 0, records: new Uint8Array(0) }),
  "a partition twice": producing(good, good),
  "partitions that are not there": producing({ ...good, index: 3 }, { ...good, index: -1 }),
  "a topic that is not there": { acks: 1, timeoutMs: 0, topicData: [{ ...absent, partitionData: [good] }] },
  "a topic without a name": { acks: 1, timeoutMs: 0, topicData: [{ ...nameless, partitionData: [good] }] },
  "acks that do not exist": (context: OddContext) => ({ ...producing(good)(context), acks: 2 }),
  "a timeout below zero": (context: OddContext) => ({ ...producing(good)(context), timeoutMs: -1 }),
  "a transactional id for plain records": (context: OddContext) => ({
    ...producing(good)(context),
    transactionalId: "t",
  }),
  "a damaged checksum": producing({ index: 0, records: corrupt(20, 99) }),
  "a batch that is cut off": producing({ index: 0, records: batch([record]).slice(0, -1) }),
  "a magic that does not exist": producing({ index: 0, records: corrupt(16, 7) }),
  "two batches": producing({ index: 0, records: new Uint8Array([...batch([record]), ...batch([record])]) }),
  "transactional records without a transaction": producing({
    index: 0,
    records: batch([record], { isTransactional: true, producerId: 5, producerEpoch: 0, baseSequence: 0 }),
  }),
  "control records": producing({ index: 0, records: batch([record], { isControl: true }) }),
  "a first offset that is not zero": producing({ index: 0, records: batch([record], { baseOffset: 7 }) }),
  "a sequence that does not begin with zero": producing({
    index: 0,
    records: batch([record], { producerId: 77_000, producerEpoch: 0, baseSequence: 5 }),
  }),
  "an epoch below zero": producing({
    index: 0,
    records: batch([record], { producerId: 77_001, producerEpoch: -1, baseSequence: 0 }),
  }),
  "the next sequence": idempotent([0, 1], [0, 0]),
  "the last batch again": idempotent([0, 1], [0, 0], [0, 1]),
  "the fifth last batch again": idempotent([0, 1], [0, 0], [0, 1], [0, 2], [0, 3], [0, 4], [0, 5]),
  "a batch of long ago again": idempotent([0, 0], [0, 0], [0, 1], [0, 2], [0, 3], [0, 4], [0, 5]),
  "a part of the last batch again": idempotent([0, 1], [0, 0, 3]),
  "more than the last batch again": idempotent([0, 0, 3], [0, 0, 2]),
  "a gap in the sequence": idempotent([0, 2], [0, 0]),
  "an older epoch": idempotent([0, 1], [1, 0]),
  "a newer epoch": idempotent([1, 0], [0, 0]),
  "a newer epoch that does not begin with zero": idempotent([1, 1], [0, 0]),
  "a sequence that begins anew": idempotent([0, 0], [0, INT_MAX]),
  "a sequence that begins anew within a batch": idempotent([0, 1], [0, INT_MAX, 2]),
  "records of the far future": producing({
    index: 0,
    records: batch([{ ...record, timestamp: 4_000_000_000_000 }]),
  }),
  "records without a time": producing({ index: 0, records: batch([{ ...record, timestamp: -1 }]) }),
  "zstd": producing({ index: 0, records: batch([record], { compression: "zstd" }) }),
  "no key where keys are needed": ({ idOf }: OddContext) => ({
    acks: -1,
    timeoutMs: 3_000,
    topicData: [{
      name: "compacted",
      topicId: idOf("compacted"),
      partitionData: [{ index: 0, records: batch([{ ...record, key: null }]) }],
    }],
  }),
};

const wanted = { partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000_000 };

function fetching(changes: object, partitions: readonly object[] = [wanted]) {
  return (context: OddContext) => ({
    minBytes: 1,
    maxBytes: 1_000_000,
    topics: [{ ...one(context), partitions }],
    ...changes,
  });
}

const fetch = {
  "no topic": fetching({ topics: [] }),
  "no partition": fetching({}, []),
  "a topic that is not there": fetching({ topics: [{ ...absent, partitions: [wanted] }] }),
  "a topic without a name": fetching({ topics: [{ ...nameless, partitions: [wanted] }] }),
  "partitions that are not there": fetching({}, [{ ...wanted, partition: 1 }, { ...wanted, partition: -1 }]),
  "a partition twice": fetching({}, [wanted, { ...wanted, fetchOffset: 3 }]),
  "an offset below zero": fetching({}, [{ ...wanted, fetchOffset: -1 }]),
  "an offset behind the end": fetching({}, [{ ...wanted, fetchOffset: 6 }]),
  "the largest offset": fetching({}, [{ ...wanted, fetchOffset: Number(INT64_MAX) }]),
  "the smallest offset": fetching({}, [{ ...wanted, fetchOffset: Number(INT64_MIN) }]),
  "the end": fetching({}, [{ ...wanted, fetchOffset: 5 }]),
  "no bytes of a partition": fetching({}, [{ ...wanted, partitionMaxBytes: 0 }]),
  "bytes below zero of a partition": fetching({}, [{ ...wanted, partitionMaxBytes: -1 }]),
  "no bytes": fetching({ maxBytes: 0 }),
  "bytes below zero": fetching({ maxBytes: -1, minBytes: -1 }),
  "a wait below zero": fetching({ maxWaitMs: -1, minBytes: 1_000_000 }),
  "an isolation level that does not exist": fetching({ isolationLevel: 7 }),
  "read committed": fetching({ isolationLevel: 1 }),
  "an epoch of the future": fetching({}, [{ ...wanted, currentLeaderEpoch: 9 }]),
  "a last epoch of the future": fetching({}, [{ ...wanted, lastFetchedEpoch: 9, currentLeaderEpoch: 0 }]),
  "an epoch below": fetching({}, [{ ...wanted, currentLeaderEpoch: -2 }]),
  "a session that is not there": fetching({ sessionId: 12_345, sessionEpoch: 1 }),
  "an epoch without a session": fetching({ sessionId: 0, sessionEpoch: 5 }),
  "a session that is to end and is not there": fetching({ sessionId: 12_345, sessionEpoch: -1 }),
  "a replica that has none": fetching({ replicaId: 9, replicaState: { replicaId: 9, replicaEpoch: 1 } }),
  "a debugging consumer": fetching({ replicaId: -2, replicaState: { replicaId: -2, replicaEpoch: -1 } }),
};

function looking(partitions: readonly object[], changes: object = {}) {
  return { replicaId: -1, topics: [{ name: "one", partitions }], ...changes };
}

const latest = { partitionIndex: 0, timestamp: -1 };
const listOffsets = {
  "no topic": { replicaId: -1 },
  "no partition": looking([]),
  "a topic that is not there": looking([], { topics: [{ name: "absent", partitions: [latest] }] }),
  "topics with bad names": looking([], {
    topics: ["", "a b", LONG].map((name) => ({ name, partitions: [latest] })),
  }),
  "partitions that are not there": looking([
    { ...latest, partitionIndex: 1 },
    { ...latest, partitionIndex: -1 },
  ]),
  "a partition twice": looking([latest, { ...latest, timestamp: -2 }]),
  ...Object.fromEntries(
    [-1, -2, -3, -4, -5, -6, -7, 0, time + 2, time + 9, INT64_MAX, INT64_MIN].map((timestamp) => [
      `the time ${timestamp}`,
      looking([{ partitionIndex: 0, timestamp }]),
    ]),
  ),
  "an epoch of the future": looking([{ ...latest, currentLeaderEpoch: 9 }]),
  "an isolation level that does not exist": looking([latest], { isolationLevel: 7 }),
  "read committed": looking([latest], { isolationLevel: 1 }),
  "a replica that has none": looking([latest], { replicaId: 9 }),
  "a debugging consumer": looking([latest], { replicaId: -2 }),
};

const deleting = (partitions: readonly object[], name = "three") => ({
  timeoutMs: 3_000,
  topics: [{ name, partitions }],
});
const deleteRecords = {
  "no topic": { timeoutMs: 3_000 },
  "no partition": deleting([]),
  "a topic that is not there": deleting([{ partitionIndex: 0, offset: 0 }], "absent"),
  "a topic without a name": deleting([{ partitionIndex: 0, offset: 0 }], ""),
  "partitions that are not there": deleting([
    { partitionIndex: 3, offset: 0 },
    { partitionIndex: -1, offset: 0 },
  ]),
  "offsets that are not there": deleting([
    { partitionIndex: 1, offset: -2 },
    { partitionIndex: 2, offset: 1 },
  ]),
  "the largest and the smallest offset": deleting([
    { partitionIndex: 1, offset: Number(INT64_MIN) },
    { partitionIndex: 2, offset: Number(INT64_MAX) },
  ]),
  "up to the end": deleting([{ partitionIndex: 1, offset: -1 }]),
  "a compacted topic": deleting([{ partitionIndex: 0, offset: 0 }], "compacted"),
  "a topic of Kafka's own": deleting([{ partitionIndex: 0, offset: 0 }], "__consumer_offsets"),
};

const epochs = (partitions: readonly object[], changes: object = {}) => ({
  replicaId: -1,
  topics: [{ topic: "one", partitions }],
  ...changes,
});
const offsetForLeaderEpoch = {
  "no topic": epochs([], { topics: [] }),
  "no partition": epochs([]),
  "a topic that is not there": epochs([], {
    topics: [{ topic: "absent", partitions: [{ partition: 0, leaderEpoch: 0 }] }],
  }),
  "partitions that are not there": epochs([
    { partition: 1, leaderEpoch: 0 },
    { partition: -1, leaderEpoch: 0 },
  ]),
  "epochs that are not there": epochs([{ partition: 0, leaderEpoch: 9 }]),
  "epochs below zero": epochs([{ partition: 0, leaderEpoch: -1 }]),
  "a leader of the future": epochs([{ partition: 0, leaderEpoch: 0, currentLeaderEpoch: 9 }]),
};

export const recordCases: OddCases = {
  0: produce,
  1: fetch,
  2: listOffsets,
  21: deleteRecords,
  23: offsetForLeaderEpoch,
};
