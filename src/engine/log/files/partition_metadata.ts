/** `partition.metadata`, which binds a partition's directory to the id of its topic (KIP-516). */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { parseUuid } from "../../../common/core/bytes/uuid.ts";

/** Encodes the content of `partition.metadata`. */
export function encodePartitionMetadata(topicId: Uuid): Uint8Array {
  return encodeUtf8(`version: 0\ntopic_id: ${topicId}`);
}

/**
 * Parses the topic id from the content of `partition.metadata`. Throws {@link DecodeError} if the content is corrupt.
 */
export function decodePartitionMetadata(bytes: Uint8Array): Uuid {
  const text = new TextDecoder().decode(bytes);
  const match = /^version: 0\s*\ntopic_id: (\S+)\s*$/.exec(text);
  if (match === null) {
    throw new DecodeError(
      `cannot read partition.metadata "${text.slice(0, 80)}": expected version 0 and a topic id`,
    );
  }
  return parseUuid(match[1]!);
}

/**
 * Whether the id in `partition.metadata` names the topic `wanted`. The file has no checksum. But ids are random, so one
 * that differs in a single character is corrupt, and not the id of another topic.
 */
export function namesTopic(saved: Uuid, wanted: Uuid): boolean {
  return saved === wanted || [...wanted].filter((character, at) => character !== saved[at]).length === 1;
}

/** Whether both ids are known, and name different topics. */
export function areOtherTopics(a: Uuid | null, b: Uuid | null): boolean {
  return a !== null && b !== null && !namesTopic(a, b);
}
