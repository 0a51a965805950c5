/** Formats JSON text for storing schemas and records. Numbers keep their original digits. */

import { endOfString, isFields, printExact } from "../../core/text/exact_json.ts";

/** Removes white space from valid JSON. It avoids JSON.parse, which would move keys such as `200` to the front. */
export function compactJson(text: string): string {
  const hasEscapes = text.includes("\\");
  let compact = "";
  let from = 0;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code <= 0x20) {
      compact += text.slice(from, at);
      from = at + 1;
    } else if (code === 0x22) {
      const start = at;
      at = endOfString(text, at + 1);
      const string = hasEscapes ? text.slice(start, at + 1) : "";
      if (!string.includes("\\")) continue;
      compact += text.slice(from, start) + JSON.stringify(JSON.parse(string));
      from = at + 1;
    }
  }
  return compact + text.slice(from);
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
