/**
 * The share session of one member at one broker (KIP-932). It acquires records, renews their locks and acknowledges
 * them. It sends one request at a time. It has its own connection, because the broker releases the records when the
 * connection closes.
 */

import { messageOf } from "../../core/errors.ts";
import { NetworkError } from "../../platform/network/network.ts";
import { Retries } from "../../platform/time/retries.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { shareFetch } from "../../protocol/messages/78_share_fetch.ts";
import { shareAcknowledge } from "../../protocol/messages/79_share_acknowledge.ts";
import type { Decoded } from "../../protocol/schema.ts";
import type { Cluster } from "../cluster.ts";
import { ClientConnection } from "../connection/connection.ts";
import { BrokerError, isConnectionError, isRetriable, mustSucceed } from "../errors.ts";
import { keyOf } from "../group/topic_partitions.ts";
import {
  type Acknowledgement,
  acquiredIn,
  keyOfPlace,
  type Outcome,
  type SharePlace,
  shareTopics,
} from "./deliveries.ts";
import { type Lock, Locks } from "./locks.ts";

interface SessionOptions {
  readonly brokerId: number;
  readonly groupId: string;
  readonly memberId: string;
  /** Called when the metadata should be refreshed, because a broker or a partition leader may have changed. */
  onStale(): void;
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
const NEW_LEADER = "the partition's leader changed";
/** The errors with which a broker says that it has dropped the locks of a partition. */
const WHY_DROPPED: ReadonlyMap<number, string> = new Map([
  [ErrorCode.NOT_LEADER_OR_FOLLOWER, NEW_LEADER],
  [ErrorCode.FENCED_LEADER_EPOCH, NEW_LEADER],
  [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, NEW_LEADER],
  [ErrorCode.UNKNOWN_TOPIC_ID, NEW_LEADER],
  // A lock expires here before it does there. So the broker has begun anew, as in a new leader epoch.
  [ErrorCode.INVALID_RECORD_STATE, "the broker no longer knows it"],
]);
/** Only the message tells this refusal from that of an unknown lock. Kafka's is the same. */
const NO_RENEWALS = /not enabled/;

type FetchedPartition = Decoded<typeof shareFetch.response>["responses"][number]["partitions"][number];

export class ShareSession {
  /** The partitions to fetch from, by {@link keyOfPlace}. */
  wanted: ReadonlyMap<string, SharePlace> = new Map();
  /** Whether the last fetch returned no records. */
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
  /** Whether the broker takes a record back without counting its delivery. Sluice does, and Kafka does not. */
  takesBackUnused = false;
  readonly #cluster: Cluster;
  readonly #options: SessionOptions;
  #acknowledgements: Acknowledgement[] = [];
  /** The partitions that the broker currently has in this share session. */
  #named: ReadonlyMap<string, SharePlace> = new Map();
  #connection: ClientConnection | null = null;
  #epoch = OPEN_EPOCH;
  /** Whether the last request failed. It ensures that an outage is logged only once. */
  #isFailing = false;

  constructor(cluster: Cluster, options: SessionOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.retries = new Retries(cluster.options);
    this.locks = new Locks(cluster.options);
  }

  get hasLocks(): boolean {
    return this.locks.size > 0;
  }

  get hasAcknowledgements(): boolean {
    return this.#acknowledgements.length > 0;
  }

  /** The time at which the next lock must be renewed, on the monotonic clock. */
  get renewalMs(): number {
    return this.locks.next.renewalMs;
  }

  /** Queues the outcome of a record for the next request. */
  settle(lock: Lock, outcome: Outcome | { readonly type: "unused"; readonly retryAfterMs?: number }): void {
    const { place, delivery: { offset } } = lock;
    // The broker would reject the acknowledgement of a lost lock, and with it all others for the partition.
    if (this.locks.end(lock)) {
      this.#acknowledgements.push({ place, firstOffset: offset, lastOffset: offset, ...outcome });
    }
  }

