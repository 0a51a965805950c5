/**
 * Tracks when a group last subscribed to each topic in which it has offsets.
 *
 * Every change of a subscription writes the group's record. The time of that record is the last use of all topics,
 * except for those that it lists as unused since an earlier time. A missing entry therefore only delays an expiry, as
 * with the records of Kafka and of earlier releases, which have no such list.
 */

import type { GroupMetadataValue } from "../../../../common/protocol/records/groups/offsets.ts";

type UnusedTopics = GroupMetadataValue["unusedTopics"];

/** An upper bound for the bytes of an entry besides the topic name, which is ASCII. */
const ENTRY_BYTES = 16;

export class TopicUse {
  /** The wall-clock time of the group's last change; -1 if its record has none. */
  readonly changedMs: number;
  readonly #unusedSinceMs: ReadonlyMap<string, number>;

  constructor(changedMs: number, unused: UnusedTopics = []) {
    this.changedMs = changedMs;
    this.#unusedSinceMs = new Map(unused.map(({ topic, sinceMs }) => [topic, sinceMs]));
  }

  /** The last use of a topic that no member subscribes to now. */
  lastUseMs(topic: string): number {
    return this.#unusedSinceMs.get(topic) ?? this.changedMs;
  }

  /** The entries of those `topics` that are not subscribed. By default, the topics that already have an entry. */
  unused(
    isSubscribed: (topic: string) => boolean,
    topics: Iterable<string> = this.#unusedSinceMs.keys(),
  ): UnusedTopics {
    return [...topics].filter((topic) => !isSubscribed(topic))
      .map((topic) => ({ topic, sinceMs: this.lastUseMs(topic) }));
  }
}

/** The oldest entries that fit into `freeBytes`. The others get their place once these offsets have expired. */
export function entriesWithin(unused: UnusedTopics, freeBytes: number): UnusedTopics {
  return unused.toSorted((a, b) => a.sinceMs - b.sinceMs)
    .filter(({ topic }) => (freeBytes -= topic.length + ENTRY_BYTES) >= 0);
}
