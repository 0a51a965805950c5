/**
 * A task processes one partition of one subtopology. It does no I/O itself. Its host supplies the input records and the
 * time, and writes the output records to topics. The host commits when {@link Task.flush} has resolved.
 */

import { assert } from "../../core/assert.ts";
import { UsageError } from "../../core/errors.ts";
import { toNumber } from "../../core/bytes/long.ts";
import { AsyncWork } from "./async_work.ts";
import { GlobalTables } from "./global_tables.ts";
import { asJson } from "../serdes/key_form.ts";
import type { Node, Step, TopicName } from "../graph/node.ts";
import { OperatorTime } from "./operator_time.ts";
import type { SinkRecord, SourceRecord } from "../records.ts";
import { type AnySerde, isOfJson, keyInForm } from "../serdes/serde.ts";
import type { KeyValueStore } from "../stores/key_value_store.ts";
import { StateMemory } from "../stores/rows/memory.ts";
import type { Store, StoreSpec } from "../stores/store.ts";
import { endsTask, TaskError } from "./task_error.ts";
import type { Mark, TaskParts } from "./task_parts.ts";
import { TaskState } from "./task_state.ts";
import { Timers } from "./timers.ts";
import { internalTopics, readersOf, type Subtopology, topicOf, type Topology } from "../graph/topology.ts";

/**
 * A record that could not be parsed, or that made the program throw. A failure can also come from a wall-clock timer.
 * The topic is then empty, the offset is -1, and the timestamp is the timer's time.
 */
export interface Failure {
  readonly topic: string;
  readonly record: SourceRecord;
  readonly error: unknown;
}

/** The interface through which a task sends records and reports problems to the code that runs it. */
export interface TaskHost {
  /** Sends a record to a sink topic, a repartition topic or a changelog. */
  send(topic: string, record: SinkRecord): void;
  /** Called when a record fails. If the callback returns, the record is skipped. If it throws, the task ends. */
  failed(failure: Failure): void;
  /** Called for a record that arrived too late for a window, a join or a versioned table. */
  late?(late: LateRecord): void;
  /** Reports a problem with a record as a warning. The record does not count as failed. */
  warn?(problem: RecordProblem): void;
  /**
   * Throws if a topic would reject an output record. The error then counts as a failure of the source record that
   * produced it.
   */
  check?(topic: string, record: SinkRecord): void;
  /** How long the host waits for an asynchronous step, in milliseconds. */
  readonly stepTimeoutMs?: number;
  /** Calls `act` after a delay on the real clock. */
  after?(delayMs: number, act: () => void): { cancel(): void };
}

export interface LateRecord {
  readonly topic: string;
  readonly record: SourceRecord;
  /** The name of the state store of the operator that dropped the late record. */
  readonly store: string;
  /** The stream time of the operator that dropped the late record, in Unix milliseconds. */
  readonly timeMs: number;
}

export interface RecordProblem {
  readonly topic: string;
  readonly record: SourceRecord;
  /** The warning text, one of the constants in record_problems.ts. */
  readonly problem: string;
}

export interface TaskOptions {
  readonly subtopology: Subtopology;
  readonly partition: number;
  readonly host: TaskHost;
  readonly wallMs: number;
  /** The timestamps that were saved with the task's last offset commit. See {@link Task.marks}. */
  readonly marks?: string;
  /** The memory budget for stores, which all tasks of a process share. */
  readonly memory?: StateMemory;
  /** The task's stores, if the host has created them; the task closes them. */
  readonly state?: TaskState;
  readonly globals?: GlobalTables;
}

const NO_HEADERS: SinkRecord["headers"] = [];

const noRecord = (timestamp: number): SourceRecord => ({
  offset: -1,
  timestamp,
  key: null,
  value: null,
  headers: NO_HEADERS,
});

export class Task implements TaskParts {
  readonly partition: number;
  wallMs: number;
  source: SourceRecord;
  sourceTopic = "";
  readonly #topology: Topology;
  readonly subtopology: Subtopology;
  readonly #host: TaskHost;
  readonly #state: TaskState;
  readonly #time: OperatorTime;
  /** The stream times of the operators, by name. The map is ordered from downstream to upstream. */
  readonly #times = new Map<string, OperatorTime>();
  /** The topics that only the application reads. */
  readonly #internal: ReadonlySet<string>;
  /** Whether the current record was reported as late. */
  #isLate = false;
  readonly #steps = new Map<Node, Step>();
  readonly #inputs = new Map<string, Step>();
  readonly #timers = { stream: new Timers(), wall: new Timers() };
  readonly #globals: GlobalTables;
  readonly work = new AsyncWork();
  #end: { readonly error: unknown } | null = null;

