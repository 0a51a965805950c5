/** Records as lines of an exported file. */

import { printExact } from "../../../../core/text/exact_json.ts";
import type { RecordJson } from "../../../rest/records/record_json.ts";
import { fieldOf, storedRecord, textOf } from "./stored_record.ts";

/**
 * Formats a CSV cell (RFC 4180). Text that begins like a formula gets a leading apostrophe, because a spreadsheet would
 * execute it.
 */
function cellOf(text: string): string {
  const isFormula = /^(\s*[=+\-@]|[\t\r\n])/.test(text) && !/^-\d+(\.\d+)?$/.test(text);
  // The quotes also keep the cell whole where the separator is a semicolon.
  return /^[\d.-]*$/.test(text) && !isFormula
    ? text
    : `"${isFormula ? "'" : ""}${text.replaceAll('"', '""')}"`;
}

const rowOf = (cells: readonly string[]) => `${cells.map(cellOf).join(",")}\r\n`;

export interface ExportFormat {
  readonly mediaType: string;
  head(columns: readonly string[]): string;
  line(record: RecordJson, columns: readonly string[]): string;
}

/** The formats by their file endings. */
export const exportFormats: Readonly<Record<string, ExportFormat>> = {
  jsonl: { mediaType: "application/x-ndjson", head: () => "", line: (record) => `${printExact(record)}\n` },
  csv: {
    mediaType: "text/csv",
    // The byte order mark tells spreadsheets that it is UTF-8.
    head: (columns) =>
      `\uFEFF${rowOf(["partition", "offset", "timestamp", "key", ...columns, "value", "headers"])}`,
    line(json, columns) {
      const record = storedRecord(json);
      return rowOf([
        ...[record.partition, record.offset, record.timestamp].map(String),
        textOf(record, "key") ?? "",
        ...columns.map((path) => fieldOf(record, path)),
        textOf(record, "value") ?? "",
        record.headers.length === 0 ? "" : printExact(record.headers),
      ]);
    },
  },
};
