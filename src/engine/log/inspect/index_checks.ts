/** Compares the indexes of a segment with its batches, reading both in order. */

import type { Long } from "../../../common/core/bytes/long.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import type { OffsetIndexEntry, TimeIndexEntry, TxnIndexEntry } from "./index_entries.ts";

/** A check of one index file. */
export interface IndexCheck {
  /** The next batch of the segment and its position in the file. */
  onBatch(batch: BatchView, position: number): void;
  /** Called after the last batch of the segment. */
  onEnd(): void;
}

/** Called with the number of a wrong entry and the reason. */
export type OnWrongEntry = (entry: number, what: string) => void;

/**
 * Checks an offset index. Each entry must point to the start of a batch, and that batch must not begin after the
 * entry's offset.
 */
export function checkOffsetIndex(entries: readonly OffsetIndexEntry[], onWrong: OnWrongEntry): IndexCheck {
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
export function checkTimeIndex(entries: readonly TimeIndexEntry[], onWrong: OnWrongEntry): IndexCheck {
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
export function checkTxnIndex(entries: readonly TxnIndexEntry[], onWrong: OnWrongEntry): IndexCheck {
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
