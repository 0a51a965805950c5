/** Reads the entries of index files, including corrupt files and files that a broker has not closed. */

import type { Long } from "../../../common/core/bytes/long.ts";
import { ByteReader } from "../../../common/core/bytes/bytes.ts";
import { OFFSET_INDEX_ENTRY_BYTES } from "../segments/offset_index.ts";
import { TIME_INDEX_ENTRY_BYTES } from "../segments/time_index.ts";
import type { Corruption } from "./corrupt_batches.ts";

/** The size of an entry of a transaction index. */
export const TXN_INDEX_ENTRY_BYTES = 34;

export interface OffsetIndexEntry {
  /** The last offset of the batch at {@link position}. */
  readonly offset: number;
  readonly position: number;
}

export interface TimeIndexEntry {
  /** The largest timestamp of all records up to {@link offset}, in Unix milliseconds. */
  readonly timestamp: Long;
  readonly offset: number;
}

/** A transaction that was aborted, as `.txnindex` keeps it (KIP-98). */
export interface TxnIndexEntry {
  readonly producerId: Long;
  readonly firstOffset: number;
  /** The offset of the transaction's abort marker. */
  readonly lastOffset: number;
  readonly lastStableOffset: number;
}

/** The entries of an index file. */
export interface IndexEntries<Entry> {
  readonly entries: readonly Entry[];
  /** The first corruption; the entries after it are omitted. */
  readonly corruption: Corruption | null;
  /** The number of trailing zero bytes. A running or crashed broker preallocated this space for more entries. */
  readonly unusedBytes: number;
}

interface Layout<Entry> {
  readonly entryBytes: number;
  /** Reads one entry. Throws DecodeError. */
  read(reader: ByteReader): Entry;
  /** Returns what is wrong with `entry`, or null if it is valid. `before` is the previous entry. */
  check(entry: Entry, before: Entry | undefined): string | null;
}

function read<Entry>(bytes: Uint8Array, layout: Layout<Entry>): IndexEntries<Entry> {
  const { entryBytes } = layout;
  const used = usedBytes(bytes, entryBytes);
  const unusedBytes = bytes.length - used;
  const entries: Entry[] = [];
  for (let position = 0; position < used; position += entryBytes) {
    const corrupt = (what: string) => ({ entries, unusedBytes, corruption: { position, what } });
    if (used - position < entryBytes) return corrupt(`an incomplete entry of ${used - position} bytes`);
    let entry: Entry;
    try {
      entry = layout.read(new ByteReader(bytes, position, position + entryBytes));
    } catch {
      return corrupt("a number in an entry is out of range");
    }
    const what = layout.check(entry, entries.at(-1));
    if (what !== null) return corrupt(what);
    entries.push(entry);
  }
  return { entries, unusedBytes, corruption: null };
}

/**
 * Returns the length of the index without its trailing zeros, rounded up to a whole entry. If the file has only one
 * entry, that entry counts even if it is all zeros.
 */
function usedBytes(bytes: Uint8Array, entryBytes: number): number {
  if (bytes.length <= entryBytes) return bytes.length;
  let end = bytes.length;
  while (end > 0 && bytes[end - 1] === 0) end--;
  if (end === bytes.length) return end;
  return Math.min(bytes.length, Math.ceil(end / entryBytes) * entryBytes);
}

/** Reads `.index`. */
export function offsetIndexEntries(bytes: Uint8Array, baseOffset: number): IndexEntries<OffsetIndexEntry> {
  return read(bytes, {
    entryBytes: OFFSET_INDEX_ENTRY_BYTES,
    read: (reader) => ({ offset: baseOffset + reader.readInt32(), position: reader.readInt32() }),
    check: ({ offset, position }, before) => {
      if (offset < baseOffset) return `offset ${offset} is before the segment`;
      if (position < 0) return `negative position ${position}`;
      if (before === undefined) return null;
      if (offset <= before.offset) return `offset ${offset} follows ${before.offset}`;
      return position <= before.position ? `position ${position} follows ${before.position}` : null;
    },
  });
}

/** Reads `.timeindex`. */
export function timeIndexEntries(bytes: Uint8Array, baseOffset: number): IndexEntries<TimeIndexEntry> {
  return read(bytes, {
    entryBytes: TIME_INDEX_ENTRY_BYTES,
    read: (reader) => ({ timestamp: reader.readLong(), offset: baseOffset + reader.readInt32() }),
    check: ({ timestamp, offset }, before) => {
      if (offset < baseOffset) return `offset ${offset} is before the segment`;
      if (before === undefined) return null;
      if (timestamp <= before.timestamp) return `timestamp ${timestamp} follows ${before.timestamp}`;
      return offset < before.offset ? `offset ${offset} follows ${before.offset}` : null;
    },
  });
}

/** Reads `.txnindex`, whose entries fill the whole file: it is never preallocated. */
export function txnIndexEntries(bytes: Uint8Array): IndexEntries<TxnIndexEntry> {
  return read(bytes, {
    entryBytes: TXN_INDEX_ENTRY_BYTES,
    read: (reader) => {
      const version = reader.readInt16();
      const producerId = reader.readLong();
      const firstOffset = reader.readInt64();
      return {
        version,
        producerId,
        firstOffset,
        lastOffset: reader.readInt64(),
        lastStableOffset: reader.readInt64(),
      };
    },
    check: ({ version, firstOffset, lastOffset }, before) => {
      if (version !== 0) return `version ${version}, expected 0`;
      if (firstOffset < 0 || lastOffset < firstOffset) {
        return `invalid offset range ${firstOffset} to ${lastOffset}`;
      }
      return before !== undefined && lastOffset <= before.lastOffset
        ? `last offset ${lastOffset} follows ${before.lastOffset}`
        : null;
    },
  });
}
