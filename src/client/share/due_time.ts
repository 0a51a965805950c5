/** Writes the time at which a record is due for the workers of a share group. */

import { encodeUtf8 } from "../../core/bytes/utf8.ts";
import { DELIVER_AT_HEADER } from "../../protocol/records/queue_headers.ts";
import type { ProducerRecord } from "../producer/options.ts";

/** Returns the record with a due time, in Unix milliseconds. Any existing due time is replaced. */
export function dueAt(record: ProducerRecord, dueMs: number): ProducerRecord {
  const others = record.headers?.filter(({ key }) => key !== DELIVER_AT_HEADER) ?? [];
  const value = encodeUtf8(String(Math.ceil(dueMs)));
  return { ...record, headers: [...others, { key: DELIVER_AT_HEADER, value }] };
}
