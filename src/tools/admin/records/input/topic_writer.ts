/**
 * The way into a topic for the commands, REST and the client library. It applies the rules of the topic to each record:
 * its schemas, its partitioner, and what compaction and retention would do with the record. The rules come from the
 * topic's subjects, its configs and a sample of its records. No record affects the partition of another. A record that
 * the topic cannot take as it is meant is refused with an `OperationError`.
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
import { partsWithSubject, type SchemaParts } from "../../../../client/topic_schemas.ts";
import type { Long } from "../../../../common/core/bytes/long.ts";
import { OPEN_OBJECT } from "../../../../common/core/text/json_characters.ts";
import { latin1Of } from "../../../../common/core/text/text_file.ts";
import { isInternalTopic } from "../../../../common/core/topic_names.ts";
import {
  hasSchema,
  isPlainText,
  RECORD_PARTS,
  type RecordPart,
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

type Configs = ReadonlyMap<string, string | null>;

/** The first byte of a key in the wire format of the schema registry. */
const SCHEMA_MAGIC_BYTE = 0;

/** What a refusal tells the user to do, in the terms of their interface. */
export interface Advice {
  /** How to encode a key or value with the subject of `topic`, or to store its bytes. */
  schema(part: RecordPart, topic: string): string;
  /** How to choose one of these partitioners. */
  partitioner(names: string): string;
}

/** Returns the advice for an interface that takes records in JSON. `partitioner` is followed by a name. */
export function adviceFor(names: OptionNames, partitioner: string): Advice {
  return {
    schema: (part, topic) =>
      `pass ${
        names[part]
      } with a subject such as ${topic}-${part}, or send its bytes in the JSON field ${part}Base64`,
    partitioner: (choices) => `pass ${partitioner}${choices}`,
  };
}

export interface WriterOptions {
  readonly advice: Advice;
  /** Queries a registry that the user has named. By default the cluster's own is queried. */
  readonly hasSubject?: ((subject: string) => Promise<boolean>) | undefined;
  /**
   * Whether a record that names a partition which the topic lacks gets another. Otherwise the producer refuses it, so
   * that its sender learns of the mistake. By default only an exported record gets another.
   */
  readonly replacesMissingPartitions?: boolean;
  /** Whether the user has chosen to write without schema ids, so that plain text is meant. */
  readonly ignoresSchemas?: boolean;
}

export function isCompacted(configs: Configs): boolean {
  return configs.get("cleanup.policy")?.includes("compact") ?? false;
}

/** Whether a value is a JSON object without a schema. {@link TopicWriter.examine} shows whether it needs one. */
export function isPlainJson({ value, headers = [] }: InputRecord): boolean {
  return value !== null && value[0] === OPEN_OBJECT && schemaDataOf("value", value, headers) === null;
}

/** Whether the partitioner of the topic decides where a record goes. */
export function needsPartitioner({ key = null, partition }: { key?: unknown; partition?: unknown }): boolean {
  return key !== null && partition === undefined;
}

export function isExported({ origin, keyHash }: InputRecord): boolean {
  return origin !== undefined || keyHash !== undefined;
}

/** Explains why Java's partitioner may be the wrong default for a topic; null if nothing speaks against it. */
function whyUnknown(
  partitioning: Partitioning,
  topic: string,
  advice: Advice,
): string | null {
  const option = advice.partitioner("NAME");
  if (partitioning.isHidden) {
    return `you may not read the keys of "${topic}"; ${option}, or ask for DESCRIBE_CONFIGS and the topic config key.partitioner`;
  }
  const { isConfigured, hashes } = partitioning;
  if (isConfigured || hashes.includes("java") || provenPartitioner(partitioning) !== null) return null;
  return `the sampled keys of "${topic}" do not show its partitioner; set the topic config key.partitioner, or ${option}`;
}

/** A topic as it was before the first record. Until it is examined, only its subjects are known. */
export class TopicWriter {
  readonly topic: string;
  readonly #cluster: Cluster;
  readonly #options: WriterOptions;
  /** The parts that have a subject. */
  readonly #subjects: SchemaParts;
  /** The parts that have a subject, or a schema in a sampled record. */
  #encodedParts: SchemaParts;
  #partitioning: Partitioning = NO_KEYS;
  #isCompacted = false;
  /** Throws if retention may delete a record with this timestamp at once. */
  #checkExpiry: ((timestamp: Long, nowMs: number) => void) | null = null;
  /** Whether the topic is compacted, and no single partitioner finds its keys. */
  #isMixed = false;
  /** Why the partitioner of the topic is unknown, with advice; null if it is known or makes no difference. */
  #whyUnknown: string | null = null;
  readonly #newest = new NewestCopies();

