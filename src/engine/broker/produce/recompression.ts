/** Applies the `compression.type` of a topic: batches with another codec are recompressed before the append. */

import type { TopicConfig } from "../../../common/config/table.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import type { AppendRefused, SoundRecords } from "../../log/append/append_result.ts";
import { NEEDS_SLICES } from "../../log/append/sent_records.ts";
import {
  BATCH_HEADER_BYTES,
  BatchCursor,
  type BatchView,
  verifyBatch,
} from "../../../common/records/batch.ts";
import {
  compressAtOnceBytes,
  compressionId,
  type CompressionName,
  decompressAtOnce,
  discard,
  isTooLarge,
} from "../../../common/records/compression/codec.ts";
import { compressionOf } from "../../../common/records/record.ts";
import { recompressBatch, rewriteBatch } from "../../../common/records/rewrite_batch.ts";

/** The maximum compression ratio of each codec. */
const MAX_RATIO: Readonly<Record<CompressionName, number>> = {
  none: 1,
  snappy: 64 / 3,
  lz4: 255,
  gzip: 1032,
  zstd: Infinity,
};

const TOO_LARGE =
  "produce: the batch is too large: it exceeds max.message.bytes with the topic's compression, or " +
  "max.decompressed.batch.bytes when decompressed";

/** The settings of a recompression. */
export interface Recompression {
  readonly batch: BatchView;
  readonly compression: CompressionName;
  readonly compressionLevel?: number;
  /** The maximum decompressed size of the records, in bytes. A larger batch is rejected. */
  readonly mostBytes: number;
}

/**
 * Returns how `records` must be recompressed. Returns null if:
 * - they already have the topic's codec
 * - the topic keeps the producer's codec
 * - the batch is invalid (the log reports this later)
 */
export function recompressionOf(records: Uint8Array, config: TopicConfig): Recompression | null {
  const type = config["compression.type"];
  if (type === "producer") return null;
  const compression: CompressionName = type === "uncompressed" ? "none" : type;
  const batch = new BatchCursor(records);
  if (!batch.next() || batch.compressionId === compressionId(compression)) return null;
  if (batch.isMessage || verifyBatch(records, batch.at) !== null) return null;
  const room = Math.max(1, config["max.message.bytes"] - BATCH_HEADER_BYTES);
  const mostBytes = Math.min(
    config["max.decompressed.batch.bytes"],
    Math.ceil(room * MAX_RATIO[compression]),
  );
  const compressionLevel = levelOf(compression, config);
  return { batch, compression, mostBytes, ...(compressionLevel === undefined ? {} : { compressionLevel }) };
}

/** A batch that is ready to append, after recompression if that was needed. */
export interface ReadyBatch {
  readonly records: Uint8Array;
  /** The result of validating the batch's records, if they were already validated. */
  readonly checked?: SoundRecords;
}

/**
 * Recompresses a batch with the topic's codec. Returns `records` unchanged if {@link recompressionOf} returns null.
 * Decompression stops as soon as the batch is certain to exceed `max.message.bytes`. Returns `NEEDS_SLICES` if the
 * batch takes too long to recompress synchronously; the caller then processes it in time slices.
 */
export function inTopicCodec(
  records: Uint8Array,
  config: TopicConfig,
): ReadyBatch | AppendRefused {
  const wanted = recompressionOf(records, config);
  if (wanted === null) return { records };
  const { batch, mostBytes } = wanted;
  const atOnceBytes = compressAtOnceBytes(wanted.compression, wanted.compressionLevel);
  try {
    const payload = decompressAtOnce(compressionOf(batch), batch.payload, {
      maxOutputBytes: mostBytes,
      atOnceBytes,
    });
    if (payload === null || payload.length > atOnceBytes) return NEEDS_SLICES;
    try {
      const made = isDense(batch)
        ? recompressBatch(batch, payload, wanted)
        : rewriteBatch(batch, payload, wanted);
      return { records: made };
    } finally {
      discard(payload, batch.payload);
    }
  } catch (error) {
    return refuseRecompression(error);
  }
}

/**
 * Converts a recompression error into the rejection for the producer. Rethrows errors that were not caused by the
 * batch.
 */
export function refuseRecompression(error: unknown): AppendRefused {
  if (isTooLarge(error)) return { error: "message-too-large", message: TOO_LARGE };
  if (!(error instanceof DecodeError)) throw error;
  return { error: "invalid-record", message: "produce: the records cannot be read" };
}

/** Whether the offsets have no gaps: the record count in the header equals the number of offsets. */
export function isDense({ recordsCount, lastOffsetDelta }: BatchView): boolean {
  return recordsCount > 0 && lastOffsetDelta === recordsCount - 1;
}

function levelOf(codec: CompressionName, config: TopicConfig): number | undefined {
  switch (codec) {
    case "gzip":
      return config["compression.gzip.level"];
    case "zstd":
      return config["compression.zstd.level"];
    default:
      return undefined;
  }
}
