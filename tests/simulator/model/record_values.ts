/**
 * The values of records in a simulation: each is unique, says who sent it, and shows when a byte of it is wrong. Some
 * records have none (tombstones): their names are in a header.
 */

import { decodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import type { Prng } from "../prng.ts";

/** A value: the producer's name, an increasing number, and padding derived from both. */
export function makeValue(producer: string, number: number, prng: Prng): string {
  const length = prng.chance(0.02) ? prng.below(20_000) : prng.below(300);
  return `${producer}/${number}/${length}|${padding(number, length)}`;
}

const BAR = "|".charCodeAt(0);

/** The name of a value: the value without its padding. */
export function nameOfValue(value: string): string {
  return value.slice(0, value.indexOf("|"));
}

/** The name of a value that was read; null when the value is corrupt. */
export function nameOfBytes(bytes: Uint8Array): string | null {
  const end = bytes.indexOf(BAR);
  if (end < 0) return null;
  const name = decodeUtf8(bytes, 0, end);
  const [, number, length] = name.split("/");
  if (number === undefined || length === undefined || bytes.length - end - 1 !== Number(length)) return null;
  const letter = 97 + Number(number) % 26;
  for (let at = end + 1; at < bytes.length; at++) if (bytes[at] !== letter) return null;
  return name;
}

/** Whether the record with this name is sent without a value, so that compaction finally removes its key. */
export function isTombstone(name: string): boolean {
  return Number(name.split("/")[1]) % 8 === 5;
}

/**
 * The key of the record with this name. There are three kinds:
 * - a few keys that are written all the time, so that compaction has work to do
 * - short-lived keys, so that there are last records that compaction must keep
 * - keys that are written once and deleted later, so that a missed tombstone shows for good
 */
export function keyOfName(name: string): string {
  const [producer, digits] = name.split("/");
  const number = Number(digits);
  if (number % 16 === 9) return `deleted-${producer}-${number + 28}`;
  if (number % 16 === 5) return `deleted-${producer}-${number}`;
  return number % 6 === 1 ? `passing-${Math.floor(number / 30)}` : `key-${number % 13}`;
}

function padding(number: number, length: number): string {
  return String.fromCharCode(97 + number % 26).repeat(length);
}
