/**
 * Verifies one segment: the checksums, offset order and leader epochs of its batches, and its indexes unless the
 * segment is unfinished. It only reads, and adds its findings to a report.
 */

import type { Long } from "../../../common/core/bytes/long.ts";
import { DecodeError, messageOf } from "../../../common/core/errors.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import { RecordCursor } from "../../../common/records/record.ts";
import {
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  offsetPath,
  TIME_INDEX_SUFFIX,
  TXN_INDEX_SUFFIX,
} from "../files/file_names.ts";
import type { EpochEntry } from "../files/leader_epoch_cache.ts";
import { MAX_RELATIVE_OFFSET, OFFSET_INDEX_ENTRY_BYTES } from "../segments/offset_index.ts";
import {
  type BatchOffsets,
  firstOffsetOf,
  MisplacedBatches,
  SegmentCursor,
} from "../segments/segment_cursor.ts";
import type { SegmentReader } from "../segments/segment_reader.ts";
import { TIME_INDEX_ENTRY_BYTES } from "../segments/time_index.ts";
import { type Corruption, reportingReader, type SegmentFiles } from "./corrupt_batches.ts";
import type { VerifyReport } from "./finding.ts";
import {
  type IndexEntries,
  offsetIndexEntries,
  type OffsetIndexEntry,
  timeIndexEntries,
  type TimeIndexEntry,
  TXN_INDEX_ENTRY_BYTES,
  txnIndexEntries,
  type TxnIndexEntry,
} from "./index_entries.ts";

interface VerifySegmentOptions {
  readonly disk: SegmentFiles;
  readonly report: VerifyReport;
  readonly directory: string;
  readonly baseOffset: number;
  /** The lowest offset at which a batch of this segment may begin. */
  readonly nextOffset: number;
  /** The base offset of the log's first segment. */
  readonly firstOffset: number;
  /** The base offset of the next segment; undefined if there is no next segment. */
  readonly endOffset: number | undefined;
  /** From `leader-epoch-checkpoint`. */
  readonly epochs: readonly EpochEntry[];
  /**
   * True if the newest leader epochs may be missing from `epochs`. A broker saves the epoch checkpoint only when it
   * flushes the log.
   */
  readonly lacksEpochs: boolean;
  /** True if a running broker uses the directory. That broker may delete the segment during the check. */
  readonly isLive: boolean;
  /**
   * True if the broker has not finished this segment. The segment may then end with a partly written batch, and its
   * indexes may be stale.
   */
  readonly isUnfinished: boolean;
  /** Decompress and read the records too. */
  readonly deep: boolean;
}

interface VerifiedSegment {
  /** The offset after the last valid batch. */
  readonly nextOffset: number;
  /**
   * The position of the first batch after a gap in the offsets; null if there is no gap. Compaction, for example,
   * leaves such gaps.
   */
  readonly gapAt: number | null;
  /**
   * True if invalid batches were found or the file was unreadable; nothing is truncated. `nextOffset` is then
   * unreliable, and is not compared with the next segment.
   */
  readonly isCut: boolean;
}

/** Verifies one segment and adds the findings to the report. */
export async function verifySegment(options: VerifySegmentOptions): Promise<VerifiedSegment> {
  const { report, disk } = options;
  const path = offsetPath(options.directory, options.baseOffset, LOG_SUFFIX);
  try {
    const file = disk.open(path, { readOnly: true });
    try {
      const verification = new Verification(options, path);
      return await verification.run(reportingReader(file, verification), file.size);
    } finally {
      file.close();
    }
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    if (!(options.isLive && error.code === "not-found")) report.damage(path, messageOf(error));
    return { nextOffset: options.nextOffset, gapAt: null, isCut: true };
  }
}

class Verification {
  readonly #options: VerifySegmentOptions;
  readonly #path: string;
  readonly #checks: IndexCheck[];
  readonly #cursor: SegmentCursor;
  #gapAt: number | null = null;
  #isCut = false;
  /**
   * The previous batch, if it seems to follow a gap in the offsets; otherwise null. `from` is the first offset of the
   * gap.
   *
   * Either the gap is real, or the batch has a corrupt base offset. The offsets of the next batch decide between the
   * two. Unlike a scan, the verification waits for the next batch with a valid checksum.
   */
  #batchAfterGap: { readonly batch: BatchOffsets; readonly position: number; readonly from: number } | null =
    null;
  readonly #misplaced = new MisplacedBatches();
  /**
   * The batches with wrong offsets that have not been reported yet. `isElsewhere` is true if another segment of the log
   * may hold the same offsets.
   */
  readonly #unreportedMisplaced: (Corruption & { readonly isElsewhere: boolean })[] = [];
  /** The index of the epoch entry that applies to the current offset. */
  #epoch = -1;

