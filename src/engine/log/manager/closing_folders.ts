/**
 * Renames the directories of deleted and stray logs. Windows refuses that while a file in the directory is open, and a
 * flush or a read keeps its file open after the log is closed. Such a directory keeps its name until its files are
 * closed, on every platform. After a second, the rename is tried anyway.
 */

import { DiskError } from "../../../common/platform/disk.ts";
import type { Timers } from "../../../common/platform/platform.ts";
import { within } from "../../../common/platform/time/within.ts";
import type { LogDisk } from "../files/log_disk.ts";

/** After this wait the rename is tried anyway. A consumer that does not read its response can hold a file for long. */
const CLOSE_WAIT_MS = 1_000;

interface Closing {
  /** Throws DiskError. */
  rename(): void;
  readonly done: Promise<void>;
}

export class ClosingFolders {
  /** Called with the former path of a directory whose rename had to wait. */
  onFree: (path: string) => void = () => {};
  readonly #timers: Timers;
  readonly #byPath = new Map<string, Closing>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Whether the directory at `path` still waits for its new name. */
  has(path: string): boolean {
    return this.#byPath.has(path);
  }

  /**
   * Renames the directory that a closed log knows as `known`. Returns null if that is done, and else a promise that
   * settles when it is. Throws DiskError.
   */
  rename(disk: LogDisk, known: string, target: string): Promise<void> | null {
    disk.end();
    const path = disk.realPath(known);
    if (disk.isQuiet) return disk.renameTo(known, target), null;
    const isWaiting = () => this.#byPath.get(path) === closing;
    const rename = () => {
      if (!isWaiting()) return;
      disk.renameTo(known, target);
      this.#byPath.delete(path);
    };
    const done = this.#renameWhenQuiet(disk, rename).finally(() => {
      if (isWaiting()) this.#byPath.delete(path);
      this.onFree(path);
    });
    const closing = { rename, done };
    this.#byPath.set(path, closing);
    return done;
  }

  async #renameWhenQuiet(disk: LogDisk, rename: () => void): Promise<void> {
    await within(this.#timers, CLOSE_WAIT_MS, disk.quiet());
    try {
      rename();
    } catch (error) {
      if (!(error instanceof DiskError) || disk.isQuiet) throw error;
      await disk.quiet();
      rename();
    }
  }

  /** Frees `path` without waiting. Throws DiskError. */
  renameNow(path: string): void {
    this.#byPath.get(path)?.rename();
  }

  /** Gives the waiting renames a moment to end, and cancels the rest. */
  async close(): Promise<void> {
    const waiting = Array.from(this.#byPath.values(), ({ done }) => done);
    if (waiting.length > 0) await within(this.#timers, CLOSE_WAIT_MS, Promise.allSettled(waiting));
    this.abandon();
  }

  /** Cancels all renames. The next start finds the directories as it would after a crash. */
  abandon(): void {
    this.onFree = () => {};
    this.#byPath.clear();
  }
}
