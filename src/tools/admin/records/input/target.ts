/**
 * Chooses the partition of each record, for `sluice produce` and REST, from the target topic's config and a sample of
 * its records. No input record affects the choice for another. A record that the topic cannot take as it is meant is
 * refused with an `OperationError`.
 */

import type { Cluster } from "../../../../client/cluster.ts";
import type { FetchedRecord } from "../../../../client/consumer/fetched.ts";
import {
  NO_KEYS,
  type Partitioning,
  partitioningOf,
  placementOf,
  provenPartitioner,
} from "../../../../client/key_placement.ts";
import {
  PARTITIONER_CHOICES,
  PARTITIONER_NAMES,
  type PartitionerChoice,
  type PartitionerName,
  PARTITIONERS,
} from "../../../../client/partitioner.ts";
import type { SchemaParts } from "../../../../client/topic_schemas.ts";
import type { Long } from "../../../../common/core/bytes/long.ts";
import { latin1Of } from "../../../../common/core/text/text_file.ts";
import { isInternalTopic } from "../../../../common/core/topic_names.ts";
import {
  hasSchema,
  isPlainText,
  RECORD_PARTS,
  schemaDataOf,
} from "../../../../common/schemas/wire_format.ts";
import { OperationError } from "../../errors.ts";
import { oneOf, optional } from "../../schema.ts";
import { type InputRecord, withWarning } from "../input_record.ts";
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

/**
 * Throws if one of the `parts` that have a schema in `topic` is plain text. Bytes in Base64, and the records of a
 * topic's own export, are stored as they are.
 */
