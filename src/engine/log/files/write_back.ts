/**
 * Sends the new bytes of a data directory's segments to its disk early and evenly, and tells writers when to slow down.
 *
 * Left alone, the kernel collects unwritten pages and writes them all at once. Appends then wait for the file system,
 * and block the event loop. Write-back promises no durability, so recovery does not count on it.
 *
 * Files are written in whole pieces of {@link Disk.writeBackBytes}. So no page is written twice, and a quiet partition
 * costs no request. A round is a group of pieces that are submitted together. Its size adapts to the disk's speed, to
 * keep the disk queue short. Without `writeBackBytes`, this class does nothing.
 *
 * A second thread for appends would not shorten the stalls of a saturated disk, because the append that reveals the
 * saturation still blocks.
 */

import { assert } from "../../../common/core/assert.ts";
import type { Platform, Timer } from "../../../common/platform/platform.ts";

/** A file that grows at its end. */
export interface GrowingFile {
  readonly sizeBytes: number;
  /** Writes a range to the disk, and returns how many milliseconds that took. It never rejects for a disk error. */
  writeBack(from: number, length: number): Promise<number>;
}

/**
 * Compaction, repairs and moves wait first, so that they slow no producer. A follower waits last, so that a saturated
 * disk does not cost it its place in the ISR.
 */
export type Writer = "background" | "producer" | "follower";

/** The pieces of a file that await their round. `from` and `to` are piece numbers, not bytes. */
interface Pieces {
  from: number;
  to: number;
}

/** How long a round should take. An append that needs the file system's journal may wait about as long. */
const ROUND_MS = 25;
/** The second round keeps the disk busy while the first one is reported. */
const MAX_ROUNDS = 2;
const MIN_ROUND_PIECES = 8;
const MAX_ROUND_PIECES = 1024;
/** The delay of a round that is not full. */
const GATHER_MS = 100;
/** The backlog, in rounds, from which on writers wait. */
const BACKLOG_ROUNDS = { background: 2, producer: 5, follower: 12 } satisfies Record<Writer, number>;
/** A file with fewer waiting pieces than this is not throttled, except as described at `MANY_PIECES`. */
const FEW_PIECES = 8;
/** With this many waiting pieces in total, the threshold drops to the average per file, between 2 and `FEW_PIECES`. */
const MANY_PIECES = 768;
/** Well below the request timeout of clients, and below `replica.lag.time.max.ms`. */
const MAX_DELAY_MS = 5000;
const SATURATED_FOR_MS = 30_000;

export class WriteBack {
  isEnabled = true;
  readonly #platform: Pick<Platform, "disk" | "clock" | "timers">;
  /** The files with waiting pieces, in the round-robin order in which they are written. */
  readonly #waiting = new Map<GrowingFile, Pieces>();
  /** Read at the first write, because finding it out costs a start some time. */
  #pieceBytes = 0;
  #waitingPieces = 0;
  #runningPieces = 0;
  #rounds = 0;
  #roundPieces = 2 * MIN_ROUND_PIECES;
  /** The moving average of the time that a full round takes for each of its pieces. */
  #pieceMs = ROUND_MS / this.#roundPieces;
  #timer: Timer | null = null;
  #lastDelayAtMs = -Infinity;

  constructor(platform: Pick<Platform, "disk" | "clock" | "timers">) {
    this.#platform = platform;
  }

  /** The bytes that are due and have not reached the disk. */
  get backlogBytes(): number {
    const pieces = this.#waitingPieces + this.#runningPieces;
    return pieces === 0 ? 0 : pieces * this.#pieceBytes;
  }

  /** Whether writers have recently had to wait for the disk. */
  get isSaturated(): boolean {
    return this.#platform.clock.monotonicMs() - this.#lastDelayAtMs <= SATURATED_FOR_MS;
  }

  /** Called when `file` has grown from `position` on. */
  onWritten(file: GrowingFile, position: number): void {
    const pieceBytes = this.#pieceBytes ||= this.#platform.disk.writeBackBytes ?? Infinity;
    const from = Math.floor(position / pieceBytes);
    const to = Math.floor(file.sizeBytes / pieceBytes);
    if (from === to || !this.isEnabled) return;
    // After a truncation, `from` lies before the pieces that are known.
    const known = this.#waiting.get(file) ?? { from, to: from };
    const pieces = { from: Math.min(known.from, from), to };
    this.#waiting.set(file, pieces);
    this.#waitingPieces += (pieces.to - pieces.from) - (known.to - known.from);
    if (this.delayMs(file, "producer") >= ROUND_MS) this.#lastDelayAtMs = this.#platform.clock.monotonicMs();
    this.#beginRounds();
  }

