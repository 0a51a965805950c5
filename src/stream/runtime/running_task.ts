/**
 * Drives one task on a cluster: feeds it the fetched records of its partitions, merged by time, in short time slices.
 * Also provides the offsets to commit, passes on the limit that upstream tasks put on its stream time, and records how
 * long user code has blocked it. Marks are the task's saved times, which are committed as offset metadata.
 */

import type { FetchedRecords } from "../../client/consumer/fetched.ts";
import type { OffsetToCommit } from "../../client/group/group_offsets.ts";
import type { Clock } from "../../common/platform/platform.ts";
import { mayOvertake, type OrderPlan } from "../graph/order_plan.ts";
import type { Subtopology } from "../graph/topology.ts";
import type { Task } from "../task/task.ts";
import type { Mark } from "../task/task_parts.ts";
import type { Input } from "./input.ts";
import { type InputQueue, Merge } from "./order/merge.ts";
import { SortedInput } from "./order/sorted_input.ts";
import type { LocalState } from "./state/local_state.ts";
import type { TableFill } from "./state/restore.ts";

/**
 * The maximum number of records that a task processes before it checks whether its time slice is over. It checks sooner
 * if records are slow.
 */
const MAX_RECORDS_PER_CLOCK_CHECK = 64;

export interface RunningTaskParts {
  readonly task: Task;
  readonly local: LocalState;
  readonly fill: TableFill;
  readonly inputs: readonly Input[];
  readonly plan: OrderPlan;
  /** Whether all records come from one partition, and no delay holds stream time back either. */
  readonly hasOneSource?: boolean;
  /**
   * Whether the initial offsets must be committed even if no record is processed. This is needed when the task starts
   * at the end of its topics. Otherwise a restart would begin at the new end and skip records.
   */
  readonly mustCommit?: boolean;
  readonly clock: Clock;
  /** Returns a promise to await before the next record, or null if there is no need to wait. */
  readonly busy: () => Promise<void> | null;
}

/** The longest time that the user's application has blocked a task since the last commit. */
export interface Stall {
  readonly ms: number;
  /** A human-readable description of the records that the application was busy with. */
  readonly records: string;
  /**
   * Identifies the records that the application was busy with. A retry of the same records gives the same id, so the
   * caller can count how often they block the task.
   */
  readonly id: string;
}

export class RunningTask {
  readonly local: LocalState;
  stall: Stall | null = null;
  readonly #fill: TableFill;
  #committedMarks: string;
  #recordsPerClockCheck = 1;
  #lastOffset = -1;
  readonly task: Task;
  readonly subtopology: Subtopology;
  readonly inputs: readonly Input[];
  readonly #clock: Clock;
  readonly #busy: () => Promise<void> | null;
  readonly merge: Merge;
  /** The only queue, if its records need neither merging nor a look at their times. */
  readonly #onlyQueue: InputQueue | null;
  readonly #mayOvertake: boolean;
  #lastQueue: InputQueue | null = null;
  /** The time up to which the task's inputs have all records of the upstream tasks; see stream_time.ts. */
  #timeLimitMs = -1;
  readonly #hasOneSource: boolean;
  /** The largest time that the merge has passed in the topics that the application does not write itself. */
  readonly #direct: Mark | null;
  /** Null unless the upstream tasks alone limit stream time, and do so whatever this task has processed. */
  readonly #timeWait: TimeWait | null;
  #isPrepared = false;

  constructor(parts: RunningTaskParts) {
    const { task, local, fill, inputs, plan, hasOneSource, mustCommit, clock, busy } = parts;
    this.local = local;
    this.#fill = fill;
    this.#committedMarks = mustCommit ? "" : task.marks;
    this.task = task;
    this.subtopology = task.subtopology;
    this.inputs = inputs;
    this.#clock = clock;
    this.#busy = busy;
    this.merge = new Merge(task, inputs, plan);
    this.#hasOneSource = hasOneSource === true;
    const isPlain = inputs.length === 1 && !(inputs[0] instanceof SortedInput) && !local.state.isTimeHeld;
    this.#onlyQueue = isPlain ? this.merge.queues[0]! : null;
    this.#mayOvertake = inputs.length > 1 && mayOvertake(task.subtopology);
    const plans = this.merge.queues.map(({ plan }) => plan);
    const isInOrder = plans.every(({ isInLoop, isAfterLoop }) => !isInLoop && !isAfterLoop);
    const hasDirect = plans.some(({ upstream }) => upstream.length === 0);
    const isLimited = local.state.isTimeHeld && isInOrder && !hasDirect && !hasOneSource &&
      !task.context.getsDelayed;
    this.#timeWait = isLimited ? new TimeWait(clock) : null;
    this.#direct = local.state.isTimeHeld && isInOrder && hasDirect ? local.state.marks.of("direct") : null;
  }

