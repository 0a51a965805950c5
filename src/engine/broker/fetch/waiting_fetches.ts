/**
 * The fetches that wait at one partition (Kafka's fetch purgatory), grouped by isolation level. Also counts the new
 * bytes that are readable at each level.
 */

import type { PartitionLog } from "../../log/partition_log.ts";
import { FetchPlace } from "./watch.ts";

export class WaitingFetches {
  /** Consumers that wait for the high watermark to move. */
  readonly readers = new FetchPlace();
  /** The read_committed consumers, which wait for the last stable offset to move. */
  readonly committedReaders = new FetchPlace();
  /** The consumers that wait for a read from remote storage, because their records are not in the local log. */
  readonly storedReaders = new FetchPlace();
  /** Followers that wait for the log to grow. */
  readonly replicas = new FetchPlace();
  /** Called whenever a consumer may have something new to read or to learn. Share groups listen here. */
  readonly listeners = new Set<() => void>();
  /**
   * The number of appended bytes that consumers cannot read yet, because they are above the high watermark. This is an
   * estimate.
   */
  #unreadableBytes = 0;
  /** The approximate number of bytes that are below the high watermark but are still hidden by open transactions. */
  #unstableBytes = 0;

  get size(): number {
    const { readers, committedReaders, storedReaders, replicas } = this;
    return readers.size + committedReaders.size + storedReaders.size + replicas.size;
  }

  /** The log has grown. Call this before the append moves the high watermark. */
  onAppended(bytes: number): void {
    this.#unreadableBytes += bytes;
  }

  /**
   * Called when this replica becomes the leader. The size of the records above the high watermark is unknown at that
   * point, so the size of the whole log is used as an upper bound.
   */
  onLeader(log: PartitionLog): void {
    if (log.highWatermark < log.logEndOffset) this.#unreadableBytes = log.sizeBytes;
    // A repair may have added records, and the sessions of followers skip a partition until they hear of it.
    this.replicas.finish();
  }

  /**
   * Notifies the waiting consumers that the high watermark has advanced. `before` is the old high watermark, and
   * `stableBefore` the old last stable offset.
   */
  onHighWatermark(log: PartitionLog, before: number, stableBefore: number): void {
    const { highWatermark, logEndOffset } = log;
    let bytes = this.#unreadableBytes;
    // Estimates the bytes from the fraction of offsets that became readable. This is close enough, and needs no batch
    // lookup.
    if (highWatermark < logEndOffset) {
      bytes = Math.ceil(bytes * (highWatermark - before) / (logEndOffset - before));
    }
    this.#unreadableBytes -= bytes;
    this.readers.onReadable(bytes);
    this.#tellListeners();
    this.#unstableBytes += bytes;
    const { lastStableOffset } = log;
    if (lastStableOffset <= stableBefore) return this.committedReaders.onMoved();
    const share = (lastStableOffset - stableBefore) / (highWatermark - stableBefore);
    const stableBytes = Math.ceil(this.#unstableBytes * share);
    this.#unstableBytes -= stableBytes;
    this.committedReaders.onReadable(stableBytes);
  }

  /**
   * Notifies the waiting consumers that the log was truncated, has a new start offset or went offline. They keep
   * waiting, and their next response shows the change.
   */
  onLogChanged(): void {
    this.readers.onMoved();
    this.committedReaders.onMoved();
  }

  /** Wakes the consumers that wait for remote storage, because records have arrived or the read has failed. */
  onStored(): void {
    this.storedReaders.finish();
    this.#tellListeners();
  }

  /** Ends all waits. */
  finish(): void {
    this.readers.finish();
    this.committedReaders.finish();
    this.storedReaders.finish();
    this.replicas.finish();
    this.#tellListeners();
  }

  #tellListeners(): void {
    if (this.listeners.size === 0) return;
    for (const listener of this.listeners) listener();
  }
}
