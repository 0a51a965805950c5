/** Reads all partitions of some topics without a group. Partitions that are added later are read from their start. */

import { messageOf } from "../../core/errors.ts";
import type { Cluster } from "../cluster.ts";
import { keyOf } from "../group/topic_partitions.ts";
import { Repeater } from "../repeater.ts";
import type { FetchedRecords } from "./fetched.ts";
import { Fetcher } from "./fetcher.ts";
import type { FetcherOptions } from "./options.ts";
import { type Position, startingPoints } from "./positions.ts";

interface TopicsReaderOptions {
  readonly topics: readonly string[];
  readonly startAt: Position;
  readonly fetcher: Partial<FetcherOptions>;
}

const LOOKUP_INTERVAL_MS = 10_000;

export class TopicsReader {
  readonly #cluster: Cluster;
  readonly #options: TopicsReaderOptions;
  readonly #fetcher: Fetcher;
  readonly #lookups: Repeater;
  readonly #begun = new Set<string>();
  #isClosed = false;

  constructor(cluster: Cluster, options: TopicsReaderOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#fetcher = new Fetcher(cluster, options.fetcher);
    this.#lookups = new Repeater(cluster.options.timers, () => this.#lookUpPartitions());
  }

  /** Waits for the next records of any partition, as `Fetcher.next` does. */
  async next(): Promise<FetchedRecords | null> {
    if (this.#begun.size === 0) {
      await this.#addPartitions(this.#options.startAt);
      void this.#lookups.run();
    }
    return await this.#fetcher.next();
  }

  close(): void {
    this.#isClosed = true;
    this.#lookups.stop();
    this.#fetcher.close();
  }

  async #lookUpPartitions(): Promise<number> {
    try {
      await this.#cluster.refresh(this.#options.topics);
      await this.#addPartitions({ at: "start" });
    } catch (error) {
      const { logger } = this.#cluster.options;
      if (!this.#isClosed) logger.warn("failed to check for new partitions", { reason: messageOf(error) });
    }
    return LOOKUP_INTERVAL_MS;
  }

  async #addPartitions(position: Position): Promise<void> {
    const { topics, fetcher: { isolation } } = this.#options;
    const places = (await Promise.all(topics.map((topic) => this.#cluster.topic(topic))))
      .flatMap(({ name, partitions }) => partitions.map(({ index }) => ({ topic: name, partition: index })))
      .filter((place) => !this.#begun.has(keyOf(place)));
    for (const point of await startingPoints(this.#cluster, places, position, isolation)) {
      this.#begun.add(keyOf(point));
      this.#fetcher.add(point, point.offset);
    }
  }
}
