/**
 * SQLite databases that detect a corrupt file.
 *
 * SQLite has checksums for its write-ahead log (WAL), but not for the main file. So this module saves the main file's
 * checksum in a separate `.seal` file.
 * - The main file changes only during a WAL checkpoint.
 * - The checksum is verified when the database is opened, and before each checkpoint.
 * - A crash during a checkpoint leaves a wrong checksum. The caller then rebuilds the database. A database that has
 *   failed for any reason is deleted, with its directory, when it is closed.
 */

import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import type { DatabaseSync } from "node:sqlite";
import zlib from "node:zlib";
import { messageOf } from "../../core/errors.ts";
import { type Database, DatabaseError, type Table } from "../database.ts";

const PAGE_CACHE_KIB = 2_048;
/**
 * A WAL checkpoint runs when the write-ahead log is larger than this size, and also larger than a quarter of the main
 * file.
 */
const CHECKPOINT_BYTES = 16_777_216;
const READ_BYTES = 1_048_576;
const CHECKSUM_BYTES = 4;

export async function openSqliteDatabase(directory: string): Promise<Database> {
  const database = new SqliteDatabase(directory);
  await database.open();
  return database;
}

async function checksumOf(path: string): Promise<number> {
  const file = await open(path);
  try {
    const buffer = new Uint8Array(READ_BYTES);
    for (let checksum = 0;;) {
      const { bytesRead } = await file.read(buffer, 0, READ_BYTES, null);
      if (bytesRead === 0) return checksum | 0;
      checksum = zlib.crc32(buffer.subarray(0, bytesRead), checksum);
    }
  } finally {
    await file.close();
  }
}

const sizeOf = (path: string) => statSync(path, { throwIfNoEntry: false })?.size ?? 0;

class SqliteDatabase implements Database {
  readonly #directory: string;
  readonly #path: string;
  #sqlite: DatabaseSync | null = null;
  /** The checksum of the main file. */
  #checksum = 0;
  #failure: DatabaseError | null = null;
  #checkpointing: Promise<void> = Promise.resolve();

  constructor(directory: string) {
    this.#directory = directory;
    this.#path = join(directory, "state.sqlite");
  }

