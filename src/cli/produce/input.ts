/** Chooses the source of the records' text: lines, JSON, CSV, a whole file, arguments or a template. */

import { encodeUtf8, textOf } from "../../common/core/bytes/bytes.ts";
import { javaUuidFromRandom } from "../../common/core/bytes/uuid.ts";
import { UsageError } from "../../common/core/errors.ts";
import type { Platform } from "../../common/platform/platform.ts";
import type { CliContext } from "../context.ts";
import {
  type ByteSource,
  generatedLines,
  jsonLines,
  type Line,
  LineReader,
  type Lines,
  NEWLINE,
  RETURN,
  TOO_LONG,
  UnreadableRest,
  withoutMark,
} from "../shared/records/lines.ts";
import { bytesOf, openSource, type Source } from "../shared/terminal/input.ts";
import type { ProduceOptions } from "./command.ts";
import type { CsvReading } from "./csv.ts";
import { filesOf } from "./input_flags.ts";
import type { Item } from "./records.ts";

interface Reading {
  readonly maxBytes: number;
  readonly csv: CsvReading;
}

/** The input of one command: the lines that its options provide, its files in their order, or standard input. */
export class Inputs {
  readonly #options: ProduceOptions;
  readonly #context: CliContext;
  readonly #given: Lines | null;
  readonly #files: readonly (string | undefined)[];
  /** Whether all input is in files of known size. Unlike a pipe, such a file can be checked before it is sent. */
  readonly isRereadable: boolean;
  #current: { readonly index: number; readonly source: Source } | null = null;

