/** Detects changes of a target assignment, and of the topics for which it was computed. */

import { type Long, toLong } from "../../../../common/core/bytes/long.ts";
import { isSameList } from "../../../../common/core/collections/lists.ts";
import type { TopicsImage } from "../../../../common/metadata/image.ts";
import type { Target } from "./member.ts";

export function sameAssignment<Key>(one: Target<Key>, other: Target<Key>): boolean {
  if (one.size !== other.size) return false;
  for (const [key, partitions] of one) {
    if (!isSameList(partitions, other.get(key) ?? [])) return false;
  }
  return true;
}

/**
 * A 64-bit FNV-1a hash that changes when a subscribed topic is created, is deleted, or gets more partitions.
 *
 * Kafka computes a different hash. The only effect is one extra assignment when a group moves between Kafka and Sluice.
 */
export function hashOf(names: ReadonlySet<string>, topics: TopicsImage): Long {
  let high = 0xcbf29ce4;
  let low = 0x84222325;
  let count = 0;
  for (const name of [...names].sort()) {
    const topic = topics.byName.get(name);
    if (topic === undefined) continue;
    count++;
    const text = `${name} ${topic.id} ${topic.partitions.length} `;
    for (let at = 0; at < text.length; at++) {
      low = (low ^ text.charCodeAt(at)) >>> 0;
      // Multiplies the 64-bit hash by the FNV prime 0x100000001b3. The hash is kept as two 32-bit numbers, `high` and
      // `low`.
      const product = low * 0x1b3;
      high = (Math.imul(high, 0x1b3) + (low << 8) + Math.floor(product / 0x100000000)) >>> 0;
      low = product >>> 0;
    }
  }
  return count === 0 ? 0 : toLong((BigInt(high) << 32n) | BigInt(low));
}
