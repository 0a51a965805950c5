/**
 * Rows sorted by id; all kinds of stores are built on them. The rows are in memory, or in a table on disk with a cache
 * in front. A row that changes several times between two commits is written to the changelog once, unless the cache is
 * evicted in between.
 */

import { partitionPoint } from "../../../common/core/collections/lists.ts";
import type { Table } from "../../../common/platform/database.ts";
import { STATED_TYPES, type StatedType } from "../../../common/schemas/wire_format.ts";
import type { Journal } from "../../task/journal.ts";
import { bytesOfHeld, type Cell, type Held, heldBytes } from "./cell.ts";
import { bytesOfId, idOfBytes } from "./key_codec.ts";
import type { StateMemory } from "./memory.ts";

/** Writes a row to the changelog. `value` is null if the row was removed. */
export type LogRow = (
  id: string,
  value: Uint8Array | null,
  timestamp: number,
  keyType: StatedType | null,
) => void;

interface Entry {
  readonly id: string;
  /** The serialized value. Null marks a removal that has not been written to the changelog or the disk table yet. */
  held: Held | null;
  timestamp: number;
  keyType: StatedType | null;
  /**
   * Whether the row's last change must still be written to the changelog (`isUnlogged`) or to the table on disk
   * (`isUnsaved`).
   */
  isUnlogged: boolean;
  isUnsaved: boolean;
  /**
   * Whether an earlier value of the row may exist in the changelog (`wasLogged`) or in the table on disk (`wasSaved`).
   * If `wasLogged` is false, removing the row needs no tombstone in the changelog.
   */
  wasLogged: boolean;
  wasSaved: boolean;
}

function newEntry(
  id: string,
  { held, timestamp, keyType }: Omit<Cell, "held"> & Pick<Entry, "held">,
  isOld: boolean,
): Entry {
  return {
    id,
    held,
    timestamp,
    keyType,
    isUnlogged: false,
    isUnsaved: false,
    wasLogged: isOld,
    wasSaved: isOld,
  };
}

/**
 * The memory overhead of an entry, including its slot in the map. The characters of its id and value are not included.
 */
const ENTRY_BYTES = 160;
/** A table with fewer rows than this is loaded completely when it is attached, so it needs no look-ups on disk. */
const PRELOADED_ROWS = 5_000;
/** The number of rows in the first page of a scan. It is small, because most callers need only a few rows. */
const FIRST_PAGE_ROWS = 4;
const MAX_PAGE_ROWS = 256;

const timestampBytes = new Uint8Array(8);
const timestampView = new DataView(timestampBytes.buffer);

/**
 * On disk, a row is its timestamp as a double, and then its value. If its key has a type, this byte and the index of the
 * type come first. A double that begins with this byte is NaN or below -1e303, and so is no timestamp.
 */
const HAS_KEY_TYPE = 0xff;

function savedBytes({ held, timestamp, keyType }: Cell): Uint8Array {
  const at = keyType === null ? 0 : 2;
  const bytes = bytesOfHeld(held, at + 8);
  if (keyType !== null) bytes.set([HAS_KEY_TYPE, STATED_TYPES.indexOf(keyType)]);
  timestampView.setFloat64(0, timestamp);
  for (let index = 0; index < 8; index++) bytes[at + index] = timestampBytes[index]!;
  return bytes;
}

function savedCell(bytes: Uint8Array): Cell {
  const keyType = bytes[0] === HAS_KEY_TYPE ? STATED_TYPES[bytes[1]!]! : null;
  const at = keyType === null ? 0 : 2;
  for (let index = 0; index < 8; index++) timestampBytes[index] = bytes[at + index]!;
  return { held: bytes.subarray(at + 8), timestamp: timestampView.getFloat64(0), keyType };
}

export class Rows {
  readonly #store: string;
  readonly #memory: StateMemory;
  readonly #logRow: LogRow;
  readonly #journal: Journal | null;
  #table: Table | null = null;
  #entries = new Map<string, Entry>();
  #isFullyInMemory = true;
  /** The sorted ids of all rows. Built at the first scan, and only if the rows are in memory. */
  #sorted: SortedIds | null = null;
  #unlogged: Entry[] = [];
  #unsaved: string[] = [];
  /** Counts changes, so that a scan knows when its page is outdated. */
  #version = 0;
  /**
   * Caches the last id that was not found in the table, because a store often looks up a row twice before adding it.
   */
  #missingId: string | null = null;
  /**
   * This table's id in the Bloom filter that all tables share. The filter remembers which rows were evicted from the
   * cache.
   *
   * Null if the table has rows on disk that were never added to the filter. The table then cannot use the filter.
   */
  #bloomFilterId: number | null = null;
  usedBytes = 0;

  constructor(store: string, memory: StateMemory, logRow: LogRow, journal: Journal | null = null) {
    this.#journal = journal;
    this.#store = store;
    this.#memory = memory;
    this.#logRow = logRow;
  }

