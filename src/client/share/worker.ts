/**
 * A share consumer (KIP-932) that runs a handler for each record of a topic.
 *
 * It acquires only as many records as it can handle in parallel, and renews their locks while the handlers run. It
 * follows leader changes, and waits for brokers that are down.
 */

import { Deque } from "../../core/collections/deque.ts";
import { asError, messageOf } from "../../core/errors.ts";
import { sum } from "../../core/collections/lists.ts";
import { textOf } from "../../core/bytes/utf8.ts";
import type { Timer } from "../../platform/platform.ts";
import { DELIVER_AT_HEADER } from "../../protocol/records/queue_headers.ts";
import type { Cluster } from "../cluster.ts";
import { isRetriable, topicDeleted } from "../errors.ts";
import type { AssignedTopic } from "../group/heartbeats.ts";
import { MissingTopics } from "../missing_topics.ts";
import { Repeater } from "../repeater.ts";
import { fetchDueMs, planFetches } from "./fetch_plan.ts";
import { type Delivery, keyOfPlace, type Outcome, type SharePlace } from "./locks.ts";
import { ShareMembership } from "./membership.ts";
import { DELAYED_DELIVERY, Queue } from "./queue.ts";
import { type FetchLimits, ShareSession } from "./session.ts";

export interface WorkerOptions {
  readonly topic: string;
  /** The id of the share group. Default: `TOPIC-workers`. */
  readonly groupId?: string | undefined;
  /** How many jobs may run at once. */
  readonly parallel: number;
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
  handle(delivery: Delivery): Promise<Outcome>;
}

/**
 * The maximum value of the option `parallel`. A share group can never lock more than this many records in one
 * partition.
 */
export const MAX_PARALLEL = 10_000;
const LOOKUP_PAUSE_MS = 200;
const EMPTY_CHECK_PAUSE_MS = 200;
/** How long a worker is idle before it calls `onWaiting`. */
const WAITING_TOLD_AFTER_MS = 3_000;
/** How long a worker with `stopsWhenEmpty` waits for brokers that are down. */
const OUTAGE_TIMEOUT_MS = 60_000;
/** The clocks of the leader and the worker may differ by this much. */
const CLOCK_SKEW_MS = 1_000;

export class ShareWorker {
  readonly #cluster: Cluster;
  readonly #options: WorkerOptions;
  readonly #groupId: string;
  readonly #queue: Queue;
  readonly #membership: ShareMembership;
  readonly #lookups: Repeater;
  readonly #emptyChecks: Repeater;
  readonly #missing = new MissingTopics();
  /** The share sessions, by broker id. */
  readonly #sessions = new Map<number, ShareSession>();
  /** The sessions with a request in flight, each with the number of job slots reserved for its response. */
  readonly #busy = new Map<ShareSession, number>();
  /**
   * Acquired records that wait for a free job slot. This happens only if a broker returns more records than were
   * requested.
   */
  readonly #ready = new Deque<readonly [ShareSession, Delivery]>();
  readonly #drained = Promise.withResolvers<void>();
  #assigned: readonly AssignedTopic[] = [];
  #running = 0;
  #timer: Timer | null = null;
  #isPumpComing = false;
  #isStopping = false;
  #failure: Error | null = null;
  #outageSinceMs: number | null = null;
  #isEarlyTold = false;
  #mayAcquire: boolean;
  /** When to call `onWaiting`. The value is Infinity after that call, and is reset to null when a job starts. */
  #tellWaitingMs: number | null = null;

