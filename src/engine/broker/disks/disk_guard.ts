/**
 * Reserves space on the disk of each log directory. Producers get a retriable error before the disk is full. The broker
 * itself uses the reserve for group commits, metadata, checkpoints, retention, compaction and restarts.
 */

import { reserveOf } from "../../../common/config/disk_reserve.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { WarningLimiter, type WarningLimiterParts } from "../../../common/core/warning_limiter.ts";
import type { Disk } from "../../../common/platform/disk.ts";
import { every } from "../../../common/platform/time/repeater.ts";
import type { Timer, Timers } from "../../../common/platform/platform.ts";

export interface DiskGuardParts extends WarningLimiterParts {
  readonly disk: Pick<Disk, "space">;
  readonly timers: Timers;
  /** `log.reserved.disk.bytes`, read at each check because it can change; 0 turns the guard off. */
  readonly reservedBytes: () => number;
  /** The space that a running segment split will give back. It counts as free, so that a split refuses no write. */
  readonly borrowedBytes?: (directory: string) => number;
  /** Called when a disk becomes nearly full, and when it has free space again. */
  readonly onChange?: () => void;
}

/** The size of a disk, and its free bytes beyond the reserve. */
export interface DiskSpace {
  readonly totalBytes: number;
  readonly roomBytes: number;
}

interface Guarded {
  readonly directory: string;
  isFull: boolean;
  /** How many more bytes producers may append before the free space must be checked again. */
  bytesUntilCheck: number;
  /** The result of the last check. */
  space: DiskSpace | null;
}

const CHECK_INTERVAL_MS = 250;
/**
 * A nearly full disk accepts produce requests again when its free space reaches this multiple of the reserved space.
 */
const RESUME_FACTOR = 1.25;

export class DiskGuard {
  readonly #parts: DiskGuardParts;
  readonly #directories = new Map<string, Guarded>();
  readonly #timer: Timer;
  readonly #warnings: WarningLimiter;

  constructor(parts: DiskGuardParts, directories: readonly string[]) {
    this.#parts = parts;
    this.#warnings = new WarningLimiter(parts);
    for (const directory of directories) {
      const guarded = { directory, isFull: false, bytesUntilCheck: 0, space: null };
      this.#directories.set(directory, guarded);
      this.#checkFreeSpace(guarded);
    }
    this.#timer = every(parts, CHECK_INTERVAL_MS, () => {
      for (const guarded of this.#directories.values()) this.#checkFreeSpace(guarded);
    });
  }

  /**
   * Returns whether a producer may append in a directory. Also counts `bytes`, which may trigger a check of the free
   * space.
   */
  admits(directory: string, bytes: number): boolean {
    const guarded = this.#directories.get(directory);
    if (guarded === undefined) return true;
    if (!guarded.isFull) {
      guarded.bytesUntilCheck -= bytes;
      if (guarded.bytesUntilCheck < 0) this.#checkFreeSpace(guarded);
    }
    return !guarded.isFull;
  }

  /** Returns whether the directory's disk is nearly full, so that produce requests are rejected. */
  isFull(directory: string): boolean {
    return this.#directories.get(directory)?.isFull === true;
  }

  /** Returns the free bytes of the directory's disk beyond the reserve. Throws DiskError. */
  roomBytes(directory: string): number {
    const { totalBytes, freeBytes } = this.#parts.disk.space(directory);
    return Math.max(0, Math.floor(freeBytes - reserveOf(this.#parts.reservedBytes(), totalBytes)));
  }

  /** Returns the size and the free space of the directory's disk at the last check; null if they could never be read. */
  lastSpace(directory: string): DiskSpace | null {
    return this.#directories.get(directory)?.space ?? null;
  }

  /** Like {@link lastSpace}, but checks the disk first. */
  currentSpace(directory: string): DiskSpace | null {
    const guarded = this.#directories.get(directory);
    if (guarded !== undefined) this.#checkFreeSpace(guarded);
    return this.lastSpace(directory);
  }

  stop(): void {
    this.#timer.cancel();
  }

  #checkFreeSpace(guarded: Guarded): void {
    const { disk, logger, reservedBytes, borrowedBytes } = this.#parts;
    const { directory } = guarded;
    try {
      const { totalBytes, freeBytes: unusedBytes } = disk.space(directory);
      const freeBytes = unusedBytes + (borrowedBytes?.(directory) ?? 0);
      const reserved = reserveOf(reservedBytes(), totalBytes);
      this.#warnings.clear({ key: directory });
      guarded.space = { totalBytes, roomBytes: Math.max(0, Math.floor(freeBytes - reserved)) };
      // Until the next check, producers may fill half of the unreserved free space. They always get at least a quarter
      // of the reserved space, so that checks do not become too frequent.
      guarded.bytesUntilCheck = Math.max((freeBytes - reserved) / 2, reserved / 4);
      const wasFull = guarded.isFull;
      guarded.isFull = reserved > 0 && freeBytes < (wasFull ? reserved * RESUME_FACTOR : reserved);
      if (guarded.isFull === wasFull) return;
      this.#parts.onChange?.();
      const fields = { directory, freeBytes, reservedBytes: Math.round(reserved) };
      if (guarded.isFull) logger.warn("the disk is nearly full: produce requests are rejected", fields);
      else logger.info("the disk has free space again: produce requests are accepted", fields);
    } catch (error) {
      const fields = { directory, reason: messageOf(error) };
      this.#warnings.warn("failed to read the disk usage", fields, { key: directory });
    }
  }
}
