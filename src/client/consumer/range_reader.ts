/**
 * Reads one partition from one offset to another. It delivers the whole range, or fails with the cause.
 *
 * Leader changes, throttling and slow reads from tiered storage are retried. An offset counts as read only if the broker
 * has returned its batch or a later one, so compaction gaps and transaction markers are passed, but an empty response
 * never ends a range.
 */

import { assert } from "../../common/core/assert.ts";
import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError } from "../errors.ts";
import { keyOf } from "../group/topic_partitions.ts";
import type { TopicPartition } from "../leaders.ts";
import { fetchOnce, type FetchOnceOptions } from "./fetch_once.ts";
import type { FetchedRecords } from "./fetched.ts";

const DEFAULT_FETCH_BYTES = 1_048_576;
/** An open transaction is polled, because a waiting fetch would delay the other requests of its connection. */
const TRANSACTION_POLL_MS = 20;

/** An `emptyRetryMs` for callers that would rather do without the records than wait for them. */
export const BRIEF_RETRY_MS = 2_000;

export interface RangeOptions extends Omit<FetchOnceOptions, "offset" | "maxBytes"> {
  readonly from: number;
  /** The first offset that is not read. Default: the end of the log at the time of the first response. */
  readonly to?: number;
  /** The maximum size of one piece, unless a single batch is larger. Default: 1 MiB. */
  readonly maxBytes?: number;
  /** Whether an open transaction below `to` is awaited without a deadline. Its own timeout will end it. */
  readonly awaitsTransactions?: boolean;
  /** Checked after each fetch. If it returns false, the reader ends early. */
  readonly isWanted?: () => boolean;
}

/** The broker has records at an offset, but has not returned them in time. */
export class WithheldError extends BrokerError {
  constructor(fetched: FetchedRecords) {
    super(
      actionOf(fetched),
      ErrorCode.REQUEST_TIMED_OUT,
      fetched.fromOffset < fetched.endOffset
        ? `the broker returns no records, although the partition ends at offset ${fetched.endOffset}`
        : `a transaction is still open at offset ${fetched.endOffset}`,
    );
  }
}

const actionOf = (fetched: FetchedRecords) => `cannot read ${keyOf(fetched)} at offset ${fetched.fromOffset}`;

export class RangeReader {
  /** All records of the range below this offset have been delivered. */
  offset: number;
  /** The high watermark in the last response; -1 before the first. */
  highWatermark = -1;
  /** The id of the topic that is being read; the zero id before the first response, or if the broker has no ids. */
  topicId: string = ZERO_UUID;
  readonly #cluster: Cluster;
  readonly #place: TopicPartition;
  readonly #options: RangeOptions;
  #to: number | undefined;

  constructor(cluster: Cluster, place: TopicPartition, options: RangeOptions) {
    this.#cluster = cluster;
    this.#place = place;
    this.#options = options;
    this.offset = options.from;
    this.#to = options.to;
  }

  get isAtEnd(): boolean {
    return this.offset >= (this.#to ?? Infinity);
  }

  /**
   * Returns the next piece, or null at the end of the range. A piece always advances {@link offset}, but may have no
   * visible record. Throws {@link WithheldError}, `BrokerError` with OFFSET_OUT_OF_RANGE if the log does not have the
   * rest of the range, `DecodeError` for a corrupt batch, and the errors of `askLeaders`.
   */
  async next(): Promise<FetchedRecords | null> {
    const cluster = this.#cluster;
    const { awaitsTransactions, isWanted, emptyRetryMs = cluster.options.requestTimeoutMs } = this.#options;
    let retries: Retries | undefined;
    while (!this.isAtEnd) {
      const fetched = await this.#fetch();
      if (isWanted?.() === false) return null;
      this.#to ??= Math.max(fetched.endOffset, fetched.nextOffset);
      if (fetched.nextOffset > this.offset) {
        fetched.endAt(this.#to);
        assert(fetched.nextOffset > this.offset, "a piece advances the reader");
        this.offset = fetched.nextOffset;
        return fetched;
      }
      if (this.isAtEnd) break;
      if (this.offset < fetched.endOffset) throw new WithheldError(fetched);
      const isInTransaction = this.offset < fetched.highWatermark;
      if (isInTransaction && awaitsTransactions) {
        await cluster.options.timers.sleep(TRANSACTION_POLL_MS);
        continue;
      }
      // For a moment, the high watermark of a new leader can be lower than that of the former one.
      retries ??= new Retries(cluster.options, { timeoutMs: emptyRetryMs });
      if (await retries.next()) continue;
      if (isInTransaction) throw new WithheldError(fetched);
      const reason = `the partition ends at offset ${fetched.highWatermark}; expected ${this.#to}`;
      throw new BrokerError(actionOf(fetched), ErrorCode.OFFSET_OUT_OF_RANGE, reason);
    }
    return null;
  }

  /** Yields to the event loop between pieces, because a fetch from this node's own broker needs no I/O. */
  async *[Symbol.asyncIterator](): AsyncGenerator<FetchedRecords, void> {
    for (let piece = await this.next(); piece !== null; piece = await this.next()) {
      yield piece;
      if (!this.isAtEnd) await this.#cluster.options.timers.yield();
    }
  }

  async #fetch(): Promise<FetchedRecords> {
    const options = { maxBytes: DEFAULT_FETCH_BYTES, ...this.#options, offset: this.offset };
    const fetched = await fetchOnce(this.#cluster, this.#place, options);
    if (this.topicId !== ZERO_UUID && fetched.topicId !== this.topicId) {
      throw new BrokerError(
        actionOf(fetched),
        ErrorCode.OFFSET_OUT_OF_RANGE,
        "the topic was deleted and recreated",
      );
    }
    this.topicId = fetched.topicId;
    this.highWatermark = fetched.highWatermark;
    return fetched;
  }
}
