/**
 * Runs one instance of a stream application until it is stopped. The instance checks the saved state, creates the
 * internal topics, serves store queries, and runs one session (a membership in the consumer group) after another. After
 * a recoverable error, a new session resumes from the last commit. Any error before the first session has opened is
 * fatal.
 */

import { Cluster } from "../../client/cluster.ts";
import { BrokerError, isRetriable, NotServedError } from "../../client/errors.ts";
import type { FirstTopics } from "../../client/group/member/options.ts";
import type { PlacedRow, StoreQuery } from "../../client/stream_queries.ts";
import { faultOf } from "../../client/transactions/faults.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { WarningLimiter } from "../../common/core/warning_limiter.ts";
import { backoffMs } from "../../common/platform/time/backoff.ts";
import { DatabaseError } from "../../common/platform/database.ts";
import { NetworkError } from "../../common/platform/network/network.ts";
import type { Timer } from "../../common/platform/platform.ts";
import { within } from "../../common/platform/time/within.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { RegistryOutage } from "../../common/serdes/schemas.ts";
import { hasStores, internalTopics, topicsRead, type Topology } from "../graph/topology.ts";
import { Application } from "./state/application.ts";
import { repeat } from "./background.ts";
import { StuckError } from "./output/failures.ts";
import { endRetention, fewerReplicasIn, prepareTopics } from "./topics/internal_topics.ts";
import { DroppingJoins, RecordWarnings } from "./record_warnings.ts";
import { checkSources, KeyRouting } from "./topics/key_routing.ts";
import { defaultStreamOptions, type StreamOptions } from "./options.ts";
import { taskCount } from "./topics/partition_counts.ts";
import { firstTopicsOf, watchTopics, withMatchingTopics } from "./topics/source_topics.ts";
import { prepareQueries, QueryServer } from "./state/query_server.ts";
import { Session, type StreamClusters } from "./session.ts";
import type { Tallies } from "./tasks.ts";
import { TopicLimits } from "./topics/topic_limits.ts";

const BACKOFF = { firstMs: 100, maxMs: 5_000 };
/**
 * Slow processing can cause a session timeout or a transaction timeout. The instance fails when that has happened this
 * many times for the same records.
 */
const MAX_STALLS = 3;
/**
 * The interval of the upkeep, in milliseconds. The upkeep looks for topics that have changed or match a pattern, and
 * deletes the files of tasks that have moved away.
 */
const UPKEEP_INTERVAL_MS = 5_000;
/** How long a stop may take, in milliseconds. Docker kills a process 10 seconds after it has asked it to stop. */
const STOP_TIMEOUT_MS = 8_000;
/** How long a failed instance waits for the id of the cluster, in milliseconds. */
const CLUSTER_ID_TIMEOUT_MS = 2_000;

/**
 * The error codes from which the instance recovers by rejoining the group and continuing from the last commit. Retrying
 * only the failed request would not help.
 */
const recoverableCodes: ReadonlySet<number> = new Set([
  ErrorCode.INVALID_PRODUCER_ID_MAPPING,
  ErrorCode.INVALID_TXN_STATE,
  // Occurs when retention deletes records of a changelog that is being restored.
  ErrorCode.OFFSET_OUT_OF_RANGE,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.TRANSACTION_ABORTABLE,
  ErrorCode.UNKNOWN_PRODUCER_ID,
]);

export class StreamInstance {
  readonly #clusters: StreamClusters;
  readonly #options: StreamOptions;
  readonly #tallies: Tallies;
  #firstTopics: FirstTopics | null = null;
  readonly #warnings: WarningLimiter;
  #application: Application | null = null;
  #queries: QueryServer | null = null;
  #hasPreparedQueries = false;
  #taskCounts: readonly number[] = [];
  #session: Session | null = null;
  #upkeep: Timer | null = null;
  #stalls = { id: "", count: 0 };
  /** The id of the cluster in which the first session opened. */
  #clusterId: string | null = null;
  #isStopped = false;
  #isAbandoned = false;
  readonly #stopped = Promise.withResolvers<void>();
  readonly #ended = Promise.withResolvers<void>();

