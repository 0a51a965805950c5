/**
 * The position, the processed offset and the committed offset of each partition of a member.
 *
 * This is bookkeeping only; it sends no requests.
 */

import { assert } from "../../../common/core/assert.ts";
import type { FetchedRecords } from "../../consumer/fetched.ts";
import { UNKNOWN_OFFSET } from "../../consumer/reading.ts";
import type { TopicPartition } from "../../leaders.ts";
import type { OffsetToCommit } from "../group_offsets.ts";
import { keyOf } from "../topic_partitions.ts";

/** One partition, from its assignment until it is revoked or lost. If it is assigned again, it gets a new object. */
export interface Progress extends TopicPartition {
  /** Whether the member knows where to begin, from the committed offset or from a seek. */
  hasStart: boolean;
  /** The offset of the next record to return; {@link UNKNOWN_OFFSET} until it has been looked up. */
  position: number;
  /** All records below this offset have been processed. */
  processed: number;
  /** The committed offset; -1 for none. */
  committed: number;
  committedMetadata: string;
  /** The offset of the last attempt to commit. It may be stored even if the attempt has failed. */
  attempted: number | null;
  /** The id of the topic that `committed` belongs to; null before it is known. */
  committedTopicId: string | null;
  /** The leader epoch of the last record before the position; -1 when not known. */
  leaderEpoch: number;
  /** The offset after the last record that the caller has confirmed, until a commit covers it; otherwise null. */
  unsettled: number | null;
}

/** The offsets of one commit. */
export interface Commit {
  readonly offsets: readonly OffsetToCommit[];
  /** Records that the offsets were committed, except those of the partitions with the keys `refused`. */
  onCommitted(refused?: ReadonlySet<string>): void;
}

export class ReadPositions {
  readonly #partitions = new Map<string, Progress>();
  /** Partitions that were taken away while records of them were processed but not committed. */
  readonly #abandoned = new Map<string, Progress>();
  /** Returns the id of the topic that the offsets of a partition belong to. */
  readonly topicIdOf: (place: TopicPartition) => string;

  constructor(topicIdOf: (place: TopicPartition) => string) {
    this.topicIdOf = topicIdOf;
  }

  /** Adds a partition whose position is not known yet. */
  start({ topic, partition }: TopicPartition): Progress {
    const progress = {
      topic,
      partition,
      hasStart: false,
      position: UNKNOWN_OFFSET,
      processed: UNKNOWN_OFFSET,
      committed: -1,
      committedMetadata: "",
      attempted: null,
      committedTopicId: null,
      leaderEpoch: -1,
      unsettled: null,
    };
    this.#partitions.set(keyOf(progress), progress);
    return progress;
  }

  stop(place: TopicPartition): void {
    const key = keyOf(place);
    const progress = this.#partitions.get(key);
    this.#partitions.delete(key);
    if (progress !== undefined && progress.unsettled !== null) this.#abandoned.set(key, progress);
  }

  /** The progress of a partition; undefined if the member does not own it. */
  of(place: TopicPartition): Progress | undefined {
    return this.#partitions.get(keyOf(place));
  }

  /**
   * A partition that was taken away with records that are processed but not committed; undefined if there is none. A
   * transaction must then not commit the processed offsets, because the next owner repeats those records.
   */
  get abandoned(): TopicPartition | undefined {
    return [...this.#abandoned.values()].find(({ unsettled }) => unsettled !== null);
  }

  /** Moves a partition's position to `offset`. All records below `offset` then count as processed. */
  seek(place: TopicPartition, offset: number, leaderEpoch = -1): void {
    const progress = this.of(place)!;
    progress.hasStart = true;
    progress.position = progress.processed = offset;
    progress.leaderEpoch = leaderEpoch;
  }

  /** Advances a partition's position past `fetched`. */
  give(fetched: FetchedRecords): void {
    const progress = this.of(fetched);
    assert(progress?.position === fetched.fromOffset, "records begin at the position of an owned partition");
    progress.position = fetched.nextOffset;
    progress.leaderEpoch = fetched.leaderEpoch;
  }

  /**
   * Marks a partition's records below `offset` as processed. Ignored for a partition that is not owned, and for an
   * offset beyond its position.
   */
  process(place: TopicPartition, offset: number): void {
    const progress = this.of(place);
    if (progress === undefined || offset > progress.position) return;
    progress.processed = offset;
    if (!this.#isCommitted(progress, offset)) progress.unsettled = offset;
  }

  /** Prepares a commit of `chosen`, or else of the processed offsets that are not committed. */
  commitOf(chosen?: readonly OffsetToCommit[]): Commit {
    const wanted: readonly OffsetToCommit[] = chosen ?? [...this.#partitions.values()]
      .filter((one) => one.processed !== UNKNOWN_OFFSET && !this.#isCommitted(one, one.processed))
      .map(({ topic, partition, processed, leaderEpoch }) => ({
        topic,
        partition,
        offset: processed,
        leaderEpoch,
      }));
    const offsets = wanted.map((one) => ({ ...one, topicId: one.topicId ?? this.topicIdOf(one) }));
    // A response may come after a partition was revoked and assigned again. It must not touch the new progress.
    const owners = offsets.map((one) => this.of(one));
    for (const [index, progress] of owners.entries()) {
      if (progress !== undefined) progress.attempted = Number(offsets[index]!.offset);
    }
    const onCommitted = (refused?: ReadonlySet<string>) =>
      owners.forEach((progress, index) => {
        if (progress === undefined || refused?.has(keyOf(progress))) return;
        progress.committed = Number(offsets[index]!.offset);
        progress.committedMetadata = offsets[index]!.metadata ?? "";
        progress.committedTopicId = offsets[index]!.topicId;
        const isCovered = progress.committed >= Math.min(progress.unsettled ?? 0, progress.processed);
        if (isCovered) progress.unsettled = null;
      });
    return { offsets, onCommitted };
  }

  /** The offsets of the owned partitions, as they were last committed. Omits those with an open or failed attempt. */
  committedOffsets(): OffsetToCommit[] {
    return [...this.#partitions.values()].filter((one) =>
      one.committed >= 0 && this.#isCommitted(one, one.attempted ?? one.committed)
    )
      .map(({ topic, partition, committed, committedMetadata, position, leaderEpoch }) => ({
        topic,
        partition,
        offset: committed,
        leaderEpoch: position === committed ? leaderEpoch : -1,
        metadata: committedMetadata,
      }));
  }

  #isCommitted(progress: Progress, offset: number): boolean {
    return offset === progress.committed && progress.committedTopicId === this.topicIdOf(progress);
  }
}
