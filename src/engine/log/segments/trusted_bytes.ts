/**
 * Tracks which bytes of a segment's file may be served from the page cache without verification: those that this
 * process has written or verified, until they may have come back from the disk. Verifying every read would rule out
 * sendfile, and take about four times the CPU time.
 */

import { DiskError } from "../../../common/platform/disk.ts";
import type { Clock } from "../../../common/platform/platform.ts";

/** No byte is trusted for longer, because another program may have loaded an evicted page from the disk again. */
const TRUST_MS = 10 * 60_000;
/** How often a file that is being read is checked for expiry, and for a modification by another process. */
const REVIEW_INTERVAL_MS = 1000;
/** The tolerance when a file's modification time is compared with the clock, because the two differ in precision. */
const CLOCK_SLACK_MS = 10;

interface SegmentFile {
  /** The modification time in Unix milliseconds. Throws DiskError. */
  modifiedMs(): number;
}

export class TrustedBytes {
  readonly #file: SegmentFile;
  readonly #clock: Clock;
  /** This process has written all bytes from this position to the end of the file. */
  #writtenFrom = Infinity;
  /** The batches between these two positions have been read and verified. */
  #verifiedFrom = 0;
  #verifiedTo = 0;
  /** When the oldest trusted byte was written or verified; 0 if there is none. All times are Unix milliseconds. */
  #oldestMs = 0;
  #lastWriteMs = 0;
  #reviewedMs = 0;

  constructor(file: SegmentFile, clock: Clock) {
    this.#file = file;
    this.#clock = clock;
  }

  /** Whether the bytes between these file positions need no verification. */
  covers(from: number, to: number): boolean {
    this.#review();
    if (from >= this.#writtenFrom) return true;
    return from >= this.#verifiedFrom && Math.min(to, this.#writtenFrom) <= this.#verifiedTo;
  }

  onAppended(position: number): void {
    if (position < this.#writtenFrom) this.#writtenFrom = position;
    this.#lastWriteMs = this.#clock.wallMs();
    this.#oldestMs ||= this.#lastWriteMs;
  }

  onVerified(from: number, to: number): void {
    this.#oldestMs ||= this.#clock.wallMs();
    const isApart = from > this.#verifiedTo || to < this.#verifiedFrom;
    this.#verifiedFrom = isApart ? from : Math.min(this.#verifiedFrom, from);
    this.#verifiedTo = isApart ? to : Math.max(this.#verifiedTo, to);
  }

  /** Called before a read that needs the disk. Read-ahead may load any later byte too. */
  onDiskRead(position: number): void {
    this.#writtenFrom = Infinity;
    this.#verifiedFrom = Math.min(this.#verifiedFrom, position);
    this.#verifiedTo = Math.min(this.#verifiedTo, position);
  }

  clear(): void {
    this.#writtenFrom = Infinity;
    this.#verifiedFrom = this.#verifiedTo = this.#oldestMs = 0;
  }

  #review(): void {
    const nowMs = this.#clock.wallMs();
    if (Math.abs(nowMs - this.#reviewedMs) < REVIEW_INTERVAL_MS) return;
    this.#reviewedMs = nowMs;
    if (Math.abs(nowMs - this.#oldestMs) >= TRUST_MS || this.#isModified(nowMs)) this.clear();
  }

  /** Whether another process has removed the file, or has modified it since the last append. */
  #isModified(nowMs: number): boolean {
    try {
      const modifiedMs = this.#file.modifiedMs() - CLOCK_SLACK_MS;
      // A modification time in the future only means that the file server's clock is ahead.
      return modifiedMs > Math.max(this.#oldestMs, this.#lastWriteMs) && modifiedMs <= nowMs;
    } catch (error) {
      // The next read then verifies the data, and reports the error if the disk is failing.
      if (!(error instanceof DiskError)) throw error;
      return true;
    }
  }
}
