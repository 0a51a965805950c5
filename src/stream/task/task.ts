/**
 * A task processes one partition of one subtopology. It does no I/O itself. Its host supplies the input records and the
 * time, and writes the output records to topics. The host commits when {@link Task.flush} has resolved.
 */

import { assert } from "../../common/core/assert.ts";
import { toNumber } from "../../common/core/bytes/long.ts";
import type { Node, Step } from "../graph/node.ts";
import { readersOf, type Subtopology, type Topology } from "../graph/topology.ts";
import { ownedRecord, type SourceRecord } from "../records.ts";
import { RegistryOutage, TaskError } from "../../common/serdes/schemas.ts";
import { unshared } from "../../common/serdes/values.ts";
import { StateMemory } from "../stores/rows/memory.ts";
import type { AsyncWork } from "./async_work.ts";
import { OperatorContext } from "./operator_context.ts";
import { orderIn } from "./order_header.ts";
import { endsTask } from "./task_error.ts";
import type { TaskOptions } from "./task_host.ts";
import { TaskState } from "./task_state.ts";

export class Task {
  readonly partition: number;
  readonly subtopology: Subtopology;
  readonly work: AsyncWork;
  readonly context: OperatorContext;
  readonly state: TaskState;
  readonly #steps: TaskSteps;

  constructor(topology: Topology, options: TaskOptions) {
    const { subtopology, partition, state, memory, isTimeHeld = false, marks = "" } = options;
    this.state = state ??
      new TaskState(subtopology.stores, memory ?? new StateMemory(), {
        keyForm: topology.keyForm,
        isTimeHeld,
      });
    this.state.marks.takeCommitted(marks);
    this.context = new OperatorContext(topology, this.state, options);
    this.#steps = new TaskSteps(this.context);
    this.subtopology = subtopology;
    this.partition = partition;
    this.work = this.context.work;
  }

  get streamTimeMs(): number {
    return this.context.streamTimeMs;
  }

  /**
   * Compiles the task's steps. Call it after the state stores are restored, because processors may use the state stores
   * at once. If the caller omits this call, the steps are compiled when the first record arrives.
   */
  start(): void {
    this.#steps.make();
  }

  /** Starts the task, and loads what its steps will need, so that no record has to wait halfway. */
  async prepare(): Promise<void> {
    this.start();
    for (const load of this.context.preloads.splice(0)) {
      // Other errors come again with the first record that needs the schema, and there may never be such a record.
      await load()?.catch((error) => error instanceof RegistryOutage && Promise.reject(error));
    }
  }

  /**
   * Returns the time by which a record of a source is merged with those of other sources, or a promise if a schema must
   * be loaded first. Returns -1 for an invalid record, which then fails at once.
   */
  timeOf(topic: string, record: SourceRecord): number | Promise<void> {
    const { timeOf, missingFor } = this.#steps.inputOf(topic).timed ?? {};
    if (timeOf === undefined) {
      return (this.context.internal.has(topic) ? orderIn(record.headers) : null) ??
        toNumber(record.timestamp);
    }
    try {
      return missingFor?.(topic, record) ?? timeOf(topic, record);
    } catch (error) {
      if (endsTask(error)) throw error;
      return -1;
    }
  }

  /** Whether the application extracts the time of the records of `topic` from their content. */
  extractsTime(topic: string): boolean {
    return this.#steps.inputOf(topic).timed !== undefined;
  }

  /**
   * Processes a record of a source. Returns a promise only when the record needs a schema, or when the queue of an
   * asynchronous step is full: the next record must wait for the promise.
   */
  process(topic: string, record: SourceRecord): Promise<void> | undefined {
    this.#throwIfEnded();
    this.start();
    const input = this.#steps.inputOf(topic);
    const missing = missingIn(input, topic, record);
    if (missing === null) this.context.take(topic, record, input);
    else void this.#takeWhenLoaded(topic, ownedRecord(record), missing);
    return this.work.isFull ? this.work.untilReady(this.#throwIfEnded) : undefined;
  }

  /** A record waits before any step has it, so that it has the same effects as one that runs at once. */
  async #takeWhenLoaded(topic: string, record: SourceRecord, first: Promise<void>): Promise<void> {
    let input = this.#steps.inputOf(topic);
    this.work.change(1, 1);
    try {
      for (let missing: Promise<void> | null = first; missing !== null;) {
        await missing;
        missing = missingIn(input, topic, record);
      }
    } catch (error) {
      const step = () => {
        throw error;
      };
      input = { ...input, step };
    }
    try {
      this.#throwIfEnded();
      this.context.take(topic, record, input);
    } catch (error) {
      // The next call into the task throws the error.
      this.context.attempts.end ??= { error };
    }
    this.work.change(-1, -1);
  }

  /** Calls the timers of the wall clock that are due; the host calls this a few times a second. */
  tick(wallMs: number): void {
    this.#withoutRecord();
    this.context.wallMs = wallMs;
    this.context.clearRecord();
    this.context.timers.wall.run(wallMs);
  }

  /**
   * Allows this task's stream time to advance up to `limitMs`. The caller guarantees that the upstream tasks have
   * delivered all their records up to that time.
   */
  raiseTimeLimit(limitMs: number): void {
    if (limitMs <= this.state.timeLimitMs) return;
    this.state.marks.of("limit").ms = limitMs;
    for (const time of this.context.times.values()) if (time.isHeldBack) return this.#catchUp(-1);
  }

