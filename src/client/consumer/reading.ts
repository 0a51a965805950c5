/** The state of one partition that a fetcher reads: where it is, who leads it, and what was fetched. */

import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { Deque } from "../../common/core/collections/deque.ts";
import type { Retries } from "../../common/platform/time/retries.ts";
import type { TopicMetadata } from "../cluster.ts";
import type { TopicPartition } from "../leaders.ts";
import type { FetchPlace } from "./fetch_request.ts";
import { FetchedRecords } from "./fetched.ts";
import type { Position } from "./positions.ts";

/** The offset of a partition whose position has not been looked up yet. */
export const UNKNOWN_OFFSET = -1;

/** A jump of the offset. It is reported after the records that were fetched before it. */
export interface Reset {
  readonly from: number;
  readonly to: number;
  /** The id of the topic that has the offset `to`. */
  readonly topicId: string;
}

export class Reading implements FetchPlace {
  readonly topic: string;
  readonly partition: number;
  readonly retries: Retries;
  topicId: string = ZERO_UUID;
  /**
   * The id of the topic that the caller's offsets belong to. After a topic was created again, it is the old id until
   * the caller has taken the {@link Reset}.
   */
  takenTopicId: string = ZERO_UUID;
  /** The offset of the next fetch. */
  offset = UNKNOWN_OFFSET;
  /** The position that the leader must turn into an offset before the next fetch, or null. */
  wanted: Position | null = null;
  /** The broker to read from: the leader, or the follower that the leader has named (KIP-392). */
  leaderId = -1;
  isAtFollower = false;
  leaderEpoch = -1;
  /** Whether the leader must be looked up. */
  isStale = true;
  /**
   * The epoch of the last fetched batch, as sent in Fetch requests. A new leader uses it to detect that its log
   * diverges from the fetched records. Cleared after that leader has responded.
   */
  lastFetchedEpoch = -1;
  /** The epoch of the last fetched batch. */
  fetchedEpoch = -1;
  /** The last stable offset in the last response that listed the partition; -1 if it is unknown. */
  lastStableOffset = -1;
  /** When a pending partition was last fetched, on the monotonic clock. */
  askedMs = -Infinity;
  /** Since when every attempt has failed, on the monotonic clock; null after a success. */
  failingSinceMs: number | null = null;
  /** Since when the leader has returned errors that are not retriable; null if it does not. */
  refusedSinceMs: number | null = null;
  /** The results that the caller has not taken yet, and their size in bytes. */
  readonly results = new Deque<FetchedRecords | Reset>();
  bufferedBytes = 0;

  constructor({ topic, partition }: TopicPartition, retries: Retries) {
    this.topic = topic;
    this.partition = partition;
    this.retries = retries;
  }

  /** Takes over the leader from the metadata. A topic that was created again is read from its start. */
  follow(topic: TopicMetadata | undefined): void {
    const found = topic?.partitions[this.partition];
    this.isAtFollower &&= topic?.topicId === this.topicId && found?.leaderEpoch === this.leaderEpoch &&
      found.isr.includes(this.leaderId);
    if (!this.isAtFollower) this.leaderId = found?.leaderId ?? -1;
    this.isStale = this.leaderId < 0;
    if (topic === undefined || found === undefined) return;
    if (this.topicId !== ZERO_UUID && this.topicId !== topic.topicId) this.wanted = { at: "start" };
    this.topicId = topic.topicId;
    if (this.takenTopicId === ZERO_UUID) this.takenTopicId = topic.topicId;
    this.leaderEpoch = found.leaderEpoch;
    this.lastFetchedEpoch = this.fetchedEpoch;
  }

  /** Starts a back-off, and marks the leader as unknown, so that the fetcher looks it up. */
  loseLeader(): void {
    this.retries.postpone();
    this.leaderId = -1;
    this.isAtFollower = false;
    this.isStale = true;
  }

  onSuccess(): void {
    this.retries.reset();
    this.failingSinceMs = this.refusedSinceMs = null;
  }

  /**
   * Drops the buffered records back to the last {@link Reset}, and moves `offset` back, so that they are fetched again.
   * Returns their size in bytes. Used when the partition is paused.
   */
  rewind(): number {
    const before = this.bufferedBytes;
    for (let last = this.results.last(); last instanceof FetchedRecords; last = this.results.last()) {
      this.results.takeLast();
      this.bufferedBytes -= last.sizeBytes;
      this.offset = last.fromOffset;
    }
    return before - this.bufferedBytes;
  }
}
