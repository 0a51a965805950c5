/**
 * The reading side of `GroupConsumer`: finds the start offset of each assigned partition, fetches its records, and
 * tracks its position. It commits nothing.
 *
 * Each partition is fetched as soon as its own offset is known. A partition without a leader, or with a pending
 * transactional offset commit, delays the others by at most 2 seconds, unless `requiresPositions` is set.
 */

import { asError, messageOf } from "../../../common/core/errors.ts";
import { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import { Gate } from "../../../common/core/work/gate.ts";
import { Retries } from "../../../common/platform/time/retries.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Cluster } from "../../cluster.ts";
import type { FetchedRecords } from "../../consumer/fetched.ts";
import { Fetcher } from "../../consumer/fetcher.ts";
import type { Position } from "../../consumer/positions.ts";
import { UNKNOWN_OFFSET } from "../../consumer/reading.ts";
import { BrokerError, isTransient, UnreachableError } from "../../errors.ts";
import type { TopicPartition } from "../../leaders.ts";
import { EVERY_MINUTE, SILENT_MS } from "../../warnings.ts";
import type { CoordinatorClient } from "../coordinator_client.ts";
import { type CommittedOffset, fetchOffsetsOnce } from "../group_offsets.ts";
import { keyOf } from "../topic_partitions.ts";
import { type FirstTopics, type GroupConsumerOptions, outageTimeoutOf } from "./options.ts";
import { type Progress, ReadPositions } from "./read_positions.ts";

interface MemberReaderParts {
  readonly cluster: Cluster;
  readonly coordinator: CoordinatorClient;
  readonly options: GroupConsumerOptions;
  /** Called when {@link MemberReader.poll} may have something to return or throw. */
  readonly onNews: () => void;
  /** Called when a partition continues after records that the member could not commit before it lost them. */
  readonly onRegained: () => void;
}

const START: Position = { at: "start" };
/** How long a new assignment waits for the positions of its partitions before the others are read, in milliseconds. */
const POSITIONS_WAIT_MS = 2_000;

export class MemberReader {
  readonly positions = new ReadPositions((place) => this.#fetcher.topicIdOf(place));
  readonly #parts: MemberReaderParts;
  readonly #fetcher: Fetcher;
  readonly #warnings: WarningLimiter;
  readonly #located = new Gate();
  /**
   * The topics at the member's first join. Partitions that were added or created again later are read from their
   * beginning.
   */
  readonly #firstTopics: FirstTopics;
  /** How far the member had got in partitions that it lost before it could commit, and the topic's id then. */
  readonly #lost = new Map<string, Progress & { readonly topicId: string }>();
  /** The partitions that the caller has moved to a position, until its offset is known. */
  readonly #pendingSeeks = new Set<Progress>();
  #given: FetchedRecords | null = null;
  #failure: Error | null = null;
  #isStopped = false;
  #isClosed = false;

  constructor(parts: MemberReaderParts) {
    const { cluster, options: { fetcher }, onNews } = parts;
    this.#parts = parts;
    this.#firstTopics = parts.options.firstTopics ?? new Map();
    this.#warnings = new WarningLimiter(cluster.options, EVERY_MINUTE);
    this.#fetcher = new Fetcher(cluster, {
      ...fetcher,
      onNews,
      onLocated: (place, offset) => {
        this.positions.seek(place, offset);
        this.#pendingSeeks.delete(this.positions.of(place)!);
        this.#located.open();
      },
      onReset: (place, from, to, isNewTopic) => {
        this.positions.seek(place, to);
        fetcher.onReset?.(place, from, to, isNewTopic);
      },
    });
  }

  /**
   * The last result of {@link poll}; null after it is confirmed or put back, or after a seek or drop of its partition.
   */
  get given(): FetchedRecords | null {
    return this.#given;
  }

  /** Returns the next records, or null if none have arrived. Throws when reading cannot continue. */
  poll(): FetchedRecords | null {
    if (this.#failure !== null) throw this.#failure;
    this.#given = this.#fetcher.poll();
    if (this.#given !== null) this.positions.give(this.#given);
    return this.#given;
  }

  /** Counts the last records as processed, with the markers of transactions that follow them. */
  confirm(): void {
    if (this.#given !== null) this.positions.of(this.#given)!.processed = this.#given.nextOffset;
    this.#given = null;
  }

  putBack(offset: number): void {
    if (this.#given === null) return;
    this.positions.of(this.#given)!.position = offset;
    this.#fetcher.putBack(this.#given, offset);
    this.#given = null;
  }

  pause(place: TopicPartition): void {
    if (this.positions.of(place) !== undefined) this.#fetcher.pause(place);
  }

  resume(place: TopicPartition): void {
    this.#fetcher.resume(place);
  }

  seek(place: TopicPartition, to: number | Position): void {
    this.#forgetGiven(place);
    this.positions.seek(place, typeof to === "number" ? to : UNKNOWN_OFFSET);
    this.#fetcher.seek(place, to);
    this.#located.open();
    this.#pendingSeeks[typeof to === "number" ? "delete" : "add"](this.positions.of(place)!);
  }

  /**
   * Waits until the offsets of all seeks are known, so that a commit has them. Returns null if they are known already.
   * Rejects with {@link BrokerError} after `timeoutMs`.
   */
  awaitSeeks(timeoutMs: number): Promise<void> | null {
    if (this.#pendingSeeks.size === 0) return null;
    return this.#awaitPositions([...this.#pendingSeeks], timeoutMs, () => this.#isClosed).then((late) => {
      if (late === undefined) return;
      const action = `cannot find the offset of the seek in ${keyOf(late)}`;
      throw new BrokerError(action, ErrorCode.LEADER_NOT_AVAILABLE);
    });
  }

  #moveTo(place: TopicPartition, to: number | Position, leaderEpoch = -1): void {
    this.positions.seek(place, typeof to === "number" ? to : UNKNOWN_OFFSET, leaderEpoch);
    this.#fetcher.add(place, to, leaderEpoch);
    this.#located.open();
  }

  /**
   * Reads partitions from the committed offset, or from the configured start when there is none. Resolves when all
   * positions are known, or after a short wait. With `requiresPositions`, it keeps waiting for committed offsets, and
   * throws if a leader does not resolve a position in time. `topics` is the subscription, whose metadata must be
   * cached.
   */
  async begin(places: readonly TopicPartition[], topics: readonly string[]): Promise<void> {
    const { cluster, options: { requiresPositions } } = this.#parts;
    if (this.#firstTopics.size === 0) {
      for (const topic of topics) this.#firstTopics.set(topic, cluster.known(topic));
    }
    if (places.length === 0) return;
    const begun = places.map((place) => this.positions.start(place));
    this.#findStarts(begun).catch((error) => {
      this.#failure ??= asError(error);
      this.#located.open();
      this.#parts.onNews();
    });
    if (!requiresPositions) await this.#awaitPositions(begun, POSITIONS_WAIT_MS);
    else {
      // An open transaction has its own timeout. Only a partition that cannot be reached is an error.
      for (let late; (late = await this.#awaitPositions(begun, cluster.options.requestTimeoutMs));) {
        if (!late.hasStart) continue;
        throw new BrokerError(`cannot list offsets of ${keyOf(late)}`, ErrorCode.LEADER_NOT_AVAILABLE);
      }
    }
    if (this.#failure !== null) throw this.#failure;
  }

  /** Stops reading partitions. With `isLost`, the member could not commit their offsets. */
  drop(places: readonly TopicPartition[], { isLost }: { readonly isLost: boolean }): void {
    const { options } = this.#parts;
    for (const place of places) {
      const progress = this.positions.of(place);
      if (
        isLost && options.autoCommitIntervalMs !== null && progress && progress.processed > progress.committed
      ) {
        this.#lost.set(keyOf(place), { ...progress, topicId: this.#fetcher.topicIdOf(place) });
      }
      if (progress !== undefined) this.#pendingSeeks.delete(progress);
      this.#forgetGiven(place);
      this.positions.stop(place);
      this.#fetcher.remove(place);
    }
    this.#located.open();
  }

  /** Stops reading `places`, and ends a waiting {@link begin}. The offsets of seeks are looked up until {@link close}. */
  stop(places: readonly TopicPartition[]): void {
    this.#isStopped = true;
    for (const place of places) this.pause(place);
    this.#located.open();
  }

  close(): void {
    this.#isStopped = this.#isClosed = true;
    this.#fetcher.close();
    this.#located.open();
  }

  #forgetGiven(place: TopicPartition): void {
    if (this.#given !== null && keyOf(this.#given) === keyOf(place)) this.#given = null;
  }

  /** Waits for the positions of partitions. Resolves with one that still has none after `timeoutMs`. */
  async #awaitPositions(
    begun: readonly Progress[],
    timeoutMs: number,
    isOver = () => this.#isStopped,
  ): Promise<Progress | undefined> {
    let isLate = false;
    const timer = this.#parts.cluster.options.timers.after(timeoutMs, () => {
      isLate = true;
      this.#located.open();
    });
    const unknown = () =>
      isOver() || this.#failure !== null
        ? undefined
        : begun.find((one) => one.position === UNKNOWN_OFFSET && this.positions.of(one) === one);
    while (!isLate && unknown() !== undefined) await this.#located.wait();
    timer.cancel();
    return unknown();
  }

  /**
   * Fetches the committed offsets. If an open transaction has a pending commit for a partition, that partition waits
   * until the transaction ends (KIP-447).
   */
  async #findStarts(begun: readonly Progress[]): Promise<void> {
    const { cluster, options } = this.#parts;
    const retries = new Retries(cluster.options);
    const isOpen = (one: Progress) => !this.#isStopped && !one.hasStart && this.positions.of(one) === one;
    for (let open = begun; open.length > 0; open = open.filter(isOpen)) {
      try {
        return await this.#askForStarts(open, isOpen);
      } catch (error) {
        const isOutage = error instanceof UnreachableError && !retries.isWithin(outageTimeoutOf(options));
        if (this.#isStopped) return;
        if (!isTransient(error) || isOutage) throw error;
        if (!retries.isWithin(SILENT_MS)) {
          this.#warnings.warn("failed to fetch committed offsets; retrying", { reason: messageOf(error) });
        }
      }
      await retries.next();
    }
  }

  /** Starts the partitions whose committed offset the coordinator returns, and throws the error of any other. */
  async #askForStarts(open: readonly Progress[], isOpen: (one: Progress) => boolean): Promise<void> {
    const { cluster, coordinator, options } = this.#parts;
    const query = { timeoutMs: cluster.options.requestTimeoutMs, requireStable: true };
    const responses = await fetchOffsetsOnce(coordinator, options.groupId, open, query);
    const byKey = new Map(responses.map((one) => [keyOf(one), one]));
    let refusal: BrokerError | null = null;
    for (const progress of open.filter(isOpen)) {
      const response = byKey.get(keyOf(progress));
      const errorCode = response?.errorCode ?? ErrorCode.NONE;
      if (errorCode === ErrorCode.NONE) this.#start(progress, response);
      else refusal = new BrokerError(`cannot fetch the committed offset of ${keyOf(progress)}`, errorCode);
    }
    if (refusal !== null) throw refusal;
  }

  #start(progress: Progress, committed: CommittedOffset | undefined): void {
    const { cluster, options } = this.#parts;
    const { topic } = progress;
    progress.committed = Math.max(-1, Number(committed?.offset ?? -1));
    progress.committedMetadata = committed?.metadata ?? "";
    progress.committedTopicId = this.#fetcher.topicIdOf(progress);
    const lost = this.#lost.get(keyOf(progress));
    this.#lost.delete(keyOf(progress));
    // No other member has committed since this member lost the partition, so the member continues after its own last
    // record. Otherwise a record that takes longer than the group allows would be repeated for ever.
    if (lost?.committed === progress.committed && lost.topicId === cluster.known(topic)?.topicId) {
      this.#moveTo(progress, lost.processed, lost.leaderEpoch);
      this.#parts.onRegained();
    } else if (progress.committed >= 0) this.#moveTo(progress, progress.committed, committed!.leaderEpoch);
    else this.#moveTo(progress, this.#isFromFirstJoin(progress) ? options.startAt : START);
  }

  #isFromFirstJoin({ topic, partition }: TopicPartition): boolean {
    const first = this.#firstTopics.get(topic);
    const present = this.#parts.cluster.known(topic) ?? first;
    return first?.partitions[partition] !== undefined && first.topicId === present?.topicId;
  }
}
