/**
 * A share consumer (KIP-932) that runs a handler for each record of a topic.
 *
 * It acquires only as many records as it can handle in parallel, and renews their locks while the handlers run. It
 * follows leader changes, and waits for brokers that are down.
 *
 * It fetches from every partition of the topic, whichever the group has assigned to it. The protocol allows that, and no
 * job then waits for a busy worker while another one is idle.
 */

import { DeadLetterConfig } from "../../core/dead_letters.ts";
import { asError, messageOf } from "../../core/errors.ts";
import { Alarm } from "../../platform/time/alarm.ts";
import { DELIVER_AT_HEADER, dueTimeOf } from "../../protocol/records/queue_headers.ts";
import type { Cluster } from "../cluster.ts";
import { isRetriable, topicDeleted } from "../errors.ts";
import type { AssignedTopic } from "../group/heartbeats.ts";
import { MissingTopics } from "../missing_topics.ts";
import { Repeater } from "../repeater.ts";
import { fetchDueMs, planFetches } from "./fetch_plan.ts";
import { type Delivery, keyOfPlace, type Outcome, type SharePlace } from "./deliveries.ts";
import { DELAYED_DELIVERY, DELIVERY_LIMIT, KEY_ORDER } from "./group_settings.ts";
import { type Deferral, JobSlots } from "./job_slots.ts";
import type { Lock } from "./locks.ts";
import { ShareMembership } from "./membership.ts";
import { Queue } from "./queue.ts";
import { type FetchLimits, ShareSession } from "./session.ts";

