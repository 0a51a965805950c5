/**
 * The header that says where a record of a repartition topic belongs in the order of the application's input.
 *
 * Its value is the largest timestamp that the writing task had read. The record's own timestamp cannot serve: a record
 * that came late, or the result of a closed window, must stay behind the newer records that the task wrote before it.
 * Earlier releases wrote one more byte, which is ignored.
 */

import type { Header } from "../../common/serdes/serde.ts";
import { roomFor } from "../../common/serdes/small_bytes.ts";

/** The name under which a task commits its place in the order of the input. */
export const ORDER_MARK = "order";

const KEY = "~order";
const TIME_BYTES = 7;

export function orderHeader(orderMs: number): Header {
  const value = roomFor(TIME_BYTES);
  for (let at = TIME_BYTES - 1, rest = Math.max(0, orderMs); at >= 0; at--, rest = Math.floor(rest / 256)) {
    value[at] = rest % 256;
  }
  return { key: KEY, value };
}

/** Returns the time in the order header, which is always the last header; null if there is none. */
export function orderIn(headers: readonly Header[]): number | null {
  if (headers.length === 0) return null;
  const { key, value } = headers[headers.length - 1]!;
  if (key !== KEY || value === null || value.length < TIME_BYTES || value.length > TIME_BYTES + 1) {
    return null;
  }
  let orderMs = 0;
  for (let at = 0; at < TIME_BYTES; at++) orderMs = orderMs * 256 + value[at]!;
  return orderMs;
}
