/** Reads records from the fastest source: the cache of the log's tail, the system's page cache, or the disk. */

import { DiskError } from "../../../common/platform/disk.ts";
import type { PartitionLog } from "../partition_log.ts";
import { type CachedReadOptions, readCached } from "./cached_read.ts";
import { loadRecords } from "./log_cold_read.ts";
import {
  CORRUPT,
  type LogRead,
  NO_RECORDS,
  OUT_OF_RANGE,
  type ReadOptions,
  STORAGE_ERROR,
} from "./log_read.ts";

/**
 * Appended records are cached in memory if a reader is within this many bytes of the log end, because that reader will
 * soon fetch them.
 */
const NEAR_END_BYTES = 8 * 1024 * 1024;

/** See {@link PartitionLog.read}. */
export function readLog(
  log: PartitionLog,
  fetchOffset: number,
  maxBytes: number,
  options: ReadOptions,
): LogRead {
  const { tail, logEndOffset } = log;
  if (log.offline !== null) return STORAGE_ERROR;
  if (fetchOffset < log.logStartOffset || fetchOffset > logEndOffset) return OUT_OF_RANGE;
  const corruptFrom = log.integrity.unreadableFrom(fetchOffset)?.from ?? Infinity;
  if (corruptFrom <= fetchOffset) return CORRUPT;
  const upTo = Math.min(options.upTo, logEndOffset, corruptFrom);
  if (isNearEnd(log, fetchOffset)) tail.onReader();
  if (fetchOffset >= upTo) return NO_RECORDS;
  const { minOneBatch } = options;
  // Returns at once if the response has no space left. A fetch calls this function for all its partitions, even after
  // its response is full.
  if (maxBytes <= 0 && !minOneBatch) return NO_RECORDS;
  if (fetchOffset >= tail.firstOffset) {
    const records = tail.slice(fetchOffset, maxBytes, { upTo, minOneBatch });
    return records === null ? NO_RECORDS : { kind: "records", records };
  }
  const cached = tryCached(log, { offset: fetchOffset, maxBytes, ...options, upTo });
  if (cached !== null) return cached;
  return { kind: "cold", load: () => loadRecords(log, fetchOffset, maxBytes, { ...options, upTo }) };
}

/**
 * Reads records from the page cache. Returns null if they are not cached or the read fails. The caller must then read
 * them from the disk asynchronously.
 */
function tryCached(log: PartitionLog, options: CachedReadOptions): LogRead | null {
  // Lost offsets may have no placeholder in the file, and only a read from the disk makes one.
  if (log.isBusy || log.integrity.givenUpTo(options.offset) > options.offset) return null;
  try {
    return readCached(log, options);
  } catch (error) {
    if (error instanceof DiskError) return null;
    throw error;
  }
}

/** Returns whether `offset` is within about {@link NEAR_END_BYTES} of the log end. */
function isNearEnd({ active, logEndOffset }: PartitionLog, offset: number): boolean {
  if (offset === logEndOffset) return true;
  const part = (logEndOffset - offset) / (logEndOffset - active.baseOffset);
  return part <= 1 && part * active.sizeBytes <= NEAR_END_BYTES;
}
