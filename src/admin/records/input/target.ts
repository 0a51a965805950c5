/**
 * Chooses the partition of each record, for `sluice produce` and REST, from the target topic's config and a sample of
 * its records. No input record affects the choice for another. The sample also yields warnings about keys, and about
 * text among keys or values with a schema.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecord } from "../../../client/consumer/fetched.ts";
import {
  NO_KEYS,
  type Partitioning,
  partitioningOf,
  type PlacedKey,
  placementOf,
  provenPartitioner,
} from "../../../client/key_placement.ts";
import {
  PARTITIONER_CHOICES,
  type PartitionerChoice,
  type PartitionerName,
  PARTITIONERS,
} from "../../../client/partitioner.ts";
import { textOf } from "../../../core/bytes/bytes.ts";
import { latin1Of } from "../../../core/text/text_file.ts";
import { hasSchema, RECORD_PARTS, type RecordPart, schemaDataOf } from "../../../schemas/wire_format.ts";
import { oneOf, optional } from "../../schema.ts";
import { type InputRecord, withWarning } from "../originals.ts";
import type { OptionNames } from "./draft.ts";

export const partitionerChoice = optional(oneOf(PARTITIONER_CHOICES, {
  description:
    "Partitions all records by key, as this client does. The default is the topic's partitioner, then " +
    "that of `keyHash`, then `java`. With `keep`, records stay in the partitions that they name.",
}));

export const OPEN_BRACE = 0x7b;

export function isCompacted(configs: ReadonlyMap<string, string | null>): boolean {
  return configs.get("cleanup.policy")?.includes("compact") ?? false;
}

/** Whether a value is a JSON object without a schema. */
export function isPlainJson({ value, headers = [] }: InputRecord): boolean {
  return value?.[0] === OPEN_BRACE && schemaDataOf("value", value, headers) === null;
}

/** Whether a key or value is text without a schema. */
function isPlainText(record: InputRecord, part: RecordPart): boolean {
  const { [part]: bytes, headers = [] } = record;
  return bytes !== null && schemaDataOf(part, bytes, headers) === null && textOf(bytes) !== null;
}

/** Explains why Java's partitioner may be the wrong default for a topic; null if nothing speaks against it. */
function whyUnknown(
  partitioning: Partitioning,
  topic: string,
  names: OptionNames,
): string | null {
  const option = `pass ${names.partitioner}NAME`;
  if (partitioning.isHidden) {
    return `you may not read the keys of "${topic}"; ${option}, or ask for DESCRIBE_CONFIGS and the topic config key.partitioner`;
  }
  const { isConfigured, hashes } = partitioning;
  if (isConfigured || hashes.includes("java") || provenPartitioner(partitioning) !== null) return null;
  return `the sampled keys of "${topic}" do not show its partitioner; set the topic config key.partitioner, or ${option}`;
}

/** The topic that records are written to, as it was before the first of them. */
export class Target {
  readonly topic: string;
  readonly #cluster: Cluster;
  readonly #names: OptionNames;
  #partitioning: Partitioning = NO_KEYS;
  /** The parts that have a schema in a sampled record. */
  readonly #encodedParts = new Set<RecordPart>();
  #isCompacted = false;
  /** For a compacted topic, the partitions of each sampled key. Empty if the partitioner finds them all. */
  readonly #keyPartitions = new Map<string, Set<number>>();
  /** Whether the topic is compacted, and no single partitioner finds its keys. */
  #isMixed = false;
  /** Why the partitioner of the topic is unknown, with advice; null if it is known or makes no difference. */
  #whyUnknown: string | null = null;

  constructor(cluster: Cluster, topic: string, names: OptionNames) {
    this.#cluster = cluster;
    this.topic = topic;
    this.#names = names;
  }