  /** Advances the stream time of all operators to `timeMs` without a record. Used when the source topics are idle. */
  advanceTo(timeMs: number): void {
    if (this.state.isTimeHeld) this.context.mark("limit").ms = Math.max(this.state.timeLimitMs, timeMs);
    this.#catchUp(timeMs);
  }

  /** Whether an operator holds a result that it would emit at the time which `timeOf` returns for its mark. */
  holdsResultsAt(timeOf: (mark: string) => number): boolean {
    return [...this.context.times].some(([name, time]) =>
      timeOf(name) > time.ms && time.holdsAt(timeOf(name))
    );
  }

  #catchUp(leastMs: number): void {
    this.#withoutRecord();
    for (const time of [...this.context.times.values()].reverse()) {
      this.context.attempt(() => time.catchUp(leastMs));
    }
  }

  /** Prepares for work that no record triggers, such as a timer. */
  #withoutRecord(): void {
    this.#throwIfEnded();
    this.start();
    this.context.clearRecord();
  }

  /** Waits for asynchronous steps, and then sends the changed rows to the changelogs. Call it before a commit. */
  async flush(): Promise<void> {
    this.#throwIfEnded();
    await this.settle();
    this.state.log(this.context.wallMs);
  }

  /** Resolves when no record waits in a step. */
  settle(): Promise<void> {
    return this.work.untilIdle(this.#throwIfEnded);
  }

  /** The saved times that another instance needs to continue this task. They are committed with the task's offsets. */
  get marks(): string {
    return this.state.marks.text;
  }

  /**
   * Ends the task with an error if an asynchronous step is still running. The promises from {@link process} and {@link
   * flush} then reject.
   */
  interrupt(): void {
    if (this.work.isIdle) return;
    this.context.attempts.end ??= {
      error: new TaskError(
        `partition ${this.partition}: the task was interrupted, because an asynchronous step did not finish`,
      ),
    };
    this.work.wake();
  }

  /** Ends the task and returns its stores, still open, so that they can become a standby replica. */
  release(): TaskState {
    this.context.attempts.end ??= { error: new Error("the task is closed") };
    this.work.cancelTimers();
    this.state.onChange = () => {};
    this.state.marks.follow();
    return this.state;
  }

  /** Frees the memory of its stores, and ignores the results of asynchronous steps that are still running. */
  close(): void {
    this.release().close();
  }

  readonly #throwIfEnded = (): void => {
    if (this.context.attempts.end !== null) throw this.context.attempts.end.error;
  };
}

// Compiles the operators of a subtopology to the steps of one task. A step is a function that handles a record and
// calls the next steps.

/** How a task reads one of its topics. */
export interface TaskInput {
  readonly step: Step;
  /** The {@link Node.missingFor} of the source operators that have one. */
  readonly loaders: readonly NonNullable<Node["missingFor"]>[];
  readonly isInternal: boolean;
  readonly isInLoop: boolean;
  /** The source operator that extracts the time of the records, if there is one. */
  readonly timed: Node | undefined;
}

class TaskSteps {
  readonly #context: OperatorContext;
  readonly #steps = new Map<Node, Step>();
  readonly #inputs = new Map<string, TaskInput>();

  constructor(context: OperatorContext) {
    this.#context = context;
  }

  /** Makes all steps, unless they exist. */
  make(): void {
    if (this.#steps.size > 0) return;
    this.#context.resumedAtMs = this.#context.streamTimeMs;
    for (const node of this.#context.subtopology.nodes) if (node.source !== undefined) this.#stepOf(node);
    this.#context.resumedAtMs = -1;
  }

  inputOf(topic: string): TaskInput {
    const known = this.#inputs.get(topic);
    if (known !== undefined) return known;
    const readers = readersOf(this.#context.topology, this.#context.subtopology, topic);
    assert(readers.length > 0, `no source of the task reads ${topic}`);
    const input = {
      step: allOf(readers.map((node) => this.#stepOf(node))),
      loaders: readers.flatMap(({ missingFor }) => missingFor ?? []),
      isInternal: this.#context.internal.has(topic),
      isInLoop: this.#context.isInLoop(topic),
      timed: readers.find(({ timeOf }) => timeOf !== undefined),
    };
    this.#inputs.set(topic, input);
    return input;
  }

  #stepOf(node: Node): Step {
    const made = this.#steps.get(node);
    if (made !== undefined) return made;
    const each = node.children.map((child) => this.#stepOf(child));
    const step = node.make(
      this.#context,
      allOf(each.map((one, index) => index < each.length - 1 ? withOwnValue(one) : one)),
      each,
    );
    this.#steps.set(node, step);
    return step;
  }
}

/** Returns a promise if something must be loaded before `record` can be read. It rejects if the record is invalid. */
function missingIn({ loaders }: TaskInput, topic: string, record: SourceRecord): Promise<void> | null {
  try {
    for (const missingFor of loaders) {
      const missing = missingFor(topic, record);
      if (missing !== null) return missing;
    }
    return null;
  } catch (error) {
    return Promise.reject(error);
  }
}

/** Gives `step` a copy of each value, so that its sibling branches do not see what it modifies. */
const withOwnValue = (step: Step): Step => (key, value, timestamp, headers) =>
  step(key, unshared(value), timestamp, headers);

/** Combines several steps into one that calls each of them. */
function allOf(steps: readonly Step[]): Step {
  if (steps.length === 1) return steps[0]!;
  return (key, value, timestamp, headers) => {
    for (const step of steps) step(key, value, timestamp, headers);
  };
}
