/**
 * Checks and partitions the records of `sluice produce`. Kafka clients hash keys differently, so by default a key
 * follows the partitioner of the topic's existing keys, then that of the exported input, then Java's. A record with an
 * `origin` comes from an export, such as `consume --format json`. For each record, the caller awaits `lookUp`, and then
 * calls `placed`.
 */

import type { Draft, InputRecord } from "../../tools/admin/records/input_record.ts";
import { isPlainJson, mustBeEncoded, NewestCopies, Target } from "../../tools/admin/records/input/target.ts";
import type { Cluster } from "../../client/cluster.ts";
import { outlast } from "../../client/outlast.ts";
import type { PartitionerName } from "../../client/partitioner.ts";
import { defaultProducerOptions } from "../../client/producer/options.ts";
import { partsWithSubject, type SchemaParts } from "../../client/topic_schemas.ts";
import { UsageError } from "../../common/core/errors.ts";
import { RECORD_PARTS } from "../../common/schemas/wire_format.ts";
import { OPTION_NAMES } from "../shared/records/json_record.ts";
import type { Interrupts } from "../shared/terminal/interrupt.ts";
import { hasKeys } from "./input_flags.ts";
import type { ProduceOptions } from "./command.ts";

/** The first byte of a key in the wire format of the schema registry. */
const SCHEMA_MAGIC_BYTE = 0;

interface Parts {
  /** It must have the metadata of the topic, unless that does not exist yet. */
  readonly cluster: Cluster;
  readonly options: ProduceOptions;
  readonly configs: ReadonlyMap<string, string | null>;
  /** Queries the registry that the user has named; undefined for that of the cluster. */
  readonly hasSubject: ((subject: string) => Promise<boolean>) | undefined;
  readonly interrupts: Pick<Interrupts, "asked">;
}

export class Placing {
  readonly #parts: Parts;
  readonly #target: Target;
  readonly #newest = new NewestCopies();
  #subjects: SchemaParts = [];
  /** Whether the topic has been examined for its partitioner and its use of schemas. */
  #isExamined = false;
  /** For the final note: the first partitioner other than Java's that was applied without the user choosing it. */
  #detectedPartitioner: PartitionerName | undefined;

  private constructor(parts: Parts) {
    this.#parts = parts;
    this.#target = new Target(parts.cluster, parts.options.topic, OPTION_NAMES);
  }

  static async open(parts: Parts): Promise<Placing> {
    const { cluster, options, hasSubject } = parts;
    const placing = new Placing(parts);
    await placing.#withRetries(async () => {
      placing.#subjects = await partsWithSubject(cluster, options.topic, hasSubject);
    });
    // The keys are sampled before any input is read, so the pace of the input cannot change the sample.
    if (hasKeys(options)) await placing.#examine();
    return placing;
  }

  async #examine(): Promise<void> {
    if (this.#target.count === Infinity) this.#target.useConfigs(this.#parts.configs);
    else await this.#withRetries(() => this.#target.examine(this.#parts.configs));
    this.#isExamined = true;
  }

  /** Called when a topic that was missing has been created. */
  async onCreated(): Promise<void> {
    if (this.#isExamined) await this.#examine();
  }

  /** Whether the topic has been found to have a schema, so that each record needs a check. */
  get hasSchemas(): boolean {
    return this.#subjects.length > 0 || this.#target.hasSchemas;
  }

  /** Whether {@link lookUp} has yet to examine the topic, which it does for the first JSON object. */
  get awaitsJson(): boolean {
    return !this.#isExamined;
  }

  /** Starts the request that {@link placed} needs for this record. Returns undefined if there is none. */
  lookUp(record: InputRecord): Promise<void> | undefined {
    return this.awaitsJson && isPlainJson(record) ? this.#examine() : undefined;
  }

  /** Retries a lookup during an outage, for up to the producer's default delivery timeout. */
  #withRetries(step: () => Promise<void>): Promise<void> {
    const { cluster, interrupts } = this.#parts;
    return outlast(cluster.options, step, {
      what: "choose the partitions of records",
      timeoutMs: defaultProducerOptions.deliveryTimeoutMs,
      isWanted: () => !interrupts.asked,
    });
  }

  /** Returns the record with its partitioning. Throws `OperationError` if the topic cannot take it. */
  placed(given: InputRecord): InputRecord {
    const { cluster, options: { topic, partition, partitioner, unregistered } } = this.#parts;
    const target = this.#target;
    const checked = unregistered ? { ...given, rawParts: RECORD_PARTS } : given;
    mustBeEncoded(checked, { topic, parts: this.#subjects, names: OPTION_NAMES });
    if (given.timestamp !== undefined) target.checkExpiry(given.timestamp, cluster.options.clock.wallMs());
    // The producer refuses a --partition that does not exist.
    if (partition !== undefined && partition >= target.count) return given;
    const record = target.placed(checked, partition === undefined ? partitioner : "keep");
    const { hash = "java" } = record;
    if (
      partitioner === undefined && target.count > 1 && target.count < Infinity &&
      this.#detectedPartitioner === undefined &&
      hash !== "java" &&
      target.partitionOf(record) !== given.partition
    ) {
      this.#detectedPartitioner = hash;
    }
    return record;
  }

  /** The partitioner that fits the topic, regardless of the input. It is Java's unless only others fit. */
  get #topicPartitioner(): PartitionerName {
    return this.#target.partitionerOf({});
  }

  /** The line to print after the last record, if any. */
  get note(): string | undefined {
    const hash = this.#detectedPartitioner;
    const model = hash === this.#topicPartitioner
      ? `that "${this.#parts.options.topic}" has`
      : "of the input";
    return hash && `keys are partitioned by ${hash}'s hash, like those ${model}`;
  }

  /**
   * Throws {@link UsageError} if a new tombstone has a text key, in a compacted topic with binary keys, where it would
   * delete nothing.
   */
  checkTombstoneKey({ key, origin, rawParts }: Draft): void {
    const { topic } = this.#parts.options;
    if (origin !== undefined || !this.#target.isCompacted || rawParts?.includes("key")) return;
    const isTextKey = key instanceof Uint8Array && key[0] !== SCHEMA_MAGIC_BYTE;
    if (!isTextKey || !this.#target.hasBinaryKeys) return;
    throw new UsageError(
      `this tombstone would delete nothing, because the keys of "${topic}" are not text; pass a schema, as in ` +
        `--key-schema ${topic}-key, or send the key's bytes in the JSON field keyBase64`,
    );
  }

  /** Whether a placed record must be dropped, because it would replace a newer one that is already sent. */
  isSuperseded(record: InputRecord): boolean {
    return this.#newest.isSuperseded(record, this.#target);
  }
}
