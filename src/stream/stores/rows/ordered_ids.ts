/** Parts of the ids of rows, written so that ids sort by them. */

/** The length of a number in an id. */
export const NUMBER_LENGTH = 7;
/** The length of the prefix that {@link prefixOf} adds. */
export const PREFIX_LENGTH = 4;
/** Sorts after all numbers. */
export const AFTER_NUMBERS = "\xff";

const WORD = 2 ** 32;

/** Encodes an integer from 0 to 2^53; other numbers are replaced by the nearest such integer. */
export function idOfNumber(number: number): string {
  const bounded = Math.min(Math.max(0, number), Number.MAX_SAFE_INTEGER);
  const [high, low] = [Math.floor(bounded / WORD), bounded % WORD];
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

/** The id of a key, prefixed with its length, so that no other key's rows begin with the result. */
export function prefixOf(keyId: string): string {
  const { length } = keyId;
  return String.fromCharCode(length >>> 24, length >>> 16 & 255, length >>> 8 & 255, length & 255) + keyId;
}
