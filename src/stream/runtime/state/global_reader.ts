/** Keeps the global tables of an instance up to date. Reads all partitions of their topics from the beginning. */

import { Cluster, type TopicMetadata } from "../../../client/cluster.ts";
import { Fetcher } from "../../../client/consumer/fetcher.ts";
import { startingPoints } from "../../../client/consumer/positions.ts";
import { RangeReader } from "../../../client/consumer/range_reader.ts";
import { BrokerError } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import type { Timer } from "../../../common/platform/platform.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { GlobalTable } from "../../graph/topology.ts";
import type { SourceRecord } from "../../records.ts";
import type { Failure } from "../../task/attempts.ts";
import type { GlobalTables } from "../../task/global_tables.ts";
import { endsTask } from "../../task/task_error.ts";
import { repeat } from "../background.ts";
import { Input } from "../input.ts";

const DELETED_ROWS =
  "the topic of a global table has lost its first records to retention or a trim, so an instance " +
  "that read them earlier may have rows that this one lacks; use cleanup.policy=compact";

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
          `offset ${from} no longer exists, because the topic was trimmed or created again; the global table is reloaded`,
        );
      },
    });
  }

  /**
   * Loads the global tables. Resolves when they have all records that were committed before the call, or when the
   * reader is closed.
   */
  async begin(globalTables: readonly GlobalTable[]): Promise<void> {
    try {
      for (const topic of new Set(globalTables.map(({ topic }) => topic))) {
        const points = await this.#newPartitions(topic, await this.#cluster.topic(topic));
        if (points.some(({ offset }) => offset > 0)) {
          this.#cluster.options.logger.warn(DELETED_ROWS, { topic, reason: `topic "${topic}"` });
        }
        // A key is in two partitions after its topic has grown, and its newer row must come last.
        await readMerged(
          this.#cluster,
          points,
          (record, partition) => this.#apply({ topic, partition }, record),
        );
        for (const point of points) this.#fetcher.add(point, point.endOffset);
      }
    } catch (error) {
      if (!this.#isClosed) throw error;
    }
  }

  /** Keeps reading new records, including those in new partitions. Resolves when the reader is closed. */
  async follow(): Promise<void> {
    if (this.#isClosed) return;
    const often = { what: "check for new partitions", pauseMs: this.#options.metadataMaxAgeMs };
    this.#timer = repeat(this.#cluster.options, () => this.#lookForNew(), often);
    for (let fetched; (fetched = await this.#fetcher.next()) !== null;) {
      for (const record of fetched.records()) {
        const pending = this.#apply(fetched, record);
        if (pending !== undefined) await pending;
      }
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#fetcher.close();
    this.#cluster.close();
  }

  /** Returns the start and end offsets of the partitions that are not read yet, and counts them as read. */
  async #newPartitions(topic: string, { partitions }: Pick<TopicMetadata, "partitions">) {
    const places = partitions.slice(this.#counts.get(topic) ?? 0)
      .map(({ index }) => ({ topic, partition: index }));
    if (places.length === 0) return [];
    const points = await startingPoints(this.#cluster, places, { at: "start" }, "read_committed");
    this.#counts.set(topic, partitions.length);
    return points;
  }

  async #lookForNew(): Promise<void> {
    await this.#cluster.refresh([...this.#counts.keys()]);
    for (const topic of this.#counts.keys()) {
      const known = this.#cluster.known(topic);
      if (known === undefined) continue;
      for (const point of await this.#newPartitions(topic, known)) this.#fetcher.add(point, point.offset);
    }
  }

  /** Applies a record to the global tables. The caller must await a returned promise before the next record. */
  #apply({ topic, partition }: TopicPartition, record: SourceRecord): Promise<void> | undefined {
    const onError = (error: unknown): undefined => {
      if (endsTask(error)) throw error;
      this.#options.failed({ topic, record, error }, partition);
    };
    try {
      return this.#options.tables.update(topic, record)?.catch(onError);
    } catch (error) {
      return onError(error);
    }
  }
}

// Reads the partitions of a topic up to given offsets, merged by time. Each partition keeps its own order.
//
// Used for the initial load of global tables.

/**
 * Passes the committed records from `offset` up to `endOffset` of each partition to `take`, and awaits the promise that
 * it may return. Holds one fetch of each partition in memory.
 */
async function readMerged(
  cluster: Cluster,
  ranges: readonly (TopicPartition & { readonly offset: number; readonly endOffset: number })[],
  take: (record: SourceRecord, partition: number) => Promise<void> | undefined,
): Promise<void> {
  const open = ranges.map((range) => ({
    input: new Input(range, range.offset),
    reader: new RangeReader(cluster, range, {
      from: range.offset,
      to: range.endOffset,
      isolation: "read_committed",
      awaitsTransactions: true,
    }),
  }));
  for (;;) {
    let oldest: Input | null = null;
    for (const { input, reader } of open) {
      while (input.head === null && !reader.isAtEnd) input.add((await reader.next())!);
      if (input.head === null) continue;
      if (oldest === null || input.head.timestamp < oldest.head!.timestamp) oldest = input;
    }
    if (oldest === null) return;
    const pending = take(oldest.head!, oldest.partition);
    if (pending !== undefined) await pending;
    oldest.advance();
  }
}
