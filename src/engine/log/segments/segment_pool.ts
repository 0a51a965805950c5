/**
 * Limits the resources that segments hold: file descriptors, and the indexes of sealed segments. A segment reopens its
 * file and reloads its indexes on the next use. So a broker with ten thousand partitions does not need ten thousand
 * open files or loaded indexes.
 *
 * The limits are soft: pinned segments are never evicted.
 */

import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import { ReadBuffers } from "../read/read_buffers.ts";

/** The parts of a segment that the pool uses. */
export interface Poolable {
  /**
   * The reference bit of the clock (second-chance) eviction algorithm. Every use sets it, and the pool's sweep clears
   * it.
   */
  used: boolean;
  /** While positive, an operation is in progress and no file may be closed. */
  pins: number;
  /** Closes the segment's file. A sealed segment also removes its indexes from memory, unless they are in use. */
  giveUp(): void;
}

export interface SegmentPoolLimits {
  readonly maxOpenFiles: number;
  readonly maxIndexBytes: number;
}

export class SegmentPool {
  /** The buffer pool for reads of segment files. */
  readonly readBuffers = new ReadBuffers();
  /**
   * How many flushes may run at the same time. The same limit applies separately to reads. Each flush or read keeps a
   * file open, so too many of them would exceed the pool's maximum of open files.
   */
  readonly maxAtOnce: number;
  readonly flushes: LimitedRuns;
  readonly reads: LimitedRuns;
  readonly #limits: SegmentPoolLimits;
  /**
   * Maps each segment that has an open file or loaded indexes to the size of its indexes, in bytes. The map's order is
   * the order in which segments are considered for eviction.
   */
  readonly #holders = new Map<Poolable, number>();
  #indexBytes = 0;

  constructor(limits: SegmentPoolLimits) {
    this.#limits = limits;
    this.maxAtOnce = Math.ceil(limits.maxOpenFiles / 2);
    this.flushes = new LimitedRuns(this.maxAtOnce);
    this.reads = new LimitedRuns(this.maxAtOnce);
  }

  get openCount(): number {
    return this.#holders.size;
  }

  get indexBytes(): number {
    return this.#indexBytes;
  }

  /**
   * Records that `segment` has its file open or holds `indexBytes` of indexes. Evicts other segments if a limit is
   * exceeded.
   */
  hold(segment: Poolable, indexBytes: number): void {
    this.#indexBytes += indexBytes - (this.#holders.get(segment) ?? 0);
    this.#holders.set(segment, indexBytes);
    segment.used = true;
    this.#evictOverLimit(segment);
  }

  /** Forgets a segment that has released its resources. */
  drop(segment: Poolable): void {
    this.#indexBytes -= this.#holders.get(segment) ?? 0;
    this.#holders.delete(segment);
  }

  /**
   * Evicts up to an eighth of the segments, in eviction order, when the process runs out of file descriptors. Skips
   * pinned segments, and returns false if there are no others.
   */
  closeSome(): boolean {
    let left = Math.ceil(this.#holders.size / 8);
    const idle = [...this.#holders.keys()].filter(({ pins }) => pins === 0);
    for (const segment of idle) if (left-- > 0) segment.giveUp();
    return idle.length > 0;
  }

  #evictOverLimit(newcomer: Poolable): void {
    // Visits each segment at most twice. A recently used segment needs two visits: the first clears its `used` flag,
    // and the second evicts it.
    let looks = this.#holders.size * 2;
    for (const [segment, indexBytes] of this.#holders) {
      const full = this.#holders.size > this.#limits.maxOpenFiles ||
        this.#indexBytes > this.#limits.maxIndexBytes;
      if (!full || looks-- === 0) return;
      if (segment === newcomer || segment.used || segment.pins > 0) {
        segment.used = false;
        this.#holders.delete(segment);
        this.#holders.set(segment, indexBytes);
        continue;
      }
      segment.giveUp();
    }
  }
}