  constructor(options: VerifySegmentOptions, path: string) {
    this.#options = options;
    this.#path = path;
    this.#cursor = new SegmentCursor(
      Math.max(options.nextOffset, options.baseOffset),
      Math.min(options.endOffset ?? Infinity, options.baseOffset + MAX_RELATIVE_OFFSET + 1),
    );
    this.#checks = options.isUnfinished ? [] : indexChecks(options);
  }

  async run(reader: SegmentReader, size: number): Promise<VerifiedSegment> {
    const { counts } = this.#options.report;
    counts.segments++;
    const before = counts.bytes;
    do {
      while (reader.next()) this.#checkBatch(reader.batch, reader.position, reader.isWhole);
      counts.bytes = before + reader.bytesRead;
    } while (await reader.fill());
    counts.bytes = before + size;
    // Reports the remaining batches with wrong offsets. This step does not detect missing records at the end of the
    // log. A later check finds those by comparing the log end offset with the high watermark.
    const { from } = this.#cursor;
    this.#reportMisplaced(from, this.#options.endOffset ?? Math.max(from, this.#misplaced.endOffset));
    // Skips the final index checks after corruption, because the indexes may correctly refer to batches beyond the
    // corruption.
    if (!this.#isCut) { for (const check of this.#checks) check.onEnd(); }
    return { nextOffset: from, gapAt: this.#gapAt, isCut: this.#isCut };
  }

  /** Called by the reader for corrupt batches. */
  readonly onCorruption = (
    { position, what }: { readonly position: number; readonly what: string },
  ): void => {
    const { report, isUnfinished } = this.#options;
    this.#isCut = true;
    this.#checks.length = 0;
    if (isUnfinished && what.startsWith("truncated")) {
      report.note(
        this.#path,
        `${what}: incomplete write; the broker truncates it at the next start`,
        position,
      );
    } else report.damage(this.#path, what, position);
  };

  #checkBatch(batch: BatchView, position: number, isWhole: boolean): void {
    const { report } = this.#options;
    const { baseOffset, lastOffset, lastOffsetDelta, recordsCount } = batch;
    report.counts.batches++;
    const isRead = isWhole && (this.#options.deep || batch.isWrapper);
    const readCount = isRead ? this.#readRecords(batch, position) : 0;
    // Counts the records. A compressed legacy message (magic 0 or 1) has no count in its header, so the decoded count
    // is used.
    report.counts.records += isRead && batch.isWrapper ? readCount : recordsCount;
    this.#checkBatchAfterGap(baseOffset);
    const { from } = this.#cursor;
    const found = this.#cursor.placeBefore(batch, null);
    if (found === "misplaced") return this.#noteMisplaced(batch, position);
    const firstOffset = firstOffsetOf(batch, from);
    const followsGap = found === "gap";
    const isSparse = batch.isWrapper
      ? isRead && readCount <= lastOffset - firstOffset
      : followsGap || recordsCount <= lastOffsetDelta;
    if (isSparse) this.#gapAt ??= position;
    this.#reportMisplaced(from, firstOffset);
    this.#batchAfterGap = followsGap
      ? { batch: { baseOffset, lastOffset, lastOffsetDelta, isWrapper: false }, position, from }
      : null;
    this.#checkEpoch(batch, position);
    for (const check of this.#checks) check.onBatch(batch, position);
  }

  /**
   * Checks a batch that seemed to follow a gap in the offsets, now that the next batch is known. If the next batch
   * continues from the offsets before the gap, the gap is not real. The checked batch then has a corrupt base offset.
   */
  #checkBatchAfterGap(followingOffset: number): void {
    if (this.#batchAfterGap === null) return;
    const { batch, position, from } = this.#batchAfterGap;
    this.#batchAfterGap = null;
    this.#cursor.from = from;
    if (this.#cursor.placeBefore(batch, followingOffset) === "misplaced") {
      this.#noteMisplaced(batch, position);
    }
  }

  #noteMisplaced(batch: BatchOffsets, position: number): void {
    const { baseOffset, lastOffset } = batch;
    const what = baseOffset < this.#cursor.from
      ? `unexpected offset ${baseOffset}; expected ${this.#cursor.from} or higher`
      : `offsets ${baseOffset} to ${lastOffset} are out of order`;
    this.#misplaced.add(batch);
    this.#unreportedMisplaced.push({ position, what, isElsewhere: baseOffset >= this.#options.firstOffset });
  }

  /**
   * Reports the collected batches that have wrong offsets. `from` and `to` are the gap between the correct batches.
   *
   * A batch is reported as corruption if records may be missing. If the batch only duplicates the offsets of other
   * batches, it is reported as a note instead.
   */
  #reportMisplaced(from: number, to: number): void {
    const { report } = this.#options;
    const mayLack = this.#misplaced.mayFill({ from, to });
    for (const { position, what, isElsewhere } of this.#unreportedMisplaced.splice(0)) {
      if (mayLack || !isElsewhere) report.damage(this.#path, what, position);
      else {
        report.note(
          this.#path,
          `${what}; other batches have these offsets, so this one is ignored`,
          position,
        );
      }
    }
  }

  #checkEpoch({ baseOffset, partitionLeaderEpoch, isMessage }: BatchView, position: number): void {
    const { epochs, report, lacksEpochs } = this.#options;
    if (isMessage) return;
    while ((epochs[this.#epoch + 1]?.startOffset ?? Infinity) <= baseOffset) this.#epoch++;
    const epoch = epochs[this.#epoch]?.epoch;
    if (epoch === undefined || epoch === partitionLeaderEpoch) return;
    if (lacksEpochs && this.#epoch === epochs.length - 1 && partitionLeaderEpoch > epoch) return;
    report.damage(
      this.#path,
      `offset ${baseOffset} has leader epoch ${partitionLeaderEpoch}, but leader-epoch-checkpoint has ${epoch}`,
      position,
    );
  }

  /** Decodes the records of `batch`, and returns how many were readable. Reports a decoding error as corruption. */
  #readRecords(batch: BatchView, position: number): number {
    let count = 0;
    try {
      const records = new RecordCursor(batch);
      while (records.next()) count++;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#options.report.damage(this.#path, messageOf(error), position);
    }
    return count;
  }
}

/** Creates a check for each index file of a segment that exists and is readable. */
function indexChecks(options: VerifySegmentOptions): IndexCheck[] {
  const { baseOffset } = options;
  const checks = [
    indexCheck(options, OFFSET_INDEX_SUFFIX, OFFSET_INDEX_ENTRY_BYTES, checkOffsetIndex, (bytes) => {
      return offsetIndexEntries(bytes, baseOffset);
    }),
    indexCheck(options, TIME_INDEX_SUFFIX, TIME_INDEX_ENTRY_BYTES, checkTimeIndex, (bytes) => {
      return timeIndexEntries(bytes, baseOffset);
    }),
    indexCheck(options, TXN_INDEX_SUFFIX, TXN_INDEX_ENTRY_BYTES, checkTxnIndex, txnIndexEntries),
  ];
  return checks.filter((check) => check !== null);
}

function indexCheck<Entry>(
  { disk, directory, baseOffset, report }: VerifySegmentOptions,
  suffix: string,
  entryBytes: number,
  check: (entries: readonly Entry[], onWrong: OnWrongEntry) => IndexCheck,
  read: (bytes: Uint8Array) => IndexEntries<Entry>,
): IndexCheck | null {
  const path = offsetPath(directory, baseOffset, suffix);
  // A missing index is not corruption. The broker rebuilds offset and time indexes, and a transaction index exists only
  // if the segment has aborted transactions.
  if (!disk.exists(path)) {
    if (suffix !== TXN_INDEX_SUFFIX && disk.fileSize(offsetPath(directory, baseOffset, LOG_SUFFIX)) > 0) {
      report.note(path, "the index is missing; the broker will rebuild it");
    }
    return null;
  }
  const found = report.attempt(path, () => read(disk.readFile(path)));
  if (found === null) return null;
  if (found.corruption !== null) report.damage(path, found.corruption.what, found.corruption.position);
  let isReported = false;
  return check(found.entries, (entry, what) => {
    // Reports only the first wrong entry, because one is enough to show that the index is corrupt.
    if (!isReported) report.damage(path, what, entry * entryBytes);
    isReported = true;
  });
}

// Compares the indexes of a segment with its batches, reading both in order.

/** A check of one index file. */
interface IndexCheck {
  /** The next batch of the segment and its position in the file. */
  onBatch(batch: BatchView, position: number): void;
  /** Called after the last batch of the segment. */
  onEnd(): void;
}

/** Called with the number of a wrong entry and the reason. */
type OnWrongEntry = (entry: number, what: string) => void;

/**
 * Checks an offset index. Each entry must point to the start of a batch, and that batch must not begin after the
 * entry's offset.
 */
function checkOffsetIndex(entries: readonly OffsetIndexEntry[], onWrong: OnWrongEntry): IndexCheck {
  let next = 0;
  let lastOffset = -1;
  return {
    onBatch(batch, position) {
      lastOffset = batch.lastOffset;
      for (; next < entries.length && entries[next]!.position <= position; next++) {
        const entry = entries[next]!;
        if (entry.position < position) {
          onWrong(next, `no batch begins at position ${entry.position}`);
        } else if (batch.baseOffset > entry.offset && !batch.isWrapper) {
          onWrong(
            next,
            `offset ${entry.offset} is before the first offset of the batch at position ${position}`,
          );
        }
      }
    },
    onEnd() {
      const last = entries.at(-1);
      if (next < entries.length) {
        onWrong(next, `no batch begins at position ${entries[next]!.position}`);
      } else if (last !== undefined && last.offset > lastOffset) {
        onWrong(next - 1, `offset ${last.offset} is after the last offset, ${lastOffset}`);
      }
    },
  };
}

/** Checks a time index. Each entry must hold the largest timestamp of all batches up to the entry's offset. */
function checkTimeIndex(entries: readonly TimeIndexEntry[], onWrong: OnWrongEntry): IndexCheck {
  let next = 0;
  let largest: Long = -1;
  // The largest timestamp so far, not counting batches that compaction has emptied. Kafka's time index includes empty
  // batches, but Sluice's does not. So a correct entry may equal either this value or `largest`.
  let largestOfRecords: Long = -1;
  const compare = ({ timestamp, offset }: TimeIndexEntry) => {
    if (timestamp !== largest && timestamp !== largestOfRecords) {
      onWrong(
        next,
        `timestamp ${timestamp} does not match the largest timestamp, ${largest}, up to offset ${offset}`,
      );
    }
  };
  return {
    onBatch({ baseOffset, lastOffset, maxTimestamp, recordsCount }) {
      for (; next < entries.length && entries[next]!.offset < baseOffset; next++) compare(entries[next]!);
      if (maxTimestamp > largest) largest = maxTimestamp;
      if (maxTimestamp > largestOfRecords && recordsCount > 0) largestOfRecords = maxTimestamp;
      for (; next < entries.length && entries[next]!.offset <= lastOffset; next++) compare(entries[next]!);
    },
    onEnd() {
      if (next < entries.length) onWrong(next, `offset ${entries[next]!.offset} is after the last offset`);
    },
  };
}

/** Checks a transaction index. Each entry's last offset must be a transaction marker of the entry's producer. */
function checkTxnIndex(entries: readonly TxnIndexEntry[], onWrong: OnWrongEntry): IndexCheck {
  let next = 0;
  const missing = ({ producerId, lastOffset }: TxnIndexEntry) =>
    `offset ${lastOffset} has no marker of producer ${producerId}`;
  return {
    onBatch(batch) {
      const { baseOffset, lastOffset, isControl, producerId } = batch;
      for (; next < entries.length && entries[next]!.lastOffset <= lastOffset; next++) {
        const entry = entries[next]!;
        const isMarker = isControl && producerId === entry.producerId && entry.lastOffset >= baseOffset;
        if (!isMarker) onWrong(next, missing(entry));
      }
    },
    onEnd() {
      if (next < entries.length) onWrong(next, missing(entries[next]!));
    },
  };
}
