/**
 * Partitions the records of REST requests, and caches what that needs to know about each topic.
 *
 * Kafka clients hash keys differently. Unless the request chooses a partitioner, a key gets the one that the topic
 * already uses. A `Target` holds that partitioner, from the config `key.partitioner` or a sample of the topic's
 * records. An exported record is one that was read from a topic and names its origin or its key hash.
 */

import { Placement } from "../../../../admin/records/input/placement.ts";
import { isPlainJson, Target } from "../../../../admin/records/input/target.ts";
import { type KeyHasher, keyHasherOf } from "../../../../admin/records/key_hash.ts";
import { type InputRecord, withWarning } from "../../../../admin/records/originals.ts";
import type { Cluster } from "../../../../client/cluster.ts";
import type { PartitionerChoice, PartitionerName } from "../../../../client/partitioner.ts";
import { TopicPermission } from "../../../../security/acl/permissions.ts";
import type { Sender } from "../../../sender.ts";
import { OPTION_NAMES } from "../record_json.ts";
import { TopicCache } from "../topic_cache.ts";
import type { TargetLookup } from "./target_lookup.ts";

/** Records that are ready for the producer, and their partitioner if it is neither Java's nor the chosen one. */
interface Placed<T> {
  readonly records: readonly T[];
  readonly followed: PartitionerName | null;
}

interface Writer {
  /**
   * The choice of the request; undefined by default. With "keep", exported records stay in the partitions that they
   * name. By default they may be partitioned by key again.
   */
  readonly chosen: PartitionerChoice | undefined;
  /** Whether the sender may read the target topic. */
  readonly mayRead: () => boolean;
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

  /** Chooses the partitions of records. Usually there is nothing to wait for. */
  place<T extends InputRecord>(
    topic: string,
    records: readonly T[],
    { chosen, sender }: {
      readonly chosen: PartitionerChoice | undefined;
      readonly sender: Pick<Sender, "has">;
    },
  ): Placed<T> | Promise<Placed<T>> {
    const writer = { chosen, mayRead: () => sender.has(TopicPermission.READ, topic) };
    if (records.some(isExported)) return this.#placeExport(topic, records, writer);
    const placeIn = (target: Target) => placedAsNew(target, records, writer);
    const target = this.#targetFor(topic, records, chosen);
    return target instanceof Promise ? target.then(placeIn) : placeIn(target);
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

  /** An import bypasses the cache, so that it sees the topic as `sluice produce` would. */
  async #placeExport<T extends InputRecord>(
    topic: string,
    given: readonly T[],
    writer: Writer,
  ): Promise<Placed<T>> {
    const target = await this.#lookup.examine(this.#cluster(), topic);
    const placement = new Placement(this.#cluster(), target, {
      chosen: writer.chosen,
      mayRevealKeys: target.isCompacted && writer.mayRead(),
    });
    for (const record of given) if (placement.needsLookUp(record)) await placement.lookUp(record);
    const { records, followed } = placedBy(placement, given, writer.chosen);
    const isUnknownTopic = target.count === Infinity;
    if (isUnknownTopic) return { records, followed };
    const warning = placement.kept.warning(OPTION_NAMES);
    const warned = (one: T) => warning?.appliesTo(one) ? withWarning(one, warning.text) : one;
    return { records: records.map(warned), followed };
  }
}

const isExported = ({ origin, keyHash }: InputRecord) => origin !== undefined || keyHash !== undefined;

function placedBy<T extends InputRecord>(
  placement: Placement,
  given: readonly T[],
  chosen: PartitionerChoice | undefined,
): Placed<T> {
  const records = given.map((one) => {
    if (!isExported(one) && namesMissingPartition(one, placement.target)) return one;
    const record = placement.placed(one);
    // A record is superseded if a newer one with its key came earlier, from another source partition. Nothing is sent
    // yet, so it need not be dropped: the flag makes the caller send it first, and compaction keeps the newer one.
    return placement.isSuperseded(record) ? { ...record, isSuperseded: true } : record;
  });
  return withFollowed(records, chosen);
}

/** Records that are not exported do not depend on each other, so they need no {@link Placement}. */
function placedAsNew<T extends InputRecord>(
  target: Target,
  given: readonly T[],
  { chosen, mayRead }: Writer,
): Placed<T> {
  const mayRevealKeys = target.isCompacted && mayRead();
  const place = (one: T) =>
    namesMissingPartition(one, target) ? one : target.checked(target.placed(one, chosen, mayRevealKeys));
  return withFollowed(given.map(place), chosen);
}

/** The producer refuses such a record, so the sender learns of the mistake. */
const namesMissingPartition = ({ partition = 0 }: InputRecord, { count }: Target) => partition >= count;

function withFollowed<T extends InputRecord>(
  records: readonly T[],
  chosen: PartitionerChoice | undefined,
): Placed<T> {
  const followed = records.find(({ hash = "java" }) => hash !== "java" && hash !== chosen)?.hash ?? null;
  return { records, followed };
}
