/**
 * Validates the records inside a client's batch, as Kafka's leaders do. A valid checksum proves only that the records
 * arrived unchanged. If the records are valid but a field of the batch header is wrong, that field is corrected. A
 * batch with gaps between its record offsets is rebuilt as `rewritten`.
 */

import { messageOf } from "../../../common/core/errors.ts";
import { addLongs, type Long, toNumber } from "../../../common/core/bytes/long.ts";
import { runSteps, type Work } from "../../../common/core/work/runner.ts";
import { finish } from "../../../common/core/work/steps.ts";
import {
  BATCH_HEADER_BYTES,
  type BatchView,
  NO_TIMESTAMP,
  setMaxTimestamp,
} from "../../../common/records/batch.ts";
import {
  decompressAtOnce,
  discard,
  isPortable,
  isTooLarge,
} from "../../../common/records/compression/codec.ts";
import { compressionOf } from "../../../common/records/record.ts";
import { eachRecord, type PassedRecord, RecordWalk } from "../../../common/records/record_walk.ts";
import { rewriteBatch } from "../../../common/records/rewrite_batch.ts";
import type { AppendError, AppendRefused, RefusedRecord, SoundRecords } from "./append_result.ts";
import type { LogConfig } from "../log_config.ts";

/**
 * The maximum number of invalid records that a response lists, so that the response is not much larger than the
 * request.
 */
export const MAX_NAMED = 10_000;
/**
 * The result of an append whose records take long to decompress, or must be recompressed. The caller must check the
 * records asynchronously with {@link checkInSlices}, and then retry the append.
 */
export const NEEDS_SLICES: AppendRefused = {
  error: "needs-slices",
  message: "append: the records take too long to process synchronously",
};
/** The number of records to check before yielding to the event loop. That takes at most a millisecond. */
const RECORDS_AT_ONCE = 16_384;

/**
 * Checks the records of `batch` before the append, in time slices so that other work can run. `payload` holds the
 * decompressed records.
 */
export async function checkInSlices(
  batch: BatchView,
  payload: Uint8Array,
  { config, nowMs, ...work }: Work & { readonly config: LogConfig; readonly nowMs: number },
): Promise<SoundRecords | AppendRefused> {
  const sent = new SentRecords();
  return await runSteps(sent.checkInSteps(payload, { batch, config, nowMs }), work) ?? sent;
}

export class SentRecords implements SoundRecords {
  rewritten: Uint8Array | null = null;
  maxTimestamp: Long = NO_TIMESTAMP;
  hasDueTime = false;
  readonly #walk = new RecordWalk();

  /**
   * Checks the records of a batch with a valid header and checksum; null when they may be appended. Returns
   * "needs-slices" if the check would take too long.
   */
  check(batch: BatchView, config: LogConfig, nowMs: number): AppendRefused | null {
    const wanted = { batch, config, nowMs };
    const { bytes, compressionId } = batch;
    const recordsAt = batch.at + BATCH_HEADER_BYTES;
    const mostBytes = config.maxDecompressedBatchBytes;
    // Checks uncompressed records directly in the batch's buffer. For a small batch, creating a subarray would cost
    // more than the check itself.
    if (
      compressionId === 0 && bytes.length - recordsAt <= mostBytes &&
      batch.at + batch.sizeBytes === bytes.length
    ) return this.#checkNow(bytes, recordsAt, wanted);
    const sent = batch.payload;
    const codec = compressionOf(batch);
    let payload: Uint8Array | null;
    try {
      payload = decompressAtOnce(codec, sent, { maxOutputBytes: mostBytes, isBorrowed: true });
    } catch (error) {
      return decompressionRefusal(error, mostBytes);
    }
    if (payload === null) return NEEDS_SLICES;
    const refusal = isPortable(codec, sent, payload.length)
      ? this.#checkNow(payload, 0, wanted)
      : NEEDS_SLICES;
    discard(payload, sent);
    return refusal;
  }

  /**
   * Checks the records in `bytes`, starting at `from`. This is the synchronous form of {@link checkInSteps}. It exists
   * because, for a small batch, a generator would cost more than the check itself.
   */
  #checkNow(bytes: Uint8Array, from: number, wanted: CheckInput): AppendRefused | null {
    this.#walk.begin(from);
    const refusal = this.#checkEncoding(bytes, wanted.batch.recordsCount, wanted) ??
      (this.#passesQuickCheck(bytes, wanted) ? null : finish(refuseRecords(bytes.subarray(from), wanted)));
    if (refusal === null) this.#accept(bytes, from, wanted);
    return refusal;
  }

