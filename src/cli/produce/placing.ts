/** Chooses the partitions of the records of `sluice produce`, and reports how. */

import { ExportSources, type FileScan } from "../../admin/records/input/export_sources.ts";
import type { Draft } from "../../admin/records/input/json_part.ts";
import { isCompacted, isPlainJson, Target } from "../../admin/records/input/target.ts";
import { findOriginal, type InputRecord, withWarning } from "../../admin/records/originals.ts";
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
import { NewestCopies } from "../../admin/records/input/newest_copies.ts";
import { KeptPartitions } from "../../admin/records/input/kept_partitions.ts";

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
  readonly #target: Target;
  /** Null if the partitions of exported records make no difference. */
  readonly #sources: ExportSources | null;
  /** Null unless the topic is compacted. */
  readonly #newest: NewestCopies | null;
  #isExamined = false;
  /** Whether the input was exported from this very topic; undefined until a record names it. */
  #isOwnExport: boolean | undefined;
  /** The first partitioner that has selected a new partition, and is neither Java's nor the chosen one. */
  #followed: PartitionerName | undefined;
  readonly #kept: KeptPartitions | null;

  private constructor(parts: Parts) {
    const { cluster, configs, scan, options: { topic, partition, partitioner } } = parts;
    this.#parts = parts;
    this.#target = new Target(cluster, topic, OPTION_NAMES);
    const hasChoice = (partition ?? partitioner) === undefined && this.#target.count > 1;
    this.#sources = hasChoice ? new ExportSources(cluster, topic, scan) : null;
    this.#kept = this.#sources && new KeptPartitions(this.#target, this.#sources);
    this.#newest = isCompacted(configs) ? new NewestCopies() : null;
  }

  static async open(parts: Parts): Promise<Placing> {
    const placing = new Placing(parts);
    const { options } = parts;
    // The keys are sampled before any input is read, so the pace of the input cannot change the sample.
    if (options.tombstone || (hasKeys(options) && placing.#target.count > 1)) await placing.#examine();
    return placing;
  }

  async #examine(): Promise<void> {
    await this.#patiently(() => this.#target.examine(this.#parts.configs));
    this.#isExamined = true;
  }

  /** Whether a value that is a JSON object may need a lookup or a warning. */
  get checksJson(): boolean {
    return !this.#isExamined || this.#target.hasSchemas;
  }

  /** Starts the next request that {@link placed} needs for this record. Returns undefined if there is none. */
  lookUp(record: InputRecord): Promise<void> | undefined {
    if (!this.#isExamined && isPlainJson(record)) return this.#examine();
    return record.origin === undefined ? undefined : this.#lookUpSource(record);
  }

  #lookUpSource(record: InputRecord): Promise<void> | undefined {
    const { cluster, options } = this.#parts;
    if (this.#sources?.needsLookUp(record)) return this.#patiently(() => this.#sources!.lookUp(record));
    if (this.#isOwnExport !== undefined || record.origin!.topic !== options.topic) return undefined;
    return this.#patiently(async () => {
      this.#isOwnExport = await findOriginal(cluster, record) !== null;
    });
  }

  /** Records that have been read wait for a broker as long as they would in the producer. */
  #patiently(step: () => Promise<void>): Promise<void> {
    const { cluster, interrupts } = this.#parts;
    return outlast(cluster.options, step, {
      what: "choose the partitions of records",
      timeoutMs: defaultProducerOptions.deliveryTimeoutMs,
      isWanted: () => !interrupts.asked,
    });
  }

  /** The record as it is sent. */
  placed(given: InputRecord): InputRecord {
    const { partition, partitioner } = this.#parts.options;
    const target = this.#target;
    const checked = target.checked(given);
    if (partition !== undefined) return checked;
    if (this.#sources === null) return target.placed(checked, partitioner);
    const record = target.placed(this.#sources.withKeyHash(checked), partitioner);
    const { hash = "java" } = record;
    if (this.#followed === undefined && hash !== "java" && target.partitionOf(record) !== given.partition) {
      this.#followed = hash;
    }
    this.#kept!.add(given, record);
    if (!target.isPartitionerHidden || record.key === null || record.partition !== undefined) return record;
    return withWarning(
      record,
      `the key was partitioned by ${hash}, because you may not read the keys of "${this.#parts.options.topic}"; ` +
        "pass --partitioner NAME, or ask for DESCRIBE_CONFIGS and the topic config key.partitioner",
    );
  }

  /** The lines to print after the last record. */
  get notes(): string[] {
    const notes: string[] = [];
    if (this.#followed !== undefined) {
      const isOfTopic = this.#followed === this.#target.partitionerOf({});
      const model = isOfTopic ? `that "${this.#parts.options.topic}" has` : "of the input";
      notes.push(`keys are partitioned by ${this.#followed}'s hash, like those ${model}`);
    }
    const kept = this.#kept?.warning(OPTION_NAMES);
    if (kept) notes.push(`warning: in ${counted(kept.count, "record")}, ${kept.text}`);
    return notes;
  }

  /** Throws {@link UsageError} for a tombstone whose key is the text that `consume` shows in place of the bytes. */
  checkTombstoneKey(key: Draft["key"]): void {
    const { topic, tombstone, partition, partitioner = "keep" } = this.#parts.options;
    if (!tombstone || this.#newest === null || partition !== undefined || partitioner !== "keep") return;
    if (!(key instanceof Uint8Array) || key[0] === 0 || !this.#target.hasBinaryKeys) return;
    throw new UsageError(
      `this tombstone would delete nothing, because the keys of "${topic}" are not text; pass a schema, as in ` +
        `--key-schema ${topic}-key, or send it as text with --partitioner ${this.#target.partitionerOf({})}`,
    );
  }

  /** Whether a placed record must be left out, because it would replace a newer one. */
  isSuperseded(record: InputRecord): boolean {
    if (this.#newest === null || record.origin === undefined || record.key === null) return false;
    return this.#newest.isSuperseded(record, this.#target.partitionOf(record));
  }

  /** Whether a record is meant to keep its offset: its topic had the same name, but was not this one. */
  isRestored({ origin }: InputRecord): boolean {
    const { topic } = this.#parts.options;
    return origin !== undefined && (origin.topic ?? topic) === topic && !this.#isOwnExport;
  }
}
