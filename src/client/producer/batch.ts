/**
 * A producer's batch of records for one partition. The batch exists from the time its first record is added until it is
 * stored or has failed permanently. It is open while it accepts records, and is sealed (encoded and compressed) before
 * it is sent.
 */

import type { Long } from "../../common/core/bytes/long.ts";
import { assert } from "../../common/core/assert.ts";
import { BatchView, setProducer } from "../../common/records/batch.ts";
import { BatchBuilder, type BatchOptions, type RecordRanges } from "../../common/records/batch_builder.ts";
import type { CompressionName } from "../../common/records/compression/codec.ts";
import { RecordCursor } from "../../common/records/record.ts";
import type { ProducerRecord, RecordCallback } from "./options.ts";
import type { Withdrawal } from "./withdrawal.ts";

/** Upper limit of a record's overhead in a batch, in bytes: its length, attributes, deltas and counts. */
const RECORD_OVERHEAD_BYTES = 36;

/** Returns an upper bound of a record's size in a batch, before compression. */
export function recordBytes(record: ProducerRecord): number {
  let bytes = RECORD_OVERHEAD_BYTES + (record.key?.length ?? 0) + (record.value?.length ?? 0);
  const { headers } = record;
  if (headers === undefined || headers.length === 0) return bytes;
  for (const { key, value } of headers) bytes += 10 + key.length * 3 + (value?.length ?? 0);
  return bytes;
}

/** The producer's id, epoch and sequence number, with which the broker detects duplicates and gaps. */
export interface Sequence {
  readonly producerId: Long;
  readonly epoch: number;
  readonly base: number;
}

/** The callback of one record, and the data needed to cancel the record or move it to another batch. */
export interface Ticket {
  readonly callback: RecordCallback;
  readonly withdrawal: Withdrawal | undefined;
  /** A number that increases with each record of the producer. */
  readonly order: number;
  /** The partition that the caller has named, if any. */
  readonly partition: number | undefined;
  /** The hash that the caller has chosen, for a record that must be placed again. */
  readonly hash: ProducerRecord["hash"];
}

/** A record that was read back from a batch. */
export interface HeldRecord {
  readonly record: ProducerRecord & { readonly timestamp: Long };
  readonly ticket: Ticket | undefined;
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
  /** Whether the batch has left the producer at least once. */
  wasSent = false;
  /** Whether the records have their results, or have moved to other batches. */
  isDone = false;
  /** How many of the records their callers have withdrawn. */
  withdrawn = 0;
  /** Whether any attempt may have stored the batch, although no response confirmed it. */
  mayBeStored = false;
  /** The error of the last attempt. */
  lastError: Error | null = null;
  /** The records' tickets, in the same order as the records. Null until a record with a ticket is added. */
  tickets: (Ticket | undefined)[] | null = null;
  /** The distance to the `createdOrder` of the next batch. Halves share it. */
  #orderSpan = 1;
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
    return this.#builder?.uncompressedBytes ?? this.bytes.length;
  }

  append(record: ProducerRecord, timestamp: Long, ticket: Ticket | undefined): void {
    assert(this.#builder !== null, "a record comes to a batch that is open");
    const { key, value, headers } = record;
    this.#builder.append({ timestamp, key, value, headers });
    if (ticket !== undefined) this.tickets ??= new Array(this.count).fill(undefined);
    this.tickets?.push(ticket);
    this.count++;
  }

  /** Appends a record without a ticket. */
  appendRanges(record: RecordRanges): void {
    assert(this.#builder !== null && this.tickets === null, "ranges come to an open batch without tickets");
    this.#builder.appendRanges(record);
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

  /** Reads the records of a sealed batch back. */
  records(): HeldRecord[] {
    const cursor = new RecordCursor(new BatchView(this.bytes));
    const held: HeldRecord[] = [];
    while (cursor.next()) {
      const { timestamp, key, value, headers } = cursor;
      const ticket = this.tickets?.[held.length];
      const record = {
        timestamp,
        key,
        value,
        headers,
        partition: ticket?.partition,
        hash: ticket?.hash,
        sinceMs: this.createdMs,
      };
      held.push({ record, ticket });
    }
    return held;
  }

  /** Removes the withdrawn records from a sealed batch that was never sent, and returns their tickets. */
  dropWithdrawn(compression: CompressionName): Ticket[] {
    assert(!this.wasSent, "records are withdrawn before they are sent");
    const records = this.records();
    const kept = records.filter(({ ticket }) => !ticket?.withdrawal?.reason);
    const dropped = records.filter(({ ticket }) => ticket?.withdrawal?.reason);
    this.#fill(kept, { compression, isTransactional: new BatchView(this.bytes).isTransactional });
    return dropped.map(({ ticket }) => ticket!);
  }

  /** Splits the batch into two halves. Each record keeps its sequence number. */
  split(compression: CompressionName): readonly [ProducerBatch, ProducerBatch] {
    const records = this.records();
    const { isTransactional } = new BatchView(this.bytes);
    const { topic, partition, createdMs } = this;
    const orderSpan = this.#orderSpan / 2;
    this.isDone = true;
    const half = (from: number, to: number): ProducerBatch => {
      const createdOrder = this.createdOrder + (from === 0 ? 0 : orderSpan);
      const batch = new ProducerBatch({ topic, partition, createdMs, createdOrder }, null);
      batch.#orderSpan = orderSpan;
      batch.#fill(records.slice(from, to), { compression, isTransactional });
      batch.attempts = this.attempts;
      batch.wasSent = this.wasSent;
      batch.mayBeStored = this.mayBeStored;
      const { sequence } = this;
      if (sequence !== null) batch.assignSequence({ ...sequence, base: sequenceAfter(sequence.base, from) });
      return batch;
    };
    return [half(0, this.count >> 1), half(this.count >> 1, this.count)];
  }

  /** Replaces the content of the batch, and seals it. */
  #fill(records: readonly HeldRecord[], options: BatchOptions): void {
    assert(records.length > 0, "a batch holds records");
    this.#builder = new BatchBuilder(options);
    this.count = this.withdrawn = 0;
    this.tickets = null;
    for (const { record, ticket } of records) this.append(record, record.timestamp, ticket);
    this.seal();
  }
}

/** Returns the sequence number that follows `base` after `count` records. Sequence numbers wrap from 2^31-1 to 0. */
export function sequenceAfter(base: number, count: number): number {
  return (base + count) % 2147483648;
}