/** The part of a lock that its job uses. */
export type JobLock = Pick<Lock, "signal" | "abort" | "isHeld">;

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
  handle(delivery: Delivery, lock: JobLock): Promise<Outcome | Deferral>;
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
/** How much of an invalid header a warning quotes. */
const MAX_SHOWN_BYTES = 40;
/** When a fetch is overdue by this much, other brokers may fill its slots. */
const OVERDUE_MS = 1_000;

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
  /** The sessions with a request in flight, each with the job slots that are reserved for its response. */
  readonly #busy = new Map<ShareSession, { readonly slots: number; readonly untilMs: number }>();
  readonly #slots: JobSlots;
  readonly #alarm: Alarm;
  readonly #drained = Promise.withResolvers<void>();
  /** The last assignment that had partitions. It shows that the group has a state for this topic id. */
  #assigned: AssignedTopic | null = null;
  #memberEpoch = -1;
  #partitionCount = 0;
  #topicId: string | null = null;
  #isPumpComing = false;
  #isStopping = false;
  #failure: Error | null = null;
  #outageSinceMs: number | null = null;
  #isEarlyTold = false;
  #isInvalidDueTold = false;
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
    this.#slots = new JobSlots(cluster.options, {
      parallel: options.parallel,
      run: (lock) => this.#runJob(lock),
      onFailure: (error) => this.#fail(error),
      // The last job has no other to wait for.
      onEnded: () => this.#slots.isIdle ? this.#pump() : this.#pumpSoon(),
    });
    this.#alarm = new Alarm(cluster.options, () => this.#pump());
    this.#lookups = new Repeater(cluster.options.timers, () => this.#lookUpLeaders());
    this.#emptyChecks = new Repeater(cluster.options.timers, () => this.#stopIfEmpty());
    this.#membership = new ShareMembership(cluster, {
      groupId,
      topic,
      onAssignment: (assigned, epoch) => {
        // A new epoch may be due to a new partition that another member was assigned.
        const mayHaveGrown = this.#assigned !== null && epoch !== this.#memberEpoch;
        this.#assigned = assigned.find(({ partitions }) => partitions.length > 0) ?? this.#assigned;
        this.#memberEpoch = epoch;
        if (!this.#distribute() || mayHaveGrown) void this.#lookups.run();
      },
      onFailure: (error) => this.#fail(error),
    });
  }

  /** Whether no job runs or waits for a slot. */
  get isIdle(): boolean {
    return this.#slots.isIdle;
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
    this.#slots.stop();
    this.#lookups.stop();
    this.#emptyChecks.stop();
    this.#pumpSoon();
  }

  /**
   * Returns a message about giving up on the record, if this is the record's last allowed delivery. Returns null if the
   * record can be delivered again.
   */
  endAtLimit({ deliveryCount }: Delivery): string | null {
    const { settings } = this.#queue;
    if (deliveryCount < Number(settings.valueOf(DELIVERY_LIMIT) ?? Infinity)) return null;
    return `given up at the delivery limit${settings.valueOf(DeadLetterConfig.topic) ? "" : " and dropped"}`;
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
    const nowMs = this.#cluster.options.clock.monotonicMs();
    this.#slots.start();
    const mayFetch = this.#mayAcquire && !this.#isStopping;
    const idle: ShareSession[] = [];
    const answering: ShareSession[] = [];
    let freeSlots = this.#slots.free;
    for (const session of this.#sessions.values()) {
      const busy = this.#busy.get(session);
      if (busy !== undefined && busy.untilMs <= nowMs) continue;
      freeSlots -= busy?.slots ?? 0;
      if (!mayFetch || session.wanted.size === 0) continue;
      answering.push(session);
      if (busy === undefined) idle.push(session);
    }
    const plan = planFetches(idle, { all: answering, freeSlots, nowMs });
    const wakeAt = (ms: number) => ms > nowMs && this.#alarm.set(ms);
    wakeAt(this.#slots.pauseEndMs);
    for (const session of this.#sessions.values()) {
      const { renewalMs, expiresMs } = session.locks.next;
      const limits = plan.get(session) ?? null;
      if (expiresMs <= nowMs) {
        session.locks.expire();
        this.#pumpSoon();
      }
      if (
        !this.#busy.has(session) && (limits !== null || session.hasAcknowledgements || renewalMs <= nowMs)
      ) {
        void this.#exchange(session, limits);
      }
      wakeAt(expiresMs);
      wakeAt(renewalMs);
      wakeAt(
        this.#busy.get(session)?.untilMs ??
          (idle.includes(session) ? fetchDueMs(session, answering) : Infinity),
      );
    }
    if (!this.#isStopping || !this.#slots.isIdle || this.#busy.size > 0) return;
    this.#alarm.cancel();
    this.#drained.resolve();
  }

  async #exchange(session: ShareSession, limits: FetchLimits | null): Promise<void> {
    const untilMs = this.#cluster.options.clock.monotonicMs() + (limits?.maxWaitMs ?? 0) + OVERDUE_MS;
    this.#busy.set(session, { slots: limits?.maxRecords ?? 0, untilMs });
    try {
      for (const lock of await session.exchange(limits)) this.#slots.add({ session, lock });
    } catch (error) {
      this.#fail(error);
    }
    this.#busy.delete(session);
    this.#slots.start();
    if (this.#slots.isIdle || this.#slots.free > 0 || session.hasAcknowledgements) return this.#pumpSoon();
    // No slot is free, so nothing is to be sent before a job ends or a lock needs care.
    const { renewalMs, expiresMs } = session.locks.next;
    this.#alarm.set(Math.min(renewalMs, expiresMs, this.#slots.pauseEndMs));
  }

  #runJob(lock: Lock): Promise<Outcome | Deferral> {
    this.#tellWaitingMs = null;
    this.#checkDueTime(lock.delivery);
    return this.#options.handle(lock.delivery, lock);
  }

  /** Warns of a job that runs before its due time, or whose due time is invalid. */
  #checkDueTime({ headers, partition, offset }: Delivery): void {
    const due = headers.findLast(({ key }) => key === DELIVER_AT_HEADER)?.value ?? null;
    if (due === null) return;
    if (dueTimeOf(due) < 0 && !this.#isInvalidDueTold) {
      this.#isInvalidDueTold = true;
      const text = JSON.stringify(new TextDecoder().decode(due.subarray(0, MAX_SHOWN_BYTES)));
      this.#cluster.options.logger.warn("jobs with an invalid due time run at once", {
        reason: `the job at offset ${offset} of partition ${partition} has ${DELIVER_AT_HEADER}=${text}; ` +
          "expected milliseconds since 1970 as text, of up to 15 digits",
      });
    }
    if (this.#isEarlyTold || this.#queue.settings.valueOf(DELAYED_DELIVERY) === "true") return;
    if (dueTimeOf(due) <= this.#cluster.brokerWallMs() + CLOCK_SKEW_MS) return;
    this.#isEarlyTold = true;
    this.#cluster.options.logger.warn("delayed records were delivered before their due time", {
      reason:
        `delayed delivery requires ${DELAYED_DELIVERY}=true on group "${this.#groupId}"; Apache Kafka ` +
        "does not support this config",
    });
  }

  #noteTopicId(topicId: string): void {
    const before = this.#topicId ?? topicId;
    this.#topicId = topicId;
    if (before === topicId) return;
    this.#cluster.options.logger.warn("the unfinished jobs of a deleted topic are gone", {
      reason: `topic "${this.#options.topic}" was deleted and created again`,
    });
  }

  /** Warns when the topic has grown, because a key's new jobs may then go to another partition than its old ones. */
  #notePartitions(count: number): void {
    const before = this.#partitionCount;
    this.#partitionCount = Math.max(before, count);
    if (before === 0 || count <= before || this.#queue.settings.valueOf(KEY_ORDER) !== "true") return;
    this.#cluster.options.logger.warn("new jobs of a key may run before its older jobs", {
      reason:
        `topic "${this.#options.topic}" has grown from ${before} to ${count} partitions, and the order by key ` +
        "holds only within a partition",
    });
  }

  /** Adds each partition to the share session with its leader. Returns whether all leaders are known. */
  #distribute(): boolean {
    if (this.#assigned === null) return true;
    const { topic } = this.#options;
    const { topicId, partitions: assigned } = this.#assigned;
    const known = this.#cluster.known(topic);
    const partitions = known?.topicId === topicId ? known.partitions : [];
    const isComplete = assigned.every((index) => index < partitions.length) &&
      partitions.every(({ leaderId }) => leaderId >= 0);
    this.#noteTopicId(topicId);
    this.#notePartitions(partitions.length);
    const wanted = new Map<number, Map<string, SharePlace>>();
    for (const { index: partition, leaderId } of partitions.filter(({ leaderId }) => leaderId >= 0)) {
      const place = { topic, topicId, partition, key: keyOfPlace(topicId, partition) };
      wanted.set(leaderId, (wanted.get(leaderId) ?? new Map()).set(place.key, place));
    }
    for (const brokerId of wanted.keys()) {
      if (this.#sessions.has(brokerId)) continue;
      const { memberId } = this.#membership;
      this.#sessions.set(
        brokerId,
        new ShareSession(this.#cluster, {
          ...{ brokerId, groupId: this.#groupId, memberId },
          onStale: () => void this.#lookups.run(),
          isAssigned: ({ partition }) => this.#assigned!.partitions.includes(partition),
        }),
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
    const isIdle = this.#assigned !== null && this.#slots.isIdle &&
      (!this.#mayAcquire || sessions.every(({ isDry }) => isDry));
    try {
      if (isIdle && await this.#queue.isEmpty()) this.stop();
      else if (isIdle && this.#mayAcquire && this.#slots.isIdle) this.#noteWaiting();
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
