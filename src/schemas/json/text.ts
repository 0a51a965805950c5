/** JSON text in the forms in which schemas and records are stored. Numbers keep the digits that they were written with. */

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

/** The JSON text of a value, the fields of each object sorted by name. */
export function sortedJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(sortedJson).join(",")}]`;
  if (!isFields(value)) return printExact(value);
  const fields = Object.keys(value).sort().map((name) =>
    `${JSON.stringify(name)}:${sortedJson(value[name])}`
  );
  return `{${fields.join(",")}}`;
}

/** Describes a value in messages. */
export function quoted(value: unknown): string {
  const text = printExact(value);
  return text.length <= MAX_QUOTED ? text : `${text.slice(0, MAX_QUOTED)}...`;
}
