/**
 * Reads a set of partitions from all their leaders at once. It keeps one long poll at each broker, and puts the results
 * into a bounded buffer. Each partition has its own retries, so trouble in one holds up no other. The fetcher knows
 * nothing about groups: its caller adds and removes partitions.
 *
 * A `Reading` is the state of one partition. A `LeaderSession` keeps the idle ones out of each request.
 * `ReadTroubles` decides which errors are fatal, and throws them. A fatal error stops all partitions; `poll` throws it
 * once the buffered records have been returned.
 */

import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { asError, DecodeError } from "../../common/core/errors.ts";
import { Gate } from "../../common/core/work/gate.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import type { Cluster } from "../cluster.ts";
import { isConnectionError, type PartitionError, UnreachableError } from "../errors.ts";
import { keyOf } from "../group/topic_partitions.ts";
import type { TopicPartition } from "../leaders.ts";
import { SILENT_MS, warnOfThrottle } from "../warnings.ts";
import type { PartitionResponse } from "./fetch_request.ts";
import { recordsIn } from "./fetch_response.ts";
import { FetchedRecords } from "./fetched.ts";
import { LeaderSession } from "./leader_session.ts";
import { defaultFetcherOptions, type FetcherOptions } from "./options.ts";
import { askPosition, type Position } from "./positions.ts";
import { ReadTroubles } from "./read_troubles.ts";
import { Reading, type Reset, UNKNOWN_OFFSET } from "./reading.ts";

/**
 * While a slow caller keeps the buffer full, partitions without records in it still get a small fetch at this interval,
 * in milliseconds, until the buffer has twice its size.
 */
const STARVED_MS = 1_000;
const STARVED_BYTES = 32_768;
/** Each attempt to read a corrupt batch transfers a whole response, so attempts are rare. */
const CORRUPT_BACKOFF_MS = 5_000;
/** How often the followers that serve partitions are checked to be in sync, and how long a failed one is avoided. */
const FOLLOWER_CHECK_MS = 30_000;

export class Fetcher {
  readonly #cluster: Cluster;
  readonly #options: FetcherOptions;
  readonly #readings = new Map<string, Reading>();
  readonly #paused = new Set<string>();
  /** By broker id. Each change of a partition must be reported with `#onChanged`. */
  readonly #sessions = new Map<number, LeaderSession>();
  readonly #buffer: FetchBuffer;
  readonly #troubles: ReadTroubles;
  /** Wakes a caller that waits in {@link next}. */
  readonly #resultSignal = new Gate();
  /** Wakes the fetch loops that wait for buffer space or for the end of a back-off. */
  readonly #fetchSignal = new Gate();
  #failure: Error | null = null;
  #closed = false;
  #lookingUp = false;
  #followersCheckedMs = -Infinity;
  #followerFailedMs = -Infinity;

  constructor(cluster: Cluster, options: Partial<FetcherOptions> = {}) {
    this.#cluster = cluster;
    this.#options = { ...defaultFetcherOptions, ...options };
    this.#buffer = new FetchBuffer(this.#options.partitionMaxBytes);
    this.#troubles = new ReadTroubles(cluster.options, this.#options);
  }

