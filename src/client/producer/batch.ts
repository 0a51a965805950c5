/**
 * A producer's batch of records for one partition. The batch exists from the time its first record is added until the
 * broker responds.
 */

import type { Long } from "../../core/bytes/long.ts";
import { assert } from "../../core/assert.ts";
import { BatchCursor, setProducer } from "../../records/batch.ts";
import { BatchBuilder } from "../../records/batch_builder.ts";
import type { CompressionName } from "../../records/compression/codec.ts";
import { RecordCursor } from "../../records/record.ts";
import type { ProducerRecord, RecordCallback } from "./options.ts";

/** Upper limit of a record's overhead in a batch, in bytes: its length, attributes, deltas and counts. */
const RECORD_OVERHEAD_BYTES = 36;

/** Returns an upper bound of a record's size in a batch, before compression. */
export function recordBytes(record: ProducerRecord): number {
  let bytes = RECORD_OVERHEAD_BYTES + (record.key?.length ?? 0) + (record.value?.length ?? 0);
  for (const { key, value } of record.headers ?? []) bytes += 10 + key.length * 3 + (value?.length ?? 0);
  return bytes;
}

/** The producer's id, epoch and sequence number, with which the broker detects duplicates and gaps. */
export interface Sequence {
  readonly producerId: number;
  readonly epoch: number;
  readonly base: number;
}

export class ProducerBatch {
  readonly topic: string;
  readonly partition: number;
  /** The time at which the batch's first record was added, on the monotonic clock. */
  readonly createdMs: number;
  /** A number that increases with each new batch. It defines the order of a partition's batches. */
  readonly createdOrder: number;
  count = 0;
  /** How many attempts to send the batch have failed. */
  attempts = 0;
  /** The producer id, epoch and first sequence number. Set when an idempotent producer first sends the batch. */
  sequence: Sequence | null = null;
  /** Whether the last attempt may have stored the batch, although no response confirmed it. */
  mayBeStored = false;
  /** The error of the last attempt. */
  lastError: Error | null = null;
  /** The records' callbacks, in the same order as the records. Null until a record with a callback is added. */
  callbacks: (RecordCallback | undefined)[] | null = null;
  #builder: BatchBuilder | null;
  #bytes: Uint8Array<ArrayBuffer> | null = null;

  constructor(
    place: Pick<ProducerBatch, "topic" | "partition" | "createdMs" | "createdOrder">,
    builder: BatchBuilder | null,
  ) {
    this.topic = place.topic;
    this.partition = place.partition;
    this.createdMs = place.createdMs;
    this.createdOrder = place.createdOrder;
    this.#builder = builder;
  }

  /** Whether the batch still accepts records. */
  get isOpen(): boolean {
    return this.#builder !== null;
  }

  /** The size of the batch in memory, in bytes. */
  get sizeBytes(): number {
    return this.#bytes?.length ?? this.#builder?.uncompressedBytes ?? 0;
  }

  append(record: ProducerRecord, timestamp: Long, callback: RecordCallback | undefined): void {
    assert(this.#builder !== null, "a record comes to a batch that is open");
    const { key, value, headers } = record;
    this.#builder.append(
      headers === undefined ? { timestamp, key, value } : { timestamp, key, value, headers },
    );
    if (callback !== undefined) this.callbacks ??= new Array(this.count).fill(undefined);
    this.callbacks?.push(callback);
    this.count++;
  }

  /** Closes the batch and compresses it. Returns the batch's builder, so that the caller can reuse it. */
  seal(): BatchBuilder {
    const builder = this.#builder;
    assert(builder !== null, "a batch is sealed once");
    this.#bytes = builder.build();
    this.#builder = null;
    return builder;
  }

  /** Writes the sequence number into the batch. */
  assignSequence(sequence: Sequence): void {
    this.sequence = sequence;
    const { producerId: id, epoch, base: baseSequence } = sequence;
    setProducer(this.bytes, 0, { id, epoch, baseSequence });
  }

  /** The bytes to send. */
  get bytes(): Uint8Array<ArrayBuffer> {
    assert(this.#bytes !== null, "only a sealed batch has its bytes");
    return this.#bytes;
  }

  /** Splits the batch into two halves, after a broker has rejected it. Each record keeps its sequence number. */
  split(compression: CompressionName): readonly [ProducerBatch, ProducerBatch] {
    const view = new BatchCursor(this.bytes);
    assert(view.next() && this.count > 1, "a batch to split holds records");
    const cursor = new RecordCursor(view);
    const firstCount = this.count >> 1;
    const half = (from: number, count: number): ProducerBatch => {
      const builder = new BatchBuilder({ compression, isTransactional: view.isTransactional });
      for (let left = count; left > 0 && cursor.next(); left--) {
        const { timestamp, key, value, headers } = cursor;
        builder.append({ timestamp, key, value, headers });
      }
      const batch = new ProducerBatch(this, builder);
      batch.count = count;
      batch.attempts = this.attempts;
      batch.callbacks = this.callbacks?.slice(from, from + count) ?? null;
      batch.seal();
      const { sequence } = this;
      if (sequence !== null) batch.assignSequence({ ...sequence, base: sequenceAfter(sequence.base, from) });
      return batch;
    };
    return [half(0, firstCount), half(firstCount, this.count - firstCount)];
  }
}

/** Returns the sequence number that follows `base` after `count` records. Sequence numbers wrap from 2^31-1 to 0. */
export function sequenceAfter(base: number, count: number): number {
  return (base + count) % 2147483648;
}
