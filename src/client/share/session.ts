/**
 * The share session of one member at one broker (KIP-932). It acquires records, renews their locks and acknowledges
 * them. It sends one request at a time. It has its own connection, because the broker releases the records when the
 * connection closes. The worker calls `exchange` whenever something is due; the session has no timers.
 *
 * With Kafka, a leader change or a failed request loses the locks. Sluice hands locks to the next leader, so the
 * partition is then "unconfirmed" (unconfirmed_partitions.ts): its jobs keep running, and its acknowledgements are held
 * back until a leader confirms the locks. If none does in time, the locks are lost and their jobs are aborted.
 *
 * A "place" is a topic partition, and `locks.settled` is the queue of unsent acknowledgements.
 */

import { messageOf } from "../../common/core/errors.ts";
import { NetworkError } from "../../common/platform/network/network.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { ErrorCode, errorInfo } from "../../common/protocol/error_codes.ts";
import { shareFetch } from "../../common/protocol/messages/78_share_fetch.ts";
import { shareAcknowledge } from "../../common/protocol/messages/79_share_acknowledge.ts";
import type { Decoded } from "../../common/protocol/schema.ts";
import type { Cluster } from "../cluster.ts";
import { ClientConnection } from "../connection/connection.ts";
import { BrokerError, isConnectionError, isRetriable, mustSucceed } from "../errors.ts";
import { keyOf } from "../group/topic_partitions.ts";
import { Confirmations, hasListener, reportResult } from "./confirmations.ts";
import {
  type Acknowledgement,
  acquiredIn,
  type Delivery,
  keyOfPlace,
  type SharePlace,
  shareTopics,
} from "./deliveries.ts";
import { type UnconfirmedPartition, UnconfirmedPartitions } from "./unconfirmed_partitions.ts";
import { type Lock, Locks } from "./locks.ts";
import { TransferSize } from "../connection/transfer_size.ts";

interface SessionOptions {
  readonly brokerId: number;
  readonly groupId: string;
  readonly memberId: string;
  readonly rank: number;
  /** Called when the metadata should be refreshed, because a broker or a partition leader may have changed. */
  onStale(): void;
  /** Called after a request that has left locks unconfirmed. */
  onUnconfirmed(): void;
  /** Whether the group has assigned a partition to this member. The state of another one may not exist yet. */
  isAssigned(place: SharePlace): boolean;
}

export interface FetchLimits {
  readonly maxRecords: number;
  readonly maxWaitMs: number;
}

const OPEN_EPOCH = 0;
const CLOSE_EPOCH = -1;
/** The minimum ShareFetch version: the first with a strict record limit (KIP-1206) and lock renewal (KIP-1222). */
const LEAST_VERSION = 2;
const RECORD_LIMIT_MODE = 1;
const MAX_BYTES = 16_777_216;
const CLOSE_TIMEOUT_MS = 2_000;
/** A warning is logged at this many consecutive failures. An ordinary broker restart causes fewer. */
const SILENT_FAILURES = 10;
const SESSION_ENDED = "the session with its broker ended";
const ARRIVED_LATE =
  "it expired before the record had arrived; on a slow link, raise share.record.lock.duration.ms";
const NEW_LEADER = "the partition's leader changed";
/** The errors with which a broker says that it has dropped the locks of a partition. */
const WHY_DROPPED: ReadonlyMap<number, string> = new Map([
  [ErrorCode.NOT_LEADER_OR_FOLLOWER, NEW_LEADER],
  [ErrorCode.FENCED_LEADER_EPOCH, NEW_LEADER],
  [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, NEW_LEADER],
  [ErrorCode.UNKNOWN_TOPIC_ID, NEW_LEADER],
  // Locks expire in the client first. So the broker must have reset its state, as in a new leader epoch.
  [ErrorCode.INVALID_RECORD_STATE, "the broker no longer knows it"],
]);
/** Matches the error for disabled renewals, in Sluice and Kafka. Its code is the same as for an unknown lock. */
const NO_RENEWALS = /not enabled/;

