/**
 * The warning texts for problems that do not fail a record, but may make results wrong. Also detects lossy
 * deserialization: rounded integers and invalid UTF-8.
 */

import { textOf } from "../../core/bytes/bytes.ts";
import { type AnySerde, jsonSerde, serdeOf, textSerde } from "../serdes/serde.ts";
import { textOfBytes } from "../serdes/small_bytes.ts";

export const NULL_KEY = "a record with a null key is dropped by a grouping, a table or a join; " +
  "filter such records first, or give them a key";
export const NO_AGGREGATE = "an aggregator returned undefined, which deletes the row; " +
  "return the new aggregate, or null to delete the row without this warning";
export const EMPTY_SLIDING =
  "an aggregator returned null in a sliding window, so later windows may begin from an older " +
  "aggregate; return the initial value instead";
export const SORT_FULL =
  "records of a repartition topic were processed out of the order of their times, because the buffer that " +
  "sorts them was full; raise repartition.sort.max.bytes";
export const SPLIT_SESSION =
  "a record may be within the gap of a session that has already closed, and then begins another session; " +
  "give the sessions a longer grace";
export const TRANSFORMED_AGAIN =
  "transformValues with stores has run again for a row, because a later operator needs that row, so its " +
  'stores and results may be wrong; give it the option "store"';
export const OLDER_ROW_KEPT =
  "an older version of a row has replaced a newer one in a store without history; " +
  'leave out the option "store" after a table with a history';
export const RELATED_TABLES =
  "both sides of a join come from the same table, so the operators after it may retract a result that " +
  'never existed; give the join the option "store"';
export const LATE_CALL =
  "a processor called forward, put or delete after its function had returned, so the effect may be lost; " +
  "use mapAsync or mapValuesAsync for asynchronous code, and schedule for delays";
export const LATE_TIMER =
  "a timer was scheduled for a record or by another timer, so a restart forgets it; keep the due times in a " +
  "store, and check them with one timer that the processor schedules at its start";

const ROUNDED_JSON = 'a JSON integer beyond 2^53 is rounded; use the serde "json-bigint" to keep all digits';
const ROUNDED_LONG = 'a long beyond 2^53 is rounded; use the serde "bytes" to keep the exact value';
const NOT_UTF8 =
  "bytes that are not UTF-8 are read as U+FFFD, so different keys or values become equal; use the serde " +
  '"bytes" to keep them unchanged';

/** The number of digits of the smallest integer that a double cannot represent exactly. */
const LONG_DIGITS = 16;
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|[\d.eE+-]+/g;
const QUOTE = 0x22;
const POINT = 0x2e;

/** Returns a warning text if deserializing `bytes` to `value` lost information; otherwise null. */
type LossCheck = (bytes: Uint8Array, value: unknown) => string | null;

/** Returns the check for information that `serde` may lose when reading. Returns null if the serde needs no check. */
export function lossCheckOf(serde: AnySerde): LossCheck | null {
  if (serde === jsonSerde) {
    return (bytes) => hasLongDigits(bytes) && hasRoundedInteger(textOfBytes(bytes)) ? ROUNDED_JSON : null;
  }
  if (serde === textSerde) {
    return (bytes, text) => (text as string).includes("\ufffd") && textOf(bytes) === null ? NOT_UTF8 : null;
  }
  return serde === serdeOf("long") ? (_, long) => Number.isSafeInteger(long) ? null : ROUNDED_LONG : null;
}

const isDigit = (byte: number | undefined) => byte !== undefined && byte >= 0x30 && byte <= 0x39;

/**
 * Whether `bytes` contain an integer of at least 16 digits. Fractions and quoted digits do not count.
 *
 * For speed, the search tests only every 16th byte. Any 16 consecutive digits include one of these bytes.
 */
function hasLongDigits(bytes: Uint8Array): boolean {
  for (let at = LONG_DIGITS - 1; at < bytes.length; at += LONG_DIGITS) {
    if (!isDigit(bytes[at])) continue;
    let from = at;
    let to = at + 1;
    while (from > 0 && isDigit(bytes[from - 1])) from--;
    while (to < bytes.length && isDigit(bytes[to])) to++;
    if (to - from >= LONG_DIGITS && bytes[from - 1] !== POINT && bytes[from - 1] !== QUOTE) return true;
    at = to - 1;
  }
  return false;
}

function hasRoundedInteger(json: string): boolean {
  const tokens = json.match(STRING_OR_NUMBER) ?? [];
  return tokens.some((token) => /^-?\d{16,}$/.test(token) && String(Number(token)) !== token);
}
