/**
 * Reads the partitions of a Fetch request, within the request's byte limits. One pass over all partitions is called a
 * round.
 */

import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { BorrowedBytes } from "../../log/read/log_read.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { BATCH_HEADER_BYTES } from "../../../common/records/batch.ts";
import { markedEmptyBatch } from "../../../common/records/batch_builder.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import type { Fetch } from "./plan.ts";
import type { FetchedPartition } from "./session.ts";
import type { Partition } from "../replica/partition.ts";
import { type PartitionRead, readPartition, type ReadParts, refusedRead } from "./partition_reads.ts";
import { COPIED_BYTES, type ReaderParts } from "./readers.ts";

interface RoundParts extends ReadParts, ReaderParts {
  readonly platform: Platform;
}

/**
 * A request with more partitions than this counts as large, because reading them may take a millisecond. After a large
 * request has waited for records, it yields to the event loop before it reads its partitions again.
 */
const MANY_PARTITIONS = 32;

/** The result of reading all partitions of a Fetch request one time. A request that waits reads them again later. */
export interface Round {
  readonly partitions: readonly FetchedPartition[];
  /** The result for each entry of `partitions`, in the same order. */
  readonly reads: readonly PartitionRead[];
  /**
   * The record bytes that count towards `minBytes`. For a consumer, a lone empty batch at the log end does not count.
   */
  readonly bytes: number;
  /**
   * Whether the response must be sent at once: it has an error, a diverging log, a preferred read replica, records from
   * tiered storage, or a new high watermark for a follower that serves consumers.
   */
  readonly urgent: boolean;
  /** Whether records are still being loaded from tiered storage. */
  readonly isComing: boolean;
  /** Whether the response has reached its size limits, so that waiting for more records would not help. */
  readonly isFull: boolean;
  /** Whether the memory for responses is used up, so that a large first batch was left out. */
  readonly lacksMemory: boolean;
}

/** The round of a session in which nothing has changed. */
const EMPTY_ROUND: Round = {
  partitions: [],
  reads: [],
  bytes: 0,
  urgent: false,
  isComing: false,
  isFull: false,
  lacksMemory: false,
};

/**
 * Reads the partitions of a fetch request. They are read one after another, because they share the response's byte
 * limit. `isFirst` is false when a request that has waited reads again. An incremental fetch then reads only the changed
 * partitions.
 *
 * Returns the result directly if there is at most one partition and its records are available without waiting. Otherwise
 * returns a generator that the caller must run.
 */
export function readRound(broker: RoundParts, fetch: Fetch, isFirst: boolean): Round | Steps<Round> {
  // A full fetch reads all partitions again, which includes the changed ones.
  const changed = isFirst ? undefined : fetch.session?.takeChanged();
  const partitions = changed !== undefined && fetch.incremental ? changed : fetch.partitions;
  if (partitions.length === 0) return EMPTY_ROUND;
  const round = new RoundBuilder(broker, fetch, partitions, isFirst);
  if (partitions.length > 1) return readAll(broker, round, isFirst);
  const read = round.read(0);
  if (read instanceof Promise) return addLoaded(round, read);
  round.add(read);
  return round;
}

function* addLoaded(round: RoundBuilder, read: Promise<PartitionRead>): Steps<Round> {
  round.add(yield* waitFor(read));
  return round;
}

function* readAll(broker: RoundParts, round: RoundBuilder, isFirst: boolean): Steps<Round> {
  const count = round.partitions.length;
  // A large request yields before it reads its partitions again after a wait. One append may wake many waiting
  // requests, and they must not all run in the same event loop iteration.
  if (!isFirst && count > MANY_PARTITIONS) yield broker.platform.timers.yield();
  for (let index = 0; index < count; index++) {
    if (index > 0) yield;
    const read = round.read(index);
    round.add(read instanceof Promise ? yield* waitFor(read) : read);
  }
  return round;
}

/**
 * Whether more records have become readable since the round began. This can happen because reading a file takes time.
 */
export function hasMovedOn(fetch: Fetch, round: Round): boolean {
  return fetch.session === null ? hasAnyMovedOn(fetch, round) : fetch.session.hasMissed;
}

function hasAnyMovedOn({ reader }: Fetch, round: Round): boolean {
  return round.reads.some(({ replica, readableTo, records }, index) =>
    replica === undefined || replica.closed || reader.endOf(replica) !== readableTo ||
    (records === null && replica.tier?.reads.has(round.partitions[index]!.fetchOffset) === true)
  );
}

