/**
 * The aborted transactions that end in a segment, in Kafka's `.txnindex` format (KIP-98). Each entry (AbortedTxn) has
 * an int16 version and four int64 values. Consumers with read_committed need this list, because fetch responses also
 * contain aborted records. Most segments have no aborted transactions, and therefore have no such file.
 */

import { assert } from "../../../common/core/assert.ts";
import { ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { partitionPoint } from "../../../common/core/collections/lists.ts";
import { crc32c } from "../../../common/records/checksums/crc32c.ts";
import { TXN_INDEX_ENTRY_BYTES, txnIndexEntries, type TxnIndexEntry } from "../inspect/index_entries.ts";

export class TxnIndex {
  /** The aborted transactions, sorted by the offset of their marker. */
  readonly #entries: TxnIndexEntry[] = [];
  #crc: number | null = null;

  get count(): number {
    return this.#entries.length;
  }

  get entries(): readonly TxnIndexEntry[] {
    return this.#entries;
  }

  /** The CRC-32C of the encoded index, or 0 if it is empty. The file format has no checksum of its own. */
  get crc(): number {
    return this.#crc ??= this.count === 0 ? 0 : crc32c(this.encode());
  }

  at(entry: number): TxnIndexEntry {
    return this.#entries[entry]!;
  }

  /** Adds an aborted transaction. Its marker must come after the markers of all existing entries. */
  append({ producerId, firstOffset, lastOffset, lastStableOffset }: TxnIndexEntry): void {
    const last = this.#entries.at(-1);
    assert(last === undefined || lastOffset > last.lastOffset, "the markers of aborted transactions ascend");
    this.#entries.push({ producerId, firstOffset, lastOffset, lastStableOffset });
    this.#crc = null;
  }

  /**
   * Returns the position of the first entry whose abort marker is at or after `offset`. Returns the number of entries
   * if there is no such entry.
   */
  ceiling(offset: number): number {
    return partitionPoint(this.count, (entry) => this.#entries[entry]!.lastOffset < offset);
  }

  /** Drops the entries whose markers are at or after `offset`. */
  truncateToOffset(offset: number): void {
    this.#entries.length = this.ceiling(offset);
    this.#crc = null;
  }

  /** Encodes the entries as the content of the `.txnindex` file. */
  encode(): Uint8Array {
    const writer = new ByteWriter(this.count * TXN_INDEX_ENTRY_BYTES);
    for (const { producerId, firstOffset, lastOffset, lastStableOffset } of this.#entries) {
      writer.writeInt16(0);
      writer.writeLong(producerId);
      writer.writeInt64(firstOffset);
      writer.writeInt64(lastOffset);
      writer.writeInt64(lastStableOffset);
    }
    return writer.written;
  }

  /** Reads the content of a file; null when it is torn or invalid. */
  static decode(bytes: Uint8Array): TxnIndex | null {
    const { entries, corruption } = txnIndexEntries(bytes);
    return corruption === null ? TxnIndex.of(entries) : null;
  }

  /** Creates an index from `entries`, which must be sorted by marker offset. */
  static of(entries: readonly TxnIndexEntry[]): TxnIndex {
    const index = new TxnIndex();
    for (const entry of entries) index.append(entry);
    return index;
  }
}
