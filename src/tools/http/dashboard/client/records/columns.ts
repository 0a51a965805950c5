/** The columns that a user adds to the table of records and to a CSV export. Each is the path of a field. */

import { isFields, parseGiven, printExact } from "../../../../../common/core/text/exact_json.ts";
import { decodedOf, type StoredRecord } from "./stored_record.ts";

/** The columns of every CSV export, before and after those of the user. */
export const FIRST_COLUMNS = ["partition", "offset", "timestamp", "key"];
export const LAST_COLUMNS = ["value", "headers", "keyFormat", "valueFormat", "transaction"];

const QUOTED = String.raw`"(?:[^"\\]|\\["'\\])*"|'(?:[^'\\]|\\["'\\])*'`;
const LETTER = String.raw`[\p{L}\p{M}\p{N}_$@#:/-]`;
/** One step of a path: `.name`, `[0]` or `["name"]`. A name after a dot may have several words. */
const STEP = new RegExp(
  String.raw`\.(${LETTER}+(?: [\p{L}\p{N}]${LETTER}*)*)|\[\s*(?:(\d+)|(${QUOTED}))\s*\]`,
  "guy",
);
const COLUMN = new RegExp(`(?:${QUOTED}|[^,])+`, "g");

interface Path {
  readonly part: "key" | "value" | "headers";
  readonly names: readonly string[];
}

/** A path refers to the record's value, unless it starts with `key` or `headers`. Null if the text is no path. */
function parsePath(text: string): Path | null {
  const part = /^(key|value|headers)(?=[.[])/.exec(text)?.[0] as Path["part"] | undefined;
  const rest = part ? text.slice(part.length) : text.startsWith("[") ? text : `.${text}`;
  const steps = [...rest.matchAll(STEP)];
  if (steps.map(([all]) => all).join("") !== rest) return null;
  const names = steps.map(([, name, index, quoted]) =>
    name ?? index ?? quoted!.slice(1, -1).replaceAll(/\\(.)/g, "$1")
  );
  if (part !== "headers") return { part: part ?? "value", names };
  // A header has no fields, so dots belong to its name.
  return names.length > 1 && rest.includes("[") ? null : { part, names: [names.join(".")] };
}

function problemOf(column: string): string | null {
  if (FIRST_COLUMNS.includes(column) || LAST_COLUMNS.includes(column)) {
    return `The column ${column} is built in; for a field of that name, write value.${column}.`;
  }
  return parsePath(column) === null
    ? `The column ${column} is not the path of a field, such as value.items[0].price or headers["trace-id"].`
    : null;
}

export interface Columns {
  readonly paths: readonly string[];
  /** A sentence for each column that is refused. */
  readonly problems: readonly string[];
}

/** Splits a list such as `value.total, headers.trace` into distinct field paths. */
export function columnsIn(text: string): Columns {
  const all = [...new Set(text.match(COLUMN)?.map((one) => one.trim()))].filter((one) => one !== "");
  return {
    paths: all.filter((one) => problemOf(one) === null),
    problems: all.flatMap((one) => problemOf(one) ?? []),
  };
}

/** Reads a key or value as a filter does: without a schema, only objects and arrays are JSON, and the rest is text. */
function parsedPart(record: StoredRecord, part: "key" | "value"): unknown {
  const decoded = decodedOf(record, part);
  const text = decoded ?? record[part] ?? null;
  if (text === null || (decoded === undefined && !/^\s*[[{]/.test(text))) return text;
  try {
    return parseGiven(text);
  } catch {
    return text;
  }
}

/** Returns the field at a path of {@link columnsIn} as text, or an empty string if the field is missing. */
export function fieldOf(record: StoredRecord, path: string): string {
  const { part, names } = parsePath(path)!;
  if (part === "headers") {
    const header = record.headers.findLast(({ key }) => key === names[0]);
    return header?.value ?? header?.valueBase64 ?? "";
  }
  let value = parsedPart(record, part);
  for (const name of names) {
    const hasFields = isFields(value) || Array.isArray(value) || typeof value === "string";
    value = hasFields && Object.hasOwn(value as object, name)
      ? (value as Record<string, unknown>)[name]
      : undefined;
  }
  return value === undefined ? "" : typeof value === "string" ? value : printExact(value);
}
