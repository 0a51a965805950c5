/**
 * A segment is a `.log` file of batches that starts at a base offset. It has an offset index and a time index. Only the
 * last (active) segment of a log is written. The indexes of the active segment stay in memory, and are saved to their
 * files by the log's flusher after the segment is sealed, or at a clean shutdown.
 *
 * The segment also holds its aborted transactions. A pool may close its file at any time unless it is pinned; the next
 * use reopens it.
 */

import { assert } from "../../../common/core/assert.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { type Disk, DiskError, type DiskFile } from "../../../common/platform/disk.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import { NO_TIMESTAMP } from "../../../common/records/batch.ts";
import { readIfPresent } from "../files/checkpoint_file.ts";
import {
  DELETED_SUFFIX,
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  offsetPath,
  SEGMENT_FILE_SUFFIXES,
  TIME_INDEX_SUFFIX,
  TXN_INDEX_SUFFIX,
} from "../files/file_names.ts";
import type { GrowingFile, WriteBack, Writer } from "../files/write_back.ts";
import { MAX_INDEXED_POSITION, OffsetIndex } from "./offset_index.ts";
import type { ReadBuffers } from "../read/read_buffers.ts";
import type { Poolable, SegmentPool } from "./segment_pool.ts";
import { TIME_INDEX_ENTRY_BYTES, TimeIndex } from "./time_index.ts";
import { TrustedBytes } from "./trusted_bytes.ts";
import { TxnIndex } from "./txn_index.ts";

/**
 * The order in which a segment's files are renamed: indexes first, the `.log` file last. A crash in between then leaves
 * only a segment without indexes, and indexes can be rebuilt.
 */
const LOG_LAST = SEGMENT_FILE_SUFFIXES.toReversed();
/**
 * The order in which the files of a deleted segment are renamed. The aborted-transaction index comes last, because it
 * cannot be rebuilt from the segment's batches. A crash must therefore never leave the `.log` file without that index.
 */
export const ABORTED_LAST = [TIME_INDEX_SUFFIX, OFFSET_INDEX_SUFFIX, LOG_SUFFIX, TXN_INDEX_SUFFIX];

/** Both indexes of a segment, which are built and dropped together. */
export interface SegmentIndexes {
  readonly offsets: OffsetIndex;
  readonly times: TimeIndex;
}

/** The fields of a batch that are needed to index it. */
export interface IndexedBatch {
  readonly lastOffset: number;
  readonly maxTimestamp: Long;
  readonly sizeBytes: number;
  readonly recordsCount: number;
}

/** Thrown when code opens the file of a segment that was already removed from its log. This is not a disk failure. */
class SegmentRemovedError extends DiskError {
  constructor(path: string) {
    super("not-found", path, `cannot open ${path}: the segment was removed`);
  }
}

export class Segment implements Poolable, GrowingFile {
  readonly baseOffset: number;
  /** The length of the valid bytes in the `.log` file. */
  sizeBytes: number;
  /** The approximate creation time of the segment, on the monotonic clock. */
  createdMs: number;
  /**
   * The largest timestamp of the first batch. The segment's age is measured from this timestamp. The value is -1 if
   * there is no timestamp, and -2 if it has not been read yet.
   */
  firstTimestamp: Long = NO_TIMESTAMP;
  /** The largest timestamp, -1 when there is none; NaN while it has not been read from the index. */
  maxTimestamp: Long = NO_TIMESTAMP;
  /** True while {@link maxTimestamp} comes from the time index alone, which has no checksum. */
  isTimeUnchecked = false;
  /** The last offset of the first batch that has the timestamp {@link maxTimestamp}. */
  maxTimestampOffset: number;
  /** Null while the indexes of a sealed segment are not loaded. */
  indexes: SegmentIndexes | null = null;
  /**
   * The aborted transactions that end in this segment. The list always stays in memory, because it cannot be derived
   * from the segment's batches alone.
   *
   * Null means that the list must be rebuilt, which happens only while the log is being opened.
   */
  abortedTxns: TxnIndex | null = new TxnIndex();
  /** True once nothing is appended any more. */
  sealed = false;
  /** True if the indexes were rebuilt from the batches, because the index files were missing or invalid. */
  indexesBuilt = false;
  /** Set on each use of the file, so that the pool evicts other segments first. */
  used = false;
  /** While positive, the pool neither closes the file nor evicts the indexes. */
  pins = 0;
  /**
   * While this counter is positive, the indexes stay in memory, because they are not saved yet. Unlike `pins`, it does
   * not keep the segment's file open.
   */
  indexPins = 0;
  /** The bytes that may be served without verification. */
  readonly trusted: TrustedBytes;

