/**
 * One open file over node:fs, which Deno, Bun and Node share.
 *
 * node:fs uses pread and pwrite on all three runtimes. `Deno.FsFile` has no positional reads or writes. It would need
 * a seek before each operation, and a queue for asynchronous operations. Microseconds per operation in Deno 2.9.6:
 *
 *     bytes     FsFile seek+write   node:fs write   FsFile seek+read   node:fs read
 *     100             0.70              0.49             0.59              0.50
 *     16 KiB          1.43              1.20             1.26              1.16
 *     1 MiB            107                95               99                98
 *     1 KiB, asynchronous                                   58                40
 */

import * as fs from "node:fs";
import { DiskError, type DiskFile } from "../../disk.ts";
import { endlessCall } from "../process/endless_calls.ts";
import { diskError, onDisk } from "./disk_errors.ts";
import { settled, writtenTo } from "./fs_calls.ts";
import type { RangeWriter } from "./range_writer.ts";
import { SharedFlush } from "./shared_flush.ts";

/** Whether a range of an open file is in the page cache. */
export type IsCached = (descriptor: number, position: number, length: number) => boolean;

/** Flushes the write cache of the drive that holds an open file. */
export type FlushDrive = (descriptor: number) => Promise<void>;

/** The functions that a disk provides to its open files. */
export interface FileTools {
  /** Checks whether a file range is in the page cache; null if the system does not support that. */
  readonly isCached: IsCached | null;
  /** Follows each sync, where the runtime's own sync leaves the data in the drive's cache. */
  readonly flushDrive?: FlushDrive | null;
  readonly ranges: RangeWriter;
  /**
   * Syncs each whole file system with a single call. A later sync of an individual file is then quick. Returns false if
   * this feature is disabled or the sync has failed.
   */
  syncShared(): Promise<boolean>;
  /** Whether the data at this path must survive a crash of the machine. */
  mustSync(path: string): boolean;
}

/**
 * An open file. Callers may close it while asynchronous operations are still running; the descriptor stays open until
 * they end.
 */
export class FsFile implements DiskFile {
  readonly path: string;
  readonly #descriptor: number;
  #size: number;
  /** Whether the file is a pipe or a terminal. These cannot be read or written at a position. */
  readonly #isStream: boolean;
  #closed = false;
  /**
   * The number of running asynchronous operations. The descriptor is closed only after they end. Otherwise another file
   * could get the same descriptor number while they still use it.
   */
  #pending = 0;
  readonly #flushes = new SharedFlush(() => this.#flush());

  readonly #tools: FileTools;
  readonly #onClosed: (() => void) | undefined;

