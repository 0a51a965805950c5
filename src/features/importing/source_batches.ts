/**
 * Compares the batches that an importer has read from its source with the end of the local log, and prepares them for
 * the append.
 */

import { isUncleanMark } from "../../engine/broker/replica/unclean_election.ts";
import type { Work } from "../../common/core/work/runner.ts";
import { outcomeOf, type Steps } from "../../common/core/work/steps.ts";
import { MAX_RELATIVE_OFFSET } from "../../engine/log/segments/offset_index.ts";
import { batches, BatchView, NO_SEQUENCE } from "../../common/records/batch.ts";
import { BatchBuilder, emptyBatchOf, headerOf } from "../../common/records/batch_builder.ts";
import { compressPayload } from "../../common/records/compression/in_slices.ts";
import { payloadOf } from "../../common/records/payload.ts";
import { compressionOf, isSameRecord, RecordCursor } from "../../common/records/record.ts";

/** Producer sequences wrap around at this number. */
const SEQUENCE_LIMIT = 2 ** 31;

function* recordsOf(batch: BatchView, work: Work): Steps<RecordCursor> {
  return new RecordCursor(batch, { payload: yield* outcomeOf(payloadOf(batch, work)) });
}

/**
 * Returns the first offset at which `local` and the source have different records. A record that only one side has is
 * no difference, because each side compacts and deletes on its own schedule. The result is "absent" if the source has
 * none of the records.
 */
export function* compareBatch(
  local: BatchView,
  fetched: readonly BatchView[],
  work: Work,
): Steps<number | "same" | "absent"> {
  let result: "same" | "absent" = "absent";
  for (const batch of fetched) {
    if (batch.baseOffset > local.lastOffset) break;
    if (batch.baseOffset === local.baseOffset && batch.crc === local.crc) return "same";
    // An unclean election in this cluster has used an offset that belongs to the source.
    if (isUncleanMark(local)) return local.baseOffset;
    const ours = yield* recordsOf(local, work);
    const theirs = yield* recordsOf(batch, work);
    while (theirs.next()) {
      while (ours.offset < theirs.offset && ours.next()) yield;
      if (ours.offset !== theirs.offset) continue;
      if (!isSameRecord(ours, theirs)) return ours.offset;
      result = "same";
    }
  }
  return result;
}

/**
 * Returns the records from `endOffset` on, as byte ranges that can each be appended with one write. Two kinds of
 * batches are rebuilt: one that begins before `endOffset`, and one from before Kafka 0.11, which has no field for a
 * leader epoch.
 */
export function* appendableRanges(
  fetched: readonly BatchView[],
  endOffset: number,
  work: Work,
): Steps<Uint8Array[]> {
  const runs: { readonly first: BatchView; end: number }[] = [];
  for (const stored of fetched) {
    if (stored.nextOffset <= endOffset) continue;
    const batch = stored.isMessage || stored.baseOffset < endOffset
      ? yield* rebuild(stored, endOffset, work)
      : stored;
    const run = runs.at(-1);
    const isAdjacent = run?.first.bytes === batch.bytes && run.end === batch.at;
    if (isAdjacent && batch.lastOffset - run.first.baseOffset <= MAX_RELATIVE_OFFSET) {
      run.end += batch.sizeBytes;
    } else runs.push({ first: batch, end: batch.at + batch.sizeBytes });
  }
  return runs.map(({ first, end }) => first.bytes.subarray(first.at, end));
}

/**
 * Counts the batches of `ranges`, which continue a log at `endOffset`. `gapEnd` is the end of the last batch that follows
 * or contains an offset without a record, or 0.
 */
export function coverageOf(
  ranges: readonly Uint8Array[],
  endOffset: number,
): { readonly batchCount: number; readonly gapEnd: number } {
  let batchCount = 0;
  let gapEnd = 0;
  let nextOffset = endOffset;
  for (const range of ranges) {
    for (const batch of batches(range)) {
      // The offset of an election's mark never had a record.
      const usedOffsets = isUncleanMark(batch) ? 1 : batch.recordsCount;
      if (nextOffset + usedOffsets < batch.nextOffset) gapEnd = batch.nextOffset;
      nextOffset = batch.nextOffset;
      batchCount++;
    }
  }
  return { batchCount, gapEnd };
}

/** Rebuilds a batch in the current format, without the records below `from`. */
function* rebuild(batch: BatchView, from: number, work: Work): Steps<BatchView> {
  const records = yield* recordsOf(batch, work);
  let hasRecord = records.next();
  // An old compressed message states only its last offset.
  const baseOffset = Math.max(from, batch.isMessage ? records.offset : batch.baseOffset);
  const baseSequence = batch.baseSequence === NO_SEQUENCE
    ? NO_SEQUENCE
    : (batch.baseSequence + baseOffset - batch.baseOffset) % SEQUENCE_LIMIT;
  const header = { ...headerOf(batch), baseOffset, baseSequence };
  const compression = compressionOf(batch);
  const builder = new BatchBuilder({ ...header, compression });
  for (; hasRecord; hasRecord = records.next()) {
    if (records.offset >= from) builder.appendFrom(records);
    yield;
  }
  if (builder.payload.length === 0) return new BatchView(emptyBatchOf(batch, header));
  builder.keepLastOffset(batch.lastOffset);
  const payload = yield* outcomeOf(
    compressPayload(compression, builder.payload, { ...work, level: undefined }),
  );
  return new BatchView(builder.build(payload));
}
