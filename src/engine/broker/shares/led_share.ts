/**
 * Runs a share partition on the partition's leader, for one leader epoch. It loads the state, stores changes, runs the
 * timer for deadlines, and wakes waiting fetches. It also starts dead-letter writes, and passes the record locks on
 * after a planned leader change. A "worker" is a share consumer, and a "job" is a record that it processes.
 */

import { isoDurationMs } from "../../../common/config/changes/rules.ts";
import type { Refusal } from "../../coordinator/refusal.ts";
import type { Moment } from "../../coordinator/shard.ts";
import { invalidState } from "../../coordinator/share/acknowledgements.ts";
import { type GivenUp, SharePartition } from "../../coordinator/share/share_partition.ts";
import {
  type LeaderLog,
  type ShareKey,
  stateError,
  type StateResponse,
} from "../../coordinator/share/state_requests.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { Timer } from "../../../common/platform/platform.ts";
import { Alarm } from "../../../common/platform/time/alarm.ts";
import { within } from "../../../common/platform/time/within.ts";
import { ErrorCode, errorInfo, type RequestError } from "../../../common/protocol/error_codes.ts";
import type { Partition } from "../replica/partition.ts";
import { type DeadLetterParts, DeadLetterWriter } from "./dead_letters.ts";
import { EARLIEST, LATEST } from "./leader_calls.ts";
import { type GroupLocks, LAST_WRITE_MS } from "./lock_handover.ts";
import type { ShareConfig } from "./share_config.ts";
import { ShareReader, type ShareReaderParts } from "./share_reads.ts";
import { isUnavailable } from "./state_client.ts";
import type { Shares } from "./shares.ts";

/** The parts of the broker that a share partition uses. */
export interface ShareServices extends DeadLetterParts, ShareReaderParts {
  readonly logger: Logger;
}

/** A fetch that waits for records. */
export interface ShareWaiter {
  /** Tries to acquire records. Returns a promise, which never rejects, if the attempt is not done at once. */
  attempt(): Promise<void> | null;
}

export interface LedShareParts {
  readonly broker: ShareServices;
  readonly groupId: string;
  readonly partition: Partition;
  readonly config: () => ShareConfig;
  /** Whether a member can keep its record locks at the next leader. */
  readonly followsLocks: (member: string) => boolean;
  readonly onClosed: () => void;
}

export const NO_ERROR: RequestError = { errorCode: ErrorCode.NONE, errorMessage: null };
const NOT_LEADER: RequestError = { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, errorMessage: null };

/** The minimum delay of the timer, so that deadlines that are close together are handled in one tick. */
const MIN_TICK_MS = 5;
/** The least time between two state writes while no response waits for one, so that quick jobs share a write. */
export const LINGER_MS = 5;
/**
 * How long a share partition stays in memory after its last session ends, in addition to the group's longest retry
 * back-off.
 */
const IDLE_MS = 300_000;

export class LedShare {
  readonly key: ShareKey;
  readonly partition: Partition;
  readonly reader: ShareReader;
  /** The average record size in the last read, which determines the size of the next read; 0 before the first read. */
  bytesPerRecord = 0;
  /** The number of unfinished records that were deleted, and that no worker has been told of. */
  untoldDeleted = 0;
  /** Resolves when the latest load of the state has ended. */
  loaded = Promise.resolve();
  readonly #parts: LedShareParts;
  /** The fetches that wait for records of this share partition, in order of arrival. */
  readonly #waiters = new Set<ShareWaiter>();
  /** Hears of new records, also from tiered storage, and of a change of the leader or the log's start. */
  readonly #listener = () => void (this.closeIfDeposed() ?? this.#wakeWaiters());
  readonly #alarm: Alarm;
  readonly #leaderEpoch: number;
  readonly #deadLetters: DeadLetterWriter;
  /**
   * "idle" means that the group has no share session on this broker. The first fetch after an idle phase reloads the
   * state, because an admin may have changed the group's offsets while the group was empty.
   */
  #phase: "idle" | "loading" | "serving" = "idle";
  #state: SharePartition | null = null;
  #error: RequestError | null = null;
  #stateEpoch = 0;
  #storedStartOffset = -1;
  /** The group's configs for delayed delivery and key ordering, at the time when `#state` was built. */
  #loadedWith: Pick<ShareConfig, "delays" | "ordersKeys"> | null = null;
  /** Resolves when the running write has ended; null if no write is running. */
  #writing: Promise<void> | null = null;
  #lingerEndMs = 0;
  #isReading = false;
  /** Whether it is closed, but still stores the acknowledgements that it has taken. */
  #isHandingOver = false;
  /** One callback for each acknowledgement that waits to be stored by the next state write. */
  #unsent: ((error: RequestError) => void)[] = [];
  #idleTimer: Timer | undefined;
  #wake: "none" | "running" | "again" = "none";