  constructor(path: string, flags: number, tools: FileTools, onClosed?: () => void) {
    this.#onClosed = onClosed;
    this.path = path;
    this.#tools = tools;
    this.#descriptor = onDisk("open", path, () => fs.openSync(path, flags, 0o644));
    try {
      const found = onDisk("open", path, () => fs.fstatSync(this.#descriptor));
      this.#size = found.size;
      this.#isStream = found.isFIFO() || found.isCharacterDevice();
    } catch (error) {
      fs.closeSync(this.#descriptor);
      throw error;
    }
  }

  get size(): number {
    return this.#size;
  }

  write(bytes: Uint8Array, position: number): void {
    this.#mustBeOpen("write");
    if (bytes.length === 0) return;
    const end = position + bytes.length;
    try {
      let done = 0;
      while (done < bytes.length) {
        const wrote = fs.writeSync(this.#descriptor, bytes, done, bytes.length - done, position + done);
        if (wrote === 0) {
          throw new Error(`write failed: the operating system wrote 0 of ${bytes.length - done} bytes`);
        }
        done += wrote;
      }
    } catch (error) {
      if (end > this.#size) this.#undoPartialWrite();
      throw diskError("write", this.path, error);
    }
    if (end > this.#size) this.#size = end;
  }

  async writeAside(bytes: Uint8Array, position: number): Promise<void> {
    this.#mustBeOpen("write");
    this.#pending++;
    try {
      for (let done = 0; done < bytes.length;) {
        done += await writtenTo(this.#descriptor, bytes, { done, position });
        this.#size = Math.max(this.#size, position + done);
      }
    } catch (error) {
      throw diskError("write", this.path, error);
    } finally {
      this.#endOperation();
    }
  }

  /** Truncates the file after a failed write, so that it does not end with an incomplete part. */
  #undoPartialWrite(): void {
    try {
      fs.ftruncateSync(this.#descriptor, this.#size);
    } catch {
      // Ignores this error. The write's error is more informative, and recovery will find the incomplete data.
    }
  }

  readNow(target: Uint8Array, position: number): number {
    this.#mustBeOpen("read");
    try {
      let done = 0;
      while (done < target.length) {
        const got = fs.readSync(this.#descriptor, target, done, target.length - done, position + done);
        if (got === 0) break;
        done += got;
      }
      return done;
    } catch (error) {
      throw diskError("read", this.path, error);
    }
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    this.#mustBeOpen("read");
    this.#pending++;
    try {
      let done = 0;
      while (done < target.length) {
        const got = await this.#readOnce(target, done, position + done);
        done += got;
        if (got === 0 || this.#isStream) break;
      }
      return done;
    } finally {
      this.#endOperation();
    }
  }

  #readOnce(target: Uint8Array, offset: number, position: number): Promise<number> {
    const length = target.length - offset;
    if (this.#isStream) {
      return endlessCall((done) => fs.read(this.#descriptor, target, offset, length, null, done))
        .catch((error) => Promise.reject(diskError("read", this.path, error)));
    }
    return new Promise((resolve, reject) => {
      fs.read(this.#descriptor, target, offset, length, position, (error, got) => {
        if (error) reject(diskError("read", this.path, error));
        else resolve(got);
      });
    });
  }

  isCached(position: number, length: number): boolean {
    this.#mustBeOpen("check the page cache for");
    return this.#tools.isCached?.(this.#descriptor, position, length) ?? false;
  }

  /** Runs `task` with the descriptor, which stays open until the task ends. */
  async withDescriptor(task: (descriptor: number) => Promise<void>): Promise<void> {
    this.#mustBeOpen("send");
    this.#pending++;
    try {
      await task(this.#descriptor);
    } finally {
      this.#endOperation();
    }
  }

  truncate(size: number): void {
    this.#mustBeOpen("truncate");
    onDisk("truncate", this.path, () => fs.ftruncateSync(this.#descriptor, size));
    this.#size = size;
  }

  async shrink(size: number): Promise<void> {
    this.#mustBeOpen("truncate");
    this.#pending++;
    try {
      await settled((done) => fs.ftruncate(this.#descriptor, size, done));
      this.#size = size;
    } catch (error) {
      throw diskError("truncate", this.path, error);
    } finally {
      this.#endOperation();
    }
  }

  async sync(): Promise<void> {
    this.#mustBeOpen("sync");
    this.#pending++;
    try {
      await this.#flushes.flush();
    } finally {
      this.#endOperation();
    }
  }

  /**
   * Writes a range of dirty pages to the disk, or syncs the file if that is unsupported. Returns the milliseconds
   * taken.
   */
  async writeBack(from: number, length: number): Promise<number> {
    this.#mustBeOpen("write");
    if (!this.#tools.mustSync(this.path)) return 0;
    const { ranges } = this.#tools;
    this.#pending++;
    try {
      const written = ranges.isAvailable ? await ranges.write([this.#descriptor, from, length]) : null;
      if (written?.hasFailed === true) {
        throw new DiskError("io", this.path, `write ${this.path}: the disk has refused cached data`);
      }
      if (written !== null) return written.tookMs;
      const beganMs = performance.now();
      await this.#flushes.flush();
      return performance.now() - beganMs;
    } finally {
      this.#endOperation();
    }
  }

  /**
   * Syncs the file. fdatasync is needed even after a sync of the whole file system, because syncfs(2) does not report
   * write errors before Linux 5.8.
   */
  async #flush(): Promise<void> {
    if (!this.#tools.mustSync(this.path)) return;
    try {
      await this.#tools.syncShared();
      await settled((done) => fs.fdatasync(this.#descriptor, done));
      if (this.#tools.flushDrive) await this.#tools.flushDrive(this.#descriptor);
    } catch (error) {
      throw diskError("sync", this.path, error);
    }
  }

  #endOperation(): void {
    this.#pending--;
    if (this.#closed && this.#pending === 0) this.#release();
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    if (this.#pending === 0) onDisk("close", this.path, () => this.#release());
  }

  #release(): void {
    try {
      fs.closeSync(this.#descriptor);
    } finally {
      this.#onClosed?.();
    }
  }

  #mustBeOpen(action: string): void {
    if (this.#closed) throw new DiskError("io", this.path, `${action} ${this.path}: the file is closed`);
  }
}
