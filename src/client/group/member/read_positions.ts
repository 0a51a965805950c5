/** The position, the processed offset and the committed offset of each partition of a member. */

import type { FetchedRecords } from "../../consumer/fetched.ts";
import type { TopicPartition } from "../../leaders.ts";
import type { CommittedOffset, OffsetToCommit } from "../group_offsets.ts";
import { keyOf } from "../topic_partitions.ts";

interface Progress extends TopicPartition {
  /** The offset of the next record to return. */
  position: number;
  /** All records below this offset have been processed. */
  processed: number;
  /** The committed offset; -1 for none. */
  committed: number;
  /** The leader epoch of the last record before the position; -1 when not known. */
  leaderEpoch: number;
}

export class ReadPositions {
  readonly #partitions = new Map<string, Progress>();

  /** Adds a partition that is read from its committed offset, or from `offset` if nothing is committed. */
  start({ topic, partition }: TopicPartition, offset: number, committed?: CommittedOffset): void {
    this.#partitions.set(keyOf({ topic, partition }), {
      topic,
      partition,
      position: offset,
      processed: offset,
      committed: committed === undefined ? -1 : offset,
      leaderEpoch: committed?.leaderEpoch ?? -1,
    });
  }

  stop(place: TopicPartition): void {
    this.#partitions.delete(keyOf(place));
  }

  /** The offset of the next record to return; undefined for a partition that the member does not own. */
  position(place: TopicPartition): number | undefined {
    return this.#partitions.get(keyOf(place))?.position;
  }

  /**
   * Returns the leader epoch of the last record before the {@link position}; undefined if the member does not own the
   * partition.
   */
  leaderEpoch(place: TopicPartition): number | undefined {
    return this.#partitions.get(keyOf(place))?.leaderEpoch;
  }

  /** Moves a partition's position to `offset`. All records below `offset` then count as processed. */
  seek(place: TopicPartition, offset: number): void {
    const progress = this.#partitions.get(keyOf(place));
    if (progress === undefined) return;
    progress.position = progress.processed = offset;
    progress.leaderEpoch = -1;
  }

  /**
   * Advances a partition's position past `fetched` and returns true. Returns false if the member does not own the
   * partition, or if the records do not start at the current position. The caller must then drop the records.
   */
  give(fetched: FetchedRecords): boolean {
    const progress = this.#partitions.get(keyOf(fetched));
    if (progress?.position !== fetched.fromOffset) return false;
    progress.position = fetched.nextOffset;
    progress.leaderEpoch = fetched.leaderEpoch;
    return true;
  }

  /** Marks a partition's records below `offset` as processed. */
  process(place: TopicPartition, offset: number): void {
    const progress = this.#partitions.get(keyOf(place));
    if (progress !== undefined && offset <= progress.position) progress.processed = offset;
  }

  /** The processed offsets that are not committed. */
  uncommitted(): OffsetToCommit[] {
    const found: OffsetToCommit[] = [];
    for (const { topic, partition, processed, committed, leaderEpoch } of this.#partitions.values()) {
      if (processed !== committed) found.push({ topic, partition, offset: processed, leaderEpoch });
    }
    return found;
  }

  /** Records that these offsets were committed. */
  onCommitted(offsets: readonly OffsetToCommit[]): void {
    for (const { topic, partition, offset } of offsets) {
      const progress = this.#partitions.get(keyOf({ topic, partition }));
      if (progress !== undefined) progress.committed = Number(offset);
    }
  }
}
