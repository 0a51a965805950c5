/**
 * Writes the JSON format of a record straight into an output. `sluice consume` prints it, the REST API returns it, and
 * `sluice produce` reads it.
 */

import { isUtf8 } from "node:buffer";
import { type ByteWriter, decodeUtf8, encodeUtf8, textOf } from "../../../common/core/bytes/bytes.ts";
import { BoundedMap } from "../../../common/core/collections/bounded_map.ts";
import { parseGiven, printExact } from "../../../common/core/text/exact_json.ts";
import { LongString } from "../../../common/core/text/long_string.ts";
import { visible } from "../../../common/core/text/visible.ts";
import {
  hasTypeHeader,
  mayNameSchema,
  type RecordPart,
  SCHEMA_HEADERS,
  schemaDataOf,
} from "../../../common/schemas/wire_format.ts";
import type { Decoded, ReadableRecord } from "../../registry/reading/readable_records.ts";
import { Span } from "../../registry/reading/span.ts";
import { BINARY_PLACEHOLDERS, containsPlaceholder, LESS_THAN } from "./binary_placeholders.ts";
import { checksumOf, undecodedChecksumOf } from "./export_checksum.ts";
import type { RecordOrigin } from "./topic_reader.ts";

/**
 * The formats for showing bytes. "text" shows UTF-8 bytes as text. "json" also parses them if they are valid JSON.
 * "base64" always shows base64.
 */
export const valueFormats = ["text", "json", "base64"] as const;
export type ValueFormat = (typeof valueFormats)[number];

/** The sizes above which a response converts bytes piece by piece, and does not parse them. Both would block a broker. */
const LONG_BYTES = 65_536;
const MAX_PARSED_BYTES = 4_194_304;

/** The limit for the cached text before the value of a header. */
const MAX_CACHED_LENGTH = 256;

const QUOTE = 0x22;

/** The parts of a REST response that an export lacks. */
interface ResponseParts {
  /** Adds a string at the current position of the output, without converting it yet. */
  defer(text: LongString): void;
  /** Returns the JSON of the field `keySchema` or `valueSchema`; null for none. */
  schemaJsonOf(decoded: Decoded, topic: string, part: RecordPart): string | null;
}

/** The text before the value of each field of a key or value. */
const labelsOf = (part: RecordPart, decodedName: string) => ({
  part,
  data: `,"${part}":`,
  base64: `"${BINARY_PLACEHOLDERS[part]}","${part}Base64":`,
  text: `,"${part}Text":`,
  checksum: `,"${part}Checksum":"`,
  decoded: `,"${decodedName}":`,
  problem: `,"${part}Problem":`,
  schema: `,"${part}Schema":`,
});
type Labels = ReturnType<typeof labelsOf>;
const KEY = labelsOf("key", "decodedKey");
const VALUE = labelsOf("value", "decodedValue");

/**
 * An export and a response differ in three ways. An export escapes all control characters, because it may go to a
 * terminal. A response has the decoded fields last. And with the format "json", an export parses only values that are no
 * JSON strings, whereas a response parses keys and strings too, and adds the stored text where it differs.
 */
export class JsonPrinter {
  readonly #format: ValueFormat;
  readonly #response: ResponseParts | undefined;
  readonly #headerStarts = new BoundedMap<string, string>(100);
  readonly #span = new Span();
  /** The start of the last record, up to its offset. The next record is usually of the same partition. */
  #start = { topic: "", partition: -1, bytes: new Uint8Array() };

  constructor(format: ValueFormat, response?: ResponseParts) {
    this.#format = format;
    this.#response = response;
  }

