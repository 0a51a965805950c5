/**
 * Rebuilds a log's producer state at an offset: loads the newest snapshot at or before that offset, and replays the
 * later batches.
 *
 * The replay also rebuilds lost aborted-transaction indexes. An index entry needs the first offset of the transaction,
 * which is in the producer state but not in the abort marker.
 */

import { assert, InvariantError } from "../../../common/core/assert.ts";
import { partitionPoint } from "../../../common/core/collections/lists.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { type BatchView, NO_PRODUCER_ID, verifyBatch } from "../../../common/records/batch.ts";
import { offsetOfName, offsetPath, SNAPSHOT_SUFFIX } from "../files/file_names.ts";
import type { TxnIndexEntry } from "../inspect/index_entries.ts";
import type { LogContext } from "../log_context.ts";
import { baseName } from "../files/paths.ts";
import type { ProducerState } from "./producer_state.ts";
import type { Segment } from "../segments/segment.ts";
import { TxnIndex } from "../segments/txn_index.ts";
import { scanBatches, skipCorruption } from "../segments/segment_scan.ts";

/**
 * Called for a corrupt batch, with the base offset of its segment. The producer state is unreliable until the batch is
 * repaired.
 */
export type OnCorruption = (reason: string, baseOffset: number) => void;

/** Returns the offsets of the snapshot files among `names`, in ascending order. */
export function snapshotOffsets(names: readonly string[]): number[] {
  const offsets: number[] = [];
  for (const name of names) {
    const offset = offsetOfName(name, SNAPSHOT_SUFFIX);
    if (offset !== null) offsets.push(offset);
  }
  return offsets.sort((a, b) => a - b);
}

/** Returns the offsets of the snapshot files in `directory`, in ascending order. */
export function snapshotsIn(context: LogContext, directory: string): number[] {
  return snapshotOffsets(context.disk.list(directory).map(({ name }) => name));
}

export function removeSnapshots(context: LogContext, directory: string, offsets: readonly number[]): void {
  for (const offset of offsets) context.disk.remove(offsetPath(directory, offset, SNAPSHOT_SUFFIX));
}

/**
 * Loads the newest readable snapshot into `producers`, and returns its offset. If there is none, clears `producers` and
 * returns 0. Deletes unreadable snapshots. Throws DiskError instead if the read error is temporary.
 */
export function loadNewestSnapshot(
  context: LogContext,
  directory: string,
  options: { readonly producers: ProducerState; readonly snapshots: readonly number[] },
): number {
  const { producers, snapshots } = options;
  for (const offset of snapshots.toReversed()) {
    const path = offsetPath(directory, offset, SNAPSHOT_SUFFIX);
    try {
      producers.load(context.disk.readFile(path), context.clock.wallMs(), context.expiry.producerIdMs);
      return offset;
    } catch (error) {
      if (error instanceof InvariantError || (error instanceof DiskError && error.isTransient)) throw error;
      context.disk.remove(path);
      const message = `removed ${path}: ${messageOf(error)}`;
      context.report({ kind: "rebuilt", log: baseName(directory), message });
    }
  }
  producers.clear();
  return 0;
}

/**
 * Rebuilds `producers` up to the offset `to`, and builds missing aborted-transaction indexes. Returns the offset of the
 * snapshot that was loaded last. Throws DiskError.
 *
 * - The replay includes batches below the log start offset that are still on disk, because they determine a producer's
 *   next sequence number.
 * - A snapshot that is older than the first segment is ignored, because the batches between the two are gone.
 */
