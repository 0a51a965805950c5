/**
 * Files and directories, with explicit durability. A crash may lose, partly write or reorder any data that is not
 * synced.
 */

import type { Mount } from "./mount.ts";

/** Why a disk operation failed. */
export type DiskErrorCode =
  | "not-found"
  | "exists"
  | "no-space"
  | "too-many-files"
  | "denied"
  | "io"
  | "locked"
  | "not-a-directory";

/** A disk operation failed. `message` names the operation and the path. */
export class DiskError extends Error {
  override readonly name = "DiskError";
  readonly code: DiskErrorCode;
  readonly path: string;

  constructor(code: DiskErrorCode, path: string, message: string) {
    super(message);
    this.code = code;
    this.path = path;
  }

  /** True for a temporary error: too many open files, or a full disk. */
  get isTransient(): boolean {
    return this.code === "too-many-files" || this.code === "no-space";
  }
}

/** A file open for reading and writing at explicit positions. All failures are {@link DiskError}. */
export interface DiskFile {
  readonly path: string;
  /** The file's size in bytes after the last operation on this object. */
  readonly size: number;
  /**
   * Writes all of `bytes` at `position`, synchronously. The bytes reach the page cache, but not
   * necessarily the disk. If the disk is full, the file is truncated to its previous size.
   */
  write(bytes: Uint8Array, position: number): void;
  /**
   * Writes like {@link write}, but without blocking the event loop. It is meant for large background writes. `bytes`
   * must not change until it resolves. A failed write is not undone.
   */
  writeAside(bytes: Uint8Array, position: number): Promise<void>;
  /**
   * Synchronously fills `target` with the file's bytes from `position` on. Returns the number of bytes read, which is
   * less than requested only at the end of the file.
   */
  readNow(target: Uint8Array, position: number): number;
  /**
   * Like {@link readNow}, but does not block the event loop. Use it for bytes that are probably not cached. On a pipe,
   * it ignores `position` and reads the bytes that have arrived.
   */
  read(target: Uint8Array, position: number): Promise<number>;
  /**
   * Whether this range can be read without waiting for the disk. False if the operating system does not provide this
   * information.
   */
  isCached?(position: number, length: number): boolean;
  /** Truncates the file to `size` bytes, or extends it with zeros. */
  truncate(size: number): void;
  /** Like {@link truncate} without blocking the event loop: freeing the space of a large file takes long. */
  shrink(size: number): Promise<void>;
  /** Resolves when all data written before the call is durable (fdatasync). Concurrent calls may share one sync. */
  sync(): Promise<void>;
  /**
   * Moves a range from the page cache to the disk, without making it durable. Resolves with the milliseconds that
   * the disk took. After a failure, the bytes may be lost although a later {@link sync} succeeds.
   */
  writeBack(from: number, length: number): Promise<number>;
  close(): void;
}

/** One entry of a directory. */
export interface DirectoryEntry {
  readonly name: string;
  readonly isDirectory: boolean;
}

/** Space on the file system that holds a path, in bytes. */
export interface DiskSpace {
  readonly totalBytes: number;
  /** The space that an unprivileged process can still use. */
  readonly freeBytes: number;
}

/** A lock on a directory. This process holds it until it releases the lock or exits. */
export interface DirectoryLock {
  release(): void;
}

/** How a file is opened. */
export interface OpenOptions {
  readonly create?: boolean;
  readonly exclusive?: boolean;
  readonly readOnly?: boolean;
  /** Called when the system has closed the file. After `close` that waits for the operations that still run. */
  readonly onClosed?: () => void;
}