  /**
   * Starts reading a partition at an offset or a position, and drops the records that were fetched from it before.
   * `fetchedEpoch` is the leader epoch of the preceding record; if it is given, the leader checks that its log has not
   * diverged.
   */
  add(place: TopicPartition, start: number | Position, fetchedEpoch = -1): void {
    const reading = new Reading(place, this.#newRetries());
    reading.fetchedEpoch = fetchedEpoch;
    this.#begin(reading, start);
  }

  /**
   * Like {@link add}, for an offset that the caller has chosen from the records so far. If the topic was created again
   * meanwhile, the new one is read from its start.
   */
  seek(place: TopicPartition, to: number | Position): void {
    const reading = new Reading(place, this.#newRetries());
    if (typeof to === "number") reading.topicId = reading.takenTopicId = this.topicIdOf(place);
    this.#begin(reading, to);
  }

  /** The id of the topic that the caller's offsets of a partition belong to; {@link ZERO_UUID} if it is unknown. */
  topicIdOf(place: TopicPartition): string {
    return this.#readings.get(keyOf(place))?.takenTopicId ?? this.#cluster.known(place.topic)?.topicId ??
      ZERO_UUID;
  }

  /** Whether the partition's leader has throttled the last fetch. */
  isThrottled(place: TopicPartition): boolean {
    const leaderId = this.#readings.get(keyOf(place))?.leaderId ?? -1;
    return (this.#sessions.get(leaderId)?.throttledUntilMs ?? 0) > 0;
  }

  /** Whether responses of the partition's leader are arriving, but slowly. */
  isLinkBusy(place: TopicPartition): boolean {
    const session = this.#sessions.get(this.#readings.get(keyOf(place))?.leaderId ?? -1);
    return session !== undefined && session.transferMs > 2 * this.#options.maxWaitMs &&
      this.#nowMs() - session.receivedMs < SILENT_MS;
  }

  #begin(reading: Reading, start: number | Position): void {
    if (typeof start === "number") reading.offset = start;
    else reading.wanted = start;
    reading.follow(this.#cluster.known(reading.topic));
    this.#forget(reading);
    this.#readings.set(keyOf(reading), reading);
    this.#ensureFetching(reading);
  }

  /** Stops reading a partition, and drops its fetched records. */
  remove(place: TopicPartition): void {
    this.#forget(place);
    this.#paused.delete(keyOf(place));
  }

  #forget(place: TopicPartition): void {
    const reading = this.#readings.get(keyOf(place));
    if (reading === undefined) return;
    this.#buffer.remove(reading);
    this.#sessions.get(reading.leaderId)?.remove(reading);
    this.#readings.delete(keyOf(place));
  }

  /** Returns no records of a partition until {@link resume}. Those that were already fetched are fetched again. */
  pause(place: TopicPartition): void {
    this.#paused.add(keyOf(place));
    const reading = this.#readings.get(keyOf(place));
    if (reading === undefined) return;
    this.#buffer.pause(reading);
    this.#onChanged(reading);
  }

  resume(place: TopicPartition): void {
    const reading = this.#readings.get(keyOf(place));
    if (!this.#paused.delete(keyOf(place)) || reading === undefined) return;
    this.#buffer.resume(reading);
    this.#ensureFetching(reading);
    this.#notifyCaller();
  }

  /** Takes back the records from `offset` on, which the caller has just got. Other partitions have their turn first. */
  putBack(records: FetchedRecords, offset: number): void {
    const reading = this.#readings.get(keyOf(records))!;
    records.skipTo(offset);
    this.#buffer.putBack(reading, records);
    this.#onChanged(reading);
    if (this.#paused.has(keyOf(records))) this.#buffer.pause(reading);
  }

  /**
   * Returns the next records of any partition, or null if none have arrived. Throws when reading cannot continue:
   * `BrokerError`, `UnreachableError`, or `DecodeError` for corrupt batches.
   */
  poll(): FetchedRecords | null {
    if (this.#closed) return null;
    for (let taken = this.#buffer.take(); taken !== null; taken = this.#buffer.take()) {
      const { reading, result } = taken;
      if (result instanceof FetchedRecords) {
        // A caller that still has records sends few fetches, so the failures of one broker are no outage.
        this.#troubles.onResponse();
        this.#fetchSignal.open();
        return result;
      }
      const isNewTopic = reading.takenTopicId !== result.topicId;
      reading.takenTopicId = result.topicId;
      this.#options.onReset?.(reading, result.from, result.to, isNewTopic);
    }
    if (this.#failure !== null) throw this.#failure;
    return null;
  }

  /** Like {@link poll}, but waits for records. Null once the fetcher is closed. */
  async next(): Promise<FetchedRecords | null> {
    while (true) {
      const records = this.poll();
      if (records !== null || this.#closed) return records;
      await this.#resultSignal.wait();
    }
  }

  close(): void {
    this.#closed = true;
    for (const reading of this.#readings.values()) reading.results.clear();
    for (const session of this.#sessions.values()) session.close();
    this.#notifyCaller();
    this.#fetchSignal.open();
  }

  get #ended(): boolean {
    return this.#closed || this.#failure !== null;
  }

  #newRetries(): Retries {
    return new Retries(this.#cluster.options, { backoffMs: this.#options.retryBackoffMs });
  }

  #nowMs(): number {
    return this.#cluster.options.clock.monotonicMs();
  }

  #notifyCaller(): void {
    this.#resultSignal.open();
    this.#options.onNews?.();
  }

  #fail(error: unknown): void {
    this.#failure ??= asError(error);
    this.#notifyCaller();
    this.#fetchSignal.open();
  }

  /** Makes the fetch loop of a partition's leader look at the partition before its next request. */
  #onChanged(reading: Reading): void {
    this.#sessions.get(reading.leaderId)?.pending.add(reading);
  }

  /** Makes sure that the leader of a partition is looked up, or has a fetch loop. */
  #ensureFetching(reading: Reading): void {
    if (this.#ended) return;
    const { leaderId, isStale } = reading;
    this.#fetchSignal.open();
    if (isStale && !this.#lookingUp) this.#lookUpLeaders().catch((error) => this.#fail(error));
    if (leaderId < 0) return;
    const session = this.#sessions.get(leaderId) ?? new LeaderSession(this.#cluster, leaderId);
    this.#sessions.set(leaderId, session);
    session.pending.add(reading);
    if (!session.isFetching) this.#runFetchLoop(session).catch((error) => this.#fail(error));
  }

  /** Fetches from one broker in a loop, as long as that broker leads any partition that is read. */
  async #runFetchLoop(session: LeaderSession): Promise<void> {
    session.isFetching = true;
    try {
      // Lets the caller add its other partitions, which would otherwise wait for the end of the first long poll.
      await Promise.resolve();
      while (!this.#ended) {
        const pending = session.collectPending((one) => this.#isReadFrom(session, one));
        if (pending.length === 0 && session.size === 0) return;
        await this.#askOnce(session, pending);
      }
    } finally {
      session.isFetching = false;
      // The last response may have opened a session.
      if (this.#closed) session.close();
    }
  }

  #isReadFrom({ brokerId }: LeaderSession, reading: Reading): boolean {
    return reading.leaderId === brokerId && this.#isCurrent(reading) && this.#isWanted(reading);
  }

  /** Whether a partition needs requests. Its first position is looked up even while it is paused. */
  #isWanted(reading: Reading): boolean {
    return reading.offset === UNKNOWN_OFFSET || this.#paused.size === 0 || !this.#paused.has(keyOf(reading));
  }

  /** Sends the next request for the partitions of one leader, or waits until one of them may be due. */
  async #askOnce(session: LeaderSession, pending: readonly Reading[]): Promise<void> {
    const nowMs = this.#nowMs();
    if (nowMs - this.#followersCheckedMs > FOLLOWER_CHECK_MS) this.#checkFollowers(nowMs);
    if (nowMs < session.throttledUntilMs) {
      return await this.#wait(Math.min(session.throttledUntilMs - nowMs, STARVED_MS));
    }
    const pastBackoff = pending.filter(({ retries }) => retries.notBeforeMs <= nowMs);
    const position = pastBackoff.find(({ wanted }) => wanted !== null)?.wanted;
    if (position) {
      return await this.#locate(session.brokerId, pastBackoff.filter(({ wanted }) => wanted === position));
    }
    const due = pastBackoff.filter((one) => this.#hasRoom(one, nowMs));
    const full = due.length === pastBackoff.length
      ? []
      : pastBackoff.filter((one) => !this.#hasRoom(one, nowMs));
    const isDue = due.length > 0 ||
      (session.size > 0 && this.#hasRoom({ bufferedBytes: 0, askedMs: session.askedMs }, nowMs));
    // A long poll would delay the full partitions, which may have room again at any moment.
    if (isDue) await this.#fetch(session, due, full.length > 0 ? 0 : this.#options.maxWaitMs);
    if (isDue && (full.length === 0 || full.some((one) => this.#hasRoom(one, nowMs)))) return;
    if (this.#ended) return;
    const backoffsMs = Array.from(session.pending, ({ retries }) => retries.notBeforeMs - nowMs).filter((
      ms,
    ) => ms > 0);
    await this.#wait(backoffsMs.reduce((least, ms) => Math.min(least, ms), STARVED_MS / 2));
  }

  /** A follower that has lost its leader keeps responding, without new records. Only the metadata shows that. */
  #checkFollowers(nowMs: number): void {
    this.#followersCheckedMs = nowMs;
    for (const reading of this.#readings.values()) {
      if (!reading.isAtFollower) continue;
      reading.isStale = true;
      this.#ensureFetching(reading);
    }
  }

  #wait(pauseMs: number): Promise<void> {
    return this.#fetchSignal.waitAtMost(this.#cluster.options.timers, pauseMs);
  }

  #hasRoom({ bufferedBytes, askedMs }: Pick<Reading, "bufferedBytes" | "askedMs">, nowMs: number): boolean {
    const { maxBufferedBytes, partitionMaxBytes } = this.#options;
    const { sizeBytes } = this.#buffer;
    if (sizeBytes < maxBufferedBytes) return bufferedBytes < partitionMaxBytes;
    return sizeBytes < 2 * maxBufferedBytes && bufferedBytes === 0 && nowMs - askedMs >= STARVED_MS;
  }

  /** Runs a request about `readings`. Resolves with null if the broker does not respond. */
  async #request<R>(
    brokerId: number,
    readings: () => readonly Reading[],
    send: () => Promise<R>,
  ): Promise<R | null> {
    const { timers } = this.#cluster.options;
    const warnIfSilent = () => {
      if (this.#nowMs() - this.#sessions.get(brokerId)!.receivedMs < SILENT_MS) {
        timer = timers.after(SILENT_MS, warnIfSilent);
        return;
      }
      for (const reading of readings().filter((one) => !this.#ended && this.#isCurrent(one))) {
        this.#troubles.warn(reading, `${keyOf(reading)}: broker ${brokerId} has not responded`);
      }
    };
    let timer = timers.after(this.#options.maxWaitMs + SILENT_MS, warnIfSilent);
    try {
      const response = await send();
      this.#troubles.onResponse();
      return response;
    } catch (error) {
      if (this.#ended) return null;
      if (!isConnectionError(error)) throw error;
      this.#troubles.onNoResponse(error, readings());
      const lost = [...this.#readings.values()].filter(({ leaderId }) => leaderId === brokerId);
      for (const reading of lost) this.#loseLeader(reading);
      return null;
    } finally {
      timer.cancel();
    }
  }

  #isCurrent(reading: Reading): boolean {
    return this.#readings.get(keyOf(reading)) === reading;
  }

  /** Turns the position that `readings` want into their offsets. */
  async #locate(brokerId: number, readings: readonly Reading[]): Promise<void> {
    const position = readings[0]!.wanted!;
    const query = { position, isolation: this.#options.isolation };
    const responses = await this.#request(
      brokerId,
      () => readings,
      () => askPosition(this.#cluster, brokerId, readings, query),
    );
    responses?.forEach((response, index) => {
      const reading = readings[index]!;
      if (!this.#isCurrent(reading) || reading.wanted !== position || !this.#isWanted(reading)) return;
      if (response?.errorCode !== ErrorCode.NONE) return this.#onRefusal(reading, response);
      reading.wanted = null;
      this.#continueAt(reading, response.result);
    });
  }

  async #fetch(session: LeaderSession, due: readonly Reading[], maxWaitMs: number): Promise<void> {
    const { brokerId } = session;
    const limitBytes = this.#buffer.sizeBytes < this.#options.maxBufferedBytes ? Infinity : STARVED_BYTES;
    const partitionMaxBytes = Math.min(this.#options.partitionMaxBytes, limitBytes);
    // The leader would name the failed follower again, if only this client cannot reach it.
    const avoidsFollowers = this.#nowMs() - this.#followerFailedMs < FOLLOWER_CHECK_MS;
    const rackId = avoidsFollowers ? undefined : this.#cluster.options.rackId;
    const response = await this.#request(
      brokerId,
      () => session.readings(),
      () => session.fetch(due, { ...this.#options, maxWaitMs, partitionMaxBytes, rackId }),
    );
    if (response === null || this.#ended) return;
    warnOfThrottle(this.#troubles.warnings, { brokerId, throttleTimeMs: response.throttleTimeMs });
    for (const { reading, offset, outcome } of response.results) {
      const isAsAsked = reading.offset === offset && reading.wanted === null;
      if (!isAsAsked || !this.#isReadFrom(session, reading) || outcome.kind === "postponed") continue;
      if (outcome.kind === "unchanged") {
        if (offset >= reading.lastStableOffset) reading.onSuccess();
      } else if (outcome.kind === "data") this.#onPartitionData(reading, outcome.data);
      // A follower may have fewer records than the leader, so only the leader can make the offset jump.
      else if (reading.isAtFollower) this.#loseLeader(reading);
      else if (outcome.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) this.#onOutOfRange(reading);
      else this.#onRefusal(reading, outcome);
    }
  }

  #onPartitionData(reading: Reading, response: PartitionResponse): void {
    if (response.preferredReadReplica >= 0) {
      return this.#moveToFollower(reading, response.preferredReadReplica);
    }
    if (reading.isAtFollower && response.divergingEpoch.endOffset >= 0) return this.#loseLeader(reading);
    // Between two failed reads from tiered storage, a broker responds with neither records nor an error.
    const hasRecords = response.records !== null && response.records.length > 0;
    if (hasRecords || !recordsIn(reading, response, this.#options).isWithheld) reading.onSuccess();
    const { epoch, endOffset } = response.divergingEpoch ?? { epoch: -1, endOffset: -1 };
    // The new leader lacks some records of the former leader. Reading continues at the offset where the two logs
    // diverge.
    if (endOffset >= 0 && endOffset < reading.offset) this.#continueAt(reading, endOffset);
    if (hasRecords || reading.lastFetchedEpoch !== epoch) this.#onChanged(reading);
    reading.lastFetchedEpoch = epoch;
    if (!hasRecords) return;
    const records = this.#validRecords(reading, response);
    if (records === null) return;
    reading.offset = records.nextOffset;
    reading.fetchedEpoch = records.leaderEpoch;
    this.#buffer.add(reading, records);
    this.#notifyCaller();
  }

  #moveToFollower(reading: Reading, brokerId: number): void {
    this.#onChanged(reading);
    reading.leaderId = brokerId;
    reading.isAtFollower = true;
    this.#ensureFetching(reading);
  }

  /** Returns null if the first batch is corrupt, and `onCorrupt` has been called. */
  #validRecords(reading: Reading, response: PartitionResponse): FetchedRecords | null {
    const { isolation, onCorrupt } = this.#options;
    try {
      const records = recordsIn(reading, response, { isolation, endsAtCorruption: onCorrupt !== undefined });
      if (!records.isEmpty) return records;
      throw new DecodeError(`cannot read ${keyOf(reading)}: the response has no complete batch`);
    } catch (error) {
      if (onCorrupt === undefined || !(error instanceof DecodeError)) throw error;
      reading.retries.notBeforeMs = this.#nowMs() + CORRUPT_BACKOFF_MS;
      onCorrupt(reading, reading.offset, error);
      return null;
    }
  }

  #onOutOfRange(reading: Reading): void {
    reading.wanted = this.#options.resetTo;
    this.#onChanged(reading);
    // Backs off from the second time on, in case the new offset is out of range too.
    if (reading.failingSinceMs !== null) reading.retries.postpone();
    this.#troubles.onFailure(reading, `${keyOf(reading)}: the offset ${reading.offset} is out of range`);
  }

  #onRefusal(reading: Reading, response: PartitionError | undefined): void {
    this.#troubles.onRefusal(reading, response, this.#readings.values());
    this.#loseLeader(reading);
  }

  #loseLeader(reading: Reading): void {
    this.#onChanged(reading);
    if (reading.isAtFollower) this.#followerFailedMs = this.#nowMs();
    reading.loseLeader();
    this.#ensureFetching(reading);
  }

  /** Moves a partition's offset to `to`. A jump is reported after the records that were already fetched. */
  #continueAt(reading: Reading, to: number): void {
    const from = reading.offset;
    reading.offset = to;
    this.#onChanged(reading);
    reading.lastFetchedEpoch = reading.fetchedEpoch = -1;
    if (from === UNKNOWN_OFFSET) {
      reading.takenTopicId = reading.topicId;
      return this.#options.onLocated?.(reading, to);
    }
    this.#buffer.add(reading, { from, to, topicId: reading.topicId });
    this.#notifyCaller();
  }

  /** Looks up the leaders of the stale partitions, until every partition has a leader. */
  async #lookUpLeaders(): Promise<void> {
    this.#lookingUp = true;
    const stale = () => this.#ended ? [] : [...this.#readings.values()].filter((one) => one.isStale);
    try {
      // Lets the caller mark its other partitions, so that one lookup serves them all.
      await Promise.resolve();
      const retries = this.#newRetries();
      for (let lost = stale(); lost.length > 0; lost = stale()) {
        if (await this.#refresh(lost)) { for (const reading of lost) this.#follow(reading); }
        if (!this.#ended && lost.some((one) => one.isStale)) await retries.next();
      }
    } finally {
      this.#lookingUp = false;
    }
  }

  /** Refreshes the metadata of the partitions' topics. Returns false if no broker responds. */
  async #refresh(readings: readonly Reading[]): Promise<boolean> {
    this.#cluster.askAnother();
    try {
      this.#troubles.onMetadata(await this.#cluster.refresh([...new Set(readings.map((one) => one.topic))]));
      return true;
    } catch (error) {
      if (!(error instanceof UnreachableError)) throw error;
      this.#troubles.onNoResponse(error, readings.filter((one) => this.#isWanted(one)));
      return false;
    }
  }

  #follow(reading: Reading): void {
    if (!this.#isCurrent(reading)) return;
    const topic = this.#cluster.known(reading.topic);
    this.#onChanged(reading);
    reading.follow(topic);
    if (reading.leaderId >= 0) return this.#ensureFetching(reading);
    // Although the partition has no leader, a broker has responded, so the cluster is reachable.
    this.#troubles.onResponse();
    const why = topic?.partitions[reading.partition] === undefined ? "is not available" : "has no leader";
    this.#troubles.onFailure(reading, `${keyOf(reading)} ${why}`);
  }
}

/**
 * The results that a fetcher holds for its caller. Partitions take turns, so that a backlog in one starves no other.
 *
 * Each partition's results are stored in its `Reading`. A result is either records or an offset reset. This class keeps
 * the round-robin order and counts bytes; the fetcher enforces the size limit.
 */
class FetchBuffer {
  /** The size of all fetched records, in bytes. */
  sizeBytes = 0;
  /** The partitions that have results and are not paused. The one that has waited longest is first. */
  readonly #turns = new Set<Reading>();
  readonly #resultMaxBytes: number;

  constructor(resultMaxBytes: number) {
    this.#resultMaxBytes = resultMaxBytes;
  }

  /**
   * Adds a result. Records are merged into the partition's last buffered result, up to `resultMaxBytes`. A caller that
   * pays for each result, such as with a transaction, would otherwise get one small response at a time, and never catch
   * up.
   */
  add(reading: Reading, result: FetchedRecords | Reset): void {
    const last = reading.results.last();
    const isJoined = last instanceof FetchedRecords && result instanceof FetchedRecords &&
      last.sizeBytes + result.sizeBytes <= this.#resultMaxBytes && last.extend(result);
    if (!isJoined) reading.results.pushLast(result);
    this.#count(reading, result, 1);
    this.#turns.add(reading);
  }

  /** Returns records to the front of their partition, which then waits for its next turn. */
  putBack(reading: Reading, records: FetchedRecords): void {
    reading.results.pushFirst(records);
    this.#count(reading, records, 1);
    this.#turns.add(reading);
  }

  /** Removes the next result; null if there is none. */
  take(): { readonly reading: Reading; readonly result: FetchedRecords | Reset } | null {
    for (const reading of this.#turns) {
      const result = reading.results.takeFirst()!;
      this.#count(reading, result, -1);
      this.#turns.delete(reading);
      this.resume(reading);
      return { reading, result };
    }
    return null;
  }

  /**
   * Returns no results of a partition until {@link resume}, and discards its records back to the last reset. The fetch
   * offset is rewound, so they are fetched again.
   */
  pause(reading: Reading): void {
    this.sizeBytes -= reading.rewind();
    this.#turns.delete(reading);
  }

  resume(reading: Reading): void {
    if (reading.results.size > 0) this.#turns.add(reading);
  }

  remove(reading: Reading): void {
    this.sizeBytes -= reading.bufferedBytes;
    this.#turns.delete(reading);
  }

  #count(reading: Reading, result: FetchedRecords | Reset, sign: 1 | -1): void {
    if (!(result instanceof FetchedRecords)) return;
    reading.bufferedBytes += sign * result.sizeBytes;
    this.sizeBytes += sign * result.sizeBytes;
  }
}
