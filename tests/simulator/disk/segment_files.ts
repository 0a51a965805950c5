/** Reads the segments in the directory of a log on a simulated disk, without the help of a process. */

import { LOG_SUFFIX, offsetOfName } from "../../../src/engine/log/files/file_names.ts";
import { BatchCursor, verifyBatch } from "../../../src/common/records/batch.ts";
import type { Directory } from "./directory.ts";
import { FileContent } from "./file_content.ts";

/** A batch with a right checksum. */
export interface FileBatch {
  /** Equal for the copies of a batch on all replicas. */
  readonly identity: string;
  readonly nextOffset: number;
  readonly position: number;
  readonly endPosition: number;
}

export interface SegmentFile {
  readonly name: string;
  readonly content: FileContent;
  /** The batches up to the first bytes that are not a valid batch. */
  readonly batches: readonly FileBatch[];
}

/** Ascending. */
export function segmentFiles(directory: Directory, suffix: string = LOG_SUFFIX): SegmentFile[] {
  return directory.entries().flatMap(([name, content]) => {
    if (offsetOfName(name, suffix) === null || !(content instanceof FileContent)) return [];
    const batches: FileBatch[] = [];
    const cursor = new BatchCursor(content.view());
    while (cursor.next() && verifyBatch(cursor.bytes, cursor.at) === null) {
      const { baseOffset, nextOffset, partitionLeaderEpoch, crc, at, nextAt } = cursor;
      const identity = `${baseOffset} ${partitionLeaderEpoch} ${crc}`;
      batches.push({ identity, nextOffset, position: at, endPosition: nextAt });
    }
    return [{ name, content, batches }];
  });
}