  /** Checks the records in `payload`, and yields regularly so that other work can run. */
  *checkInSteps(payload: Uint8Array, wanted: CheckInput): Generator<void, AppendRefused | null> {
    const { recordsCount } = wanted.batch;
    this.#walk.begin(0);
    let count = 0;
    do {
      if (count > 0) yield;
      count = Math.min(recordsCount, count + RECORDS_AT_ONCE);
      const malformed = this.#checkEncoding(payload, count, wanted);
      if (malformed !== null) return malformed;
    } while (count < recordsCount);
    const refusal = this.#passesQuickCheck(payload, wanted) ? null : yield* refuseRecords(payload, wanted);
    if (refusal === null) this.#accept(payload, 0, wanted);
    return refusal;
  }

  /**
   * Checks the encoding of the next records in the batch. Resumes where the previous call stopped, and stops when
   * `count` records have been checked in total.
   */
  #checkEncoding(bytes: Uint8Array, count: number, { batch }: CheckInput): AppendRefused | null {
    const walk = this.#walk;
    try {
      const isSound = walk.pass(bytes, count) && (count < batch.recordsCount || walk.end(bytes));
      return isSound ? null : invalid("append: the records do not match their batch header");
    } catch (error) {
      return invalid(`append: ${messageOf(error)}`);
    }
  }

  /**
   * A quick check of sizes, keys and timestamps. Returns true if all records are valid, and false if
   * {@link refuseRecords} must check them one by one.
   */
  #passesQuickCheck(bytes: Uint8Array, { batch, config, nowMs }: CheckInput): boolean {
    const { hasKeys, minTimestampDelta, maxTimestampDelta } = this.#walk;
    const { baseTimestamp } = batch;
    return (batch.compressionId === 0 || bytes.length <= config.maxDecompressedMessageBytes) &&
      (hasKeys || !config.cleanupCompact) && batch.timestampType === "CreateTime" &&
      isAllowed(addLongs(baseTimestamp, minTimestampDelta), config, nowMs) &&
      isAllowed(addLongs(baseTimestamp, maxTimestampDelta), config, nowMs);
  }

  #accept(bytes: Uint8Array, from: number, { batch }: CheckInput): void {
    const { isDense, maxTimestampDelta, hasDueTime } = this.#walk;
    this.hasDueTime = hasDueTime;
    // With LogAppendTime all records of a batch have the same time.
    const hasAppendTime = batch.timestampType === "LogAppendTime";
    const most = hasAppendTime ? batch.maxTimestamp : addLongs(batch.baseTimestamp, maxTimestampDelta);
    this.maxTimestamp = most > NO_TIMESTAMP ? most : NO_TIMESTAMP;
    this.rewritten = null;
    if (isDense) correctMaxTimestamp(batch, this.maxTimestamp);
    else {
      const compression = compressionOf(batch);
      this.rewritten = rewriteBatch(batch, bytes.subarray(from), { compression });
    }
  }
}

/**
 * Corrects the batch's max timestamp. Some clients omit it, including Go clients before 2025. Without the correction,
 * retention would treat their records as old.
 */
function correctMaxTimestamp(batch: BatchView, maxTimestampMs: Long): void {
  if (batch.maxTimestamp === maxTimestampMs && batch.timestampType === "CreateTime") return;
  setMaxTimestamp(batch.bytes, batch.at, { type: "CreateTime", maxTimestampMs });
}

/**
 * Returns true if `timestamp` is within the topic's limits. Also returns true if the record has no timestamp, or if the
 * topic uses LogAppendTime.
 */
function isAllowed(timestamp: Long, config: LogConfig, nowMs: number): boolean {
  if (config.messageTimestampType === "LogAppendTime" || timestamp === NO_TIMESTAMP) return true;
  const timeMs = toNumber(timestamp);
  return timeMs - nowMs <= config.messageTimestampAfterMaxMs &&
    nowMs - timeMs <= config.messageTimestampBeforeMaxMs;
}

