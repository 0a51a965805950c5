/** The buffers through which segments are uploaded and verified, and the checksums of their content. */

import { createHash } from "node:crypto";
import { messageOf } from "../../../common/core/errors.ts";
import { ReadBuffers } from "../../log/read/read_buffers.ts";
import type { ByteFunction, Platform } from "../../../common/platform/platform.ts";
import { crc32c, crc32cFunction } from "../../../common/records/checksums/crc32c.ts";
import { StoreError } from "./object_store.ts";

export const TRANSFER_BYTES = 8 * 1024 * 1024;
/** Fewer bytes are not worth a pooled buffer or a message to another thread. */
const SMALL_BYTES = 64 * 1024;

/**
 * A transfer holds one buffer, so the scheduler's slots bound the pool. The buffers are kept, because memory that
 * another thread has seen is freed only when that thread collects garbage too.
 */
const pool = new ReadBuffers({ stepBytes: TRANSFER_BYTES, keptBytes: Infinity, isShared: true });

/** Returns a buffer of `byteLength` bytes, or of {@link TRANSFER_BYTES} if that is less. It is not cleared. */
export function acquireBuffer(byteLength: number): Uint8Array {
  return byteLength < SMALL_BYTES
    ? new Uint8Array(byteLength)
    : pool.acquire(Math.min(byteLength, TRANSFER_BYTES));
}

export function releaseBuffer(buffer: Uint8Array): void {
  pool.release(buffer);
}

export function isShared(bytes: Uint8Array): bytes is Uint8Array<SharedArrayBuffer> {
  return bytes.buffer instanceof SharedArrayBuffer;
}

export type ChecksumKind = "crc32c" | "md5";

const MD5: ByteFunction = {
  source: `() => (bytes) => require("node:crypto").createHash("md5").update(bytes).digest("hex")`,
};

/** Computes a checksum in hexadecimal; in another thread if `bytes` are in a pooled buffer. Throws StoreError. */
export async function hexChecksum(
  kind: ChecksumKind,
  bytes: Uint8Array,
  { applyInThread }: Pick<Platform, "applyInThread">,
): Promise<string> {
  if (applyInThread !== undefined && isShared(bytes)) {
    const task = kind === "md5" ? MD5 : crc32cFunction();
    try {
      if (task !== null) return await applyInThread(task, bytes);
    } catch (error) {
      throw new StoreError(`cannot compute a checksum: ${messageOf(error)}`);
    }
  }
  return kind === "md5"
    ? createHash("md5").update(bytes).digest("hex")
    : crc32c(bytes).toString(16).padStart(8, "0");
}
