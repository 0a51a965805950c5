/**
 * A session is one membership of an instance in its consumer group, from joining to leaving. The session gets tasks,
 * restores their stores, processes records and commits. An error ends the session, and the next session continues from
 * the last commit.
 */

import type { Cluster } from "../../client/cluster.ts";
import type { FetchedRecords } from "../../client/consumer/fetched.ts";
import { BrokerError } from "../../client/errors.ts";
import type { TopicPartitions } from "../../client/group/consumer_protocol.ts";
import { GroupConsumer } from "../../client/group/member/group_consumer.ts";
import type { FirstTopics } from "../../client/group/member/options.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { newestProtocol } from "../../client/transactions/transactional_id.ts";
import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { Database } from "../../common/platform/database.ts";
import type { Timer } from "../../common/platform/platform.ts";
import { every, Repeater } from "../../common/platform/time/repeater.ts";
import { within } from "../../common/platform/time/within.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { GlobalTables } from "../task/global_tables.ts";
import { StateMemory } from "../stores/rows/memory.ts";
import { repeat } from "./background.ts";
import { endAbandoned, newTransactionalId } from "./output/abandoned.ts";
import { Commits } from "./output/commits.ts";
import { RecordFailure, withRecords } from "./output/failures.ts";
import { GlobalReader } from "./state/global_reader.ts";
import type { StreamOptions } from "./options.ts";
import { OrderPlan } from "../graph/order_plan.ts";
import { changelogRanks } from "../graph/flow.ts";
import { WaitingTasks } from "./order/watermarks.ts";
import { Outbox } from "./output/outbox.ts";
import type { KeyRouting } from "./topics/key_routing.ts";
import type { RunningTask, Stall } from "./running_task.ts";
import { Standbys } from "./state/standbys.ts";
import { standbyAssignor, type StandbyPlan, taskAssignor } from "./task_assignor.ts";
import { StreamTime } from "./stream_time.ts";
import { type Tallies, Tasks } from "./tasks.ts";
import type { TopicLimits } from "./topics/topic_limits.ts";
import { atLeastOnceWriter, exactlyOnceWriter, removedFrom, type Writer } from "./output/writer.ts";

/** How often a busy task checks whether a commit is due, in milliseconds. */
const SLICE_MS = 20;
/** How long a task may run before it yields to rebalances and other tasks, in milliseconds. */
const TURN_MS = 250;
/** How often timers of the wall clock are checked, in milliseconds. */
const TICK_MS = 100;
/** If a source has more unprocessed bytes than this, it is paused until its task has processed those bytes. */
const MAX_WAITING_BYTES = 524_288;
/** The maximum number of bytes per source partition in a fetch response. */
const FETCH_BYTES = 262_144;
/**
 * The limit on fetched bytes that have not been passed to tasks yet. Above the limit, fetching pauses. It is low for
 * two reasons:
 * - Pausing a source drops its buffered records, which must then be fetched again.
 * - A task's new records wait behind all buffered records of other tasks.
 */
const MAX_FETCHED_BYTES = 1_048_576;
const CLOSE_TIMEOUT_MS = 2_000;
/**
 * How long an ending session waits for asynchronous steps, in milliseconds. The next session repeats unfinished steps.
 */
const STEPS_TIMEOUT_MS = 2_500;
/** How often to check for asynchronous steps that make no progress, in milliseconds. */
const STUCK_INTERVAL_MS = 30_000;
/** How often to check the progress of the tasks that write to a repartition topic, in milliseconds. */
const TIME_INTERVAL_MS = 200;
/** The fraction of the transaction timeout that an asynchronous step may take. The commit needs the rest. */
const STEP_SHARE = 0.75;

/**
 * The two cluster clients of an instance, one for reads and one for writes. On a shared connection, commits would wait
 * behind long polls.
 */
export interface StreamClusters {
  readonly reads: Cluster;
  readonly writes: Cluster;
}

/**
 * The objects and callbacks that a running instance of the stream application passes to each {@link Session} it
 * creates.
 */
export interface SessionParts extends Tallies {
  readonly limits: TopicLimits;
  readonly keys: KeyRouting;
  readonly firstTopics: FirstTopics;
  /** Called when the group has given the session its tasks. */
  readonly onAssigned: () => Promise<void>;
}

