/**
 * Rewrites a produced batch that cannot be stored unchanged, because it needs a different compression type or different
 * offsets.
 */

import { addLongs } from "../core/bytes/long.ts";
import { ATTRIBUTES_AT, BATCH_HEADER_BYTES, type BatchView, setBatchLength } from "./batch.ts";
import { BatchBuilder, headerOf } from "./batch_builder.ts";
import { compress, compressionId, type CompressionName } from "./compression/codec.ts";
import { eachRecord } from "./record_walk.ts";

/**
 * Copies the records of `batch` into a new batch of the same producer, with consecutive offsets. `payload` is the
 * decompressed payload of `batch`. Throws {@link DecodeError} if a record is malformed.
 */
export function rewriteBatch(
  batch: BatchView,
  payload: Uint8Array,
  codec: { readonly compression: CompressionName; readonly compressionLevel?: number },
): Uint8Array<ArrayBuffer> {
  const { baseOffset, baseTimestamp } = batch;
  const builder = new BatchBuilder({ ...headerOf(batch), ...codec });
  for (const { index, timestampDelta, bodyAt, endAt } of eachRecord(payload, batch.recordsCount)) {
    const timestamp = addLongs(baseTimestamp, timestampDelta);
    builder.appendFrom({ payload, bodyAt, endAt, offset: baseOffset + index, timestamp });
  }
  return builder.build();
}

/**
 * Returns a copy of `batch`, compressed with another codec. `payload` is the decompressed payload of `batch`. Does not
 * parse the records.
 */
export function recompressBatch(
  batch: BatchView,
  payload: Uint8Array,
  codec: { readonly compression: CompressionName; readonly compressionLevel?: number },
): Uint8Array<ArrayBuffer> {
  return withPayload(batch, compress(codec.compression, payload, codec.compressionLevel), codec.compression);
}

/** Returns a batch with the header of `batch` and with `compressed` as its payload. */
export function withPayload(
  batch: BatchView,
  compressed: Uint8Array,
  compression: CompressionName,
): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(BATCH_HEADER_BYTES + compressed.length);
  bytes.set(batch.bytes.subarray(batch.at, batch.at + BATCH_HEADER_BYTES));
  bytes.set(compressed, BATCH_HEADER_BYTES);
  bytes[ATTRIBUTES_AT + 1] = (bytes[ATTRIBUTES_AT + 1]! & ~7) | compressionId(compression);
  setBatchLength(bytes, 0);
  return bytes;
}
