/**
 * Chooses the function that converts each input line of `sluice produce` to a record. A key or value with a schema
 * stays JSON (`JsonPart`), and is encoded later.
 */

import { type Draft, JsonPart, NO_SCHEMAS } from "../../tools/admin/records/input_record.ts";
import type { ProducerRecord } from "../../client/producer/options.ts";
import { encodeUtf8, textOf } from "../../common/core/bytes/bytes.ts";
import { indexOfBytes, isSameList } from "../../common/core/collections/lists.ts";
import { UsageError } from "../../common/core/errors.ts";
import { counted } from "../../common/core/text/amounts.ts";
import { type CliContext, sayLine } from "../context.ts";
import { ExportReader } from "../shared/records/export_reader.ts";
import { jsonRecord } from "../shared/records/json_record.ts";

/**
 * Describes how input lines become records: the format of a line, and the key, headers and partition that all records
 * share.
 */
export interface LineFormat {
  readonly format: "line" | "json" | "csv";
  /** The key of every record. */
  readonly key?: string | undefined;
  readonly keySeparator?: string | undefined;
  readonly nullMarker?: string | undefined;
  readonly tombstone: boolean;
  readonly headers: readonly (readonly [key: string, value: string])[];
  readonly partition?: number | undefined;
  readonly values?: readonly string[];
  readonly template?: string | undefined;
  readonly whole?: boolean;
}

const TAB = 9;
const SPACE = 32;

type Headers = NonNullable<ProducerRecord["headers"]>;

/**
 * Converts a line to a record. Returns null for an exported record of an aborted transaction, and for a blank input line
 * where JSON or a key separator is expected; other blank lines are records. Throws {@link UsageError} for an invalid
 * line. The record's bytes may be views of the line.
 */
export type RecordMaker = (line: Uint8Array) => Draft | null;

/** The line is the value, and the record has nothing else. */
export const bareValue: RecordMaker = (line) => ({ key: null, value: line });

export function recordMaker(
  format: LineFormat,
  schemas = NO_SCHEMAS,
  warningCounts = noWarnings(),
): RecordMaker {
  const headers: Headers = format.headers.map(([key, value]) => ({ key, value: encodeUtf8(value) }));
  const { partition } = format;
  const common = {
    ...(headers.length === 0 ? {} : { headers }),
    ...(partition === undefined ? {} : { partition }),
  };
  const hasCommon = Object.keys(common).length > 0;
  const orNull = nullFor(format.nullMarker);
  const keyOf = bytesMaker(orNull, schemas.key);
  const valueOf = bytesMaker(orNull, schemas.value);
  // Files often have stray blank lines. Text from an option, or a whole file, is always meant as a record.
  const skipsBlank = !format.values?.length && format.template === undefined && !format.whole;
  const isSkipped = (line: Uint8Array) => skipsBlank && isBlank(line);
  // CSV is handled as JSON here, because its rows have already been converted to JSON.
  if (format.format !== "line") {
    const reading = { hasRegistry: true };
    const exports = schemas.key || schemas.value ? null : new ExportReader();
    const parse = (line: Uint8Array) => {
      const text = textOf(line);
      if (text === null) throw new UsageError("invalid UTF-8; expected JSON in UTF-8");
      if (skipsBlank && text.trim() === "") return null;
      const record = jsonRecord(text, schemas, reading);
      if (record.transaction !== "aborted") return record;
      warningCounts.aborted++;
      return null;
    };
    return (line) => {
      const record = exports?.read(line) ?? parse(line);
      return record !== null && hasCommon
        ? { ...record, ...common, headers: [...headers, ...record.headers] }
        : record;
    };
  }
  if (format.tombstone) return (line) => ({ ...common, key: keyOf(line), value: null });
  if (format.key !== undefined) {
    const key = keyOf(encodeUtf8(format.key));
    return (line) => schemas.value && isSkipped(line) ? null : { ...common, key, value: valueOf(line) };
  }
  if (format.keySeparator === undefined) {
    if (schemas.value) {
      return (line) => isSkipped(line) ? null : { ...common, key: null, value: valueOf(line) };
    }
    if (!hasCommon && format.nullMarker === undefined) return bareValue;
    return (line) => ({ ...common, key: null, value: orNull(line) });
  }
  const separator = encodeUtf8(format.keySeparator);
  return (line) => {
    const at = indexOfBytes(line, separator);
    if (at < 0) {
      // Skips an empty line: it has no key, so it is not a record. Editors and people often leave empty lines at the
      // end.
      if (isSkipped(line)) return null;
      throw new UsageError(`missing separator ${JSON.stringify(format.keySeparator)} between key and value`);
    }
    const value = line.subarray(at + separator.length);
    return { ...common, key: keyOf(line.subarray(0, at)), value: valueOf(value) };
  };
}

function isBlank(line: Uint8Array): boolean {
  return line.every((byte) => byte === SPACE || byte === TAB);
}

/**
 * Returns a function that converts the key or the value of an input line:
 * - The user's marker for null becomes null.
 * - With a schema, other input becomes JSON, which is encoded later.
 * - Without a schema, other input stays raw bytes.
 */
function bytesMaker(orNull: (bytes: Uint8Array) => Uint8Array | null, hasSchema: boolean) {
  if (!hasSchema) return orNull;
  return (bytes: Uint8Array) => {
    const given = orNull(bytes);
    if (given === null) return null;
    const json = textOf(given);
    if (json === null) throw new UsageError("invalid UTF-8; expected JSON in UTF-8");
    return new JsonPart(json);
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
