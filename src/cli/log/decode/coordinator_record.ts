/** The format of all coordinators' records: a key with the record type, and a versioned value. */

import { ByteReader } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { codecOf } from "../../../common/protocol/codec.ts";
import type { Message } from "../../../common/protocol/schema.ts";
import { inRange } from "../../../common/protocol/versions.ts";

export interface Decoded {
  /** Kafka's name for this kind of record. */
  readonly type: string;
  /**
   * The version of the value. In the metadata log, this is the version of the whole record. Undefined for a tombstone.
   */
  readonly version?: number;
  readonly key?: unknown;
  /** Null for a tombstone. */
  readonly value?: unknown;
}

/** The message schemas of one record type: one for its key and one for its value. */
export type KeyAndValue = readonly [key: Message, value: Message];

/**
 * Decodes a coordinator's record. The key starts with an int16 type, which selects an entry of `kinds`. The value
 * starts with an int16 version. Throws {@link DecodeError}.
 */
export function decodeCoordinatorRecord(
  kinds: Readonly<Record<number, KeyAndValue>>,
  key: Uint8Array | null,
  value: Uint8Array | null,
): Decoded {
  if (key === null) throw new DecodeError("the key of the record is null");
  const reader = new ByteReader(key);
  const number = reader.readInt16();
  const kind = kinds[number];
  if (kind === undefined) throw new DecodeError(`unknown key type ${number}`);
  const [keyMessage, valueMessage] = kind;
  const type = keyMessage.name.replace(/Key$/, "");
  // Decodes the key, which has only one version. The int16 before the key is the record type, not a version.
  const decodedKey = codecOf(keyMessage, keyMessage.versions.min).decode(reader);
  checkEnd(reader, keyMessage.name);
  if (value === null) return { type, key: decodedKey, value: null };
  const { version, data } = decodeVersioned(valueMessage, value);
  return { type, version, key: decodedKey, value: data };
}

/** Reads an int16 version and then a message of that version. Throws {@link DecodeError}. */
export function decodeVersioned(
  message: Message,
  bytes: Uint8Array,
): { readonly version: number; readonly data: Record<string, unknown> } {
  const reader = new ByteReader(bytes);
  const version = reader.readInt16();
  if (!inRange(version, message.versions)) {
    throw new DecodeError(`unknown ${message.name} version ${version}`);
  }
  const data = codecOf(message, version).decode(reader) as Record<string, unknown>;
  checkEnd(reader, message.name);
  return { version, data };
}

function checkEnd(reader: ByteReader, name: string): void {
  if (reader.remaining > 0) {
    throw new DecodeError(`${name} has ${reader.remaining} unexpected trailing bytes`);
  }
}
