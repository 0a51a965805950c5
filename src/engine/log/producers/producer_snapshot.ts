/**
 * Producer snapshots: the state of a log's idempotent producers at an offset, in `<offset>.snapshot`. The format is
 * Kafka's ProducerSnapshot version 1: int16 version, uint32 CRC32C of what follows it, then the producers.
 */

import { ByteReader, ByteWriter } from "../../../common/core/bytes/bytes.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { crc32c } from "../../../common/records/checksums/crc32c.ts";

const VERSION = 1;
const CRC_AT = 2;
const ENTRIES_AT = 6;
const ENTRY_BYTES = 46;

/**
 * A snapshot entry: a producer and one of its batches. If a producer has several entries, the last one has its current
 * state.
 */
export interface ProducerSnapshotEntry {
  readonly producerId: Long;
  readonly producerEpoch: number;
  /** The producer's last sequence number; -1 if the producer has written only transaction markers. */
  readonly lastSequence: number;
  readonly lastOffset: number;
  readonly offsetDelta: number;
  readonly timestampMs: number;
  readonly coordinatorEpoch: number;
  /** The first offset of the producer's open transaction; -1 if no transaction is open. */
  readonly currentTxnFirstOffset: number;
}

/**
 * Builds the content of a snapshot file. It writes the entries directly as bytes, for speed: a partition may have a
 * hundred thousand producers, and the append that rolls a segment waits for the snapshot.
 */
export class ProducerSnapshotWriter {
  readonly #writer: ByteWriter;
  #count = 0;

  constructor(expectedCount: number) {
    this.#writer = new ByteWriter(ENTRIES_AT + 4 + expectedCount * ENTRY_BYTES);
    this.#writer.writeInt16(VERSION);
    this.#writer.writeUint32(0);
    this.#writer.writeInt32(0);
  }

  add(entry: ProducerSnapshotEntry): void {
    const writer = this.#writer;
    writer.writeLong(entry.producerId);
    writer.writeInt16(entry.producerEpoch);
    writer.writeInt32(entry.lastSequence);
    writer.writeInt64(entry.lastOffset);
    writer.writeInt32(entry.offsetDelta);
    writer.writeInt64(entry.timestampMs);
    writer.writeInt32(entry.coordinatorEpoch);
    writer.writeInt64(entry.currentTxnFirstOffset);
    this.#count++;
  }

  toBytes(): Uint8Array {
    this.#writer.setInt32(ENTRIES_AT, this.#count);
    const bytes = this.#writer.toBytes();
    new DataView(bytes.buffer).setUint32(CRC_AT, crc32c(bytes, ENTRIES_AT));
    return bytes;
  }
}

/** Reads the content of a snapshot file. Throws {@link DecodeError} when it is corrupt. */
export function decodeProducerSnapshot(bytes: Uint8Array): ProducerSnapshotEntry[] {
  const reader = new ByteReader(bytes);
  const version = reader.readInt16();
  if (version !== VERSION) {
    throw new DecodeError(
      `cannot read producer snapshot: unsupported version ${version}, expected ${VERSION}`,
    );
  }
  const crc = reader.readUint32();
  if (crc !== crc32c(bytes, ENTRIES_AT)) throw new DecodeError("cannot read producer snapshot: crc mismatch");
  const count = reader.readArrayLength(ENTRY_BYTES);
  const entries: ProducerSnapshotEntry[] = [];
  for (let left = count; left > 0; left--) {
    entries.push({
      producerId: reader.readLong(),
      producerEpoch: reader.readInt16(),
      lastSequence: reader.readInt32(),
      lastOffset: reader.readInt64(),
      offsetDelta: reader.readInt32(),
      timestampMs: reader.readInt64(),
      coordinatorEpoch: reader.readInt32(),
      currentTxnFirstOffset: reader.readInt64(),
    });
  }
  if (reader.remaining > 0) {
    throw new DecodeError(`cannot read producer snapshot: ${reader.remaining} unexpected trailing bytes`);
  }
  return entries;
}