/** The inputs of a record check: the batch, the log's configuration and the current time. */
interface CheckInput {
  readonly batch: BatchView;
  readonly config: LogConfig;
  readonly nowMs: number;
}

/** Checks each record, and returns an error that lists the invalid ones (KIP-467). Returns null if all are valid. */
function* refuseRecords(payload: Uint8Array, wanted: CheckInput): Generator<void, AppendRefused | null> {
  const { batch, config } = wanted;
  const refusal = yield* checkSizes(payload, batch, config.maxDecompressedMessageBytes);
  if (refusal !== null) return refusal;
  const found: RefusedRecord[] = [];
  let error: AppendError = "invalid-record";
  for (const record of eachRecord(payload, batch.recordsCount)) {
    if (endsStep(record)) yield;
    const isKeyMissing = config.cleanupCompact && !record.hasKey;
    const message = isKeyMissing
      ? "a compacted topic requires a key in every record"
      : wrongTimestamp(record, wanted);
    if (message === null) continue;
    if (!isKeyMissing) error = "invalid-timestamp";
    found.push({ index: record.index, message });
    if (found.length === MAX_NAMED) break;
  }
  return found.length === 0 ? null : refuseNamed(found, error);
}

/** Builds the error for a batch that is rejected because it contains invalid records. The error lists these records. */
export function refuseNamed(records: readonly RefusedRecord[], error: AppendError): AppendRefused {
  const [first] = records;
  const message = `append: ${records.length} records were rejected; record ${first!.index}: ${
    first!.message
  }`;
  return { error, message, records };
}

function wrongTimestamp(record: PassedRecord, { batch, config, nowMs }: CheckInput): string | null {
  const hasAppendTime = batch.timestampType === "LogAppendTime";
  const timestamp = hasAppendTime ? batch.maxTimestamp : addLongs(batch.baseTimestamp, record.timestampDelta);
  if (hasAppendTime && (config.messageTimestampType === "LogAppendTime" || timestamp === NO_TIMESTAMP)) {
    return "only the broker may set the log append time";
  }
  if (isAllowed(timestamp, config, nowMs)) return null;
  const limit = toNumber(timestamp) > nowMs
    ? `message.timestamp.after.max.ms=${config.messageTimestampAfterMaxMs} after`
    : `message.timestamp.before.max.ms=${config.messageTimestampBeforeMaxMs} before`;
  return `timestamp ${timestamp} is out of range; expected milliseconds, at most ${limit} the broker's time, ${nowMs}`;
}

/** Returns true after every `RECORDS_AT_ONCE` records. The check should then yield to the event loop. */
function endsStep({ index }: PassedRecord): boolean {
  return index % RECORDS_AT_ONCE === RECORDS_AT_ONCE - 1;
}

/** Builds the error for a producer whose records failed to decompress or exceeded `maxBytes`. */
export function decompressionRefusal(error: unknown, maxBytes: number): AppendRefused {
  return isTooLarge(error) ? tooLarge(maxBytes) : invalid(`append: ${messageOf(error)}`);
}

/** Builds a MESSAGE_TOO_LARGE error, because that error makes the producer send smaller batches. */
function tooLarge(maxBytes: number): AppendRefused {
  const message =
    `append: the records exceed ${maxBytes} bytes when decompressed (max.decompressed.batch.bytes)`;
  return { error: "message-too-large", message };
}

/**
 * Reports the first record that is larger than `maxBytes` in a compressed batch. Returns null if there is no such
 * record.
 */
function* checkSizes(
  payload: Uint8Array,
  batch: BatchView,
  maxBytes: number,
): Generator<void, AppendRefused | null> {
  if (payload.length <= maxBytes || batch.compressionId === 0) return null;
  for (const record of eachRecord(payload, batch.recordsCount)) {
    const { index, sizeBytes } = record;
    if (endsStep(record)) yield;
    if (sizeBytes <= maxBytes) continue;
    const message =
      `${sizeBytes} bytes decompressed, expected at most ${maxBytes} (max.decompressed.message.bytes)`;
    return { ...invalid(`append: record ${index} has ${message}`), records: [{ index, message }] };
  }
  return null;
}

function invalid(message: string): AppendRefused {
  return { error: "invalid-record", message };
}
