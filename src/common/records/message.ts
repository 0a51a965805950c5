/**
 * Reads messages in the old formats: magic 0 (written by Kafka up to 0.9) and magic 1 (Kafka 0.10). Kafka 4 still
 * serves them. The layout is:
 *
 *     offset int64, length int32, CRC32 int32, magic int8, attributes int8, timestamp int64 (magic 1 only),
 *     key and value (an int32 length each, -1 for null)
 *
 * A message holds one record. With compression, several messages are compressed together and stored as the value of one
 * outer message, called the wrapper. The wrapper has the offset of the last inner message.
 */

import { DecodeError } from "../core/errors.ts";
import { ByteReader } from "../core/bytes/bytes.ts";
import type { Long } from "../core/bytes/long.ts";
import { xxh32 } from "./compression/lz/xxh32.ts";

export const MESSAGE_CRC_AT = 12;
const MAGIC_AT = 16;
const ATTRIBUTES_AT = 17;
const TIMESTAMP_AT = 18;
const COMPRESSION_MASK = 0x07;
const LZ4 = 3;
/** The valid attribute bits, indexed by magic: the compression type, and in magic 1 also the timestamp type. */
const ATTRIBUTE_MASKS = [COMPRESSION_MASK, 0x0f];

/** Returns the position of the key length field within a message. */
function messageBodyAt(magic: number): number {
  return magic === 0 ? TIMESTAMP_AT : TIMESTAMP_AT + 8;
}

/** The smallest valid length of a message: key and value are null. */
export function minMessageLength(magic: number): number {
  return messageBodyAt(magic) + 8 - MESSAGE_CRC_AT;
}

/** Returns the attributes of the message at `at`, without the bits that its magic does not define. */
export function messageAttributes(bytes: Uint8Array, at: number): number {
  return bytes[at + ATTRIBUTES_AT]! & ATTRIBUTE_MASKS[bytes[at + MAGIC_AT]!]!;
}

/** Returns the timestamp of the message at `at` in Unix milliseconds, or -1 for magic 0, which has no timestamps. */
export function messageTimestamp(bytes: Uint8Array, at: number): Long {
  return bytes[at + MAGIC_AT] === 0 ? -1 : new ByteReader(bytes, at + TIMESTAMP_AT).readLong();
}

/**
 * Returns views of the key and the value of `message`. Throws {@link DecodeError} if they extend beyond the message.
 */
export function keyAndValue(
  message: Uint8Array,
): { readonly key: Uint8Array | null; readonly value: Uint8Array | null } {
  const reader = new ByteReader(message, messageBodyAt(message[MAGIC_AT]!));
  return { key: reader.readNullableBytes(), value: reader.readNullableBytes() };
}

/**
 * Returns the compressed inner messages of a wrapper message. Throws {@link DecodeError} if the wrapper's value is
 * null.
 */
export function wrappedMessages(wrapper: Uint8Array): Uint8Array {
  const { value } = keyAndValue(wrapper);
  if (value === null) {
    throw new DecodeError("cannot read messages: the compressed wrapper message has a null value");
  }
  const isLz4 = (wrapper[ATTRIBUTES_AT]! & COMPRESSION_MASK) === LZ4;
  return isLz4 && wrapper[MAGIC_AT] === 0 ? withLz4Checksum(value) : value;
}

/**
 * The position of the header in an LZ4 frame, after the magic number. The header checksum covers the bytes from this
 * position up to the checksum itself.
 */
const LZ4_HEADER_AT = 4;

/**
 * Returns a copy of an LZ4 frame with its header checksum corrected. Messages of magic 0 have a wrong checksum
 * (KAFKA-3160).
 */
function withLz4Checksum(frame: Uint8Array): Uint8Array {
  const copy = frame.slice();
  const hasContentSize = (copy[LZ4_HEADER_AT]! & 8) !== 0;
  const at = LZ4_HEADER_AT + 2 + (hasContentSize ? 8 : 0);
  if (at < copy.length) copy[at] = xxh32(copy, LZ4_HEADER_AT, at) >>> 8;
  return copy;
}
