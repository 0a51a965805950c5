/** Caches a `TopicWriter` for each topic that one user of REST writes to, and passes the records of a request to it. */

import type { OptionNames } from "../../../../admin/records/input/draft.ts";
import {
  adviceFor,
  isExported,
  isPlainJson,
  mayBeExpired,
  needsPartitioner,
  TopicWriter,
} from "../../../../admin/records/input/topic_writer.ts";
import { type KeyHasher, keyHasherOf } from "../../../../admin/records/key_hash.ts";
import type { InputRecord } from "../../../../admin/records/input_record.ts";
import type { Cluster } from "../../../../../client/cluster.ts";
import type { PartitionerChoice, PartitionerName } from "../../../../../client/partitioner.ts";
import { TopicCache } from "../topic_cache.ts";
import type { TargetLookup } from "./target_lookup.ts";

export const OPTION_NAMES: OptionNames = { key: "keySchema", value: "valueSchema" };
const OPTIONS = { advice: adviceFor(OPTION_NAMES, "?partitioner=") };

/** Records that are ready for the producer, and their partitioner if it is neither Java's nor the chosen one. */
interface Placed<T> {
  readonly records: readonly T[];
  readonly followed: PartitionerName | null;
}

export class TopicWriters {
  readonly #cluster: () => Cluster;
  readonly #lookup: TargetLookup;
  readonly #unexamined = new TopicCache((cluster, topic) => TopicWriter.open(cluster, topic, OPTIONS));
  readonly #forKeys = new TopicCache((cluster, topic) => this.#examine(cluster, topic));
  /**
   * A separate cache for requests that need no partitioner, but whose plain JSON is checked against the topic's use of
   * schemas. A sample from before their writes could make a later request select the wrong partitioner.
   */
  readonly #forJson = new TopicCache((cluster, topic) => this.#examine(cluster, topic));
  readonly #keyHashers = new TopicCache(keyHasherOf);

  constructor(cluster: () => Cluster, lookup: TargetLookup) {
    this.#lookup = lookup;
    this.#cluster = cluster;
  }

  readonly keyHasherOf = (topic: string): KeyHasher | Promise<KeyHasher> =>
    this.#current(this.#keyHashers, topic);

  /** Uses a cached value only if the topic and its configured partitioner are unchanged. */
  #current<T>(cache: TopicCache<T>, topic: string): T | Promise<T> {
    const cluster = this.#cluster();
    const lookup = this.#lookup;
    if (lookup.isInNode) return cache.get(cluster, topic, lookup.configuredPartitioner(topic));
    return lookup.currentPartitioner(cluster, topic).then((config) => cache.get(cluster, topic, config));
  }

  /**
   * Chooses the partitions of records, or throws if the topic cannot take one of them. `chosen` is the partitioner of the
   * request, if it names one. Usually there is nothing to wait for.
   */
  place<T extends InputRecord>(
    topic: string,
    records: readonly T[],
    chosen: PartitionerChoice | undefined,
  ): Placed<T> | Promise<Placed<T>> {
    const placeWith = (writer: TopicWriter): Placed<T> => {
      const placed = records.map((one) => {
        const record = writer.placed(one, chosen);
        // Nothing is sent yet, so a superseded record need not be dropped. The caller sends it before the newer one.
        return writer.isSuperseded(record) ? { ...record, isSuperseded: true } : record;
      });
      const followed = placed.find(({ hash = "java" }) => hash !== "java" && hash !== chosen)?.hash ?? null;
      return { records: placed, followed };
    };
    const writer = this.#writerFor(topic, records, chosen);
    return writer instanceof Promise ? writer.then(placeWith) : placeWith(writer);
  }

  #writerFor(topic: string, records: readonly InputRecord[], chosen: PartitionerChoice | undefined) {
    const cluster = this.#cluster();
    const nowMs = cluster.options.clock.wallMs();
    // An import bypasses the cache, so that it sees the topic as `sluice produce` would.
    if (records.some((one) => isExported(one) || mayBeExpired(one.timestamp, nowMs))) {
      return this.#examine(cluster, topic);
    }
    if ((chosen ?? "keep") === "keep" && records.some(needsPartitioner)) {
      return this.#current(this.#forKeys, topic);
    }
    return (records.some(isPlainJson) ? this.#forJson : this.#unexamined).get(cluster, topic);
  }

  async #examine(cluster: Cluster, topic: string): Promise<TopicWriter> {
    const [writer] = await Promise.all([TopicWriter.open(cluster, topic, OPTIONS), cluster.lookUp([topic])]);
    await this.#lookup.examine(cluster, writer);
    return writer;
  }
}
