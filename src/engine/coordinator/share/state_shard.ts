/**
 * The share coordinator for one `__share_group_state` partition (KIP-932). It stores the share states that partition
 * leaders send. Like group/group_shard.ts, it is a state machine.
 *
 * A request changes the state in memory at once, but gets its response only when the change is in the log. If the
 * append fails, the log no longer matches memory. The next request for that share partition then writes a full
 * snapshot.
 *
 * The log is not compacted. Instead, the caller deletes all records before the oldest snapshot that is still needed.
 * Idle share partitions get new snapshots from time to time, so that their old snapshots can be deleted.
 *
 * A read can write too: it stores a new leader epoch, which fences the previous leader, and truncates the state if the
 * leader's log has lost records.
 */

import { sum } from "../../../common/core/collections/lists.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import type { TopicsImage } from "../../../common/metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { ShareSnapshotValue } from "../../../common/protocol/records/groups/share_state.ts";
import {
  appendErrorToResponse,
  InFlightAppends,
  notify,
  type OnSettled,
  type PendingAppend,
} from "../in_flight.ts";
import type { Moment, ShardAppend, ShardEffects, ShardReply } from "../shard.ts";
import { StateBatches, withFittingReasons } from "./state_batches.ts";
import {
  checkStateRequest,
  type EpochStart,
  type LeaderLog,
  nameOf,
  type ShareKey,
  stateError,
  type StateEvent,
  type StateRecord,
  type StateRequest,
  type StateResponse,
} from "./state_requests.ts";
import { type Checkpoint, isFinal, type StateWrite } from "./types.ts";

/** Each field matches Kafka's `share.coordinator.` config of the same name. */
export interface StateConfig {
  readonly updatesPerSnapshot: number;
  readonly writeTimeoutMs: number;
  readonly coldSnapshotIntervalMs: number;
  readonly pruneIntervalMs: number;
}

export interface StateSources {
  readonly topics: () => TopicsImage;
  /** The end offset of the shard's log. Every future record gets this offset or a higher one. */
  readonly endOffset: () => number;
}

export interface StateEffects extends ShardEffects<StateRecord, StateResponse> {
  /** If it is time to prune the log, the offset below which records may be deleted. Otherwise null. */
  readonly neededFrom: number | null;
  /** Set if a state was truncated at `offset`, because its topic partition has lost the records from there on. */
  readonly cut: { readonly key: ShareKey; readonly offset: number } | null;
}

interface State {
  readonly key: ShareKey;
  snapshotEpoch: number;
  readonly stateEpoch: number;
  leaderEpoch: number;
  startOffset: number;
  deliveryCompleteCount: number;
  batches: StateBatches;
  checkpoint: Checkpoint | null;
  /** The latest leader epochs of the topic partition's log; empty if they are unknown. */
  readonly epochs: readonly EpochStart[];
  createTimestamp: number;
  writeTimestamp: number;
  /** The number of update records since the last snapshot. */
  updates: number;
}

interface Append extends PendingAppend {
  readonly name: string;
  readonly record: StateRecord;
  /** A lower bound for the record's offset in the log. */
  readonly offset: number;
}

export class StateShard {
  readonly #config: StateConfig;
  readonly #sources: StateSources;
  #phase: "loading" | "serving" | "unloaded" = "loading";
  readonly #states = new Map<string, State>();
  /** For each share partition, a lower bound for the log offset of its last committed snapshot. */
  readonly #snapshotOffsets = new Map<string, number>();
  /** The share partitions whose state in the log is incomplete, because an append has failed. */
  readonly #incomplete = new Set<string>();
  readonly #inFlight = new InFlightAppends<Append>();
  #snapshotsDueMs = Infinity;
  #pruneDueMs = Infinity;
  /**
   * The time at which a request last changed any share state. While nothing changes, the log needs no new snapshots.
   */
  #changedMs = 0;
  #now: Moment = { monotonicMs: 0, wallMs: 0 };
  #replies: ShardReply<StateResponse>[] = [];
  #appends: ShardAppend<StateRecord>[] = [];
  #cut: StateEffects["cut"] = null;

  constructor(config: StateConfig, sources: StateSources) {
    this.#config = config;
    this.#sources = sources;
  }

  get size(): number {
    return this.#states.size;
  }

  get states(): Iterable<Readonly<Pick<State, "key" | "startOffset" | "deliveryCompleteCount">>> {
    return this.#states.values();
  }

