/** Formats bytes, times and structures for people. */

import { textOf } from "../../../common/core/bytes/bytes.ts";
import { toHex } from "../../../common/core/bytes/hex.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { visible } from "../../../common/core/text/visible.ts";

/** How many bytes of binary data are shown. */
const SHOWN_BYTES = 32;

/** Formats bytes on one line. Text is quoted; other data is shown as its length and its first bytes in hexadecimal. */
export function shownBytes(bytes: Uint8Array | null): string {
  if (bytes === null) return "null";
  const text = textOf(bytes);
  // deno-lint-ignore no-control-regex
  if (text !== null && !/[\0-\x08\x0e-\x1f\x7f]/.test(text)) return JSON.stringify(text);
  const hex = toHex(bytes.subarray(0, SHOWN_BYTES));
  return `<${bytes.length} bytes ${hex}${bytes.length > SHOWN_BYTES ? "…" : ""}>`;
}

/** Formats a timestamp in Unix milliseconds as an ISO date. Negative and out-of-range values are shown as numbers. */
export function shownTime(timestampMs: Long): string {
  const date = new Date(Number(timestampMs));
  return timestampMs < 0 || Number.isNaN(date.getTime()) ? String(timestampMs) : date.toISOString();
}

/** Formats a decoded structure on one line, such as `(group: "g", partitions: [1, 2])`. */
export function shownValue(value: unknown): string {
  if (value instanceof Uint8Array) return shownBytes(value);
  if (Array.isArray(value)) return `[${value.map(shownValue).join(", ")}]`;
  if (value !== null && typeof value === "object") {
    return `(${Object.entries(value).map(([name, field]) => `${name}: ${shownValue(field)}`).join(", ")})`;
  }
  return typeof value === "string" ? JSON.stringify(value) : String(value);
}

/** Returns `text` as one line, truncated to at most `width` characters. */
export function fitted(text: string, width: number): string {
  const line = visible(text);
  if (line.length <= width) return line;
  // Does not cut inside a surrogate pair, because half of a pair would be displayed incorrectly.
  const end = /[\ud800-\udbff]/.test(line[width - 2] ?? "") ? width - 2 : width - 1;
  return `${line.slice(0, end)}…`;
}