  /** Returns how long the writer of `file` must wait before it writes more; 0 while the disk keeps up. */
  delayMs(file: GrowingFile, writer: Writer): number {
    const delayMs = this.#excessMs(writer);
    if (delayMs <= 0) return 0;
    const pieces = this.#waiting.get(file);
    const average = this.#waitingPieces / this.#waiting.size;
    const few = this.#waitingPieces < MANY_PIECES ? FEW_PIECES : Math.min(Math.max(average, 2), FEW_PIECES);
    return pieces === undefined || pieces.to - pieces.from < few ? 0 : delayMs;
  }

  /** Returns what a background writer of `file` must wait for before it writes more, if anything. */
  roomFor(file: GrowingFile): Promise<void> | undefined {
    const delayMs = this.delayMs(file, "background");
    return delayMs > 0 ? this.#platform.timers.sleep(delayMs) : undefined;
  }

  /** Resolves when no piece of `file` waits. A sync before that would fill the disk's queue with all of them. */
  async drained(file: GrowingFile): Promise<void> {
    while (this.#waiting.has(file)) await this.#platform.timers.sleep(ROUND_MS);
  }

  /**
   * Half of the time that the disk takes to bring the backlog down to what `writer` may leave. With a longer wait, a
   * disk that is faster than expected would fall idle. The next write waits again if the backlog is still there.
   */
  #excessMs(writer: Writer): number {
    const excessPieces = this.#waitingPieces - this.#roundPieces * BACKLOG_ROUNDS[writer];
    return Math.min(Math.ceil(excessPieces * this.#pieceMs / MAX_ROUNDS / 2), MAX_DELAY_MS);
  }

  /** Drops the waiting pieces of a file that is closed for good. */
  forget(file: GrowingFile): void {
    const pieces = this.#waiting.get(file);
    if (pieces === undefined) return;
    this.#waiting.delete(file);
    this.#waitingPieces -= pieces.to - pieces.from;
    this.#beginRounds();
  }

  /** Drops the waiting pieces below `position`, because a sync has written them. */
  onSynced(file: GrowingFile, position: number): void {
    const pieces = this.#waiting.get(file);
    if (pieces === undefined) return;
    const written = Math.floor(position / this.#pieceBytes);
    if (written >= pieces.to) return this.forget(file);
    this.#waitingPieces -= Math.max(0, written - pieces.from);
    pieces.from = Math.max(pieces.from, written);
  }

  #beginRounds(): void {
    while (this.#waitingPieces >= this.#roundPieces && this.#rounds < MAX_ROUNDS) void this.#runRound();
    assert((this.#waitingPieces > 0) === (this.#waiting.size > 0), "only waiting files have waiting pieces");
    if (this.#waitingPieces === 0 || this.#rounds > 0) {
      this.#timer?.cancel();
      this.#timer = null;
      return;
    }
    this.#timer ??= this.#platform.timers.after(GATHER_MS, () => {
      this.#timer = null;
      void this.#runRound();
    });
  }

  async #runRound(): Promise<void> {
    const writes: Promise<number>[] = [];
    let taken = 0;
    for (const [file, pieces] of this.#waiting) {
      const count = Math.min(pieces.to - pieces.from, this.#roundPieces - taken);
      if (count === 0) break;
      writes.push(file.writeBack(pieces.from * this.#pieceBytes, count * this.#pieceBytes));
      taken += count;
      pieces.from += count;
      this.#waiting.delete(file);
      if (pieces.from < pieces.to) this.#waiting.set(file, pieces);
    }
    const isFull = taken === this.#roundPieces;
    this.#waitingPieces -= taken;
    this.#runningPieces += taken;
    this.#rounds++;
    const tookMs = Math.max(...await Promise.all(writes));
    this.#rounds--;
    this.#runningPieces -= taken;
    if (isFull) this.#adapt(taken, tookMs);
    this.#beginRounds();
  }

  /** Rounds grow slowly, because one is also fast when a sync has written its pieces already. */
  #adapt(taken: number, tookMs: number): void {
    this.#pieceMs += (tookMs / taken - this.#pieceMs) / 4;
    const pieces = Math.round(this.#roundPieces * Math.min(Math.max(ROUND_MS / tookMs, 0.5), 1.2));
    this.#roundPieces = Math.min(Math.max(pieces, MIN_ROUND_PIECES), MAX_ROUND_PIECES);
  }
}
