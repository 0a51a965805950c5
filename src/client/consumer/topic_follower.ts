/**
 * Keeps an in-memory state up to date from a topic with one partition, such as `_schemas`.
 *
 * Nothing runs in the background: the owner calls `read` whenever it needs the current state.
 */

import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError } from "../errors.ts";
import { EARLIEST, findOffsets } from "../offsets.ts";
import type { FetchedRecords } from "./fetched.ts";
import { RangeReader } from "./range_reader.ts";

/** The maximum size of one fetch, in bytes. */
const PIECE_BYTES = 4_194_304;

/** The in-memory state that is built by applying the topic's records. */
export interface TopicState {
  /** Empties the state. Called when the topic was created again, or when records were deleted before they were read. */
  clear(): void;
  apply(fetched: FetchedRecords): void | Promise<void>;
}

export class TopicFollower {
  readonly #topic: string;
  readonly #state: TopicState;
  #topicId: string | null = null;
  #nextOffset = 0;

  constructor(topic: string, state: TopicState) {
    this.#topic = topic;
    this.#state = state;
  }

  /** Whether the topic existed at the last {@link read}. */
  get exists(): boolean {
    return this.#topicId !== null;
  }

  /**
   * Applies all new committed records. If there are none, waits up to `maxWaitMs` for the first one. Throws the same
   * errors as `RangeReader`. If the topic does not exist, the state is emptied before the error is thrown.
   */
  async read(cluster: Cluster, maxWaitMs = 0): Promise<void> {
    try {
      while (!await this.#readToEnd(cluster, maxWaitMs));
    } catch (error) {
      if (isRefusal(error, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)) this.#restart(null, 0);
      throw error;
    }
  }

  /** Applies the new records. Returns false if the state had to be emptied, so that reading must begin again. */
  async #readToEnd(cluster: Cluster, maxWaitMs: number): Promise<boolean> {
    const place = { topic: this.#topic, partition: 0 };
    const reader = new RangeReader(cluster, place, {
      from: this.#nextOffset,
      maxBytes: PIECE_BYTES,
      maxWaitMs,
      isolation: "read_committed",
    });
    try {
      for await (const piece of reader) {
        if (!this.#continuesIn(reader.topicId)) return false;
        await this.#state.apply(piece);
        this.#nextOffset = piece.nextOffset;
      }
      return this.#continuesIn(reader.topicId);
    } catch (error) {
      if (!isRefusal(error, ErrorCode.OFFSET_OUT_OF_RANGE)) throw error;
      const [start] = await findOffsets(cluster, [place], { timestamp: EARLIEST });
      this.#restart((await cluster.topic(this.#topic)).topicId, start!);
      return false;
    }
  }

  /** A new topic id means that the topic was recreated. The current read is then valid only if it began at offset 0. */
  #continuesIn(topicId: string): boolean {
    if (topicId === this.#topicId) return true;
    const isAtStart = this.#nextOffset === 0;
    this.#restart(topicId, 0);
    return isAtStart;
  }

  #restart(topicId: string | null, offset: number): void {
    this.#state.clear();
    this.#topicId = topicId;
    this.#nextOffset = offset;
  }
}

function isRefusal(error: unknown, code: number): boolean {
  return error instanceof BrokerError && error.code === code;
}
