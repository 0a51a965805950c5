/** Formats JSON text for storing schemas and records. Numbers keep their original digits. */

import { endOfString, isFields, printExact } from "../../core/text/exact_json.ts";

/** Removes white space from JSON. It avoids JSON.parse, which would move keys such as `200` to the front. */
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

/** Serializes a value as JSON. `printLeaf` formats everything that is not an array or an object. */
export function printTree(value: unknown, isSorted: boolean, printLeaf: (leaf: unknown) => string): string {
  const print = (one: unknown) => printTree(one, isSorted, printLeaf);
  if (Array.isArray(value)) return `[${value.map(print).join(",")}]`;
  if (!isFields(value)) return printLeaf(value);
  const names = isSorted ? Object.keys(value).sort() : Object.keys(value);
  return `{${names.map((name) => `${JSON.stringify(name)}:${print(value[name])}`).join(",")}}`;
}

/** Serializes a value as JSON, with the fields of each object sorted by name. */
export const sortedJson = (value: unknown): string => printTree(value, true, printExact);

/** Formats a value as JSON for an error message, truncated if it is long. */
export const quoted = (value: unknown): string => shortened(printExact(value), 100);

export function shortened(text: string, maxLength: number): string {
  return text.length <= maxLength ? text : `${text.slice(0, maxLength)}...`;
}

/** Splits a JSON Pointer (RFC 6901) into its unescaped segments. */
export function pointerSteps(pointer: string, decode = (step: string) => step): string[] {
  return pointer.split("/").slice(1).map((step) => decode(step).replaceAll("~1", "/").replaceAll("~0", "~"));
}