  /**
   * Sends the renewals and acknowledgements that are due. If `limits` is not null, then also acquires records.
   * Temporary errors are logged. Throws `BrokerError` for a permanent error.
   */
  async exchange(limits: FetchLimits | null): Promise<Lock[]> {
    const hadRecords = this.hasLocks || this.hasAcknowledgements;
    this.locks.isAsking = true;
    try {
      if (this.renewalMs <= this.#nowMs()) await this.#renew();
      // Acknowledgements are normally sent in the fetch request. They need a separate request if one of them is for a
      // revoked partition, because the fetch would add that partition to the session again.
      const fitsFetch = limits !== null &&
        this.#acknowledgements.every(({ place }) => this.wanted.has(place.key));
      if (this.hasAcknowledgements && !fitsFetch) await this.#acknowledge();
      return limits === null ? [] : await this.#fetch(limits, fitsFetch ? this.#takeAcknowledgements() : []);
    } catch (error) {
      const message = hadRecords
        ? "lost the share session; its records may be delivered again"
        : "cannot fetch from a broker, retrying";
      this.#reset();
      const isFatal = !isConnectionError(error) && !isRetriable(error);
      const { brokerId: broker, onStale } = this.#options;
      if (isFatal ? hadRecords : !this.#isFailing) {
        this.#cluster.options.logger.warn(message, { broker, reason: messageOf(error) });
      }
      if (isFatal) throw error;
      this.#isFailing = true;
      onStale();
      return [];
    } finally {
      this.locks.isAsking = false;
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
    this.#reset();
  }

  async #fetch(
    { maxRecords, maxWaitMs }: FetchLimits,
    sent: readonly Acknowledgement[],
  ): Promise<Lock[]> {
    const [before, wanted] = [this.#named, this.wanted];
    const onlyIn = (one: typeof wanted, other: typeof wanted) =>
      one === other ? [] : [...one].filter(([key]) => !other.has(key)).map(([, place]) => place);
    const connection = this.#connection ??= await this.#connect();
    const askedMs = this.#nowMs();
    const response = await connection.send(shareFetch, {
      groupId: this.#options.groupId,
      memberId: this.#options.memberId,
      shareSessionEpoch: this.#nextEpoch(),
      maxWaitMs,
      minBytes: 1,
      maxBytes: MAX_BYTES,
      maxRecords,
      batchSize: maxRecords,
      shareAcquireMode: RECORD_LIMIT_MODE,
      isSluiceWorker: true,
      topics: shareTopics(onlyIn(wanted, before), sent),
      forgottenTopicsData: before === wanted
        ? []
        : shareTopics(onlyIn(before, wanted)).map(({ topicId, partitions }) => ({
          topicId,
          partitions: partitions.map(({ partitionIndex }) => partitionIndex),
        })),
    }, { timeoutMs: maxWaitMs + this.#cluster.options.requestTimeoutMs });
    mustSucceed(`cannot fetch for share group "${this.#options.groupId}"`, response);
    this.#named = wanted;
    this.#isFailing = false;
    this.fetchedMs = this.#nowMs();
    this.takesBackUnused = response.knowsSluiceWorkers;
    const grant = { askedMs, lockMs: response.acquisitionLockTimeoutMs };
    const acquired: Lock[] = [];
    let isRefused = false;
    for (const { topicId, partitions } of response.responses) {
      for (const answer of partitions) {
        const key = keyOfPlace(topicId, answer.partitionIndex);
        const place = wanted.get(key) ?? before.get(key);
        if (place === undefined) continue;
        isRefused = !this.#checkFetched(place, answer) || isRefused;
        const { deliveries, gaps } = acquiredIn(place, answer);
        for (const gap of gaps) this.#acknowledgements.push(gap);
        for (const one of deliveries) acquired.push(this.locks.add(place, one, grant));
      }
    }
    this.isDry = acquired.length === 0 && !this.hasAcknowledgements;
    if (!this.isDry) this.acquiredMs = this.fetchedMs;
    if (isRefused) this.#options.onStale();
    if (isRefused && this.isDry) this.retries.postpone();
    else this.retries.reset();
    return acquired;
  }

  /** Reports the troubles of one partition of a fetch. Returns false after an error that will pass. */
  #checkFetched(place: SharePlace, answer: FetchedPartition): boolean {
    const { errorCode, errorMessage, deletedRecords } = answer;
    this.#checkAcknowledged(place, answer.acknowledgeErrorCode, answer.acknowledgeErrorMessage);
    if (deletedRecords > 0) {
      this.#cluster.options.logger.warn("jobs were deleted before they had run to their end", {
        reason: `compaction, retention or a trim has removed up to ${deletedRecords} unfinished records of ${
          keyOf(place)
        }`,
      });
    }
    if (errorCode === ErrorCode.NONE) return true;
    const refusal = new BrokerError(`cannot fetch ${keyOf(place)}`, errorCode, errorMessage);
    if (!refusal.retriable && this.#options.isAssigned(place)) throw refusal;
    this.#checkLocks(place, errorCode);
    return false;
  }

  /** Loses the locks of a partition if an error says that the broker has dropped them. */
  #checkLocks(place: SharePlace, errorCode: number): void {
    const why = WHY_DROPPED.get(errorCode);
    if (why === undefined) return;
    this.locks.lose(this.locks.all.filter((lock) => lock.place.key === place.key), why);
  }

  async #acknowledge(): Promise<void> {
    const { results } = await this.#send(this.#takeAcknowledgements());
    for (const { place, errorCode, errorMessage } of results) {
      this.#checkAcknowledged(place, errorCode, errorMessage);
    }
  }