  readonly #disk: Disk;
  readonly #directory: string;
  readonly #pool: SegmentPool;
  readonly #writeBack: WriteBack | undefined;
  /**
   * The error of a failed write-back. The kernel may have dropped those bytes, and a later sync would still succeed.
   */
  #failure: DiskError | null = null;
  #suffix = "";
  #file: DiskFile | null = null;
  #closed = false;
  #isSuperseded = false;
  #bytesSinceIndexEntry = 0;
  /** The size at the start of the last successful {@link sync}; -1 if there was none since the last truncation. */
  #syncedBytes = -1;

  constructor(
    context: {
      readonly disk: Disk;
      readonly clock: Clock;
      readonly directory: string;
      readonly pool: SegmentPool;
      readonly writeBack?: WriteBack | undefined;
    },
    state: {
      readonly baseOffset: number;
      readonly sizeBytes: number;
      readonly createdMs: number;
      /** An extra suffix of the file names, such as `.cleaned`. It is omitted for a segment that is part of the log. */
      readonly suffix?: string;
    },
  ) {
    this.#disk = context.disk;
    this.trusted = new TrustedBytes(this, context.clock);
    this.#directory = context.directory;
    this.#pool = context.pool;
    this.#writeBack = context.writeBack;
    this.baseOffset = state.baseOffset;
    this.sizeBytes = state.sizeBytes;
    this.createdMs = state.createdMs;
    this.maxTimestampOffset = state.baseOffset;
    this.#suffix = state.suffix ?? "";
  }

  /** The buffer pool for reads of the segment's file. */
  get readBuffers(): ReadBuffers {
    return this.#pool.readBuffers;
  }

  /** The modification time of the `.log` file. Throws DiskError. */
  modifiedMs(): number {
    return this.#disk.modifiedMs(this.path(LOG_SUFFIX));
  }

  /** Throws DiskError if another program has removed or cut the `.log` file. */
  checkFile(): void {
    if (this.sizeBytes === 0) return;
    const path = this.path(LOG_SUFFIX);
    const found = this.#disk.fileSize(path);
    if (found < this.sizeBytes) {
      throw new DiskError("not-found", path, `${path} has ${found} bytes, expected ${this.sizeBytes}`);
    }
  }

