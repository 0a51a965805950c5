/**
 * Reads the topics that a member subscribes to, for the protocol type "consumer". Every version of
 * ConsumerProtocolSubscription begins like version 0: an int16 version, then the topics. So only that part is read. The
 * client is free to choose these bytes, so unreadable bytes are not an error.
 */

import { ByteReader } from "../../../../common/core/bytes/bytes.ts";
import { isSameList } from "../../../../common/core/collections/lists.ts";
import { DecodeError } from "../../../../common/core/errors.ts";

/** Returns the topics in a member's metadata, or null if the bytes are not a valid subscription. */
export function subscribedTopicsOf(metadata: Uint8Array): string[] | null {
  try {
    const reader = new ByteReader(metadata);
    if (reader.readInt16() < 0) return null;
    const count = reader.readArrayLength(2);
    if (count < 0) return null;
    const topics: string[] = [];
    for (let index = 0; index < count; index++) topics.push(reader.readString());
    return topics;
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

/** Whether `metadata` begins with the same topics as the valid subscription `known`. It decodes no names. */
export function hasSameTopics(metadata: Uint8Array, known: Uint8Array): boolean {
  const view = new DataView(known.buffer, known.byteOffset, known.byteLength);
  let end = 6;
  for (let count = view.getInt32(2); count > 0; count--) end += 2 + view.getInt16(end);
  return isSameList(metadata.subarray(0, end), known.subarray(0, end));
}
