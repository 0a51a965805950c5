/**
 * Searches a topic in steps, so that the search of a large topic does not block other clients.
 *
 * The offset ranges are fixed when the search starts. Each step reads a limited amount of data, and the next step
 * continues exactly where it stopped.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { type Position, startingPoints } from "../../../client/consumer/positions.ts";
import { RangeReader } from "../../../client/consumer/range_reader.ts";
import { BrokerError } from "../../../client/errors.ts";
import type { Isolation } from "../../../client/offsets.ts";
import { partitionOfKey } from "../../../client/partitioner.ts";
import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { BufferedRecord, type ReadableRecord } from "../../registry/reading/readable_records.ts";
import { checkedPoints } from "../checked_points.ts";
import type { Filter } from "./filter.ts";
import type { RecordOrigin, RecordPage, RecordSink } from "./topic_reader.ts";
import { addUnreadable, type UnreadableRecords } from "./unreadable.ts";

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
  readonly page: RecordPage;
  readonly topic: string;
  readonly filter: Filter;
  readonly order: (typeof SEARCH_ORDERS)[number];
  /** A search step ends after `limit` matches, or after it has read `scan` records. */
  readonly limit: number;
  readonly scan: number;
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

type RangeSink = Pick<RecordSink, "wants" | "take" | "onUnreadable">;

const hasUnread = ({ next, end }: ScanRange) => next < end;

export class SearchStep {
  /** The number of records read. */
  scanned = 0;
  /** The records among them that the filter could not test. */
  unreadable: UnreadableRecords | undefined;
  /** Whether records of a range were deleted before the step came to them. */
  hasMissed = false;
  /** For each partition that was read: the latest timestamp that the step has passed, or backward the earliest. */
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
    const { limit, scan, page } = this.#options;
    return this.#matches >= limit || this.scanned >= scan || this.#bytes >= MAX_STEP_BYTES || page.isFull ||
      this.#cluster.options.clock.monotonicMs() >= this.#deadlineMs;
  }

  async #readForward(range: ScanRange, wanted: number): Promise<void> {
    const { scan, page } = this.#options;
    const enough = this.#matches + wanted;
    let latest = this.reached.get(range.partition);
    await this.#readOnce(range, {
      wants: ({ timestamp }) => {
        if (this.#matches >= enough || this.scanned >= scan || page.isFull) return false;
        this.scanned++;
        if (latest === undefined || timestamp > latest) latest = timestamp;
        return true;
      },
      take: (record, origin) => {
        this.#matches++;
        page.take(record, origin);
      },
      onUnreadable: (one) => this.unreadable = addUnreadable(this.unreadable, one),
    });
    if (latest !== undefined) this.reached.set(range.partition, latest);
  }

  #reachBack(partition: number, timestamp: Long): void {
    if (timestamp < (this.reached.get(partition) ?? Infinity)) this.reached.set(partition, timestamp);
  }

  /** Reads a window of offsets at the end of `range`, and reports up to `wanted` matches, newest first. */
  async #readBackward(range: ScanRange, wanted: number): Promise<void> {
    const { scan, page } = this.#options;
    const { partition, end } = range;
    const start = Math.max(range.next, end - Math.min(this.#window, scan - this.scanned));
    const window = { partition, next: start, end };
    const bytesBefore = this.#bytes;
    const last: {
      readonly record: ReadableRecord;
      readonly ordinal: number;
      readonly origin: RecordOrigin;
    }[] = [];
    let count = 0;
    let hasMore = false;
    let firstTimestamp: Long | undefined;
    const unreadable: UnreadableRecords[] = [];
    const sink: RangeSink = {
      wants: (record) => {
        count++;
        firstTimestamp ??= record.timestamp;
        return true;
      },
      take: (record, origin) => {
        last.push({ record: new BufferedRecord(record), ordinal: count, origin });
        if (last.length > wanted) hasMore = last.shift() !== undefined;
      },
      onUnreadable: (one) => unreadable.push(one),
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
      if (!await this.#readOnce(window, sink)) return;
      await this.#cluster.options.timers.yield();
    }
    let unread = 0;
    while (last.length > 0 && (range.end === end || !page.isFull)) {
      const { record, ordinal, origin } = last.pop()!;
      this.#matches++;
      page.take(record, origin);
      range.end = record.offset;
      this.#reachBack(partition, record.timestamp);
      unread = ordinal - 1;
    }
    const isWhole = !hasMore && last.length === 0;
    if (isWhole) range.end = start;
    if (isWhole && firstTimestamp !== undefined) this.#reachBack(partition, firstTimestamp);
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
   * Fetches once, and moves `range.next` past the records that `sink` wants, or past offsets that no longer exist.
   * Returns false if the log has changed in between, so that the fetch must be repeated.
   */
  async #readOnce(range: ScanRange, sink: RangeSink): Promise<boolean> {
    const { topic, filter, page: { reader } } = this.#options;
    const { isolation } = reader;
    const cluster = this.#cluster;
    const place = { topic, partition: range.partition };
    const fetched = await new RangeReader(cluster, place, {
      from: range.next,
      maxBytes: FETCH_BYTES,
      isolation,
    }).next()
      .catch((error) => {
        if (error instanceof BrokerError && error.code === ErrorCode.OFFSET_OUT_OF_RANGE) return null;
        throw error;
      });
    if (fetched === null) {
      const [bounds] = await startingPoints(cluster, [place], { at: "start" }, isolation);
      const { startOffset, endOffset } = bounds!;
      if (range.next >= startOffset && range.next < endOffset) return false;
      this.hasMissed ||= range.next < startOffset;
      range.next = range.next < startOffset ? Math.min(startOffset, range.end) : range.end;
      return true;
    }
    fetched.endAt(range.end);
    range.next = await reader.read(fetched, { ...sink, cluster, filter });
    this.#bytes += fetched.sizeBytes;
    return true;
  }
}
