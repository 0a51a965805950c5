/**
 * File access for mounts that may hang, such as NFS, implemented with node:fs.
 *
 * The number of concurrent operations is limited, so that other disks still get I/O threads. Each hanging operation
 * blocks one thread, and runtimes have few: Node has 4, Deno has 32, and Bun has one per CPU (at least 2).
 */

import * as fs from "node:fs";
import { availableParallelism } from "node:os";
import process from "node:process";
import { LimitedRuns } from "../../../core/work/limited_runs.ts";
import { DiskError } from "../../disk.ts";
import type { Mount, MountedFile, MountEntry } from "../../mount.ts";
import { diskError } from "./disk_errors.ts";
import { opened, resultOf, settled, writtenTo } from "./fs_calls.ts";
import { systemTimers } from "../system_time.ts";
import { rename } from "./rename.ts";

const MAX_CONCURRENT = availableParallelism() < 4 ? 1 : 2;
const TIMEOUT_MS = 30_000;

export class FsMount implements Mount {
  readonly #timeoutMs: number;
  readonly #threads = new LimitedRuns(MAX_CONCURRENT);

  /**
   * An operation times out after `timeoutMs`, including the time that it waits in the queue. A timeout does not cancel
   * a running system call, which keeps its slot and may still take effect.
   */
  constructor(timeoutMs = TIMEOUT_MS) {
    this.#timeoutMs = timeoutMs;
  }

  async exists(path: string): Promise<boolean> {
    try {
      await this.#run("stat", path, () => resultOf<fs.Stats>((done) => fs.stat(path, done)));
      return true;
    } catch (error) {
      if (error instanceof DiskError && error.code === "not-found") return false;
      throw error;
    }
  }

  async list(path: string, isWanted = (_name: string) => true): Promise<MountEntry[]> {
    const names = await this.#run("list", path, () => resultOf<string[]>((done) => fs.readdir(path, done)));
    const entries: MountEntry[] = [];
    for (const name of names.filter(isWanted).sort()) {
      const file = `${path}/${name}`;
      const stats = await this.#run("stat", file, () => resultOf<fs.Stats>((done) => fs.stat(file, done)))
        .catch((error) => {
          // Skips a file that another process has removed since the listing.
          if (error instanceof DiskError && error.code === "not-found") return null;
          throw error;
        });
      if (stats === null) continue;
      entries.push(
        stats.isDirectory()
          ? { name, isDirectory: true }
          : { name, isDirectory: false, sizeBytes: stats.size, modifiedMs: Math.floor(stats.mtimeMs) },
      );
    }
    return entries;
  }

  async readFile(path: string): Promise<Uint8Array> {
    const read = () => resultOf<Uint8Array>((done) => fs.readFile(path, done));
    const { buffer, byteOffset, byteLength } = await this.#run("read", path, read);
    return new Uint8Array(buffer, byteOffset, byteLength);
  }

  read(path: string, target: Uint8Array, position: number): Promise<number> {
    return this.#run("read", path, async () => {
      const descriptor = await opened(path, "r");
      try {
        let done = 0;
        for (let got = -1; got !== 0 && done < target.length; done += got) {
          got = await resultOf<number>((call) =>
            fs.read(descriptor, target, done, target.length - done, position + done, call)
          );
        }
        return done;
      } finally {
        await closed(descriptor);
      }
    });
  }

  async create(path: string): Promise<MountedFile> {
    const descriptor = await this.#run("create", path, () => opened(path, "w"), { undo: closed });
    let position = 0;
    /** The operation that is still using the descriptor. It may run long after its caller has timed out. */
    let running: Promise<void> | null = null;
    const use = (action: string, call: () => Promise<void>) =>
      this.#run(action, path, () => running = call().finally(() => running = null));
    return {
      append: (bytes) =>
        use("write", async () => {
          for (let done = 0; done < bytes.length;) {
            done += await writtenTo(descriptor, bytes, { done, position });
          }
          position += bytes.length;
        }),
      sync: () => use("sync", () => settled((done) => fs.fdatasync(descriptor, done))),
      close: async () => {
        const close = () => this.#run("close", path, () => closed(descriptor), { always: true });
        if (running === null) return await close();
        // Closes the descriptor only after the running operation ends. Otherwise that operation could access another
        // file that has got the same descriptor number.
        void running.then(close, close).catch(() => {});
      },
    };
  }

  makeDirectory(path: string): Promise<void> {
    return this.#run(
      "make directory",
      path,
      // A tiered storage directory holds backups of the metadata, which other local users must not read.
      () => settled((done) => fs.mkdir(path, { recursive: true, mode: 0o770 }, (error) => done(error))),
    );
  }

  rename(from: string, to: string): Promise<void> {
    return this.#run(`rename to ${to}`, from, () => rename(from, to));
  }

  remove(path: string): Promise<void> {
    return this.#run(
      "remove",
      path,
      () => settled((done) => fs.rm(path, { recursive: true, force: true }, done)),
    );
  }

  syncDirectory(path: string): Promise<void> {
    return this.#run("sync directory", path, async () => {
      if (process.platform === "win32") return;
      const descriptor = await opened(path, "r");
      try {
        await settled((done) => fs.fsync(descriptor, done));
      } finally {
        await closed(descriptor);
      }
    });
  }

  /**
   * Queues `call`, and rejects if it does not finish within the timeout. The options:
   *
   * - `always`: run `call` even if the timeout expired while it was still queued.
   * - `undo`: cleans up a result that arrives after the timeout.
   */
  #run<T>(
    action: string,
    path: string,
    call: () => Promise<T>,
    options: { readonly undo?: (result: T) => Promise<void>; readonly always?: boolean } = {},
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      let isLate = false;
      const timer = systemTimers.after(this.#timeoutMs, () => {
        isLate = true;
        reject(new DiskError("io", path, `${action} ${path}: no response for ${this.#timeoutMs / 1000} s`));
      });
      void this.#threads.run(async () => {
        if (isLate && options.always !== true) return;
        try {
          const result = await call();
          if (isLate) await options.undo?.(result);
          resolve(result);
        } catch (error) {
          reject(diskError(action, path, error));
        }
        timer.cancel();
      });
    });
  }
}

function closed(descriptor: number): Promise<void> {
  return settled((done) => fs.close(descriptor, done));
}