  /** Describes the states of a topic in full, each from its first unfinished offset on. */
  statesOf(topicId: Uuid): (StateWrite & { readonly key: ShareKey })[] {
    return [...this.#states.values()].filter(({ key }) => key.topicId === topicId).map((state) => (
      { ...describe(state, false), key: state.key, stateBatches: state.batches.toArray() }
    ));
  }

  /** Yields a record that has the whole state of each share partition, from its first unfinished offset on. */
  *snapshots(): Generator<
    { readonly type: "snapshot"; readonly key: ShareKey; readonly value: ShareSnapshotValue }
  > {
    for (const state of this.#states.values()) {
      const { key, batches, updates: _, ...fields } = state;
      const { startOffset, deliveryCompleteCount } = describe(state, false);
      const stateBatches = withFittingReasons(
        batches.toArray().filter((one) => one.lastOffset >= startOffset),
      );
      yield { type: "snapshot", key, value: { ...fields, startOffset, deliveryCompleteCount, stateBatches } };
    }
  }

  /**
   * Applies a record that was read from the log while the shard is loading. The record's offset is `offset` or higher.
   */
  replay(record: StateRecord, offset: number): void {
    this.#apply(record);
    this.#noteSnapshot({ name: nameOf(record.key), record, offset });
  }

  step(event: StateEvent, now: Moment): StateEffects {
    this.#now = now;
    let neededFrom: number | null = null;
    if ("token" in event) this.#onRequest(event);
    else if (event.type === "loaded") this.#onLoaded();
    else if (event.type === "unload") this.#onUnload();
    else if (event.type === "appended") this.#onAppended(event.appendId);
    else if (event.type === "appendFailed") this.#onAppendFailed(event.appendId, event.errorCode);
    else if (event.type === "topicsDeleted") this.#deleteStates((topicId) => event.topicIds.has(topicId));
    else if (this.#phase === "serving") neededFrom = this.#onTick();
    const nextDeadlineMs = Math.min(this.#inFlight.nextDueMs, this.#snapshotsDueMs, this.#pruneDueMs);
    const effects = {
      replies: this.#replies,
      appends: this.#appends,
      nextDeadlineMs,
      neededFrom,
      cut: this.#cut,
    };
    this.#replies = [];
    this.#appends = [];
    this.#cut = null;
    return effects;
  }

  #onLoaded(): void {
    this.#phase = "serving";
    this.#changedMs = this.#now.wallMs;
    this.#snapshotsDueMs = this.#now.monotonicMs + this.#config.coldSnapshotIntervalMs;
    this.#pruneDueMs = this.#now.monotonicMs + this.#config.pruneIntervalMs;
  }

  #onRequest(request: StateRequest): void {
    const reply = (response: StateResponse) => void this.#replies.push({ token: request.token, response });
    if (this.#phase !== "serving") {
      const isLoading = this.#phase === "loading";
      return reply(
        stateError(isLoading ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : ErrorCode.NOT_COORDINATOR),
      );
    }
    const name = nameOf(request.key);
    const refusal = checkStateRequest(request, this.#states.get(name), this.#sources.topics());
    if (refusal !== null) return reply(refusal);
    const record = this.#recordFor(request, name);
    if (record !== null) this.#changedMs = this.#now.wallMs;
    const pending = record === null ? this.#inFlight.last : this.#append(record);
    const state = this.#states.get(name);
    const isRead = request.type === "read" || request.type === "summary";
    const response = isRead && state !== undefined ? describe(state, request.type === "read") : stateError(0);
    const onSettled: OnSettled = (errorCode) => {
      // Fails a read if an earlier append has failed. The read would otherwise return state that is partly missing from
      // the log.
      const code = isRead && this.#incomplete.has(name)
        ? errorCode || ErrorCode.COORDINATOR_NOT_AVAILABLE
        : errorCode;
      reply(code === ErrorCode.NONE ? response : stateError(appendErrorToResponse(code)));
    };
    if (pending === undefined) reply(response);
    else if (pending.dueMs <= this.#now.monotonicMs) onSettled(ErrorCode.REQUEST_TIMED_OUT);
    else pending.waiters.push(onSettled);
  }

  /**
   * Returns the record to append for a valid request. Returns null if the log already has the complete state, or will
   * have it after the appends in flight.
   */
  #recordFor(request: StateRequest, name: string): StateRecord | null {
    const { key } = request;
    const state = this.#states.get(name);
    const isIncomplete = this.#incomplete.has(name);
    if (request.type === "initialize") {
      const { stateEpoch, startOffset } = request;
      // Ignores a repeated initialization with the same state epoch, so that it does not reset the existing state.
      if (
        startOffset <= 0 && stateEpoch === state?.stateEpoch && startOffset <= state.startOffset &&
        !isIncomplete
      ) {
        return null;
      }
      const { wallMs } = this.#now;
      const epoch = this.#sources.topics().byId.get(key.topicId)!.partitions[key.partition]!.leaderEpoch;
      const value = {
        epochs: startOffset > 0 ? [{ epoch, startOffset }] : [],
        snapshotEpoch: (state?.snapshotEpoch ?? -1) + 1,
        stateEpoch,
        leaderEpoch: 0,
        startOffset,
        deliveryCompleteCount: startOffset === -1 ? -1 : 0,
        stateBatches: [],
        checkpoint: null,
        createTimestamp: wallMs,
        writeTimestamp: wallMs,
      };
      return { type: "snapshot", key, value };
    }
    if (request.type === "delete" || state === undefined) {
      return state !== undefined || isIncomplete ? { type: "snapshot", key, value: null } : null;
    }
    if (request.type === "write") return this.#recordOf(state, request.leaderEpoch, request);
    const leaderEpoch = request.type === "read" ? request.leaderEpoch : state.leaderEpoch;
    const log = request.type === "read" ? request.log : null;
    if (log) {
      const { startOffset, deliveryCompleteCount, checkpoint } = state;
      const whole = { startOffset, deliveryCompleteCount, checkpoint, stateBatches: state.batches.toArray() };
      const cut = cutToLog({ ...state, ...whole }, log);
      if (cut !== null) this.#cut = { key, offset: cut.offset };
      const latest = log.epochs.at(-1);
      const known = state.epochs.at(-1);
      // An epoch begins later than before if its leader has got the lost end of its log back from another replica.
      if (cut !== null || latest?.epoch !== known?.epoch || latest?.startOffset !== known?.startOffset) {
        const epochs = log.epochs.slice(-KEPT_EPOCHS);
        return this.#snapshotOf({ ...state, epochs }, { ...cut?.state ?? whole, leaderEpoch });
      }
    }
    if (leaderEpoch === state.leaderEpoch && !isIncomplete) return null;
    return this.#recordOf(state, leaderEpoch, { ...state, stateBatches: [], checkpoint: null });
  }

  /**
   * Builds an update record, or a snapshot record if a snapshot is due.
   *
   * `write` may come from an outdated request, so it is not allowed to lower the start offset or
   * `deliveryCompleteCount`.
   */
  #recordOf(state: State, leaderEpoch: number, write: StateWrite): StateRecord {
    const { key, snapshotEpoch } = state;
    const startOffset = Math.max(state.startOffset, write.startOffset);
    const countOf = (one: Pick<StateWrite, "startOffset" | "deliveryCompleteCount">) =>
      one.startOffset === startOffset ? one.deliveryCompleteCount : -1;
    const deliveryCompleteCount = Math.max(countOf(state), countOf(write));
    const isSnapshot = state.updates >= this.#config.updatesPerSnapshot || write.checkpoint !== null ||
      this.#incomplete.has(nameOf(key));
    const before = isSnapshot && write.checkpoint === null ? state.batches.toArray() : [];
    const stateBatches = new StateBatches(before.concat(write.stateBatches), startOffset).toArray();
    const value = { leaderEpoch, startOffset, deliveryCompleteCount, stateBatches };
    if (!isSnapshot) {
      const update = { ...value, snapshotEpoch, stateBatches: withFittingReasons(stateBatches) };
      return { type: "update", key, value: update };
    }
    return this.#snapshotOf(state, { ...value, checkpoint: write.checkpoint ?? state.checkpoint });
  }

  #snapshotOf(
    { key, snapshotEpoch, stateEpoch, epochs }: State,
    value: StateWrite & { leaderEpoch: number },
  ): StateRecord {
    const { checkpoint, startOffset } = value;
    const snapshot = {
      ...value,
      stateBatches: withFittingReasons([...value.stateBatches]),
      snapshotEpoch: snapshotEpoch + 1,
      stateEpoch,
      createTimestamp: this.#now.wallMs,
      writeTimestamp: this.#now.wallMs,
      epochs,
      checkpoint: checkpoint !== null && checkpoint.endOffset > startOffset ? checkpoint : null,
    };
    return { type: "snapshot", key, value: snapshot };
  }

  #append(record: StateRecord): Append {
    const name = nameOf(record.key);
    this.#apply(record);
    if (record.type === "snapshot") this.#incomplete.delete(name);
    const dueMs = this.#now.monotonicMs + this.#config.writeTimeoutMs;
    const appendId = this.#inFlight.add({
      name,
      record,
      offset: this.#sources.endOffset(),
      dueMs,
      waiters: [],
    });
    this.#appends.push({ appendId, records: [record] });
    return this.#inFlight.last!;
  }

  #apply(record: StateRecord): void {
    const name = nameOf(record.key);
    if (record.value === null) return void this.#states.delete(name);
    if (record.type === "snapshot") {
      const { stateBatches, ...value } = record.value;
      const batches = new StateBatches(stateBatches);
      return void this.#states.set(name, { ...value, key: record.key, batches, updates: 0 });
    }
    const state = this.#states.get(name);
    // Ignores an update record if the snapshot before it was already deleted from the log. This is safe, because a
    // newer snapshot follows later in the log.
    if (state === undefined) return;
    const { leaderEpoch, startOffset, deliveryCompleteCount, stateBatches } = record.value;
    state.leaderEpoch = Math.max(state.leaderEpoch, leaderEpoch);
    if (startOffset !== -1) state.startOffset = startOffset;
    state.deliveryCompleteCount = deliveryCompleteCount;
    state.batches.merge(stateBatches, state.startOffset);
    state.updates++;
  }

  #noteSnapshot({ name, record, offset }: Pick<Append, "name" | "record" | "offset">): void {
    if (record.value === null) this.#snapshotOffsets.delete(name);
    else if (record.type === "snapshot") this.#snapshotOffsets.set(name, offset);
  }

  #onAppended(appendId: number): void {
    for (let next = this.#inFlight.takeUpTo(appendId); next; next = this.#inFlight.takeUpTo(appendId)) {
      this.#noteSnapshot(next);
      notify(next, ErrorCode.NONE);
    }
  }

  #onAppendFailed(appendId: number, errorCode: number): void {
    const append = this.#inFlight.take(appendId);
    if (append === undefined) return;
    this.#incomplete.add(append.name);
    notify(append, errorCode);
  }

  /**
   * Runs the periodic work: append timeouts, snapshots and pruning. If it is time to prune the log, returns the offset
   * below which records may be deleted. Otherwise returns null.
   */
  #onTick(): number | null {
    const { monotonicMs } = this.#now;
    this.#inFlight.giveUp(monotonicMs);
    if (monotonicMs >= this.#snapshotsDueMs) {
      this.#snapshotsDueMs = monotonicMs + this.#config.coldSnapshotIntervalMs;
      // Deletes the share states of topics that no longer exist. This catches topics that were deleted while no broker
      // had this shard loaded.
      this.#deleteStates((topicId) => !this.#sources.topics().byId.has(topicId));
      this.#snapshotColdStates();
    }
    if (monotonicMs < this.#pruneDueMs) return null;
    this.#pruneDueMs = monotonicMs + this.#config.pruneIntervalMs;
    let neededFrom = this.#sources.endOffset();
    for (const offset of this.#snapshotOffsets.values()) neededFrom = Math.min(neededFrom, offset);
    for (const { offset } of this.#inFlight) neededFrom = Math.min(neededFrom, offset);
    return neededFrom;
  }

  #snapshotColdStates(): void {
    const { wallMs } = this.#now;
    const coldBeforeMs = Math.min(this.#changedMs, wallMs - this.#config.coldSnapshotIntervalMs);
    for (const { key, batches, updates: _, ...state } of [...this.#states.values()]) {
      if (state.writeTimestamp > coldBeforeMs) continue;
      const snapshotEpoch = state.snapshotEpoch + 1;
      const stateBatches = withFittingReasons(batches.toArray());
      const value = { ...state, snapshotEpoch, writeTimestamp: wallMs, stateBatches };
      this.#append({ type: "snapshot", key, value });
    }
  }

  #deleteStates(isDeleted: (topicId: Uuid) => boolean): void {
    if (this.#phase !== "serving") return;
    for (const { key } of [...this.#states.values()]) {
      if (isDeleted(key.topicId)) this.#append({ type: "snapshot", key, value: null });
    }
  }

  #onUnload(): void {
    this.#phase = "unloaded";
    for (const append of this.#inFlight) notify(append, ErrorCode.NOT_COORDINATOR);
    this.#inFlight.clear();
    this.#snapshotsDueMs = this.#pruneDueMs = Infinity;
  }
}

/**
 * Describes a state in full, or as a summary without its batches. A write stores the start offset from before its own
 * changes, so a summary also skips the finished records at that offset.
 */
function describe(state: State, withBatches: boolean): StateResponse {
  const { stateEpoch, leaderEpoch, deliveryCompleteCount: complete, checkpoint } = state;
  const batches = state.batches.toArray();
  let { startOffset } = state;
  for (const { firstOffset, lastOffset, deliveryState } of withBatches ? [] : batches) {
    if (firstOffset !== startOffset || !isFinal(deliveryState)) break;
    startOffset = lastOffset + 1;
  }
  return {
    ...stateError(ErrorCode.NONE),
    stateEpoch,
    leaderEpoch,
    startOffset,
    deliveryCompleteCount: complete < 0
      ? complete
      : Math.max(0, complete - (startOffset - state.startOffset)),
    checkpoint,
    stateBatches: withBatches ? batches : [],
  };
}

// Truncates a stored share state when its partition has lost records, as after a power cut or an unclean election. New
// records reuse the lost offsets, and would count as finished.
//
// The share coordinator calls {@link cutToLog} when a partition leader reads the state and describes its log. The state
// stores the leader epochs from the previous such read, which are compared with the current ones. An offset and its
// epoch identify a record (KIP-101). A state from Kafka knows only the epoch of its last leader.

/** How many of its log's latest leader epochs a state keeps. */
const KEPT_EPOCHS = 10;

interface KnownState extends StateWrite {
  readonly leaderEpoch: number;
  readonly epochs: readonly EpochStart[];
}

/** Returns the state without the offsets that the log has lost, and the first of them; null if there are none. */
export function cutToLog(
  state: KnownState,
  log: LeaderLog,
): { readonly offset: number; readonly state: StateWrite } | null {
  const { startOffset, stateBatches, checkpoint } = state;
  const offset = firstLostOffset(state, log);
  const endOffset = Math.max(
    startOffset,
    (stateBatches.at(-1)?.lastOffset ?? -1) + 1,
    checkpoint?.endOffset ?? -1,
  );
  if (endOffset <= offset) return null;
  const kept = stateBatches.filter(({ firstOffset }) => firstOffset < offset)
    .map((batch) => ({ ...batch, lastOffset: Math.min(batch.lastOffset, offset - 1) }));
  const finished = kept.filter(({ deliveryState }) => isFinal(deliveryState));
  return {
    offset,
    state: {
      startOffset: Math.min(startOffset, offset),
      stateBatches: kept,
      checkpoint: checkpoint && { ...checkpoint, endOffset: Math.min(checkpoint.endOffset, offset) },
      deliveryCompleteCount: sum(finished.map(({ firstOffset, lastOffset }) => lastOffset - firstOffset + 1)),
    },
  };
}

/**
 * The first offset at which the log may hold a different record than the one that the state refers to; Infinity if
 * there is none.
 */
function firstLostOffset(
  { leaderEpoch, epochs, stateBatches, checkpoint }: KnownState,
  log: LeaderLog,
): number {
  // A start offset that an operator has set has the leader epoch 0, whichever epoch its records have.
  const wasRead = leaderEpoch > 0 || stateBatches.length > 0 || checkpoint !== null;
  const latestEpoch = epochs.at(-1)?.epoch ?? -1;
  if (!wasRead && latestEpoch < 0) return log.endOffset;
  const later = log.epochs.find(({ epoch }) => epoch > Math.max(leaderEpoch, latestEpoch));
  return Math.min(
    wasRead ? Infinity : log.endOffset,
    later?.startOffset ?? Infinity,
    // The epochs are out of date if a broker that does not keep them has changed the state since.
    latestEpoch < leaderEpoch ? Infinity : divergence(epochs, log.epochs),
  );
}

/**
 * The first offset that has different epochs in two logs. After two unclean elections in a row, it can lie before the
 * new leader's epoch.
 */
function divergence(one: readonly EpochStart[], other: readonly EpochStart[]): number {
  const differsAt = (offset: number) => {
    const [ours, theirs] = [one, other].map((log) =>
      log.findLast(({ startOffset }) => startOffset <= offset)
    );
    return ours !== undefined && theirs !== undefined && ours.epoch !== theirs.epoch;
  };
  return Math.min(...[...one, ...other].map(({ startOffset }) => startOffset).filter(differsAt));
}
