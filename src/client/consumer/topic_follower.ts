/**
 * Keeps an in-memory state up to date from a topic with one partition, such as `_schemas`.
 *
 * Nothing runs in the background: the owner calls `read` whenever it needs the current state.
 */

import { ErrorCode } from "../../protocol/error_codes.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError } from "../errors.ts";
import { EARLIEST, findOffsets } from "../offsets.ts";
import { fetchOnce, WithheldError } from "./fetch_once.ts";
import type { FetchedRecords } from "./fetched.ts";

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
   * errors as `fetchOnce`, and `WithheldError`. If the topic does not exist, the state is emptied before the error is
   * thrown.
   */
  async read(cluster: Cluster, maxWaitMs = 0): Promise<void> {
    try {
      while (!await this.#readPiece(cluster, maxWaitMs));
    } catch (error) {
      if (isRefusal(error, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)) this.#restart(null, 0);
      throw error;
    }
  }

  /** Fetches and applies the next records. Returns true if the end of the topic was reached. */
  async #readPiece(cluster: Cluster, maxWaitMs: number): Promise<boolean> {
    const place = { topic: this.#topic, partition: 0 };
    let fetched: FetchedRecords;
    try {
      fetched = await fetchOnce(cluster, place, {
        offset: this.#nextOffset,
        maxBytes: PIECE_BYTES,
        maxWaitMs,
        isolation: "read_committed",
      });
    } catch (error) {
      if (!isRefusal(error, ErrorCode.OFFSET_OUT_OF_RANGE)) throw error;
      const [start] = await findOffsets(cluster, [place], { timestamp: EARLIEST });
      this.#restart(this.#topicId, start!);
      return false;
    }
    const topicId = cluster.known(this.#topic)?.topicId ?? null;
    if (topicId !== this.#topicId) {
      // A new topic id means that the topic was recreated, so reading restarts at offset 0. The records that were just
      // fetched are discarded, unless this fetch also began at offset 0.
      const hasBegun = this.#nextOffset > 0;
      this.#restart(topicId, 0);
      if (hasBegun) return false;
    }
    if (fetched.isWithheld) throw new WithheldError(fetched);
    await this.#state.apply(fetched);
    this.#nextOffset = fetched.nextOffset;
    return fetched.isEmpty || fetched.nextOffset >= fetched.highWatermark;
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
