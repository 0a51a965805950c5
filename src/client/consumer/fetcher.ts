/**
 * Reads a set of partitions from all their leaders at once. It keeps one long poll at each broker, and puts the results
 * into a bounded queue. It knows nothing about groups: its caller adds and removes partitions.
 */

import { Deque } from "../../core/collections/deque.ts";
import { asError, DecodeError, messageOf } from "../../core/errors.ts";
import { ZERO_UUID } from "../../core/bytes/uuid.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { fetch } from "../../protocol/messages/01_fetch.ts";
import { Retries } from "../../platform/time/retries.ts";
import type { Cluster } from "../cluster.ts";
import {
  BrokerError,
  isConnectionError,
  isRetriable,
  mustSucceed,
  topicDeleted,
  UnreachableError,
} from "../errors.ts";
import { Gate } from "../gate.ts";
import { keyOf } from "../group/topic_partitions.ts";
import type { TopicPartition } from "../leaders.ts";
import { MissingTopics } from "../missing_topics.ts";
import { EARLIEST, findOffsets } from "../offsets.ts";
import { answerFor, type FetchPlace, fetchRequestOf, type PartitionAnswer } from "./fetch_request.ts";
import { FetchedRecords } from "./fetched.ts";
import { defaultFetcherOptions, type FetcherOptions } from "./options.ts";

/** The fetch state of one partition. */
interface Reading extends FetchPlace {
  topicId: string;
  offset: number;
  leaderEpoch: number;
  leaderId: number;
  /**
   * The epoch of the last fetched batch, as sent in Fetch requests. A new leader uses it to detect that its log
   * diverges from the fetched records. Cleared after that leader has responded.
   */
  lastFetchedEpoch: number;
  /** The epoch of the last fetched batch. */
  fetchedEpoch: number;
  readonly retries: Retries;
}

/** Fetched records. They become invalid if their partition is removed or its read position is changed. */
interface Fetched {
  readonly reading: Reading;
  readonly records: FetchedRecords;
}

/** A queue entry that reports an offset reset. It is delivered after the records that were queued before it. */
interface Reset {
  readonly reading: Reading;
  readonly from: number;
  readonly to: number;
}

export class Fetcher {
  readonly #cluster: Cluster;
  readonly #options: FetcherOptions;
  readonly #readings = new Map<string, Reading>();
  /** The brokers with a running fetch. */
  readonly #asking = new Set<number>();
  readonly #queue = new Deque<Fetched | Reset>();
  readonly #news = new Gate();
  readonly #room = new Gate();
  #bufferedBytes = 0;
  #failure: Error | null = null;
  #closed = false;
  #lookingUp = false;
  #failingSinceMs: number | null = null;
  readonly #missing = new MissingTopics();

  constructor(cluster: Cluster, options: Partial<FetcherOptions> = {}) {
    this.#cluster = cluster;
    this.#options = { ...defaultFetcherOptions, ...options };
  }

