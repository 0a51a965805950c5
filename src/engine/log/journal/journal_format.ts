/**
 * The format of `.sluice_journal`. The file is a sequence of blocks. A block holds entries from its start on, and zeros
 * after them. Each entry is a copy of bytes that were appended to a segment:
 *
 *     uint32  CRC-32C of the rest of the entry
 *     uint32  size of the entry
 *     uint8   version, which is 1
 *     uint8   size of the overlap
 *     uint16  size of the label
 *     uint32  position of the batches in the segment
 *     label   "TOPIC_ID LOG BASE_OFFSET", which names the segment
 *     overlap the bytes of the segment just before the batches, which prove that the entry continues that file
 *     batches
 */

import { viewOf } from "../../../common/core/bytes/buffers.ts";
import { decodeUtf8, encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { DiskError, type DiskFile } from "../../../common/platform/disk.ts";
import { crc32c } from "../../../common/records/checksums/crc32c.ts";

const VERSION = 1;
const SIZE_AT = 4;
const VERSION_AT = 8;
const OVERLAP_BYTES_AT = 9;
const LABEL_BYTES_AT = 10;
const POSITION_AT = 12;
const HEADER_BYTES = 16;
const MAX_OVERLAP_BYTES = 64;

/** Entries begin only at the start of a block or after another entry, so no record's content can pass for one. */
export const BLOCK_BYTES = 256 * 1024;

/** Identifies a segment within a data directory. */
export interface SegmentName {
  readonly topicId: Uuid;
  readonly log: string;
  readonly baseOffset: number;
}

/** The bytes from position `from` to `to` of the segment that `label` names. */
export interface AppendedRange {
  readonly label: Uint8Array;
  readonly from: number;
  readonly to: number;
  readonly recent: RecentBytes;
}

export interface JournalEntry {
  readonly label: string;
  readonly position: number;
  readonly overlap: Uint8Array;
  readonly batches: Uint8Array;
}

export function encodeLabel({ topicId, log, baseOffset }: SegmentName): Uint8Array {
  return encodeUtf8(`${topicId} ${log} ${baseOffset}`);
}

export function decodeLabel(label: string): SegmentName {
  const [topicId, log = "", baseOffset] = label.split(" ");
  return { topicId: topicId as Uuid, log, baseOffset: Number(baseOffset) };
}

export function entryBytes({ label, from, to }: AppendedRange): number {
  return HEADER_BYTES + label.length + Math.min(from, MAX_OVERLAP_BYTES) + to - from;
}

/** For larger entries, the read of the segment is a small part of the cost. */
const RECENT_BYTES = 2048;

/** A copy of the end of a segment, so that a small entry needs no system call to read its bytes back. */
export class RecentBytes {
  readonly #bytes = new Uint8Array(RECENT_BYTES);
  /** The copy holds the segment's bytes between these positions. */
  #from = 0;
  #to = 0;

  /** Adds the bytes that were written at `position`. The next entry begins at `entryFrom` or later. */
  add(bytes: Uint8Array, position: number, entryFrom: number): void {
    if (position !== this.#to) this.#from = position;
    this.#to = position + bytes.length;
    if (this.#to - this.#from > RECENT_BYTES) {
      const from = Math.max(this.#from, entryFrom - MAX_OVERLAP_BYTES);
      if (this.#to - from > RECENT_BYTES) return void (this.#from = this.#to);
      this.#bytes.copyWithin(0, from - this.#from, position - this.#from);
      this.#from = from;
    }
    this.#bytes.set(bytes, position - this.#from);
  }

  /** Fills `target` with the segment's bytes from `position` on. Returns false if the copy lacks some of them. */
  copyTo(target: Uint8Array, position: number): boolean {
    if (position < this.#from || position + target.length > this.#to) return false;
    const at = position - this.#from;
    target.set(this.#bytes.subarray(at, at + target.length));
    return true;
  }
}

/** Builds the entries of one write in a buffer that is reused. */
export class EntryBuffer {
  #sizeBytes = 0;
  readonly #bytes: Uint8Array;
  readonly #view: DataView;

  constructor(capacityBytes: number) {
    this.#bytes = new Uint8Array(capacityBytes);
    this.#view = new DataView(this.#bytes.buffer);
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Adds an entry with a range of `segment`. Throws DiskError; then nothing is added. */
  add(range: AppendedRange, segment: DiskFile): void {
    const { label, from, to, recent } = range;
    const at = this.#sizeBytes;
    const end = at + entryBytes(range);
    const overlapBytes = Math.min(from, MAX_OVERLAP_BYTES);
    const content = this.#bytes.subarray(at + HEADER_BYTES + label.length, end);
    const position = from - overlapBytes;
    if (!recent.copyTo(content, position) && segment.readNow(content, position) < content.length) {
      throw new DiskError(
        "not-found",
        segment.path,
        `${segment.path} has fewer than the expected ${to} bytes`,
      );
    }
    const view = this.#view;
    view.setUint32(at + SIZE_AT, end - at);
    view.setUint8(at + VERSION_AT, VERSION);
    view.setUint8(at + OVERLAP_BYTES_AT, overlapBytes);
    view.setUint16(at + LABEL_BYTES_AT, label.length);
    view.setUint32(at + POSITION_AT, from);
    this.#bytes.set(label, at + HEADER_BYTES);
    view.setUint32(at, crc32c(this.#bytes, at + SIZE_AT, end));
    this.#sizeBytes = end;
  }

  /** Empties the buffer. The returned bytes are valid until the next {@link add}. */
  take(): Uint8Array {
    const bytes = this.#bytes.subarray(0, this.#sizeBytes);
    this.#sizeBytes = 0;
    return bytes;
  }
}

/**
 * Yields the intact entries of a journal. A power cut may have torn the last write, or interrupted the erasure of a
 * block. No acknowledgement depends on the entries that follow such a place in its block. Throws DiskError for an entry
 * of a later release.
 */
export function* readEntries(bytes: Uint8Array, path: string): Generator<JournalEntry> {
  const view = viewOf(bytes);
  for (let at = 0; at + HEADER_BYTES <= bytes.length;) {
    const end = at + view.getUint32(at + SIZE_AT);
    const isIntact = end >= at + HEADER_BYTES && end <= bytes.length &&
      view.getUint32(at) === crc32c(bytes, at + SIZE_AT, end) >>> 0;
    if (!isIntact) {
      at += BLOCK_BYTES - at % BLOCK_BYTES;
      continue;
    }
    const version = view.getUint8(at + VERSION_AT);
    if (version !== VERSION) {
      const message =
        `cannot read ${path}: it has version ${version}, expected ${VERSION}; start and stop the ` +
        "release that wrote it";
      throw new DiskError("io", path, message);
    }
    const overlapAt = at + HEADER_BYTES + view.getUint16(at + LABEL_BYTES_AT);
    const batchesAt = overlapAt + view.getUint8(at + OVERLAP_BYTES_AT);
    yield {
      label: decodeUtf8(bytes, at + HEADER_BYTES, overlapAt),
      position: view.getUint32(at + POSITION_AT),
      overlap: bytes.subarray(overlapAt, batchesAt),
      batches: bytes.subarray(batchesAt, end),
    };
    at = end;
  }
}
