/**
 * A consumer's incremental fetch session (KIP-227) with one broker. Requests and responses list only the partitions
 * that have changed, so idle partitions cost nothing. If the broker gives no session, each request lists all of them.
 */

import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { FINAL_EPOCH, SessionSequence } from "../../common/protocol/fetch_session.ts";
import { fetch } from "../../common/protocol/messages/01_fetch.ts";
import type { Decoded } from "../../common/protocol/schema.ts";
import type { Cluster } from "../cluster.ts";
import type { ClientConnection } from "../connection/connection.ts";
import { messageOf } from "../../common/core/errors.ts";
import { keyOf } from "../group/topic_partitions.ts";
import { type BuiltFetch, fetchRequestOf, type PartitionResponse } from "./fetch_request.ts";
import { type FetchOutcome, outcomeOf } from "./fetch_response.ts";
import type { FetcherOptions } from "./options.ts";
import type { Reading } from "./reading.ts";
import { TransferSize } from "../connection/transfer_size.ts";

/** After these errors, a new session is all that is needed. */
const SESSION_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.FETCH_SESSION_ID_NOT_FOUND,
  ErrorCode.INVALID_FETCH_SESSION_EPOCH,
  ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR,
]);

/** A partition as the broker knows it. */
interface SentPartition {
  readonly reading: Reading;
  readonly topicId: string;
  readonly offset: number;
}

interface SessionResponse {
  readonly throttleTimeMs: number;
  /** The outcomes of the partitions that the request or the response has listed. */
  readonly results:
    readonly (SentPartition & { readonly outcome: FetchOutcome | { readonly kind: "unchanged" } })[];
}

export class LeaderSession {
  readonly brokerId: number;
  /** The partitions that are new, have changed, or wait for a back-off or for buffer space. */
  readonly pending = new Set<Reading>();
  /** Whether a fetch loop is running. */
  isFetching = false;
  /** When the last request was sent, on the monotonic clock. */
  askedMs = -Infinity;
  /** The broker reads no request until its throttle time is over (KIP-219); 0 if the last response had none. */
  throttledUntilMs = 0;
  readonly #cluster: Cluster;
  readonly #size = new TransferSize({ firstBytes: 1_048_576, minBytes: 262_144, targetMs: 3_000 });
  #lastTransferMs = 0;
  readonly #sequence = new SessionSequence();
  /**
   * The partitions that the next request reads without listing them, by {@link keyOf}. Those that have last returned
   * records come last, because a full response omits the partitions that are listed last.
   */
  readonly #sent = new Map<string, SentPartition>();
  readonly #sentById = new Map<string, SentPartition>();
  /** The partitions that the next request removes from the session, unless it lists them again. */
  readonly #forgotten = new Map<string, SentPartition>();
  #partitionMaxBytes = 0;
  #maxVersion = 0;
  #connection: ClientConnection | null = null;

  constructor(cluster: Cluster, brokerId: number) {
    this.#cluster = cluster;
    this.brokerId = brokerId;
  }

  /** The number of partitions that are being fetched. After {@link collectPending}, these are the idle ones. */
  get size(): number {
    return this.#sent.size;
  }

  /** When the broker last sent a byte, on the monotonic clock. */
  get receivedMs(): number {
    return this.#connection?.receivedMs ?? -Infinity;
  }