  /** Reads the partitioner and a sample of the topic. `client` sends the requests, and must have its metadata. */
  async examine(
    configs: ReadonlyMap<string, string | null>,
    client = this.#cluster,
  ): Promise<void> {
    const topic = this.topic;
    const config = configs.get("key.partitioner") ?? undefined;
    const onRecord = (record: FetchedRecord) => {
      for (const part of RECORD_PARTS) if (hasSchema(record, part)) this.#encodedParts.add(part);
    };
    const sampling = { config, part: "keyed", needsSample: true, onRecord } as const;
    const newest = this.#partitioning = await partitioningOf(client, topic, sampling);
    this.#isCompacted = isCompacted(configs);
    if (this.count === 1) return;
    this.#whyUnknown = whyUnknown(newest, topic, this.#names);
    if (!this.#isCompacted || !this.hasKeys) return;
    // The oldest keys do not select the partitioner. They may contradict the config, as after partitions were added.
    const oldest = await partitioningOf(client, topic, { config: "auto", part: "oldest", needsSample: true });
    this.#isMixed = placementOf(newest) === "other" || !oldest.hashes.includes(this.partitionerOf({}));
    const keys = [...newest.keys, ...oldest.keys];
    const isFound = ({ key, partition }: PlacedKey) =>
      newest.hashes.every((hash) => PARTITIONERS[hash](key, this.count) === partition);
    if (!this.#isMixed && keys.every(isFound)) return;
    for (const [name, all] of Map.groupBy(keys, ({ key }) => latin1Of(key))) {
      this.#keyPartitions.set(name, new Set(all.map(({ partition }) => partition)));
    }
  }

  /** The number of partitions; infinite while the topic does not exist. */
  get count(): number {
    return this.#cluster.known(this.topic)?.partitions.length ?? Infinity;
  }

  get isCompacted(): boolean {
    return this.#isCompacted;
  }

  /** Whether a sampled key or value has a schema. */
  get hasSchemas(): boolean {
    return this.#encodedParts.size > 0;
  }

  get hasKeys(): boolean {
    return this.#partitioning.keys.length > 0;
  }

  /** The partitioners that the topic's producers may use. */
  get partitioners(): readonly PartitionerName[] {
    return this.#partitioning.hashes;
  }

  /** The partition to which the producer sends a placed record that has a key. */
  partitionOf({ key, partition, hash = "java" }: InputRecord): number {
    return partition ?? PARTITIONERS[hash](key!, this.count);
  }

  /** Whether all sampled keys begin with a zero byte, as keys with a schema do. */
  get hasBinaryKeys(): boolean {
    return this.hasKeys && this.#partitioning.keys.every(({ key }) => key[0] === 0);
  }

  /** The partitioner that an exported record names, unless the topic's keys follow another; else that of the topic. */
  partitionerOf({ keyHash }: Pick<InputRecord, "keyHash">): PartitionerName {
    const { hashes } = this.#partitioning;
    if (keyHash !== undefined && (hashes.length === 0 || hashes.includes(keyHash.name))) return keyHash.name;
    return provenPartitioner(this.#partitioning) ?? "java";
  }

  /**
   * Returns the record for the producer: with a partition, or without one if the producer is to choose. A keyed record
   * keeps the partition that it names, unless
   * - `chosen` names a partitioner,
   * - that partition does not exist, or
   * - `keyHash` shows that the key selected it in the source topic, and `chosen` is not "keep".
   *
   * If the user may not read the topic (`mayRead`), no warning reveals whether the topic has the key.
   */
  placed<T extends InputRecord>(record: T, chosen: PartitionerChoice | undefined, mayRead = true): T {
    const { key, partition, keyHash } = record;
    const exists = partition !== undefined && partition < this.count;
    if (key === null) return exists || partition === undefined ? record : { ...record, partition: undefined };
    if (chosen !== undefined && chosen !== "keep") return { ...record, partition: undefined, hash: chosen };
    if (exists && (chosen === "keep" || partition !== keyHash?.partition)) return record;
    const hash = this.partitionerOf(record);
    const byKey = partition === undefined && hash === "java"
      ? record
      : { ...record, partition: undefined, hash };
    const { hashes, isHidden } = this.#partitioning;
    // `#inCompacted` sends a tombstone to wherever its key is, and has a warning of its own.
    const isCovered = record.value === null && this.#keyPartitions.size > 0;
    const warned =
      this.#whyUnknown === null || isCovered || (hash !== "java" && !isHidden && hashes.includes(hash))
        ? byKey
        : withWarning(byKey, `the key was partitioned by ${hash}, because ${this.#whyUnknown}`);
    return this.#keyPartitions.size > 0 ? this.#inCompacted(warned, mayRead) : warned;
  }

  /**
   * Compaction works per partition. So a tombstone also goes to the other partitions in which its key was sampled
   * (`alsoIn`), while a value only gets a warning.
   */
  #inCompacted<T extends InputRecord>(record: T, mayRead: boolean): T {
    const own = this.partitionOf(record);
    const known = this.#keyPartitions.get(latin1Of(record.key!));
    if (record.value !== null) {
      if (!mayRead || known === undefined || known.has(own)) return record;
      return withWarning(
        record,
        "the key already has a record in another partition, which this one does not replace; to delete it, send a " +
          "tombstone and then the value again",
      );
    }
    const tombstone = known ? { ...record, alsoIn: [...known].filter((one) => one !== own) } : record;
    if (!this.#isMixed || (mayRead && known !== undefined)) return tombstone;
    return withWarning(
      tombstone,
      `the tombstone may miss its key, because no single partitioner fits the keys of "${this.topic}"; ` +
        '"sluice help scripting" shows how to delete it wherever it is',
    );
  }

  /** Adds a warning to text that would be stored among keys or values with a schema. */
  checked<T extends InputRecord>(given: T): T {
    let record = given;
    for (const part of this.#encodedParts) {
      if (!isPlainText(record, part)) continue;
      record = withWarning(
        record,
        `the ${part} is plain JSON or text, but other ${part}s of "${this.topic}" have a schema; to encode it, ` +
          `pass ${this.#names[part]} with a subject such as ${this.topic}-${part}`,
      );
    }
    return record;
  }
}
