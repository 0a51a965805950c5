/** A record as JSON, in the one form that `sluice consume` prints, REST returns and `sluice produce` reads. */

import type { TopicPartition } from "../../client/leaders.ts";
import { toBase64 } from "../../core/bytes/base64.ts";
import { textOf } from "../../core/bytes/bytes.ts";
import { decodedFields, type ReadableRecord } from "../../registry/reading/readable_records.ts";

/** Converts bytes to the field `name`, or to `nameBase64`. */
export type ShowBytes = (name: string, bytes: Uint8Array | null) => object;

/** Text when the bytes are UTF-8, otherwise base64 in another field. */
export function jsonBytes(name: string, bytes: Uint8Array | null): Record<string, string | null> {
  if (bytes === null) return { [name]: null };
  const text = textOf(bytes);
  return text === null ? { [`${name}Base64`]: toBase64(bytes) } : { [name]: text };
}

/** Returns the fields of a record for `printExact`: the original bytes, plus the values decoded with a schema. */
export function recordFields(
  record: ReadableRecord,
  { topic, partition }: TopicPartition,
  { show = jsonBytes, showHeader = jsonBytes }: {
    readonly show?: ShowBytes;
    readonly showHeader?: ShowBytes;
  } = {},
) {
  return {
    topic,
    partition,
    offset: record.offset,
    timestamp: record.timestamp,
    ...show("key", record.key),
    ...show("value", record.value),
    ...decodedFields("key", record.decodedKey),
    ...decodedFields("value", record.decodedValue),
    headers: record.headers.map(({ key, value }) => ({ key, ...showHeader("value", value) })),
  };
}
