/**
 * Notices a key that is in several partitions of a global table's topic. A start merges the partitions by time, but a
 * running instance takes their rows as they arrive.
 */

import type { TopicPartition } from "../../../client/leaders.ts";
import { idOfBytes } from "../../stores/rows/key_codec.ts";

/** Of how many keys of a topic the partition is remembered. */
const MAX_KEYS = 10_000;

export class GlobalKeys {
  /** By topic: the partitions of recent keys; null once a key has been found in two. */
  readonly #topics = new Map<string, Map<string, number> | null>();

  /** Returns true for the first key of a topic that was in another partition before. */
  isSplit({ topic, partition }: TopicPartition, key: Uint8Array): boolean {
    let partitions = this.#topics.get(topic);
    if (partitions === null) return false;
    if (partitions === undefined || partitions.size === MAX_KEYS) {
      this.#topics.set(topic, partitions = new Map());
    }
    const id = idOfBytes(key);
    const isSplit = (partitions.get(id) ?? partition) !== partition;
    if (isSplit) this.#topics.set(topic, null);
    else partitions.set(id, partition);
    return isSplit;
  }
}
