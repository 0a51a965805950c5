/** The input of commands, from a file or from standard input. */

import { ByteWriter, textOf } from "../../../common/core/bytes/bytes.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { isFields, parseExact } from "../../../common/core/text/exact_json.ts";
import { notJson } from "../../../common/core/text/text_file.ts";
import type { CliContext } from "../../context.ts";
import { message, option, optional, string } from "../values/options.ts";
import { type ByteSource, chunksOf, jsonLines, type Line, TOO_LONG } from "../records/lines.ts";

export const fileFlag = optional(option("-f", "--file", string({ metavar: "FILE" }), {
  description: message`Read a file instead of standard input.`,
}));

export interface Source extends ByteSource {
  /** Returns the fraction of the input that has been read, from 0 to 1; null if the input's size is unknown. */
  part(): number | null;
  close(): void;
}

/** Opens a file, or standard input when the name is "-" or missing. */
export function openSource(file: string | undefined, { process, platform }: CliContext): Source {
  if (file === undefined || file === "-") {
    return { read: (target) => process.stdin.read(target), part: () => null, close: () => {} };
  }
  const open = platform.disk.open(file, { readOnly: true });
  let position = 0;
  return {
    async read(target) {
      const count = await open.read(target, position);
      position += count;
      return count;
    },
    part: () => open.size > 0 ? Math.min(1, position / open.size) : null,
    close: () => open.close(),
  };
}

/**
 * Reads a whole file, or standard input when the name is "-" or missing. Throws {@link UsageError} for more than
 * `maxBytes`.
 */
export async function readAll(
  file: string | undefined,
  context: CliContext,
  maxBytes: number,
): Promise<Uint8Array> {
  const source = openSource(file, context);
  try {
    const bytes = await bytesOf(source, maxBytes);
    if (bytes === TOO_LONG) throw new UsageError(`the input exceeds the limit of ${maxBytes} bytes`);
    return bytes;
  } finally {
    source.close();
  }
}

/** Reads all bytes of a source. Returns `TOO_LONG` if it has more than `maxBytes`. */
export async function bytesOf(source: ByteSource, maxBytes: number): Promise<Uint8Array | typeof TOO_LONG> {
  const writer = new ByteWriter(4_096);
  for await (const chunk of chunksOf(source)) {
    writer.writeRaw(chunk);
    if (writer.length > maxBytes) return TOO_LONG;
  }
  return writer.toBytes();
}

/** The maximum length in bytes of one input line for a command that imports JSON. */
const MAX_LINE_BYTES = 16 * 1024 * 1024;
const MAX_OBJECTS = 2_000_000;

/** Tells {@link readImport} how to parse the JSON objects in a command's input, such as exported schemas. */
export interface ImportFormat<T> {
  /** The noun that error messages use for one imported object, such as "schema". */
  readonly what: string;
  /** The names of the required fields, for an error message. */
  readonly fields: string;
  /** Converts one JSON object. Returns null if a field is missing or invalid. */
  parse(fields: Readonly<Record<string, unknown>>): T | null;
}

/** Reads the output of an export: JSON objects. Throws {@link UsageError} for any other input. */
export async function readImport<T>(
  file: string | undefined,
  context: CliContext,
  { what, fields, parse }: ImportFormat<T>,
): Promise<T[]> {
  const source = openSource(file, context);
  const lines = jsonLines(source, MAX_LINE_BYTES);
  const found: T[] = [];
  let number = 0;
  try {
    while (await lines.fill()) {
      for (let line = lines.next(); line !== undefined; line = lines.next()) {
        const where = `${lines.unit} ${++number}`;
        const value = jsonIn(line, where);
        if (value === undefined) continue;
        const one = isFields(value) ? parse(value) : null;
        if (one === null) {
          throw new UsageError(`${where} is invalid; expected a JSON object with the fields ${fields}`);
        }
        if (found.push(one) > MAX_OBJECTS) {
          throw new UsageError(`the input has more than ${MAX_OBJECTS} lines`);
        }
      }
    }
  } finally {
    source.close();
  }
  if (found.length === 0) throw new UsageError(`there is no ${what} in the input`);
  return found;
}

/** Parses one line as JSON. Returns undefined for an empty line. */
function jsonIn(line: Line, where: string): unknown {
  if (line instanceof UsageError) throw new UsageError(`${where}: ${line.message}`);
  if (line === TOO_LONG) throw new UsageError(`${where} has more than ${MAX_LINE_BYTES} bytes`);
  const text = textOf(line);
  if (text === null) throw new UsageError(`${where} is not UTF-8`);
  if (text.trim() === "") return undefined;
  try {
    return parseExact(text);
  } catch (error) {
    throw new UsageError(`${where}: ${notJson(text, error)}`);
  }
}
