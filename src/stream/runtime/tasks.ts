/**
 * The tasks of an instance: created when their partitions are assigned, and restored before they get records.
 *
 * Also sends their failed and late records to the dead-letter topic and the late topic. Without a dead-letter topic, a
 * failed record stops the application.
 */

import { BrokerError } from "../../client/errors.ts";
import type { GroupConsumer } from "../../client/group/member/group_consumer.ts";
import type { TopicPartitions } from "../../client/group/consumer_protocol.ts";
import { flatten, keyOf } from "../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { GlobalTables } from "../task/global_tables.ts";
import type { Failure } from "../task/attempts.ts";
import type { LateRecord } from "../task/task_host.ts";
import { Task } from "../task/task.ts";
import type { Subtopology } from "../graph/topology.ts";
import { deadLetter, RecordFailure } from "./output/failures.ts";
import { Input } from "./input.ts";
import { LocalState, type StateParts } from "./state/local_state.ts";
import type { StreamOptions } from "./options.ts";
import type { OrderPlan } from "../graph/order_plan.ts";
import { SortedInput, type SortMemory } from "./order/sorted_input.ts";
import type { Outbox } from "./output/outbox.ts";
import { restoreStores, TableFill } from "./state/restore.ts";
import { hasDelayedStreamTime } from "../graph/upstream.ts";
import { RunningTask, type Stall } from "./running_task.ts";
import type { StreamClusters } from "./session.ts";
import { type DroppingJoins, lateReason, type RecordWarnings } from "./record_warnings.ts";
import type { Standbys } from "./state/standbys.ts";

/** The maximum length of a failure's reason in the log, in characters. The dead-letter record has more of it. */
const MAX_REASON_LENGTH = 500;

/** The counts of late, failed and dropped records, which an instance keeps through all its sessions. */
export interface Tallies {
  readonly warnings: RecordWarnings;
  readonly joins: DroppingJoins;
}

interface TasksParts extends Tallies {
  readonly clusters: StreamClusters;
  readonly options: StreamOptions;
  readonly outbox: Outbox;
  readonly consumer: GroupConsumer;
  readonly globals: GlobalTables;
  readonly state: StateParts;
  readonly plan: OrderPlan;
  /** How long an asynchronous step may take, in milliseconds. */
  readonly stepTimeoutMs: number;
  /** The standby replicas of this instance; null if standby replicas are disabled. */
  readonly standbys: Standbys | null;
  /** Called when a store could not be restored. */
  readonly onError: (error: unknown) => void;
}

interface NewTask {
  readonly subtopology: Subtopology;
  readonly partition: number;
  readonly inputs: readonly Input[];
  /**
   * The metadata of the task's last offset commit, which holds saved times such as its stream time. Empty for a new
   * task.
   */
  readonly commitMetadata: string;
}

export class Tasks {
  readonly #parts: TasksParts;
  readonly #byPartition = new Map<string, RunningTask>();
  readonly #restoring = new Set<RunningTask>();

  readonly #sortMemory: SortMemory;

  constructor(parts: TasksParts) {
    this.#parts = parts;
    this.#sortMemory = { limitBytes: parts.options.sortBytes, usedBytes: 0 };
  }

  /** The task that reads a partition. */
  of(place: TopicPartition): RunningTask | undefined {
    return this.#byPartition.get(keyOf(place));
  }

  isRestoring(task: RunningTask): boolean {
    return this.#restoring.has(task);
  }