type FetchedPartition = Decoded<typeof shareFetch.response>["responses"][number]["partitions"][number];

export class ShareSession {
  /** The partitions to fetch from, by {@link keyOfPlace}. */
  wanted: ReadonlyMap<string, SharePlace> = new Map();
  /** Whether the last fetch returned no records, or the session was reset. */
  isDry = false;
  /**
   * `fetchedMs` is the time at which the last fetch ended. `acquiredMs` is the last time at which a fetch returned
   * records. Both use the monotonic clock.
   */
  fetchedMs = -Infinity;
  acquiredMs = -Infinity;
  /** The back-off of fetches after an error. */
  readonly retries: Retries;
  readonly locks: Locks;
  /** The place of the session's topic in the worker's order of priority. */
  readonly rank: number;
  /** When a fetch has last shown that no record is ready, on the monotonic clock. */
  emptyMs = -Infinity;
  readonly #cluster: Cluster;
  readonly #options: SessionOptions;
  readonly #unconfirmed: UnconfirmedPartitions;
  readonly #confirmations = new Confirmations();
  /** Locks expire while their records are in transit, and renewals wait behind the response. */
  readonly #size = new TransferSize({ firstBytes: 524_288, minBytes: 262_144, targetMs: 2_000 });
  /** The acknowledgements of the request in flight. */
  #sent: readonly Acknowledgement[] = [];
  /** Whether the broker hands locks to the next leader. Sluice does, and Kafka does not. */
  #handsLocksOver = false;
  /** The partitions that the broker currently has in this share session. */
  #sessionPartitions: ReadonlyMap<string, SharePlace> = new Map();
  #connection: ClientConnection | null = null;
  #epoch = OPEN_EPOCH;
  /** The requests that have failed since the last successful fetch. */
  #failures = 0;

  constructor(cluster: Cluster, options: SessionOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.retries = new Retries(cluster.options);
    this.locks = new Locks(cluster.options);
    this.rank = options.rank;
    this.#unconfirmed = new UnconfirmedPartitions(cluster.options.clock);
  }

  get hasLocks(): boolean {
    return this.locks.size > 0;
  }

  get hasAcknowledgements(): boolean {
    return this.locks.settled.length > 0;
  }

  /** The time at which the next lock must be renewed, on the monotonic clock. */
  get renewalMs(): number {
    return this.locks.next.renewalMs;
  }

