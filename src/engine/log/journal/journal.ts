/**
 * Makes the appends to all logs of a data directory durable together (group commit). A sync of each segment would take
 * time in proportion to the number of partitions. So each round copies the small appends that are waiting into one
 * file, and syncs only that. The file is overwritten in place, so that a sync changes no metadata of the file system.
 * A large append is cheaper to sync in its own segment.
 *
 * The journal is a redo log, and the segments remain the truth. A checkpoint syncs the segments that have entries, and
 * then overwrites those entries with zeros. journal_replay.ts applies the remaining entries after a crash.
 *
 * The journal never needs free space: while it cannot take an entry, the segment is synced instead.
 */

import { assert } from "../../../common/core/assert.ts";
import { getOrCreate } from "../../../common/core/collections/maps.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import { SharedRuns } from "../../../common/core/work/shared_runs.ts";
import { type Disk, DiskError, type DiskFile } from "../../../common/platform/disk.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import type { DiskLatency } from "../files/disk_latency.ts";
import { JOURNAL } from "../files/file_names.ts";
import { join } from "../files/paths.ts";
import type { Segment } from "../segments/segment.ts";
import { type AppendedRange, BLOCK_BYTES, EntryBuffer, entryBytes } from "./journal_format.ts";

/** The file gets its blocks when they are first needed, and never more than these 16 MiB. */
const MAX_BLOCKS = 64;
/** From about this size on, writing the bytes twice costs more than a sync of their segment. */
const MAX_ENTRY_BYTES = 128 * 1024;
/** More syncs would occupy all I/O threads of the runtime, and the rounds would wait behind them. */
const SYNCS_AT_ONCE = 3;

/** The appended bytes of a log that are not durable yet. */
export interface PendingAppends extends AppendedRange {
  readonly segment: Segment;
  readonly endOffset: number;
}

/** The part of a log that the journal works with. */
export interface JournalWriter {
  readonly name: string;
  /** Returns null if nothing is pending, or if an entry would not be enough to recover it. */
  pendingAppends(): PendingAppends | null;
  /** Makes the pending appends durable without the journal. */
  syncPending(): void;
  /** Called when the appends are copied for the journal. */
  onCopied(appends: PendingAppends): void;
  /** Called when that copy is durable. */
  onJournaled(appends: PendingAppends): void;
  /** Resolves when the segments have everything that was copied. Throws DiskError. */
  syncCopied(): Promise<void>;
}

/** The entries that were written between two checkpoints. */
class Generation {
  readonly blocks: Block[] = [];
  readonly writers = new Set<JournalWriter>();
  /** The segments that have entries, by the name of their log. */
  readonly segments = new Map<string, Set<Segment>>();
  /** True once the segments have all these entries durably. */
  isSynced = false;
}

interface Block {
  readonly index: number;
  usedBytes: number;
}

export interface JournalParts extends Pick<Platform, "disk" | "timers"> {
  /** The data directory. */
  readonly directory: string;
  readonly latency: DiskLatency;
}

export class Journal {
  /** Called when the disk has failed. */
  onFailed: (error: DiskError) => void = () => {};
  readonly #parts: JournalParts;
  readonly #file: JournalFile;
  readonly #checkpoints = new SharedRuns(() => this.#checkpoint());
  /** The writers that wait for the next round. */
  #waiting = new Set<JournalWriter>();
  #isCommitting = false;
  #current = new Generation();
  /** The generations that a checkpoint has yet to erase. */
  #closed: Generation[] = [];
  /** Set after an error and before a close. No entries are added until a checkpoint has removed the file. */
  #mustRemove = false;
  #isStopped = false;

  constructor(parts: JournalParts) {
    this.#parts = parts;
    this.#file = new JournalFile(parts.disk, parts.directory);
  }

  /** Makes the pending appends of `writer` durable in the next round. */
  commit(writer: JournalWriter): void {
    this.#waiting.add(writer);
    if (!this.#isCommitting) void this.#commitAll();
  }

  async #commitAll(): Promise<void> {
    this.#isCommitting = true;
    while (this.#waiting.size > 0) {
      // Waits for the next event-loop iteration, so that all requests that have arrived by then share one sync.
      await this.#parts.timers.yield(true);
      const writers = this.#waiting;
      this.#waiting = new Set();
      await this.#commitRound(writers);
    }
    this.#isCommitting = false;
  }