  /** Returns the tasks that are not restoring and can process records. */
  ready(): readonly RunningTask[] {
    return [...new Set(this.#byPartition.values())].filter((one) => !this.isRestoring(one));
  }

  /** Starts the tasks of new partitions. Tasks with stores are restored in the background. */
  async add(added: TopicPartitions): Promise<void> {
    const { consumer, options: { topology } } = this.#parts;
    const committed = new Map(
      (await consumer.committed(flatten(added))).map((one) => [keyOf(one), one]),
    );
    for (const subtopology of topology.subtopologies) {
      const places = flatten(added).filter(({ topic }) => subtopology.sources.includes(topic));
      for (const [partition, ofTask] of Map.groupBy(places, (place) => place.partition)) {
        this.#checkNew(subtopology, partition);
        const inputs = ofTask.map((place) => new Input(place, consumer.position(place) ?? 0));
        for (const input of inputs) {
          input.topicId = consumer.topicIdOf(input);
          input.leaderEpoch = committed.get(keyOf(input))?.leaderEpoch ?? -1;
        }
        // The task's saved timestamps are in the metadata of its committed offsets. Any source partition will do,
        // because all have the same metadata. Only a newly added source has none.
        const metadata = inputs.map((input) => committed.get(keyOf(input))?.metadata).find((text) => text);
        this.#start({ subtopology, partition, inputs, commitMetadata: metadata ?? "" });
      }
    }
    this.#reportTasks();
  }

  /** Throws if a newly assigned partition belongs to a task that is already running. */
  #checkNew({ id, sources }: Subtopology, partition: number): void {
    if (sources.every((topic) => this.of({ topic, partition }) === undefined)) return;
    throw changedTask(`${id}_${partition}`, "one of its topics has more partitions now");
  }

  /**
   * Closes the revoked tasks. If their progress `isCommitted`, their stores are checkpointed, and may stay as standby
   * replicas.
   */
  async remove(revoked: TopicPartitions, { isCommitted }: { readonly isCommitted: boolean }): Promise<void> {
    const { standbys } = this.#parts;
    const gone = [...new Set(flatten(revoked).flatMap((place) => this.of(place) ?? []))];
    for (const { name, inputs } of gone) {
      const isWhole = inputs.every(({ topic, partition }) => revoked.get(topic)?.includes(partition));
      // Throws if only some of a task's partitions are revoked. The task must be closed, and nothing would then process
      // the records of its other partitions.
      if (!isWhole) throw changedTask(name, "one of its topics was deleted");
    }
    for (const running of gone) {
      const isKept = isCommitted && running.subtopology.stores.length > 0 && !this.isRestoring(running);
      if (isKept) await running.local.checkpoint({ isForced: true });
      if (!isKept || standbys === null) this.#drop([running]);
      else {
        this.#forget(running);
        running.task.release();
        standbys.keep(running.name, running.local);
      }
    }
    // `onTasks` is called only if tasks were removed, because it also marks the application as running. That would be
    // wrong for an application that has never started a task.
    if (gone.length > 0) this.#reportTasks();
  }

  /** The names of tasks whose asynchronous steps have made no progress since the last call. */
  stuck(): readonly string[] {
    return this.ready().filter(({ task }) => task.work.isStuck()).map(({ name }) => name);
  }

  /**
   * The longest time that the user's application has blocked any task since the last commit; null if there was no
   * stall.
   */
  get stall(): Stall | null {
    return this.ready().flatMap(({ stall }) => stall ?? []).sort((one, other) => other.ms - one.ms)[0] ??
      null;
  }

  /** Describes the records that each task has received since its last commit. */
  uncommitted(): readonly string[] {
    return this.ready().flatMap(({ uncommitted }) => uncommitted || []);
  }

  /** Fails each task that has an unfinished asynchronous step. */
  interrupt(): void {
    for (const { task } of this.#byPartition.values()) task.interrupt();
  }

  /** Closes all tasks at the end of a session, including those that are still being restored. */
  close(): void {
    this.#drop([...this.#byPartition.values()]);
  }

  #drop(gone: readonly RunningTask[]): void {
    for (const running of new Set(gone)) {
      this.#forget(running);
      running.task.release();
      running.local.close();
    }
  }

  #forget(running: RunningTask): void {
    for (const input of running.inputs) {
      this.#byPartition.delete(keyOf(input));
      input.close();
    }
    this.#restoring.delete(running);
  }

