/** Decompresses the records of a batch, in steps when that takes long. */

import type { Work } from "../core/work/runner.ts";
import type { BatchView } from "./batch.ts";
import { decompressPayload } from "./compression/in_slices.ts";
import { compressionOf, MAX_DECOMPRESSED_BYTES } from "./record.ts";

/**
 * Decompresses the payload of `batch` for a RecordCursor. Returns a promise if that takes long; the batch must then
 * stay in memory until it resolves. `what` names the work in metrics. Throws {@link DecodeError} like the cursor.
 */
export function payloadOf(batch: BatchView, work: Work): Uint8Array | Promise<Uint8Array> {
  return decompressPayload(compressionOf(batch), batch.payload, {
    ...work,
    maxOutputBytes: MAX_DECOMPRESSED_BYTES,
  });
}
