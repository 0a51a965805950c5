/** Formats records for output, either as JSON or according to a text template. */

import { JsonPrinter } from "../../../tools/admin/records/json_printer.ts";
import type { RecordOrigin } from "../../../tools/admin/records/topic_reader.ts";
import { type ByteWriter, encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { decodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { visibleLines } from "../../../common/core/text/visible.ts";
import type { ReadableRecord } from "../../../tools/registry/reading/readable_records.ts";
import { Span } from "../../../tools/registry/reading/span.ts";
import type { RecordPart } from "../../../common/schemas/wire_format.ts";
import { parseEscapes } from "../values/escapes.ts";

/** Appends one record to the output. */
export type RecordPrinter = (output: ByteWriter, record: ReadableRecord, origin: RecordOrigin) => void;

export interface FormatOptions {
  /** `json`, `raw` or a template. */
  readonly format: string;
  /** The text for a null key or value, and for a missing header or time. */
  readonly nullMarker: string;
  /** In the `json` format, whether a value that contains JSON is embedded as JSON rather than printed as a string. */
  readonly jsonValues?: boolean;
  /** Whether control characters in records are escaped, so that a record cannot control the terminal. */
  readonly isTerminal?: boolean;
}

/** The last time that a `Date` can hold, in Unix milliseconds. */
const MAX_DATE_MS = 8.64e15;
/** Matches an escape, `%%`, a placeholder with its braces, or other text. */
const TOKEN = /\\(?:x[^]{0,2}|[^]?)|%%|%[^]?(?:\{[^}]*\}?)?|[^\\%]+/g;

/** Creates the printer for a format. Throws {@link UsageError} for an invalid format. */
export function recordPrinter(
  { format, nullMarker, jsonValues = false, isTerminal = false }: FormatOptions,
): RecordPrinter {
  if (format === "json") {
    const json = new JsonPrinter(jsonValues ? "json" : "text");
    return (output, record, origin) => {
      json.print(output, record, origin);
      output.writeUint8(10);
    };
  }
  if (jsonValues) throw new UsageError("--json-values requires --format json");
  const guard = isTerminal ? escaping : (print: RecordPrinter) => print;
  const none = encodeUtf8(nullMarker);
  if (format === "raw") return guard(storedBytes("value", none));
  const texts = [""];
  const printers: RecordPrinter[] = [];
  for (const token of format.match(TOKEN) ?? []) {
    if (token === "%%") texts[printers.length] += "%";
    else if (!token.startsWith("%")) texts[printers.length] += parseEscapes(token);
    else texts[printers.push(guard(placeholder(token, none) ?? refuse(token, format)))] = "";
  }
  if (!/[\n\0]$/.test(texts.at(-1)!)) texts[printers.length] += "\n";
  const [first, ...others] = texts.map(encodeUtf8);
  return (output, record, origin) => {
    if (first!.length > 0) output.writeRaw(first!);
    for (let at = 0; at < printers.length; at++) {
      printers[at]!(output, record, origin);
      const text = others[at]!;
      if (text.length === 1) output.writeUint8(text[0]!);
      else output.writeRaw(text);
    }
  };
}

function refuse(token: string, template: string): never {
  const expected = token[2] === "{"
    ? "%v{hex}, %v{base64}, %k{hex}, %k{base64}, %T{iso} or %h{NAME}; write \\x7b for a literal brace"
    : "%v, %k, %o, %p, %t, %h, %T or %%";
  throw new UsageError(`--format: unknown placeholder "${token}" in "${template}"; expected ${expected}`);
}

/** Returns null for an unknown placeholder. `none` is printed for missing data. */
function placeholder(token: string, none: Uint8Array): RecordPrinter | null {
  const header = /^%h\{([^]+)\}$/.exec(token)?.[1];
  if (header !== undefined) {
    return (output, { headers }) =>
      output.writeRaw(headers.findLast(({ key }) => key === header)?.value ?? none);
  }
  const [, letter, encoding] = /^%([kv])\{(hex|base64)\}$/.exec(token) ?? [];
  if (encoding !== undefined) {
    return (output, record) => {
      const bytes = letter === "v" ? record.value : record.key;
      if (bytes === null) output.writeRaw(none);
      else output.writeUtf8(encoding === "hex" ? bytes.toHex() : bytes.toBase64());
    };
  }
  switch (token) {
    case "%v":
      return shownBytes("value", none);
    case "%k":
      return shownBytes("key", none);
    case "%o":
      return (output, record) => output.writeDecimal(record.offset);
    case "%p":
      return (output, _, origin) => output.writeDecimal(origin.partition);
    case "%t":
      return (output, _, origin) => output.writeUtf8(origin.topic);
    case "%T":
      return (output, record) => output.writeDecimal(record.timestamp);
    case "%T{iso}":
      return (output, { timestamp }) => {
        if (timestamp === -1) output.writeRaw(none);
        else if (Math.abs(Number(timestamp)) > MAX_DATE_MS) output.writeDecimal(timestamp);
        else output.writeUtf8(new Date(Number(timestamp)).toISOString());
      };
    case "%h":
      return (output, record) =>
        record.headers.forEach(({ key, value }, index) => {
          output.writeUtf8(index > 0 ? `,${key}=` : `${key}=`);
          output.writeRaw(value ?? none);
        });
  }
  return null;
}

/** Prints a key or value as JSON if it is decoded, and otherwise as it is stored. */
function shownBytes(part: RecordPart, none: Uint8Array): RecordPrinter {
  const printStored = storedBytes(part, none);
  return (output, record, origin) => {
    const json = (part === "key" ? record.decodedKey : record.decodedValue)?.json;
    if (json) output.writeRaw(json);
    else printStored(output, record, origin);
  };
}

function storedBytes(part: RecordPart, none: Uint8Array): RecordPrinter {
  const reused = new Span();
  let batch: Uint8Array | null = null;
  let view: DataView;
  return (output, record) => {
    const span = reused.select(record, part);
    if (span === null) return output.writeRaw(none);
    if (span.bytes !== batch) {
      view = new DataView((batch = span.bytes).buffer, batch.byteOffset, batch.length);
    }
    output.writeRange(view, span.from, span.to);
  };
}

/** Escapes the control characters that `print` writes, except tab and newline. */
function escaping(print: RecordPrinter): RecordPrinter {
  return (output, record, origin) => {
    const start = output.position;
    print(output, record, origin);
    const text = decodeUtf8(output.buffer, start, output.position);
    output.position = start;
    output.writeUtf8(visibleLines(text));
  };
}
