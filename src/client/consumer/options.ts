/** The options of a fetcher. */

import type { TopicPartition } from "../leaders.ts";
import type { Isolation } from "../offsets.ts";
import type { Position } from "./positions.ts";

export interface FetcherOptions {
  readonly isolation: Isolation;
  /** The rack from whose replicas to read (KIP-392). A fetcher takes it from its client. */
  readonly rackId?: string | undefined;
  /** How long a broker may wait for new records, in milliseconds. */
  readonly maxWaitMs: number;
  /** The maximum number of bytes in one response, unless a single batch is larger. */
  readonly maxBytes: number;
  /** The maximum number of bytes for one partition in a response. */
  readonly partitionMaxBytes: number;
  /** How many bytes of records may be buffered before the next fetch. */
  readonly maxBufferedBytes: number;
  /** The first back-off after an error, in milliseconds. */
  readonly retryBackoffMs: number;
  /** How long all brokers may be unreachable before reading fails, in milliseconds. */
  readonly outageTimeoutMs: number;
  /** Where reading continues when an offset is out of range. */
  readonly resetTo: Position;
  /**
   * Decides what happens when a topic is deleted, or may no longer be read. If it returns true, the consumer waits for
   * the topic to come back. If it returns false, reading fails with an error.
   */
  readonly mayVanish?: (topic: string) => boolean;
  /**
   * Called when reading jumps to `to`, because the offset was out of range, the leader's log has diverged, or the topic
   * was created again. The call comes after all earlier records have been returned.
   */
  readonly onReset?: (place: TopicPartition, from: number, to: number, isNewTopic: boolean) => void;
  /**
   * Called when the batch at `offset` is corrupt. That partition is retried, and the others continue. Without this
   * callback, a corrupt batch ends all reading with an error.
   */
  readonly onCorrupt?: (place: TopicPartition, offset: number, error: Error) => void;
  /** Called when the position at which a partition was added has been turned into an offset. */
  readonly onLocated?: (place: TopicPartition, offset: number) => void;
  /** Called when a leader has responded, or records are taken. */
  readonly onResponse?: () => void;
  /** Called when `poll` may have something to return or throw. */
  readonly onNews?: () => void;
}

export const defaultFetcherOptions: FetcherOptions = {
  isolation: "read_uncommitted",
  maxWaitMs: 500,
  maxBytes: 16_777_216,
  partitionMaxBytes: 2_097_152,
  maxBufferedBytes: 33_554_432,
  retryBackoffMs: 50,
  outageTimeoutMs: 60_000,
  resetTo: { at: "start" },
};