  /**
   * Renews the locks in a separate request. Within one request, all acknowledgements for a partition fail together. So
   * a failed renewal would also make the other acknowledgements fail.
   */
  async #renew(): Promise<void> {
    const held = this.locks.all.filter(({ renewalMs }) => renewalMs < Infinity);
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
        const { message: reason } = new BrokerError(keyOf(place), errorCode, errorMessage);
        this.#cluster.options.logger.warn("failed to renew the locks on records", { reason });
        if (!NO_RENEWALS.test(reason)) this.#checkLocks(place, errorCode);
      }
    }
    for (const lock of held) {
      if (renewed.has(lock.place.key)) this.locks.extend(lock, { askedMs, lockMs });
      else lock.renewalMs = Infinity;
    }
  }

  async #send(acknowledgements: readonly Acknowledgement[]) {
    const response = await this.#connection!.send(shareAcknowledge, {
      groupId: this.#options.groupId,
      memberId: this.#options.memberId,
      shareSessionEpoch: this.#nextEpoch(),
      isRenewAck: acknowledgements[0]?.type === "renew",
      topics: shareTopics([], acknowledgements),
    });
    mustSucceed(`cannot acknowledge for share group "${this.#options.groupId}"`, response);
    const places = new Map(acknowledgements.map(({ place }) => [place.key, place]));
    const results = response.responses.flatMap(({ topicId, partitions }) =>
      partitions.flatMap((answer) => {
        // The response may also confirm the acknowledgements of the last fetch.
        const key = keyOfPlace(topicId, answer.partitionIndex);
        const place = places.get(key) ?? this.#named.get(key);
        return place === undefined ? [] : [{ ...answer, place }];
      })
    );
    return { results, lockMs: response.acquisitionLockTimeoutMs };
  }

  #checkAcknowledged(place: SharePlace, errorCode: number, errorMessage: string | null): void {
    if (errorCode === ErrorCode.NONE) return;
    // A broker that has just started or lost the partition calls it unknown, which would mislead.
    const reason = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      ? `${keyOf(place)}: the broker no longer has their locks, as after a change of leader`
      : new BrokerError(keyOf(place), errorCode, errorMessage).message;
    this.#cluster.options.logger.warn("failed to acknowledge records, which may be delivered again", {
      reason,
    });
    this.#checkLocks(place, errorCode);
  }

  #takeAcknowledgements(): Acknowledgement[] {
    return this.#acknowledgements.splice(0);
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
    const connection = await ClientConnection.open(address, this.#cluster.options);
    if ((connection.versionsOf(shareFetch)?.max ?? 0) >= LEAST_VERSION) return connection;
    connection.close();
    const reason =
      `broker ${brokerId} is too old for this share consumer, which requires Sluice, or Kafka 4.2 or later`;
    throw new BrokerError(`cannot fetch for share group "${groupId}"`, ErrorCode.UNSUPPORTED_VERSION, reason);
  }

  /** Drops the connection and all state of the session, so that the next fetch opens a new session. */
  #reset(): void {
    this.#connection?.close();
    this.#connection = null;
    this.#epoch = OPEN_EPOCH;
    this.#named = new Map();
    this.locks.lose(this.locks.all, "the session with its broker ended");
    this.#acknowledgements = [];
    this.isDry = true;
    this.retries.postpone();
  }

  #nowMs(): number {
    return this.#cluster.options.clock.monotonicMs();
  }
}