  /**
   * Starts reading a partition at `offset`. `fetchedEpoch` is the leader epoch of the preceding record; if it is given,
   * the leader checks that its log has not diverged.
   */
  add({ topic, partition }: TopicPartition, offset: number, fetchedEpoch = -1): void {
    const known = this.#cluster.known(topic);
    const place = known?.partitions[partition];
    this.#readings.set(keyOf({ topic, partition }), {
      topic,
      topicId: known?.topicId ?? ZERO_UUID,
      partition,
      offset,
      leaderEpoch: place?.leaderEpoch ?? -1,
      leaderId: place?.leaderId ?? -1,
      lastFetchedEpoch: fetchedEpoch,
      fetchedEpoch,
      retries: this.#newRetries(),
    });
    this.#askAll();
  }

  /** Stops reading a partition, and drops its fetched records. */
  remove(place: TopicPartition): void {
    this.#readings.delete(keyOf(place));
  }

  /**
   * Waits for the next records of any partition. Null once the fetcher is closed. Rejects when a partition cannot be
   * read: `BrokerError`, `UnreachableError`, or `DecodeError` for damaged batches.
   */
  async next(): Promise<FetchedRecords | null> {
    while (true) {
      if (this.#closed) return null;
      const first = this.#queue.takeFirst();
      if (first === undefined) {
        if (this.#failure !== null) throw this.#failure;
        await this.#news.wait();
        continue;
      }
      const { reading } = first;
      const isRead = this.#readings.get(keyOf(reading)) === reading;
      if ("records" in first) {
        this.#bufferedBytes -= first.records.sizeBytes;
        this.#room.open();
        if (isRead) return first.records;
      } else if (isRead) this.#options.onReset?.(reading, first.from, first.to);
    }
  }

  close(): void {
    this.#closed = true;
    this.#queue.clear();
    this.#news.open();
    this.#room.open();
  }

  get #ended(): boolean {
    return this.#closed || this.#failure !== null;
  }

  #newRetries(): Retries {
    return new Retries(this.#cluster.options, { backoffMs: this.#options.retryBackoffMs });
  }

  #fail(error: unknown): void {
    this.#failure ??= asError(error);
    this.#news.open();
    this.#room.open();
  }

  /** Starts a fetch for each leader that has no fetch running. */
  #askAll(): void {
    if (this.#ended) return;
    let needsLeaders = false;
    for (const { leaderId } of this.#readings.values()) {
      if (leaderId < 0) needsLeaders = true;
      else if (!this.#asking.has(leaderId)) {
        this.#asking.add(leaderId);
        this.#askBroker(leaderId).catch((error) => this.#fail(error));
      }
    }
    if (needsLeaders) this.#findLeaders();
  }

  /** Fetches from one broker in a loop, as long as that broker leads any partition of this fetcher. */
  async #askBroker(brokerId: number): Promise<void> {
    const { timers } = this.#cluster.options;
    try {
      while (!this.#ended) {
        if (this.#bufferedBytes >= this.#options.maxBufferedBytes) {
          await this.#room.wait();
          continue;
        }
        const nowMs = this.#nowMs();
        const led = [...this.#readings.values()].filter((one) => one.leaderId === brokerId);
        if (led.length === 0) return;
        const due = led.filter(({ retries }) => retries.notBeforeMs <= nowMs);
        if (due.length > 0) await this.#fetchFrom(brokerId, due);
        else await timers.sleep(Math.min(...led.map(({ retries }) => retries.notBeforeMs)) - nowMs);
      }
    } finally {
      this.#asking.delete(brokerId);
    }
    this.#askAll();
  }

  #nowMs(): number {
    return this.#cluster.options.clock.monotonicMs();
  }

  async #fetchFrom(brokerId: number, places: readonly Reading[]): Promise<void> {
    const { request, maxVersion } = fetchRequestOf(places, this.#options);
    const asked = places.map((reading) => ({ reading, offset: reading.offset }));
    let response;
    try {
      response = await this.#cluster.send(brokerId, fetch, request, {
        version: maxVersion,
        timeoutMs: this.#options.maxWaitMs + this.#cluster.options.requestTimeoutMs,
      });
      this.#failingSinceMs = null;
    } catch (error) {
      if (this.#ended) return;
      if (!isConnectionError(error)) throw error;
      return this.#onLostBroker(brokerId, error);
    }
    mustSucceed("cannot fetch", response);
    const stale: Reading[] = [];
    for (const { reading, offset } of asked) {
      const answer = answerFor(reading, response);
      const isStillRead = this.#readings.get(keyOf(reading)) === reading && reading.offset === offset;
      if (answer === undefined || !isStillRead) continue;
      if (answer.errorCode === ErrorCode.NONE) this.#take(reading, answer);
      else if (answer.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) await this.#reset(reading);
      else this.#onRefusal(reading, answer, stale);
    }
    if (stale.length > 0) this.#findLeaders();
  }

  #take(reading: Reading, answer: PartitionAnswer): void {
    reading.retries.reset();
    const { epoch, endOffset } = answer.divergingEpoch ?? { epoch: -1, endOffset: -1 };
    // The new leader lacks some records of the former leader. Reading continues at the offset where the two logs
    // diverge.
    if (endOffset >= 0 && endOffset < reading.offset) this.#continueAt(reading, endOffset);
    reading.lastFetchedEpoch = epoch;
    if (answer.records === null || answer.records.length === 0) return;
    const isCommitted = this.#options.isolation === "read_committed";
    const records = new FetchedRecords(reading, {
      records: answer.records,
      fromOffset: reading.offset,
      highWatermark: answer.highWatermark,
      endOffset: isCommitted ? answer.lastStableOffset : answer.highWatermark,
      abortedTransactions: isCommitted ? answer.abortedTransactions ?? [] : null,
    });
    if (records.isEmpty) {
      throw new DecodeError(`cannot read ${keyOf(reading)}: the response has no complete batch`);
    }
    reading.offset = records.nextOffset;
    reading.fetchedEpoch = records.leaderEpoch;
    // Moves this partition to the end of the fetch order, so that other partitions do not starve. When a response is
    // full, the broker omits the partitions that are listed last.
    this.#readings.delete(keyOf(reading));
    this.#readings.set(keyOf(reading), reading);
    this.#queue.pushLast({ reading, records });
    this.#bufferedBytes += records.sizeBytes;
    this.#news.open();
  }

  #onRefusal(reading: Reading, { errorCode }: PartitionAnswer, stale: Reading[]): void {
    const refusal = new BrokerError(`cannot fetch ${keyOf(reading)}`, errorCode);
    if (!refusal.retriable) throw refusal;
    this.#cluster.options.logger.debug("a fetch request was rejected", { reason: refusal.message });
    reading.retries.postpone();
    reading.leaderId = -1;
    stale.push(reading);
  }

  /**
   * Resets a partition to its log start offset. Called when the offset was out of range or the topic was recreated.
   * Returns false if looking up the log start offset must be retried, for example because a broker does not know the
   * new topic yet.
   */
  async #reset(reading: Reading): Promise<boolean> {
    const { isolation } = this.#options;
    try {
      const [start] = await findOffsets(this.#cluster, [reading], { timestamp: EARLIEST, isolation });
      this.#continueAt(reading, start!);
      return true;
    } catch (error) {
      if (!isRetriable(error)) throw error;
      reading.retries.postpone();
      return false;
    }
  }

  /**
   * Moves a partition's fetch position to `to`. `onReset` is called later, after {@link next} has returned the records
   * that were already fetched.
   */
  #continueAt(reading: Reading, to: number): void {
    this.#queue.pushLast({ reading, from: reading.offset, to });
    this.#news.open();
    reading.offset = to;
    reading.lastFetchedEpoch = reading.fetchedEpoch = -1;
  }

  #onLostBroker(brokerId: number, error: unknown): void {
    const reason = messageOf(error);
    this.#failingSinceMs ??= this.#nowMs();
    if (this.#nowMs() - this.#failingSinceMs > this.#options.outageTimeoutMs) {
      throw new UnreachableError(reason);
    }
    this.#cluster.options.logger.warn("lost the connection to a broker", { broker: brokerId, reason });
    for (const reading of this.#readings.values()) {
      if (reading.leaderId !== brokerId) continue;
      reading.retries.postpone();
      reading.leaderId = -1;
    }
    this.#findLeaders();
  }

  /** Looks up the leaders of partitions without a known leader, until every partition has a leader. */
  #findLeaders(): void {
    if (this.#lookingUp) return;
    this.#lookingUp = true;
    const lookedUp = this.#lookUpLeaders().finally(() => {
      this.#lookingUp = false;
      this.#askAll();
    });
    lookedUp.catch((error) => this.#fail(error));
  }

  async #lookUpLeaders(): Promise<void> {
    const retries = this.#newRetries();
    while (!this.#ended) {
      const lost = [...this.#readings.values()].filter((one) => one.leaderId < 0);
      if (lost.length === 0) return;
      await this.#refresh(new Set(lost.map((one) => one.topic)));
      for (const reading of lost) {
        const topic = this.#cluster.known(reading.topic);
        const found = topic?.partitions[reading.partition];
        if (topic === undefined || found === undefined) continue;
        const isAnother = reading.topicId !== ZERO_UUID && reading.topicId !== topic.topicId;
        // The topic was deleted and created again, so reading restarts at its beginning.
        if (isAnother && !await this.#reset(reading)) continue;
        reading.topicId = topic.topicId;
        // Clears the outage timer: although the partition has no leader, a broker has responded, so the cluster is
        // reachable.
        if (found.leaderId < 0) this.#failingSinceMs = null;
        reading.leaderId = found.leaderId;
        reading.leaderEpoch = found.leaderEpoch;
        reading.lastFetchedEpoch = reading.fetchedEpoch;
      }
      if (lost.every((one) => one.leaderId >= 0)) return;
      this.#askAll();
      await retries.next();
    }
  }

  async #refresh(topics: ReadonlySet<string>): Promise<void> {
    this.#cluster.askAnother();
    try {
      for (const topic of this.#missing.update(await this.#cluster.refresh([...topics]))) {
        if (this.#options.mayVanish?.(topic) !== true) throw topicDeleted(topic);
      }
    } catch (error) {
      if (!(error instanceof UnreachableError)) throw error;
      this.#failingSinceMs ??= this.#nowMs();
      if (this.#nowMs() - this.#failingSinceMs > this.#options.outageTimeoutMs) throw error;
    }
  }
}
