/**
 * Writes the JSON format of a record straight into an output. `sluice consume` prints it, the REST API returns it, and
 * `sluice produce` reads it.
 */

import { isUtf8 } from "node:buffer";
import { PARTITIONER_NAMES } from "../../../client/partitioner.ts";
import type { ByteWriter } from "../../../common/core/bytes/byte_writer.ts";
import { decodeUncached, encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { BoundedMap } from "../../../common/core/collections/bounded_map.ts";
import { CLOSE_ARRAY, CLOSE_OBJECT, COMMA, QUOTE } from "../../../common/core/text/json_characters.ts";
import { JsonScanner } from "../../../common/core/text/json_scanner.ts";
import { JsonStringWriter } from "../../../common/core/text/json_string.ts";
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
import { BINARY_PLACEHOLDERS, containsPlaceholder, MIN_PLACEHOLDER_BYTES } from "./binary_placeholders.ts";
import { writeChecksum } from "./export_checksum.ts";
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

type Headers = ReadableRecord["headers"];

/** The parts of a REST response that an export lacks. */
interface ResponseParts {
  /** Adds a string at the current position of the output, without converting it yet. */
  defer(text: LongString): void;
  /** Returns the JSON of the field `keySchema` or `valueSchema`; null for none. */
  schemaJsonOf(decoded: Decoded, topic: string, part: RecordPart): string | null;
}

/** Prepares a text of at least four bytes for {@link put}, which copies whole words. */
const fixed = (text: string) => new DataView(encodeUtf8(text).slice().buffer);
const put = (output: ByteWriter, text: DataView) => output.writeRange(text, 0, text.byteLength);

const TIMESTAMP = fixed(',"timestamp":');
const NULL = fixed("null");
const HEADERS = fixed(',"headers":[');
const KEY_HASHES = Object.fromEntries(
  PARTITIONER_NAMES.map((name) => [name, fixed(`,"keyHash":{"name":"${name}","partition":`)]),
);

/** The text before the value of each field of a key or value. */
const labelsOf = (part: RecordPart, decodedName: string) => ({
  part,
  data: fixed(`,"${part}":`),
  base64: fixed(`"${BINARY_PLACEHOLDERS[part]}","${part}Base64":`),
  checksum: fixed(`,"${part}Checksum":"`),
  decoded: fixed(`,"${decodedName}":`),
  schema: fixed(`,"${part}Schema":`),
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
  readonly #scanner = new JsonScanner();
  readonly #strings: JsonStringWriter;
  readonly #span = new Span();
  /** The start of the last record, up to its offset. The next record is usually of the same partition. */
  #start = { topic: "", partition: -1, text: NULL };

  constructor(format: ValueFormat, response?: ResponseParts) {
    this.#format = format;
    this.#response = response;
    this.#strings = new JsonStringWriter(response === undefined ? "visible" : "standard");
  }

  /** Appends one JSON object, without a line break. */
  print(output: ByteWriter, record: ReadableRecord, origin: RecordOrigin): void {
    const { topic, partition, transaction } = origin;
    const { headers, decodedKey, decodedValue } = record;
    if (topic !== this.#start.topic || partition !== this.#start.partition) {
      const text = fixed(`{"topic":${this.#quoted(topic)},"partition":${partition},"offset":`);
      this.#start = { topic, partition, text };
    }
    put(output, this.#start.text);
    output.writeDecimal(record.offset);
    put(output, TIMESTAMP);
    output.writeDecimal(record.timestamp);
    const hasKeyChecksum = this.#writePart(output, KEY, record, headers);
    const hasValueChecksum = this.#writePart(output, VALUE, record, headers);
    if (this.#response !== undefined) this.#writeHeaders(output, record, headers, origin);
    if (decodedKey !== undefined) {
      this.#writeDecoded(output, KEY, decodedKey, topic, hasKeyChecksum ? null : record);
    }
    if (decodedValue !== undefined) {
      this.#writeDecoded(output, VALUE, decodedValue, topic, hasValueChecksum ? null : record);
    }
    if (this.#response === undefined) this.#writeHeaders(output, record, headers, origin);
    if (transaction !== undefined) output.writeUtf8(`,"transaction":"${transaction}"`);
    output.writeUint8(CLOSE_OBJECT);
  }

  /** Writes the stored form of a key or value. Returns whether it has added the checksum. */
  #writePart(output: ByteWriter, labels: Labels, record: ReadableRecord, headers: Headers): boolean {
    const { part } = labels;
    const bytes = this.#span.select(record, part);
    const decoded = part === "key" ? record.decodedKey : record.decodedValue;
    if (bytes === null || this.#format !== "json") this.#writeBytes(output, labels, bytes);
    if (bytes === null) return false;
    const parsed = this.#format === "json" ? this.#writeAsJson(output, labels, bytes, decoded) : null;
    const json = decoded?.json;
    const namesSchema = !!decoded?.schema || hasSchemaId(part, bytes, headers);
    const hasOtherForm = namesSchema || parsed?.hasText ||
      (headers.length > 0 && hasTypeHeader(headers, part));
    // A response has the checksum of data without a schema id among the decoded fields.
    if (!hasOtherForm && (!json || this.#response !== undefined)) return false;
    // Embedded JSON has lost its whitespace.
    const shown = parsed === null || parsed.hasText ? bytes : this.#span.set(encodeUtf8(parsed.json));
    writeChecksumField(output, labels, shown, json ?? (namesSchema ? null : undefined));
    return true;
  }

  /**
   * Writes bytes in the format "json", and returns the embedded JSON; null if they are shown as text or base64. A
   * response gets the stored text too if producing the JSON would store other bytes, for example because of whitespace.
   */
  #writeAsJson(output: ByteWriter, labels: Labels, bytes: Span, decoded: Decoded | undefined) {
    const { part } = labels;
    const isResponse = this.#response !== undefined;
    const isTooLarge = isResponse && bytes.length > MAX_PARSED_BYTES;
    const mayParse = !isTooLarge && (isResponse || part === "value") && isImportable(bytes.view);
    const text = mayParse ? decodeUncached(bytes.view) : "";
    // Most texts are not JSON, and a parse error is slow. Null is never embedded, because it stands for a tombstone.
    const json = (isResponse ? /^\s*[[{"\d\-tf]/ : /^\s*([[{\d-]|true|false)/).test(text)
      ? this.#compact(bytes.view)
      : null;
    if (json === null) {
      if (this.#writeBytes(output, labels, bytes) && isTooLarge && !decoded?.problem) {
        this.#writeProblem(
          output,
          part,
          `it is shown as text, because it has more than ${MAX_PARSED_BYTES} bytes`,
        );
      }
      return null;
    }
    const hasText = isResponse && (json[0] === '"' || JSON.stringify(JSON.parse(text)) !== text);
    put(output, labels.data);
    output.writeUtf8(isResponse ? json : visible(json));
    if (hasText) output.writeUtf8(`,"${part}Text":${this.#quoted(text)}`);
    return { json, hasText };
  }

  /** Returns null for invalid JSON. */
  #compact(utf8: Uint8Array): string | null {
    try {
      this.#scanner.restart(utf8);
      const json = this.#scanner.json();
      this.#scanner.end();
      return decodeUncached(json);
    } catch (error) {
      if (error instanceof SyntaxError) return null;
      throw error;
    }
  }

  /** Writes bytes as text, or else as a placeholder and base64. Returns whether they are text. */
  #writeBytes(output: ByteWriter, labels: Labels, bytes: Span | null): boolean {
    put(output, labels.data);
    if (bytes === null) {
      put(output, NULL);
      return false;
    }
    const response = bytes.length > LONG_BYTES ? this.#response : undefined;
    const isText = this.#format !== "base64" &&
      (response === undefined ? this.#writeText(output, bytes) : isImportable(bytes.view));
    if (!isText) put(output, labels.base64);
    // The string outlives the fetched records, so it needs a copy.
    if (response !== undefined) {
      response.defer(new LongString(new Uint8Array(bytes.view), { isBase64: !isText }));
    } else if (!isText) {
      output.writeUint8(QUOTE);
      output.writeUtf8(bytes.view.toBase64());
      output.writeUint8(QUOTE);
    }
    return isText;
  }

  /** Writes bytes as a JSON string. Returns false, and writes nothing, if they need base64. */
  #writeText(output: ByteWriter, span: Span): boolean {
    const start = output.position;
    if (!this.#strings.write(output, span.bytes, span.from, span.to)) return false;
    if (span.length < MIN_PLACEHOLDER_BYTES || !containsPlaceholder(span.view)) return true;
    output.position = start;
    return false;
  }

  /** `unchecked` is the record if its checksum is still missing. */
  #writeDecoded(
    output: ByteWriter,
    labels: Labels,
    decoded: Decoded,
    topic: string,
    unchecked: ReadableRecord | null,
  ): void {
    const { json, problem } = decoded;
    if (json !== null) {
      if (unchecked !== null) {
        writeChecksumField(output, labels, this.#span.select(unchecked, labels.part)!, json);
      }
      put(output, labels.decoded);
      output.writeRaw(json);
    }
    if (problem !== null) this.#writeProblem(output, labels.part, problem);
    const schema = json && this.#response?.schemaJsonOf(decoded, topic, labels.part);
    if (!schema) return;
    put(output, labels.schema);
    output.writeUtf8(schema);
  }

  #writeProblem(output: ByteWriter, part: RecordPart, problem: string): void {
    output.writeUtf8(`,"${part}Problem":${this.#quoted(problem)}`);
  }

  /** Writes the fields `headers` and `keyHash`. */
  #writeHeaders(output: ByteWriter, record: ReadableRecord, headers: Headers, origin: RecordOrigin): void {
    put(output, HEADERS);
    for (let at = 0; at < headers.length; at++) {
      const { key, value } = headers[at]!;
      if (at > 0) output.writeUint8(COMMA);
      output.writeUtf8(this.#headerStarts.get(key) ?? this.#headerStart(key));
      this.#writeBytes(output, VALUE, value && this.#span.set(value));
      output.writeUint8(CLOSE_OBJECT);
    }
    output.writeUint8(CLOSE_ARRAY);
    const key = this.#span.select(record, "key");
    const keyHash = key && origin.keyHashOf?.(key.bytes, origin.partition, key.from, key.to);
    if (!keyHash) return;
    put(output, KEY_HASHES[keyHash.name]!);
    output.writeDecimal(keyHash.partition);
    output.writeUint8(CLOSE_OBJECT);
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

/** Creates the view of the bytes only if they may name a schema. */
function hasSchemaId(part: RecordPart, span: Span, headers: Headers): boolean {
  let mayName = mayNameSchema(span.bytes[span.from]);
  for (let at = 0; at < headers.length; at++) mayName ||= headers[at]!.key === SCHEMA_HEADERS[part];
  return mayName && schemaDataOf(part, span.view, headers) !== null;
}

function writeChecksumField(
  output: ByteWriter,
  labels: Labels,
  stored: Span,
  json: Uint8Array | null | undefined,
): void {
  put(output, labels.checksum);
  writeChecksum(output, stored, json);
  output.writeUint8(QUOTE);
}