  private constructor(
    cluster: Cluster,
    topic: string,
    options: WriterOptions & { readonly subjects: SchemaParts },
  ) {
    this.#cluster = cluster;
    this.topic = topic;
    this.#options = options;
    this.#subjects = this.#encodedParts = options.subjects;
  }

  static async open(cluster: Cluster, topic: string, options: WriterOptions): Promise<TopicWriter> {
    const subjects = await partsWithSubject(cluster, topic, options.hasSubject);
    return new TopicWriter(cluster, topic, { ...options, subjects });
  }

  /**
   * Reads only the partitioner. That suffices for an application, whose code states its formats and its timestamps.
   * The cluster must have the metadata of the topic.
   */
  async findPartitioner(): Promise<void> {
    if (this.count > 1) {
      this.#usePartitioning(await partitioningOf(this.#cluster, this.topic, { part: "keyed" }));
    }
  }

  /**
   * Applies the configs, and reads the partitioner and a sample of the topic unless that does not exist yet. `client`
   * sends the requests, and must have its metadata.
   */
  async examine(configs: Configs, client = this.#cluster): Promise<void> {
    const topic = this.topic;
    this.#isCompacted = isCompacted(configs);
    this.#checkExpiry = expiryCheckOf(configs);
    if (this.count === Infinity) return;
    const config = configs.get("key.partitioner") ?? undefined;
    const onRecord = (record: FetchedRecord) => {
      // The records of Kafka's own topics begin with a version, which looks like a schema id.
      if (isInternalTopic(topic)) return;
      this.#encodedParts = RECORD_PARTS.filter((part) =>
        this.#encodedParts.includes(part) || hasSchema(record, part)
      );
    };
    const newest = await partitioningOf(client, topic, {
      config,
      part: "keyed",
      needsSample: true,
      onRecord,
    });
    this.#usePartitioning(newest);
    if (this.count === 1 || !this.#isCompacted || !this.#hasKeys) return;
    // The oldest keys do not select the partitioner. They may contradict the config, as after partitions were added.
    const oldest = await partitioningOf(client, topic, { config: "auto", part: "oldest", needsSample: true });
    this.#isMixed = placementOf(newest) === "other" || !oldest.hashes.includes(this.partitionerOf({}));
  }

