/**
 * Serves the offsets that the reset of a test cluster has removed like a gap that compaction has left: a consumer gets
 * the next records, or an empty batch that moves it to the end. After OFFSET_OUT_OF_RANGE it might look up the end
 * too late, and miss the records of the next test.
 */

import { BorrowedBytes } from "../../log/read/log_read.ts";
import { markedEmptyBatch } from "../../../common/records/batch_builder.ts";
import type { PartitionRead } from "./partition_reads.ts";

/** kafka-python 2.0, which uses Fetch v4, crashes on a response that has only an empty batch. */
const FIRST_VERSION = 5;

/** Adds the empty batch to a read at `gapEnd`, unless records follow the gap or the read has failed. */
export function withGapBatch(
  read: PartitionRead,
  { gapEnd, apiVersion }: { readonly gapEnd: number; readonly apiVersion: number },
): PartitionRead {
  const isRedirected = read.preferredReadReplica >= 0 || read.divergingEpoch !== undefined;
  if (read.readableTo !== gapEnd || isRedirected || apiVersion < FIRST_VERSION) return read;
  const offset = gapEnd - 1;
  const batch = markedEmptyBatch({
    baseOffset: offset,
    lastOffset: offset,
    partitionLeaderEpoch: read.replica!.leaderEpoch,
    mark: -1,
    timestamp: -1,
  });
  return { ...read, records: new BorrowedBytes(batch, () => {}) };
}
