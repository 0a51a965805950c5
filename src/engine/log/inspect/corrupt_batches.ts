/** Reads a file for the `log` commands: reports each invalid batch, and continues after it if its end is known. */

import type { DiskFile } from "../../../common/platform/disk.ts";
import type { BatchFault, BatchView } from "../../../common/records/batch.ts";
import { SegmentReader } from "../segments/segment_reader.ts";

/** Larger batches are checked in parts and never held in memory as a whole. */
const MAX_WHOLE_BYTES = 128 * 1024 * 1024;

/** A corrupt place in a file. */
export interface Corruption {
  /** The byte position of the corruption in the file. */
  readonly position: number;
  readonly what: string;
}

export function reportingReader(
  file: ReadableFile,
  { to = file.size, onCorruption }: {
    /** The end of the bytes to check; the end of the file by default. */
    readonly to?: number;
    readonly onCorruption: (corruption: Corruption) => void;
  },
): SegmentReader {
  const reader: SegmentReader = new SegmentReader(file, {
    from: 0,
    to,
    checks: "all",
    maxWholeBytes: MAX_WHOLE_BYTES,
    onFault(fault, isSkipped) {
      const { position, batch } = reader;
      const what = isSkipped
        ? describe(fault, batch)
        : `${fault}; the last ${to - position} bytes are not valid batches`;
      onCorruption({ position, what });
    },
  });
  return reader;
}

/**
 * Describes the fault of a batch, with the size and offsets from its header. These values may be wrong if the header
 * itself is corrupt.
 */
function describe(fault: BatchFault, batch: BatchView): string {
  const { baseOffset, lastOffset, sizeBytes } = batch;
  const stored = batch.crc.toString(16).padStart(8, "0");
  const detail = fault !== "crc mismatch" ? "" : ` (stored ${stored})`;
  return `${fault}${detail} in a batch of ${sizeBytes} bytes whose header has offsets ${baseOffset} to ` +
    `${lastOffset}`;
}

export type ReadableFile = Pick<DiskFile, "size" | "read" | "close">;

/** Read access to the files of segments. The methods throw only `DiskError`. */
export interface SegmentFiles {
  open(path: string, options: { readonly readOnly: true }): ReadableFile;
  exists(path: string): boolean;
  fileSize(path: string): number;
  readFile(path: string): Uint8Array<ArrayBuffer>;
}
