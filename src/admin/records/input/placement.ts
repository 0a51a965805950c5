/**
 * Partitions and checks the records of one input: a `sluice produce` command or a REST request. For each record, in the
 * order of the input, the caller awaits `lookUp` if `needsLookUp` says so, and then calls `placed`.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { PartitionerChoice } from "../../../client/partitioner.ts";
import type { InputRecord } from "../originals.ts";
import { ExportSources, type FileScan } from "./export_sources.ts";
import { KeptPartitions } from "./kept_partitions.ts";
import { NewestCopies } from "./newest_copies.ts";
import type { Target } from "./target.ts";

interface PlacementOptions {
  /** The user's choice of a partitioner; undefined by default. */
  readonly chosen: PartitionerChoice | undefined;
  /** Null unless the input is a JSON file. */
  readonly scan?: FileScan | null;
  /** Whether a warning may reveal that the topic has a key. */
  readonly mayRevealKeys?: boolean;
}

export class Placement {
  readonly target: Target;
  /** Whether the input decides which records are partitioned by key. */
  readonly followsInput: boolean;
  /** The records that stay in the partition that they name, although their key selects another one. */
  readonly kept: KeptPartitions;
  readonly #chosen: PartitionerChoice | undefined;
  readonly #mayRevealKeys: boolean;
  readonly #sources: ExportSources;
  readonly #newest = new NewestCopies();

  constructor(
    cluster: Cluster,
    target: Target,
    { chosen, scan = null, mayRevealKeys = true }: PlacementOptions,
  ) {
    this.target = target;
    this.#chosen = chosen;
    this.#mayRevealKeys = mayRevealKeys;
    this.followsInput = chosen === undefined && target.count > 1;
    this.#sources = new ExportSources(cluster, target.topic, scan);
    this.kept = new KeptPartitions(target, this.#sources);
  }

  needsLookUp(record: InputRecord): boolean {
    return this.followsInput && this.#sources.needsLookUp(record);
  }

  /** Finds the partitioner of the topic that an exported record comes from. */
  lookUp(record: InputRecord): Promise<void> {
    return this.#sources.lookUp(record);
  }

  /** Returns the record for the producer, with its warnings. */
  placed<T extends InputRecord>(given: T): T {
    const { target } = this;
    const record = target.placed(this.#sources.withKeyHash(given), this.#chosen, this.#mayRevealKeys);
    if (this.followsInput) this.kept.add(given, record);
    return target.checked(record);
  }

  /** Whether a placed record would replace a newer one of this input in a compacted topic. */
  isSuperseded(record: InputRecord): boolean {
    return this.target.isCompacted && this.#newest.isSuperseded(record, this.target);
  }
}