  #usePartitioning(partitioning: Partitioning): void {
    this.#partitioning = partitioning;
    if (this.count > 1) this.#whyUnknown = whyUnknown(partitioning, this.topic, this.#options.advice);
  }

  /** The config `key.partitioner` as it was read; undefined if it was not, or is not available. */
  get partitionerConfig(): string | undefined {
    return this.#partitioning.config;
  }

  /** The number of partitions; infinite while the topic does not exist. */
  get count(): number {
    return this.#cluster.known(this.topic)?.partitions.length ?? Infinity;
  }

  /** Whether the topic has a subject, or a sampled key or value has a schema. */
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

  /** The partitioner that an exported record names, unless the topic's keys follow another; else that of the topic. */
  partitionerOf({ keyHash }: Pick<InputRecord, "keyHash">): PartitionerName {
    const { hashes } = this.#partitioning;
    if (keyHash !== undefined && (hashes.length === 0 || hashes.includes(keyHash.name))) return keyHash.name;
    return provenPartitioner(this.#partitioning) ?? "java";
  }

  /**
   * Checks a record, and returns it for the producer: with a partition, or without one if the producer is to choose. A
   * keyed record keeps the partition that it names, unless
   * - `chosen` names a partitioner,
   * - that partition does not exist, or
   * - `keyHash` states that the key selected it in the source topic, and `chosen` is not "keep".
   */
  placed<T extends InputRecord>(record: T, chosen: PartitionerChoice | undefined): T {
    const { key, value, partition, timestamp, keyHash } = record;
    if (value === null && this.#isCompacted) this.#mustDeleteKey(record);
    if (this.hasSchemas && !this.#options.ignoresSchemas) this.#mustBeEncoded(record);
    if (timestamp !== undefined) this.#checkExpiry?.(timestamp, this.#cluster.options.clock.wallMs());
    const exists = partition !== undefined && partition < this.count;
    if (
      partition !== undefined && !exists && !(this.#options.replacesMissingPartitions ?? isExported(record))
    ) {
      return record;
    }
    if (key === null) return exists || partition === undefined ? record : { ...record, partition: undefined };
    if (chosen !== undefined && chosen !== "keep") return { ...record, partition: undefined, hash: chosen };
    const { config, hashes, isHidden } = this.#partitioning;
    if (exists && (chosen === "keep" || config === "custom")) return record;
    if (exists && partition !== keyHash?.partition) return this.#kept(record);
    if (config === "custom" && this.count > 1) {
      throw new OperationError(
        "invalid",
        `"${this.topic}" has key.partitioner=custom, so the partition of a key is unknown; name a partition, or ` +
          this.#options.advice.partitioner("NAME"),
      );
    }
    const hash = this.partitionerOf(record);
    const byKey = partition === undefined && hash === "java"
      ? record
      : { ...record, partition: undefined, hash };
    if (this.#isMixed && value === null) {
      // Compaction works per partition, and the key may be in any of them.
      const own = this.partitionOf(byKey);
      return { ...byKey, alsoIn: [...Array(this.count).keys()].filter((one) => one !== own) };
    }
    return this.#whyUnknown === null || (hash !== "java" && !isHidden && hashes.includes(hash))
      ? byKey
      : withWarning(byKey, `the key was partitioned by ${hash}, because ${this.#whyUnknown}`);
  }

  /**
   * Whether a placed record would replace a newer one of the same import in a compacted topic. The caller must then drop
   * it, or send it before that one. Call it in the order of the input.
   */
  isSuperseded(record: InputRecord): boolean {
    return this.#isCompacted && this.#newest.isSuperseded(record, this);
  }

  /**
   * Throws if a part with a schema is plain text. Raw bytes, and the records of the topic's own export, are stored as
   * they are. The sample may consist of the earlier records of the same import, so only a subject refuses an export.
   */
  #mustBeEncoded(record: InputRecord): void {
    const { topic } = this;
    const { origin, rawParts } = record;
    if (origin !== undefined && (origin.topic ?? topic) === topic) return;
    for (const part of origin === undefined ? this.#encodedParts : this.#subjects) {
      if (rawParts?.includes(part) || !isPlainText(record, part)) continue;
      throw new OperationError(
        "invalid",
        `the ${part} is plain JSON or text, but the ${part}s of "${topic}" have a schema; to encode it, ` +
          this.#options.advice.schema(part, topic),
      );
    }
  }

  /** Throws if a new tombstone has a text key, while all sampled keys begin as keys with a schema do. */
  #mustDeleteKey({ key, origin, rawParts }: InputRecord): void {
    if (key === null || key[0] === SCHEMA_MAGIC_BYTE || origin !== undefined || rawParts?.includes("key")) {
      return;
    }
    if (!this.#hasKeys || this.#partitioning.keys.some(({ key }) => key[0] !== SCHEMA_MAGIC_BYTE)) return;
    throw new OperationError(
      "invalid",
      `this tombstone would delete nothing, because the keys of "${this.topic}" are not text; ` +
        this.#options.advice.schema("key", this.topic),
    );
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
    const { partitioner } = this.#options.advice;
    throw new OperationError(
      "invalid",
      `the field "partition" is not the partition that the key has in "${this.topic}"; ` +
        `${partitioner(names.join("|"))} to partition all records by key, or ${partitioner("keep")}`,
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
function expiryCheckOf(configs: Configs) {
  const known = configs.get("retention.ms") ?? null;
  const retentionMs = Number(known ?? DEFAULT_RETENTION_MS);
  const deletes = retentionMs >= 0 && (configs.get("cleanup.policy") ?? "delete").includes("delete") &&
    configs.get("message.timestamp.type") !== "LogAppendTime";
  const limit = known === null
    ? "the default retention of 7 days (the topic's retention.ms could not be read)"
    : "the topic's retention.ms";
  return (timestamp: Long, nowMs: number): void => {
    if (!deletes || !mayBeExpired(timestamp, nowMs) || timestamp >= nowMs - retentionMs) return;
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

class NewestCopies {
  /** The newest record so far, by its source topic, target partition and key. */
  readonly #newest = new Map<string, { readonly partition: number; readonly timestamp: number | bigint }>();
  #bytes = 0;

  /** Whether a newer record with this key, from another source partition, came earlier. Otherwise remembers this one. */
  isSuperseded(record: InputRecord, writer: TopicWriter): boolean {
    const { key, origin } = record;
    const { topic = "", partition, timestamp } = origin ?? {};
    if (key === null || partition === undefined || timestamp === undefined) return false;
    const name = `${topic}/${writer.partitionOf(record)}/${latin1Of(key)}`;
    const last = this.#newest.get(name);
    if (last !== undefined && last.partition !== partition && last.timestamp > timestamp) return true;
    if (last === undefined) this.#bytes += ENTRY_BYTES + name.length;
    if (last !== undefined || this.#bytes <= MAX_BYTES) this.#newest.set(name, { partition, timestamp });
    return false;
  }
}
