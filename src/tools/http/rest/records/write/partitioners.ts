/**
 * Checks and partitions the records of REST requests, and caches what that needs to know about each topic.
 *
 * Kafka clients hash keys differently. Unless the request chooses a partitioner, a key gets the one that the topic
 * already uses. A `Target` holds that partitioner, from the config `key.partitioner` or a sample of the topic's
 * records. An exported record is one that was read from a topic and names its origin or its key hash.
 */

import {
  isPlainJson,
  mayBeExpired,
  mustBeEncoded,
  NewestCopies,
  Target,
} from "../../../../admin/records/input/target.ts";
import { type KeyHasher, keyHasherOf } from "../../../../admin/records/key_hash.ts";
import type { InputRecord } from "../../../../admin/records/input_record.ts";
import type { Cluster } from "../../../../../client/cluster.ts";
import type { PartitionerChoice, PartitionerName } from "../../../../../client/partitioner.ts";
import { partsWithSubject, type SchemaParts } from "../../../../../client/topic_schemas.ts";
import { OPTION_NAMES } from "../record_json.ts";
import { TopicCache } from "../topic_cache.ts";
import type { TargetLookup } from "./target_lookup.ts";

/** Records that are ready for the producer, and their partitioner if it is neither Java's nor the chosen one. */
interface Placed<T> {
  readonly records: readonly T[];
  readonly followed: PartitionerName | null;
}

export class Partitioners {
  readonly #cluster: () => Cluster;
  readonly #lookup: TargetLookup;
  readonly #targets = new TopicCache((cluster, topic) => this.#lookup.examine(cluster, topic));
  /**
   * A separate cache for requests that need no partitioner, but whose plain JSON is checked against the topic's use of
   * schemas. A sample from before their writes could make a later request select the wrong partitioner.
   */
  readonly #schemaTargets = new TopicCache((cluster, topic) => this.#lookup.examine(cluster, topic));
  readonly #subjects = new TopicCache(partsWithSubject);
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
    const cluster = this.#cluster();
    const nowMs = cluster.options.clock.wallMs();
    // An import bypasses the cache, so that it sees the topic as `sluice produce` would.
    const isImport = records.some((one) => isExported(one) || mayBeExpired(one.timestamp, nowMs));
    const target = isImport ? this.#lookup.examine(cluster, topic) : this.#targetFor(topic, records, chosen);
    const subjects = this.#subjects.get(cluster, topic);
    const placeIn = (target: Target, parts: SchemaParts): Placed<T> => {
      const newest = new NewestCopies();
      const placed = records.map((one) => {
        mustBeEncoded(one, { topic, parts, names: OPTION_NAMES });
        target.checkExpiry(one.timestamp, nowMs);
        // The producer refuses a new record for a missing partition, so the sender learns of the mistake.
        if (!isExported(one) && (one.partition ?? 0) >= target.count) return one;
        const record = target.placed(one, chosen);
        // Nothing is sent yet, so a superseded record need not be dropped. The caller sends it before the newer one.
        return newest.isSuperseded(record, target) ? { ...record, isSuperseded: true } : record;
      });
      const followed = placed.find(({ hash = "java" }) => hash !== "java" && hash !== chosen)?.hash ?? null;
      return { records: placed, followed };
    };
    return target instanceof Promise || subjects instanceof Promise
      ? Promise.all([target, subjects]).then((found) => placeIn(...found))
      : placeIn(target, subjects);
  }

  #targetFor(topic: string, records: readonly InputRecord[], chosen: PartitionerChoice | undefined) {
    const cluster = this.#cluster();
    const followsTopic = chosen === undefined || chosen === "keep";
    const needsPartitioner = followsTopic &&
      records.some(({ key, partition }) => key !== null && partition === undefined);
    if (needsPartitioner) return this.#current(this.#targets, topic);
    return records.some(isPlainJson)
      ? this.#schemaTargets.get(cluster, topic)
      : new Target(cluster, topic, OPTION_NAMES);
  }
}

const isExported = ({ origin, keyHash }: InputRecord) => origin !== undefined || keyHash !== undefined;