  #isHere(running: RunningTask): boolean {
    return this.of(running.inputs[0]!) === running;
  }

  #reportTasks(): void {
    this.#parts.options.onTasks?.([...new Set(this.#byPartition.values())].map(({ name }) => name).sort());
    this.#reportState();
  }

  #reportState(): void {
    this.#parts.options.onState?.(this.#restoring.size > 0 ? "restoring" : "running");
  }

  /** Whether any of `topics` has several partitions. The session has looked all of them up before it began. */
  #hasSeveralPartitions(topics: readonly string[]): boolean {
    return topics.some((topic) => this.#parts.clusters.writes.known(topic)?.partitions.length !== 1);
  }

  #start({ subtopology, partition, inputs: unsorted, commitMetadata }: NewTask): void {
    const { clusters, options, outbox, state, globals, standbys, stepTimeoutMs, plan } = this.#parts;
    const { clock, timers } = clusters.reads.options;
    const local = standbys?.take(`${subtopology.id}_${partition}`) ??
      new LocalState(state, subtopology, partition);
    const task = new Task(options.topology, {
      subtopology,
      partition,
      wallMs: clock.wallMs(),
      globals,
      marks: commitMetadata,
      state: local.state,
      host: {
        send: (topic, record) => outbox.send(topic, record),
        accept(topic, record) {
          state.limits.check(topic, record);
          return outbox.withPartition(topic, record);
        },
        order: plan.hasWaits ? plan : undefined,
        endsAtFailure: options.deadLetterTopic === null,
        failed: (failure) => this.#onFailure(failure, partition),
        late: (late) => this.#onLate(late, partition),
        warn: (problem) => this.#parts.warnings.onProblem(problem, partition),
        joinCounts: (join) => this.#parts.joins.countsOf(join),
        after: (delayMs, act) => timers.after(delayMs, act),
        stepTimeoutMs,
      },
    });
    const inputs = unsorted.map((input) =>
      plan.isOrdered(input.topic) && this.#hasSeveralPartitions(plan.sourcesOfWriters(input.topic))
        ? new SortedInput(input, local.state.marks, { memory: this.#sortMemory })
        : input
    );
    const { upstream, isAfterLoop } = plan.of(inputs[0]!.topic);
    const running = new RunningTask({
      plan,
      hasOneSource: inputs.length === 1 && !isAfterLoop && upstream.every(({ length }) => length === 1) &&
        !this.#hasSeveralPartitions(upstream.flat()) && !hasDelayedStreamTime(options.topology, subtopology),
      task,
      local,
      fill: new TableFill(clusters.writes, local.state, { stores: subtopology.stores, inputs }),
      inputs,
      mustCommit: options.startAt === "end",
      clock,
      busy: () => outbox.busy,
    });
    if (subtopology.stores.length === 0) task.start();
    for (const input of inputs) this.#byPartition.set(keyOf(input), running);
    if (subtopology.stores.length === 0) return;
    this.#restore(running).catch((error) => {
      if (this.#isHere(running)) this.#parts.onError(error);
    });
  }

  async #restore(running: RunningTask): Promise<void> {
    const { clusters, consumer } = this.#parts;
    const { task, local, inputs, subtopology: { stores } } = running;
    this.#restoring.add(running);
    for (const input of inputs) consumer.pause(input);
    const { clock, logger } = clusters.writes.options;
    const startMs = clock.monotonicMs();
    await local.open();
    const count = await restoreStores(clusters.writes, local, stores, {
      partition: task.partition,
      isWanted: () => this.#isHere(running),
    });
    if (!this.#isHere(running)) return;
    this.#restoring.delete(running);
    const tookMs = Math.round(clock.monotonicMs() - startMs);
    logger.info("restored the state of a task", { task: running.name, records: count, tookMs });
    for (const input of inputs) consumer.resume(input);
    this.#reportState();
  }

  #onFailure(failure: Failure, partition: number): void {
    const { deadLetterTopic } = this.#parts.options;
    if (deadLetterTopic === null) throw new RecordFailure(failure, partition);
    this.#sendWithErrorHeaders(deadLetterTopic, failure, partition);
    const reason = new RecordFailure(failure, partition).message.slice(0, MAX_REASON_LENGTH);
    this.#parts.warnings.onFailed(reason, deadLetterTopic);
  }

  #onLate(late: LateRecord, partition: number): void {
    const { lateTopic } = this.#parts.options;
    this.#parts.warnings.onLate(late, partition, lateTopic);
    if (lateTopic === null) return;
    const error = Object.assign(new Error(lateReason(late)), { name: "LateRecord", stack: "" });
    this.#sendWithErrorHeaders(lateTopic, { ...late, error }, partition);
  }

  #sendWithErrorHeaders(topic: string, failure: Failure, partition: number): void {
    const { outbox, state: { limits }, clusters } = this.#parts;
    const letter = deadLetter(failure, partition, (record) => limits.fits(topic, record));
    if (letter.value === null && failure.record.value !== null) {
      clusters.writes.options.logger.warn(
        `a record that could not be processed was written to the topic "${topic}" without its value, ` +
          "because the record is too large",
        {
          reason: new RecordFailure(failure, partition).message,
        },
      );
    }
    // The record may have failed for its timestamp, which this topic would refuse, too.
    const isRefused = limits.timeProblem(topic, letter.timestamp) !== null;
    outbox.send(topic, isRefused ? { ...letter, timestamp: clusters.writes.brokerWallMs() } : letter);
  }
}

/**
 * Creates the error for a task whose partitions changed while it was running. The instance then rejoins the group, and
 * starts the task again with all its partitions.
 */
function changedTask(name: string, reason: string): BrokerError {
  return new BrokerError(`task ${name}`, ErrorCode.REBALANCE_IN_PROGRESS, reason);
}
