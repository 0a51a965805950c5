/**
 * A share consumer (KIP-932) that runs a handler for each record of its topics.
 *
 * It acquires only as many records as it can handle in parallel, and renews their locks while the handlers run. It
 * follows leader changes, and waits for brokers that are down.
 *
 * `sluice work` and `client.work` use it. A job is the handler call for one record. `JobSlots` runs the jobs. Each
 * topic has a `TopicFeed` with a group membership and one share session per leader. `#pump` schedules the sessions'
 * requests.
 */

import { DeadLetterConfig } from "../../common/core/dead_letters.ts";
import { asError } from "../../common/core/errors.ts";
import { Alarm } from "../../common/platform/time/alarm.ts";
import type { Cluster } from "../cluster.ts";
import { isRetriable } from "../errors.ts";
import { isOutage, isOutageOrMissingTopic, outlast } from "../outlast.ts";
import { Repeater } from "../../common/platform/time/repeater.ts";
import { fetchDueMs, planFetches } from "./fetch_plan.ts";
import type { Delivery, Outcome } from "./deliveries.ts";
import type { RetryChoices } from "./group_settings.ts";
import { type Deferral, JobSlots } from "./job_slots.ts";
import type { Lock } from "./locks.ts";
import type { Rate } from "./rate_limit.ts";
import type { FetchLimits, ShareSession } from "./session.ts";
import { TopicFeed } from "./topic_feed.ts";

/** The part of a lock that its job uses. */
export type JobLock = Pick<Lock, "signal" | "abort" | "isHeld" | "onResult">;

export interface WorkerOptions {
  /** A topic, or several in their order of priority. A later one is served only while the earlier ones have no job. */
  readonly topic: string | readonly string[];
  /** The id of the share group. Default: `TOPIC-workers` for each topic. */
  readonly groupId?: string | undefined;
  /** How many jobs may run at once. */
  readonly parallel: number;
  readonly rate?: Rate | undefined;
  readonly retries?: RetryChoices;
  /** Whether the worker also waits for brokers that it has never reached. */
  readonly waitsAtStart?: boolean;
  /**
   * If true, the worker stops once every record is finished. If false, the worker waits for new records, and brokers
   * may create the topic automatically if it is missing.
   */
  readonly stopsWhenEmpty: boolean;
  /** The worker acquires no records before this promise resolves. It must not reject. */
  readonly ready?: Promise<void> | undefined;
  /**
   * Called when a worker with `stopsWhenEmpty` has been idle for a while, but the topic still has unfinished records.
   * For example, other workers may hold these records.
   */
  onWaiting?(): void;
  /** Runs one job. If the returned promise rejects, the record is released and the worker stops with that error. */
  handle(delivery: Delivery, lock: JobLock): Promise<Outcome | Deferral>;
}

/**
 * The maximum value of the option `parallel`. A share group can never lock more than this many records in one
 * partition.
 */
export const MAX_PARALLEL = 10_000;
const EMPTY_CHECK_PAUSE_MS = 200;
/** How long a worker is idle before it calls `onWaiting`. */
const WAITING_TOLD_AFTER_MS = 3_000;
/** How long a worker with `stopsWhenEmpty` waits for brokers that are down. */
const OUTAGE_TIMEOUT_MS = 60_000;
/** When a fetch is overdue by this much, other brokers may fill its slots. */
const OVERDUE_MS = 1_000;
/**
 * How long a worker with several topics delays its first fetch until all of them are assigned, to respect their
 * priority.
 */
const JOIN_WAIT_MS = 10_000;

/** A request in flight. */
interface InFlightRequest {
  /** The job slots that are reserved for its response. */
  readonly slots: number;
  readonly untilMs: number;
}