  /** A time before which the upstream tasks had no more records when the merge reached it; -1 if none is known. */
  get directMs(): number {
    return this.#direct?.ms ?? -1;
  }

  /** The task's name in the format of Kafka Streams, such as `0_3`. */
  get name(): string {
    return `${this.subtopology.id}_${this.task.partition}`;
  }

  /** Whether the task's table stores have been filled from their source topics. */
  get isFilled(): boolean {
    return this.#fill.isDone;
  }

  add(fetched: FetchedRecords): void {
    this.inputs.find(({ topic }) => topic === fetched.topic)?.add(fetched);
  }

  /**
   * Processes records for about `sliceMs` milliseconds. Returns false if no record can be processed now, although some
   * may be waiting for other inputs. While table stores are being backfilled, runs one step of that instead.
   */
  async run(sliceMs: number): Promise<boolean> {
    if (!this.#fill.isDone) {
      await this.#fill.step();
      await this.#busy();
      return true;
    }
    if (!this.#isPrepared) await this.task.prepare();
    this.#isPrepared = true;
    let nowMs = this.#clock.monotonicMs();
    const endMs = nowMs + sliceMs;
    this.task.tick(this.#clock.wallMs());
    for (let isEmpty = false; !isEmpty;) {
      const startMs = nowMs;
      let busy: Promise<void> | null = null;
      let last: Input | null = null;
      let count = 0;
      while (count < this.#recordsPerClockCheck && busy === null) {
        const queue = this.#next();
        isEmpty = queue === null;
        if (queue === null) break;
        if (queue instanceof Promise) {
          await queue;
          break;
        }
        const { input } = queue;
        const pending = this.task.process(input.topic, input.head!);
        if (pending !== undefined) await pending;
        const { problem } = input;
        if (problem !== null) this.task.context.warn(problem);
        this.#lastOffset = input.head!.offset;
        input.advance();
        last = input;
        count++;
        busy = this.#busy();
        // This record was processed asynchronously, which may have taken a long time. So the clock is checked now.
        if (pending !== undefined) break;
      }
      nowMs = this.#clock.monotonicMs();
      const isSlow = nowMs - startMs > sliceMs;
      this.#recordsPerClockCheck = isSlow
        ? 1
        : Math.min(2 * this.#recordsPerClockCheck, MAX_RECORDS_PER_CLOCK_CHECK);
      if (isSlow) this.#noteStall(nowMs - startMs, count === 1 && this.task.work.isIdle ? last : null);
      if (busy !== null) await busy;
      if (!isEmpty && (busy !== null || nowMs >= endMs)) return true;
    }
    return false;
  }

  /** Resolves when the task has finished the records that it has begun, and has sent all changes of its stores. */
  async flush(): Promise<void> {
    const startMs = this.task.work.isIdle ? null : this.#clock.monotonicMs();
    this.#fill.onFlush();
    await this.task.flush();
    this.local.check();
    if (startMs !== null) this.#noteStall(this.#clock.monotonicMs() - startMs, null);
  }

  /** A human-readable description of the records received since the last commit; empty when there are none. */
  get uncommitted(): string {
    const ranges = this.inputs.filter(({ offset, committed }) => offset > committed)
      .map(({ topic, partition, offset, committed }) =>
        `${topic}-${partition} at offset ${committed}${offset - 1 > committed ? ` to ${offset - 1}` : ""}`
      );
    return ranges.join(" and ");
  }

  /**
   * Records a stall of `ms` milliseconds if it is the longest since the last commit. `input` is the source of the slow
   * record, if known.
   */
  #noteStall(ms: number, input: Input | null): void {
    if (ms <= (this.stall?.ms ?? 0)) return;
    const records = input === null
      ? this.uncommitted || `a timer of task ${this.name}`
      : `${input.topic}-${input.partition} at offset ${this.#lastOffset}`;
    this.stall = { ms, records, id: `${this.name} ${this.inputs.map(({ committed }) => committed)}` };
  }

  /** Whether the task has processed records, or its time has advanced, since the last commit. */
  get hasAdvanced(): boolean {
    return this.inputs.some(({ offset, committed }) => offset !== committed) ||
      this.task.marks !== this.#committedMarks;
  }

  /**
   * Returns the offsets to commit. Commit them only after all of the task's output is stored.
   *
   * The metadata of each offset holds timestamps that the task needs after a restart, such as its stream time.
   */
  offsets(): OffsetToCommit[] {
    const { marks: metadata } = this.task;
    return this.inputs.map(({ topic, topicId, partition, offset, leaderEpoch }) => ({
      topic,
      topicId,
      partition,
      offset,
      leaderEpoch,
      metadata,
    }));
  }

  /** Returns the offsets that make the task read a new topic from its start, with the marks of its last commit. */
  startsOf(topic: string, topicId: string): OffsetToCommit[] {
    return this.inputs.filter((input) => input.topic === topic)
      .map(({ partition }) => ({ topic, topicId, partition, offset: 0, metadata: this.#committedMarks }));
  }

  onCommitted(): void {
    for (const input of this.inputs) input.committed = input.offset;
    this.#committedMarks = this.task.marks;
    this.stall = null;
  }

  /** Lets stream time advance to `limitMs`, as soon as the records before that time have left the inputs. */
  raiseTimeLimit(limitMs: number): void {
    this.#timeLimitMs = Math.max(this.#timeLimitMs, limitMs);
    this.task.raiseTimeLimit(Math.min(this.#timeLimitMs, this.merge.earliestMs));
  }

  #awaitsTime(queue: InputQueue): boolean {
    if (this.#timeWait === null || !this.task.context.isTimeWatched) return false;
    return this.#timeWait.holds(queue.timeMs, this.#timeLimitMs);
  }

  /** Returns the queue whose head goes next; null if there is none for now, or a promise to wait for first. */
  #next(): InputQueue | Promise<void> | null {
    if (this.#onlyQueue !== null) return this.#onlyQueue.input.head === null ? null : this.#onlyQueue;
    const queue = this.merge.next();
    if (queue instanceof Promise) return queue;
    if (queue === null || this.#awaitsTime(queue)) {
      if (this.task.work.isIdle) this.raiseTimeLimit(-1);
      return null;
    }
    if (this.#mayOvertake && queue !== this.#lastQueue && !this.task.work.isIdle) return this.task.settle();
    this.#lastQueue = queue;
    if (this.#direct !== null && queue.plan.upstream.length === 0 && !queue.isHeadUntimed) {
      this.#direct.ms = Math.max(this.#direct.ms, queue.timeMs);
    }
    this.task.raiseTimeLimit(this.#hasOneSource ? queue.timeMs : Math.min(this.#timeLimitMs, queue.timeMs));
    return queue;
  }
}

// Delays a record until the task's limit on stream time has reached the record's time, for at most `MAX_WAIT_MS`.
// Downstream of a repartition topic, that limit follows the commits of the upstream tasks, about a second after the
// records. A whole backlog could be processed in that second, without the stream-time timers of a processor running in
// between.

/** The longest wait. The limit never reaches a record whose timestamp is in the future. */
const MAX_WAIT_MS = 5_000;

class TimeWait {
  readonly #clock: Clock;
  #waiting: { readonly timeMs: number; readonly sinceMs: number } | null = null;
  /** The time of the last record that waited in vain. No record waits until the limit has reached it. */
  #missedMs = -1;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether the next record must wait. The first call for a `timeMs` starts its timeout; the caller polls. */
  holds(timeMs: number, limitMs: number): boolean {
    if (timeMs <= limitMs || limitMs < this.#missedMs) return false;
    const nowMs = this.#clock.monotonicMs();
    if (this.#waiting?.timeMs !== timeMs) this.#waiting = { timeMs, sinceMs: nowMs };
    if (nowMs - this.#waiting.sinceMs < MAX_WAIT_MS) return true;
    this.#missedMs = timeMs;
    return false;
  }
}