  constructor(topology: Topology, options: TaskOptions) {
    this.partition = options.partition;
    this.wallMs = options.wallMs;
    this.source = noRecord(options.wallMs);
    this.#topology = topology;
    this.#host = options.host;
    this.#globals = options.globals ?? new GlobalTables(topology);
    this.subtopology = options.subtopology;
    this.#internal = internalTopics(topology);
    this.#state = options.state ??
      new TaskState(this.subtopology.stores, options.memory ?? new StateMemory(), topology);
    this.#state.onChange = (topic, key, value, timestamp) =>
      this.#host.send(topic, { key, value, timestamp, headers: NO_HEADERS, partition: this.partition });
    this.#state.marks.takeCommitted(options.marks ?? "");
    this.#time = this.time("time");
    this.#time.onAdvance = () => this.#timers.stream.run(this.#time.ms);
  }

  get streamTimeMs(): number {
    return this.#time.ms;
  }

  /**
   * Compiles the task's steps. Call it after the stores are restored, because processors may use the stores at once. If
   * the caller omits this call, the steps are compiled when the first record arrives.
   */
  start(): void {
    if (this.#steps.size > 0) return;
    for (const node of this.subtopology.nodes) if (node.source !== undefined) this.#stepOf(node);
  }

  /**
   * Processes a record of a source. Returns a promise only when the queue of an asynchronous step is full: the next
   * record must wait for the promise.
   */
  process(topic: string, record: SourceRecord): Promise<void> | undefined {
    this.#check();
    this.start();
    this.#isLate = false;
    const step = this.#inputs.get(topic) ?? this.#inputOf(topic);
    this.source = record;
    this.sourceTopic = topic;
    const timestamp = toNumber(record.timestamp);
    try {
      step(record.key, record.value, timestamp, record.headers);
    } catch (error) {
      this.#failed(error);
    }
    this.#timers.stream.run(this.streamTimeMs);
    return this.work.isFull ? this.work.untilReady(this.#check) : undefined;
  }

  /** Calls the timers of the wall clock that are due; the host calls this a few times a second. */
  tick(wallMs: number): void {
    this.#withoutRecord();
    this.wallMs = wallMs;
    this.source = noRecord(wallMs);
    this.#timers.wall.run(wallMs);
  }

  /**
   * Allows this task's stream time to advance up to `limitMs`. The caller guarantees that the upstream tasks have
   * delivered all their records up to that time.
   */
  raiseTimeLimit(limitMs: number): void {
    if (limitMs <= this.#state.timeLimitMs) return;
    this.mark("limit").ms = limitMs;
    this.#catchUp(-1);
  }

  /** Advances the stream time of all operators to `timeMs` without a record. Used when the source topics are idle. */
  advanceTo(timeMs: number): void {
    if (this.#state.isTimeHeld) this.mark("limit").ms = Math.max(this.#state.timeLimitMs, timeMs);
    this.#catchUp(timeMs);
  }

  #catchUp(leastMs: number): void {
    this.#withoutRecord();
    for (const time of [...this.#times.values()].reverse()) {
      try {
        time.catchUp(leastMs);
      } catch (error) {
        this.#failed(error);
      }
    }
  }

  /**
   * Prepares for work that no record triggers, such as a timer. It clears the current record, whose bytes are no longer
   * valid.
   */
  #withoutRecord(): void {
    this.#check();
    this.start();
    this.source = noRecord(this.wallMs);
    this.sourceTopic = "";
  }

  /** Applies a changelog record to a store. Call it in changelog order, before the first {@link process}. */
  restore(store: string, record: Pick<SourceRecord, "key" | "value" | "timestamp">): void {
    this.#state.restore(store, record);
  }

  /** Resolves when all records have been processed: offsets may be committed then. */
  async flush(): Promise<void> {
    this.#check();
    await this.work.untilIdle(this.#check);
    this.#state.log(this.wallMs);
  }

  /** The saved times that another instance needs to continue this task. They are committed with the task's offsets. */
  get marks(): string {
    return this.#state.marks.text;
  }

  /**
   * Ends the task with an error if an asynchronous step is still running. The promises from {@link process} and {@link
   * flush} then reject.
   */
  interrupt(): void {
    if (this.work.isIdle) return;
    this.#end ??= {
      error: new TaskError(
        `partition ${this.partition}: the task was interrupted, because an asynchronous step did not finish`,
      ),
    };
    this.work.wake();
  }

  /** Ends the task and returns its stores, still open, so that they can become a standby copy. */
  release(): TaskState {
    this.#end ??= { error: new Error("the task is closed") };
    this.work.cancelTimers();
    this.#state.onChange = () => {};
    this.#state.marks.follow();
    return this.#state;
  }

  /** Frees the memory of its stores, and ignores the results of asynchronous steps that are still running. */
  close(): void {
    this.release().close();
  }

  topic(name: TopicName): string {
    return topicOf(this.#topology.applicationId, name);
  }

  store<S extends Store>({ name }: StoreSpec<S>): S {
    const store = this.#state.store(name);
    assert(store !== undefined, `the operator did not say that it uses the store ${name}`);
    return store as S;
  }

  global<K, V>(name: string): KeyValueStore<K, V> {
    return this.#globals.table(name);
  }

  mark(name: string): Mark {
    return this.#state.marks.of(name);
  }

  time(name: string): OperatorTime {
    const held = this.#state.isTimeHeld
      ? { seen: this.mark(`${name}Seen`), limit: this.mark("limit") }
      : null;
    const time = this.#times.get(name) ?? new OperatorTime(this.mark(name), held);
    this.#times.set(name, time);
    return time;
  }

  see(timestamp: number): void {
    if (!(timestamp >= 0)) {
      throw new UsageError(`invalid record timestamp ${timestamp}; expected a time in 1970 or later`);
    }
    this.#time.see(timestamp);
  }

  late(store: string, timeMs: number): void {
    if (!this.#isLate) this.#host.late?.({ topic: this.sourceTopic, record: this.source, store, timeMs });
    this.#isLate = true;
  }

  warn(problem: string): void {
    this.#host.warn?.({ topic: this.sourceTopic, record: this.source, problem });
  }

  keyFor(topic: string, serde: AnySerde): (key: unknown) => unknown {
    const { subtopologies, keyForm } = this.#topology;
    const joined = subtopologies.flatMap(({ copartitioned }) => copartitioned).find((one) =>
      one.includes(topic)
    );
    // Keys that are objects are normalized, for example by sorting their properties. This is safe only if this topic
    // and all topics joined with it are internal. Keys in an external topic are not normalized, so equal keys could
    // land in different partitions and never be joined.
    const isOwn = (joined ?? [topic]).every((one) => this.#internal.has(one));
    if (isOwn) return (key) => keyInForm(keyForm, serde, key);
    return isOfJson(serde) ? asJson : (key) => key;
  }

  limitStep(
    timeoutMs: number | null,
    onTimeout: (timeoutMs: number) => void,
  ): { cancel(): void } | undefined {
    const limitMs = Math.min(timeoutMs ?? Infinity, this.#host.stepTimeoutMs ?? Infinity);
    return limitMs === Infinity ? undefined : this.#host.after?.(limitMs, () => onTimeout(limitMs));
  }

  schedule(everyMs: number, clock: "stream" | "wall", act: (nowMs: number) => void): () => void {
    return this.#timers[clock].add(clock === "stream" ? 0 : this.wallMs + everyMs, everyMs, (nowMs) => {
      try {
        act(nowMs);
      } catch (error) {
        this.#failed(error);
      }
    });
  }

  send(topic: string, record: SinkRecord): void {
    this.#host.check?.(topic, record);
    this.#host.send(topic, record);
  }

  resume(topic: string, record: SourceRecord, act: () => void): void {
    const [formerTopic, former] = [this.sourceTopic, this.source];
    this.sourceTopic = topic;
    this.source = record;
    this.#isLate = false;
    try {
      if (this.#end === null) act();
    } catch (error) {
      this.#note(error);
    }
    this.sourceTopic = formerTopic;
    this.source = former;
  }

  guarded(step: Step): Step {
    return (key, value, timestamp, headers) => {
      try {
        step(key, value, timestamp, headers);
      } catch (error) {
        this.#failed(error);
      }
    };
  }

  #failed(error: unknown): void {
    // Does not report an error twice. An error that ends the task is rethrown through all upstream steps, and each of
    // them calls this method.
    if (this.#end !== null) throw this.#end.error;
    try {
      if (endsTask(error)) throw error;
      this.#host.failed({ topic: this.sourceTopic, record: this.source, error });
    } catch (end) {
      this.#end = { error: end };
      throw end;
    }
  }

  /**
   * Reports a failure to the code that runs this task, and never throws. If the failure ends the task, the next call
   * into the task throws the error.
   */
  #note(error: unknown): void {
    try {
      this.#failed(error);
    } catch {
      this.work.wake();
    }
  }

  readonly #check = (): void => {
    if (this.#end !== null) throw this.#end.error;
  };

  #inputOf(topic: string): Step {
    const readers = readersOf(this.#topology, this.subtopology, topic);
    assert(readers.length > 0, `no source of the task reads ${topic}`);
    const step = this.#all(readers.map((node) => this.#stepOf(node)));
    this.#inputs.set(topic, step);
    return step;
  }

  #stepOf(node: Node): Step {
    const made = this.#steps.get(node);
    if (made !== undefined) return made;
    const each = node.children.map((child) => this.#stepOf(child));
    const step = node.make(this, this.#all(each), each);
    this.#steps.set(node, step);
    return step;
  }

  /** Combines several steps into one that calls each of them. If one fails, the others still get the record. */
  #all(steps: readonly Step[]): Step {
    if (steps.length === 1) return steps[0]!;
    const guarded = steps.map((step) => this.guarded(step));
    return (key, value, timestamp, headers) => {
      for (const step of guarded) step(key, value, timestamp, headers);
    };
  }
}
