/**
 * Chooses the function that converts each input line of `sluice produce` to a record. A key or value with a schema
 * stays JSON (`JsonPart`), and is encoded later.
 */

import { type Draft, JsonPart } from "../../tools/admin/records/input_record.ts";
import type { NewRecord } from "../../tools/admin/records/new_record.ts";
import type { ProducerRecord } from "../../client/producer/options.ts";
import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { indexOfBytes, isSameList } from "../../common/core/collections/lists.ts";
import { UsageError } from "../../common/core/errors.ts";
import { counted } from "../../common/core/text/amounts.ts";
import { OPEN_ARRAY, OPEN_OBJECT } from "../../common/core/text/json_characters.ts";
import { jsonBytesOf, type JsonData, JsonScanner } from "../../common/core/text/json_scanner.ts";
import type { RecordPart } from "../../common/schemas/wire_format.ts";
import { type CliContext, sayLine } from "../context.ts";
import { checkedDraftOf, mustBeUtf8, OPTION_NAMES, recordIn } from "../shared/records/json_record.ts";
import { isBlank } from "../shared/records/lines.ts";

/**
 * Describes how input lines become records: the format of a line, and the key, headers and partition that all records
 * share.
 */
export interface LineFormat {
  readonly format: "line" | "json" | "csv";
  /** The key of every record. */
  readonly key?: string | undefined;
  readonly keySeparator?: string | undefined;
  /** The path to the field of a JSON value that is its key. */
  readonly keyField?: string | undefined;
  readonly schema?: string | undefined;
  readonly keySchema?: string | undefined;
  readonly nullMarker?: string | undefined;
  readonly tombstone: boolean;
  readonly headers: readonly (readonly [key: string, value: string])[];
  readonly partition?: number | undefined;
  readonly values?: readonly string[];
  readonly template?: string | undefined;
  readonly whole?: boolean;
}

type Headers = NonNullable<ProducerRecord["headers"]>;

/** An item of the input: a line, or a row of CSV, which is null if it is the header or is empty. */
export type Item = Uint8Array | NewRecord | null;

/**
 * Converts a line to a record. Returns null for an exported record of an aborted transaction, and for a blank input line
 * where JSON or a key separator is expected; other blank lines are records. Throws {@link UsageError} for an invalid
 * line. The record's bytes may be views of the line.
 */
export type RecordMaker = (item: Item) => Draft | null;

/** Whether each line holds the bytes of a value, after those of its key if there is a separator, and needs no parsing. */
export function isVerbatim(
  { format, tombstone, key, keyField, nullMarker, schema, keySchema }: LineFormat,
): boolean {
  return format === "line" && !tombstone &&
    (key ?? keyField ?? nullMarker ?? schema ?? keySchema) === undefined;
}

/** Resolves the options into one function for all lines. `mayHaveSubject` is asked about JSON that names no schema. */
export function recordMaker(
  format: LineFormat,
  warningCounts = noWarnings(),
  mayHaveSubject: Parts["mayHaveSubject"] = () => true,
): RecordMaker {
  const headers: Headers = format.headers.map(([key, value]) => ({ key, value: encodeUtf8(value) }));
  // Files often have stray blank lines. Text from an option, or a whole file, is always meant as a record.
  const skipsBlank = !format.values?.length && format.template === undefined && !format.whole;
  const isSkipped = (line: Uint8Array) => skipsBlank && isBlank(line);
  const parts = { headers, isSkipped, warningCounts, mayHaveSubject };
  return format.format === "line" ? lineMaker(format, parts) as RecordMaker : jsonMaker(format, parts);
}

interface Parts {
  readonly headers: Headers;
  readonly isSkipped: (line: Uint8Array) => boolean;
  readonly warningCounts: WarningCounts;
  readonly mayHaveSubject: (part: RecordPart) => boolean;
}

function jsonMaker(
  { schema, keySchema, partition }: LineFormat,
  { headers, isSkipped, warningCounts, mayHaveSubject }: Parts,
): RecordMaker {
  const schemas = { key: keySchema !== undefined, value: schema !== undefined };
  const reading = { names: OPTION_NAMES, schemas, hasRegistry: true, encodesJson: mayHaveSubject };
  return (item) => {
    if (item === null || (item instanceof Uint8Array && isSkipped(item))) return null;
    const given = item instanceof Uint8Array ? recordIn(item) : item;
    const draft = checkedDraftOf(given, reading);
    if (given.transaction === "aborted") {
      warningCounts.aborted++;
      return null;
    }
    if (headers.length === 0 && partition === undefined) return draft;
    return { ...draft, partition: partition ?? draft.partition, headers: headers.concat(draft.headers) };
  };
}

