/** Sets the due time of a record: the time from which the workers of a share group may receive it. */

import { encodeUtf8 } from "../../core/bytes/utf8.ts";
import { DELIVER_AT_HEADER } from "../../protocol/records/queue_headers.ts";
import type { ProducerRecord } from "../producer/options.ts";

/** Returns the record with a due time, in Unix milliseconds. Any existing due time is replaced. */
export function dueAt(record: ProducerRecord, dueMs: number): ProducerRecord {
  const others = record.headers?.filter(({ key }) => key !== DELIVER_AT_HEADER) ?? [];
  const value = encodeUtf8(String(Math.ceil(dueMs)));
  return { ...record, headers: [...others, { key: DELIVER_AT_HEADER, value }] };
}