/**
 * Whether the partition has records, an error or another change, so that an incremental fetch response must include it.
 */
export function hasNews(wanted: FetchedPartition, read: PartitionRead): boolean {
  return read.errorCode !== ErrorCode.NONE || read.records !== null || read.divergingEpoch !== undefined ||
    read.preferredReadReplica >= 0 || read.highWatermark !== wanted.toldHighWatermark ||
    read.logStartOffset !== wanted.toldLogStartOffset;
}

/** The local replica of the partition, leader or follower. */
function findPartition(
  { replicas }: RoundParts,
  { byTopicId }: Fetch,
  { topic, topicId, index }: FetchedPartition,
): Partition | undefined {
  return byTopicId ? replicas.findById(topicId, index) : replicas.find(topic, index);
}

class RoundBuilder implements Round {
  readonly partitions: readonly FetchedPartition[];
  readonly reads: PartitionRead[] = [];
  bytes = 0;
  urgent = false;
  isComing = false;
  readonly lacksMemory: boolean;
  /** True if a partition had more records than fit into the response. */
  #isCut = false;
  /**
   * The number of partitions that were read to their end. New records in these partitions could still be added to the
   * response.
   */
  #exhausted = 0;
  readonly #broker: RoundParts;
  readonly #fetch: Fetch;
  readonly #isFirst: boolean;
  readonly #limitBytes: number;
  #leftBytes: number;
  /**
   * How many more record bytes this response may copy into memory. Bytes that are sent directly from a file do not
   * count.
   */
  #leftCopiedBytes: number;
  #copiedBytes = 0;

  constructor(broker: RoundParts, fetch: Fetch, partitions: readonly FetchedPartition[], isFirst: boolean) {
    this.partitions = partitions;
    this.#broker = broker;
    this.#fetch = fetch;
    this.#isFirst = isFirst;
    this.#leftBytes = this.#limitBytes = fetch.maxBytes;
    this.#leftCopiedBytes = fetch.reader.copiedBytes;
    this.lacksMemory = !fetch.reader.isReplica && fetch.context.connection.unsent?.isFull === true;
  }

  get isFull(): boolean {
    if (this.lacksMemory && this.bytes === 0) return false;
    return this.#isCut || (this.bytes > 0 && this.#exhausted === 0);
  }

