/** The JSON format of a record. `sluice consume` prints it, the REST API returns it, and `sluice produce` reads it. */

import type { TopicPartition } from "../../../client/leaders.ts";
import { encodeUtf8, textOf } from "../../../common/core/bytes/bytes.ts";
import { decodedFields, type ReadableRecord } from "../../registry/reading/readable_records.ts";
import { hasTypeHeader, type RecordPart, schemaDataOf } from "../../../common/schemas/wire_format.ts";
import { BINARY_PLACEHOLDERS, containsPlaceholder } from "./binary_placeholders.ts";
import type { KeyHasher } from "./key_hash.ts";
import { checksumField, undecodedChecksumField } from "./export_checksum.ts";
import { printExact } from "../../../common/core/text/exact_json.ts";
import { LongString } from "../../../common/core/text/long_string.ts";

export interface ExportedPartition extends TopicPartition {
  readonly keyHashOf?: KeyHasher | undefined;
}

/**
 * A function that converts bytes to a JSON field. For text, the field is called `name`. For binary data, the field name
 * gets the suffix `Base64`.
 */
export type ShowBytes = (name: string, bytes: Uint8Array | null) => object;

/**
 * Returns the bytes as text in the field `name` if they are valid UTF-8. Otherwise returns them as base64, with the
 * suffix `Base64` on the field name.
 */
export function jsonBytes(name: string, bytes: Uint8Array | null): Record<string, string | null> {
  if (bytes === null) return { [name]: null };
  const text = textOf(bytes);
  return text === null ? { [`${name}Base64`]: bytes.toBase64() } : { [name]: text };
}

/** Returns the fields of a record for `printExact`: the original bytes, plus the values decoded with a schema. */
export function recordFields(
  record: ReadableRecord,
  { topic, partition, keyHashOf }: ExportedPartition,
  { show = jsonBytes, showHeader = jsonBytes }: {
    readonly show?: ShowBytes;
    readonly showHeader?: ShowBytes;
  } = {},
) {
  const keyHash = record.key && keyHashOf?.(record.key, partition);
  return {
    topic,
    partition,
    offset: record.offset,
    timestamp: record.timestamp,
    ...partFields("key", record.key, show, record.decodedKey?.json, record.headers),
    ...partFields("value", record.value, show, record.decodedValue?.json, record.headers),
    ...decodedFields("key", record.decodedKey),
    ...decodedFields("value", record.decodedValue),
    headers: record.headers.map(({ key, value }) => ({ key, ...partFields("value", value, showHeader) })),
    ...keyHash && { keyHash },
  };
}

/** `json` is the decoded form that the record shows beside these fields. `headers` is omitted for a header. */
function partFields(
  part: RecordPart,
  bytes: Uint8Array | null,
  show: ShowBytes,
  json?: Uint8Array | null,
  headers?: ReadableRecord["headers"],
): object {
  const fields = withPlaceholder(part, bytes, show);
  const hasText = (part === "key" ? fields["keyText"] : fields["valueText"]) !== undefined;
  const isUndecoded = !json && headers !== undefined && schemaDataOf(part, bytes, headers) !== null;
  const isTyped = headers !== undefined && hasTypeHeader(headers, part);
  if (bytes === null || !(json || hasText || isUndecoded || isTyped)) return fields;
  const isString = typeof fields[part] === "string" || fields[part] instanceof LongString;
  // Embedded JSON has lost its whitespace.
  const shown = hasText || isString ? bytes : encodeUtf8(printExact(fields[part]));
  return {
    ...fields,
    ...isUndecoded ? undecodedChecksumField(part, shown) : checksumField(part, shown, json),
  };
}

function withPlaceholder(
  part: RecordPart,
  bytes: Uint8Array | null,
  show: ShowBytes,
): Readonly<Record<string, unknown>> {
  const fields = show(part, bytes) as Readonly<Record<string, unknown>>;
  const placeholder = BINARY_PLACEHOLDERS[part];
  if (fields[part] === undefined) return { [part]: placeholder, ...fields };
  // A text that contains a placeholder can be imported only as base64.
  return bytes && containsPlaceholder(bytes)
    ? { [part]: placeholder, [`${part}Base64`]: bytes.toBase64() }
    : fields;
}
