/** Formats records for output, either as JSON or according to a text template. */

import {
  containsPlaceholder,
  isPlaceholderAt,
  LESS_THAN,
} from "../../../tools/admin/records/binary_placeholders.ts";
import {
  type ExportedPartition,
  jsonBytes,
  recordFields,
  type ShowBytes,
} from "../../../tools/admin/records/record_fields.ts";
import { type ByteWriter, encodeUtf8, textOf } from "../../../common/core/bytes/bytes.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { decodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { parseGiven, printExact } from "../../../common/core/text/exact_json.ts";
import { visible, visibleLines } from "../../../common/core/text/visible.ts";
import { RecordCursor } from "../../../common/records/record.ts";
import type { ReadableRecord } from "../../../tools/registry/reading/readable_records.ts";
import { hasTypeHeader, mayNameSchema } from "../../../common/schemas/wire_format.ts";
import { parseEscapes } from "../values/escapes.ts";

/** The topic and partition of a record. */
export interface RecordOrigin extends ExportedPartition {
  /** Set for a record that is not committed. */
  readonly transaction?: string;
}

/** Appends one record to the output. */
export type RecordPrinter = (output: ByteWriter, record: ReadableRecord, place: RecordOrigin) => void;

export interface FormatOptions {
  /** `json`, `raw` or a template. */
  readonly format: string;
  /** The text for a null key or value. */
  readonly nullMarker: string;
  /** In the `json` format, whether a value that contains JSON is embedded as JSON rather than printed as a string. */
  readonly jsonValues?: boolean;
  /** Whether control characters in records are escaped, so that a record cannot control the terminal. */
  readonly isTerminal?: boolean;
}

/** Creates the printer for a format. Throws {@link UsageError} for an invalid format. */
export function recordPrinter(
  { format, nullMarker, jsonValues = false, isTerminal = false }: FormatOptions,
): RecordPrinter {
  if (format === "json") return jsonValues ? jsonPrinter(embeddedJson) : exportPrinter();
  if (jsonValues) throw new UsageError("--json-values requires --format json");
  const guard = isTerminal ? escaping : (print: RecordPrinter) => print;
  if (format === "raw") {
    return guard((output, record) => output.writeRaw(record.value ?? encodeUtf8(nullMarker)));
  }
  if (format === "%v") return guard(valueLinePrinter(encodeUtf8(nullMarker)));
  const parts = templateParts(format, encodeUtf8(nullMarker), guard);
  if (parts.length === 1) return parts[0]!;
  return (output, record, place) => {
    for (const print of parts) print(output, record, place);
  };
}

/** Splits a template into printers: one for each placeholder, and one for each literal text between placeholders. */
function templateParts(template: string, nullMarker: Uint8Array, guard: typeof escaping): RecordPrinter[] {
  const printers = placeholders(nullMarker);
  const parts: RecordPrinter[] = [];
  const addText = (text: string) => {
    const bytes = encodeUtf8(text);
    if (bytes.length > 0) parts.push((output) => output.writeRaw(bytes));
  };
  let text = "";
  for (let at = 0; at < template.length; at++) {
    const letter = template[at]!;
    if (letter === "\\") {
      const length = template[at + 1] === "x" ? 4 : 2;
      text += parseEscapes(template.slice(at, at + length));
      at += length - 1;
      continue;
    }
    if (letter !== "%") {
      text += letter;
      continue;
    }
    const name = template[++at] ?? "";
    if (name === "%") {
      text += "%";
      continue;
    }
    const encoding = /^\{(\w+)\}/.exec(template.slice(at + 1))?.[1];
    const encoded = encoding === undefined ? undefined : encodedBytes(name, encoding, nullMarker);
    if (encoded !== undefined) at += encoding!.length + 2;
    const printer = encoded ?? printers[name];
    if (printer === undefined) {
      throw new UsageError(
        `--format: unknown placeholder "%${name}" in "${template}"; expected %v, %k, %o, %p, %t, %h, %T ` +
          "or %%",
      );
    }
    addText(text);
    text = "";
    parts.push(guard(printer));
  }
  addText(/[\n\0]$/.test(text) ? text : `${text}\n`);
  return parts;
}

