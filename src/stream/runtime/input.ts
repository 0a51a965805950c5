/** A source partition of a task: its fetched records, and the task's position. */

import type { FetchedRecord, FetchedRecords } from "../../client/consumer/fetched.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { Deque } from "../../core/collections/deque.ts";

export class Input implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  /** The next record for the task; null if none is buffered. It is a reused view, which {@link advance} overwrites. */
  head: FetchedRecord | null = null;
  /** The next offset to process. The task has received all records below it. */
  offset: number;
  committed: number;
  /** The leader epoch of the last record that was fetched; -1 when not known. It is committed with the offset. */
  leaderEpoch = -1;
  /** Whether the consumer is paused until the task has processed the fetched records. */
  isPaused = false;
  /** The size of the fetched records that wait here, in bytes. */
  sizeBytes = 0;
  readonly #chunks = new Deque<FetchedRecords>();
  #records: Iterator<FetchedRecord, void> | null = null;
  /** The end offset of the partition, as of the last fetch. */
  #endOffset: number;

  constructor({ topic, partition }: TopicPartition, offset: number, endOffset: number) {
    this.topic = topic;
    this.partition = partition;
    this.offset = offset;
    this.committed = offset;
    this.#endOffset = endOffset;
  }

  /** Whether the buffer is empty although the broker has more records. */
  get isBehind(): boolean {
    return this.head === null && this.offset < this.#endOffset;
  }

  add(fetched: FetchedRecords): void {
    this.#chunks.pushLast(fetched);
    this.leaderEpoch = fetched.leaderEpoch;
    this.sizeBytes += fetched.sizeBytes;
    const isCreatedAgain = fetched.fromOffset < this.offset;
    this.#endOffset = isCreatedAgain ? fetched.endOffset : Math.max(this.#endOffset, fetched.endOffset);
    if (this.head === null) this.#open();
  }

  /** Moves to the next record. Call it after the task has received {@link head}. */
  advance(): void {
    this.offset = this.head!.offset + 1;
    const { value } = this.#records!.next();
    if (value) this.head = value;
    else this.#close();
  }

  #close(): void {
    const done = this.#chunks.takeFirst()!;
    this.sizeBytes -= done.sizeBytes;
    // Advances to the end of the fetched range, because transaction markers and aborted records also take up offsets.
    this.offset = done.nextOffset;
    this.head = null;
    this.#records = null;
    this.#open();
  }

  #open(): void {
    const next = this.#chunks.first();
    if (next === undefined) return;
    this.#records = next.records();
    const { value } = this.#records.next();
    if (value) this.head = value;
    else this.#close();
  }
}