  /** Appends one JSON object, without a line break. */
  print(output: ByteWriter, record: ReadableRecord, origin: RecordOrigin): void {
    const { topic, partition, transaction } = origin;
    const { headers, decodedKey, decodedValue } = record;
    if (topic !== this.#start.topic || partition !== this.#start.partition) {
      const bytes = encodeUtf8(`{"topic":${this.#quoted(topic)},"partition":${partition},"offset":`);
      this.#start = { topic, partition, bytes };
    }
    output.writeRaw(this.#start.bytes);
    output.writeDecimal(record.offset);
    output.writeUtf8(',"timestamp":');
    output.writeDecimal(record.timestamp);
    const lateKeyChecksum = this.#writePart(output, KEY, record, headers);
    const lateValueChecksum = this.#writePart(output, VALUE, record, headers);
    if (this.#response !== undefined) this.#writeHeaders(output, record, headers, origin);
    if (decodedKey !== undefined) this.#writeDecoded(output, KEY, decodedKey, lateKeyChecksum, topic);
    if (decodedValue !== undefined) this.#writeDecoded(output, VALUE, decodedValue, lateValueChecksum, topic);
    if (this.#response === undefined) this.#writeHeaders(output, record, headers, origin);
    output.writeUtf8(transaction === undefined ? "}" : `,"transaction":"${transaction}"}`);
  }

  /** Writes the stored form of a key or value. Returns its checksum if that belongs among the decoded fields. */
  #writePart(
    output: ByteWriter,
    labels: Labels,
    record: ReadableRecord,
    headers: ReadableRecord["headers"],
  ): string | null {
    const { part } = labels;
    const response = this.#response;
    const bytes = this.#span.select(record, part);
    const decoded = part === "key" ? record.decodedKey : record.decodedValue;
    const json = decoded?.json;
    const isTooLarge = response !== undefined && bytes !== null && bytes.length > MAX_PARSED_BYTES;
    const parsed = this.#format === "json" && bytes !== null && !isTooLarge
      ? this.#parsed(part, bytes.view)
      : null;
    if (parsed !== null) {
      output.writeUtf8(labels.data + (response ? parsed.json : visible(parsed.json)));
      if (parsed.text !== null) output.writeUtf8(labels.text + this.#quoted(parsed.text));
    } else if (
      this.#writeBytes(output, labels, bytes) && isTooLarge && this.#format === "json" && !decoded?.problem
    ) {
      output.writeUtf8(
        `${labels.problem}"it is shown as text, because it has more than ${MAX_PARSED_BYTES} bytes"`,
      );
    }
    if (bytes === null) return null;
    const mayName = mayNameSchema(bytes.bytes[bytes.from]) ||
      headers.some(({ key }) => key === SCHEMA_HEADERS[part]);
    const namesSchema = !!decoded?.schema || (mayName && schemaDataOf(part, bytes.view, headers) !== null);
    const hasOtherForm = namesSchema || hasTypeHeader(headers, part) ||
      (parsed !== null && parsed.text !== null);
    if (!json && !hasOtherForm) return null;
    // Embedded JSON has lost its whitespace.
    const shown = parsed === null || parsed.text !== null ? bytes.view : encodeUtf8(parsed.json);
    const checksum = !json && namesSchema ? undecodedChecksumOf(shown) : checksumOf(shown, json);
    if (response !== undefined && !hasOtherForm) return checksum;
    writeChecksum(output, labels, checksum);
    return null;
  }

  /**
   * Returns the JSON to embed for the format "json"; null if the bytes are shown as text or base64. A response gets the
   * stored `text` too if producing the JSON would store other bytes, for example because of whitespace.
   */
  #parsed(
    part: RecordPart,
    bytes: Uint8Array,
  ): { readonly json: string; readonly text: string | null } | null {
    const isResponse = this.#response !== undefined;
    const text = (isResponse || part === "value") && !containsPlaceholder(bytes) ? textOf(bytes) : null;
    // Most texts are not JSON, and a parse error is slow. Null is never embedded, because it stands for a tombstone.
    if (text === null || !(isResponse ? /^\s*[[{"\d\-tf]/ : /^\s*([[{\d-]|true|false)/).test(text)) {
      return null;
    }
    try {
      const value = parseGiven(text);
      const isExact = !isResponse || (typeof value !== "string" && JSON.stringify(JSON.parse(text)) === text);
      return { json: printExact(value), text: isExact ? null : text };
    } catch {
      return null;
    }
  }

  /** Writes bytes as text, or else as a placeholder and base64. Returns whether they are text. */
  #writeBytes(output: ByteWriter, labels: Labels, bytes: Span | null): boolean {
    output.writeUtf8(labels.data);
    if (bytes === null) {
      output.writeUtf8("null");
      return false;
    }
    const response = bytes.length > LONG_BYTES ? this.#response : undefined;
    const isText = this.#format !== "base64" &&
      (response === undefined ? this.#writeText(output, bytes) : isImportable(bytes.view));
    if (!isText) output.writeUtf8(labels.base64);
    if (response !== undefined) response.defer(new LongString(bytes.view, { isBase64: !isText }));
    else if (!isText) {
      output.writeUint8(QUOTE);
      output.writeUtf8(bytes.view.toBase64());
      output.writeUint8(QUOTE);
    }
    return isText;
  }

  /** Writes bytes as a JSON string. Returns false, and writes nothing, if they need base64. */
  #writeText(output: ByteWriter, span: Span): boolean {
    const { bytes, to: end } = span;
    output.ensure(2 * span.length + 2);
    const { buffer } = output;
    let to = output.position;
    let at = span.from;
    buffer[to++] = QUOTE;
    for (; at < end; at++) {
      const byte = bytes[at]!;
      if (byte < 0x20 || byte > 0x7e || byte === LESS_THAN) break;
      if (byte === QUOTE || byte === 0x5c) buffer[to++] = 0x5c;
      buffer[to++] = byte;
    }
    const isWhole = at === end;
    if (!isWhole && !isImportable(span.view)) return false;
    output.position = to;
    // The runtime escapes the rest, from the first character that needs a closer look.
    if (isWhole) output.writeUint8(QUOTE);
    else output.writeUtf8(this.#quoted(decodeUtf8(bytes, at, end)).slice(1));
    return true;
  }

  #writeDecoded(
    output: ByteWriter,
    labels: Labels,
    decoded: Decoded,
    checksum: string | null,
    topic: string,
  ): void {
    const { json, problem } = decoded;
    if (checksum !== null) writeChecksum(output, labels, checksum);
    if (json !== null) {
      output.writeUtf8(labels.decoded);
      output.writeRaw(json);
    }
    if (problem !== null) output.writeUtf8(labels.problem + this.#quoted(problem));
    const schema = json && this.#response?.schemaJsonOf(decoded, topic, labels.part);
    if (schema) output.writeUtf8(labels.schema + schema);
  }

  /** Writes the fields `headers` and `keyHash`. */
  #writeHeaders(
    output: ByteWriter,
    record: ReadableRecord,
    headers: ReadableRecord["headers"],
    origin: RecordOrigin,
  ): void {
    output.writeUtf8(',"headers":[');
    for (let at = 0; at < headers.length; at++) {
      const { key, value } = headers[at]!;
      if (at > 0) output.writeUtf8(",");
      output.writeUtf8(this.#headerStarts.get(key) ?? this.#headerStart(key));
      this.#writeBytes(output, VALUE, value && this.#span.set(value, 0, value.length));
      output.writeUtf8("}");
    }
    output.writeUtf8("]");
    const { key } = record;
    const keyHash = key && origin.keyHashOf?.(key, origin.partition);
    if (!keyHash) return;
    output.writeUtf8(',"keyHash":{"name":"');
    output.writeUtf8(keyHash.name);
    output.writeUtf8('","partition":');
    output.writeDecimal(keyHash.partition);
    output.writeUtf8("}");
  }

  #headerStart(key: string): string {
    const text = `{"key":${this.#quoted(key)}`;
    if (text.length <= MAX_CACHED_LENGTH) this.#headerStarts.set(key, text);
    return text;
  }

  #quoted(text: string): string {
    return this.#response === undefined ? visible(JSON.stringify(text)) : JSON.stringify(text);
  }
}

/** A text that contains a placeholder can be imported only as base64. */
const isImportable = (bytes: Uint8Array) => isUtf8(bytes) && !containsPlaceholder(bytes);

function writeChecksum(output: ByteWriter, labels: Labels, checksum: string): void {
  output.writeUtf8(labels.checksum);
  output.writeUtf8(checksum);
  output.writeUint8(QUOTE);
}