/** The printer for the most common template, `%v`. */
function valueLinePrinter(nullMarker: Uint8Array): RecordPrinter {
  return (output, record) => {
    output.writeRaw(shownValue(record) ?? nullMarker);
    output.writeUint8(10);
  };
}

/** Escapes the control characters that `print` writes, except tab and newline. */
function escaping(print: RecordPrinter): RecordPrinter {
  return (output, record, place) => {
    const start = output.position;
    print(output, record, place);
    const text = decodeUtf8(output.buffer, start, output.position);
    output.position = start;
    output.writeRaw(encodeUtf8(visibleLines(text)));
  };
}

/** Returns the printer for `%v{hex}`, `%v{base64}`, `%k{hex}` or `%k{base64}`; undefined for any other placeholder. */
function encodedBytes(name: string, encoding: string, nullMarker: Uint8Array): RecordPrinter | undefined {
  const encode = encoding === "hex"
    ? (bytes: Uint8Array) => bytes.toHex()
    : encoding === "base64"
    ? (bytes: Uint8Array) => bytes.toBase64()
    : undefined;
  if (encode === undefined || (name !== "v" && name !== "k")) return undefined;
  return (output, record) => {
    const bytes = name === "v" ? record.value : record.key;
    output.writeRaw(bytes === null ? nullMarker : encodeUtf8(encode(bytes)));
  };
}

const shownKey = (record: ReadableRecord) => record.decodedKey?.json ?? record.key;
const shownValue = (record: ReadableRecord) => record.decodedValue?.json ?? record.value;

function placeholders(nullMarker: Uint8Array): Readonly<Record<string, RecordPrinter>> {
  const text = (of: (record: ReadableRecord, place: RecordOrigin) => string | Long): RecordPrinter => {
    return (output, record, place) => output.writeRaw(encodeUtf8(String(of(record, place))));
  };
  return {
    v: (output, record) => output.writeRaw(shownValue(record) ?? nullMarker),
    k: (output, record) => output.writeRaw(shownKey(record) ?? nullMarker),
    o: text((record) => record.offset),
    p: text((_, place) => place.partition),
    t: text((_, place) => place.topic),
    T: text((record) => record.timestamp),
    h: (output, record) => printHeaders(output, record, nullMarker),
  };
}

function printHeaders(output: ByteWriter, record: ReadableRecord, nullMarker: Uint8Array): void {
  record.headers.forEach(({ key, value }, index) => {
    if (index > 0) output.writeUint8(44);
    output.writeRaw(encodeUtf8(`${key}=`));
    output.writeRaw(value ?? nullMarker);
  });
}

function exportPrinter(): RecordPrinter {
  const lines = new ExportLines();
  const printAny = jsonPrinter(jsonBytes);
  return (output, record, place) => {
    if (place.transaction !== undefined || !lines.write(output, record, place)) {
      printAny(output, record, place);
    }
  };
}

function jsonPrinter(show: ShowBytes): RecordPrinter {
  return (output, record, place) => {
    const { transaction } = place;
    const fields = recordFields(record, place, { show });
    output.writeRaw(
      encodeUtf8(visible(printExact(transaction ? { ...fields, transaction } : fields)) + "\n"),
    );
  };
}

/**
 * Embeds a record's value as JSON if it is a JSON object, array, number or boolean. Other values are printed as text.
 *
 * JSON strings and `null` count as text, so that `sluice produce` can restore them from the output. If they were
 * embedded, `"abc"` would lose its quotes and `null` would become a tombstone.
 */
