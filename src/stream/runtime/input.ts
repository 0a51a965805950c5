/**
 * Buffers the fetched records of one source partition of a task, and tracks the offset to commit. This class yields
 * records in offset order; its subclass `SortedInput` reorders them by time.
 */

import type { FetchedRecords } from "../../client/consumer/fetched.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { Deque } from "../../common/core/collections/deque.ts";
import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { RecordCursor } from "../../common/records/record.ts";
import type { SourceRecord } from "../records.ts";
import { partOf } from "../../common/core/bytes/buffers.ts";

/** Like `FetchedRecords.records`, but each record is a plain object, because a task reads its fields several times. */
function* recordsIn({ batches, fromOffset }: FetchedRecords): Generator<SourceRecord, void> {
  for (const batch of batches) {
    if (batch.lastOffset < fromOffset) continue;
    for (const cursor = new RecordCursor(batch); cursor.next();) {
      const { offset, timestamp, payload } = cursor;
      if (offset < fromOffset) continue;
      const key = cursor.hasKey ? partOf(payload, cursor.keyAt, cursor.keyEnd) : null;
      const value = cursor.hasValue ? partOf(payload, cursor.valueAt, cursor.valueEnd) : null;
      yield { offset, timestamp, key, value, headers: cursor.headers };
    }
  }
}

export class Input implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  /** The id of the topic that the offsets belong to. It is committed with them. */
  topicId: string = ZERO_UUID;
  committed: number;
  /** The leader epoch of the last record that was fetched; -1 when not known. It is committed with the offset. */
  leaderEpoch = -1;
  /** Whether the consumer is paused until the task has processed the fetched records. */
  isPaused = false;
  /** The size of the fetched records that wait here, in bytes. */
  sizeBytes = 0;
  /** The end offset of the partition, as of the last fetch. */
  endOffset: number;
  readonly #chunks = new Deque<FetchedRecords>();
  #records: Iterator<SourceRecord, void> | null = null;
  #head: SourceRecord | null = null;
  #offset: number;
  /** The offset at which the consumer goes on. */
  #fetchOffset: number;

  constructor({ topic, partition }: TopicPartition, offset: number) {
    this.topic = topic;
    this.partition = partition;
    this.committed =
      this.endOffset =
      this.#offset =
      this.#fetchOffset =
        offset;
  }

  /** The next record for the task; null if none is buffered. Its bytes may be views of the fetched records. */
  get head(): SourceRecord | null {
    return this.#head;
  }

  /** The offset to commit. The task has received all records below it. */
  get offset(): number {
    return this.#offset;
  }

  /** Whether there is a head, and no record that is still to be fetched can go before it. */
  get isHeadFirst(): boolean {
    return this.#head !== null;
  }

  /** The warning to log if the head is out of time order. Only `SortedInput` ever has one. */
  get problem(): string | null {
    return null;
  }

  /** The fetched records among which the head is. */
  get chunk(): FetchedRecords | undefined {
    return this.#chunks.first();
  }

  /** Whether each record below `offset` has been processed, or is considered by {@link head}. */
  hasRead(offset: number): boolean {
    return (this.#head?.offset ?? this.#fetchOffset) >= offset;
  }

  /** Whether each record below `offset` has been processed. */
  hasProcessed(offset: number): boolean {
    return this.hasRead(offset);
  }

  add(fetched: FetchedRecords): void {
    this.#chunks.pushLast(fetched);
    this.leaderEpoch = fetched.leaderEpoch;
    this.sizeBytes += fetched.sizeBytes;
    this.#fetchOffset = fetched.nextOffset;
    this.endOffset = Math.max(fetched.endOffset, fetched.nextOffset);
    if (this.#head === null) this.#open();
  }

  /** Called when the consumer goes on at another offset, because its records were deleted. */
  onReset(offset: number): void {
    this.#fetchOffset = offset;
  }

  /** Moves to the next record. Call it after the task has received {@link head}. */
  advance(): void {
    this.#offset = this.#head!.offset + 1;
    const { value } = this.#records!.next();
    if (value) this.#head = value;
    else this.#finishChunk();
  }

  /** Does nothing here. `SortedInput` releases its share of the sort memory. */
  close(): void {}

  #finishChunk(): void {
    const done = this.#chunks.takeFirst()!;
    this.sizeBytes -= done.sizeBytes;
    // Advances to the end of the fetched range, because transaction markers and aborted records also take up offsets.
    this.#offset = done.nextOffset;
    this.#head = null;
    this.#records = null;
    this.#open();
  }

  #open(): void {
    const next = this.#chunks.first();
    if (next === undefined) return;
    this.#records = recordsIn(next);
    const { value } = this.#records.next();
    if (value) this.#head = value;
    else this.#finishChunk();
  }
}
