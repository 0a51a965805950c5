/** Encodes numbers and keys as parts of row ids. Sorting the ids as strings then puts the rows in the desired order. */

import type { Rows } from "./rows.ts";

/** The number of characters that an encoded number takes in a row id. */
export const NUMBER_LENGTH = 7;
/** The length of the prefix that {@link prefixOf} adds. */
export const PREFIX_LENGTH = 4;
/** A character that sorts after every encoded number, for the upper bound of a range scan. */
export const AFTER_NUMBERS = "\xff";

const WORD = 2 ** 32;

/**
 * Encodes an integer from 0 to 2^53 as a string that sorts in numeric order. Numbers outside this range are clamped.
 */
export function idOfNumber(number: number): string {
  const bounded = Math.min(Math.max(0, number), Number.MAX_SAFE_INTEGER);
  const high = Math.floor(bounded / WORD);
  const low = bounded % WORD;
  return String.fromCharCode(
    high >>> 16,
    high >>> 8 & 255,
    high & 255,
    low >>> 24,
    low >>> 16 & 255,
    low >>> 8 & 255,
    low & 255,
  );
}

export function numberIn(id: string, at: number): number {
  let number = 0;
  for (let index = at; index < at + NUMBER_LENGTH; index++) number = number * 256 + id.charCodeAt(index);
  return number;
}

/**
 * Returns the id prefix of all rows of a key: the key's length, then the key's id. Without the length, the prefix of
 * the key "a" would also match the rows of the key "ab".
 */
export function prefixOf(keyId: string): string {
  const { length } = keyId;
  return String.fromCharCode(length >>> 24, length >>> 16 & 255, length >>> 8 & 255, length & 255) + keyId;
}

/** Yields the id of each key that begins with `begin`, once. The id of each row is a {@link prefixOf}, then numbers. */
export function* keyIdsIn(rows: Pick<Rows, "range">, begin: string): Generator<string> {
  for (let first = "";;) {
    const [row] = rows.range(first, null);
    if (row === undefined) return;
    const head = row[0].slice(0, PREFIX_LENGTH);
    const length = [...head].reduce((all, one) => all * 256 + one.charCodeAt(0), 0);
    const keyId = row[0].slice(PREFIX_LENGTH, PREFIX_LENGTH + length);
    if (keyId.startsWith(begin)) {
      yield keyId;
      first = head + keyId + AFTER_NUMBERS;
    } else first = keyId < begin ? head + begin : prefixOf("\0".repeat(length + 1));
  }
}
