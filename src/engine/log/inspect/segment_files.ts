/** The file interface that verification reads from. It works for files on a disk and for objects in an object store. */

import type { DiskFile } from "../../../common/platform/disk.ts";

export type ReadableFile = Pick<DiskFile, "size" | "read" | "close">;

/** Read access to the files of segments. The methods throw only `DiskError`. */
export interface SegmentFiles {
  open(path: string, options: { readonly readOnly: true }): ReadableFile;
  exists(path: string): boolean;
  fileSize(path: string): number;
  readFile(path: string): Uint8Array<ArrayBuffer>;
}