export class ShareWorker {
  #cluster: Cluster;
  readonly #options: WorkerOptions;
  /** By topic, in the order of priority. */
  readonly #feeds = new Map<string, TopicFeed>();
  readonly #emptyChecks: Repeater;
  readonly #sessions: ShareSession[] = [];
  readonly #busy = new Map<ShareSession, InFlightRequest>();
  readonly #slots: JobSlots;
  readonly #alarm: Alarm;
  readonly #drained = Promise.withResolvers<void>();
  #isPumpDue = false;
  #isStopping = false;
  #failure: Error | null = null;
  #outageSinceMs: number | null = null;
  #mayAcquire: boolean;
  #joinDeadlineMs = 0;
  /** The time of the last sign of progress, and the number of jobs that had ended by then. */
  #progressMs: number;
  #ended = 0;
  /** When to call `onWaiting`. The value is Infinity after that call, and is reset to null when a job starts. */
  #tellWaitingMs: number | null = null;

  constructor(cluster: Cluster, options: WorkerOptions) {
    const { parallel, rate } = options;
    this.#cluster = cluster;
    this.#options = options;
    this.#mayAcquire = options.ready === undefined;
    this.#progressMs = this.#nowMs();
    this.#slots = new JobSlots(cluster.options, {
      parallel,
      rate,
      run: this.#runJob.bind(this),
      onFailure: (error) => this.#fail(error),
      // The last job has no other to wait for.
      onEnded: () => this.#slots.isIdle ? this.#pump() : this.#pumpSoon(),
    });
    this.#alarm = new Alarm(cluster.options, () => this.#pump());
    this.#emptyChecks = new Repeater(cluster.options.timers, () => this.#stopIfEmpty());
    this.#createFeeds();
  }

  /** Whether no job runs or waits for a slot. */
  get isIdle(): boolean {
    return this.#slots.isIdle;
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** The time since a job last ended or a fetch came back empty. It is 0 while the worker is paused or rate-limited. */
  get stalledMs(): number {
    const nowMs = this.#nowMs();
    this.#noteProgress(nowMs);
    return nowMs - Math.max(this.#progressMs, ...this.#sessions.map(({ emptyMs }) => emptyMs));
  }

  /**
   * Runs until {@link stop} is called, and resolves when the last record is acknowledged.
   *
   * Rejects with:
   * - the handler's error, if the handler fails
   * - `BrokerError`, for an error that is not retriable
   * - `UnreachableError`, if no broker responds at the start (unless `waitsAtStart` is set), or during a long outage
   *   with `stopsWhenEmpty`
   */
  async run(): Promise<void> {
    void this.#start(isOutage);
    await this.#drained.promise;
    await Promise.all([...this.#feeds.values()].map((feed) => feed.close()));
    if (this.#failure !== null) throw this.#failure;
  }

  /** Continues in a cluster that has replaced the former one. Running jobs lose their locks, and keep their slots. */
  startOver(cluster: Cluster): void {
    this.#cluster = cluster;
    for (const { locks } of this.#sessions.splice(0)) locks.lose(locks.all, "the cluster was replaced");
    for (const feed of this.#feeds.values()) void feed.close();
    this.#createFeeds();
    if (this.#isStopping) this.#pumpSoon();
    else void this.#start(isOutageOrMissingTopic);
  }

  /**
   * Stops acquiring records and starting jobs. Records from a fetch in flight are released. Kafka counts that as a
   * delivery attempt, and Sluice does not.
   */
  stop(): void {
    this.#isStopping = true;
    this.#slots.stop();
    this.#emptyChecks.cancel();
    this.#pumpSoon();
  }

  /** Stops the worker without waiting for its running jobs: aborts them and releases their records. Returns their number. */
  abandonJobs(reason: Error): number {
    this.stop();
    return this.#slots.abandon(reason);
  }

  /** A paused worker starts no job. Its running jobs go on, and it stays in its groups. Returns whether that is a change. */
  setPaused(isPaused: boolean): boolean {
    if (this.#slots.isPaused === isPaused) return false;
    this.#noteProgress(this.#nowMs());
    this.#slots.isPaused = isPaused;
    // Any topic may have got records meanwhile, and the most urgent one is asked first.
    if (!isPaused) { for (const session of this.#sessions) session.isDry = false; }
    this.#pumpSoon();
    return true;
  }

  groupOf({ topic }: Delivery): string {
    return this.#feeds.get(topic)!.groupId;
  }

  /**
   * Returns a message about giving up on the record, if this is the record's last allowed delivery. Returns null if the
   * record can be delivered again.
   */
  endAtLimit({ topic, deliveryCount }: Delivery): string | null {
    const { settings } = this.#feeds.get(topic)!.queue;
    if (deliveryCount < settings.deliveryLimit) return null;
    return `given up at the delivery limit${settings.valueOf(DeadLetterConfig.topic) ? "" : " and dropped"}`;
  }

  #createFeeds(): void {
    const cluster = this.#cluster;
    const { topic: topics, groupId, retries = {} } = this.#options;
    for (const [rank, topic] of [topics].flat().entries()) {
      const feed = new TopicFeed(cluster, {
        topic,
        groupId: groupId ?? `${topic}-workers`,
        rank,
        retries,
        onSession: (session) => this.#sessions.push(session),
        onChange: () => this.#pumpSoon(),
        onFailure: (error) => {
          if (cluster === this.#cluster) this.#fail(error);
        },
      });
      this.#feeds.set(topic, feed);
    }
  }

  /** Prepares the groups and joins them. `isTransient` chooses the errors to retry; any other one stops the worker. */
  async #start(isTransient: (error: unknown) => boolean): Promise<void> {
    const cluster = this.#cluster;
    const { stopsWhenEmpty, waitsAtStart = false } = this.#options;
    const isWanted = () => !this.#isStopping && cluster === this.#cluster;
    try {
      await outlast(cluster.options, () => this.#prepare(isWanted), {
        what: "start a worker",
        timeoutMs: stopsWhenEmpty ? OUTAGE_TIMEOUT_MS : Infinity,
        isWanted: () => isWanted() && (waitsAtStart || cluster.brokers.size > 0),
        isTransient,
      });
    } catch (error) {
      if (isWanted()) this.#fail(error);
    }
    if (!isWanted()) return;
    for (const feed of this.#feeds.values()) feed.join();
    if (this.#feeds.size > 1) this.#joinDeadlineMs = this.#nowMs() + JOIN_WAIT_MS;
    void this.#options.ready?.then(() => {
      this.#mayAcquire = true;
      if (!this.#isStopping) this.#pumpSoon();
    });
    if (stopsWhenEmpty) void this.#emptyChecks.run();
  }

  /** One topic after the other, because they may share a group, which only the first finds new. */
  async #prepare(isWanted: () => boolean): Promise<void> {
    for (const { topic, queue } of this.#feeds.values()) {
      await this.#cluster.topic(topic, { allowAutoCreate: !this.#options.stopsWhenEmpty });
      if (!isWanted()) return;
      await queue.prepare();
    }
  }

  #nowMs(): number {
    return this.#cluster.options.clock.monotonicMs();
  }

  #noteProgress(nowMs: number): void {
    const { ended, isResting } = this.#slots;
    if (ended !== this.#ended || isResting) this.#progressMs = nowMs;
    this.#ended = ended;
  }

  #fail(error: unknown): void {
    this.#failure ??= asError(error);
    this.stop();
  }

  /**
   * Schedules the next requests for the next iteration of the event loop, so that jobs that end together share one
   * request.
   */
  #pumpSoon(): void {
    if (this.#isPumpDue) return;
    this.#isPumpDue = true;
    void this.#cluster.options.timers.yield(true).then(() => {
      if (this.#isPumpDue) this.#pump();
    });
  }

  /** Begins the requests that are due, and sets the timer for the next ones. */
  #pump(): void {
    this.#isPumpDue = false;
    const nowMs = this.#nowMs();
    this.#noteProgress(nowMs);
    this.#slots.start();
    const isJoining = nowMs < this.#joinDeadlineMs &&
      [...this.#feeds.values()].some((one) => !one.isAssigned);
    const mayFetch = this.#mayAcquire && !this.#isStopping && !isJoining;
    const idle: ShareSession[] = [];
    const responsive: ShareSession[] = [];
    let freeSlots = this.#slots.free;
    for (const session of this.#sessions) {
      const busy = this.#busy.get(session);
      if (busy !== undefined && busy.untilMs <= nowMs) continue;
      freeSlots -= busy?.slots ?? 0;
      if (!mayFetch || session.wanted.size === 0) continue;
      responsive.push(session);
      if (busy === undefined) idle.push(session);
    }
    const plan = planFetches(idle, { all: responsive, freeSlots, nowMs });
    const wakeAt = (ms: number) => ms > nowMs && this.#alarm.set(ms);
    wakeAt(this.#slots.wakeMs);
    if (isJoining) wakeAt(this.#joinDeadlineMs);
    for (const session of this.#sessions) {
      const { renewalMs, expiresMs } = session.locks.next;
      const maintenanceMs = Math.min(renewalMs, session.reclaimMs, session.confirmMs);
      const limits = plan.get(session) ?? null;
      if (expiresMs <= nowMs) {
        session.locks.expire();
        this.#pumpSoon();
      }
      if (
        !this.#busy.has(session) && (limits !== null || session.hasAcknowledgements || maintenanceMs <= nowMs)
      ) {
        void this.#exchange(session, limits);
      }
      wakeAt(expiresMs);
      wakeAt(maintenanceMs);
      const busy = this.#busy.get(session);
      if (busy === undefined) wakeAt(idle.includes(session) ? fetchDueMs(session, responsive) : Infinity);
      else wakeAt(busy.untilMs);
    }
    if (!this.#isStopping || !this.#slots.isIdle || this.#busy.size > 0) return;
    if (this.#sessions.some(({ reclaimMs }) => reclaimMs < Infinity)) return;
    this.#alarm.cancel();
    this.#drained.resolve();
  }

  async #exchange(session: ShareSession, limits: FetchLimits | null): Promise<void> {
    const untilMs = this.#nowMs() + (limits?.maxWaitMs ?? 0) + OVERDUE_MS;
    this.#busy.set(session, { slots: limits?.maxRecords ?? 0, untilMs });
    try {
      for (const lock of await session.exchange(limits)) this.#slots.add(lock);
    } catch (error) {
      // A session with a former cluster is no longer listed.
      if (this.#sessions.includes(session)) this.#fail(error);
    }
    this.#busy.delete(session);
    this.#slots.start();
    if (this.#slots.isIdle || this.#slots.free > 0 || session.hasAcknowledgements) return this.#pumpSoon();
    // No slot is free, so nothing is to be sent before a job ends or a lock needs care.
    const { renewalMs, expiresMs } = session.locks.next;
    this.#alarm.set(Math.min(renewalMs, expiresMs, session.reclaimMs, session.confirmMs, this.#slots.wakeMs));
  }

  #runJob(lock: Lock): Promise<Outcome | Deferral> {
    const { delivery } = lock;
    this.#tellWaitingMs = null;
    try {
      if (delivery.headers.length > 0) this.#feeds.get(delivery.topic)!.checkDueTime(delivery);
      return this.#options.handle(delivery, lock);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #noteWaiting(): void {
    const nowMs = this.#nowMs();
    this.#tellWaitingMs ??= nowMs + WAITING_TOLD_AFTER_MS;
    if (nowMs < this.#tellWaitingMs) return;
    this.#tellWaitingMs = Infinity;
    this.#options.onWaiting?.();
  }

  async #stopIfEmpty(): Promise<number> {
    const sessions = this.#sessions.filter(({ wanted }) => wanted.size > 0);
    const feeds = [...this.#feeds.values()];
    // A worker without assigned partitions does not count as idle, because the group may not have accepted the worker
    // yet.
    const isIdle = feeds.every(({ isAssigned }) => isAssigned) && this.#slots.isIdle &&
      (!this.#mayAcquire || this.#slots.isResting || sessions.every(({ isDry }) => isDry));
    try {
      const empty = isIdle ? await Promise.all(feeds.map(({ queue }) => queue.isEmpty())) : [false];
      if (empty.every(Boolean)) this.stop();
      else if (isIdle && this.#mayAcquire && this.#slots.isIdle && !this.#slots.isResting) {
        this.#noteWaiting();
      }
      this.#outageSinceMs = null;
    } catch (error) {
      const nowMs = this.#nowMs();
      this.#outageSinceMs ??= nowMs;
      const isFinal = !isRetriable(error) || nowMs - this.#outageSinceMs > OUTAGE_TIMEOUT_MS;
      if (isFinal && !this.#isStopping) this.#fail(error);
    }
    return EMPTY_CHECK_PAUSE_MS;
  }
}