export function mustBeEncoded(
  record: InputRecord,
  { topic, parts, names }: {
    readonly topic: string;
    readonly parts: SchemaParts;
    readonly names: OptionNames;
  },
): void {
  const part = parts.find((part) => !record.rawParts?.includes(part) && isPlainText(record, part));
  if (part === undefined || (record.origin !== undefined && (record.origin.topic ?? topic) === topic)) return;
  throw new OperationError(
    "invalid",
    `the ${part} is plain JSON or text, but the ${part}s of "${topic}" have a schema; to encode it, pass ` +
      `${
        names[part]
      } with a subject such as ${topic}-${part}, or send its bytes in the JSON field ${part}Base64`,
  );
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
  #encodedParts: SchemaParts = [];
  #isCompacted = false;
  /** Throws if retention may delete a record with this timestamp at once. */
  checkExpiry = expiryCheckOf(new Map());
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
      // The records of Kafka's own topics begin with a version, which looks like a schema id.
      if (isInternalTopic(topic)) return;
      this.#encodedParts = RECORD_PARTS.filter((part) =>
        this.#encodedParts.includes(part) || hasSchema(record, part)
      );
    };
    const sampling = { config, part: "keyed", needsSample: true, onRecord } as const;
    const newest = this.#partitioning = await partitioningOf(client, topic, sampling);
    this.useConfigs(configs);
    if (this.count === 1) return;
    this.#whyUnknown = whyUnknown(newest, topic, this.#names);
    if (!this.#isCompacted || !this.#hasKeys) return;
    // The oldest keys do not select the partitioner. They may contradict the config, as after partitions were added.
    const oldest = await partitioningOf(client, topic, { config: "auto", part: "oldest", needsSample: true });
    this.#isMixed = placementOf(newest) === "other" || !oldest.hashes.includes(this.partitionerOf({}));
  }

  /** Applies the rules that need no records of the topic, which may not exist yet. */
  useConfigs(configs: ReadonlyMap<string, string | null>): void {
    this.#isCompacted = isCompacted(configs);
    this.checkExpiry = expiryCheckOf(configs);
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
    return this.#encodedParts.length > 0;
  }

  get #hasKeys(): boolean {
    return this.#partitioning.keys.length > 0;
  }

  /** The partition to which the producer sends a placed record that has a key. */
  partitionOf({ key, partition, hash = "java" }: InputRecord): number {
    return partition ?? PARTITIONERS[hash](key!, this.count);
  }

  /** Whether all sampled keys begin with a zero byte, as keys with a schema do. */
  get hasBinaryKeys(): boolean {
    return this.#hasKeys && this.#partitioning.keys.every(({ key }) => key[0] === 0);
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
   * - `keyHash` states that the key selected it in the source topic, and `chosen` is not "keep".
   */
  placed<T extends InputRecord>(record: T, chosen: PartitionerChoice | undefined): T {
    const { key, partition, keyHash } = record;
    // The sample may consist of the earlier records of the same import, so only a subject refuses an exported record.
    if (record.origin === undefined) {
      mustBeEncoded(record, { topic: this.topic, parts: this.#encodedParts, names: this.#names });
    }
    const exists = partition !== undefined && partition < this.count;
    if (key === null) return exists || partition === undefined ? record : { ...record, partition: undefined };
    if (chosen !== undefined && chosen !== "keep") return { ...record, partition: undefined, hash: chosen };
    const { config, hashes, isHidden } = this.#partitioning;
    if (exists && (chosen === "keep" || config === "custom")) return record;
    if (exists && partition !== keyHash?.partition) return this.#kept(record);
    if (config === "custom" && this.count > 1) {
      throw new OperationError(
        "invalid",
        `"${this.topic}" has key.partitioner=custom, so the partition of a key is unknown; name a partition, or ` +
          `pass ${this.#names.partitioner}NAME`,
      );
    }
    const hash = this.partitionerOf(record);
    const byKey = partition === undefined && hash === "java"
      ? record
      : { ...record, partition: undefined, hash };
    if (this.#isMixed && record.value === null) {
      // Compaction works per partition, and the key may be in any of them.
      const own = this.partitionOf(byKey);
      return { ...byKey, alsoIn: [...Array(this.count).keys()].filter((one) => one !== own) };
    }
    return this.#whyUnknown === null || (hash !== "java" && !isHidden && hashes.includes(hash))
      ? byKey
      : withWarning(byKey, `the key was partitioned by ${hash}, because ${this.#whyUnknown}`);
  }

  /**
   * Throws if an exported value without `keyHash` would be apart from other records with its key: those that the topic
   * has, or the future ones if the export does not state that its producer chose the partition.
   */
  #kept<T extends InputRecord>(record: T): T {
    const { key, value, partition, origin, keyHash } = record;
    if (origin === undefined || keyHash !== undefined || value === null || !key?.length) return record;
    const proven = this.#hasKeys ? provenPartitioner(this.#partitioning) : null;
    const names = proven !== null ? [proven] : origin.isOfOtherTool ? PARTITIONER_NAMES : null;
    if (names === null || this.count === Infinity) return record;
    if (names.some((name) => PARTITIONERS[name](key, this.count) === partition)) return record;
    const option = this.#names.partitioner;
    throw new OperationError(
      "invalid",
      `the field "partition" is not the partition that the key has in "${this.topic}"; pass ${option}${
        names.join("|")
      } to ` +
        `partition all records by key, or ${option}keep`,
    );
  }
}

// Refuses records that retention may delete as soon as they are stored, because they keep an old timestamp.

/** Kafka's default of `retention.ms`, which is assumed for a topic whose configs cannot be read. */
const DEFAULT_RETENTION_MS = 604_800_000;
/** Younger records are live traffic, which is never refused and needs no request for configs. */
const MIN_AGE_MS = 60_000;

export function mayBeExpired(timestamp: Long | undefined, nowMs: number): boolean {
  return timestamp !== undefined && timestamp >= 0 && timestamp < nowMs - MIN_AGE_MS;
}

/**
 * Returns a function that throws `OperationError` for an expired timestamp. `configs` are those of the topic, or empty if
 * they cannot be read. The message omits the retention, which the sender may not be authorized to read.
 */
function expiryCheckOf(configs: ReadonlyMap<string, string | null>) {
  const known = configs.get("retention.ms") ?? null;
  const retentionMs = Number(known ?? DEFAULT_RETENTION_MS);
  const deletes = retentionMs >= 0 && (configs.get("cleanup.policy") ?? "delete").includes("delete") &&
    configs.get("message.timestamp.type") !== "LogAppendTime";
  const limit = known === null
    ? "the default retention of 7 days (the topic's retention.ms could not be read)"
    : "the topic's retention.ms";
  return (timestamp: Long | undefined, nowMs: number): void => {
    if (!deletes || !mayBeExpired(timestamp, nowMs) || timestamp! >= nowMs - retentionMs) return;
    throw new OperationError(
      "invalid",
      `the field "timestamp" is older than ${limit}, so the record may be deleted at once; raise the retention, ` +
        "or remove the field",
    );
  };
}

// Detects records that would overwrite a newer value when an export is imported into a compacted topic. The source
// topic can have one key in several partitions, if partitions were added or its producers used different partitioners.
// The import merges these into one partition, but the export is not ordered across partitions.

/** The memory for about a million keys. Further keys keep the order of the input. */
const MAX_BYTES = 128 * 1024 * 1024;
const ENTRY_BYTES = 100;

export class NewestCopies {
  /** The newest record so far, by its source topic, target partition and key. */
  readonly #newest = new Map<string, { readonly partition: number; readonly timestamp: number | bigint }>();
  #bytes = 0;

  /**
   * Whether a newer record with this key, from another source partition, came earlier in the input. The caller must
   * then drop this record, or send it before that one. Otherwise remembers this record, so call it in the order of the
   * input.
   */
  isSuperseded(record: InputRecord, target: Pick<Target, "partitionOf" | "isCompacted">): boolean {
    if (!target.isCompacted) return false;
    const { key, origin } = record;
    const { topic = "", partition, timestamp } = origin ?? {};
    if (key === null || partition === undefined || timestamp === undefined) return false;
    const name = `${topic}/${target.partitionOf(record)}/${latin1Of(key)}`;
    const last = this.#newest.get(name);
    if (last !== undefined && last.partition !== partition && last.timestamp > timestamp) return true;
    if (last === undefined) this.#bytes += ENTRY_BYTES + name.length;
    if (last !== undefined || this.#bytes <= MAX_BYTES) this.#newest.set(name, { partition, timestamp });
    return false;
  }
}