  /**
   * Makes `table` the storage for the rows from now on. The table's existing rows become the initial content. Call it
   * before the first change.
   */
  attach(table: Table): void {
    this.#table = table;
    this.#memory.caches.add(this);
    const rows = table.scan(bytesOfId(""), null, PRELOADED_ROWS);
    this.#isFullyInMemory = rows.length < PRELOADED_ROWS;
    if (this.#isFullyInMemory) this.#bloomFilterId = this.#memory.evicted.newOwner();
    for (const [key, value] of this.#isFullyInMemory ? rows : []) {
      this.#cache(idOfBytes(key), savedCell(value));
    }
    this.#memory.trimCaches();
  }

  /** Returns the cell of a row, or null. The cell is valid only until the next change. */
  get(id: string): Cell | null {
    const entry = this.#entries.get(id);
    if (entry !== undefined) return entry.held === null ? null : entry as Cell;
    if (this.#isMissing(id)) return null;
    const bytes = this.#table!.get(bytesOfId(id));
    if (bytes === null) {
      this.#missingId = id;
      return null;
    }
    const cell = savedCell(bytes);
    this.#cache(id, cell);
    this.#memory.trimCaches();
    return cell;
  }

  /**
   * Sets a row to the serialized value `held`, or removes the row if `held` is null. Queues the change for the
   * changelog.
   */
  put(id: string, held: Held | null, timestamp: number, keyType: StatedType | null = null): void {
    if (this.#journal?.isOpen) this.#noteUndo(id, "put");
    const entry = this.#change(id, held, timestamp, keyType);
    if (!entry.isUnlogged) this.#unlogged.push(entry);
    entry.isUnlogged = held !== null || entry.wasLogged || !entry.isUnlogged;
    this.#dropIfDone(entry);
    this.#memory.trimCaches();
  }

  /** Sets a row without writing the change to the changelog. */
  set(id: string, held: Held | null, timestamp: number, keyType: StatedType | null = null): void {
    if (this.#journal?.isOpen) this.#noteUndo(id, "set");
    const former = this.#entries.get(id);
    if (former?.isUnlogged) this.#log(former);
    const entry = this.#change(id, held, timestamp, keyType);
    entry.wasLogged = true;
    this.#dropIfDone(entry);
    this.#memory.trimCaches();
  }

  /**
   * Yields the rows with ids from `from` up to, but excluding, `before`. A null `before` means no upper bound. Rows may
   * be changed during the iteration.
   */
  *range(from: string, before: string | null): Generator<[id: string, cell: Cell]> {
    for (let limit = FIRST_PAGE_ROWS, isEnd = false; !isEnd;) {
      const page = this.#page(from, before, limit);
      const version = this.#version;
      isEnd = page.isLast;
      limit = Math.min(4 * limit, MAX_PAGE_ROWS);
      for (const row of page.rows) {
        yield row;
        from = `${row[0]}\0`;
        if (version === this.#version) continue;
        limit = FIRST_PAGE_ROWS;
        isEnd = false;
        break;
      }
    }
  }

  /** Writes the changes since the last call to the changelog. */
  log(): void {
    const entries = this.#unlogged;
    this.#unlogged = [];
    for (const entry of entries) {
      if (!entry.isUnlogged) continue;
      this.#log(entry);
      this.#dropIfDone(entry);
    }
  }

  /**
   * Writes all changes since the last call to the disk table. The changes are sorted, so that each page of the table is
   * written only once.
   */
  save(): void {
    if (this.#unsaved.length === 0) return;
    for (const id of this.#unsaved.sort()) {
      const entry = this.#entries.get(id);
      if (entry?.isUnsaved !== true) continue;
      this.#table!.put(bytesOfId(id), entry.held === null ? null : savedBytes(entry as Cell));
      entry.isUnsaved = false;
      entry.wasSaved = true;
      this.#dropIfDone(entry);
    }
    this.#unsaved = [];
  }

  /** Writes the pending changes to the changelog and the disk table, and then empties the cache. */
  evict(): void {
    this.log();
    this.save();
    if (this.#bloomFilterId !== null) {
      for (const id of this.#entries.keys()) this.#memory.evicted.add(this.#bloomFilterId, id);
    }
    this.#isFullyInMemory = false;
    this.#clear();
  }

  /** Frees the memory, and forgets changes that were not written. */
  close(): void {
    this.#clear();
    this.#unlogged = [];
    this.#unsaved = [];
    this.#memory.caches.delete(this);
  }

  #noteUndo(id: string, how: "put" | "set"): void {
    const { held = null, timestamp = 0, keyType = null } = this.get(id) ?? {};
    this.#journal!.onUndo(() => this[how](id, held, timestamp, keyType));
  }

  /** Whether an uncached row is known to be absent from the disk too. If so, the disk look-up can be skipped. */
  #isMissing(id: string): boolean {
    return this.#isFullyInMemory || id === this.#missingId ||
      (this.#bloomFilterId !== null && !this.#memory.evicted.mayHave(this.#bloomFilterId, id));
  }

  #page(from: string, before: string | null, limit: number): { rows: [string, Cell][]; isLast: boolean } {
    if (this.#isFullyInMemory) {
      this.#sorted ??= new SortedIds([...this.#entries.keys()].filter((id) => this.get(id) !== null));
      const ids = this.#sorted.from(from, limit);
      const rows: [string, Cell][] = [];
      for (const id of ids) {
        if (before === null || id < before) rows.push([id, this.#entries.get(id) as Cell]);
      }
      return { rows, isLast: ids.length === 0 || rows.length < ids.length };
    }
    this.save();
    const found = this.#table!.scan(bytesOfId(from), before === null ? null : bytesOfId(before), limit);
    return {
      rows: found.map(([key, value]) => [idOfBytes(key), savedCell(value)]),
      isLast: found.length < limit,
    };
  }

  #cache(id: string, cell: Cell): void {
    this.#addUsedBytes(ENTRY_BYTES + id.length + heldBytes(cell.held));
    this.#entries.set(id, newEntry(id, cell, true));
  }

  #change(id: string, held: Held | null, timestamp: number, keyType: StatedType | null): Entry {
    let entry = this.#entries.get(id);
    this.#addUsedBytes(
      heldBytes(held) + (entry === undefined ? ENTRY_BYTES + id.length : -heldBytes(entry.held)),
    );
    if (entry === undefined) {
      this.#entries.set(id, entry = newEntry(id, { held: null, timestamp, keyType }, !this.#isMissing(id)));
    }
    if (entry.held === null && held !== null) this.#sorted?.add(id);
    if (entry.held !== null && held === null) this.#sorted?.remove(id);
    entry.held = held;
    entry.timestamp = timestamp;
    entry.keyType = keyType;
    if (held === null && !entry.wasSaved) entry.isUnsaved = false;
    else if (this.#table !== null && !entry.isUnsaved) {
      entry.isUnsaved = true;
      this.#unsaved.push(id);
    }
    this.#missingId = null;
    this.#version++;
    return entry;
  }

  #log(entry: Entry): void {
    entry.isUnlogged = false;
    entry.wasLogged = true;
    const { id, held, timestamp, keyType } = entry;
    this.#logRow(id, held === null ? null : bytesOfHeld(held), timestamp, keyType);
  }

  #dropIfDone({ id, held, isUnlogged, isUnsaved }: Entry): void {
    if (held !== null || isUnlogged || isUnsaved) return;
    this.#entries.delete(id);
    this.#addUsedBytes(-ENTRY_BYTES - id.length);
  }

  #addUsedBytes(bytes: number): void {
    if (this.#table === null) this.#memory.take(bytes, this.#store);
    else this.#memory.cachedBytes += bytes;
    this.usedBytes += bytes;
  }

  #clear(): void {
    this.#addUsedBytes(-this.usedBytes);
    this.#entries = new Map();
    this.#sorted = null;
  }
}

// A sorted set of row ids. It is split into chunks, so that an insertion or removal moves only a few ids.

const CHUNK_LENGTH = 256;

const placeIn = (chunk: readonly string[], id: string) =>
  partitionPoint(chunk.length, (at) => chunk[at]! < id);

class SortedIds {
  /** The ids in ascending order, split into chunks. No chunk is empty. */
  readonly #chunks: string[][] = [];

