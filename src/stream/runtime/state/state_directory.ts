/**
 * The directory in which an instance keeps its stores: `ROOT/APPLICATION/NUMBER/TASK`. Instances on one machine may
 * share the root. Each instance locks the first NUMBER that is free.
 */

import { messageOf, UsageError } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { type Database, DatabaseError, type OpenDatabase } from "../../../common/platform/database.ts";
import { type DirectoryLock, type Disk, DiskError } from "../../../common/platform/disk.ts";

/** The maximum number of instances of one application that can keep their state under the same root directory. */
const MAX_INSTANCES = 1_000;
/** Matches the names of the directories that an instance creates. Cleanup never removes other directories. */
const OWN_NAME = /^(\d+_\d+|global)$/;

interface DirectoryParts {
  readonly disk: Disk;
  readonly logger: Logger;
  readonly openDatabase: OpenDatabase;
}

/** Locks a directory. Returns null if another process holds the lock. */
function lockOf(disk: Disk, path: string): DirectoryLock | null {
  disk.makeDirectory(path);
  try {
    return disk.lockDirectory(path);
  } catch (error) {
    if (error instanceof DiskError && error.code === "locked") return null;
    throw error;
  }
}

/** Returns the directory of an application. Escapes a leading dot, because an application id may be "." or "../..". */
const directoryOf = (root: string, applicationId: string) => `${root}/${applicationId.replace(/^\./, "%2E")}`;

export class StateDirectory {
  readonly #path: string;
  readonly #parts: DirectoryParts;
  readonly #lock: DirectoryLock;
  /** The databases in use, by name. Each promise resolves when its database is closed. */
  readonly #inUse = new Map<string, Promise<void>>();
  /** For each unused task directory, the time in milliseconds when it was first found unused. */
  readonly #unusedSinceMs = new Map<string, number>();

  /**
   * Locks and returns the first free instance directory of an application. Throws {@link DiskError} if `root` is not
   * writable.
   */
  static take(root: string, applicationId: string, parts: DirectoryParts): StateDirectory {
    for (let number = 0; number < MAX_INSTANCES; number++) {
      const path = `${directoryOf(root, applicationId)}/${number}`;
      const lock = lockOf(parts.disk, path);
      if (lock !== null) return new StateDirectory(path, lock, parts);
    }
    throw new UsageError(
      `cannot use the state directory ${root}: ${MAX_INSTANCES} instances of "${applicationId}" already ` +
        "use it, which is the limit",
    );
  }

  /** Removes the state stores that an application has below a root, except those of running instances. */
  static clear(root: string, applicationId: string, disk: Disk): void {
    const path = directoryOf(root, applicationId);
    for (const { name, isDirectory } of disk.exists(path) ? disk.list(path) : []) {
      const lock = isDirectory && /^\d+$/.test(name) ? lockOf(disk, `${path}/${name}`) : null;
      if (lock === null) continue;
      for (const task of disk.list(`${path}/${name}`)) {
        if (OWN_NAME.test(task.name)) disk.remove(`${path}/${name}/${task.name}`);
      }
      lock.release();
    }
  }

  private constructor(path: string, lock: DirectoryLock, parts: DirectoryParts) {
    this.#path = path;
    this.#lock = lock;
    this.#parts = parts;
  }

  /**
   * Opens the database of a task. If an earlier user still has it open, waits until it is closed.
   *
   * The database is replaced by an empty one if it is not usable, or, with a warning, if it is corrupt.
   *
   * The `close` method of the returned database never rejects.
   */
  async open(name: string, isUsable: (database: Database) => Promise<boolean>): Promise<Database> {
    const before = this.#inUse.get(name);
    const { promise: closed, resolve } = Promise.withResolvers<void>();
    this.#inUse.set(name, closed);
    this.#unusedSinceMs.delete(name);
    const release = () => {
      if (this.#inUse.get(name) === closed) this.#inUse.delete(name);
      resolve();
    };
    await before;
    try {
      const database = await this.#openUsable(name, isUsable);
      return {
        table: (table) => database.table(table),
        commit: () => database.commit(),
        close: () => this.#close(database).finally(release),
      };
    } catch (error) {
      release();
      throw error;
    }
  }

  /** Removes the directories of tasks that this instance has not used for `delayMs`. */
  async removeUnused(nowMs: number, delayMs: number): Promise<void> {
    const { disk } = this.#parts;
    for (const { name } of disk.exists(this.#path) ? disk.list(this.#path) : []) {
      if (!OWN_NAME.test(name) || this.#inUse.has(name)) continue;
      const sinceMs = this.#unusedSinceMs.get(name) ?? nowMs;
      this.#unusedSinceMs.set(name, sinceMs);
      if (nowMs - sinceMs < delayMs) continue;
      const removal = disk.removeAside(`${this.#path}/${name}`);
      const done = removal.catch(() => {});
      this.#inUse.set(name, done);
      await removal.finally(() => this.#inUse.get(name) === done && this.#inUse.delete(name));
    }
  }

  /** Waits until all databases are closed, then releases the directory lock. */
  async close(): Promise<void> {
    await Promise.all(this.#inUse.values());
    this.#lock.release();
  }

  async #openUsable(name: string, isUsable: (database: Database) => Promise<boolean>): Promise<Database> {
    const { disk, logger, openDatabase } = this.#parts;
    const path = `${this.#path}/${name}`;
    let database: Database | null = null;
    try {
      database = await openDatabase(path);
      if (await isUsable(database)) return database;
    } catch (error) {
      if (!(error instanceof DatabaseError)) {
        if (database !== null) await this.#close(database);
        throw error;
      }
      logger.warn(`restoring the stores of task ${name} from the cluster`, { reason: error.message });
    }
    if (database !== null) await this.#close(database);
    disk.remove(path);
    return await openDatabase(path);
  }

  async #close(database: Database): Promise<void> {
    await database.close().catch((error) =>
      this.#parts.logger.warn("failed to save the local stores", { reason: messageOf(error) })
    );
  }
}
