/**
 * Infers the field `keyHash` for exports that lack it: those of earlier releases, kcat and rpk. The field names the
 * partitioner that mapped a record's key to its partition, and lets an import partition the record by key again.
 *
 * The partitioner is that of the source topic if this cluster has the original record. Otherwise it is inferred by
 * scanning the input, if that is a file. A record that gets no `keyHash` keeps its partition.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { PARTITIONER_NAMES, PARTITIONERS } from "../../../client/partitioner.ts";
import { type KeyHasher, keyHasher, keyHasherOf } from "../key_hash.ts";
import { findOriginal, type InputRecord } from "../originals.ts";

/** The most source topics that one input may have looked up. */
const MAX_SOURCES = 1_000;

/** Visits the records of a file from its start, until `visit` returns false. */
export type FileScan = (visit: (record: InputRecord) => boolean) => Promise<void>;

const lacksKeyHash = ({ key, origin, keyHash }: InputRecord) =>
  key !== null && keyHash === undefined && origin?.partition !== undefined;

interface Source {
  /** Null if the partitioner is unknown. */
  readonly keyHashOf: KeyHasher | null;
  /**
   * Whether source and target have the same partition count, and the first record that gets no `keyHash` still has its
   * original key. Keeping partitions then needs no warning. Undefined until such a record is seen.
   */
  isExactCopy?: boolean;
}

export class ExportSources {
  readonly #cluster: Cluster;
  readonly #target: string;
  readonly #scan: FileScan | null;
  readonly #sources = new Map<string | undefined, Source>();
  #ofFile: ReturnType<typeof partitioningOfFile> | undefined;

  constructor(cluster: Cluster, target: string, scan: FileScan | null = null) {
    this.#cluster = cluster;
    this.#target = target;
    this.#scan = scan;
  }

  /** Whether {@link lookUp} must be called for this record. The first record of each source decides. */
  needsLookUp(record: InputRecord): boolean {
    if (!lacksKeyHash(record)) return false;
    const source = this.#sources.get(record.origin!.topic);
    if (source === undefined) return this.#sources.size < MAX_SOURCES;
    return source.isExactCopy === undefined && this.withKeyHash(record) === record;
  }

  /** Finds and caches the partitioner of the record's source topic, for `withKeyHash` and `isExactCopy`. */
  async lookUp(record: InputRecord): Promise<void> {
    const cluster = this.#cluster;
    const { topic } = record.origin!;
    const original = await findOriginal(cluster, record);
    const hasSameKey = original?.key?.join() === record.key!.join();
    if (!this.#sources.has(topic)) {
      const keyHashOf = original === null
        ? await this.#fileHasher(topic)
        : await keyHasherOf(cluster, topic!);
      this.#sources.set(topic, { keyHashOf });
    }
    if (this.withKeyHash(record) !== record) return;
    this.#sources.get(topic)!.isExactCopy = hasSameKey &&
      cluster.known(topic!)?.partitions.length === cluster.known(this.#target)?.partitions.length;
  }

  isExactCopy({ origin }: InputRecord): boolean {
    return this.#sources.get(origin?.topic)?.isExactCopy === true;
  }

  withKeyHash<T extends InputRecord>(record: T): T {
    if (!lacksKeyHash(record)) return record;
    const { topic, partition } = record.origin!;
    const keyHash = this.#sources.get(topic)?.keyHashOf?.(record.key!, partition!);
    return keyHash === undefined ? record : { ...record, keyHash };
  }

  async #fileHasher(source: string | undefined): Promise<KeyHasher | null> {
    if (this.#scan === null) return null;
    const targetCount = (await this.#cluster.topic(this.#target)).partitions.length;
    const found = await (this.#ofFile ??= partitioningOfFile(this.#scan, targetCount));
    // The backup of a topic that had just grown also has keys in fewer partitions, and must be restored exactly.
    if (found === undefined || (source === this.#target && found.count < targetCount)) return null;
    return keyHasher([found.name], found.count);
  }
}

/** Finds a partitioner that maps every key to its partition, with the target's number of partitions or the file's. */
async function partitioningOfFile(scan: FileScan, targetCount: number) {
  let fileCount = 0;
  let hasKeyHashes = false;
  await scan(({ partition = 0, keyHash }) => {
    fileCount = Math.max(fileCount, partition + 1);
    hasKeyHashes = keyHash !== undefined;
    return !hasKeyHashes;
  });
  // In such an export, a record lacks the field because its producer chose the partition.
  if (hasKeyHashes) return undefined;
  let fitting = [targetCount, fileCount].filter((count) => count > 1)
    .flatMap((count) => PARTITIONER_NAMES.map((name) => ({ name, count })));
  await scan(({ key, partition }) => {
    if (!key?.length || partition === undefined) return true;
    fitting = fitting.filter(({ name, count }) => PARTITIONERS[name](key, count) === partition);
    return fitting.length > 0;
  });
  return fitting[0];
}
