/** Records in the page cache: they go from their file to the socket without passing through process memory. */

import { assert } from "../../core/assert.ts";
import { DiskError, type DiskFile } from "../../platform/disk.ts";
import type { HeldFile } from "../../platform/network/held_bytes.ts";
import { NetworkError } from "../../platform/network/network.ts";
import type { RecordsSource } from "./log_read.ts";
import { isAboutRemoved, type Segment } from "../segments/segment.ts";

/** Below this many bytes copying them costs less than sending them from the file. */
export const SENT_FROM_BYTES = 32 * 1024;

/** The position of records in a segment, and whether they are still there. */
export interface RecordsPlace {
  readonly segment: Segment;
  readonly position: number;
  readonly byteLength: number;
  readonly endOffset: number;
  /** False once the log has been truncated, so the file may hold other records at that position. */
  isIntact(): boolean;
}

/** A stretch of whole batches in a segment's file. */
export class FileRecords implements RecordsSource {
  readonly #place: RecordsPlace;

  constructor(place: RecordsPlace) {
    this.#place = place;
  }

  get byteLength(): number {
    return this.#place.byteLength;
  }

  get endOffset(): number {
    return this.#place.endOffset;
  }

  get staysInFile(): boolean {
    return this.byteLength >= SENT_FROM_BYTES;
  }

  /** Throws NetworkError when the records are gone: the client must retry. */
  writeTo(target: Uint8Array): void {
    const { segment, position, byteLength } = this.#place;
    const isWhole = this.#place.isIntact() &&
      fileToSend(segment).readNow(target.subarray(0, byteLength), position) === byteLength;
    if (!isWhole) throw recordsCutOff();
  }

  hold(mayBeFile: boolean): HeldFile | null {
    return mayBeFile && this.staysInFile ? holdRange(this.#place) : null;
  }
}

/** Closes the connection whose client waited for records that the log has lost meanwhile. */
export function recordsCutOff(): NetworkError {
  return new NetworkError("reset", "the log was truncated before the records were sent");
}

/** The file of a segment, for a response. Throws NetworkError when retention has removed it: the client must retry. */
export function fileToSend(segment: Segment): DiskFile {
  try {
    return segment.file();
  } catch (error) {
    if (error instanceof DiskError && isAboutRemoved(error)) throw recordsCutOff();
    throw error;
  }
}

/** Keeps a segment's file open while part of it is being sent. */
export function holdRange(place: Omit<RecordsPlace, "endOffset">): HeldFile {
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