export class Session {
  /**
   * If the session has failed, and the likely cause is a timeout while the user's application blocked a task, this
   * describes the blocking. Otherwise null.
   */
  stall: Stall | null = null;
  readonly #parts: SessionParts;
  readonly #time: StreamTime;
  readonly #waiting: WaitingTasks;
  #hasGlobals = false;
  #globalsDatabase: Database | null = null;
  readonly #clusters: StreamClusters;
  readonly #options: StreamOptions;
  readonly #consumer: GroupConsumer;
  readonly #writer: Writer;
  readonly #commits: Commits;
  readonly #tasks: Tasks;
  readonly #globals: GlobalTables;
  readonly #standbys: Standbys | null;
  /**
   * The standby replicas that the last rebalance assigned to this instance. Reset to null once the assignment has been
   * applied.
   */
  #standbyPlan: StandbyPlan | null = null;
  /**
   * Resolves when all queued work is done. It acts as a lock, so that tasks, commits and rebalances run one at a time.
   */
  #lock: Promise<unknown> = Promise.resolve();
  readonly #periodicJobs: Timer[] = [];
  #globalReader: GlobalReader | null = null;
  #failure: { readonly reason: unknown } | null = null;
  #closing: Promise<void> | null = null;
  /** Whether any work has run since a query has committed. Queries in a row share that commit. */
  #mayHaveChanged = true;

