/**
 * Reads which topics a member of the "consumer" protocol type subscribes to. Every version of
 * ConsumerProtocolSubscription begins like version 0 (an int16 version, then the topics), so only that part is read.
 * The bytes belong to the client, so unreadable bytes are not an error.
 */

import { ByteReader } from "../../../core/bytes/bytes.ts";
import { DecodeError } from "../../../core/errors.ts";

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
