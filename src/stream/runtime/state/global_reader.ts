/** Keeps the global tables of an instance up to date. Reads all partitions of their topics from the beginning. */

import { Cluster, type TopicMetadata } from "../../../client/cluster.ts";
import { Fetcher } from "../../../client/consumer/fetcher.ts";
import { startingPoints } from "../../../client/consumer/positions.ts";
import { BrokerError } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { messageOf } from "../../../core/errors.ts";
import type { Timer } from "../../../platform/platform.ts";
import { ErrorCode } from "../../../protocol/error_codes.ts";
import type { GlobalTables } from "../../task/global_tables.ts";
import type { Failure } from "../../task/task.ts";
import { endsTask } from "../../task/task_error.ts";
import type { GlobalTable } from "../../graph/topology.ts";

interface GlobalReaderOptions {
  readonly tables: GlobalTables;
  /** Called for a record that cannot be parsed. If the callback returns without throwing, the record is skipped. */
  readonly failed: (failure: Failure, partition: number) => void;
  /** How often to look for partitions that were added, in milliseconds. */
  readonly metadataMaxAgeMs: number;
}

export class GlobalReader {
  readonly #cluster: Cluster;
  readonly #fetcher: Fetcher;
  readonly #options: GlobalReaderOptions;
  /** The end offsets that the initial load has not reached yet, by partition. */
  readonly #missing = new Map<string, number>();
  /** How many partitions of each topic are read. */
  readonly #counts = new Map<string, number>();
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(cluster: Cluster["options"], options: GlobalReaderOptions) {
    // Uses a separate connection, so that long polls do not delay other requests.
    this.#cluster = new Cluster(cluster);
    this.#options = options;
    this.#fetcher = new Fetcher(this.#cluster, {
      isolation: "read_committed",
      // Fails on an offset reset, because the tables could keep rows that the topic no longer has. The instance then
      // restarts from its last commit, and rebuilds the tables from the topic.
      onReset: (place, from) => {
        throw new BrokerError(
          `cannot read ${keyOf(place)}`,
          ErrorCode.OFFSET_OUT_OF_RANGE,
          `offset ${from} no longer exists`,
        );
      },
    });
  }

  /**
   * Loads the global tables. Resolves when they have all records that were committed before the call, or when the
   * reader is closed.
   */
  async begin(globalTables: readonly GlobalTable[]): Promise<void> {
    for (const topic of new Set(globalTables.map(({ topic }) => topic))) {
      await this.#readNew(topic, await this.#cluster.topic(topic));
    }
    while (this.#missing.size > 0 && await this.#readOnce());
  }

  /** Keeps reading new records, including those in new partitions. Resolves when the reader is closed. */
  async follow(): Promise<void> {
    this.#setTimer();
    while (await this.#readOnce());
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#fetcher.close();
    this.#cluster.close();
  }

  /** Starts to read the new partitions of a topic. */
  async #readNew(topic: string, { partitions }: Pick<TopicMetadata, "partitions">): Promise<void> {
    const places = partitions.slice(this.#counts.get(topic) ?? 0)
      .map(({ index }) => ({ topic, partition: index }));
    if (places.length === 0) return;
    for (const point of await startingPoints(this.#cluster, places, { at: "start" }, "read_committed")) {
      if (point.offset < point.endOffset) this.#missing.set(keyOf(point), point.endOffset);
      this.#fetcher.add(point, point.offset);
    }
    this.#counts.set(topic, partitions.length);
  }

  #setTimer(): void {
    if (this.#isClosed) return;
    const { timers, logger } = this.#cluster.options;
    this.#timer = timers.after(this.#options.metadataMaxAgeMs, () => {
      this.#lookForNew().catch((error) => {
        if (!this.#isClosed) logger.warn("failed to check for new partitions", { reason: messageOf(error) });
      }).finally(() => this.#setTimer());
    });
  }

  async #lookForNew(): Promise<void> {
    await this.#cluster.refresh([...this.#counts.keys()]);
    for (const topic of this.#counts.keys()) {
      const known = this.#cluster.known(topic);
      if (known !== undefined) await this.#readNew(topic, known);
    }
  }

  /** Fetches once and applies the records to the global tables. Returns false once the reader is closed. */
  async #readOnce(): Promise<boolean> {
    const fetched = await this.#fetcher.next();
    if (fetched === null) return false;
    const { topic, partition } = fetched;
    for (const record of fetched.records()) {
      try {
        const pending = this.#options.tables.update(topic, record);
        if (pending !== undefined) await pending;
      } catch (error) {
        if (endsTask(error)) throw error;
        this.#options.failed({ topic, record, error }, partition);
      }
    }
    const key = keyOf(fetched);
    if (fetched.nextOffset >= (this.#missing.get(key) ?? Infinity)) this.#missing.delete(key);
    return true;
  }
}