  private constructor(
    clusters: StreamClusters,
    options: StreamOptions,
    parts: SessionParts & {
      readonly consumer: GroupConsumer;
      readonly writer: Writer;
      readonly plan: OrderPlan;
    },
  ) {
    this.#parts = parts;
    this.#clusters = clusters;
    this.#options = options;
    this.#consumer = parts.consumer;
    this.#writer = parts.writer;
    const outbox = new Outbox(clusters.writes, parts.writer, parts.keys);
    const { topology, directory, idleTimeoutMs } = options;
    const memory = new StateMemory(options.stateBytes, options.cacheBytes);
    const state = { cluster: clusters.writes, topology, memory, directory, limits: parts.limits };
    const committed = (places: readonly TopicPartition[]) => parts.consumer.committed(places);
    this.#time = new StreamTime({ cluster: clusters.writes, topology, idleTimeoutMs, committed });
    this.#waiting = new WaitingTasks({
      cluster: clusters.writes,
      topology,
      committed,
      merges: () => this.#tasks.ready().map(({ merge }) => merge),
      onWatermarks: () => void this.#workOnAll().catch((error) => this.#fail(error)),
    });
    this.#globals = new GlobalTables(topology, memory);
    this.#standbys = options.standbyReplicas === 0 ? null : new Standbys({
      ...state,
      committed,
      onReady: () => parts.consumer.rejoin("standby stores are up to date"),
    });
    this.#tasks = new Tasks({
      ...parts,
      clusters,
      options,
      outbox,
      state,
      stepTimeoutMs: Math.floor(STEP_SHARE * parts.writer.timeoutMs),
      standbys: this.#standbys,
      globals: this.#globals,
      onError: (error) => this.#fail(error),
    });
    this.#commits = new Commits({ clusters, options, outbox, writer: parts.writer, tasks: this.#tasks });
  }

  static async open(clusters: StreamClusters, options: StreamOptions, parts: SessionParts): Promise<Session> {
    const { topology, guarantee, sessionTimeoutMs, heartbeatIntervalMs } = options;
    const groupId = topology.applicationId;
    // Each session uses a new transactional id, because a request of an earlier session might still be in flight.
    const transactionalId = newTransactionalId(groupId, clusters.writes.options.random);
    let session: Session | null = null;
    const ofTasks = {
      transactionalId,
      onMembers(living: ReadonlySet<string>) {
        const { generationId } = consumer;
        const isCurrent = () => consumer.generationId === generationId;
        endAbandoned(clusters.writes, groupId, { living, isCurrent });
      },
    };
    const ofStandbys = {
      ...ofTasks,
      replicas: options.standbyReplicas,
      lags: () => session!.#standbys!.lags(),
      onPlan: (plan: StandbyPlan) => session!.#standbyPlan = plan,
    };
    // The group uses the standby assignor only when all members support it.
    const assignors = [
      ...options.standbyReplicas === 0 ? [] : [standbyAssignor(topology, ofStandbys)],
      taskAssignor(topology, ofTasks),
    ];
    const plan = new OrderPlan(topology);
    const consumer: GroupConsumer = new GroupConsumer(clusters.reads, {
      groupId,
      topics: [...new Set(topology.subtopologies.flatMap(({ sources }) => sources))],
      // The suffix tells the group that this member reads and writes the headers by which repartition topics are
      // sorted.
      assignors: plan.hasOrderedTopics
        ? assignors.map((assignor) => ({ ...assignor, name: `${assignor.name}-ordered` }))
        : assignors,
      startAt: { at: options.startAt },
      firstTopics: parts.firstTopics,
      rebalanceTimeoutMs: options.rebalanceTimeoutMs,
      requiresPositions: true,
      autoCommitIntervalMs: null,
      renewsOffsets: false,
      metadataMaxAgeMs: options.metadataMaxAgeMs,
      sessionTimeoutMs,
      heartbeatIntervalMs: Math.min(heartbeatIntervalMs, sessionTimeoutMs / 3),
      fetcher: {
        isolation: "read_committed",
        partitionMaxBytes: FETCH_BYTES,
        maxBytes: MAX_FETCHED_BYTES,
        maxBufferedBytes: MAX_FETCHED_BYTES,
        ...options.fetcher,
        onReset: (place, offset, newOffset) => session!.#onReset(place, offset, newOffset),
      },
      listener: {
        onJoining: () => session!.#exclusive(() => session!.#onJoining()),
        onAssigned: (added) => session!.#exclusive(() => session!.#onAssigned(added)),
        onRevoked: (revoked) => session!.#exclusive(() => session!.#onRevoked(revoked)),
        onLost: () => {
          throw removedFrom(groupId);
        },
      },
    });
    const writer = guarantee === "exactly-once"
      ? await exactlyOnceWriter(clusters.writes, consumer, {
        ...options.producer,
        groupId,
        transactionalId,
        protocol: await newestProtocol(clusters.writes),
        timeoutMs: options.transactionTimeoutMs,
      })
      : atLeastOnceWriter(clusters.writes, consumer, {
        ...options.producer,
        changelogs: changelogRanks(topology),
      });
    return session = new Session(clusters, options, { ...parts, consumer, writer, plan });
  }

  /** Resolves after {@link close}. Throws the error that ended the session. */
  async run(): Promise<void> {
    try {
      await this.#parts.keys.start();
      await this.#readGlobals();
      this.#hasGlobals = true;
      if (!this.#isOver) this.#startTimers();
      for (
        let fetched = await this.#consumer.next();
        fetched !== null;
        fetched = await this.#consumer.next()
      ) {
        const records = fetched;
        await this.#exclusive(() => this.#onFetched(records));
      }
    } catch (error) {
      this.#fail(error);
    }
    await this.close();
    if (this.#failure !== null) throw this.#failure.reason;
  }

  /** Commits the progress, unless the session has failed, and leaves the group. */
  close(): Promise<void> {
    return this.#closing ??= this.#close();
  }

  async #close(): Promise<void> {
    for (const watch of this.#periodicJobs) watch.cancel();
    this.#waiting.close();
    this.#globalReader?.close();
    this.#standbys?.close();
    const late = this.#clusters.writes.options.timers.after(STEPS_TIMEOUT_MS, () => this.#tasks.interrupt());
    if (this.#failure !== null) {
      await this.#lock;
      await this.#closeWriter();
    }
    await this.#consumer.close();
    late.cancel();
    await this.#exclusive(() => {
      // Only a member of the group commits when it leaves.
      if (this.#failure === null && this.#tasks.uncommitted().length > 0) {
        this.#warnOfLastCommit("this instance is not a member of the group");
      }
      return this.#closeStores();
    });
    await this.#closeWriter();
  }

  /**
   * Ends a session whose {@link close} takes too long, without waiting for the cluster or the application. The effect
   * is that of a crash. Rejects with the error that had ended the session, if there is one.
   */
  async abandon(): Promise<void> {
    const failure = this.#failure;
    this.#failure ??= { reason: new Error("the session was abandoned") };
    // The consumer goes first, so that a waiting commit cannot store offsets whose output the writer drops.
    this.#consumer.disconnect();
    void this.#writer.close();
    await this.#closeStores();
    if (failure !== null) throw failure.reason;
  }

  /** Names the records since the last commit, for a warning; empty if there are none. */
  get uncommitted(): string {
    const records = this.#tasks.uncommitted();
    return records.length === 0 ? "" : `not committed: ${records.join(" and ")}`;
  }

  async #closeStores(): Promise<void> {
    const database = this.#globalsDatabase;
    this.#globalsDatabase = null;
    this.#tasks.close();
    this.#globals.state.close();
    await database?.close();
  }

  /**
   * Closes the writer, which aborts an open transaction so that other instances need not wait for it. Gives up after a
   * timeout, because the broker may be down.
   */
  async #closeWriter(): Promise<void> {
    await within(this.#clusters.writes.options.timers, CLOSE_TIMEOUT_MS, this.#writer.close());
  }

  async #readGlobals(): Promise<void> {
    const { topology: { globalTables }, directory } = this.#options;
    if (globalTables.length === 0 || this.#isOver) return;
    // Nothing is ever committed to this database, because global tables are read from their topics at each start.
    const database = await directory?.open("global", () => Promise.resolve(true)) ?? null;
    if (this.#isOver) return await database?.close();
    this.#globalsDatabase = database;
    if (database !== null) this.#globals.state.attach(database, null);
    const reader = this.#globalReader = new GlobalReader(this.#clusters.reads.options, {
      tables: this.#globals,
      failed: (failure, partition) => this.#onGlobalFailure(new RecordFailure(failure, partition)),
      metadataMaxAgeMs: this.#options.metadataMaxAgeMs,
    });
    await reader.begin(globalTables);
    reader.follow().catch((error) => this.#fail(error));
  }

  /**
   * Handles a record of a global table that could not be processed. If a dead-letter topic is configured, logs the
   * error and skips the record. Otherwise throws.
   *
   * The record is not written to the dead-letter topic, because every instance would write it again at every start.
   */
  #onGlobalFailure(failure: RecordFailure): void {
    if (this.#options.deadLetterTopic === null) throw failure;
    this.#clusters.reads.options.logger.warn("a global table skipped a record", {
      reason: failure.message,
    });
  }

  /** Runs `work` after all other work of the session. */
  #exclusive<T>(work: () => Promise<T>, { isReading = false } = {}): Promise<T> {
    const run = this.#lock.then(() => {
      this.#mayHaveChanged ||= !isReading;
      return work();
    });
    this.#lock = run.catch(() => {});
    return run;
  }

  async #onFetched(fetched: FetchedRecords): Promise<void> {
    const running = this.#tasks.of(fetched);
    if (running === undefined) return;
    await this.#parts.keys.check(fetched);
    running.add(fetched);
    // Records can arrive for a task that is still restoring its stores. A fetch may have been in flight when the task's
    // sources were paused.
    if (!this.#tasks.isRestoring(running)) await this.#work(running);
  }

  #onReset(place: TopicPartition, offset: number, newOffset: number): void {
    const { topic, partition } = place;
    const input = this.#tasks.of(place)?.inputs.find((input) => input.topic === topic);
    const topicId = this.#consumer.topicIdOf(place);
    if (input !== undefined && input.topicId !== ZERO_UUID && input.topicId !== topicId) {
      return void this.#exclusive(() => this.#onReplaced(topic, topicId));
    }
    input?.onReset(newOffset);
    const reason = `${topic}-${partition} has no offset ${offset}; continuing at offset ${newOffset}`;
    this.#clusters.reads.options.logger.warn(
      "records of a source topic were deleted before the application had read them",
      { topic, partition, offset, newOffset, reason },
    );
  }

  /**
   * Ends the session because a source was created again: the positions and watermarks of its tasks are offsets of the
   * deleted topic. A coordinator that knows topics only by name may have accepted these, so they are overwritten first.
   */
  async #onReplaced(topic: string, topicId: string): Promise<void> {
    if (this.#isOver) return;
    const starts = this.#tasks.ready().flatMap((running) => running.startsOf(topic, topicId));
    const reason = "it was deleted and created again; the new topic is read from its start";
    await this.#consumer.commit(starts).then(
      () => this.#fail(new BrokerError(`topic "${topic}"`, ErrorCode.UNKNOWN_TOPIC_ID, reason)),
      (error) => this.#fail(error),
    );
  }

  /**
   * Runs a task for one time slice, and pauses the sources that have too many buffered bytes. Returns whether the task
   * has more records.
   */
  async #work(running: RunningTask): Promise<boolean> {
    const hasMore = await this.#runFor(TURN_MS, running);
    if (!this.#isOver) this.#time.apply(running);
    if (running.merge.isWaiting) this.#waiting.attend();
    for (const input of running.inputs) {
      const mustPause = input.sizeBytes > MAX_WAITING_BYTES;
      if (mustPause && !input.isPaused) this.#consumer.pause(input);
      if (!mustPause && input.isPaused) this.#consumer.resume(input);
      input.isPaused = mustPause;
    }
    return hasMore;
  }

  async #runFor(turnMs: number, running: RunningTask): Promise<boolean> {
    const { clock, timers } = this.#clusters.reads.options;
    const endMs = clock.monotonicMs() + turnMs;
    // Only a commit empties a full writer, and none runs while the group rebalances.
    const mustWait = () => this.#commits.isHeld && this.#writer.isFull;
    while (!this.#isOver && !mustWait() && await running.run(SLICE_MS)) {
      await this.#commits.runIfDue();
      if (clock.monotonicMs() >= endMs) return true;
      await timers.yield();
    }
    return false;
  }

  async #onJoining(): Promise<void> {
    if (this.#failure !== null) return;
    await this.#commits.run();
    this.#commits.isHeld = true;
  }

  async #onAssigned(added: TopicPartitions): Promise<void> {
    this.#commits.isHeld = false;
    await this.#parts.onAssigned();
    await this.#tasks.add(added);
    if (this.#standbyPlan !== null) this.#standbys?.follow(this.#standbyPlan);
    this.#standbyPlan = null;
  }

  async #onRevoked(revoked: TopicPartitions): Promise<void> {
    const isCommitted = this.#failure === null && await this.#commitLast();
    await this.#tasks.remove(revoked, { isCommitted });
  }

  /**
   * Commits before tasks are revoked, and returns whether the commit succeeded.
   *
   * During shutdown, a failed commit is logged instead of thrown. Another instance will repeat the uncommitted work.
   */
  async #commitLast(): Promise<boolean> {
    try {
      await this.#commits.run();
      return true;
    } catch (error) {
      if (this.#closing === null) throw error;
      if (this.#failure === null) this.#warnOfLastCommit(messageOf(error));
      return false;
    }
  }

  #warnOfLastCommit(cause: string): void {
    this.#clusters.writes.options.logger.warn(
      "failed to commit during shutdown; the next instance will recompute the uncommitted results",
      { reason: [cause, this.uncommitted].filter((part) => part !== "").join("; ") },
    );
  }

  get #isOver(): boolean {
    return this.#failure !== null || this.#closing !== null;
  }

  #fail(reason: unknown): void {
    if (this.#isOver) return;
    this.#failure = { reason: withRecords(reason, this.#tasks.uncommitted()) };
    const { stall } = this.#tasks;
    const longMs = Math.min(this.#options.sessionTimeoutMs / 2, this.#writer.timeoutMs / 4);
    if (stall !== null && stall.ms >= longMs) this.stall = stall;
    void this.close();
  }

  #startTimers(): void {
    const { options } = this.#clusters.writes;
    this.#periodicJobs.push(this.#startTicks());
    // Commits and rebalances wait for asynchronous steps.
    const stuck = "the application is waiting for an asynchronous step that does not finish";
    this.#periodicJobs.push(every(options, STUCK_INTERVAL_MS, () => {
      for (const task of this.#tasks.stuck()) options.logger.warn(stuck, { task, reason: `task ${task}` });
    }));
    if (!this.#time.isNeeded) return;
    const often = { what: "advance stream time", pauseMs: TIME_INTERVAL_MS };
    this.#periodicJobs.push(repeat(options, () => this.#time.look(this.#tasks.ready()), often));
  }

  /**
   * Commits, and then calls `read`, so that `read` sees only committed state. Resolves with null if the group is
   * rebalancing, the global tables are still loading, or the session is ending. An error fails the session, and also
   * gives null.
   */
  readCommitted<T>(read: (tasks: readonly RunningTask[], globals: GlobalTables) => T): Promise<T | null> {
    return this.#exclusive(async () => {
      if (this.#isOver || this.#commits.isHeld || !this.#hasGlobals) return null;
      if (this.#mayHaveChanged) await this.#commits.run();
      this.#mayHaveChanged = false;
      return read(this.#tasks.ready(), this.#globals);
    }, { isReading: true }).catch((error) => {
      this.#fail(error);
      return null;
    });
  }

  /**
   * Schedules the periodic work: processing buffered records, running timers and committing. It runs even when no new
   * records arrive.
   */
  #startTicks(): Timer {
    const pauseMs = Math.min(TICK_MS, this.#options.commitIntervalMs);
    const tick = () =>
      this.#workOnAll().then((hasMore) => hasMore ? 0 : pauseMs, (error) => (this.#fail(error), null));
    return new Repeater(this.#clusters.reads.options.timers, tick).runAfter(pauseMs);
  }

  /** Gives each task a turn; resolves with whether there is more to do. */
  #workOnAll(): Promise<boolean> {
    return this.#exclusive(async () => {
      if (this.#isOver) return false;
      let hasMore = false;
      for (const running of this.#tasks.ready()) hasMore = await this.#work(running) || hasMore;
      await this.#commits.runIfDue();
      this.#parts.warnings.flush();
      this.#parts.joins.tell();
      return hasMore;
    });
  }
}