export function* rebuildProducers(
  context: LogContext,
  directory: string,
  from: {
    readonly producers: ProducerState;
    readonly snapshots: readonly number[];
    readonly segments: readonly Segment[];
    readonly to: number;
    readonly onCorruption: OnCorruption;
  },
): Steps<number> {
  const { producers, segments, to, onCorruption } = from;
  const firstOffset = segments[0]!.baseOffset;
  const unused = [...from.snapshots];
  let snapshot = 0;
  let reached = -1;
  /** Brings `producers` to `end`, and replays at least the batches from `begin` on. */
  function* advance(begin: number, end: number): Steps<void> {
    const snapshots = unused.splice(0, partitionPoint(unused.length, (index) => unused[index]! <= begin));
    // A later snapshot is preferred to the replayed state, because the batches before it may be corrupt or compacted.
    if (reached < 0 || snapshots.length > 0) {
      const fallback = snapshot > 0 ? [snapshot] : [];
      snapshot = loadNewestSnapshot(context, directory, {
        producers,
        snapshots: [...fallback, ...snapshots],
      });
      if (snapshot < firstOffset) producers.clear();
      reached = Math.max(snapshot, firstOffset);
    }
    if (reached < end) yield* replayProducers(producers, segments, { from: reached, to: end, onCorruption });
    reached = Math.max(reached, end);
  }
  for (const [index, segment] of segments.entries()) {
    if (segment.abortedTxns !== null) continue;
    const end = Math.min(segments[index + 1]?.baseOffset ?? to, to);
    if (segment.baseOffset < end) yield* advance(segment.baseOffset, end);
    segment.abortedTxns ??= new TxnIndex();
  }
  yield* advance(to, to);
  assert(
    snapshot === 0 || snapshot <= to,
    "the producer state is not rebuilt from a snapshot of later records",
  );
  return snapshot;
}

interface ReplayOptions {
  readonly from: number;
  readonly to: number;
  readonly onCorruption: OnCorruption;
  /** Called after each batch, with the index entry of the transaction that it has aborted, if any. */
  readonly onBatch?: (batch: BatchView, aborted: TxnIndexEntry | null) => void;
}

/**
 * Replays the batches of `segments` in the offset range [`from`, `to`), and updates `producers` with them. Throws
 * DiskError. A batch with a wrong checksum is reported to `onCorruption`, but is still applied. Only transactional
 * batches and those that do not continue a known producer's sequence have their checksums verified.
 */
export function* replayProducers(
  producers: ProducerState,
  segments: readonly Segment[],
  { from, to, onCorruption, onBatch }: ReplayOptions,
): Steps<void> {
  for (const [index, segment] of segments.entries()) {
    const end = segments[index + 1]?.baseOffset ?? Infinity;
    if (end <= from || segment.baseOffset >= to || segment.sizeBytes === 0) continue;
    const rebuiltIndex = segment.abortedTxns === null ? new TxnIndex() : null;
    if (rebuiltIndex !== null) segment.abortedTxns = rebuiltIndex;
    const unverified: { readonly position: number; readonly offset: number }[] = [];
    const onCorrupt = (offset: number) =>
      onCorruption(`crc mismatch in a producer's batch at offset ${offset}`, segment.baseOffset);
    yield* scanBatches(segment, {
      from: segment.indexes?.offsets.positionFor(from) ?? 0,
      endOffset: end,
      headersOnly: true,
      onFault: skipCorruption,
      onBatch: (batch, position, wholeBatch) => {
        if (batch.baseOffset >= to) return false;
        if (batch.lastOffset < from) return true;
        let aborted: TxnIndexEntry | null = null;
        // A corrupt producer id would open a transaction that never ends, or let a retry be stored twice.
        const isUnexpected = batch.producerId !== NO_PRODUCER_ID && !continuesProducer(producers, batch);
        if (isUnexpected && !wholeBatch) unverified.push({ position, offset: batch.baseOffset });
        if (
          (isUnexpected || batch.isTransactional) && wholeBatch &&
          verifyBatch(batch.bytes, batch.at) === "crc mismatch"
        ) {
          onCorrupt(batch.baseOffset);
        }
        if (batch.producerId >= 0) {
          const ended = producers.apply(batch, batch.baseOffset, batch.lastOffset);
          if (ended?.aborted === true) aborted = producers.toIndexEntry(ended);
        }
        if (aborted !== null) rebuiltIndex?.append(aborted);
        onBatch?.(batch, aborted);
        return true;
      },
    });
    for (const { position, offset } of unverified) {
      const { fault } = yield* scanBatches(segment, { from: position, checkCrc: true, onBatch: () => false });
      if (fault === "crc mismatch") onCorrupt(offset);
    }
  }
}

/** Whether a batch has the epoch and the next sequence of a known producer. A corrupt header hardly ever has. */
function continuesProducer(producers: ProducerState, batch: BatchView): boolean {
  const entry = producers.find(batch.producerId);
  return entry?.producerEpoch === batch.producerEpoch && entry.isNext(batch.baseSequence);
}
