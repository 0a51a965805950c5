/**
 * Replays the log of a coordinator's partition, when this broker becomes its leader and loads the coordinator's state.
 */

import { messageOf } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { readSlice } from "../../log/read/read_slice.ts";
import { BatchCursor } from "../../../common/records/batch.ts";
import { RecordCursor } from "../../../common/records/record.ts";

/**
 * The least work between two yields, about a millisecond of CPU time. Time slices are measured by the clock, so on a
 * busy machine one may end after a single step. With a step for each batch, clients would wait for thousands of
 * event-loop iterations.
 */
const STEP_BYTES = 32 * 1024;

/**
 * Calls `visit` for every batch of a log, including transaction markers. Throws if the log cannot be read.
 *
 * Records above the high watermark are replayed too, because a new leader may not know the true high watermark yet.
 * This is safe: either these records get committed, or this broker soon stops being the leader.
 */
export function* replayLog(log: PartitionLog, visit: (batch: BatchCursor) => void): Steps<void> {
  const endOffset = log.logEndOffset;
  let offset = log.logStartOffset;
  let stepBytes = 0;
  while (offset < endOffset) {
    const bytes = yield* waitFor(readSlice(log, offset, endOffset));
    if (bytes.length === 0) break;
    const from = offset;
    const batch = new BatchCursor(bytes);
    while (batch.next()) {
      visit(batch);
      offset = batch.lastOffset + 1;
      stepBytes += batch.sizeBytes;
      if (stepBytes < STEP_BYTES) continue;
      stepBytes = 0;
      yield;
    }
    if (offset === from) {
      throw new Error(`cannot read ${log.name} at ${offset}: ${batch.fault ?? "incomplete batch"}`);
    }
  }
}

/**
 * Calls `visit` for each record in a batch, except records without a key. If `visit` cannot read a record, only that
 * record is skipped. Returns the number of records in the batch.
 */
export function visitRecords(
  batch: BatchCursor,
  visit: (key: Uint8Array, value: Uint8Array | null) => void,
  logger: Logger,
): number {
  let count = 0;
  const records = new RecordCursor(batch);
  while (records.next()) {
    count++;
    if (records.key === null) continue;
    try {
      visit(records.key, records.value);
    } catch (error) {
      logger.warn("skipped an invalid record in a coordinator's log", {
        offset: records.offset,
        reason: messageOf(error),
      });
    }
  }
  return count;
}
