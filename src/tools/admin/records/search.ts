/**
 * Searches a topic in steps, so that the search of a large topic does not block other clients.
 *
 * The offset ranges are fixed when the search starts. Each step reads a limited amount of data, and the next step
 * continues exactly where it stopped.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { type Position, startingPoints } from "../../../client/consumer/positions.ts";
import { BrokerError } from "../../../client/errors.ts";
import type { Isolation } from "../../../client/offsets.ts";
import { partitionOfKey } from "../../../client/partitioner.ts";
import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { ReadableRecord } from "../../registry/reading/readable_records.ts";
import { checkedPoints } from "../checked_points.ts";
import { type FetchedWithStates, fetchWithStates, type TransactionState } from "./fetch_with_states.ts";
import type { Filter } from "./filter.ts";
import { addUnreadable, unreadableOf, type UnreadableRecords } from "./unreadable.ts";

/** The maximum size of one fetch. It is small so that the node's other clients do not wait long. */
export const FETCH_BYTES = 262_144;
/** The limits of one search step: the number of bytes that it reads, and its duration. */
const MAX_STEP_BYTES = 33_554_432;
const MAX_STEP_MS = 2_000;
/**
 * The target size of one window, in bytes. A window is an offset range that a backward search reads at once, from
 * oldest to newest record. The search begins with a small window at the end of the log, and the following windows grow
 * to this size.
 */
const WINDOW_BYTES = 1_048_576;

/** The offset range of a partition that is still to be read, from `next` (inclusive) to `end` (exclusive). */
export interface ScanRange {
  readonly partition: number;
  next: number;
  end: number;
}

/**
 * The search orders:
 *
 * - `partition`: finishes one partition before it starts the next.
 * - `oldest`: alternates between the partitions, and reads forward.
 * - `newest`: alternates between the partitions, and reads backward from the end.
 */
export const SEARCH_ORDERS = ["partition", "oldest", "newest"] as const;

export interface SearchOptions {
  readonly topic: string;
  readonly filter: Filter;
  readonly order: (typeof SEARCH_ORDERS)[number];
  readonly isolation: Isolation;
  /** A search step ends after `limit` matches, or after it has read `scan` records. */
  readonly limit: number;
  readonly scan: number;
  /** Decodes the records and calls `visit` for each one. Stops when `visit` returns false. */
  forEach(fetched: FetchedRecords, visit: (record: ReadableRecord) => boolean): Promise<void>;
  /** Called for each matching record. The record object is valid only during the call. */
  onMatch(record: ReadableRecord, partition: number, transaction: TransactionState | undefined): void;
  /** Returns true if the caller cannot accept more matches. */
  isFull(): boolean;
}

/**
 * Returns the offset ranges for a new search: from the position `options.from` to the current end of each partition.
 */
export async function searchRanges(
  cluster: Cluster,
  topic: string,
  options: {
    readonly from: Position;
    readonly partitions: readonly number[];
    readonly isolation: Isolation;
  },
): Promise<ScanRange[]> {
  const places = options.partitions.map((partition) => ({ topic, partition }));
  const points = await checkedPoints(cluster, places, options.from, options.isolation);
  return points.map(({ partition, offset, startOffset, endOffset }) => ({
    partition,
    next: Math.max(startOffset, Math.min(offset, endOffset)),
    end: endOffset,
  }));
}

/** A callback that receives a record. It returns true to receive further records. */
type Visit = (record: ReadableRecord, source: FetchedWithStates) => boolean;

const hasUnread = ({ next, end }: ScanRange) => next < end;

export class SearchStep {
  /** The number of records read. */
  scanned = 0;
  /** The records among them that the filter could not test. */
  unreadable: UnreadableRecords | undefined;
  /** Whether records of a range were deleted before the step came to them. */
  hasMissed = false;
  /** For each partition that was read backward: the timestamp of the last record that the step has passed. */
  readonly reached = new Map<number, Long>();
  readonly #cluster: Cluster;
  readonly #options: SearchOptions;
  readonly #deadlineMs: number;
  #matches = 0;
  #bytes = 0;
  /** The number of offsets that a backward search reads in its next window (offset range). */
  #window = 0;

  constructor(cluster: Cluster, options: SearchOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#deadlineMs = cluster.options.clock.monotonicMs() + MAX_STEP_MS;
  }

