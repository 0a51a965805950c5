/**
 * The follower's side of an incremental fetch session (KIP-227). A request lists only two kinds of partitions: those
 * whose current state the leader does not know yet, and those to remove from the session. So idle partitions cost
 * nothing.
 */

import { addTo } from "../../../common/core/collections/lists.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { INITIAL_EPOCH, SessionSequence } from "../../../common/protocol/fetch_session.ts";
import type { fetch } from "../../../common/protocol/messages/01_fetch.ts";
import type { Encodable } from "../../../common/protocol/schema.ts";
import type { FollowedPartition } from "./followed_partition.ts";

type FetchRequest = Encodable<typeof fetch["request"]>;
type RequestTopics = FetchRequest["topics"];
type ForgottenTopics = NonNullable<FetchRequest["forgottenTopicsData"]>;
type RequestPartition = RequestTopics[number]["partitions"][number];

/** The fields of a Fetch request that the fetch session determines. */
export interface SessionRequest {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  readonly topics: RequestTopics;
  readonly forgottenTopicsData: ForgottenTopics;
}

export class FetchRequests {
  readonly #maxBytes: number;
  readonly #sequence = new SessionSequence();
  /**
   * The partitions that are new or have changed since they were last sent to the leader. The next request includes
   * them.
   */
  readonly #changed = new Set<FollowedPartition>();
  /** The partitions to remove from the leader's session with the next request, keyed by {@link keyOf}. */
  readonly #forgotten = new Map<string, FollowedPartition>();

  /** `maxBytes` is the fetch size limit for each partition. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** True if any partition is new or has changed since it was last sent to the leader. */
  get hasNews(): boolean {
    return this.#changed.size > 0;
  }

  /** The id of the session on the leader; 0 until the leader has responded to its first request. */
  get sessionId(): number {
    return this.#sequence.id;
  }

  /** Includes a partition in the next request, because it is new or its log has changed. */
  onChanged(one: FollowedPartition): void {
    this.#changed.add(one);
  }

  /** Removes a partition from the fetch session, because it must not be fetched now. */
  onUnready(one: FollowedPartition): void {
    this.#changed.delete(one);
    if (one.sentOffset < 0) return;
    one.sentOffset = -1;
    this.#forgotten.set(keyOf(one), one);
  }

  /** Makes the next request start a new fetch session, with all partitions in `ready`. */
  restart(ready: Iterable<FollowedPartition>): void {
    this.#sequence.restart();
    this.#changed.clear();
    this.#forgotten.clear();
    for (const one of ready) {
      one.sentOffset = -1;
      this.#changed.add(one);
    }
  }

  /**
   * Handles the session id in the leader's response. An id of 0 means that the leader keeps no session, so every
   * request is a full fetch.
   */
  onResponse(sessionId: number, ready: () => Iterable<FollowedPartition>): void {
    this.#sequence.onResponse(sessionId);
    if (sessionId === 0) this.restart(ready());
  }

  /** Builds the session fields and partition lists of the next Fetch request. */
  next(): SessionRequest {
    const { sessionId, sessionEpoch } = this.#sequence.next();
    const topics = this.#takeChanged();
    const forgottenTopicsData = sessionEpoch === INITIAL_EPOCH ? [] : this.#takeForgotten();
    this.#forgotten.clear();
    return { sessionId, sessionEpoch, topics, forgottenTopicsData };
  }

  #takeChanged(): RequestTopics {
    const byTopic = new Map<Uuid, RequestPartition[]>();
    for (const one of this.#changed) {
      const { partition } = one;
      const { log } = partition;
      one.sentOffset = log.logEndOffset;
      // Removes the partition from the request's list of forgotten partitions. It can be on that list after a leader
      // epoch change, and a request must not both fetch and forget the same partition.
      if (this.#forgotten.size > 0) this.#forgotten.delete(keyOf(one));
      addTo(byTopic, partition.topicId, {
        partition: partition.index,
        currentLeaderEpoch: one.leaderEpoch,
        fetchOffset: log.logEndOffset,
        lastFetchedEpoch: one.lastFetchedEpoch,
        logStartOffset: log.logStartOffset,
        compactedTo: log.compaction.compactedTo > log.logEndOffset ? log.compaction.compactedTo : 0,
        isStale: log.integrity.stale !== null,
        isDiskBehind: one.isDiskBehind,
        partitionMaxBytes: one.isFull ? 1 : this.#maxBytes,
      });
    }
    this.#changed.clear();
    return [...byTopic].map(([topicId, partitions]) => ({ topic: "", topicId, partitions }));
  }

  #takeForgotten(): ForgottenTopics {
    if (this.#forgotten.size === 0) return [];
    const byTopic = Map.groupBy(this.#forgotten.values(), ({ partition }) => partition.topicId);
    return [...byTopic].map(([topicId, ofTopic]) => ({
      topic: "",
      topicId,
      partitions: ofTopic.map(({ partition }) => partition.index),
    }));
  }
}

function keyOf({ partition }: FollowedPartition): string {
  return `${partition.topicId}/${partition.index}`;
}