function lineMaker(format: LineFormat, { headers, isSkipped }: Parts): (line: Uint8Array) => Draft | null {
  const { partition, keySeparator, keyField, nullMarker } = format;
  const hasSchema = format.schema !== undefined;
  const orNull = nullFor(nullMarker);
  const keyOf = bytesMaker(orNull, format.keySchema !== undefined);
  const valueOf = bytesMaker(orNull, hasSchema);
  const record = (key: Draft["key"], value: Draft["value"]): Draft => ({ key, value, headers, partition });
  if (format.tombstone) return (line) => record(keyOf(line), null);
  if (keyField !== undefined) {
    const fieldOf = fieldReader(keyField);
    // The same object can be written in many ways, and an Avro union with or without the name of its type.
    const plainKeyOf = ({ utf8, isString }: JsonData) => {
      if (isString || (utf8[0] !== OPEN_OBJECT && utf8[0] !== OPEN_ARRAY)) return utf8;
      throw new UsageError(
        `the field "${keyField}" is an object or array; name a field within it, or pass --key-schema`,
      );
    };
    const bytesOf = format.keySchema === undefined
      ? plainKeyOf
      : (data: JsonData) => new JsonPart(jsonBytesOf(data));
    return (line) => {
      if (isSkipped(line)) return null;
      const field = fieldOf(line);
      return record(field && bytesOf(field), valueOf(line));
    };
  }
  if (keySeparator === undefined) {
    const key = format.key === undefined ? null : keyOf(encodeUtf8(format.key));
    return (line) => hasSchema && isSkipped(line) ? null : record(key, valueOf(line));
  }
  const separator = encodeUtf8(keySeparator);
  return (line) => {
    const at = indexOfBytes(line, separator);
    if (at >= 0) return record(keyOf(line.subarray(0, at)), valueOf(line.subarray(at + separator.length)));
    // An empty line has no key, so it is not a record. Editors and people often leave empty lines at the end.
    if (isSkipped(line)) return null;
    throw new UsageError(`missing separator ${JSON.stringify(keySeparator)} between key and value`);
  };
}

/**
 * Returns a function that converts the key or the value of an input line:
 * - The user's marker for null becomes null.
 * - With a schema, other input is JSON, which is encoded later.
 * - Without a schema, other input stays raw bytes.
 */
function bytesMaker(orNull: (bytes: Uint8Array) => Uint8Array | null, hasSchema: boolean) {
  if (!hasSchema) return orNull;
  return (bytes: Uint8Array) => orNull(bytes) && new JsonPart(bytes);
}

/** Returns the function that finds a field in a JSON object. `path` is its name, or several names joined by dots. */
function fieldReader(path: string): (json: Uint8Array) => JsonData | null {
  const scanner = new JsonScanner();
  const find = (rest: string, found: (JsonData | null)[]) => {
    if (scanner.peek() !== OPEN_OBJECT) return scanner.skipValue();
    for (scanner.open(); scanner.hasMember();) {
      const name = scanner.name();
      if (name === rest) found.push(scanner.data());
      else if (rest[name.length] === "." && rest.startsWith(name)) find(rest.slice(name.length + 1), found);
      else scanner.skipValue();
    }
  };
  return (json) => {
    const found: (JsonData | null)[] = [];
    mustBeUtf8(json);
    try {
      scanner.restart(json);
      find(path, found);
      scanner.end();
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      throw new UsageError(`--key-field needs a JSON object, but the value is not JSON: ${error.message}`);
    }
    const [field] = found;
    if (field === undefined) throw new UsageError(`the value has no field "${path}" for its key`);
    if (found.length > 1) throw new UsageError(`the value has the field "${path}" twice`);
    if (field?.isWellFormed === false) {
      throw new UsageError(`the field "${path}" contains an unpaired surrogate`);
    }
    return field;
  };
}

function nullFor(marker: string | undefined): (bytes: Uint8Array) => Uint8Array | null {
  if (marker === undefined) return (bytes) => bytes;
  const wanted = encodeUtf8(marker);
  return (bytes) => isSameList(bytes, wanted) ? null : bytes;
}

// Counts the records of `sluice produce` that deserve a warning, and prints each warning once, at the end.

export interface WarningCounts {
  /** The number of exported records that were left out, because their transactions were aborted. */
  aborted: number;
  /** The number of records for each warning about a field. */
  readonly warnings: Map<string, number>;
  /** The number of CSV rows that were left out, because all their cells are empty. */
  emptyRows: number;
  /** The number of imported records that were left out, because compaction would keep them in place of newer ones. */
  superseded: number;
}

export const noWarnings = (): WarningCounts => ({
  aborted: 0,
  warnings: new Map(),
  emptyRows: 0,
  superseded: 0,
});

export function countWarning({ warnings }: WarningCounts, text: string): void {
  warnings.set(text, (warnings.get(text) ?? 0) + 1);
}

export async function printWarnings(
  { aborted, warnings, emptyRows, superseded }: WarningCounts,
  context: CliContext,
): Promise<void> {
  for (const [text, count] of warnings) {
    await sayLine(context, `warning: in ${counted(count, "record")}, ${text}`);
  }
  if (emptyRows > 0) await sayLine(context, `left out ${counted(emptyRows, "row")} with only empty cells`);
  if (superseded > 0) {
    const count = counted(superseded, "record");
    await sayLine(context, `left out ${count}, because other partitions had newer ones with the same keys`);
  }
  if (aborted > 0) {
    await sayLine(context, `warning: left out ${counted(aborted, "record")} of aborted transactions`);
  }
}