  async #commitRound(writers: ReadonlySet<JournalWriter>): Promise<void> {
    const copied = new Map<JournalWriter, PendingAppends>();
    try {
      for (const writer of writers) {
        const appends = writer.pendingAppends();
        if (appends !== null && this.#copy(writer, appends)) copied.set(writer, appends);
        else writer.syncPending();
      }
      if (copied.size === 0) return;
      await this.#parts.latency.time(this.#file.commit());
    } catch (error) {
      this.#onError(error);
      for (const writer of writers) writer.syncPending();
      return;
    }
    for (const [writer, appends] of copied) writer.onJournaled(appends);
  }

  /** Adds an entry to the running round. Returns false if the journal cannot take it. Throws DiskError. */
  #copy(writer: JournalWriter, appends: PendingAppends): boolean {
    const sizeBytes = entryBytes(appends);
    if (sizeBytes > MAX_ENTRY_BYTES || this.#mustRemove || this.#isStopped) return false;
    const { blocks, writers, segments } = this.#current;
    let block = blocks.at(-1);
    if (block === undefined || block.usedBytes + sizeBytes > BLOCK_BYTES) {
      block = this.#file.takeBlock();
      if (block === undefined) return false;
      blocks.push(block);
      // The other half of the blocks takes the entries while this half is erased.
      if (blocks.length === MAX_BLOCKS / 2) queueMicrotask(() => this.checkpointInBackground());
    }
    if (!this.#file.add(block, appends)) return false;
    writers.add(writer);
    getOrCreate(segments, writer.name, newSet).add(appends.segment);
    writer.onCopied(appends);
    return true;
  }

  #onError(error: unknown): void {
    if (!(error instanceof DiskError)) throw error;
    this.#mustRemove = true;
    this.#file.discardRound();
    if (error.code !== "io" || this.#isStopped) return;
    this.stop();
    this.onFailed(error);
  }

  /**
   * Takes the directory offline, because a segment with entries could not be synced. The operating system may have
   * dropped its bytes, and only the next start can write them again. Returns the error for the segment's log.
   */
  failWith({ path, message }: DiskError): DiskError {
    const error = new DiskError("io", path, message);
    this.#onError(error);
    return error;
  }

  /**
   * Resolves when the file has no entries of the log `name`, or none of the segments that `isMeant` selects. Await it
   * before those segments are shortened, replaced or deleted. Throws DiskError.
   */
  async erase(name: string, isMeant: (segment: Segment) => boolean = () => true): Promise<void> {
    const hasEntries = ({ segments }: Generation) => segments.get(name)?.values().some(isMeant) === true;
    if (hasEntries(this.#current) || this.#closed.some(hasEntries)) await this.#checkpoints.run();
  }

  /** Starts a checkpoint. If it fails, the entries stay until the next one. */
  checkpointInBackground(): void {
    this.#checkpoints.run().catch((error) => {
      if (!(error instanceof DiskError)) throw error;
    });
  }

  async #checkpoint(): Promise<void> {
    if (this.#current.blocks.length > 0) this.#closed.push(this.#current);
    this.#current = new Generation();
    if (this.#closed.length === 0 && !this.#mustRemove) return;
    const mustRemove = this.#mustRemove;
    await this.#syncSegments(this.#closed);
    assert(
      this.#closed.every(({ isSynced }) => isSynced),
      "entries are erased only after their segments are synced",
    );
    if (mustRemove) await this.#removeFile();
    else if (!await this.#tryErase(this.#closed.flatMap(({ blocks }) => blocks))) await this.#checkpoint();
    this.#closed = [];
  }

  async #syncSegments(generations: readonly Generation[]): Promise<void> {
    const runs = new LimitedRuns(SYNCS_AT_ONCE);
    const writers = new Set(generations.flatMap(({ writers }) => [...writers]));
    await Promise.all(Array.from(writers, (writer) => runs.run(() => writer.syncCopied())));
    this.#mustRun();
    for (const generation of generations) generation.isSynced = true;
  }

  /** Returns false if the file must be removed instead, for example because a copy-on-write file system is full. */
  async #tryErase(blocks: readonly Block[]): Promise<boolean> {
    try {
      // One block at a time, because the sync of a round also waits for these zeros.
      for (const block of blocks) {
        this.#mustRun();
        await this.#file.erase(block);
      }
      return true;
    } catch (error) {
      this.#onError(error);
      return false;
    }
  }

  async #removeFile(): Promise<void> {
    assert(this.#current.blocks.length === 0, "a journal is removed only when the segments have its entries");
    await this.#file.remove();
    this.#mustRemove = false;
  }

  /** Throws DiskError if the journal is stopped, because its entries may then be the only durable copy of records. */
  #mustRun(): void {
    if (!this.#isStopped) return;
    throw new DiskError("io", this.#file.path, `cannot change ${this.#file.path}: the directory is offline`);
  }

  /** Syncs the segments that have entries, and removes the file, unless the journal is stopped. Throws DiskError. */
  async close(): Promise<void> {
    try {
      this.#mustRemove = true;
      if (this.#file.exists && !this.#isStopped) await this.#checkpoints.run();
    } finally {
      this.stop();
    }
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Leaves the file as it is, for the next start to replay. */
  stop(): void {
    this.#isStopped = true;
    this.#file.close();
  }
}

const newSet = () => new Set<Segment>();

/** The file of a journal and its free blocks. It is created for the first entry. All methods throw DiskError. */
class JournalFile {
  readonly path: string;
  /** Whether this process may have created the file. */
  exists = false;
  readonly #disk: Disk;
  readonly #directory: string;
  #open: { readonly file: DiskFile; readonly entries: EntryBuffer; readonly zeros: Uint8Array } | null = null;
  #isNameDurable = false;
  #blockCount = 0;
  /** The indexes of the erased blocks. */
  #free: number[] = [];
  /** The block that the buffered entries belong to. */
  #buffered: Block | null = null;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.path = join(directory, JOURNAL);
  }

  /** Returns an empty block; undefined if all blocks are in use. */
  takeBlock(): Block | undefined {
    const index = this.#free.pop();
    if (index !== undefined) return { index, usedBytes: 0 };
    if (this.#blockCount === MAX_BLOCKS) return undefined;
    const { file, zeros } = this.#open ??= {
      file: this.#disk.open(this.path, { create: true }),
      entries: new EntryBuffer(BLOCK_BYTES),
      zeros: new Uint8Array(BLOCK_BYTES),
    };
    this.exists = true;
    file.write(zeros, this.#blockCount * BLOCK_BYTES);
    return { index: this.#blockCount++, usedBytes: 0 };
  }

  /** Buffers an entry for the end of `block`. Returns false if its segment cannot be read. */
  add(block: Block, appends: PendingAppends): boolean {
    if (this.#buffered !== block) this.#writeBuffered();
    try {
      this.#open!.entries.add(appends, appends.segment.file());
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      return false;
    }
    this.#buffered = block;
    block.usedBytes += entryBytes(appends);
    assert(block.usedBytes <= BLOCK_BYTES, "an entry does not overwrite the next block");
    return true;
  }

  #writeBuffered(): void {
    const block = this.#buffered;
    if (block === null) return;
    this.#buffered = null;
    const { file, entries } = this.#open!;
    const bytes = entries.take();
    file.write(bytes, block.index * BLOCK_BYTES + block.usedBytes - bytes.length);
  }

  discardRound(): void {
    this.#buffered = null;
    this.#open?.entries.take();
  }

  /** Writes the buffered entries at once, and resolves when all entries are durable. */
  async commit(): Promise<void> {
    this.#writeBuffered();
    const open = this.#open!;
    await open.file.sync();
    if (this.#isNameDurable) return;
    await this.#disk.syncDirectory(this.#directory);
    this.#isNameDurable = this.#open === open;
  }

  async erase({ index, usedBytes }: Block): Promise<void> {
    assert(this.#buffered === null, "all buffered entries are written before a block is erased");
    assert(!this.#free.includes(index), "only a block that is in use is erased");
    const { file, zeros } = this.#open!;
    file.write(zeros.subarray(0, usedBytes), index * BLOCK_BYTES);
    await file.sync();
    this.#free.push(index);
  }

  async remove(): Promise<void> {
    this.close();
    this.#disk.remove(this.path);
    await this.#disk.syncDirectory(this.#directory);
    this.exists = this.#isNameDurable = false;
    this.#blockCount = 0;
    this.#free = [];
  }

  close(): void {
    this.#open?.file.close();
    this.#open = null;
  }
}
