/**
 * Wraps one input partition for merge.ts, which feeds a task the records of all its inputs in time order. Holds the
 * time of the head (the next buffered record), and the watermarks that say how early an unread record can be.
 */

import type { FetchedRecord, FetchedRecords } from "../../../client/consumer/fetched.ts";
import { Deque } from "../../../common/core/collections/deque.ts";
import type { SourceRecord } from "../../records.ts";
import type { Task } from "../../task/task.ts";
import { endsTask } from "../../task/task_error.ts";
import type { Input } from "../input.ts";
import type { InputPlan } from "../../graph/order_plan.ts";

/** A guarantee that the input's records from `offset` on have no time before `ms`. */
export interface Watermark {
  /** The time; Infinity if all upstream tasks had processed all their input. */
  readonly ms: number;
  readonly offset: number;
  /**
   * The end offsets that the task's inputs had before the cluster was asked. The guarantee applies only for records
   * below these, because a later record may have been written after a record that the cluster did not have yet.
   */
  readonly ends: readonly number[];
}

/** The maximum number of watermarks that wait until the input has been read up to their offset. */
const MAX_WAITING = 1_000;

/** The first record with a value after a tombstone, and the iterator that has found it. */
interface LookAhead {
  readonly chunk: FetchedRecords;
  readonly records: Iterator<FetchedRecord, void>;
  offset: number;
  timeMs: number;
}

export class InputQueue {
  readonly input: Input;
  readonly plan: InputPlan;
  /** The position of the input among those of its task. */
  readonly index: number;
  readonly #task: Task;
  readonly #pendingWatermarks = new Deque<Watermark>();
  /** The latest watermarks that are in effect: one with a time, and one for all times. */
  #timeWatermark: Watermark | null = null;
  #completeWatermark: Watermark | null = null;
  /** The offset of the record whose time is `#timeMs`. */
  #timedOffset = -1;
  #timeMs = -1;
  #ahead: LookAhead | null = null;

  constructor(task: Task, input: Input, { plan, index }: Pick<InputQueue, "plan" | "index">) {
    this.#task = task;
    this.input = input;
    this.plan = plan;
    this.index = index;
  }

  /**
   * The time of the head, once {@link readTime} has returned null. It is -1, so that the head goes first, for an
   * invalid record and for a topic in a cycle of tasks.
   */
  get timeMs(): number {
    return this.#timeMs;
  }

  /** Finds the time of the head. Returns a promise if a schema must be loaded first. */
  readTime(): Promise<void> | null {
    const { head, topic } = this.input;
    if (head === null || head.offset === this.#timedOffset) return null;
    this.#timedOffset = head.offset;
    const time = this.plan.isInLoop ? -1 : this.#task.timeOf(topic, head);
    if (typeof time === "number") {
      this.#timeMs = this.isHeadUntimed ? Math.min(time, this.#timeAfter(head)) : time;
      return null;
    }
    // A record whose schema is unknown goes first, and fails when the task reads it.
    this.#timeMs = -1;
    return time.then(() => void (this.#timedOffset = -1), (error) => {
      if (endsTask(error)) throw error;
    });
  }

  /** Whether the head is a tombstone of a topic whose times are in its values. */
  get isHeadUntimed(): boolean {
    return this.#task.extractsTime(this.input.topic) && this.input.head!.value === null;
  }

  add(watermark: Watermark): void {
    const waiting = this.#pendingWatermarks;
    // An end offset shrinks when the partition has lost records. The former one may then never be reached.
    while ((waiting.last()?.offset ?? -1) > watermark.offset || waiting.size >= MAX_WAITING) {
      waiting.takeLast();
    }
    waiting.pushLast(watermark);
  }

  /** Whether no record that this input has still to read can go before the head of `other`, which may be this queue. */
  allows(other: InputQueue): boolean {
    if (this.input.isHeadFirst) return true;
    while (this.#pendingWatermarks.size > 0 && this.input.hasRead(this.#pendingWatermarks.first()!.offset)) {
      const watermark = this.#pendingWatermarks.takeFirst()!;
      if (watermark.ms === Infinity) this.#completeWatermark = watermark;
      else this.#timeWatermark = watermark;
    }
    return this.#covers(this.#completeWatermark, other) || this.#covers(this.#timeWatermark, other);
  }

  /** Whether the head of this queue goes before a record of `other` that has the time `ms`. */
  isBefore(other: InputQueue, ms: number): boolean {
    if (this.#timeMs !== ms) return this.#timeMs < ms;
    return this.plan.rank === other.plan.rank ? this.index <= other.index : this.plan.rank < other.plan.rank;
  }

  #covers(watermark: Watermark | null, other: InputQueue): boolean {
    return watermark !== null && other.input.head!.offset < watermark.ends[other.index]! &&
      other.isBefore(this, watermark.ms);
  }

  /**
   * Returns the time of the next record with a value. A tombstone is at most as new as that record. Its own timestamp
   * alone would hold back the rest of a topic that was imported long after its events.
   */
  #timeAfter({ offset }: SourceRecord): number {
    const chunk = this.input.chunk!;
    if (this.#ahead?.chunk !== chunk) {
      this.#ahead = { chunk, records: chunk.records(), offset: -1, timeMs: -1 };
    }
    const ahead = this.#ahead;
    while (ahead.offset <= offset) {
      const { value: record } = ahead.records.next();
      if (!record) {
        ahead.offset = Infinity;
        ahead.timeMs = chunk.nextOffset < this.input.endOffset ? -1 : Infinity;
      } else if (record.offset > offset && record.value !== null) {
        const time = this.#task.timeOf(this.input.topic, record);
        // The error comes again when that record is the head.
        if (typeof time !== "number") time.catch(() => {});
        ahead.offset = record.offset;
        ahead.timeMs = typeof time === "number" ? time : -1;
      }
    }
    return ahead.timeMs;
  }
}