  read(index: number): PartitionRead | Promise<PartitionRead> {
    const { session, reader, byTopicId } = this.#fetch;
    const wanted = this.partitions[index]!;
    const replica = findPartition(this.#broker, this.#fetch, wanted);
    // The topic name is empty if this broker did not know the topic id when the partition was added to the fetch
    // session.
    const topic = wanted.topic === "" ? replica?.topic ?? "" : wanted.topic;
    const mayRead = !this.#broker.access.isRestricted || topic === "" || reader.mayRead(topic);
    if (!mayRead) return refusedRead(ErrorCode.TOPIC_AUTHORIZATION_FAILED, replica);
    const intercepted = this.#fetch.context.interceptPartition?.(topic, wanted.index);
    if (intercepted) return refusedRead(intercepted, replica);
    const fetchOffset = replica && !reader.isReplica
      ? replica.offsetAfterGap(wanted.fetchOffset)
      : wanted.fetchOffset;
    const isInGap = fetchOffset !== wanted.fetchOffset;
    session?.listen(wanted, replica && reader.placeAt(replica, fetchOffset));
    const maxBytes = Math.min(this.#leftBytes, this.#leftCopiedBytes, Math.max(0, wanted.maxBytes));
    const minOneBatch = this.bytes === 0 && !this.lacksMemory;
    const read = readPartition(this.#broker, isInGap ? { ...wanted, fetchOffset } : wanted, {
      reader,
      replica,
      maxBytes,
      minOneBatch,
      byTopicId,
      isFirst: this.#isFirst,
    });
    // Only a read that has records waits for the disk.
    if (read instanceof Promise) {
      this.#reserve(
        Math.max(maxBytes, minOneBatch ? Math.min(replica!.log.config.maxMessageBytes, COPIED_BYTES) : 0),
      );
      return read;
    }
    if (!isInGap) return read;
    return withGapBatch(read, { gapEnd: fetchOffset, apiVersion: this.#fetch.context.apiVersion });
  }

  /** Counts a consumer's records in memory, and `comingBytes` more, toward the limit for unsent responses. */
  #reserve(comingBytes: number): void {
    const { context, reader } = this.#fetch;
    if (!reader.isReplica) context.connection.unsent?.reserve(context, this.#copiedBytes + comingBytes);
  }

  add(read: PartitionRead): void {
    const wanted = this.partitions[this.reads.length]!;
    this.reads.push(read);
    const size = read.records?.byteLength ?? 0;
    const isComing = read.isStored && read.records === null;
    const isAtEnd = isComing || read.readableTo <= (read.records?.endOffset ?? wanted.fetchOffset);
    if (isAtEnd) this.#exhausted++;
    else if (Math.min(this.#leftBytes, this.#leftCopiedBytes) < wanted.maxBytes) this.#isCut = true;
    // kafkajs does not get past an empty batch at the end of a log, and would fetch it thousands of times a second.
    const isIdle = isAtEnd && size === BATCH_HEADER_BYTES && !this.#fetch.reader.isReplica;
    if (!isIdle) this.bytes += size;
    this.#leftBytes = whatIsLeft(this.#leftBytes - size, this.#limitBytes);
    if (!this.#fetch.context.connection.sendsFiles || read.records?.staysInFile !== true) {
      this.#leftCopiedBytes = whatIsLeft(this.#leftCopiedBytes - size, COPIED_BYTES);
      this.#copiedBytes += size;
    }
    this.#reserve(0);
    const isRefused = read.errorCode !== ErrorCode.NONE || read.divergingEpoch !== undefined;
    if (isRefused || read.preferredReadReplica >= 0) this.urgent = true;
    if (isComing) this.isComing = true;
    else if (read.isStored) this.urgent = true;
    if (this.#fetch.reader.wantsHighWatermark && read.highWatermark !== wanted.toldHighWatermark) {
      this.urgent = true;
    }
    this.#keepInMind(wanted, read);
  }

  /**
   * Tells the fetch session whether the next fetch must read this partition again. Normally that is needed if the
   * partition has records beyond the fetch offset. So the client gets the same records again, unless its next request
   * lists the partition.
   */
  #keepInMind(wanted: FetchedPartition, read: PartitionRead): void {
    const { session } = this.#fetch;
    if (session === null) return;
    const hasMore = read.errorCode === ErrorCode.NONE && read.readableTo > wanted.fetchOffset;
    if (hasMore || this.#mayDifferNext(read)) session.change(wanted);
  }

  /**
   * Returns whether the next fetch must read this partition again, even without new records. For example, a
   * partition with an error is read again, so that the next response also reports the error.
   */
  #mayDifferNext({ replica, errorCode, divergingEpoch, preferredReadReplica }: PartitionRead): boolean {
    return replica === undefined || errorCode !== ErrorCode.NONE || divergingEpoch !== undefined ||
      preferredReadReplica >= 0 || this.#fetch.reader.mayComeToPrefer(replica);
  }
}

/**
 * Returns how many bytes may still be added to a response. Returns 0 if less than one percent of the limit is left.
 * Filling such a small space is too expensive: the broker would have to search all remaining partitions for a small
 * batch, perhaps on disk.
 */
function whatIsLeft(bytes: number, limitBytes: number): number {
  return bytes < limitBytes / 100 ? 0 : bytes;
}

/** kafka-python 2.0, which uses Fetch v4, crashes on a response that has only an empty batch. */
const FIRST_GAP_VERSION = 5;

/**
 * Serves a gap that the metadata declares like one that compaction has left: a consumer gets the next records, or an
 * empty batch that moves it to the end. After OFFSET_OUT_OF_RANGE it might look up the end too late, and miss the next
 * records.
 */
function withGapBatch(
  read: PartitionRead,
  { gapEnd, apiVersion }: { readonly gapEnd: number; readonly apiVersion: number },
): PartitionRead {
  const isRedirected = read.preferredReadReplica >= 0 || read.divergingEpoch !== undefined;
  if (read.readableTo !== gapEnd || isRedirected || apiVersion < FIRST_GAP_VERSION) return read;
  const offset = gapEnd - 1;
  const batch = markedEmptyBatch({
    baseOffset: offset,
    lastOffset: offset,
    partitionLeaderEpoch: read.replica!.leaderEpoch,
    mark: -1,
    timestamp: -1,
  });
  return { ...read, records: new BorrowedBytes(batch, () => {}) };
}