  async open(): Promise<void> {
    // An import would make users' bundlers try to resolve it.
    const { DatabaseSync: Sqlite } = process.getBuiltinModule("node:sqlite") as typeof import("node:sqlite");
    try {
      mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
      const isNew = sizeOf(this.#path) === 0;
      if (isNew) rmSync(`${this.#path}-wal`, { force: true });
      const sealedVersion = isNew ? 0 : await this.#readSeal();
      const sqlite = this.#sqlite = new Sqlite(this.#path);
      sqlite.exec(
        "pragma locking_mode = exclusive; pragma journal_mode = wal; pragma synchronous = normal; " +
          `pragma wal_autocheckpoint = 0; pragma cache_size = -${PAGE_CACHE_KIB}`,
      );
      if (isNew) await this.#seal(0);
      // Checks that the write-ahead log belongs to this database file. For this check, each commit copies the file's
      // checksum into SQLite's `user_version` field.
      if (![sealedVersion, this.#checksum].includes(this.#version())) {
        throw this.#corruptionError("its write-ahead log belongs to another file");
      }
      sqlite.exec("begin");
    } catch (error) {
      const failure = this.#fail(error);
      await this.close();
      throw failure;
    }
  }

  table(name: string): Table {
    const table = `"${name.replaceAll('"', '""')}"`;
    const { get, put, remove, scan, scanAll } = this.#run(() => {
      const sqlite = this.#sqlite!;
      sqlite.exec(`create table if not exists ${table} (k blob primary key, v blob) without rowid`);
      return {
        get: sqlite.prepare(`select v from ${table} where k = ?`),
        put: sqlite.prepare(`replace into ${table} values (?, ?)`),
        remove: sqlite.prepare(`delete from ${table} where k = ?`),
        scan: sqlite.prepare(`select k, v from ${table} where k >= ? and k < ? order by k limit ?`),
        scanAll: sqlite.prepare(`select k, v from ${table} where k >= ? order by k limit ?`),
      };
    });
    return {
      get: (key) =>
        this.#run(() => {
          const row = get.get(storedKey(key));
          return row === undefined ? null : this.#checked(key, row["v"]);
        }),
      put: (key, value) =>
        void this.#run(() =>
          value === null ? remove.run(storedKey(key)) : put.run(storedKey(key), withChecksum(key, value))
        ),
      scan: (from, before, limit) =>
        this.#run(() => {
          const rows = before === null
            ? scanAll.all(storedKey(from), limit)
            : scan.all(storedKey(from), storedKey(before), limit);
          return rows.map(({ k, v }) => {
            const key = k instanceof Uint8Array ? k : NO_BYTES;
            return [key, this.#checked(key, v)];
          });
        }),
    };
  }

  async commit(): Promise<void> {
    await this.#checkpointing;
    this.#run(() => this.#sqlite!.exec(`pragma user_version = ${this.#checksum}; commit`));
    if (sizeOf(`${this.#path}-wal`) > Math.max(CHECKPOINT_BYTES, sizeOf(this.#path) / 4)) {
      // Opens the next transaction before the WAL checkpoint starts, because callers may write during the checkpoint.
      // Inside a transaction their writes stay uncommitted, even if SQLite spills them to disk.
      this.#run(() => this.#sqlite!.exec("begin"));
      this.#checkpointing = this.#checkpoint().catch((error) => void this.#fail(error));
      await this.#checkpointing;
      this.#run(() => {});
    } else this.#run(() => this.#sqlite!.exec("begin"));
  }

  async close(): Promise<void> {
    await this.#checkpointing;
    const sqlite = this.#sqlite;
    this.#sqlite = null;
    const wasHealthy = this.#failure === null;
    this.#failure ??= new DatabaseError(`${this.#path}: the database is closed`, false);
    let isKept = wasHealthy;
    try {
      if (wasHealthy && sqlite !== null) {
        sqlite.exec("rollback");
        const version = this.#version(sqlite);
        const isChanged = sizeOf(`${this.#path}-wal`) > 0;
        if (isChanged) await this.#verify();
        sqlite.exec("pragma wal_checkpoint(truncate)");
        if (isChanged) await this.#seal(version);
      }
    } catch (error) {
      isKept = false;
      throw this.#errorOf(error);
    } finally {
      sqlite?.close();
      // Deletes a failed database, because the next open would reject it anyway. SQLite changes the database file when
      // it closes, so the checksum saved in the `.seal` file is now wrong.
      if (!isKept) rmSync(this.#directory, { recursive: true, force: true });
    }
  }

  /**
   * Runs a WAL checkpoint, which copies the write-ahead log into the database file. Verifies the file's checksum before
   * the checkpoint, and saves the new checksum afterwards. Skips the checkpoint if a caller writes to the database
   * during the verification.
   */
  async #checkpoint(): Promise<void> {
    const sqlite = this.#sqlite!;
    const changes = () => sqlite.prepare("select total_changes() as n").get()!["n"];
    const before = changes();
    await this.#verify();
    if (changes() !== before) return;
    sqlite.exec("commit; pragma wal_checkpoint(truncate); begin");
    await this.#seal(this.#version());
  }

  #version(sqlite = this.#sqlite!): number {
    return Number(sqlite.prepare("pragma user_version").get()!["user_version"]);
  }

  /** Verifies the main file against the checksum in the `.seal` file, and returns the `user_version` saved there. */
  async #readSeal(): Promise<number> {
    const path = `${this.#path}.seal`;
    const seal = /^(-?\d+) (-?\d+)\n$/.exec(sizeOf(path) > 0 ? readFileSync(path, "latin1") : "");
    if (seal === null) throw this.#corruptionError("its checksum is missing");
    this.#checksum = Number(seal[1]);
    await this.#verify();
    return Number(seal[2]);
  }

  async #verify(): Promise<void> {
    if (await checksumOf(this.#path) !== this.#checksum) throw this.#corruptionError("checksum mismatch");
  }

  async #seal(version: number): Promise<void> {
    this.#checksum = await checksumOf(this.#path);
    writeFileSync(`${this.#path}.seal`, `${this.#checksum} ${version}\n`);
  }

  /**
   * Verifies a row's checksum, and returns its value without the checksum. This detects corruption while the database
   * is open.
   */
  #checked(key: Uint8Array, stored: unknown): Uint8Array {
    if (stored instanceof Uint8Array && stored.length >= CHECKSUM_BYTES) {
      const value = stored.subarray(CHECKSUM_BYTES);
      const found = stored[0]! | stored[1]! << 8 | stored[2]! << 16 | stored[3]! << 24;
      if (found === rowChecksum(key, value)) return value;
    }
    throw this.#corruptionError("checksum mismatch in a row");
  }

  /**
   * Runs a database operation. After one failure, all later operations fail too, because SQLite may have rolled back
   * the writes since the last commit.
   */
  #run<T>(operation: () => T): T {
    if (this.#failure !== null) throw this.#failure;
    try {
      return operation();
    } catch (error) {
      throw this.#fail(error);
    }
  }

  #fail(error: unknown): DatabaseError {
    return this.#failure ??= this.#errorOf(error);
  }

  #errorOf(error: unknown): DatabaseError {
    if (error instanceof DatabaseError) return error;
    const reason = messageOf(error);
    const isCorruption = /malformed|corrupt|not a database|ENOENT|EISDIR|ENOTDIR|EEXIST/.test(reason);
    return isCorruption
      ? this.#corruptionError(reason)
      : new DatabaseError(`${this.#path}: ${reason}`, false);
  }

  #corruptionError(reason: string): DatabaseError {
    return new DatabaseError(`${this.#path} is corrupt: ${reason}`, true);
  }
}

const NO_BYTES = new Uint8Array(0);

/**
 * Stores the empty key as empty text, because runtimes bind an empty array as NULL. Empty text sorts before all byte
 * strings, so the order stays correct.
 */
const storedKey = (key: Uint8Array) => key.length === 0 ? "" : key;

/** Computes the FNV-1a hash of a row in JavaScript. Rows are short, so a native call would cost more than the loop. */
function rowChecksum(key: Uint8Array, value: Uint8Array): number {
  let hash = 0x811c9dc5 | 0;
  for (let index = 0; index < key.length; index++) hash = Math.imul(hash ^ key[index]!, 0x01000193);
  for (let index = 0; index < value.length; index++) hash = Math.imul(hash ^ value[index]!, 0x01000193);
  return hash;
}

/** A buffer that is reused for all short rows. That is safe, because SQLite copies bound values. */
const shortRow = new Uint8Array(4_096);

function withChecksum(key: Uint8Array, value: Uint8Array): Uint8Array {
  const length = CHECKSUM_BYTES + value.length;
  const stored = length <= shortRow.length ? shortRow.subarray(0, length) : new Uint8Array(length);
  const checksum = rowChecksum(key, value);
  for (let index = 0; index < CHECKSUM_BYTES; index++) stored[index] = checksum >> 8 * index;
  stored.set(value, CHECKSUM_BYTES);
  return stored;
}