  constructor(cluster: Cluster, options: WorkerOptions) {
    const { topic, groupId = `${topic}-workers` } = options;
    this.#cluster = cluster;
    this.#options = options;
    this.#groupId = groupId;
    this.#mayAcquire = options.ready === undefined;
    this.#queue = new Queue(cluster, { topic, groupId });
    this.#lookups = new Repeater(cluster.options.timers, () => this.#lookUpLeaders());
    this.#emptyChecks = new Repeater(cluster.options.timers, () => this.#stopIfEmpty());
    this.#membership = new ShareMembership(cluster, {
      groupId,
      topic,
      onAssignment: (assigned) => {
        this.#assigned = assigned;
        if (!this.#distribute()) void this.#lookups.run();
      },
      onFailure: (error) => this.#fail(error),
    });
  }

  /**
   * Runs until {@link stop} is called, and resolves when the last record is acknowledged.
   *
   * Rejects with:
   * - the handler's error, if the handler fails
   * - `BrokerError`, for an error that is not retriable
   * - `UnreachableError`, if no broker responds at the start
   */
  async run(): Promise<void> {
    const { topic, stopsWhenEmpty } = this.#options;
    const prepared = this.#cluster.topic(topic, { allowAutoCreate: !stopsWhenEmpty })
      .then(() => this.#isStopping ? undefined : this.#queue.prepare());
    await Promise.race([prepared, this.#drained.promise]);
    if (this.#isStopping) return;
    this.#membership.join();
    void this.#options.ready?.then(() => {
      this.#mayAcquire = true;
      if (!this.#isStopping) this.#pumpSoon();
    });
    if (stopsWhenEmpty) void this.#emptyChecks.run();
    await this.#drained.promise;
    await Promise.all([...this.#sessions.values()].map((session) => session.close()));
    await this.#membership.leave();
    if (this.#failure !== null) throw this.#failure;
  }

  /**
   * Stops acquiring records. Records from a fetch in flight are still handled, because releasing them would use up a
   * delivery attempt.
   */
  stop(): void {
    this.#isStopping = true;
    this.#lookups.stop();
    this.#emptyChecks.stop();
    this.#pumpSoon();
  }

  /**
   * Returns a message about giving up on the record, if this is the record's last allowed delivery. Returns null if the
   * record can be delivered again.
   */
  endAtLimit({ deliveryCount }: Delivery): string | null {
    if (deliveryCount < this.#queue.deliveryLimit) return null;
    return `given up at the delivery limit${this.#queue.hasDeadLetters ? "" : " and dropped"}`;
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
    if (this.#isPumpComing) return;
    this.#isPumpComing = true;
    void this.#cluster.options.timers.yield(true).then(() => {
      this.#isPumpComing = false;
      this.#pump();
    });
  }

  /** Begins the requests that are due, and sets the timer for the next ones. */
  #pump(): void {
    const { clock, timers } = this.#cluster.options;
    const nowMs = clock.monotonicMs();
    const sessions = [...this.#sessions.values()];
    const all = this.#isStopping || !this.#mayAcquire ? [] : sessions.filter(({ wanted }) => wanted.size > 0);
    const freeSlots = this.#options.parallel - this.#running - this.#ready.size -
      sum([...this.#busy.values()]);
    const plan = planFetches(all.filter((one) => !this.#busy.has(one)), { all, freeSlots, nowMs });
    let wakeMs = Infinity;
    for (const session of sessions) {
      if (this.#busy.has(session)) continue;
      const { renewalMs, hasAcknowledgements } = session;
      const limits = plan.get(session) ?? null;
      if (limits !== null || hasAcknowledgements || renewalMs <= nowMs) void this.#exchange(session, limits);
      else {
        const dueMs = all.includes(session) ? fetchDueMs(session, all) : Infinity;
        wakeMs = Math.min(wakeMs, renewalMs, dueMs > nowMs ? dueMs : Infinity);
      }
    }
    this.#timer?.cancel();
    this.#timer = wakeMs === Infinity ? null : timers.after(wakeMs - nowMs, () => this.#pump());
    if (this.#isStopping && this.#running === 0 && this.#busy.size === 0) this.#drained.resolve();
  }

  async #exchange(session: ShareSession, limits: FetchLimits | null): Promise<void> {
    this.#busy.set(session, limits?.maxRecords ?? 0);
    try {
      for (const delivery of await session.exchange(limits)) this.#ready.pushLast([session, delivery]);
    } catch (error) {
      this.#fail(error);
    }
    this.#busy.delete(session);
    this.#startJobs();
  }

  #startJobs(): void {
    while (this.#ready.size > 0 && this.#running < this.#options.parallel) {
      void this.#runJob(...this.#ready.takeFirst()!);
    }
    this.#pumpSoon();
  }

  async #runJob(session: ShareSession, delivery: Delivery): Promise<void> {
    this.#running++;
    this.#tellWaitingMs = null;
    this.#warnIfEarly(delivery);
    const outcome = await this.#options.handle(delivery).catch((error): Outcome => {
      this.#fail(error);
      return { type: "release", reason: messageOf(error) };
    });
    session.settle(delivery, outcome);
    this.#running--;
    this.#startJobs();
  }

  #warnIfEarly({ headers }: Delivery): void {
    const due = this.#isEarlyTold ? null : headers.findLast(({ key }) => key === DELIVER_AT_HEADER)?.value;
    const { clock, logger } = this.#cluster.options;
    if (!due || !(Number(textOf(due)) > clock.wallMs() + CLOCK_SKEW_MS)) return;
    this.#isEarlyTold = true;
    logger.warn("delayed records were delivered before their due time", {
      reason:
        `delayed delivery requires ${DELAYED_DELIVERY}=true on group "${this.#groupId}"; Apache Kafka ` +
        "does not support this config",
    });
  }

  /**
   * Adds each assigned partition to the share session with that partition's leader. Returns whether all leaders are
   * known.
   */
  #distribute(): boolean {
    const { topic } = this.#options;
    const known = this.#cluster.known(topic);
    const wanted = new Map<number, Map<string, SharePlace>>();
    let isComplete = true;
    for (const { topicId, partitions } of this.#assigned) {
      for (const partition of partitions) {
        const leaderId = known?.topicId === topicId ? known.partitions[partition]?.leaderId ?? -1 : -1;
        const place = { topic, topicId, partition };
        if (leaderId < 0) isComplete = false;
        else wanted.set(leaderId, (wanted.get(leaderId) ?? new Map()).set(keyOfPlace(place), place));
      }
    }
    for (const brokerId of wanted.keys()) {
      if (this.#sessions.has(brokerId)) continue;
      const { memberId } = this.#membership;
      const onStale = () => void this.#lookups.run();
      this.#sessions.set(
        brokerId,
        new ShareSession(this.#cluster, { brokerId, groupId: this.#groupId, memberId, onStale }),
      );
    }
    for (const [brokerId, session] of this.#sessions) session.wanted = wanted.get(brokerId) ?? new Map();
    this.#pumpSoon();
    return isComplete;
  }

  async #lookUpLeaders(): Promise<number | null> {
    const { topic } = this.#options;
    try {
      this.#cluster.askAnother();
      const deleted = this.#missing.update(await this.#cluster.refresh([topic]));
      if (deleted.length > 0) this.#fail(topicDeleted(topic));
      else if (this.#distribute() && this.#cluster.known(topic) !== undefined) return null;
    } catch (error) {
      if (this.#isStopping) return null;
      if (!isRetriable(error)) this.#fail(error);
      else {
        this.#cluster.options.logger.warn("failed to look up the partition leaders", {
          reason: messageOf(error),
        });
      }
    }
    return LOOKUP_PAUSE_MS;
  }

  #noteWaiting(): void {
    const nowMs = this.#cluster.options.clock.monotonicMs();
    this.#tellWaitingMs ??= nowMs + WAITING_TOLD_AFTER_MS;
    if (nowMs < this.#tellWaitingMs) return;
    this.#tellWaitingMs = Infinity;
    this.#options.onWaiting?.();
  }

  async #stopIfEmpty(): Promise<number> {
    const sessions = [...this.#sessions.values()].filter(({ wanted }) => wanted.size > 0);
    // A worker without assigned partitions does not count as idle, because the group may not have accepted the worker
    // yet.
    const isIdle = this.#assigned.length > 0 && this.#running === 0 &&
      (!this.#mayAcquire || sessions.every(({ isDry }) => isDry));
    try {
      if (isIdle && await this.#queue.isEmpty()) this.stop();
      else if (isIdle && this.#mayAcquire && this.#running === 0) this.#noteWaiting();
      this.#outageSinceMs = null;
    } catch (error) {
      const nowMs = this.#cluster.options.clock.monotonicMs();
      this.#outageSinceMs ??= nowMs;
      const isFinal = !isRetriable(error) || nowMs - this.#outageSinceMs > OUTAGE_TIMEOUT_MS;
      if (isFinal && !this.#isStopping) this.#fail(error);
    }
    return EMPTY_CHECK_PAUSE_MS;
  }
}