function embeddedJson(name: string, bytes: Uint8Array | null): object {
  const fields = jsonBytes(name, bytes);
  const text = fields["value"];
  if (typeof text !== "string" || !/^\s*([[{\d-]|true|false)/.test(text)) return fields;
  try {
    return { value: parseGiven(text) };
  } catch {
    return fields;
  }
}

// The fast path of `consume --format json`: writes the JSON line of a text record straight from its bytes. The line is
// the same as that of `recordFields`, which handles all other records. A placeholder is the text that stands for binary
// data in an export, such as `<binary: see valueBase64>`; data that contains one needs base64 too.

const QUOTE = 0x22;
const BACKSLASH = 0x5c;

const quoted = (text: string) => visible(JSON.stringify(text));

class ExportLines {
  /** Consecutive records share their partition and often their timestamp, so the text of both is cached. */
  #place: ExportedPartition | null = null;
  #start = new Uint8Array();
  #timestamp: ReadableRecord["timestamp"] | null = null;
  #afterOffset = new Uint8Array();

  /** Returns false, and writes nothing, for a record with binary or decoded data. */
  write(output: ByteWriter, record: ReadableRecord, place: ExportedPartition): boolean {
    if (record.decodedKey !== undefined || record.decodedValue !== undefined) return false;
    if (hasTypeHeader(record.headers, "key") || hasTypeHeader(record.headers, "value")) return false;
    const start = output.position;
    const isWritten = this.#writeFields(output, record, place);
    if (!isWritten) output.position = start;
    return isWritten;
  }

  #writeFields(output: ByteWriter, record: ReadableRecord, place: ExportedPartition): boolean {
    const { key, headers, timestamp } = record;
    if (place !== this.#place) {
      this.#place = place;
      this.#start = encodeUtf8(`{"topic":${quoted(place.topic)},"partition":${place.partition},"offset":`);
    }
    if (timestamp !== this.#timestamp) {
      this.#timestamp = timestamp;
      this.#afterOffset = encodeUtf8(`,"timestamp":${timestamp},"key":`);
    }
    output.writeRaw(this.#start);
    writeAscii(output, String(record.offset));
    output.writeRaw(this.#afterOffset);
    if (!writeText(output, key)) return false;
    writeAscii(output, ',"value":');
    // A view of the value would cost more than copying its bytes.
    const isWritten = record instanceof RecordCursor && record.hasValue &&
      writePrintable(output, record.payload, record.valueAt, record.valueEnd);
    if (!isWritten && !writeText(output, record.value)) return false;
    writeAscii(output, ',"headers":[');
    for (let at = 0; at < headers.length; at++) {
      output.writeRaw(encodeUtf8(`${at > 0 ? "," : ""}{"key":${quoted(headers[at]!.key)},"value":`));
      if (!writeText(output, headers[at]!.value)) return false;
      writeAscii(output, "}");
    }
    const keyHash = key && place.keyHashOf?.(key, place.partition);
    writeAscii(
      output,
      keyHash ? `],"keyHash":{"name":"${keyHash.name}","partition":${keyHash.partition}}}\n` : "]}\n",
    );
    return true;
  }
}

function writeAscii(output: ByteWriter, text: string): void {
  output.ensure(text.length);
  const { buffer, position } = output;
  for (let at = 0; at < text.length; at++) buffer[position + at] = text.charCodeAt(at);
  output.position += text.length;
}

/** Writes a JSON string or null. Returns false if the bytes need base64 or a checksum. */
function writeText(output: ByteWriter, bytes: Uint8Array | null): boolean {
  if (bytes === null) writeAscii(output, "null");
  else if (!writePrintable(output, bytes, 0, bytes.length)) {
    if (mayNameSchema(bytes[0])) return false;
    const text = textOf(bytes);
    if (text === null || containsPlaceholder(bytes)) return false;
    output.writeRaw(encodeUtf8(quoted(text)));
  }
  return true;
}

/** Writes a JSON string if all bytes are printable ASCII without a placeholder, and otherwise returns false. */
function writePrintable(output: ByteWriter, bytes: Uint8Array, start: number, end: number): boolean {
  output.ensure(2 * (end - start) + 2);
  const { buffer } = output;
  let to = output.position;
  buffer[to++] = QUOTE;
  for (let at = start; at < end; at++) {
    const byte = bytes[at]!;
    if (byte < 0x20 || byte > 0x7e || (byte === LESS_THAN && isPlaceholderAt(bytes, at))) return false;
    if (byte === QUOTE || byte === BACKSLASH) buffer[to++] = BACKSLASH;
    buffer[to++] = byte;
  }
  buffer[to++] = QUOTE;
  output.position = to;
  return true;
}
