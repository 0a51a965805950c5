/** The interface through which `client.consume` reads: `GroupConsumer` with a group, or `TopicsReader` without one. */

import type { TopicPartition } from "../leaders.ts";
import type { FetchedRecords } from "./fetched.ts";
import type { Position } from "./positions.ts";

export interface RecordSource {
  /** Waits for the next records, which confirms the previous ones as processed. Resolves with null after `close`. */
  next(): Promise<FetchedRecords | null>;
  /**
   * The last result of {@link next}. Null after it is confirmed or put back, or after a seek or revocation of its
   * partition.
   */
  readonly given: FetchedRecords | null;
  /** Takes back those of the last records that begin at `offset`. They come again after other partitions' records. */
  putBack(offset: number): void;
  /** Changes the topics. Those that are new are read from their start, or from the group's committed offsets. */
  subscribe(topics: readonly string[]): void;
  /** Stops returning the records of an assigned partition until {@link resume}, or until it is revoked. */
  pause(place: TopicPartition): void;
  resume(place: TopicPartition): void;
  /** Continues an assigned partition at another offset. */
  seek(place: TopicPartition, to: number | Position): void;
  close(): Promise<void>;
  /** Closes at once, without a commit or a call of the listener, because the cluster is gone. */
  abandon(): void;
}