  /** When the broker is to be asked about unconfirmed locks, on the monotonic clock; Infinity without any. */
  get reclaimMs(): number {
    return this.#unconfirmed.size === 0
      ? Infinity
      : Math.max(this.#unconfirmed.retryMs, this.retries.notBeforeMs);
  }

  /** When the broker is to be asked whether it has stored earlier acknowledgements; Infinity if nobody waits for that. */
  get confirmMs(): number {
    return this.#confirmations.dueMs;
  }

  /** The partitions whose locks may be with another broker. Empty while a request is in flight. */
  get unconfirmedPlaces(): SharePlace[] {
    return this.locks.isAsking && this.#connection !== null
      ? []
      : this.#unconfirmed.all.map(({ place }) => place);
  }

  /** Gives the locks and acknowledgements of an unconfirmed partition to the session with its new leader. */
  handOver(place: SharePlace, heir: ShareSession): void {
    this.#supersede(place, heir.locks.of(place).map(({ delivery }) => delivery));
    const { sent, unsent } = this.#unconfirmed.of(place)!;
    this.#unconfirmed.end(place);
    const partition = heir.#unconfirmed.mark(place, 0);
    partition.sent.push(...sent);
    partition.unsent.push(...unsent);
    for (const lock of this.locks.of(place)) {
      lock.renewalMs = Infinity;
      heir.locks.adopt(lock);
    }
    // Assumes that the new leader supports lock handover, until its first fetch response shows whether it does.
    heir.#handsLocksOver ||= heir.#epoch === OPEN_EPOCH || heir.fetchedMs === -Infinity;
  }

  /**
   * Sends the renewals and acknowledgements that are due. If `limits` is not null, then also acquires records. If a
   * request fails temporarily, resets the session and returns no records. Throws `BrokerError` for a permanent error.
   */
  async exchange(limits: FetchLimits | null): Promise<Lock[]> {
    const { locks, locks: { settled } } = this;
    const hadRecords = this.hasLocks || this.hasAcknowledgements || this.#unconfirmed.size > 0;
    locks.isAsking = true;
    try {
      const nowMs = this.#nowMs();
      if (this.reclaimMs <= nowMs) await this.#reclaim();
      if (this.renewalMs <= nowMs) await this.#renew(locks.all.filter((one) => one.renewalMs < Infinity));
      this.#unconfirmed.holdBack(settled);
      // Acknowledgements are normally sent in the fetch request. They need a separate request if one of them is for a
      // revoked partition, because the fetch would add that partition to the session again. A separate
      // request also brings overdue confirmations.
      const fitsFetch = limits !== null && this.confirmMs > nowMs &&
        settled.every(({ place }) => this.wanted.has(place.key));
      if (!fitsFetch) await this.#acknowledge(settled.splice(0));
      return limits === null ? [] : await this.#fetch(limits, fitsFetch ? settled.splice(0) : []);
    } catch (error) {
      const isFatal = !isConnectionError(error) && !isRetriable(error);
      const { brokerId: broker } = this.#options;
      const message = hadRecords
        ? "lost the share session; its records may be delivered again"
        : "cannot fetch from a broker, retrying";
      if (isFatal) this.#handsLocksOver = false;
      // Unconfirmed locks get their warning if they turn out to be lost.
      if (hadRecords ? !this.#handsLocksOver : !isFatal && ++this.#failures === SILENT_FAILURES) {
        this.#cluster.options.logger.warn(message, { broker, reason: messageOf(error) });
      }
      this.#reset();
      if (isFatal) throw error;
      this.#options.onStale();
      return [];
    } finally {
      locks.isAsking = false;
      if (this.#unconfirmed.size > 0) this.#options.onUnconfirmed();
    }
  }

  /** Ends the session; the broker releases the records that are still locked. Never rejects. */
  async close(): Promise<void> {
    if (this.#epoch !== OPEN_EPOCH) {
      const { groupId, memberId } = this.#options;
      const request = { groupId, memberId, shareSessionEpoch: CLOSE_EPOCH, topics: [] };
      // Errors are ignored. Closing the connection also ends the session, although a little later.
      await this.#connection?.send(shareAcknowledge, request, { timeoutMs: CLOSE_TIMEOUT_MS }).catch(
        () => {},
      );
    }
    this.#handsLocksOver = false;
    this.#reset();
  }

  async #fetch(
    { maxRecords, maxWaitMs }: FetchLimits,
    sent: readonly Acknowledgement[],
  ): Promise<Lock[]> {
    const before = this.#sessionPartitions;
    const wanted = this.wanted;
    const onlyIn = (one: typeof wanted, other: typeof wanted) =>
      one === other ? [] : [...one].filter(([key]) => !other.has(key)).map(([, place]) => place);
    this.#sent = sent;
    const connection = this.#connection ??= await this.#connect();
    const askedMs = this.#nowMs();
    const epoch = this.#nextEpoch();
    const { receivedBytes } = connection;
    const response = await connection.send(
      shareFetch,
      {
        groupId: this.#options.groupId,
        memberId: this.#options.memberId,
        shareSessionEpoch: epoch,
        maxWaitMs,
        minBytes: 1,
        maxBytes: Math.min(MAX_BYTES, this.#size.bytes),
        maxRecords,
        batchSize: maxRecords,
        shareAcquireMode: RECORD_LIMIT_MODE,
        isSluiceWorker: true,
        followsLocks: true,
        wantsStoredEpoch: sent.some(hasListener),
        topics: shareTopics(onlyIn(wanted, before), sent),
        forgottenTopicsData: before === wanted
          ? []
          : shareTopics(onlyIn(before, wanted)).map(({ topicId, partitions }) => ({
            topicId,
            partitions: partitions.map(({ partitionIndex }) => partitionIndex),
          })),
      },
      { timeoutMs: maxWaitMs + this.#cluster.options.requestTimeoutMs },
    );
    mustSucceed(`cannot fetch for share group "${this.#options.groupId}"`, response);
    this.#sessionPartitions = wanted;
    this.#failures = 0;
    this.fetchedMs = this.#nowMs();
    this.#size.onResponse(connection.receivedBytes - receivedBytes, this.fetchedMs - askedMs);
    this.locks.takesBackUnused = response.knowsSluiceWorkers;
    this.#handsLocksOver = response.handsLocksOver;
    const isComplete = !response.knowsSluiceWorkers ||
      response.responses.every(({ partitions }) => partitions.every(({ records }) => !records?.length));
    this.#confirmations.onResponse(response.responses, { sent, epoch, isComplete, nowMs: this.fetchedMs });
    const grant = { askedMs, lockMs: response.acquisitionLockTimeoutMs };
    const acquired: Lock[] = [];
    let isRefused = false;
    for (const { topicId, partitions } of response.responses) {
      for (const result of partitions) {
        const key = keyOfPlace(topicId, result.partitionIndex);
        const place = wanted.get(key) ?? before.get(key);
        if (place === undefined) continue;
        isRefused = !this.#checkFetched(place, result) || isRefused;
        const { deliveries, gaps } = acquiredIn(place, result);
        if (this.#unconfirmed.size > 0) this.#supersede(place, deliveries);
        for (const gap of gaps) this.locks.settled.push(gap);
        for (const one of deliveries) acquired.push(this.locks.add(place, one, grant));
      }
    }
    if (this.fetchedMs >= askedMs + grant.lockMs) this.locks.lose(acquired, ARRIVED_LATE);
    this.#sent = [];
    if (maxRecords === 0) return acquired;
    this.isDry = acquired.length === 0 && !this.hasAcknowledgements;
    if (!this.isDry) this.acquiredMs = this.fetchedMs;
    else if (!isRefused) this.emptyMs = this.fetchedMs;
    if (isRefused) this.#options.onStale();
    if (isRefused && this.isDry) this.retries.postpone();
    else this.retries.reset();
    return acquired;
  }

  /**
   * Handles the errors of one partition in a fetch response. Returns true if the fetch had none. Throws for a permanent
   * error, but only if the partition is assigned to this member.
   */
  #checkFetched(place: SharePlace, response: FetchedPartition): boolean {
    const { errorCode, errorMessage, deletedRecords } = response;
    this.#checkAcknowledged(place, response.acknowledgeErrorCode, response.acknowledgeErrorMessage);
    if (deletedRecords > 0) {
      this.#cluster.options.logger.warn("jobs were deleted before they were finished", {
        reason: `compaction, retention or a trim has removed up to ${deletedRecords} unfinished records of ${
          keyOf(place)
        }`,
      });
    }
    if (errorCode === ErrorCode.NONE) return true;
    const refusal = new BrokerError(`cannot fetch ${keyOf(place)}`, errorCode, errorMessage);
    if (!refusal.retriable && this.#options.isAssigned(place)) throw refusal;
    this.#onLockError(place, errorCode);
    return false;
  }

  /** Acts on an error that may mean that the broker lacks the locks of a partition. */
  #onLockError(place: SharePlace, errorCode: number): void {
    const why = WHY_DROPPED.get(errorCode);
    if (this.#handsLocksOver && errorInfo(errorCode).retriable) {
      this.#markUnconfirmed(place, why ?? "the broker refused to renew it");
      this.#options.onStale();
    } else if (why !== undefined) this.#lose(place, why);
  }