  /** The time that the last response took, or that the current one has taken so far if that is longer. */
  get transferMs(): number {
    return Math.max(this.#lastTransferMs, this.receivedMs - this.askedMs);
  }

  readings(): Reading[] {
    return Array.from(this.#sent.values(), ({ reading }) => reading);
  }

  /** Stops fetching the pending partitions, and returns those that are still wanted. Call it between two requests. */
  collectPending(isWanted: (reading: Reading) => boolean): Reading[] {
    for (const reading of this.pending) {
      if (!isWanted(reading)) this.pending.delete(reading);
      this.#forget(reading);
    }
    return [...this.pending];
  }

  remove(reading: Reading): void {
    this.pending.delete(reading);
    this.#forget(reading);
  }

  #forget(reading: Reading): void {
    const key = keyOf(reading);
    const sent = this.#sent.get(key);
    if (sent?.reading !== reading) return;
    reading.askedMs = this.askedMs;
    this.#sent.delete(key);
    this.#sentById.delete(idKeyOf(sent.topicId, reading.partition));
    this.#forgotten.set(key, sent);
  }

  /** Fetches the idle partitions and `due`, which are no longer pending afterwards. Throws as `Cluster.send` does. */
  async fetch(due: readonly Reading[], options: FetcherOptions): Promise<SessionResponse> {
    const { clock, requestTimeoutMs } = this.#cluster.options;
    const added = due.map((reading) => this.#add(reading));
    const isIncremental = this.#sequence.id !== 0;
    const listsAll = !isIncremental || options.partitionMaxBytes !== this.#partitionMaxBytes;
    const listed = listsAll ? [...this.#sent.values()] : added;
    const { request, maxVersion } = this.#requestFor(listed, {
      ...options,
      maxBytes: Math.min(options.maxBytes, this.#size.bytes),
    });
    this.askedMs = clock.monotonicMs();
    try {
      this.#connection = await this.#cluster.connectionTo(this.brokerId);
      const timeoutMs = options.maxWaitMs + requestTimeoutMs;
      const { receivedBytes } = this.#connection;
      const response = await this.#connection.send(fetch, request, { version: maxVersion, timeoutMs });
      this.#lastTransferMs = this.receivedMs - this.askedMs;
      this.#size.onResponse(this.#connection.receivedBytes - receivedBytes, this.#lastTransferMs);
      const { errorCode, sessionId, throttleTimeMs } = response;
      if (errorCode === ErrorCode.NONE) this.#sequence.onResponse(sessionId);
      else this.#sequence.restart();
      this.throttledUntilMs = throttleTimeMs > 0 ? clock.monotonicMs() + throttleTimeMs : 0;
      return { throttleTimeMs, results: this.#resultsOf(response, { listed, isIncremental }) };
    } catch (error) {
      // The broker may or may not have seen the request.
      this.#sequence.restart();
      throw error;
    }
  }

  /** Frees the session's slot on the broker. If the request is lost, the broker evicts the session later. */
  close(): void {
    const sessionId = this.#sequence.id;
    if (sessionId === 0) return;
    this.#sequence.restart();
    const nothing = { maxWaitMs: 0, minBytes: 0, topics: [], forgottenTopicsData: [] };
    this.#connection!.send(fetch, { ...nothing, sessionId, sessionEpoch: FINAL_EPOCH }).catch((error) =>
      this.#cluster.options.logger.debug("failed to close a fetch session", { reason: messageOf(error) })
    );
  }

  #add(reading: Reading): SentPartition {
    const { topicId, offset } = reading;
    const sent = { reading, topicId, offset };
    const key = keyOf(reading);
    // A session cannot change the id of a topic, or go from ids to names.
    const isRecreated = (this.#forgotten.get(key)?.topicId ?? topicId) !== topicId;
    const lacksId = topicId === ZERO_UUID && this.#maxVersion === fetch.request.versions.max;
    if (isRecreated || lacksId) this.#sequence.restart();
    this.pending.delete(reading);
    this.#forgotten.delete(key);
    this.#sent.set(key, sent);
    if (topicId !== ZERO_UUID) this.#sentById.set(idKeyOf(topicId, reading.partition), sent);
    return sent;
  }

  #requestFor(listed: readonly SentPartition[], options: FetcherOptions): BuiltFetch {
    const { request, maxVersion } = fetchRequestOf(listed.map(({ reading }) => reading), options);
    const isFull = this.#sequence.id === 0;
    const forgotten = Map.groupBy(
      isFull ? [] : this.#forgotten.values(),
      ({ reading, topicId }) => `${topicId}/${reading.topic}`,
    );
    const forgottenTopicsData = Array.from(forgotten.values(), (ofTopic) => ({
      topic: ofTopic[0]!.reading.topic,
      topicId: ofTopic[0]!.topicId,
      partitions: ofTopic.map(({ reading }) => reading.partition),
    }));
    this.#forgotten.clear();
    this.#partitionMaxBytes = options.partitionMaxBytes;
    if (isFull) this.#maxVersion = maxVersion;
    const { sessionId, sessionEpoch: epoch } = this.#sequence.next();
    // A single partition gains nothing from a session, and the broker has a limited number of them.
    const sessionEpoch = isFull && listed.length === 1 ? FINAL_EPOCH : epoch;
    return {
      request: { ...request, sessionId, sessionEpoch, forgottenTopicsData },
      maxVersion: this.#maxVersion,
    };
  }

  #resultsOf(
    response: Decoded<typeof fetch.response>,
    { listed, isIncremental }: { readonly listed: readonly SentPartition[]; readonly isIncremental: boolean },
  ): SessionResponse["results"] {
    if (isIncremental && SESSION_ERRORS.has(response.errorCode)) return [];
    const hasFailed = response.errorCode !== ErrorCode.NONE;
    const found = new Map<SentPartition, PartitionResponse | undefined>();
    for (const { topic, topicId, partitions } of response.responses) {
      for (const data of partitions) {
        const sent = topicId === ZERO_UUID
          ? this.#sent.get(keyOf({ topic, partition: data.partitionIndex }))
          : this.#sentById.get(idKeyOf(topicId, data.partitionIndex));
        if (sent !== undefined) found.set(sent, data);
      }
    }
    for (const sent of hasFailed ? this.#sent.values() : listed) {
      if (!found.has(sent)) found.set(sent, undefined);
    }
    const omitsUnchanged = isIncremental && !hasFailed && response.throttleTimeMs === 0;
    return Array.from(found, ([sent, data]) => {
      if (data !== undefined) sent.reading.lastStableOffset = data.lastStableOffset;
      const isUnchanged = data === undefined && omitsUnchanged;
      return { ...sent, outcome: isUnchanged ? { kind: "unchanged" } : outcomeOf(data, response) };
    });
  }
}

function idKeyOf(topicId: string, partition: number): string {
  return `${topicId}/${partition}`;
}
