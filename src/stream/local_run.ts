/** Runs a topology without a broker. Each topic has one partition, and the caller sets the clock. */

import { Deque } from "../common/core/collections/deque.ts";
import { readersOf, type Subtopology, type Topology } from "./graph/topology.ts";
import { delayBefore, hasDelayedStreamTime, heldSubtopologies, upstreamOf } from "./graph/upstream.ts";
import { copyOfRecord, type SinkRecord, type SourceRecord } from "./records.ts";
import type { Failure } from "./task/attempts.ts";
import { GlobalTables } from "./task/global_tables.ts";
import { Task } from "./task/task.ts";
import type { LateRecord, RecordProblem } from "./task/task_host.ts";

export interface LocalRunOptions {
  readonly wallMs: number;
  /** Called with a copy of every record that a task writes, also to internal topics. */
  written(topic: string, record: SinkRecord): void;
  /**
   * Called when a record fails. If the callback returns, the run continues with the next record. If it throws, the run
   * ends.
   */
  failed(failure: Failure): void;
  late?(late: LateRecord): void;
  warn?(problem: RecordProblem): void;
  /** After this many milliseconds without a record, stream time follows the clock. */
  readonly idleTimeoutMs?: number | null;
}

export class LocalRun {
  readonly #tasks: readonly Task[];
  readonly #time: LocalTime;
  readonly #topology: Topology;
  /** The tasks that read each topic. */
  readonly #readers = new Map<string, readonly Task[]>();
  readonly #globals: GlobalTables;
  readonly #globalTopics: ReadonlySet<string>;
  readonly #options: LocalRunOptions;
  /** Records that no task has processed yet. */
  readonly #waiting = new Deque<{ readonly topic: string; readonly record: SourceRecord }>();
  #offset = 0;
  /** The wall-clock time and the stream time when the last record was processed. */
  #last = { wallMs: 0, timeMs: -1 };
  #wallMs: number;

  constructor(topology: Topology, options: LocalRunOptions) {
    this.#options = options;
    this.#topology = topology;
    this.#wallMs = options.wallMs;
    this.#globals = new GlobalTables(topology);
    this.#globalTopics = new Set(topology.globalTables.map(({ topic }) => topic));
    const host = {
      send: (topic: string, record: SinkRecord) => this.#written(topic, record),
      failed: (failure: Failure) => options.failed(failure),
      late: (late: LateRecord) => options.late?.(late),
      warn: (problem: RecordProblem) => options.warn?.(problem),
    };
    this.#time = new LocalTime(topology);
    this.#tasks = topology.subtopologies.map((subtopology) =>
      new Task(topology, {
        subtopology,
        host,
        partition: 0,
        wallMs: options.wallMs,
        globals: this.#globals,
        isTimeHeld: this.#time.holds(subtopology),
      })
    );
    for (const task of this.#tasks) task.start();
  }

  get wallMs(): number {
    return this.#wallMs;
  }

  /** Whether the stream application uses `topic` as an input. */
  reads(topic: string): boolean {
    return this.#globalTopics.has(topic) || this.#readersOf(topic).length > 0;
  }

  #readersOf(topic: string): readonly Task[] {
    const readers = this.#readers.get(topic) ??
      this.#tasks.filter(({ subtopology }) => readersOf(this.#topology, subtopology, topic).length > 0);
    this.#readers.set(topic, readers);
    return readers;
  }

  /** Processes a record, and resolves when all results have been written. */
  async process(topic: string, record: Omit<SourceRecord, "offset">): Promise<void> {
    const numbered = { ...record, offset: this.#offset++ };
    this.#waiting.pushLast({ topic, record: numbered });
    await this.#drain();
    const timeMs = Math.max(...this.#tasks.map((task) => task.streamTimeMs));
    this.#last = { wallMs: this.#wallMs, timeMs };
  }

  /** Sets the wall clock, and runs the timers that are due. */
  async tick(wallMs: number): Promise<void> {
    this.#wallMs = wallMs;
    for (const task of this.#tasks) task.tick(wallMs);
    await this.#drain();
    const quietMs = wallMs - this.#last.wallMs;
    if (this.#last.timeMs < 0 || quietMs < (this.#options.idleTimeoutMs ?? Infinity)) return;
    for (const task of this.#tasks) {
      task.advanceTo(Math.min(this.#last.timeMs + quietMs, this.#time.limitOf(task)));
      await this.#drain();
    }
  }

  async #drain(): Promise<void> {
    for (const task of this.#tasks) await task.prepare();
    while (true) {
      const next = this.#waiting.takeFirst();
      if (next === undefined) {
        for (const task of this.#tasks) await task.flush();
        if (this.#waiting.size === 0 && !this.#time.raise(this.#tasks)) return;
        continue;
      }
      if (this.#globalTopics.has(next.topic)) {
        await this.#globals.update(next.topic, next.record);
      }
      for (const task of this.#readersOf(next.topic)) await task.process(next.topic, next.record);
    }
  }

  #written(topic: string, written: SinkRecord): void {
    const record = copyOfRecord(written);
    this.#options.written(topic, record);
    if (this.reads(topic)) this.#waiting.pushLast({ topic, record: { ...record, offset: this.#offset++ } });
  }
}

// Limits stream time in a run without a broker. An upstream operator such as `suppress` emits results with old
// timestamps. So that these are not late, the stream time of a downstream task stays behind by the longest such delay,
// as runtime/stream_time.ts does on a cluster. Other tasks need no limit, because a local run delivers their records in
// order.

interface Held {
  readonly upstream: readonly Subtopology[];
  readonly delayMs: number;
}

class LocalTime {
  readonly #held = new Map<Subtopology, Held>();

  constructor(topology: Topology) {
    for (const one of heldSubtopologies(topology)) {
      if (!hasDelayedStreamTime(topology, one)) continue;
      this.#held.set(one, { upstream: upstreamOf(topology, one), delayMs: delayBefore(topology, one) });
    }
  }

  holds(subtopology: Subtopology): boolean {
    return this.#held.has(subtopology);
  }

  limitOf(task: Task): number {
    return this.holds(task.subtopology) ? task.context.mark("limit").ms : Infinity;
  }

  /**
   * Raises the limit of one of `tasks`, which are in the order of their subtopologies. Returns false if none can rise.
   * Call it when no record is on its way.
   */
  raise(tasks: readonly Task[]): boolean {
    const limitOf = ({ id }: Subtopology) => this.limitOf(tasks[id]!);
    for (const [subtopology, { upstream, delayMs }] of this.#held) {
      const latest = upstream.flatMap((
        { id },
      ) => [tasks[id]!.streamTimeMs, tasks[id]!.context.mark("sent").ms]);
      const times = upstream.map((one) => this.holds(one) ? limitOf(one) : Math.max(...latest));
      const limitMs = Math.min(...times) - delayMs;
      if (limitMs <= limitOf(subtopology)) continue;
      tasks[subtopology.id]!.raiseTimeLimit(limitMs);
      return true;
    }
    return false;
  }
}
