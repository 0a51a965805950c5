/**
 * Builds the warning of `sluice produce` and REST about keyed records that were kept in the partition that their input
 * names, although their key hashes to another one. It only counts; `Target` chooses the partitions.
 */

import { PARTITIONER_NAMES, type PartitionerName, PARTITIONERS } from "../../../client/partitioner.ts";
import type { InputRecord } from "../originals.ts";
import type { OptionNames } from "./draft.ts";
import type { ExportSources } from "./export_sources.ts";
import type { Target } from "./target.ts";

export class KeptPartitions {
  readonly #target: Target;
  readonly #sources: ExportSources;
  /** For each partitioner, the number of kept records that it would put elsewhere. */
  readonly #mismatches = new Map(PARTITIONER_NAMES.map((name) => [name, 0]));
  #hasKeyHashes = false;
  /** The partitioner that has moved records to other partitions, if any has. */
  #movedBy: PartitionerName | undefined;

  constructor(target: Target, sources: ExportSources) {
    this.#target = target;
    this.#sources = sources;
  }

  /** Counts a record. `placed` is `given` after `Target.placed`, and has no partition if it is partitioned by key. */
  add(given: InputRecord, placed: InputRecord): void {
    if (!given.key?.length || given.partition === undefined) return;
    this.#hasKeyHashes ||= given.keyHash !== undefined;
    if (placed.partition === undefined) {
      if (this.#movedBy === undefined && this.#target.partitionOf(placed) !== given.partition) {
        this.#movedBy = placed.hash;
      }
      return;
    }
    for (const [name, count] of this.#mismatches) {
      if (this.#isMismatch(placed, name)) this.#mismatches.set(name, count + 1);
    }
  }

  /** The warning about all added records; null if there is none. */
  warning(names: OptionNames) {
    // In a current export, a record lacks `keyHash` because its key did not select the partition. A copy keeps that.
    const isCopy = this.#movedBy === undefined && !this.#target.hasKeys;
    if (isCopy && this.#hasKeyHashes) return null;
    const countOf = (name: PartitionerName) => this.#mismatches.get(name)!;
    const name = this.#movedBy ?? this.#target.partitioners.toSorted((a, b) => countOf(a) - countOf(b))[0];
    if (name === undefined || countOf(name) === 0) return null;
    // The advice names a partitioner only if the topic or the export has shown it.
    const isKnown = this.#hasKeyHashes || this.#target.partitioners.length === 1;
    return {
      count: countOf(name),
      text: 'the field "partition" is not the partition that the key selects, and was kept; pass ' +
        `${names.partitioner}${
          isKnown ? name : PARTITIONER_NAMES.join("|")
        } to partition all records by key, or ${names.partitioner}keep`,
      appliesTo: (placed: InputRecord) => this.#isMismatch(placed, name),
    };
  }

  #isMismatch(placed: InputRecord, name: PartitionerName): boolean {
    const { key, partition, keyHash } = placed;
    if (!key?.length || partition === undefined || keyHash !== undefined) return false;
    // Among other keys, a value in such a partition does not replace the current one. A tombstone belongs there.
    const mayStay = !this.#target.hasKeys || placed.value === null;
    if (mayStay && this.#sources.isExactCopy(placed)) return false;
    return PARTITIONERS[name](key, this.#target.count) !== partition;
  }
}
