/** Chooses the source of the records' text: lines, JSON, CSV, a whole file, arguments or a template. */

import { encodeUtf8, textOf } from "../../common/core/bytes/bytes.ts";
import { UsageError } from "../../common/core/errors.ts";
import type { CliContext } from "../context.ts";
import { bytesOf } from "../shared/terminal/input.ts";
import { withoutMark } from "../shared/records/byte_order_mark.ts";
import { jsonLines } from "../shared/records/json_lines.ts";
import {
  type ByteSource,
  generatedLines,
  type Line,
  LineReader,
  type Lines,
  TOO_LONG,
} from "../shared/records/lines.ts";
import type { ProduceOptions } from "./command.ts";
import type { CsvReading } from "./csv.ts";
import { templateLines } from "./template.ts";

/**
 * Returns the lines that --value or --template provide. Returns null if neither flag is given; the caller must then
 * read the input. Throws {@link UsageError}.
 */
export function givenLines(
  { values, template, count = 1, rate }: ProduceOptions,
  { platform }: CliContext,
): Lines | null {
  if (template !== undefined) return templateLines(template, { count, isSlow: rate !== undefined }, platform);
  return values.length === 0
    ? null
    : generatedLines("value", [values.map((one) => encodeUtf8(one))].values());
}

/** Returns the lines of a file or of standard input, read in the format that the options select. */
export async function readLines(
  source: ByteSource,
  options: ProduceOptions,
  { maxBytes, csv }: { readonly maxBytes: number; readonly csv?: CsvReading },
): Promise<Lines> {
  const { format, whole, schema } = options;
  if (whole) {
    const isJson = format === "json" || schema !== undefined;
    return generatedLines("input", wholeOf(isJson ? withoutMark(source) : source, maxBytes));
  }
  if (format === "csv") {
    return (await import("./csv.ts")).csvLines(withoutMark(source), { ...options, ...csv }, maxBytes);
  }
  return format === "json" ? jsonLines(source, maxBytes) : textLines(withoutMark(source), maxBytes);
}

async function* wholeOf(source: ByteSource, maxBytes: number): AsyncGenerator<Line[]> {
  yield [await bytesOf(source, maxBytes)];
}

const NEWLINE = 10;
const RETURN = 13;
// deno-lint-ignore no-control-regex -- they tell binary data from text
const BINARY = /[\x00-\x08\x0e-\x1f]/;

/**
 * Splits text input into lines. Rejects text that uses CR alone as its line ending, because such text is ambiguous. It
 * may be many records, or a single record such as an HL7 message.
 */
function textLines(source: ByteSource, maxBytes: number): Lines {
  let hasNewline = false;
  let hasReturn = false;
  const reader = new LineReader({
    async read(target) {
      const count = await source.read(target);
      hasNewline ||= target.subarray(0, count).includes(NEWLINE);
      hasReturn ||= !hasNewline && target.subarray(0, count).includes(RETURN);
      return count;
    },
  }, maxBytes);
  return {
    unit: reader.unit,
    fill: () => reader.fill(),
    takeWhile: (take) => reader.takeWhile(take),
    next() {
      const line = reader.next();
      if (hasNewline || !hasReturn || line === undefined) return line;
      const text = line === TOO_LONG ? "" : textOf(line);
      if (line !== TOO_LONG && (text === null || BINARY.test(text) || !text.trimEnd().includes("\r"))) {
        return line;
      }
      return new UsageError(
        "this file has CR line endings; save it with LF or CRLF, or send it as one record with --whole",
      );
    },
  };
}
