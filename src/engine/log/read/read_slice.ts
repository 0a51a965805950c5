/** Reads batches into memory, for work within this process. */

import type { PartitionLog } from "../partition_log.ts";
import type { ReadRecords, ReadRefused } from "./log_read.ts";

/** The size of a read, small enough not to block the event loop. */
const SLICE_BYTES = 256 * 1024;

/**
 * Reads whole batches, starting with the batch that holds `offset`. Returns at least one batch if any exists below
 * `upTo`. Throws if the read fails.
 */
export async function readSlice(log: PartitionLog, offset: number, upTo: number): Promise<Uint8Array> {
  const first = log.read(offset, SLICE_BYTES, { upTo, minOneBatch: true, checkEpochs: log.isRepairable });
  return bytesOf(log, offset, first.kind === "cold" ? await first.load() : first);
}

/** Like `readSlice`, but returns null when it would have to wait for the disk. It does not verify leader epochs. */
export function readSliceNow(log: PartitionLog, offset: number, upTo: number): Uint8Array | null {
  const read = log.read(offset, SLICE_BYTES, { upTo, minOneBatch: true });
  return read.kind === "cold" ? null : bytesOf(log, offset, read);
}

function bytesOf(log: PartitionLog, offset: number, read: ReadRecords | ReadRefused): Uint8Array {
  if (read.kind !== "records") throw new Error(`cannot read ${log.name} at ${offset}: ${read.kind}`);
  const bytes = new Uint8Array(read.records.byteLength);
  read.records.writeTo(bytes);
  return bytes;
}
