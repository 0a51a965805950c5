/** Chooses the partitions of the records of `sluice produce`. */

import { CopyPlacement, type HashReason } from "../../admin/records/copy_placement.ts";
import { type Copy, keptKeys } from "../../admin/records/originals.ts";
import { hashIn, isCompacted, TablePlacement } from "../../admin/records/partitioner.ts";
import type { Cluster } from "../../client/cluster.ts";
import { sampleKeys } from "../../client/key_placement.ts";
import { outlast } from "../../client/outlast.ts";
import { type PartitionerName, PARTITIONERS } from "../../client/partitioner.ts";
import { defaultProducerOptions } from "../../client/producer/options.ts";
import { UsageError } from "../../core/errors.ts";
import { within } from "../../platform/time/within.ts";
import { type CliContext, sayLine } from "../context.ts";
import { type Draft, placeOf } from "../shared/records/draft.ts";
import type { Interrupts } from "../shared/terminal/interrupt.ts";
import type { ProduceOptions } from "./command.ts";
import { NewestCopies } from "./newest_copies.ts";

/** How many records of an export are looked up in their topic. Compaction may have removed some. */
const MAX_LOOKED_UP = 20;
/** How long the first copies of a pipe wait for more, in milliseconds. They decide how all are placed. */
const HELD_MS = 500;
/** The same while their keys are too few to show that, and the cluster cannot tell either. */
const HELD_IN_DOUBT_MS = 10_000;

interface Target {
  readonly cluster: Cluster;
  readonly options: ProduceOptions;
  readonly context: CliContext;
  /** Is called for each record that deserves a warning. */
  readonly onWarning: (text: string) => void;
  readonly interrupts: Pick<Interrupts, "asked">;
}

export class Placing {
  readonly #target: Target;
  readonly #copies: CopyPlacement;
  /** Null unless the topic is compacted. */
  readonly #newest: NewestCopies | null;
  /** The hash for keys, unless a copy has its own. */
  #hash: PartitionerName;
  /** Whether the keys of the topic all begin with a zero byte, as those with a schema do. Only tombstones ask. */
  #hasBinaryKeys = false;
  #table = TablePlacement.JAVA;
  /** Whether the input was exported from this very topic; undefined until a record names it. */
  #isOwnExport: boolean | undefined;
  #isHashTold = false;
  #hasPlaced = false;
  #heldSinceMs: number | undefined;

  private constructor(target: Target, isCompacted: boolean) {
    const { cluster, options: { topic, file, partitioner: chosen } } = target;
    this.#target = target;
    this.#hash = hashIn(chosen) ?? "java";
    this.#newest = isCompacted ? new NewestCopies() : null;
    const isFile = (file ?? "-") !== "-";
    this.#copies = new CopyPlacement({ cluster, topic, isCompacted, chosen, flag: "--partitioner ", isFile });
  }

  /** `configs` are those of the topic, which must exist. */
  static async open(target: Target, configs: ReadonlyMap<string, string | null>): Promise<Placing> {
    const { cluster, options: { topic, partitioner, partition, tombstone } } = target;
    const placing = new Placing(target, isCompacted(configs));
    if ((hashIn(partitioner) ?? partition) !== undefined) return placing;
    placing.#table = await TablePlacement.of(cluster, topic, configs);
    placing.#hash = placing.#table.hash ?? "java";
    await placing.#tell(placing.#hash, "target");
    const keys = tombstone && isCompacted(configs) ? await sampleKeys(cluster, topic) : [];
    placing.#hasBinaryKeys = keys.length > 0 && keys.every(({ key }) => key[0] === 0);
    return placing;
  }

