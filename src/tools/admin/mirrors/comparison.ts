/** Compares the committed records of one partition in two clusters. */

import { Buffer } from "node:buffer";
import type { Cluster } from "../../../client/cluster.ts";
import { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { startingPoints } from "../../../client/consumer/positions.ts";
import { RangeReader } from "../../../client/consumer/range_reader.ts";
import { BrokerError, mustSucceed } from "../../../client/errors.ts";
import { askLeaders, type TopicPartition } from "../../../client/leaders.ts";
import { runSteps, type Work } from "../../../common/core/work/runner.ts";
import { outcomeOf, type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { fetchMirrorSource } from "../../../common/protocol/own/mirrors.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import { payloadOf } from "../../../common/records/payload.ts";
import { isSameRecord, RecordCursor } from "../../../common/records/record.ts";

/** Bounds the memory for the keys that compaction has removed on only one side. */
export const MAX_UNMATCHED_BYTES = 256 * 1024 * 1024;
const ENTRY_BYTES = 100;

export interface ComparedLog {
  readonly startOffset: number;
  /** The last stable offset. */
  readonly endOffset: number;
  /** Returns committed data batches from an offset on, and the offset at which to continue. */
  read(offset: number): Promise<{ readonly batches: readonly BatchView[]; readonly nextOffset: number }>;
  /** Returns the same log with its current offsets. */
  reopen(): Promise<ComparedLog>;
}

export interface Comparison {
  /** The number of records that both sides have. */
  readonly records: number;
  /** The first difference; null if there is none. */
  readonly difference: string | null;
}

/** Walks through a log, by batches where that is enough and otherwise by records. */
class LogCursor {
  /** The current batch; undefined at the end. */
  batch: BatchView | undefined;
  /** The current record; null while the batch is not decompressed. */
  record: RecordCursor | null = null;
  readonly #log: ComparedLog;
  readonly #from: number;
  readonly #work: Work;
  #nextOffset: number;
  /** In reverse order. */
  #unread: BatchView[] = [];

  constructor(log: ComparedLog, from: number, work: Work) {
    this.#log = log;
    this.#from = this.#nextOffset = from;
    this.#work = work;
  }

  /** The offset of the current record, or a lower bound while the batch is not decompressed. Infinity at the end. */
  get offset(): number {
    return this.record?.offset ?? (this.batch?.isMessage ? this.#from : this.batch?.baseOffset) ?? Infinity;
  }

  *nextBatch(): Steps<void> {
    while (this.#unread.length === 0 && this.#nextOffset < this.#log.endOffset) {
      const { batches, nextOffset } = yield* waitFor(this.#log.read(this.#nextOffset));
      this.#unread = batches.toReversed();
      if (nextOffset <= this.#nextOffset) {
        throw new Error(
          `no records are returned from offset ${this.#nextOffset} on, although the log ends at ${this.#log.endOffset}`,
        );
      }
      this.#nextOffset = nextOffset;
    }
    this.batch = this.#unread.pop();
    this.record = null;
  }

  /** Moves to the next record of the batch, or to the next batch after its last one. */
  *nextRecord(): Steps<void> {
    const batch = this.batch!;
    this.record ??= new RecordCursor(batch, { payload: yield* outcomeOf(payloadOf(batch, this.#work)) });
    while (this.record.next()) if (this.record.offset >= this.#from) return;
    yield* this.nextBatch();
  }
}

/** The last record of a key, which only one side has. */
interface Unmatched {
  readonly offset: number;
  readonly side: "source" | "mirror";
  readonly isTombstone: boolean;
}

/** The keys that are compacted on only one side exceed the memory of a comparison. */
export class TooManyKeysError extends Error {}

/** The keys whose last record so far is on only one side. It holds whole keys, because hashes would collide. */
class UnmatchedKeys {
  readonly byKey = new Map<string, Unmatched>();
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  add(key: string, record: Unmatched): void {
    this.byKey.set(key, record);
    this.#bytes += key.length + ENTRY_BYTES;
    if (this.#bytes <= this.#maxBytes) return;
    throw new TooManyKeysError(
      `${this.byKey.size} or more keys are compacted on only one side; try again later`,
    );
  }

  remove(key: string): void {
    if (this.byKey.delete(key)) this.#bytes -= key.length + ENTRY_BYTES;
  }
}

function keyTextOf({ key }: RecordCursor): string | null {
  return key && Buffer.from(key).toString("latin1");
}

function onlyIn({ side, offset, isTombstone }: Unmatched): string {
  return `only the ${side} has the ${isTombstone ? "tombstone" : "record"} at offset ${offset}`;
}

/**
 * Compares the offsets that both logs cover, up to the first difference. Batches with equal offsets and checksums are
 * not decompressed, unless a key is unmatched. In a compacted topic, one side may lack records as long as each key
 * ends in the same state on both. The search for the last record of a key may continue beyond the common range.
 */
export function* compareLogs(
  logs: { readonly source: ComparedLog; readonly mirror: ComparedLog },
  { isCompacted, work, maxKeyBytes = MAX_UNMATCHED_BYTES }: {
    readonly isCompacted: boolean;
    readonly work: Work;
    readonly maxKeyBytes?: number;
  },
): Steps<Comparison> {
  const from = Math.max(logs.source.startOffset, logs.mirror.startOffset);
  const to = Math.min(logs.source.endOffset, logs.mirror.endOffset);
  const source = new LogCursor(logs.source, from, work);
  const mirror = new LogCursor(logs.mirror, from, work);
  const unmatched = new UnmatchedKeys(maxKeyBytes);
  let records = 0;
  yield* source.nextBatch();
  yield* mirror.nextBatch();
  while (Math.min(source.offset, mirror.offset) < (unmatched.byKey.size === 0 ? to : Infinity)) {
    yield;
    const side = source.offset <= mirror.offset ? source : mirror;
    const other = side === source ? mirror : source;
    const { record, offset } = side;
    if (unmatched.byKey.size === 0 && offset >= from && areAtEqualBatches(source, mirror)) {
      records += side.batch!.recordsCount;
      yield* source.nextBatch();
      yield* mirror.nextBatch();
    } else if (record === null) yield* side.nextRecord();
    else if (other.offset === offset && other.record === null) yield* other.nextRecord();
    else {
      const key = isCompacted ? keyTextOf(record) : null;
      if (key !== null) unmatched.remove(key);
      if (offset < to && other.offset === offset) {
        if (!isSameRecord(record, other.record!)) {
          return { records, difference: `the records at offset ${offset} differ` };
        }
        records++;
        yield* other.nextRecord();
      } else if (offset < to) {
        const found: Unmatched = {
          offset,
          side: side === source ? "source" : "mirror",
          isTombstone: !record.hasValue,
        };
        if (!isCompacted) return { records, difference: onlyIn(found) };
        if (key !== null) unmatched.add(key, found);
      }
      yield* side.nextRecord();
    }
  }
  if (unmatched.byKey.size > 0) yield* removeRewrittenKeys(unmatched, logs.source, work);
  const last = [...unmatched.byKey.values()];
  let decisive = last.find(({ isTombstone }) => !isTombstone);
  for (const side of new Set(last.map(({ side }) => side))) {
    const log = side === "source" ? logs.mirror : logs.source;
    decisive ??= yield* lostTombstone(
      new LogCursor({ ...log, endOffset: to }, log.startOffset, work),
      unmatched,
    );
  }
  return { records, difference: decisive === undefined ? null : onlyIn(decisive) };
}

/** Compaction may have replaced a record with one that the source received during the comparison. */
function* removeRewrittenKeys(unmatched: UnmatchedKeys, source: ComparedLog, work: Work): Steps<void> {
  const cursor = new LogCursor(yield* waitFor(source.reopen()), source.endOffset, work);
  for (yield* cursor.nextBatch(); cursor.batch !== undefined; yield* cursor.nextRecord()) {
    yield;
    const key = cursor.record && keyTextOf(cursor.record);
    if (key !== null) unmatched.remove(key);
  }
}

/** Returns Infinity for a log without records. */
export function* firstRecordOffset(log: ComparedLog, work: Work): Steps<number> {
  const cursor = new LogCursor(log, log.startOffset, work);
  yield* cursor.nextBatch();
  while (cursor.batch !== undefined && cursor.record === null) yield* cursor.nextRecord();
  return cursor.offset;
}

/**
 * Returns one of the unmatched `tombstones` whose key is still alive in a log. Compaction removes a tombstone only
 * after the values before it, so such a tombstone was lost.
 */
function* lostTombstone(cursor: LogCursor, tombstones: UnmatchedKeys): Steps<Unmatched | undefined> {
  const lost = new Set<Unmatched>();
  for (yield* cursor.nextBatch(); cursor.batch !== undefined; yield* cursor.nextRecord()) {
    yield;
    const key = cursor.record && keyTextOf(cursor.record);
    const tombstone = key === null ? undefined : tombstones.byKey.get(key);
    if (tombstone === undefined) continue;
    if (cursor.record!.hasValue && cursor.offset < tombstone.offset) lost.add(tombstone);
    else lost.delete(tombstone);
  }
  return [...lost][0];
}

function areAtEqualBatches(one: LogCursor, other: LogCursor): boolean {
  return one.record === null && other.record === null && one.offset === other.offset &&
    one.batch!.crc === other.batch!.crc;
}

// Reads one partition in both clusters and compares it. A broker reads the source, because it has the credentials.

const isolation = "read_committed";
const FETCH_BYTES = 2 * 1024 * 1024;
/** Retention may delete the oldest records while they are compared. */
const ATTEMPTS = 3;
/** A broker may have to wait for the rate limits of the source and its registry. */
export const COMPARISON_TIMEOUT_MS = 600_000;

/** Throws if one side cannot be read. `policy` is the local `cleanup.policy`; undefined if the user may not read it. */
export async function comparePartition(
  cluster: Cluster,
  partition: TopicPartition,
  { policy, maxKeyBytes }: { readonly policy: string | undefined; readonly maxKeyBytes: number },
): Promise<Comparison & { readonly lag: number }> {
  if (policy === undefined) throw new Error("cannot read cleanup.policy, which needs DESCRIBE_CONFIGS");
  const work = { loop: cluster.options, what: "verifying a mirror" };
  for (let attempt = 1;; attempt++) {
    try {
      const mirror = await committedLog(cluster, partition);
      const source = await sourceLog(cluster, partition);
      const steps = compareLogs(
        { mirror, source },
        { isCompacted: policy.includes("compact"), work, maxKeyBytes },
      );
      const { records, difference } = await runSteps(steps, work);
      return { records, difference, lag: Math.max(0, source.endOffset - mirror.endOffset) };
    } catch (error) {
      const isDeleted = error instanceof BrokerError && error.code === ErrorCode.OFFSET_OUT_OF_RANGE;
      if (!isDeleted || attempt === ATTEMPTS) throw error;
    }
  }
}

async function sourceLog(cluster: Cluster, partition: TopicPartition): Promise<ComparedLog> {
  const fetch = async (offset: number) => {
    const [response] = await askLeaders(cluster, [partition], {
      action: "read the source",
      async ask(brokerId) {
        const result = await cluster.send(
          brokerId,
          fetchMirrorSource,
          { ...partition, offset },
          { timeoutMs: COMPARISON_TIMEOUT_MS },
        );
        mustSucceed("cannot read the source", result);
        return [{ errorCode: ErrorCode.NONE, result }];
      },
    });
    return response!;
  };
  const { startOffset, nextOffset: endOffset } = await fetch(-1);
  const read = async (fromOffset: number) => {
    const { batches: records, nextOffset } = await fetch(fromOffset);
    const fetched = { records: records!, fromOffset, highWatermark: endOffset, abortedTransactions: null };
    return { batches: new FetchedRecords(partition, fetched).batches, nextOffset };
  };
  return { startOffset, endOffset, read, reopen: () => sourceLog(cluster, partition) };
}

/** The committed records of a partition of `cluster` itself. */
export async function committedLog(cluster: Cluster, partition: TopicPartition): Promise<ComparedLog> {
  const [range] = await startingPoints(cluster, [partition], { at: "start" }, isolation);
  return {
    ...range!,
    reopen: () => committedLog(cluster, partition),
    read: async (from) =>
      (await new RangeReader(cluster, partition, {
        from,
        to: range!.endOffset,
        maxBytes: FETCH_BYTES,
        isolation,
      }).next())!,
  };
}
