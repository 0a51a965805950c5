/**
 * The result of a read whose records are in the page cache. A large range goes from its file to the socket without a
 * copy (sendfile), if the connection allows that. Otherwise it is read synchronously into the response.
 */

import { assert } from "../../../common/core/assert.ts";
import { DiskError, type DiskFile } from "../../../common/platform/disk.ts";
import { type HeldFile, recordsCutOff } from "../../../common/platform/network/held_bytes.ts";
import type { RecordsSource } from "./log_read.ts";
import { isAboutRemoved, type Segment } from "../segments/segment.ts";

/** The minimum size for sending records directly from their file. For fewer bytes, a copy is cheaper. */
export const SENT_FROM_BYTES = 32 * 1024;
/**
 * Records of this size stay in their file even if the connection cannot send files. They are then copied piece by
 * piece, so that a slow consumer of large batches holds little memory.
 */
export const STREAMED_FROM_BYTES = 4 * 1024 * 1024;

/** The location of a range of records in a segment file, with a check that the file still holds those records. */
export interface RecordsPlace {
  readonly segment: Segment;
  readonly position: number;
  readonly byteLength: number;
  readonly baseOffset: number;
  readonly endOffset: number;
  /**
   * Returns false if the log was truncated since the read, because the file may then hold other records at this
   * position.
   */
  isIntact(): boolean;
}

/** A range of whole batches in a segment's file. */
export class FileRecords implements RecordsSource {
  readonly #place: RecordsPlace;

  constructor(place: RecordsPlace) {
    this.#place = place;
  }

  get byteLength(): number {
    return this.#place.byteLength;
  }

  get baseOffset(): number {
    return this.#place.baseOffset;
  }

  get endOffset(): number {
    return this.#place.endOffset;
  }

  get staysInFile(): boolean {
    return this.byteLength >= SENT_FROM_BYTES;
  }

  /**
   * Copies the records into `target`. Throws NetworkError if they were removed meanwhile; the client must then retry.
   */
  writeTo(target: Uint8Array): void {
    const { segment, position, byteLength } = this.#place;
    const isWhole = this.#place.isIntact() &&
      fileToSend(segment).readNow(target.subarray(0, byteLength), position) === byteLength;
    if (!isWhole) throw recordsCutOff();
  }

  /** Keeps the file open while it is sent. Returns null if the caller must use {@link writeTo} instead. */
  hold(mayBeFile: boolean): HeldFile | null {
    return this.byteLength >= (mayBeFile ? SENT_FROM_BYTES : STREAMED_FROM_BYTES)
      ? holdRange(this.#place)
      : null;
  }
}

/**
 * Returns the open file of `segment`, for sending a response. Throws NetworkError if retention has removed it; the
 * client must then retry.
 */
export function fileToSend(segment: Segment): DiskFile {
  try {
    return segment.file();
  } catch (error) {
    if (error instanceof DiskError && isAboutRemoved(error)) throw recordsCutOff();
    throw error;
  }
}

/** Keeps a segment's file open while part of it is being sent. */
export function holdRange(place: Omit<RecordsPlace, "baseOffset" | "endOffset">): HeldFile {
  const { segment, position, byteLength } = place;
  const file = fileToSend(segment);
  segment.pins++;
  return {
    byteLength,
    range: { file, position, byteLength, isIntact: () => place.isIntact() },
    release() {
      segment.pins--;
      assert(segment.pins >= 0, "a segment is held no less often than it is released");
    },
  };
}