  constructor(ids: string[]) {
    ids.sort();
    for (let at = 0; at < ids.length; at += CHUNK_LENGTH) this.#chunks.push(ids.slice(at, at + CHUNK_LENGTH));
  }

  /** Adds an id that is not in the set. */
  add(id: string): void {
    const index = Math.min(this.#chunkOf(id), this.#chunks.length - 1);
    const chunk = this.#chunks[index];
    if (chunk === undefined) return void this.#chunks.push([id]);
    chunk.splice(placeIn(chunk, id), 0, id);
    if (chunk.length >= 2 * CHUNK_LENGTH) this.#chunks.splice(index + 1, 0, chunk.splice(CHUNK_LENGTH));
  }

  /** Removes an id that is in the set. */
  remove(id: string): void {
    const index = this.#chunkOf(id);
    const chunk = this.#chunks[index]!;
    chunk.splice(placeIn(chunk, id), 1);
    if (chunk.length === 0) this.#chunks.splice(index, 1);
  }

  /** Up to `limit` ids starting at `id`; fewer at the end of a chunk. */
  from(id: string, limit: number): string[] {
    const chunk = this.#chunks[this.#chunkOf(id)] ?? [];
    const place = placeIn(chunk, id);
    return chunk.slice(place, place + limit);
  }

  /** Returns the index of the first chunk whose last id is at or after `id`. */
  #chunkOf(id: string): number {
    const chunks = this.#chunks;
    return partitionPoint(chunks.length, (at) => chunks[at]![chunks[at]!.length - 1]! < id);
  }
}
