/** Reads records of one partition from an offset, and can wait for new ones. */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { type Position, type StartingPoint, startingPoints } from "../../../client/consumer/positions.ts";
import { type RangeOptions, RangeReader } from "../../../client/consumer/range_reader.ts";
import { BrokerError } from "../../../client/errors.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import type { Isolation } from "../../../client/offsets.ts";
import { nearestLong } from "../../../common/core/bytes/long.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { refuseMistakenTime } from "../checked_points.ts";
import { FETCH_BYTES } from "./search.ts";
import type { RecordPage } from "./topic_reader.ts";
import { OperationError } from "../errors.ts";

/** The maximum bytes of records that one read fetches. */
const MAX_READ_BYTES = 4_194_304;

/** Returns the current id of a topic. Throws a conflict if the caller's offsets belong to another id. */
export async function checkedTopicId(
  cluster: Cluster,
  topic: string,
  expected: string | undefined,
): Promise<string> {
  if (cluster.current(topic, 0) === undefined) cluster.expire(topic);
  const { topicId } = await cluster.topic(topic);
  if (expected !== undefined && topicId !== expected) throw recreated(topic, { topicId, expected });
  return topicId;
}

function recreated(
  topic: string,
  { topicId, expected }: Record<"topicId" | "expected", string>,
): OperationError {
  return new OperationError(
    "conflict",
    `topic "${topic}" was deleted and recreated: its id is ${topicId}; expected ${expected}`,
    "Read it again from the earliest offset.",
  );
}

/** Resolves `position` to the offset where reading begins. Throws `BrokerError` if that offset is out of range. */
export async function startingPoint(
  cluster: Cluster,
  place: TopicPartition,
  position: Position,
  isolation: Isolation,
): Promise<StartingPoint> {
  if (position.at === "time") await refuseMistakenTime(cluster, [place], position, isolation);
  const [point] = await startingPoints(cluster, [place], position, isolation);
  const { offset, startOffset, endOffset } = point!;
  if (offset >= startOffset && offset <= endOffset) return point!;
  if (offset >= 0 && offset < startOffset && await isServed(cluster, place, offset)) {
    return { ...point!, offset: startOffset };
  }
  throw new BrokerError(
    `cannot read ${place.topic}-${place.partition} at offset ${nearestLong(offset)}`,
    ErrorCode.OFFSET_OUT_OF_RANGE,
    `the partition's log start offset is ${startOffset}, and its end offset is ${endOffset}`,
  );
}

/** Whether the leader accepts an offset below the log start, as it does after the reset of a test cluster. */
async function isServed(cluster: Cluster, place: TopicPartition, offset: number): Promise<boolean> {
  try {
    await new RangeReader(cluster, place, { from: offset, maxBytes: 1, isolation: "read_uncommitted" })
      .next();
    return true;
  } catch (error) {
    if (error instanceof BrokerError && error.code === ErrorCode.OFFSET_OUT_OF_RANGE) return false;
    throw error;
  }
}

interface ReadOptions {
  /** The id of the topic that `offset` belongs to. */
  readonly topicId: string;
  readonly offset: number;
  /** The maximum number of records. */
  readonly limit: number;
  readonly page: RecordPage;
}

export class PartitionRead {
  /** The offset at which the next read continues. */
  nextOffset: number;
  /** The id of the topic that `nextOffset` belongs to. */
  topicId: string;
  readonly #place: TopicPartition;
  readonly #options: ReadOptions;
  #count = 0;

  constructor(place: TopicPartition, options: ReadOptions) {
    this.#place = place;
    this.#options = options;
    this.nextOffset = options.offset;
    this.topicId = options.topicId;
  }

  /** Reads the records that already exist. `onFetched` gets the bytes so far, and may throw to end the read. */
  async takeUpTo(cluster: Cluster, endOffset: number, onFetched: (bytes: number) => void): Promise<void> {
    let bytes = 0;
    // A fetch from this node's own broker needs no I/O, so other requests get their turn first.
    await cluster.options.timers.yield();
    for await (const piece of this.#reader(cluster, { to: endOffset })) {
      await this.#take(cluster, piece);
      bytes += piece.sizeBytes;
      onFetched(bytes);
      if (bytes >= MAX_READ_BYTES || this.#isFull) return;
    }
  }

  /** Waits until at least one record arrives or the timeout expires. */
  async waitForRecords(cluster: Cluster, timeoutMs: number): Promise<void> {
    const { clock } = cluster.options;
    const endMs = clock.monotonicMs() + timeoutMs;
    for (let leftMs = timeoutMs; leftMs > 0 && this.#count === 0; leftMs = endMs - clock.monotonicMs()) {
      const piece = await this.#reader(cluster, { maxWaitMs: Math.ceil(leftMs) }).next();
      if (piece !== null) await this.#take(cluster, piece);
    }
  }

  get #isFull(): boolean {
    return this.#count >= this.#options.limit || this.#options.page.isFull;
  }

  #reader(cluster: Cluster, limits: Pick<RangeOptions, "to" | "maxWaitMs">): RangeReader {
    const { isolation } = this.#options.page.reader;
    return new RangeReader(cluster, this.#place, {
      from: this.nextOffset,
      maxBytes: FETCH_BYTES,
      isolation,
      ...limits,
    });
  }

  async #take(cluster: Cluster, fetched: FetchedRecords): Promise<void> {
    const { page } = this.#options;
    // A read from offset 0 skips nothing of a topic that was recreated meanwhile.
    if (fetched.topicId !== this.topicId && this.nextOffset > 0) {
      throw recreated(fetched.topic, { topicId: fetched.topicId, expected: this.topicId });
    }
    this.topicId = fetched.topicId;
    this.nextOffset = await page.reader.read(fetched, {
      cluster,
      wants: () => !this.#isFull,
      take: (record, origin) => {
        this.#count++;
        page.take(record, origin);
      },
    });
    fetched.release();
  }
}
