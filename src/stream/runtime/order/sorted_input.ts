/**
 * A partition of a repartition topic that several tasks write. Their records are mixed as they happened to arrive, so
 * this input buffers them, and gives them out in the order of their order headers.
 *
 * Records are then not processed in the order of their offsets. The committed offset is that of the first record that
 * is still buffered. Marks say which of the later records were processed: all that were read, and that do not sort
 * after the last record that was taken from the buffer.
 *
 * An order header has the input time that the writing task had reached. Marks are numbers saved in the metadata of the
 * offset commit; their field `ms` holds an offset in three of the four used here. If the buffer is full, its earliest
 * record is released without waiting, so records may then be out of order.
 */

import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { toNumber } from "../../../common/core/bytes/long.ts";
import { Deque } from "../../../common/core/collections/deque.ts";
import { Heap } from "../../../common/core/collections/heap.ts";
import type { SourceRecord } from "../../records.ts";
import type { Marks } from "../../task/marks.ts";
import { orderIn } from "../../task/order_header.ts";
import { SORT_FULL } from "../../task/record_problems.ts";
import type { Mark } from "../../task/task_parts.ts";
import { Input } from "../input.ts";

/** The memory that a buffered record takes besides its key and value, in bytes. */
const ENTRY_BYTES = 400;

/** The memory that the sorted inputs of an instance share. */
export interface SortMemory {
  readonly limitBytes: number;
  usedBytes: number;
}

interface SortOptions {
  readonly memory: SortMemory;
}

/** An input may always use this much, so that inputs which wait for long cannot take all memory from the others. */
const GUARANTEED_BYTES = 262_144;

interface Entry extends SourceRecord {
  readonly orderMs: number;
  isDone: boolean;
}

const sizeOf = ({ key, value }: Entry) => ENTRY_BYTES + (key?.length ?? 0) + (value?.length ?? 0);

export class SortedInput extends Input {
  /** The order of the last record that left the buffer early, because the buffer was full. */
  #overflowMs = -1;
  readonly #memory: SortMemory;
  readonly #byOrder = new Heap<Entry>((a, b) =>
    a.orderMs < b.orderMs || (a.orderMs === b.orderMs && a.offset < b.offset)
  );
  readonly #byOffset = new Deque<Entry>();
  /**
   * A record that should have gone before the last one is not buffered, but is the head at once. So is a record without
   * the header, which an earlier release of Sluice has written.
   */
  #straggler: SourceRecord | null = null;
  #usedBytes = 0;
  /** The offset to which the other marks belong. They do not count if the group's offsets were changed by hand. */
  readonly #from: Mark;
  /** The offset after the last record that was buffered or processed. */
  readonly #read: Mark;
  /** The order and the offset of the last record that was taken from the buffer. */
  readonly #lastMs: Mark;
  readonly #lastOffset: Mark;

  constructor(input: Input, marks: Marks, { memory }: SortOptions) {
    super(input, input.offset);
    this.topicId = input.topicId;
    this.leaderEpoch = input.leaderEpoch;
    this.#memory = memory;
    const markOf = (name: string) => marks.of(`${input.topic}:${name}`);
    this.#from = markOf("from");
    this.#read = markOf("read");
    this.#lastMs = markOf("order");
    this.#lastOffset = markOf("offset");
    if (this.#from.ms !== input.offset) this.#read.ms = this.#lastMs.ms = this.#lastOffset.ms = -1;
    this.#from.ms = input.offset;
  }

  override get head(): SourceRecord | null {
    return this.#straggler ?? this.#byOrder.peek() ?? null;
  }

  override get offset(): number {
    return this.#byOffset.first()?.offset ?? super.offset;
  }

  /** The head counts as the earliest record of the partition if there is no room to look for an earlier one. */
  override get isHeadFirst(): boolean {
    return super.head !== null;
  }

  override get problem(): string | null {
    const orderMs = (this.#straggler && orderIn(this.#straggler.headers)) ?? Infinity;
    return orderMs < this.#overflowMs ? SORT_FULL : null;
  }

  override hasProcessed(offset: number): boolean {
    return this.hasRead(offset) && (this.#byOffset.first()?.offset ?? Infinity) >= offset;
  }

  override add(fetched: FetchedRecords): void {
    super.add(fetched);
    this.#fill();
  }

  override advance(): void {
    if (this.#straggler !== null) {
      this.#read.ms = Math.max(this.#read.ms, this.#straggler.offset + 1);
      this.#straggler = null;
      super.advance();
    } else {
      const entry = this.#byOrder.pop()!;
      if (super.head !== null) this.#overflowMs = entry.orderMs;
      entry.isDone = true;
      this.#lastMs.ms = entry.orderMs;
      this.#lastOffset.ms = entry.offset;
      this.#addUsedBytes(-sizeOf(entry));
      while (this.#byOffset.first()?.isDone) this.#byOffset.takeFirst();
    }
    this.#fill();
  }

  override close(): void {
    this.#addUsedBytes(-this.#usedBytes);
  }

  #fill(): void {
    for (let record = super.head; record !== null && this.#straggler === null; record = super.head) {
      const { offset, headers } = record;
      const orderMs = orderIn(headers);
      const isPassed = orderMs === null || orderMs < this.#lastMs.ms ||
        (orderMs === this.#lastMs.ms && offset <= this.#lastOffset.ms);
      const isKnown = offset < this.#read.ms;
      if (isPassed && !isKnown) {
        this.#straggler = record;
        break;
      }
      if (!isPassed) {
        if (!isKnown && this.#isFull) break;
        const { timestamp, key, value } = record;
        const entry = { offset, timestamp: toNumber(timestamp), key, value, headers, orderMs, isDone: false };
        this.#byOrder.push(entry);
        this.#byOffset.pushLast(entry);
        this.#addUsedBytes(sizeOf(entry));
        if (!isKnown) this.#read.ms = offset + 1;
      }
      super.advance();
    }
    this.#from.ms = this.offset;
  }

  get #isFull(): boolean {
    return this.#usedBytes >= GUARANTEED_BYTES && this.#memory.usedBytes >= this.#memory.limitBytes;
  }

  #addUsedBytes(bytes: number): void {
    this.#usedBytes += bytes;
    this.#memory.usedBytes += bytes;
  }
}