  /**
   * Runs the step, and removes the offsets that it has read from `ranges`. Returns the unfinished ranges in the order
   * in which the next step should read them.
   */
  async run(ranges: readonly ScanRange[]): Promise<ScanRange[]> {
    const { topic, order, limit, filter: { exactKey } } = this.#options;
    const queue = ranges.filter(hasUnread);
    // If the filter requires one key, starts with the partition that Kafka's default partitioner selects for that key.
    // The other partitions are still searched, because producers may use another partitioner.
    const keyPartition = exactKey === null
      ? -1
      : partitionOfKey(encodeUtf8(exactKey), (await this.#cluster.topic(topic)).partitions.length);
    queue.sort((a, b) => Number(b.partition === keyPartition) - Number(a.partition === keyPartition));
    const share = Math.ceil(limit / Math.max(1, queue.length));
    this.#window = Math.min(share, 64);
    while (queue.length > 0 && !this.#isOver) {
      const range = queue.shift()!;
      const staysFirst = order === "partition" || range.partition === keyPartition;
      const wanted = Math.min(staysFirst ? limit : share, limit - this.#matches);
      await (order === "newest" ? this.#readBackward(range, wanted) : this.#readForward(range, wanted));
      if (hasUnread(range)) queue[staysFirst ? "unshift" : "push"](range);
      await this.#cluster.options.timers.yield();
    }
    return queue;
  }

  get #isOver(): boolean {
    const { limit, scan, isFull } = this.#options;
    return this.#matches >= limit || this.scanned >= scan || this.#bytes >= MAX_STEP_BYTES || isFull() ||
      this.#cluster.options.clock.monotonicMs() >= this.#deadlineMs;
  }

  async #readForward(range: ScanRange, wanted: number): Promise<void> {
    const { filter, scan, isFull, onMatch } = this.#options;
    const enough = this.#matches + wanted;
    await this.#readOnce(range, (record, source) => {
      if (this.#matches >= enough || this.scanned >= scan || isFull()) return false;
      this.scanned++;
      const isMatch = filter.matches(record, range.partition);
      if (isMatch === null) {
        this.unreadable = addUnreadable(this.unreadable, unreadableOf(record, range.partition));
      }
      if (!isMatch) return true;
      this.#matches++;
      onMatch(record, range.partition, source.stateAt(record.offset));
      return true;
    });
  }

  /** Reads a window of offsets at the end of `range`, and reports up to `wanted` matches, newest first. */
  async #readBackward(range: ScanRange, wanted: number): Promise<void> {
    const { filter, scan, isFull, onMatch } = this.#options;
    const { partition, end } = range;
    const start = Math.max(range.next, end - Math.min(this.#window, scan - this.scanned));
    const window = { partition, next: start, end };
    const bytesBefore = this.#bytes;
    const last: {
      readonly record: ReadableRecord;
      readonly ordinal: number;
      readonly state: TransactionState | undefined;
    }[] = [];
    let count = 0;
    let hasMore = false;
    let firstTimestamp: Long | undefined;
    const unreadable: UnreadableRecords[] = [];
    const visit: Visit = (record, source) => {
      count++;
      firstTimestamp ??= record.timestamp;
      const isMatch = filter.matches(record, partition);
      if (isMatch === null) unreadable.push(unreadableOf(record, partition));
      if (!isMatch) return true;
      const { offset, timestamp, key, value, headers, decodedKey, decodedValue } = record;
      last.push({
        record: { offset, timestamp, key, value, headers, decodedKey, decodedValue },
        ordinal: count,
        state: source.stateAt(offset),
      });
      if (last.length > wanted) hasMore = last.shift() !== undefined;
      return true;
    };
    while (hasUnread(window)) {
      if (this.#bytes - bytesBefore > MAX_STEP_BYTES / 4 && end - start > 1) {
        // The offset range holds too many bytes, so the read starts again with a smaller range. The bytes of the
        // abandoned attempt are not counted. Otherwise they could use up this search step's byte limit before it makes
        // any progress.
        this.#window = Math.ceil((end - start) / 16);
        this.#bytes = bytesBefore;
        return await this.#readBackward(range, wanted);
      }
      if (!await this.#readOnce(window, visit)) return;
      await this.#cluster.options.timers.yield();
    }
    let unread = 0;
    while (last.length > 0 && (range.end === end || !isFull())) {
      const { record, ordinal, state } = last.pop()!;
      this.#matches++;
      onMatch(record, partition, state);
      range.end = record.offset;
      this.reached.set(partition, record.timestamp);
      unread = ordinal - 1;
    }
    const isWhole = !hasMore && last.length === 0;
    if (isWhole) range.end = start;
    if (isWhole && firstTimestamp !== undefined) this.reached.set(partition, firstTimestamp);
    this.scanned += isWhole ? count : count - unread;
    // The next window reads the offsets below `range.end` again.
    this.unreadable = unreadable.filter(({ offset }) => offset >= range.end).reduce(
      addUnreadable,
      this.unreadable,
    );
    if (isWhole && this.#bytes - bytesBefore < WINDOW_BYTES) {
      this.#window = Math.min(this.#window * 4, 2 ** 40);
    }
  }

  /**
   * Fetches once, and moves `range.next` past the records that `visit` accepts, or past offsets that no longer exist.
   * Returns false if the log has changed in between, so that the fetch must be repeated.
   */
  async #readOnce(range: ScanRange, visit: Visit): Promise<boolean> {
    const { topic, isolation, forEach } = this.#options;
    const place = { topic, partition: range.partition };
    const source = await fetchWithStates(this.#cluster, place, {
      from: range.next,
      maxBytes: FETCH_BYTES,
      isolation,
    })
      .catch((error) => {
        if (error instanceof BrokerError && error.code === ErrorCode.OFFSET_OUT_OF_RANGE) return null;
        throw error;
      });
    if (source === null) {
      const [bounds] = await startingPoints(this.#cluster, [place], { at: "start" }, isolation);
      const { startOffset, endOffset } = bounds!;
      if (range.next >= startOffset && range.next < endOffset) return false;
      this.hasMissed ||= range.next < startOffset;
      range.next = range.next < startOffset ? Math.min(startOffset, range.end) : range.end;
      return true;
    }
    const { fetched } = source;
    let next = Math.min(fetched.nextOffset, range.end);
    await forEach(fetched, (record) => {
      if (record.offset >= range.end) return false;
      if (visit(record, source)) return true;
      next = record.offset;
      return false;
    });
    this.#bytes += fetched.sizeBytes;
    range.next = next;
    return true;
  }
}
