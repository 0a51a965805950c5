/**
 * Chooses a task's next record, so that the task gets the records of all its inputs in the order of their times.
 *
 * The earliest record that has arrived goes next, once no earlier one can still arrive. For an input that has no record
 * at hand, a watermark must say so; watermarks.ts asks the cluster for these.
 *
 * A watermark guarantees that no unread record of an input is earlier than a given time. A loop is a cycle of tasks, as
 * in a foreign-key join. Records of its topics never wait, and records that feed it do not wait for those topics.
 */

import type { FetchedRecord, FetchedRecords } from "../../../client/consumer/fetched.ts";
import { Deque } from "../../../common/core/collections/deque.ts";
import type { InputPlan, OrderPlan } from "../../graph/order_plan.ts";
import type { SourceRecord } from "../../records.ts";
import type { Task } from "../../task/task.ts";
import { endsTask } from "../../task/task_error.ts";
import type { Input } from "../input.ts";

export class Merge {
  readonly queues: readonly InputQueue[];
  /** Whether the last call of {@link next} has found a record that must wait for a watermark. */
  isWaiting = false;
  readonly #feeders: readonly InputQueue[];

  constructor(task: Task, inputs: readonly Input[], plan: OrderPlan) {
    const { sources } = task.subtopology;
    this.queues = inputs.toSorted((one, other) => sources.indexOf(one.topic) - sources.indexOf(other.topic))
      .map((input, index) => new InputQueue(task, input, { index, plan: plan.of(input.topic) }));
    this.#feeders = this.queues.filter(({ plan }) => plan.feedsLoop || plan.isInLoop);
  }

  /** The time of the earliest record that is at hand, as of the last call of {@link next}. */
  get earliestMs(): number {
    return earliest(this.queues)?.timeMs ?? Infinity;
  }

  /** Returns the queue whose head goes next; null if there is none for now, or a promise to wait for first. */
  next(): InputQueue | Promise<void> | null {
    for (const queue of this.queues) {
      const loading = queue.readTime();
      if (loading !== null) return loading;
    }
    const first = earliest(this.queues);
    const obstacle = first && this.#blockingQueueOf(first);
    this.isWaiting = obstacle !== null;
    if (obstacle === null) return first;
    // The records that lead into a loop go ahead, because the loop would otherwise never be done.
    const feeder = obstacle.plan.isInLoop ? earliest(this.#feeders) : null;
    return feeder !== null && this.#blockingQueueOf(feeder) === null ? feeder : null;
  }

  #blockingQueueOf(queue: InputQueue): InputQueue | null {
    if (queue.plan.isInLoop) return null;
    for (const other of this.queues) {
      const { isInLoop, upstream } = other.plan;
      if (isInLoop && (upstream.length === 0 || queue.plan.feedsLoop)) continue;
      if (!other.allows(queue)) return other;
    }
    return null;
  }
}

function earliest(queues: readonly InputQueue[]): InputQueue | null {
  let first: InputQueue | null = null;
  for (const queue of queues) {
    if (queue.input.head !== null && (first === null || queue.isBefore(first, first.timeMs))) first = queue;
  }
  return first;
}

// Wraps one input partition for the merge. Holds the time of the head (the next buffered record), and the watermarks
// that say how early an unread record can be.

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