  /** Throws if an option is invalid or a file is missing, so that nothing is sent then. */
  constructor(options: ProduceOptions, context: CliContext) {
    this.#options = options;
    this.#context = context;
    this.#given = givenLines(options, context);
    const files = filesOf(options);
    const { flaggedFiles: [flagged, ...others], files: [first] } = options;
    const { args } = context.process;
    // The parser does not keep the order between options and arguments.
    if (
      flagged !== undefined && first !== undefined &&
      (others.length > 0 || args.lastIndexOf(first) < args.findIndex((word) => word.endsWith(flagged)))
    ) {
      throw new UsageError(
        `the order of "${first}" and --file is unclear; name all files after the topic, or each with --file`,
      );
    }
    this.#files = files.length === 0 ? [undefined] : files;
    const parts = this.#files.map((file) => {
      const source = openSource(file, context);
      const part = source.part();
      source.close();
      return part;
    });
    this.isRereadable = !parts.includes(null);
  }

  /** Returns the fraction of the input that has been read, from 0 to 1; null if its size is unknown. */
  part(): number | null {
    const part = this.#current?.source.part() ?? null;
    return part === null ? null : (this.#current!.index + part) / this.#files.length;
  }

  /** Yields the lines of each file, with its name if there are several. Each file has its own header and encoding. */
  async *read(reading: Reading): AsyncGenerator<{ lines: Lines<Item>; name: string | undefined }> {
    if (this.#given !== null) return yield { lines: this.#given, name: undefined };
    for (const [index, file] of this.#files.entries()) {
      const source = openSource(file, this.#context);
      this.#current = { index, source };
      try {
        const lines = await readLines(source, this.#options, reading);
        yield { lines, name: this.#files.length > 1 ? file : undefined };
      } finally {
        this.#current = null;
        source.close();
      }
    }
  }
}

/** Returns the lines that --value or --template provide, or null if neither flag is given. */
function givenLines(
  { values, template, count = 1, rate }: ProduceOptions,
  { platform }: CliContext,
): Lines | null {
  if (template !== undefined) return templateLines(template, { count, isSlow: rate !== undefined }, platform);
  return values.length === 0
    ? null
    : generatedLines("value", [values.map((one) => encodeUtf8(one))].values());
}

/** Returns the lines of a file or of standard input, read in the format that the options select. */
async function readLines(
  source: ByteSource,
  options: ProduceOptions,
  { maxBytes, csv }: Reading,
): Promise<Lines<Item>> {
  const { format, whole, schema, recordDelimiter } = options;
  if (whole) {
    const isJson = format === "json" || schema !== undefined;
    return generatedLines("input", wholeOf(isJson ? withoutMark(source) : source, maxBytes));
  }
  if (format === "csv") {
    return (await import("./csv.ts")).csvLines(withoutMark(source), { ...options, ...csv }, maxBytes);
  }
  if (recordDelimiter !== undefined) return new LineReader(withoutMark(source), maxBytes, recordDelimiter);
  return format === "json" ? jsonLines(source, maxBytes) : textLines(withoutMark(source), maxBytes);
}

async function* wholeOf(source: ByteSource, maxBytes: number): AsyncGenerator<Line[]> {
  yield [await bytesOf(source, maxBytes)];
}

// deno-lint-ignore no-control-regex -- they tell binary data from text
const BINARY = /[\x00-\x08\x0e-\x1f]/;
/** Matches the first line of a JSON object or array that continues on the next line. */
const OPENS_JSON = /^\s*(?:[[{][\s[{]*|(?:\[\s*)?\{\s*".*[,[{]\s*)$/;
const INDENTED =
  'this is JSON over several lines, but each line is a record; use "jq -c" to put each value on ' +
  "one line, or --whole to send the input as one record";

/**
 * Splits text input into lines. Rejects text that uses CR alone as its line ending, because such text is ambiguous. It
 * may be many records, or a single record such as an HL7 message. Also rejects JSON that spans several lines.
 */
function textLines(source: ByteSource, maxBytes: number): Lines {
  let hasNewline = false;
  let hasReturn = false;
  /** Whether all lines so far were empty. */
  let isAtStart = true;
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
    takeWhile: (take) => isAtStart ? undefined : reader.takeWhile(take),
    next() {
      const line = reader.next();
      if (isAtStart && line instanceof Uint8Array && line.length > 0) {
        isAtStart = false;
        if (OPENS_JSON.test(textOf(line) ?? "")) return new UnreadableRest(INDENTED);
      }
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

// Generates lines of test data from a template with placeholders.

type Services = Pick<Platform, "clock" | "random">;
/** Returns one part of a generated line, given the line's number. */
type Part = (number: number) => string | number;

const BATCH_LINES = 1_000;

/**
 * Generates lines from a template. With `isSlow`, each line is generated just before it is sent, so that any timestamp
 * in it is current. Throws {@link UsageError}.
 */
function templateLines(
  template: string,
  { count, isSlow }: { readonly count: number; readonly isSlow: boolean },
  services: Services,
): Lines {
  const parts = template.split(/\{\{([^{}]*)\}\}/).map((text, index) =>
    index % 2 === 0 ? () => text : placeholder(text, services)
  );
  const size = isSlow ? 1 : BATCH_LINES;
  function* batches() {
    for (let first = 1; first <= count; first += size) {
      const numbers = Array.from({ length: Math.min(size, count - first + 1) }, (_, index) => first + index);
      yield numbers.map((number) => encodeUtf8(parts.map((part) => part(number)).join("")));
    }
  }
  return generatedLines("record", batches());
}

function placeholder(text: string, { clock, random }: Services): Part {
  const [name, ...words] = text.trim().split(/\s+/);
  const plain = new Map<string | undefined, Part>([
    ["n", (number) => number],
    ["uuid", () => javaUuidFromRandom((length) => random.bytes(length))],
    ["time", () => new Date(clock.wallMs()).toISOString()],
    ["timestamp", () => Math.floor(clock.wallMs())],
  ]).get(name);
  if (plain !== undefined && words.length === 0) return plain;
  if (name === "pick" && words.length > 0) return () => words[random.below(words.length)]!;
  const [min = NaN, max = NaN] = words.map(Number);
  const isRange = words.length === 2 && [min, max, max - min].every(Number.isSafeInteger) && min <= max;
  if (name === "random" && isRange) return () => min + Math.floor(random.next() * (max - min + 1));
  throw new UsageError(
    `--template: invalid placeholder "{{${text}}}"; expected {{n}}, {{uuid}}, {{time}}, {{timestamp}}, ` +
      "{{random MIN MAX}} or {{pick A B ...}}",
  );
}
