/**
 * Chooses the partitions of the records of `sluice produce`. Kafka clients hash keys differently, so by default a key
 * follows the partitioner of the topic's existing keys, then that of the exported input, then Java's. A record with an
 * `origin` comes from an export, such as `consume --format json`. For each record, the caller repeats `lookUp` until it
 * returns undefined, and then calls `placed`. For compacted topics, this class also detects outdated imported records,
 * and tombstones that would delete nothing.
 */

import type { FileScan } from "../../admin/records/input/export_sources.ts";
import type { Draft } from "../../admin/records/input/json_part.ts";
import { Placement } from "../../admin/records/input/placement.ts";
import { isPlainJson, Target } from "../../admin/records/input/target.ts";
import { findOriginal, type InputRecord } from "../../admin/records/originals.ts";
import type { Cluster } from "../../client/cluster.ts";
import { outlast } from "../../client/outlast.ts";
import type { PartitionerName } from "../../client/partitioner.ts";
import { defaultProducerOptions } from "../../client/producer/options.ts";
import { UsageError } from "../../core/errors.ts";
import { counted } from "../../core/text/amounts.ts";
import { OPTION_NAMES } from "../shared/records/json_record.ts";
import type { Interrupts } from "../shared/terminal/interrupt.ts";
import { hasKeys } from "./check_options.ts";
import type { ProduceOptions } from "./command.ts";

/** The first byte of a key in the wire format of the schema registry. */
const SCHEMA_MAGIC_BYTE = 0;

interface Parts {
  /** It must have the metadata of the topic. */
  readonly cluster: Cluster;
  readonly options: ProduceOptions;
  /** The configs of the topic. */
  readonly configs: ReadonlyMap<string, string | null>;
  /** Null unless the input is a JSON file. */
  readonly scan: FileScan | null;
  readonly interrupts: Pick<Interrupts, "asked">;
}

export class Placing {
  readonly #parts: Parts;
  readonly #placement: Placement;
  /** Whether the topic has been examined for its partitioner and its use of schemas. */
  #isExamined = false;
  /** Whether the input was exported from this very topic; undefined until a record names it. */
  #isOwnExport: boolean | undefined;
  /** For the final note: the first partitioner other than Java's that was applied without the user choosing it. */
  #detectedPartitioner: PartitionerName | undefined;

  private constructor(parts: Parts) {
    const { cluster, scan, options: { topic, partition, partitioner } } = parts;
    this.#parts = parts;
    const target = new Target(cluster, topic, OPTION_NAMES);
    const chosen = partition === undefined ? partitioner : "keep";
    this.#placement = new Placement(cluster, target, { chosen, scan });
  }

  static async open(parts: Parts): Promise<Placing> {
    const placing = new Placing(parts);
    // The keys are sampled before any input is read, so the pace of the input cannot change the sample.
    if (hasKeys(parts.options)) await placing.#examine();
    return placing;
  }

  async #examine(): Promise<void> {
    await this.#withRetries(() => this.#placement.target.examine(this.#parts.configs));
    this.#isExamined = true;
  }

  /** Whether the topic has been found to have a schema, so that each record needs a check. */
  get hasSchemas(): boolean {
    return this.#placement.target.hasSchemas;
  }

  /** Whether {@link lookUp} has yet to examine the topic, which it does for the first JSON object. */
  get awaitsJson(): boolean {
    return !this.#isExamined;
  }

  /** Starts the next request that {@link placed} needs for this record. Returns undefined if there is none. */
  lookUp(record: InputRecord): Promise<void> | undefined {
    if (this.awaitsJson && isPlainJson(record)) return this.#examine();
    if (this.#placement.needsLookUp(record)) return this.#withRetries(() => this.#placement.lookUp(record));
    const { cluster, options } = this.#parts;
    if (this.#isOwnExport !== undefined || record.origin?.topic !== options.topic) return undefined;
    return this.#withRetries(async () => {
      this.#isOwnExport = await findOriginal(cluster, record) !== null;
    });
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

  /** Returns the record with its partitioning and warnings, and collects the facts for {@link notes}. */
  placed(given: InputRecord): InputRecord {
    const { partition } = this.#parts.options;
    const { target } = this.#placement;
    if (partition !== undefined) return target.checked(given);
    const record = this.#placement.placed(given);
    const { hash = "java" } = record;
    if (
      this.#placement.followsInput && this.#detectedPartitioner === undefined && hash !== "java" &&
      target.partitionOf(record) !== given.partition
    ) {
      this.#detectedPartitioner = hash;
    }
    return record;
  }

  /** The partitioner that fits the topic, regardless of the input. It is Java's unless only others fit. */
  get #topicPartitioner(): PartitionerName {
    return this.#placement.target.partitionerOf({});
  }

  /** The lines to print after the last record. */
  get notes(): string[] {
    const notes: string[] = [];
    if (this.#detectedPartitioner !== undefined) {
      const isOfTopic = this.#detectedPartitioner === this.#topicPartitioner;
      const model = isOfTopic ? `that "${this.#parts.options.topic}" has` : "of the input";
      notes.push(`keys are partitioned by ${this.#detectedPartitioner}'s hash, like those ${model}`);
    }
    const kept = this.#placement.kept.warning(OPTION_NAMES);
    if (kept) notes.push(`warning: in ${counted(kept.count, "record")}, ${kept.text}`);
    return notes;
  }

  /**
   * Throws {@link UsageError} if a new tombstone has a text key, in a compacted topic with binary keys, where it would
   * delete nothing. An explicit partition, or a partitioner other than "keep", skips the check.
   */
  checkTombstoneKey({ key, origin }: Draft): void {
    const { topic, partition, partitioner = "keep" } = this.#parts.options;
    if (
      origin !== undefined || !this.#placement.target.isCompacted || partition !== undefined ||
      partitioner !== "keep"
    ) {
      return;
    }
    const isTextKey = key instanceof Uint8Array && key[0] !== SCHEMA_MAGIC_BYTE;
    if (!isTextKey || !this.#placement.target.hasBinaryKeys) return;
    throw new UsageError(
      `this tombstone would delete nothing, because the keys of "${topic}" are not text; pass a schema, as in ` +
        `--key-schema ${topic}-key, or send it as text with --partitioner ${this.#topicPartitioner}`,
    );
  }

  /** Whether a placed record must be dropped, because it would replace a newer one that is already sent. */
  isSuperseded(record: InputRecord): boolean {
    return this.#placement.isSuperseded(record);
  }

  /**
   * Whether a record seems to be restored from a backup, so that a changed offset deserves a warning. Its origin names
   * this topic or no topic, and the input was not exported from this same log.
   */
  isRestored({ origin }: InputRecord): boolean {
    const { topic } = this.#parts.options;
    return origin !== undefined && (origin.topic ?? topic) === topic && !this.#isOwnExport;
  }
}