  /** Marks the locks of a partition as unconfirmed, or gives them up if they have been so for too long. */
  #markUnconfirmed(place: SharePlace, why: string): void {
    const partition = this.#unconfirmed.mark(place);
    const locks = this.locks.of(place);
    for (const lock of locks) lock.renewalMs = Infinity;
    this.#unconfirmed.holdBack(this.locks.settled);
    const isEmpty = locks.length + partition.sent.length + partition.unsent.length === 0;
    if (isEmpty || this.#unconfirmed.isHopeless(partition)) this.#lose(place, why);
  }

  #lose(place: SharePlace, why: string): void {
    this.locks.lose(this.locks.of(place), why);
    this.#unconfirmed.holdBack(this.locks.settled);
    if (this.#unconfirmed.giveUp(place)) this.#warnOfAcknowledgements(`${keyOf(place)}: ${why}`);
  }

  /** Forgets the earlier deliveries of records that the leader has delivered again. */
  #supersede(place: SharePlace, deliveries: readonly Delivery[]): void {
    const offsets = new Set(deliveries.map(({ offset }) => offset));
    this.#unconfirmed.holdBack(this.locks.settled);
    this.#unconfirmed.supersede(place, offsets);
    const earlier = this.locks.of(place).filter(({ delivery }) => offsets.has(delivery.offset));
    this.locks.lose(earlier, "the broker has delivered the record again");
  }

  /** Asks the broker whether it has the locks that are unconfirmed. */
  async #reclaim(): Promise<void> {
    if (this.#epoch === OPEN_EPOCH) await this.#fetch({ maxRecords: 0, maxWaitMs: 0 }, []);
    const asked = this.#unconfirmed.all;
    for (const partition of asked) partition.retryMs = Infinity;
    const isUnrefuted = (partition: UnconfirmedPartition) =>
      partition.retryMs === Infinity && this.#unconfirmed.of(partition.place) === partition;
    await this.#acknowledge(asked.flatMap(({ sent }) => sent.splice(0)));
    await this.#renew(asked.filter(isUnrefuted).flatMap(({ place }) => this.locks.of(place)));
    for (const { place, unsent } of asked.filter(isUnrefuted)) {
      this.#unconfirmed.end(place);
      for (const one of unsent) this.locks.settled.push(one);
    }
  }

  async #acknowledge(acknowledgements: readonly Acknowledgement[]): Promise<void> {
    if (acknowledgements.length === 0 && this.confirmMs === Infinity) return;
    const { results } = await this.#send(this.#sent = acknowledgements);
    for (const { place, errorCode, errorMessage } of results) {
      this.#checkAcknowledged(place, errorCode, errorMessage);
    }
    this.#sent = [];
  }

  /**
   * Renews the locks in a separate request. Within one request, all acknowledgements for a partition fail together. So
   * a failed renewal would also make the other acknowledgements fail.
   */
  async #renew(held: readonly Lock[]): Promise<void> {
    if (held.length === 0) return;
    const askedMs = this.#nowMs();
    const { results, lockMs } = await this.#send(
      held.map(({ place, delivery: { offset } }) => ({
        place,
        firstOffset: offset,
        lastOffset: offset,
        type: "renew",
      })),
    );
    const renewed = new Set<string>();
    for (const { place, errorCode, errorMessage } of results) {
      if (errorCode === ErrorCode.NONE) renewed.add(place.key);
      else {
        const { message: reason, retriable } = new BrokerError(keyOf(place), errorCode, errorMessage);
        if (!retriable || !this.#handsLocksOver) {
          this.#cluster.options.logger.warn("failed to renew the locks on records", { reason });
        }
        if (!NO_RENEWALS.test(reason)) this.#onLockError(place, errorCode);
      }
    }
    for (const lock of held) {
      if (renewed.has(lock.place.key)) this.locks.extend(lock, { askedMs, lockMs });
      else lock.renewalMs = Infinity;
    }
  }

  async #send(acknowledgements: readonly Acknowledgement[]) {
    const epoch = this.#nextEpoch();
    const isRenewAck = acknowledgements[0]?.type === "renew";
    const response = await this.#connection!.send(shareAcknowledge, {
      groupId: this.#options.groupId,
      memberId: this.#options.memberId,
      shareSessionEpoch: epoch,
      isRenewAck,
      topics: shareTopics([], acknowledgements),
    });
    mustSucceed(`cannot acknowledge for share group "${this.#options.groupId}"`, response);
    if (!isRenewAck) {
      const exchange = { sent: acknowledgements, epoch, isComplete: true, nowMs: this.#nowMs() };
      this.#confirmations.onResponse(response.responses, exchange);
    }
    const places = new Map(acknowledgements.map(({ place }) => [place.key, place]));
    const results = response.responses.flatMap(({ topicId, partitions }) =>
      partitions.flatMap((result) => {
        // The response may also confirm the acknowledgements of the last fetch.
        const key = keyOfPlace(topicId, result.partitionIndex);
        const place = places.get(key) ?? this.#sessionPartitions.get(key);
        return place === undefined ? [] : [{ ...result, place }];
      })
    );
    return { results, lockMs: response.acquisitionLockTimeoutMs };
  }

  #checkAcknowledged(place: SharePlace, errorCode: number, errorMessage: string | null): void {
    if (errorCode === ErrorCode.NONE) return;
    const { message, retriable } = new BrokerError(keyOf(place), errorCode, errorMessage);
    const refused = this.#sent.filter((one) => one.place.key === place.key);
    const again = this.#handsLocksOver && retriable ? refused : [];
    if (again.length === 0) reportResult(refused, false);
    // With another error, earlier acknowledgements may have failed, whose result this response brings too.
    if (again.length === 0 || !WHY_DROPPED.has(errorCode)) {
      // A broker that has just started or lost the partition calls it unknown, which would mislead.
      this.#warnOfAcknowledgements(
        errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
          ? `${keyOf(place)}: the broker no longer has their locks, as after a change of leader`
          : message,
      );
    }
    for (const one of again) this.#unconfirmed.mark(place).sent.push(one);
    // The broker may have taken repeated acknowledgements before. The renewal that follows tells about the locks.
    if (retriable || this.#unconfirmed.of(place) === undefined) this.#onLockError(place, errorCode);
  }

  #warnOfAcknowledgements(reason: string): void {
    this.#cluster.options.logger.warn("failed to acknowledge records, which may be delivered again", {
      reason,
    });
  }

  /** Returns the session epoch of the next request. After its maximum, the epoch wraps to 1. */
  #nextEpoch(): number {
    const epoch = this.#epoch;
    this.#epoch = epoch % 0x7fffffff + 1;
    return epoch;
  }

  async #connect(): Promise<ClientConnection> {
    const { brokerId, groupId } = this.#options;
    const address = this.#cluster.brokers.get(brokerId);
    if (address === undefined) {
      throw new NetworkError("unresolved", `broker ${brokerId} is not in the cluster's metadata`);
    }
    const connection = await ClientConnection.open(address, this.#cluster.connectionOptions);
    if ((connection.versionsOf(shareFetch)?.max ?? 0) >= LEAST_VERSION) return connection;
    connection.close();
    const reason =
      `broker ${brokerId} is too old for this share consumer, which requires Sluice, or Kafka 4.2 or later`;
    throw new BrokerError(`cannot fetch for share group "${groupId}"`, ErrorCode.UNSUPPORTED_VERSION, reason);
  }

  /** Drops the connection, so that the next fetch opens a new session. */
  #reset(): void {
    this.#connection?.close();
    this.#connection = null;
    this.#epoch = OPEN_EPOCH;
    this.#sessionPartitions = new Map();
    this.#confirmations.endAll(false);
    if (this.#handsLocksOver) {
      for (const one of this.#sent) this.#unconfirmed.mark(one.place).sent.push(one);
      const all = [...this.locks.all, ...this.locks.settled, ...this.#unconfirmed.all];
      for (const place of new Map(all.map(({ place }) => [place.key, place])).values()) {
        this.#markUnconfirmed(place, SESSION_ENDED);
      }
    } else {
      this.locks.lose(this.locks.all, SESSION_ENDED);
      reportResult([...this.#sent, ...this.locks.settled.splice(0)], false);
      for (const { place } of this.#unconfirmed.all) this.#unconfirmed.giveUp(place);
    }
    this.#sent = [];
    this.isDry = true;
    this.retries.postpone();
  }

  #nowMs(): number {
    return this.#cluster.options.clock.monotonicMs();
  }
}