  /** The option `partitioner` of the producer. */
  readonly partitionOf = ({ key, hash }: Copy, _topic: string, count: number): number | null =>
    key === null ? null : PARTITIONERS[hash ?? this.#hash](key, count);

  /** The record as it must be sent to find its key in a compacted topic. */
  inTable(record: Copy): Copy {
    return this.#table.placed(record, this.#target.onWarning);
  }

  /** Says once that keys go by another hash than Java's, or that the keys of a copy may have had another. */
  async #tell(hash: PartitionerName, reason: HashReason): Promise<void> {
    if (this.#isHashTold || (hash === "java" && reason !== "unknown")) return;
    this.#isHashTold = true;
    const { context, options: { topic } } = this.#target;
    const text = {
      target: `${hash}'s hash, like those that "${topic}" has`,
      source: `${hash}'s hash, like those of the input`,
      unknown:
        "Java's hash, because the input shows none; pass --partitioner to name another, or to keep the partitions",
    }[reason];
    await sayLine(context, `keys are placed by ${text}`);
  }

  /** Throws {@link UsageError} for a tombstone whose key is the text that `consume` shows in place of the bytes. */
  checkKey(key: Draft["key"]): void {
    if (!this.#hasBinaryKeys || !(key instanceof Uint8Array) || key[0] === 0) return;
    const { topic } = this.#target.options;
    throw new UsageError(
      `this tombstone would delete nothing, because the keys of "${topic}" are not text; pass a schema, as in ` +
        `--key-schema ${topic}-key, or send it as text with --partitioner ${this.#hash}`,
    );
  }

  /** Whether the next copies are the first, and decide how all are placed. */
  get isLearning(): boolean {
    const { partition, partitioner } = this.#target.options;
    return !this.#hasPlaced && (partition ?? partitioner) === undefined;
  }

  /** Lets `sample` decide in place of the first copies. */
  async learn(sample: readonly Copy[]): Promise<void> {
    if (this.isLearning) await this.#copies.place(sample);
  }

  /** Waits for `more` input while the first copies are `held`. Resolves with false when they have waited long enough. */
  async waitForMore(held: Iterable<Draft>, more: Promise<boolean>): Promise<boolean> {
    const { clock, timers } = this.#target.context.platform;
    const sinceMs = this.#heldSinceMs ??= clock.monotonicMs();
    const comesWithin = (ms: number) => within(timers, Math.max(0, sinceMs + ms - clock.monotonicMs()), more);
    const soon = await comesWithin(HELD_MS);
    if (soon !== null) return soon;
    const first = [...held].flatMap((one) => placeOf(one) ?? []);
    const isInDoubt = await this.#patiently(() => this.#copies.isInDoubt(first));
    return isInDoubt && await comesWithin(HELD_IN_DOUBT_MS) === true;
  }

  /** The records as they are sent. */
  async placed(given: readonly Copy[]): Promise<readonly Copy[]> {
    const { cluster, onWarning, options: { topic, partition } } = this.#target;
    this.#hasPlaced = true;
    if (this.#isOwnExport === undefined) {
      const own = given.filter(({ origin }) => origin?.topic === topic).slice(-MAX_LOOKED_UP);
      if (own.length > 0) this.#isOwnExport = (await keptKeys(cluster, topic, own)).size > 0;
    }
    if (partition !== undefined) return given;
    const { records, unexplained } = await this.#patiently(() => this.#copies.place(given));
    unexplained.forEach(() => onWarning(this.#copies.warning));
    const hash = records.find(({ key, hash }) => key !== null && hash !== undefined)?.hash ?? "java";
    await this.#tell(hash, this.#copies.reason);
    return records;
  }

  /** Records that have been read wait for a broker as long as they would in the producer. */
  #patiently<T>(step: () => Promise<T>): Promise<T> {
    const { cluster, interrupts } = this.#target;
    return outlast(cluster.options, step, {
      what: "choose the partitions of copies",
      timeoutMs: defaultProducerOptions.deliveryTimeoutMs,
      isWanted: () => !interrupts.asked,
    });
  }

  /** Whether a placed record must be left out, because it would replace a newer one. */
  isSuperseded(record: Copy): boolean {
    const { cluster, options: { topic } } = this.#target;
    if (this.#newest === null || record.origin === undefined) return false;
    const isMerged = record.partition === undefined || cluster.known(topic)?.partitions.length === 1;
    return isMerged && this.#newest.isSuperseded(record);
  }

  /** Whether a record is meant to keep its offset: its topic had the same name, but was not this one. */
  isRestored({ origin }: Copy): boolean {
    const { topic } = this.#target.options;
    return origin !== undefined && (origin.topic ?? topic) === topic && !this.#isOwnExport;
  }
}
