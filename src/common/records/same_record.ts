/** Compares records independently of the batches that hold them, which compaction may have rewritten. */

import { isSameList } from "../core/collections/lists.ts";
import type { RecordCursor } from "./record.ts";

/** Whether two cursors are at records with the same timestamp, key, value and headers. */
export function isSameRecord(one: RecordCursor, other: RecordCursor): boolean {
  return one.timestamp === other.timestamp &&
    isSameList(
      one.payload.subarray(one.bodyAt, one.endAt),
      other.payload.subarray(other.bodyAt, other.endAt),
    );
}
