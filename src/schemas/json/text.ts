/** Formats JSON text for storing schemas and records. Numbers keep their original digits. */

import { endOfString, isFields, printExact } from "../../core/text/exact_json.ts";

const MAX_QUOTED = 100;

/**
 * Removes the white space from JSON and keeps the order of keys. JSON.parse is not used, because it would move keys
 * such as `200` to the front.
 */
export function compactJson(text: string): string {
  if (!/[\s\\]/.test(text)) return text;
  let compact = "";
  for (let from = 0;;) {
    const quote = text.indexOf('"', from);
    compact += text.slice(from, quote < 0 ? undefined : quote).replace(/\s+/g, "");
    if (quote < 0) return compact;
    from = endOfString(text, quote + 1) + 1;
    const string = text.slice(quote, from);
    compact += string.includes("\\") ? JSON.stringify(JSON.parse(string)) : string;
  }
}

/** Serializes a value as JSON, with the fields of each object sorted by name. */
export function sortedJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(sortedJson).join(",")}]`;
  if (!isFields(value)) return printExact(value);
  const fields = Object.keys(value).sort().map((name) =>
    `${JSON.stringify(name)}:${sortedJson(value[name])}`
  );
  return `{${fields.join(",")}}`;
}

/** Formats a value as JSON for an error message, truncated if it is long. */
export function quoted(value: unknown): string {
  const text = printExact(value);
  return text.length <= MAX_QUOTED ? text : `${text.slice(0, MAX_QUOTED)}...`;
}
