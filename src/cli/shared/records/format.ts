/** Formats records for output, either as JSON or according to a text template. */

import {
  type ExportedPartition,
  jsonBytes,
  recordFields,
  type ShowBytes,
} from "../../../tools/admin/records/record_fields.ts";
import { toBase64 } from "../../../common/core/bytes/base64.ts";
import { type ByteWriter, encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { parseGiven, printExact } from "../../../common/core/text/exact_json.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { toHex } from "../../../common/core/bytes/hex.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { visible, visibleLines } from "../../../common/core/text/visible.ts";
import type { ReadableRecord } from "../../../tools/registry/reading/readable_records.ts";
import { parseEscapes } from "../values/escapes.ts";
import { decodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { ExportLines } from "./export_lines.ts";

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
  const encode = encoding === "hex" ? toHex : encoding === "base64" ? toBase64 : undefined;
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