export interface Disk {
  /** The limit on the total number of open files and connections, if it is known. */
  readonly openFilesLimit?: number;
  /**
   * The minimum number of bytes that is worth a {@link DiskFile.writeBack}. Absent if the disk gains nothing from that
   * call.
   */
  readonly writeBackBytes?: number | undefined;
  /**
   * Registers a callback that is called when the open-file limit is reached. The callback closes some files and reports
   * whether it closed any. Returns a function that unregisters the callback.
   */
  onScarceFiles?(close: () => boolean): () => void;
  /**
   * Keeps `count` spare file descriptors open. When the open-file limit is reached and no other file can be closed, a
   * spare descriptor is closed to make room. Call this method regularly to replace the closed descriptors.
   *
   * Returns a lower bound for the number of open files and connections.
   */
  reserveDescriptors?(count: number): number;
  /**
   * Identifies the current boot of the operating system, if known. If the id has not changed, the machine has not
   * restarted. Even unsynced writes of an earlier process are then intact.
   */
  readonly bootId?: string | undefined;
  /**
   * Non-blocking access to the same files, for paths that may hang, such as NFS. Absent if nothing on this disk can
   * hang.
   */
  readonly mount?: Mount;
  /**
   * Opens a file. The options are:
   * - `create`: creates the file if it is missing.
   * - `exclusive`: fails with "exists" if the file exists.
   * - `readOnly`: opens the file without write access. Never combine it with the other options.
   */
  open(path: string, options?: OpenOptions): DiskFile;
  /** The whole of a small file. Fails with "not-found" when absent. */
  readFile(path: string): Uint8Array<ArrayBuffer>;
  /**
   * Replaces a small file atomically: after a crash, the file has either all of its old content or all of its new
   * content. Writes and syncs `path.tmp`, renames it to `path`, and syncs the directory.
   */
  writeFileAtomic(path: string, bytes: Uint8Array): Promise<void>;
  exists(path: string): boolean;
  /**
   * Like {@link exists}, without blocking the event loop. A lookup can block while other operations use the directory.
   */
  existsAside(path: string): Promise<boolean>;
  /** The entries of a directory, sorted by name. Fails with "not-found" when absent. */
  list(path: string): DirectoryEntry[];
  /** The size of a file in bytes. */
  fileSize(path: string): number;
  /**
   * Whether the file's content has another name: it has several hard links, or `path` is a symbolic link. Absent on a
   * disk without links.
   */
  hasOtherName?(path: string): boolean;
  /** Returns the time of the last write to the file, in Unix milliseconds. */
  modifiedMs(path: string): number;
  /** Makes a directory and its parents; nothing happens when it is there. */
  makeDirectory(path: string): void;
  /**
   * Removes the permissions of users other than the owner and the group. It does nothing if this process may not change
   * them, or if the file system has none.
   */
  makePrivate?(path: string): void;
  /** Resolves `path` against the working directory. Missing on a disk without one, such as a simulated disk. */
  absolutePath?(path: string): string;
  /** Windows refuses with "denied" if `from` is a directory with an open file in it, or if `to` is open. */
  rename(from: string, to: string): void;
  /** Removes a file or a whole directory; nothing happens when absent. */
  remove(path: string): void;
  /** Like {@link remove}, without blocking the event loop while the system frees the space. */
  removeAside(path: string): Promise<void>;
  /** Resolves when the creations, renames and removals in a directory are durable. */
  syncDirectory(path: string): Promise<void>;
  /** Declares that nothing in a directory has to survive a crash of the machine: syncs there return at once. */
  skipSyncsIn?(path: string): void;
  /**
   * Speeds up shutdown. After this call, each sync flushes all file systems that contain `paths`, instead of a single
   * file. Concurrent syncs share one flush, so thousands of small files take no longer than a few. The drawback is that
   * the data of other programs is flushed too.
   *
   * `atOnce` is the number of files that may be written concurrently. Resolves with false if the system does not
   * support this mode.
   */
  syncTogether?(paths: readonly string[], atOnce: number): Promise<boolean>;
  space(path: string): DiskSpace;
  /**
   * Takes an exclusive lock on a directory through its `.lock` file. Fails with "locked" if the lock is already held.
   */
  lockDirectory(path: string): DirectoryLock;
}

/** Returns `path` as Kafka reports a log directory: absolute, unless the disk has no working directory. */
export function absolutePathOn(disk: Disk, path: string): string {
  return disk.absolutePath?.(path) ?? path;
}
