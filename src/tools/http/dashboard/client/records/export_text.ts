/** Formats records as JSON lines or CSV, for the dashboard's export of search results. */

import { printExact } from "../../../../../common/core/text/exact_json.ts";
import type { UnreadableRecords } from "../../../../admin/records/unreadable.ts";
import type { RecordJson } from "../../../rest/records/record_json.ts";
import { fieldOf, FIRST_COLUMNS, LAST_COLUMNS } from "./columns.ts";
import { decodedOf, type StoredRecord, storedRecord } from "./stored_record.ts";

/**
 * Formats a CSV cell (RFC 4180). Text that begins like a formula gets a leading apostrophe, because a spreadsheet would
 * execute it.
 */
function cellOf(text: string): string {
  const isFormula = /^(\s*[=+\-@]|[\t\r\n])/.test(text) && !/^-\d+(\.\d+)?$/.test(text);
  // Quotes everything except plain numbers. Some spreadsheets split cells at semicolons, and the quotes prevent that
  // too.
  return /^[\d.-]*$/.test(text) && !isFormula
    ? text
    : `"${isFormula ? "'" : ""}${text.replaceAll('"', '""')}"`;
}

const rowOf = (cells: readonly string[]) => `${cells.map(cellOf).join(",")}\r\n`;

/**
 * Returns the cell text of a key or value, and its format. The format distinguishes null from empty text, and
 * base64-encoded bytes from ordinary text.
 */
function cellsOf(
  record: StoredRecord,
  part: "key" | "value",
): { readonly text: string; readonly format: string } {
  const decoded = decodedOf(record, part);
  const base64 = record[`${part}Base64`];
  const text = record[part] ?? null;
  if (decoded !== undefined) return { text: decoded, format: "decoded" };
  if (base64 !== undefined) return { text: base64, format: "base64" };
  return text === null ? { text: "", format: "null" } : { text, format: "text" };
}

/** Counts a record whose key or value could not be decoded; undefined for any other. */
export function undecodedIn(record: RecordJson): UnreadableRecords | undefined {
  const { partition, offset, decodedKey, decodedValue, keyProblem, valueProblem } = record;
  const problem = (decodedValue === undefined ? valueProblem : undefined) ??
    (decodedKey === undefined ? keyProblem : undefined);
  return problem === undefined ? undefined : { count: 1, partition, offset, problem };
}

export interface ExportFormat {
  readonly mediaType: string;
  head(columns: readonly string[]): string;
  line(record: RecordJson, columns: readonly string[]): string;
}

/** The export formats, keyed by file extension. */
export const exportFormats: Readonly<Record<string, ExportFormat>> = {
  jsonl: { mediaType: "application/x-ndjson", head: () => "", line: (record) => `${printExact(record)}\n` },
  csv: {
    mediaType: "text/csv",
    // The byte order mark tells spreadsheets that it is UTF-8.
    head: (columns) => `\uFEFF${rowOf([...FIRST_COLUMNS, ...columns, ...LAST_COLUMNS])}`,
    line(json, columns) {
      const record = storedRecord(json);
      const key = cellsOf(record, "key");
      const value = cellsOf(record, "value");
      return rowOf([
        ...[record.partition, record.offset, record.timestamp].map(String),
        key.text,
        ...columns.map((path) => fieldOf(record, path)),
        value.text,
        record.headers.length === 0 ? "" : printExact(record.headers),
        key.format,
        value.format,
        record.transaction ?? "",
      ]);
    },
  },
};
