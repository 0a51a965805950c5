/**
 * Reserves disk space with a dummy file, called the ballast. When the disk is almost full, the file is emptied, which
 * frees space for the metadata log and for restarts.
 *
 * Without this reserve, other programs could fill the disk. The node could then not write its metadata log, and would
 * keep running with stale metadata.
 */

import type { Logger } from "../../common/core/logger.ts";
import { type Disk, DiskError } from "../../common/platform/disk.ts";
import { every } from "../../common/platform/time/repeater.ts";
import type { Clock, Timer, Timers } from "../../common/platform/platform.ts";

const FILE = ".sluice_ballast";
const CHECK_INTERVAL_MS = 500;
/**
 * The ballast file's size is the smaller of:
 * - `log.reserved.disk.bytes` * `PART_OF_RESERVE`
 * - the disk's size * `PART_OF_DISK`
 */
const PART_OF_RESERVE = 1 / 16;
const PART_OF_DISK = 1 / 50;
/** The ballast file may grow only if the free disk space exceeds the file's target size times this factor. */
const FREE_SPACE_FACTOR = 4;
const GROWTH_STEP_BYTES = 1024 * 1024;

export interface DiskBallastParts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /**
   * Returns `log.reserved.disk.bytes`. The ballast file's size is a fraction of this value. With 0, no file is created.
   * A lower value does not shrink an existing file.
   */
  readonly reservedBytes: () => number;
}

export class DiskBallast {
  readonly #parts: DiskBallastParts;
  readonly #path: string;
  readonly #directory: string;
  readonly #timer: Timer;

  /** If the disk of `directory` is full, empties the ballast file at once, so that the node can start. */
  constructor(parts: DiskBallastParts, directory: string) {
    this.#parts = parts;
    this.#directory = directory;
    this.#path = `${directory}/${FILE}`;
    this.#adjustSize(false);
    this.#timer = every(parts, CHECK_INTERVAL_MS, () => this.#adjustSize(true));
  }

  stop(): void {
    this.#timer.cancel();
  }

  #adjustSize(mayFill: boolean): void {
    const { disk, logger, reservedBytes } = this.#parts;
    try {
      const { totalBytes, freeBytes } = disk.space(this.#directory);
      const wanted = Math.floor(Math.min(reservedBytes() * PART_OF_RESERVE, totalBytes * PART_OF_DISK));
      const size = disk.exists(this.#path) ? disk.fileSize(this.#path) : 0;
      if (size > 0 && freeBytes < wanted / 2) {
        this.#resize(size, 0);
        logger.warn("the disk is full: released the reserved space, so that metadata can still be written", {
          bytes: size,
        });
      } else if (mayFill && size < wanted && freeBytes > wanted * FREE_SPACE_FACTOR) {
        this.#resize(size, Math.min(wanted, size + GROWTH_STEP_BYTES));
      }
    } catch (error) {
      ignoreDiskError(error);
    }
  }

  #resize(from: number, to: number): void {
    const file = this.#parts.disk.open(this.#path, { create: true });
    try {
      if (to < from) return file.truncate(to);
      file.write(new Uint8Array(to - from), from);
      // The kernel would write all steps at once, much later. Appends would then wait behind them on a slow disk.
      file.sync().catch(ignoreDiskError);
    } finally {
      file.close();
    }
  }
}

/** Other components already report a full or failing disk. */
function ignoreDiskError(error: unknown): void {
  if (!(error instanceof DiskError)) throw error;
}