  constructor(parts: LedShareParts) {
    const { groupId, partition } = parts;
    this.#parts = parts;
    this.partition = partition;
    this.key = { groupId, topicId: partition.topicId, partition: partition.index };
    this.#leaderEpoch = partition.leaderEpoch;
    this.#deadLetters = new DeadLetterWriter(parts.broker, this);
    this.reader = new ShareReader(parts.broker, partition, () => this.config.readCommitted);
    this.#alarm = new Alarm(parts.broker.platform, () => this.flush());
    partition.fetches.listeners.add(this.#listener);
  }

  get config(): ShareConfig {
    return this.#parts.config();
  }

  get isLoading(): boolean {
    return this.#phase === "loading";
  }

  /** The end of the offsets that the group may read. */
  get readableEnd(): number {
    return this.config.readCommitted ? this.partition.lastStableOffset : this.partition.highWatermark;
  }

  /**
   * Closes the share partition if its leader epoch has ended. Returns the error with which it was closed, now or
   * earlier; null while it is open.
   */
  closeIfDeposed(): RequestError | null {
    const { isLeader, leaderEpoch } = this.partition;
    if (this.#error === null && (!isLeader || leaderEpoch !== this.#leaderEpoch)) this.#resign();
    return this.#error;
  }

  /**
   * Applies the current leadership and configs to the delivery state of the records, and returns that state. Returns
   * null before it is loaded, and after the share partition is closed.
   */
  refresh(): SharePartition | null {
    if (this.closeIfDeposed() !== null || this.#state === null) return null;
    this.#state.settings = this.isOutdated ? { ...this.config, ...this.#loadedWith } : this.config;
    return this.#state;
  }

  /** Like {@link refresh}, and also removes the records that retention has deleted. Returns null during a load. */
  refreshForFetch(): SharePartition | null {
    const state = this.#phase === "serving" ? this.refresh() : null;
    // The records in a gap that the metadata declares are not reported as lost.
    const reset = state?.onLogStart(this.partition.offsetAfterGap(0)) ?? 0;
    const deleted = state?.onLogStart(this.partition.reportedStartOffset) ?? 0;
    if (reset + deleted === 0) return state;
    this.onDeleted(deleted, "retention or a trim");
    this.flush();
    return state;
  }

  /**
   * Whether the records were loaded under other configs for delayed delivery or key ordering. Fetches then acquire
   * nothing, and the state is built again when the last lock has ended: only the log knows the keys of the locked
   * records.
   */
  get isOutdated(): boolean {
    const { delays, ordersKeys } = this.config;
    return this.#loadedWith !== null &&
      (this.#loadedWith.delays !== delays || this.#loadedWith.ordersKeys !== ordersKeys);
  }

  /** Whether the broker is stopping, and no other broker can take over the locks. */
  get isDraining(): boolean {
    return this.#parts.broker.shares.isStopping && this.partition.state.isr.length <= 1;
  }

  /** Whether fetches may acquire records. */
  get mayAcquire(): boolean {
    return !this.isOutdated && !this.isDraining;
  }

  /** Whether a job is running, or an outcome is not stored yet. */
  get isBusy(): boolean {
    const state = this.#error === null ? this.#state : null;
    return state !== null && (state.counts.acquired > 0 || state.hasWrite || this.#writing !== null);
  }

  /**
   * Counts and logs unfinished offsets whose records are gone. The next ShareFetch response to a Sluice worker reports
   * the count too.
   */
  onDeleted(offsets: number, reason: string): void {
    if (offsets === 0) return;
    this.#parts.broker.shares.counters.deleted += offsets;
    this.untoldDeleted += offsets;
    this.warn("records were deleted before a share group had finished processing them", { offsets, reason });
  }

  now(): Moment {
    const { clock } = this.#parts.broker.platform;
    return { monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() };
  }

  /** Marks the share partition as in use, and loads its state if it was idle. Call it for each fetch. */
  use(): void {
    if (this.#phase === "idle") this.#beginLoad();
    else if (this.isOutdated) this.flush();
  }

  /**
   * Called when the group's last session on this broker has ended. Pending state writes and dead letters still
   * complete.
   */
  onIdle(): void {
    if (this.#phase === "loading") return this.close(NOT_LEADER);
    if (this.#phase === "idle") return;
    this.#phase = "idle";
    this.hurry();
    this.#parts.broker.shares.openBatches.forget(this);
    const { backoffMs, maxBackoffMs } = this.config;
    const idleMs = Math.min(IDLE_MS + (backoffMs > 0 ? Math.max(backoffMs, maxBackoffMs) : 0), 0x7fffffff);
    this.#idleTimer = this.#parts.broker.platform.timers.after(idleMs, () => this.close(NOT_LEADER));
  }

  /**
   * Changes the state. `apply` returns an error, or whether there is something to store. The result is available once
   * the change is stored or has failed.
   */
  change(
    apply: (state: SharePartition, now: Moment) => Refusal | boolean,
  ): RequestError | Promise<RequestError> {
    const state = this.#isReading ? null : this.refresh();
    const outcome = (state && apply(state, this.now())) ?? this.closeIfDeposed() ??
      invalidState("The state of the share partition is not loaded yet.");
    const stored = outcome === true
      ? new Promise<RequestError>((resolve) => this.#unsent.push(resolve))
      : outcome || NO_ERROR;
    this.flush();
    return stored;
  }

  /** Lets a fetch wait after its first attempt, which may itself have made records ready. */
  addWaiter(waiter: ShareWaiter): void {
    this.#waiters.add(waiter);
    this.hurry();
    if (this.#shouldWakeWaiters()) this.#wakeWaiters();
  }

  removeWaiter(waiter: ShareWaiter): void {
    this.#waiters.delete(waiter);
  }

  /** Lets the next state write begin without lingering, because somebody waits for it. */
  hurry(): void {
    this.#lingerEndMs = 0;
    if (this.#writing === null && this.#state?.hasWrite) this.flush();
  }

  release(member: string): void {
    this.refresh()?.release(member);
    this.flush();
  }

  /**
   * Call this after a state change. It expires locks, starts a pending state write, resets the timer and wakes waiting
   * fetches.
   */
  flush(): void {
    const state = this.refresh();
    if (state === null) return;
    const now = this.now();
    this.#parts.broker.shares.counters.expiredLocks += state.tick(now);
    if (!this.#isReading && state.hasWrite && this.#writing === null) {
      if (now.monotonicMs < this.#lingerEndMs && this.#mayLinger) this.#alarm.set(this.#lingerEndMs);
      else this.#writing = this.#write(state);
    }
    if (this.#phase === "serving" && this.isOutdated) {
      const { acquired: running } = state.counts;
      if (running > 0) {
        this.warn("a share group waits for its running jobs, because its configs changed", { running });
      } else if (this.#writing === null) this.#beginLoad();
    }
    this.#alarm.set(Math.max(state.nextDeadlineMs(now), now.monotonicMs + MIN_TICK_MS));
    // The fetches of a group that has caught up are woken by the next record.
    if (this.#waiters.size > 0 && (state.nextOffset ?? -1) < this.readableEnd) this.#wakeWaiters();
  }

  close(error: RequestError): void {
    if (this.#error !== null) return;
    this.#error = error;
    this.#alarm.cancel();
    this.#idleTimer?.cancel();
    this.partition.fetches.listeners.delete(this.#listener);
    this.#deadLetters.stop();
    this.#parts.broker.shares.openBatches.forget(this);
    if (!this.#isHandingOver) this.#refuseUnsent(error);
    this.#parts.onClosed();
    this.#wakeWaiters();
  }

  /** Logs a problem of this group and partition, unless the same problem was just logged. */
  warn(message: string, fields: Readonly<Record<string, string | number>>): void {
    const { topic, index } = this.partition;
    this.#parts.broker.shares.warn(message, { group: this.key.groupId, topic, partition: index, ...fields });
  }

  #refuseUnsent(error: RequestError): void {
    for (const resolve of this.#unsent.splice(0)) resolve(error);
  }

  /**
   * Closes at the end of the leader epoch, and keeps the locks for the next one. The successor may be heard of before
   * the metadata, which tells whether the change is planned. If it is not, the handover drops the locks then.
   */
  #resign(): void {
    const state = this.#state;
    const { partition } = this;
    const isReplaced = partition.role.name === "handing-over" || partition.role.name === "following";
    const leadsOn = partition.isLeader && partition.state.leaderRecoveryState === 0;
    this.#isHandingOver = state !== null && (leadsOn || isReplaced);
    this.close(NOT_LEADER);
    if (this.#isHandingOver) this.#parts.broker.shares.handover.keep(partition, this.#handOver(state!));
  }

  /** Stores the last changes, and resolves with the locks that are left. */
  async #handOver(state: SharePartition): Promise<GroupLocks[]> {
    const { broker: { platform: { timers } }, groupId, followsLocks } = this.#parts;
    const leaving = new Set(state.locks.map(({ member }) => member).filter((one) => !followsLocks(one)));
    const store = async () => {
      await this.#writing;
      if (this.#isHandingOver && state.hasWrite) await this.#write(state);
    };
    await within(timers, LAST_WRITE_MS, store());
    this.#isHandingOver = false;
    this.#refuseUnsent(NOT_LEADER);
    const locks = state.locks.filter(({ member }) => !leaving.has(member));
    return [{ groupId, stateEpoch: this.#stateEpoch, ordersKeys: this.#loadedWith!.ordersKeys, locks }];
  }

  #mayWrite(): boolean {
    return this.closeIfDeposed() === null || this.#isHandingOver;
  }

  #beginLoad(): void {
    this.#idleTimer?.cancel();
    this.#phase = "loading";
    this.loaded = this.#load();
  }

  async #load(): Promise<void> {
    const { handover } = this.#parts.broker.shares;
    if (this.#state === null) await handover.arrived(this.partition);
    while (this.#writing !== null) await this.#writing;
    this.#isReading = true;
    const stored = await readState(this.#parts.broker.shares, this, this.#leaderEpoch);
    const isStored = stored.errorCode === ErrorCode.NONE;
    const startOffset = !isStored
      ? clientError(stored)
      : stored.startOffset >= 0
      ? stored.startOffset
      : await this.#reset(stored);
    this.#isReading = false;
    if (typeof startOffset !== "number") return this.close(startOffset);
    // Keeps the in-memory state if the stored state is unchanged. Rebuilding it would have two disadvantages:
    // - The log would have to be searched for the delayed records again.
    // - The grouping of records for delivery would be lost. Records that have failed often would then be delivered one
    //   per fetch, unless their offsets are adjacent.
    const { config } = this;
    const isSame = stored.stateEpoch === this.#stateEpoch && stored.startOffset === this.#storedStartOffset &&
      this.#state !== null && (stored.stateBatches.length > 0 || this.#state.locks.length > 0) &&
      !this.isOutdated;
    if (!isSame) {
      const state = new SharePartition({ ...stored, startOffset }, config, this.now());
      const owner = {
        groupId: this.key.groupId,
        stateEpoch: stored.stateEpoch,
        ordersKeys: config.ordersKeys,
      };
      if (this.closeIfDeposed() === null) state.inherit(handover.take(this.partition, owner), this.now());
      this.#state = state;
    }
    this.#loadedWith = { delays: config.delays, ordersKeys: config.ordersKeys };
    this.#stateEpoch = stored.stateEpoch;
    this.#storedStartOffset = startOffset;
    this.#phase = "serving";
    this.flush();
    this.#deadLetters.start();
  }

  /**
   * Determines the start offset of a new group from `share.auto.offset.reset`, and stores it at once.
   *
   * Kafka stores this offset later, with the first acknowledgement. If the leader changes before then, Kafka determines
   * the offset again and can skip records.
   */
  async #reset({ stateEpoch }: StateResponse): Promise<number | RequestError> {
    const { metadata, shares: { leaders, states } } = this.#parts.broker;
    const { reset } = this.config;
    const topic = metadata.topicById(this.key.topicId);
    if (topic === undefined) return NOT_LEADER;
    const timestamp = reset === "latest"
      ? LATEST
      : reset === "earliest"
      ? EARLIEST
      : Math.max(0, this.now().wallMs - isoDurationMs(reset));
    // The end offset is the fallback if the lookup by timestamp finds nothing. It must be requested first. Otherwise a
    // record that arrives between the two requests would be skipped.
    const latest = await leaders.offsetAt(topic, this.key.partition, LATEST);
    const found = timestamp === LATEST
      ? latest
      : await leaders.offsetAt(topic, this.key.partition, timestamp);
    const startOffset = found === -1 ? latest : found;
    if (typeof startOffset !== "number") {
      return errorInfo(startOffset.errorCode).retriable ? NOT_LEADER : startOffset;
    }
    const write = { startOffset, deliveryCompleteCount: 0, stateBatches: [], checkpoint: null };
    const written = await states.ask(this.key, {
      type: "write",
      stateEpoch,
      leaderEpoch: this.#leaderEpoch,
      ...write,
    });
    return written.errorCode === ErrorCode.NONE ? startOffset : clientError(written);
  }

  /** A waiting fetch may need the records that a write sets free, and a load must find all changes stored. */
  get #mayLinger(): boolean {
    return this.#waiters.size === 0 && this.#phase === "serving" && !this.isOutdated;
  }

  async #write(state: SharePartition): Promise<void> {
    // Yields so that the fetch response is sent first. The worker then processes its next records during the write.
    await this.#parts.broker.platform.timers.yield(true);
    if (!this.#mayWrite()) return void (this.#writing = null);
    this.#lingerEndMs = this.#parts.broker.platform.clock.monotonicMs() + LINGER_MS;
    const write = state.takeWrite(this.now())!;
    const waiting = this.#unsent.splice(0);
    const epochs = { stateEpoch: this.#stateEpoch, leaderEpoch: this.#leaderEpoch };
    const response = await this.#parts.broker.shares.states
      .ask(this.key, { type: "write", ...epochs, ...write }, () => this.#mayWrite());
    const isStored = response.errorCode === ErrorCode.NONE;
    // The next fetch after NOT_LEADER loads the state again, which replaces a lost one.
    const error = isStored ? NO_ERROR : isUninitialized(response) ? NOT_LEADER : clientError(response);
    this.#writing = null;
    this.#report(state.onWritten(write, isStored, this.now()));
    this.#parts.broker.shares.openBatches.forget(this, state.startOffset);
    for (const resolve of waiting) resolve(error);
    if (isStored) this.#storedStartOffset = write.startOffset;
    else if (this.closeIfDeposed() === null) {
      const reason = response.errorMessage ?? errorInfo(response.errorCode).name;
      const hasSuccessor = response.errorCode === ErrorCode.FENCED_LEADER_EPOCH || !this.partition.isLeader;
      if (!hasSuccessor) this.warn("failed to store the state of a share group", { reason });
      if (!isUnavailable(response.errorCode)) this.close(error);
    }
    this.flush();
    this.#deadLetters.start();
  }

  /** Counts and logs the records that were given up. No line is suppressed, because it may be their only trace. */
  #report(givenUp: readonly GivenUp[]): void {
    if (givenUp.length === 0) return;
    const { shares, logger } = this.#parts.broker;
    const { key: { groupId: group, partition }, partition: { topic }, config } = this;
    shares.counters.givenUp += sum(givenUp.map(({ first, last }) => last - first + 1));
    const outcome = config.hasDeadLetters ? "they become dead letters" : "they are dropped";
    for (const [why, ranges] of Map.groupBy(givenUp, whyGivenUp)) {
      logger.warn(`a share group gave up on records; ${outcome}`, {
        group,
        topic,
        partition,
        ...summarizeOffsets(ranges),
        reason: why,
      });
    }
  }

  /** Whether a waiting fetch should try again, because there may be records to acquire or an error to report. */
  #shouldWakeWaiters(): boolean {
    if (this.closeIfDeposed() !== null) return true;
    return this.mayAcquire && (this.refreshForFetch()?.nextOffset ?? Infinity) < this.readableEnd;
  }

  #wakeWaiters(): void {
    if (this.#wake !== "none") this.#wake = "again";
    else if (this.#waiters.size > 0) void this.#serveWaiters();
  }

  /**
   * Lets the waiting fetches try to acquire records, one fetch at a time, and stops when no records are left. If all
   * fetches were woken at once, a single new record could wake hundreds of them.
   */
  async #serveWaiters(): Promise<void> {
    this.#wake = "again";
    while (this.#wake === "again") {
      await this.#parts.broker.platform.timers.yield();
      this.#wake = "running" as "running" | "again";
      for (const waiter of [...this.#waiters]) {
        if (!this.#shouldWakeWaiters()) break;
        const running = waiter.attempt();
        if (running !== null) await running;
      }
    }
    this.#wake = "none";
  }
}

/** Maps an error of the share coordinator to the error that the client receives. */
function clientError({ errorCode, errorMessage }: StateResponse): RequestError {
  if (isUnavailable(errorCode)) return { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, errorMessage };
  if (errorCode === ErrorCode.FENCED_LEADER_EPOCH || errorCode === ErrorCode.FENCED_STATE_EPOCH) {
    return NOT_LEADER;
  }
  const isKept = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  return { errorCode: isKept ? errorCode : ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage };
}

/** The worker's own reason is left out, because it may quote the record. */
function whyGivenUp({ isRejected, count }: GivenUp): string {
  return isRejected ? "a worker rejected them" : `${count} deliveries failed`;
}

// Describes any number of offsets in one short log line.

const MAX_NAMED_RANGES = 10;

/** Both ends are inclusive. */
interface Range {
  readonly first: number;
  readonly last: number;
}

/** Joins adjacent ranges, and names only the first ones and the last offset. */
export function summarizeOffsets(
  ranges: readonly Range[],
): { readonly records: number; readonly offsets: string } {
  const joined: Range[] = [];
  for (const { first, last } of ranges.toSorted((a, b) => a.first - b.first)) {
    const isAdjacent = joined.at(-1)?.last === first - 1;
    joined.push({ first: isAdjacent ? joined.pop()!.first : first, last });
  }
  const named = joined.slice(0, MAX_NAMED_RANGES).map(({ first, last }) =>
    first === last ? first : `${first}-${last}`
  );
  const rest = joined.length > MAX_NAMED_RANGES ? ` and more up to ${joined.at(-1)!.last}` : "";
  return { records: sum(joined.map(({ first, last }) => last - first + 1)), offsets: named.join(",") + rest };
}

// Reads the stored state of a share partition, for its leader. If the state is missing although a group member is
// assigned the partition, initializes it again at the log start offset, so all records are redelivered.
//
// The group coordinator records which states it has initialized, and never repeats that. A power failure or an unclean
// election can lose the state while that record survives.

/** How many of the log's latest leader epochs the share coordinator gets, to compare its state with. */
const MAX_SENT_EPOCHS = 100;

interface Reader {
  readonly key: ShareKey;
  readonly partition: Partition;
  closeIfDeposed(): unknown;
  warn(message: string, fields: { readonly offset: number }): void;
}

/** Whether the share coordinator has no state. The leader's requests are otherwise always valid. */
function isUninitialized({ errorCode }: StateResponse): boolean {
  return errorCode === ErrorCode.INVALID_REQUEST;
}

export async function readState(
  { states, leaders }: Pick<Shares, "states" | "leaders">,
  reader: Reader,
  leaderEpoch: number,
): Promise<StateResponse> {
  const { key, partition } = reader;
  const isWanted = () => reader.closeIfDeposed() === null;
  const read = () => states.ask(key, { type: "read", leaderEpoch, log: leaderLogOf(partition) }, isWanted);
  const stored = await read();
  if (!isUninitialized(stored)) return stored;
  const isAssigned = await leaders.isAssigned(key);
  if (isAssigned === false) return stored;
  if (isAssigned === null || !isWanted()) return stateError(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  const startOffset = partition.reportedStartOffset;
  // The client retries until the remote segments are listed. Storing -1 would apply `share.auto.offset.reset`.
  if (startOffset < 0) return stateError(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  // Groups use epochs from 1 on, so this replaces no state that the group has made meanwhile.
  const made = await states.ask(key, { type: "initialize", stateEpoch: 0, startOffset }, isWanted);
  if (made.errorCode !== ErrorCode.NONE) return made;
  reader.warn("the state of a share group is lost; the group gets all records of the partition again", {
    offset: startOffset,
  });
  return await read();
}

function leaderLogOf({ log }: Partition): LeaderLog {
  return { endOffset: log.logEndOffset, epochs: log.epochs.entries.slice(-MAX_SENT_EPOCHS) };
}
