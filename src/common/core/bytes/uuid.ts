/** Kafka's 128-bit ids: 16 bytes on the wire, base64url without padding in text. */

import { DecodeError } from "../errors.ts";
import type { Uuid } from "../ids.ts";

const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
const valueOf = new Int8Array(128).fill(-1);
for (let index = 0; index < alphabet.length; index++) valueOf[alphabet.charCodeAt(index)] = index;

/** The all-zero id, which means "none". */
export const ZERO_UUID = "AAAAAAAAAAAAAAAAAAAAAA" as Uuid;
/** The fixed, reserved topic id of `__cluster_metadata` (KIP-516). */
export const METADATA_TOPIC_ID = "AAAAAAAAAAAAAAAAAAAAAQ" as Uuid;

const RECENT_COUNT = 4096;
/** A cache of recently read ids and their bytes. Every request repeats the ids of the same topics. */
const recent: Uuid[] = new Array(RECENT_COUNT).fill(ZERO_UUID);
const recentBytes = new Uint8Array(RECENT_COUNT * 16);

/** Reads 16 bytes at `at` as an id. */
export function uuidFromBytes(bytes: Uint8Array, at = 0): Uuid {
  // Ids are random, so their last bits are a good enough hash.
  const place = ((bytes[at + 14] ?? 0) << 8 | (bytes[at + 15] ?? 0)) & (RECENT_COUNT - 1);
  let index = 0;
  while (index < 16 && recentBytes[place * 16 + index] === (bytes[at + index] ?? 0)) index++;
  if (index === 16) return recent[place]!;
  for (index = 0; index < 16; index++) recentBytes[place * 16 + index] = bytes[at + index] ?? 0;
  return recent[place] = toText(bytes, at);
}

function toText(bytes: Uint8Array, at: number): Uuid {
  let text = "";
  let accumulator = 0;
  let bits = 0;
  for (let index = 0; index < 16; index++) {
    accumulator = (accumulator << 8) | (bytes[at + index] ?? 0);
    bits += 8;
    while (bits >= 6) {
      bits -= 6;
      text += alphabet[(accumulator >> bits) & 63];
    }
    accumulator &= (1 << bits) - 1;
  }
  return (text + alphabet[(accumulator << (6 - bits)) & 63]) as Uuid;
}

/** Writes `uuid` as 16 bytes at `at`. */
export function writeUuid(uuid: string, target: Uint8Array, at = 0): void {
  let accumulator = 0;
  let bits = 0;
  let position = at;
  for (let index = 0; index < 22; index++) {
    accumulator = (accumulator << 6) | (valueOf[uuid.charCodeAt(index)] ?? 0);
    bits += 6;
    if (bits >= 8) {
      bits -= 8;
      target[position++] = (accumulator >> bits) & 255;
      accumulator &= (1 << bits) - 1;
    }
  }
}

/** Marks 16 random bytes, in place, as a random UUID (RFC 9562, version 4). */
function asVersion4(bytes: Uint8Array): Uint8Array {
  bytes[6] = ((bytes[6] ?? 0) & 0x0f) | 0x40;
  bytes[8] = ((bytes[8] ?? 0) & 0x3f) | 0x80;
  return bytes;
}

/** The 36-character form of a UUID's 16 bytes, as Java prints it. */
export function javaUuid(bytes: Uint8Array): string {
  return bytes.toHex().replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

/** A random UUID in Java's 36-character form, as Kafka uses it in member ids. */
export function javaUuidFromRandom(randomBytes: (length: number) => Uint8Array): string {
  return javaUuid(asVersion4(randomBytes(16)));
}

/** Makes an id from 16 random bytes; never one of Kafka's reserved ids and never one that starts with "-". */
export function uuidFromRandom(randomBytes: (length: number) => Uint8Array): Uuid {
  while (true) {
    const uuid = uuidFromBytes(asVersion4(randomBytes(16)));
    if (!uuid.startsWith("-")) return uuid;
  }
}

/** Parses the text form; throws {@link DecodeError} when it is invalid. */
export function parseUuid(text: string): Uuid {
  if (!/^[A-Za-z0-9_-]{22}$/.test(text)) {
    throw new DecodeError(`invalid uuid "${text}": expected 22 characters of base64url`);
  }
  // Normalizes the id. The last character has four unused bits, so one id can have several spellings. All of them must
  // compare as equal.
  const bytes = new Uint8Array(16);
  writeUuid(text, bytes);
  return uuidFromBytes(bytes);
}

/** Returns a UUID as 32 hexadecimal digits, for the name of a file on a file system that ignores case. */
export function hexOfUuid(uuid: string): string {
  const bytes = new Uint8Array(16);
  writeUuid(uuid, bytes);
  return bytes.toHex();
}