  /** The path of one of the segment's files. */
  path(fileSuffix: string): string {
    return offsetPath(this.#directory, this.baseOffset, fileSuffix) + this.#suffix;
  }

  /**
   * Returns the `.log` file, and opens it if necessary. Throws DiskError, which may be a {@link SegmentRemovedError}.
   */
  file(): DiskFile {
    this.used = true;
    if (this.#failure !== null) throw this.#failure;
    if (this.#file !== null) return this.#file;
    if (this.#closed) {
      if (this.deleted) throw new SegmentRemovedError(this.path(LOG_SUFFIX));
      throw new DiskError(
        "io",
        this.path(LOG_SUFFIX),
        `cannot open ${this.path(LOG_SUFFIX)}: the segment is closed`,
      );
    }
    if (this.#isSuperseded) throw new SegmentRemovedError(this.path(LOG_SUFFIX));
    this.#file = this.#disk.open(this.path(LOG_SUFFIX), { create: this.sizeBytes === 0 });
    this.#pool.hold(this, this.#loadedIndexBytes());
    return this.#file;
  }

  /** Creates the file of an empty segment, or empties one that an earlier attempt has left. Throws DiskError. */
  createFile(): void {
    if (this.file().size > 0) this.file().truncate(0);
  }

  /** Runs `task` on the file, and keeps the file open until the task ends. */
  async withFile<T>(task: (file: DiskFile) => Promise<T>): Promise<T> {
    const file = this.file();
    this.pins++;
    try {
      const result = await task(file);
      if (this.#failure !== null) throw this.#failure;
      return result;
    } finally {
      this.pins--;
    }
  }

  /** Reads from the `.log` file, and returns the number of bytes. Throws DiskError. */
  read(target: Uint8Array, position: number): Promise<number> {
    return this.withFile((file) => {
      const length = Math.min(target.length, this.sizeBytes - position);
      if (length > 0 && file.isCached?.(position, length) === false) this.trusted.onDiskRead(position);
      return file.read(target, position);
    });
  }

  /** Sets the segment's indexes after they were loaded or built. */
  useIndexes(indexes: SegmentIndexes): void {
    this.indexes = indexes;
    if (this.sealed) this.#pool.hold(this, this.#loadedIndexBytes());
  }

  #loadedIndexBytes(): number {
    return this.indexes === null || !this.sealed
      ? 0
      : this.indexes.offsets.memoryBytes + this.indexes.times.memoryBytes;
  }

  /** Closes the file and evicts the indexes until their next use. */
  giveUp(): void {
    this.#pool.drop(this);
    this.#file?.close();
    this.#file = null;
    // Only a sealed segment drops its indexes. The indexes of the active segment exist only in memory.
    if (this.sealed && this.pins + this.indexPins === 0) this.indexes = null;
  }

  /** Appends whole batches to the file, in one write. Throws DiskError, in which case the segment is unchanged. */
  write(bytes: Uint8Array): void {
    assert(!this.sealed, "nothing is appended to a sealed segment");
    const file = this.file();
    const position = this.sizeBytes;
    try {
      file.write(bytes, position);
    } catch (error) {
      if (file.size > position) file.truncate(position);
      throw error;
    }
    this.sizeBytes = position + bytes.length;
    this.trusted.onAppended(position);
    this.#writeBack?.onWritten(this, position);
  }

  /** Returns how long a writer must wait for the disk before it writes more to this segment. */
  diskDelayMs(writer: Writer): number {
    return this.#writeBack?.delayMs(this, writer) ?? 0;
  }

  /** Returns a delay that a background writer must await if the disk is behind; otherwise undefined. */
  room(): Promise<void> | undefined {
    return this.#writeBack?.roomFor(this);
  }

  /** Resolves when no bytes of the segment are queued for write-back. That does not make them durable. */
  drained(): Promise<void> | undefined {
    return this.#writeBack?.drained(this);
  }

  /** Makes the batches durable, unless the segment is deleted. Throws DiskError. */
  async sync(): Promise<void> {
    if (this.deleted) return;
    const { sizeBytes } = this;
    await this.withFile((file) => file.sync());
    this.#syncedBytes = sizeBytes;
    this.#writeBack?.onSynced(this, sizeBytes);
  }

  /** Whether a call of {@link sync} has made all batches durable. */
  get isSynced(): boolean {
    return this.#syncedBytes === this.sizeBytes;
  }

  /**
   * Writes a range from the page cache to the disk, and returns the milliseconds taken. A write error is not thrown
   * here, but by every later use of the file.
   */
  async writeBack(from: number, length: number): Promise<number> {
    let isOpen = false;
    try {
      return await this.withFile((file) => (isOpen = true, file.writeBack(from, length)));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      // If the file could not be opened, nothing is lost: the kernel writes the bytes back later by itself.
      if (isOpen) this.#failure ??= new DiskError("io", error.path, error.message);
      return 0;
    }
  }

  /** Records a batch at `position` of the active segment, adding index entries at the same intervals as Kafka. */
  indexBatch(batch: IndexedBatch, position: number, indexIntervalBytes: number): void {
    const { offsets, times } = this.indexes!;
    if (position === 0) this.firstTimestamp = batch.maxTimestamp;
    this.noteTimestamp(batch);
    if (this.#bytesSinceIndexEntry > indexIntervalBytes && position <= MAX_INDEXED_POSITION) {
      // The file has no checksum, so its last entry may have any higher offset.
      offsets.truncateToOffset(batch.lastOffset);
      offsets.append(batch.lastOffset, position);
      times.maybeAppend(this.maxTimestamp, this.maxTimestampOffset);
      this.#bytesSinceIndexEntry = 0;
    }
    this.#bytesSinceIndexEntry += batch.sizeBytes;
  }

  /** Updates the segment's largest timestamp from `batch`. Ignores batches that compaction has emptied. */
  noteTimestamp(batch: IndexedBatch): void {
    if (batch.maxTimestamp <= this.maxTimestamp || batch.recordsCount === 0) return;
    this.maxTimestamp = batch.maxTimestamp;
    this.maxTimestampOffset = batch.lastOffset;
  }

  /**
   * Drops the index entries that point past the end of the segment. Returns the file position of the last remaining
   * entry. The caller must scan the batches from that position to recompute the segment's largest timestamp.
   */
  cutIndexesToSize(): number {
    const { offsets, times } = this.indexes!;
    offsets.truncateToPosition(this.sizeBytes);
    const last = offsets.count - 1;
    const known = last < 0 ? this.baseOffset : offsets.offsetAt(last) + 1;
    times.truncateToOffset(known);
    this.maxTimestamp = times.lastTimestamp;
    this.maxTimestampOffset = times.lastOffset;
    this.#bytesSinceIndexEntry = 0;
    return last < 0 ? 0 : offsets.positionAt(last);
  }

  /** Begins with empty indexes, to be filled by {@link indexBatch}. */
  resetIndexes(): void {
    this.indexes = { offsets: new OffsetIndex(this.baseOffset), times: new TimeIndex(this.baseOffset) };
    this.firstTimestamp = NO_TIMESTAMP;
    this.maxTimestamp = NO_TIMESTAMP;
    this.maxTimestampOffset = this.baseOffset;
    this.isTimeUnchecked = false;
    this.#bytesSinceIndexEntry = 0;
  }

  /**
   * Loads the indexes from their files. Returns false if they are missing or do not match this segment; they must then
   * be rebuilt from the batches.
   */
  loadIndexes(): boolean {
    const offsetBytes = readIfPresent(this.#disk, this.path(OFFSET_INDEX_SUFFIX));
    const timeBytes = readIfPresent(this.#disk, this.path(TIME_INDEX_SUFFIX));
    if (offsetBytes === null || timeBytes === null) return false;
    const offsets = OffsetIndex.decode(this.baseOffset, offsetBytes, this.sizeBytes);
    const times = TimeIndex.decode(this.baseOffset, timeBytes);
    if (offsets === null || times === null) return false;
    // An empty time index is correct only if no record has a timestamp, which is rare. So an empty index is rebuilt
    // once, and is accepted if it is still empty afterwards.
    if (times.count === 0 && offsets.count > 0 && !this.indexesBuilt) return false;
    this.#takeTimeFrom(times);
    this.useIndexes({ offsets, times });
    return true;
  }

  #takeTimeFrom({ lastTimestamp, lastOffset }: TimeIndex): void {
    this.isTimeUnchecked ||= lastTimestamp !== this.maxTimestamp;
    this.maxTimestamp = lastTimestamp;
    this.maxTimestampOffset = lastOffset;
  }

  /** Marks the segment as closed for appends, and completes its time index. */
  seal(): void {
    this.closeTimeIndex();
    this.sealed = true;
    if (this.indexes !== null) this.useIndexes(this.indexes);
  }

  /**
   * Adds the segment's largest timestamp as the last entry of the time index, so that it can be read later without a
   * scan.
   */
  closeTimeIndex(): void {
    if (this.maxTimestamp > NO_TIMESTAMP) {
      this.indexes?.times.maybeAppend(this.maxTimestamp, this.maxTimestampOffset);
    }
  }

  /** Reads the largest timestamp from the end of the time index file; false when the file does not provide it. */
  readMaxTimestamp(): boolean {
    const path = this.path(TIME_INDEX_SUFFIX);
    if (!this.#disk.exists(path)) return false;
    const file = this.#disk.open(path);
    try {
      const entry = new Uint8Array(TIME_INDEX_ENTRY_BYTES);
      const isWhole = file.size > 0 && file.size % entry.length === 0;
      if (!isWhole || file.readNow(entry, file.size - entry.length) < entry.length) return false;
      const last = TimeIndex.decode(this.baseOffset, entry);
      if (last === null) return false;
      this.#takeTimeFrom(last);
      return true;
    } finally {
      file.close();
    }
  }

  /**
   * Loads the aborted transactions from their file. Sets them to null if the file is invalid. An empty file counts as
   * invalid, because it may have lost its content in a power cut. Throws DiskError.
   */
  loadAbortedTxns(): void {
    const bytes = readIfPresent(this.#disk, this.path(TXN_INDEX_SUFFIX));
    if (bytes === null) this.abortedTxns = new TxnIndex();
    else this.abortedTxns = bytes.length === 0 ? null : TxnIndex.decode(bytes);
  }

  /** Writes the index files. With `sync`, resolves only when they are durable. Throws DiskError. */
  async saveIndexes(options: { readonly sync: boolean }): Promise<void> {
    const indexes = this.indexes;
    assert(indexes !== null, "the indexes of a segment are in memory when they are saved");
    await this.#saveIndex(OFFSET_INDEX_SUFFIX, indexes.offsets.encode(), options.sync);
    await this.#saveIndex(TIME_INDEX_SUFFIX, indexes.times.encode(), options.sync);
    const { abortedTxns } = this;
    if (abortedTxns === null) return;
    // An empty index needs no file. But if the file exists, it must be overwritten, because its old entries are
    // outdated.
    if (abortedTxns.count === 0 && !await this.#disk.existsAside(this.path(TXN_INDEX_SUFFIX))) return;
    await this.#saveIndex(TXN_INDEX_SUFFIX, abortedTxns.encode(), options.sync);
  }

  /**
   * Writes the index files atomically, so that a power cut cannot leave a partly written file. Use it for segments that
   * crash recovery does not check. Throws DiskError.
   */
  async replaceIndexes(): Promise<void> {
    const { offsets, times } = this.indexes!;
    await this.#disk.writeFileAtomic(this.path(OFFSET_INDEX_SUFFIX), offsets.encode());
    await this.#disk.writeFileAtomic(this.path(TIME_INDEX_SUFFIX), times.encode());
  }

  /**
   * Writes the aborted-transaction index atomically. If the index is empty, deletes the file instead, because the next
   * start would treat an empty file as corrupt. Throws DiskError.
   */
  async replaceAbortedTxns(): Promise<void> {
    const path = this.path(TXN_INDEX_SUFFIX);
    if (this.abortedTxns!.count > 0) await this.#disk.writeFileAtomic(path, this.abortedTxns!.encode());
    else this.#disk.remove(path);
  }

  async #saveIndex(suffix: string, bytes: Uint8Array, sync: boolean): Promise<void> {
    const file = this.#disk.open(this.path(suffix), { create: true });
    try {
      file.truncate(bytes.length);
      if (bytes.length > 0) file.write(bytes, 0);
      if (sync) await file.sync();
    } finally {
      file.close();
    }
  }

  /** Truncates the file. The caller rebuilds the indexes. Throws DiskError. */
  truncate(sizeBytes: number): void {
    assert(sizeBytes <= this.sizeBytes, "a truncation does not extend a segment");
    this.#syncedBytes = -1;
    this.file().truncate(sizeBytes);
    this.sizeBytes = sizeBytes;
  }

  /** True once the segment is not part of the log any more. Its file shrinks or is removed soon. */
  get deleted(): boolean {
    return this.#suffix === DELETED_SUFFIX || this.#isSuperseded;
  }

  /** Marks the segment as removed after a split, whose first part keeps its files. Running reads may still use them. */
  supersede(): void {
    this.#isSuperseded = true;
  }

  /** Renames the files with another suffix. Throws DiskError; then the files have their old names again. */
  rename(suffix: string, order: readonly string[] = LOG_LAST): void {
    const renamed: [string, string][] = [];
    try {
      for (const fileSuffix of order) {
        const path = this.path(fileSuffix);
        const target = offsetPath(this.#directory, this.baseOffset, fileSuffix) + suffix;
        if (!this.#disk.exists(path)) continue;
        this.#disk.rename(path, target);
        renamed.push([path, target]);
      }
    } catch (error) {
      for (const [path, target] of renamed.toReversed()) this.#disk.rename(target, path);
      throw error;
    }
    this.#suffix = suffix;
  }

  /** Removes the files. Throws DiskError. */
  removeFiles(): void {
    this.close();
    for (const fileSuffix of SEGMENT_FILE_SUFFIXES) this.#disk.remove(this.path(fileSuffix));
  }

  /** Removes the segment's files without blocking the event loop. */
  async removeFilesAside(): Promise<void> {
    this.close();
    for (const fileSuffix of SEGMENT_FILE_SUFFIXES) await this.#disk.removeAside(this.path(fileSuffix));
  }

  /** Closes the file permanently; the segment cannot reopen it. */
  close(): void {
    this.#closed = true;
    this.#writeBack?.forget(this);
    this.#pool.drop(this);
    this.#file?.close();
    this.#file = null;
  }
}

/**
 * Returns true if a disk operation failed only because its segment was removed meanwhile by retention or compaction.
 * The log itself is fine, and the caller may retry.
 */
export function isAboutRemoved(error: DiskError): boolean {
  return error instanceof SegmentRemovedError || error.path.endsWith(DELETED_SUFFIX);
}

/** The size of `segments` in bytes, without their indexes. */
export function totalBytes(segments: Iterable<Segment>): number {
  let bytes = 0;
  for (const { sizeBytes } of segments) bytes += sizeBytes;
  return bytes;
}