  /** The caller remains responsible for closing `cluster`. */
  constructor(cluster: Cluster, options: Pick<StreamOptions, "topology"> & Partial<StreamOptions>) {
    this.#clusters = { reads: new Cluster(cluster.options), writes: cluster };
    this.#options = { ...defaultStreamOptions, ...options };
    this.#warnings = new WarningLimiter(cluster.options);
    this.#tallies = {
      warnings: new RecordWarnings(cluster.options),
      joins: new DroppingJoins(cluster.options.logger),
    };
  }

  /** The number of late records since the instance started. */
  get lateCount(): number {
    return this.#tallies.warnings.lateCount;
  }

  /**
   * Runs the instance, and resolves after {@link stop}. Throws `RecordFailure` if the application fails on a record,
   * and `UsageError` if the topics do not fit the application. Also throws client errors that are not retriable, and
   * `StuckError` if the same records repeatedly cannot be committed.
   */
  async run(): Promise<void> {
    const { timers } = this.#clusters.writes.options;
    try {
      const sessions = this.#runSessions();
      await Promise.race([sessions, this.#stopped.promise]);
      if (await within(timers, STOP_TIMEOUT_MS, sessions) === null) await this.#abandon();
    } finally {
      this.#tallies.warnings.flush({ isLast: true });
      this.#tallies.joins.tell({ isLast: true });
      this.#queries?.close();
      this.#clusters.reads.close();
      this.#ended.resolve();
    }
  }

  async #runSessions(): Promise<void> {
    const { clock, timers, random, logger } = this.#clusters.writes.options;
    for (let attempt = 1; !this.#isStopped; attempt++) {
      const startMs = clock.monotonicMs();
      try {
        await this.#runSession();
        continue;
      } catch (error) {
        if (!isRecoverable(error) || this.#session === null) {
          await this.#refreshClusterId();
          this.#checkClusterId();
          throw this.#explained(error);
        }
        this.#checkClusterId();
        if (this.#isAbandoned) return;
        this.#countStall(error);
        this.#options.onState?.("recovering");
        logger.warn("resuming from the last commit after an error", { reason: messageOf(error) });
        // Resets the back-off only if the instance ran for a long time before it failed. Quick restarts would be
        // expensive, because each restart causes a rebalance.
        if (clock.monotonicMs() - startMs > BACKOFF.maxMs) attempt = 1;
      }
      await within(timers, backoffMs(attempt, BACKOFF, random), this.#stopped.promise);
    }
  }

  /** Returns the rows of a query if this instance has them all; otherwise null. */
  async findHere(query: StoreQuery): Promise<PlacedRow[] | null> {
    return await this.#queries?.findHere(query) ?? null;
  }

  /**
   * Commits the finished work and leaves the group, so that other instances take over at once. Gives up with a warning
   * after `STOP_TIMEOUT_MS`.
   */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#stopped.resolve();
    await Promise.race([this.#session?.close(), this.#ended.promise]);
  }

  async #abandon(): Promise<void> {
    this.#isAbandoned = true;
    this.#clusters.writes.options.logger.warn(
      `the stop took more than ${STOP_TIMEOUT_MS / 1_000} s, so the instance exits without a final commit`,
      { reason: this.#session?.uncommitted || "the instance was waiting for the cluster or the application" },
    );
    this.#upkeep?.cancel();
    await this.#session?.abandon().catch((error) => {
      if (!isRecoverable(error)) throw this.#explained(error);
    });
  }

  /** Finds out whether a new cluster is the cause of a fatal error. If no broker responds, that error is reported. */
  async #refreshClusterId(): Promise<void> {
    if (this.#clusterId === null) return;
    const { writes } = this.#clusters;
    await within(writes.options.timers, CLUSTER_ID_TIMEOUT_MS, Promise.allSettled([writes.refresh([])]));
  }

  /** Throws if another cluster has taken the brokers' addresses. The offsets and stores belong to the former one. */
  #checkClusterId(): void {
    const { clusterId } = this.#clusters.writes;
    if (this.#clusterId === null || clusterId === null || clusterId === this.#clusterId) return;
    throw new BrokerError(
      "cannot continue",
      ErrorCode.INCONSISTENT_CLUSTER_ID,
      `the cluster was replaced by a new one (cluster id ${this.#clusterId}, now ${clusterId}); ` +
        "start the application again to process the new input",
    );
  }

  #explained(error: unknown): unknown {
    if (!(error instanceof BrokerError && error.code === ErrorCode.INCONSISTENT_GROUP_PROTOCOL)) return error;
    return new UsageError(
      `the application id "${this.#options.topology.applicationId}" is already in use by a consumer ` +
        "group, or by a stream application that has different sources or stores. Stop those clients first, or " +
        "give this application another application id",
    );
  }

  /**
   * Counts how often slow processing of the same records has caused a session timeout or a transaction timeout. Throws
   * when the count reaches `MAX_STALLS`.
   */
  #countStall(error: unknown): void {
    const stall = this.#session?.stall ?? null;
    if (stall === null || !(error instanceof BrokerError)) return;
    this.#session!.stall = null;
    this.#stalls = { id: stall.id, count: stall.id === this.#stalls.id ? this.#stalls.count + 1 : 1 };
    if (this.#stalls.count < MAX_STALLS) return;
    throw new StuckError(
      `failed to commit the results of ${stall.records} in ${MAX_STALLS} attempts, because processing ` +
        `took ${Math.round(stall.ms)} ms (${error.message}). If your code blocks, raise ` +
        "--session-timeout. If your code is asynchronous, raise transaction.timeout.ms. Higher values " +
        "delay failover after a crash",
    );
  }

  /**
   * Runs one session: joins the group and processes records. Resolves when the instance is stopped, or when the
   * application's topics change. The next session then checks whether they still fit.
   */
  async #runSession(): Promise<void> {
    const cluster = this.#clusters.writes;
    const topology = await withMatchingTopics(cluster, this.#options);
    const application = this.#application ??= await this.#checkApplication();
    const counts = await prepareTopics(cluster, topology, {
      checkMissing: (missing) => application.checkMissing(missing),
    });
    this.#checkClusterId();
    const haveTopicsChanged = watchTopics(cluster, topology);
    await application.checkBeforeSession();
    this.#taskCounts = topology.subtopologies.map((one) => taskCount(one, counts));
    this.#warnOnce(fewerReplicasIn(cluster, topology));
    await this.#startQueries();
    this.#firstTopics ??= this.#options.startAt === "end"
      ? await firstTopicsOf(cluster, topology, this.#options.topology)
      : new Map();
    const keys = new KeyRouting(cluster, topology, { partitioner: this.#options.partitioner });
    const session = this.#session = await Session.open(
      this.#clusters,
      { ...this.#options, topology },
      {
        limits: await this.#readLimits(),
        ...this.#tallies,
        keys,
        firstTopics: this.#firstTopics,
        onAssigned: () => application.onRunning(),
      },
    );
    this.#clusterId ??= cluster.clusterId;
    const upkeep = this.#upkeep = this.#startUpkeep(session, topology, haveTopicsChanged);
    if (this.#isStopped) await session.close();
    await session.run().finally(() => upkeep.cancel());
  }

  async #checkApplication(): Promise<Application> {
    const { topology, acceptsStateChanges, deployment } = this.#options;
    const cluster = this.#clusters.writes;
    await checkSources(cluster, topology, this.#options.partitioner);
    const application = new Application(cluster, topology, { isAccepted: acceptsStateChanges, deployment });
    await application.check({ startsAtEnd: this.#options.startAt === "end", file: this.#options.file });
    await endRetention(cluster, topology);
    return application;
  }

  #warnOnce(warning: string | null): void {
    if (warning !== null) this.#warnings.warn(warning);
  }

  async #readLimits(): Promise<TopicLimits> {
    const { topology, deadLetterTopic, lateTopic, producer } = this.#options;
    const sinks = topology.subtopologies.flatMap((one) => one.sinks);
    const named = [...sinks, deadLetterTopic, lateTopic].filter((topic) => topic !== null);
    const topics = [...new Set([...named, ...internalTopics(topology)])];
    await this.#clusters.writes.refresh(topics);
    const limits = new TopicLimits(producer);
    await limits.read(this.#clusters.writes, topics);
    return limits;
  }

  async #startQueries(): Promise<void> {
    const { topology, instanceName } = this.#options;
    if (instanceName === null || !hasStores(topology) || this.#hasPreparedQueries) return;
    const cluster = this.#clusters.writes;
    const isAllowed = await prepareQueries(cluster, topology.applicationId);
    this.#hasPreparedQueries = true;
    if (!isAllowed || this.#isStopped) return;
    this.#queries = new QueryServer(cluster.options, {
      taskCountOf: ({ id }) => this.#taskCounts[id]!,
      topology,
      instanceName,
      readCommitted: (read) => this.#session?.readCommitted(read) ?? Promise.resolve(null),
    });
  }

  #startUpkeep(session: Session, topology: Topology, haveTopicsChanged: () => Promise<boolean>): Timer {
    const { directory, cleanupDelayMs } = this.#options;
    const { options } = this.#clusters.writes;
    const sourcesOf = (one: Topology) => [...topicsRead(one)].join();
    const run = async () => {
      await directory?.removeUnused(options.clock.monotonicMs(), cleanupDelayMs);
      const now = await withMatchingTopics(this.#clusters.writes, this.#options);
      if (sourcesOf(now) !== sourcesOf(topology) || await haveTopicsChanged()) await session.close();
    };
    return repeat(options, run, {
      what: "check the topics and stores",
      pauseMs: UPKEEP_INTERVAL_MS,
    });
  }
}

/** Whether the instance may recover from this error by rejoining the group and continuing from the last commit. */
function isRecoverable(error: unknown): boolean {
  if (isRetriable(error) || error instanceof RegistryOutage) return true;
  // The instance can recover from a corrupt database, by deleting it and rebuilding its stores.
  if (error instanceof DatabaseError) return error.isCorruption;
  if (error instanceof NetworkError) return !(error instanceof NotServedError);
  return error instanceof BrokerError &&
    (recoverableCodes.has(error.code) || ["fenced", "not a member"].includes(faultOf(error)));
}
