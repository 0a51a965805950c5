/**
 * The interface of an embedded database: key-value tables in one file, ordered by key. The database is never the only
 * copy of its data, so it can be rebuilt if it is lost.
 */

/** A database operation failed. `message` names the file. */
export class DatabaseError extends Error {
  override readonly name = "DatabaseError";
  /** Whether the file is corrupt: its bytes differ from those written. */
  readonly isCorruption: boolean;

  constructor(message: string, isCorruption: boolean) {
    super(message);
    this.isCorruption = isCorruption;
  }
}

/** A key-value table. Reads see all earlier writes. All failures are {@link DatabaseError}. */
export interface Table {
  get(key: Uint8Array): Uint8Array | null;
  /** Stores `value` under `key`. A null value removes the row. */
  put(key: Uint8Array, value: Uint8Array | null): void;
  /**
   * Returns up to `limit` rows whose keys are at least `from` and below `before`. If `before` is null, the range
   * extends to the end of the table.
   */
  scan(from: Uint8Array, before: Uint8Array | null, limit: number): [key: Uint8Array, value: Uint8Array][];
}

export interface Database {
  /** Returns the table `name`, and creates it if it is missing. */
  table(name: string): Table;
  /** Commits all writes so far atomically. A crash may undo the last commits, but never a part of one. */
  commit(): Promise<void>;
  /**
   * Closes the database, and discards the writes since the last commit. A database is deleted if any operation on it
   * has failed.
   */
  close(): Promise<void>;
}

/** Opens or creates the database in a directory of its own. Rejects with {@link DatabaseError}. */
export type OpenDatabase = (directory: string) => Promise<Database>;
