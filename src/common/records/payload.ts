/**
 * Decompresses the records of a batch. Large payloads are decompressed in steps, so that they do not block the event
 * loop.
 */

import type { Work } from "../core/work/runner.ts";
import type { BatchView } from "./batch.ts";
import { decompressPayload } from "./compression/in_slices.ts";
import { compressionOf, MAX_DECOMPRESSED_BYTES } from "./record.ts";

/**
 * Decompresses the payload of `batch` for a RecordCursor. Returns a promise for a large payload; the batch must stay in
 * memory until the promise resolves. `work.what` names the work in metrics. Throws {@link DecodeError} for a malformed
 * payload.
 */
export function payloadOf(batch: BatchView, work: Work): Uint8Array | Promise<Uint8Array> {
  return decompressPayload(compressionOf(batch), batch.payload, {
    ...work,
    maxOutputBytes: MAX_DECOMPRESSED_BYTES,
  });
}
