/** Reads the log of a partition for a share group, from the disk or from remote storage. */

import { encodeUtf8 } from "../../core/bytes/utf8.ts";
import { type Steps, waitFor } from "../../core/work/steps.ts";
import type { Long } from "../../core/bytes/long.ts";
import type { OfferedBatch, OfferedRecord } from "../../coordinator/share/acquisition.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { DELIVER_AT_HEADER } from "../../protocol/records/queue_headers.ts";
import { batches, type BatchView } from "../../records/batch.ts";
import { crc32c } from "../../records/checksums/crc32c.ts";
import { RecordCursor } from "../../records/record.ts";
import type { BrokerContext } from "../context.ts";
import { type PartitionReadOptions, readPartition } from "../fetch/partition_reads.ts";
import type { Partition } from "../replica/partition.ts";

export interface ReadBatch extends OfferedBatch {
  readonly view: BatchView;
}

export interface ShareRead {
  readonly errorCode: number;
  /**
   * The batches that were read. The list is empty at the end of the log, and while the records are still being loaded
   * from remote storage.
   */
  readonly batches: readonly ReadBatch[];
}

interface ReadLimits {
  readonly offset: number;
  /** The size limit of the read. The first batch is returned even if it exceeds the limit. */
  readonly maxBytes: number;
  readonly readCommitted: boolean;
}

/**
 * Returns the exclusive end of the offsets that a share group may read: the last stable offset or the high watermark.
 */
export function readableEnd(partition: Partition, readCommitted: boolean): number {
  return readCommitted ? partition.lastStableOffset : partition.highWatermark;
}

export function* readBatches(
  broker: BrokerContext,
  partition: Partition,
  { offset, maxBytes, readCommitted }: ReadLimits,
): Steps<ShareRead> {
  const { topic, topicId, index } = partition;
  const reader: PartitionReadOptions["reader"] = {
    ...{ isReplica: false, mayReadFollowers: false, readCommitted },
    endOf: () => readableEnd(partition, readCommitted),
    onFetch: () => ErrorCode.NONE,
    onAhead: () => false,
    mustCopyAgain: () => false,
    detour: () => null,
  };
  const reading = readPartition(
    broker,
    {
      ...{
        topic,
        topicId,
        index,
        fetchOffset: offset,
        maxBytes,
        currentLeaderEpoch: -1,
        lastFetchedEpoch: -1,
      },
      ...{ logStartOffset: -1, toldHighWatermark: -1, toldLogStartOffset: -1, isNamed: true, order: 0 },
    },
    { reader, replica: partition, maxBytes, minOneBatch: true, byTopicId: true, isFirst: true },
  );
  const { errorCode, records, abortedTransactions } = reading instanceof Promise
    ? yield* waitFor(reading)
    : reading;
  if (records === null) return { errorCode, batches: [] };
  const bytes = new Uint8Array(records.byteLength);
  records.writeTo(bytes);
  const aborted = abortedTransactions?.toSorted((one, other) => other.firstOffset - one.firstOffset) ?? [];
  const aborting = new Set<Long>();
  let next = offset;
  const read = Array.from(batches(bytes), (view): ReadBatch => {
    const { lastOffset, producerId } = view;
    while ((aborted.at(-1)?.firstOffset ?? Infinity) <= lastOffset) aborting.add(aborted.pop()!.producerId);
    if (view.isControl) aborting.delete(producerId);
    // In an old message format, the header of a compressed message does not contain its first offset.
    const firstOffset = view.isWrapper ? next : view.baseOffset;
    next = lastOffset + 1;
    const isAborted = view.isTransactional && aborting.has(producerId);
    return { view, firstOffset, lastOffset, isAborted, records: () => recordsIn(view) };
  });
  return { errorCode, batches: read };
}

function recordsIn(batch: BatchView): OfferedRecord[] {
  const records: OfferedRecord[] = [];
  if (batch.isControl) return records;
  for (const cursor = new RecordCursor(batch); cursor.next();) {
    const key = cursor.hasKey ? crc32c(cursor.payload, cursor.keyAt, cursor.keyEnd) | 0 : null;
    records.push({ offset: cursor.offset, key, dueMs: dueTimeOf(cursor.lastHeader(DELIVER_AT)) });
  }
  return records;
}

const DELIVER_AT = encodeUtf8(DELIVER_AT_HEADER);
/** The maximum number of digits in a delivery time header. A longer number is not a plausible time. */
const MAX_DIGITS = 15;
const DIGIT_ZERO = 0x30;

/** Parses a header value as a time. Returns -1 if the value is missing or not an integer. */
function dueTimeOf(value: Uint8Array | null): number {
  if (value === null || value.length === 0 || value.length > MAX_DIGITS) return -1;
  let time = 0;
  for (let at = 0; at < value.length; at++) {
    const digit = value[at]! - DIGIT_ZERO;
    if (digit < 0 || digit > 9) return -1;
    time = time * 10 + digit;
  }
  return time;
}
