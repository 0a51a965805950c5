/** Reads the state of a cluster from its tiered storage alone, without any of its nodes. */

import type { Long } from "../../../common/core/bytes/long.ts";
import { DecodeError, UsageError } from "../../../common/core/errors.ts";
import type { LeaderEpoch, Offset, Uuid } from "../../../common/core/ids.ts";
import { NO_TERM } from "../../../common/core/store_terms.ts";
import { OFFSETS_TOPIC, SCHEMAS_TOPIC, SHARE_STATE_TOPIC } from "../../../common/core/topic_names.ts";
import type { Loop } from "../../../common/core/work/runner.ts";
import { checkpointNumber, decodeCheckpoint } from "../../../engine/log/files/checkpoint_file.ts";
import type { OffsetRange } from "../../../engine/log/offset_range.ts";
import { decodeProducerSnapshot } from "../../../engine/log/producers/producer_snapshot.ts";
import { TxnIndex } from "../../../engine/log/segments/txn_index.ts";
import type { MetadataImage } from "../../../common/metadata/image.ts";
import { decodeSnapshot } from "../../../engine/quorum/snapshots/snapshot_files.ts";
import { imageOfSnapshot } from "../../../engine/quorum/snapshots/snapshot_image.ts";
import {
  BACKUP,
  clusterOfBackup,
  endsFolder,
  isWholeBackup,
  metadataFolder,
  positionsFolder,
  schemasFolder,
  sharesFolder,
} from "../../../engine/tier/backup/backup_keys.ts";
import { newestVersion } from "../../../engine/tier/backup/stored_versions.ts";
import {
  baseOffsetOf,
  INDEXES,
  LOG,
  segmentKey,
  topicIdOfFolder,
} from "../../../engine/tier/catalogue/object_keys.ts";
import type {
  IndexPart,
  SegmentEntry,
  TieredSegment,
} from "../../../engine/tier/catalogue/segment_manifest.ts";
import { ANY_LINEAGE, gapsIn, segmentsInForce } from "../../../engine/tier/catalogue/segments_in_force.ts";
import { readHistory } from "../../../engine/tier/history/claim.ts";
import { History, termOfKey } from "../../../engine/tier/history/history.ts";
import { BatchSurvey } from "../../../engine/tier/repair/batch_survey.ts";
import {
  CorruptObjectError,
  getIfPresent,
  type ObjectStore,
  type StoredObject,
} from "../../../engine/tier/store/object_store.ts";
import { readStoredTopic, type StoredPartition } from "../../../engine/tier/stored_partition.ts";

export interface StoredCluster {
  readonly clusterId: string;
  /** The latest backup of the metadata. */
  readonly image: MetadataImage;
  /** The time of the most recent backup, in Unix milliseconds. Segment uploads are not considered. */
  readonly copiedMs: number;
  /**
   * Identifies the objects of the cluster that last wrote to the object store. It lists that cluster's controller terms
   * (see history.ts). An object from any other term is ignored, because another cluster with the same id wrote it.
   */
  readonly history: History;
  readonly partitions: readonly RecoveredPartition[];
  /**
   * Folders of topics that are missing from the metadata, because the topics were deleted or are newer than the
   * metadata.
   */
  readonly unknownFolders: readonly string[];
  /**
   * The record batches that hold the groups' committed offsets. The key is the partition number in
   * `__consumer_offsets`.
   */
  readonly positions: ReadonlyMap<number, Uint8Array>;
  /** The same for the state of the jobs of share groups, and `__share_group_state`. */
  readonly shares: ReadonlyMap<number, Uint8Array>;
  /** The record batches of the schema registry's topic; null if the object store has no backup of that topic. */
  readonly schemas: Uint8Array | null;
  /** The end offset of each partition at the last backup, by {@link partitionKey}. */
  readonly ends: ReadonlyMap<string, number>;
  /** The newest leader epochs found in the object store, by {@link partitionKey}. The metadata may have older ones. */
  readonly leaderEpochs: ReadonlyMap<string, number>;
}

export function partitionKey(topicId: Uuid, index: number): string {
  return `${topicId} ${index}`;
}

/** The backup folders of the internal topics that are restored. */
const FOLDERS = {
  [OFFSETS_TOPIC]: positionsFolder,
  [SHARE_STATE_TOPIC]: sharesFolder,
  [SCHEMAS_TOPIC]: schemasFolder,
};

/** How many topics are read from the object store at the same time. The same limit applies separately to partitions. */
const PARALLEL_READS = 8;

/**
 * Reads the state of a cluster from tiered storage, without downloading the records of complete segments. If several
 * clusters share the object store, `wanted` selects one by id.
 *
 * Throws {@link UsageError} if there is no such cluster, `DecodeError` for a corrupt object, and `StoreError` if the
 * object store fails.
 */
export async function findCluster(
  store: ObjectStore,
  wanted: string | undefined,
  loop: Loop,
): Promise<StoredCluster> {
  const objects = (await store.list(BACKUP)).filter(({ key }) => isWholeBackup(key));
  const folders = await store.folders();
  const clusterId = chooseCluster(objects, folders, wanted);
  const history = await readHistory(store, clusterId);
  const metadata = newestVersion(objects, metadataFolder(clusterId), history);
  if (metadata === undefined) {
    throw new UsageError(`the remote storage has no metadata of cluster ${clusterId}`);
  }
  const id = { offset: metadata.offset as Offset, epoch: metadata.epoch as LeaderEpoch };
  const image = imageOfSnapshot(clusterId, id, await readSnapshot(store, metadata.key));
  const ofTopics = folders.filter((name) => topicIdOfFolder(name) !== null);
  const isKnown = (name: string) => image.topics.byId.get(topicIdOfFolder(name)!) !== undefined;
  const known = ofTopics.filter(isKnown);
  const partitions: RecoveredPartition[] = [];
  for (let at = 0; at < known.length; at += PARALLEL_READS) {
    const group = known.slice(at, at + PARALLEL_READS).map((folder) =>
      readStoredTopic(store, folder, history)
    );
    const stored = (await Promise.all(group)).flat();
    for (let from = 0; from < stored.length; from += PARALLEL_READS) {
      partitions.push(
        ...await Promise.all(
          stored.slice(from, from + PARALLEL_READS).map((one) => recoverPartition(store, one, loop)),
        ),
      );
    }
  }
  const schemas = newestVersion(objects, schemasFolder(clusterId), history);
  const own = objects.filter(({ key }) => clusterOfBackup(key) === clusterId && history.owns(key));
  return {
    clusterId,
    image,
    partitions,
    history: history === History.ANY ? historyOfObjects(own, partitions) : history,
    copiedMs: Math.max(...own.map(({ storedMs }) => storedMs)),
    unknownFolders: ofTopics.filter((name) => !isKnown(name)),
    schemas: schemas === undefined ? null : await store.get(schemas.key),
    positions: await readPositions(store, OFFSETS_TOPIC, { objects: own, clusterId, image, history }),
    shares: await readPositions(store, SHARE_STATE_TOPIC, { objects: own, clusterId, image, history }),
    ends: await readEnds(store, own.filter(({ key }) => key.startsWith(endsFolder(clusterId)))),
    leaderEpochs: leaderEpochsIn(own, { clusterId, image, partitions, history }),
  };
}

async function readSnapshot(store: ObjectStore, key: string) {
  const bytes = await store.get(key);
  try {
    return decodeSnapshot(bytes);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new DecodeError(
      `${key} is corrupt: ${error.message}; restore this object from a backup or from an earlier version`,
    );
  }
}

/**
 * Builds a cluster's `History`, the list of its controller terms, from the term ids in the names of its objects. All
 * the given objects then count as the cluster's own. Used if the object store has no saved history.
 */
function historyOfObjects(
  backups: readonly StoredObject[],
  partitions: readonly RecoveredPartition[],
): History {
  const keys = partitions.flatMap(({ objects: { segments, starts, discards } }) => [
    ...segments.keys(),
    ...starts,
    ...discards.map(({ key }) => key),
  ]);
  const terms = new Set([...keys, ...backups.map(({ key }) => key)].map(termOfKey));
  terms.delete(NO_TERM);
  return new History([...terms].sort());
}

function chooseCluster(
  objects: readonly StoredObject[],
  folders: readonly string[],
  wanted: string | undefined,
): string {
  const clusters = [...new Set(objects.map(({ key }) => clusterOfBackup(key)))];
  const [first] = clusters;
  if (first === undefined) {
    const found = folders.length === 0 ? "it is empty" : `it has ${folders.slice(0, 5).join(", ")}`;
    throw new UsageError(
      `no cluster metadata was found in the remote storage (${found}); use the URL that the cluster had ` +
        "in remote.storage.url",
    );
  }
  if (wanted === undefined && clusters.length > 1) {
    throw new UsageError(
      `the remote storage has several clusters: use --cluster to choose one of ${clusters.join(", ")}`,
    );
  }
  if (wanted !== undefined && !clusters.includes(wanted)) {
    throw new UsageError(
      `cluster ${wanted} is not in the remote storage; the stored clusters are ${clusters.join(", ")}`,
    );
  }
  return wanted ?? first;
}

async function readPositions(
  store: ObjectStore,
  topic: keyof typeof FOLDERS,
  { objects, clusterId, image, history }:
    & Pick<StoredCluster, "clusterId" | "image" | "history">
    & { readonly objects: readonly StoredObject[] },
): Promise<Map<number, Uint8Array>> {
  const positions = new Map<number, Uint8Array>();
  const { partitions = [] } = image.topics.byName.get(topic) ?? {};
  for (const index of partitions.keys()) {
    const newest = newestVersion(objects, FOLDERS[topic](clusterId, index), history);
    if (newest !== undefined) positions.set(index, await store.get(newest.key));
  }
  return positions;
}

function leaderEpochsIn(
  objects: readonly StoredObject[],
  { clusterId, image, partitions, history }: Pick<
    StoredCluster,
    "clusterId" | "image" | "partitions" | "history"
  >,
): Map<string, number> {
  const epochs = new Map<string, number>();
  for (const { topicId, index, segments, repairable } of partitions) {
    for (const segment of [...segments.values(), ...repairable]) {
      const partition = partitionKey(topicId, index);
      epochs.set(partition, Math.max(epochs.get(partition) ?? -1, segment.epochs.at(-1)!.epoch));
    }
  }
  for (const [name, folderOf] of Object.entries(FOLDERS)) {
    const topic = image.topics.byName.get(name);
    for (const index of topic?.partitions.keys() ?? []) {
      const newest = newestVersion(objects, folderOf(clusterId, index), history);
      if (newest !== undefined) epochs.set(partitionKey(topic!.id, index), newest.epoch);
    }
  }
  return epochs;
}

/**
 * Reads the backed-up end offsets of all partitions. Several brokers may list the same partition, for example a former
 * leader and the current one. The highest offset is then used.
 */
async function readEnds(store: ObjectStore, objects: readonly StoredObject[]): Promise<Map<string, number>> {
  const ends = new Map<string, number>();
  for (const { key } of objects) {
    for (const [topicId, index, end] of decodeCheckpoint(await store.get(key), 3)) {
      const partition = partitionKey(topicId as Uuid, checkpointNumber(index));
      ends.set(partition, Math.max(ends.get(partition) ?? 0, checkpointNumber(end)));
    }
  }
  return ends;
}

// Determines, from tiered storage alone, which records of a partition a rebuilt cluster recovers, which offsets are
// missing, and which transactions were left open. It only reads.

interface RecoveredPartition extends StoredPartition {
  /** The segments that lack a manifest but have valid batches. The rebuilt cluster recreates their manifests. */
  readonly repairable: readonly SegmentEntry[];
  /** The keys of corrupt `.log` objects that have no manifest. They may have held some of the missing offsets. */
  readonly unreadable: readonly string[];
  readonly missing: readonly OffsetRange[];
  /** Whether the partition's last segment shows that transactional producers have written to it. */
  readonly hasTransactions: boolean;
  /**
   * The transactions whose commit or abort marker never reached tiered storage. Consumers will see their records as
   * committed.
   */
  readonly cutTransactions: readonly CutTransaction[];
}

interface CutTransaction {
  readonly producerId: Long;
  readonly firstOffset: number;
}

type Transactions = Pick<RecoveredPartition, "hasTransactions" | "cutTransactions">;

/**
 * Determines which records of a partition can be recovered. A segment that has no manifest is scanned if it may fill a
 * gap. Throws StoreError.
 */
export async function recoverPartition(
  store: ObjectStore,
  stored: StoredPartition,
  loop: Loop,
): Promise<RecoveredPartition> {
  const surveys = new Map<SegmentEntry, BatchSurvey>();
  const unreadable: string[] = [];
  const holes = gapsIn(stored.inForce, { from: stored.deletedTo, to: Infinity });
  for (const { key, sizeBytes } of stored.withoutManifest) {
    const baseOffset = baseOffsetOf(key);
    const before = (offset: number) =>
      stored.inForce.findLast(({ to }) => to <= offset)?.segment.baseOffset ?? -1;
    if (!holes.some(({ from, to }) => baseOffset < to && baseOffset > before(from))) continue;
    try {
      const { survey, segment } = await BatchSurvey.of(
        store,
        { key: key.slice(0, -LOG.length), sizeBytes, hasManifest: false },
        loop,
      );
      if (segment.endOffset > stored.deletedTo) surveys.set(segment, survey);
    } catch (error) {
      if (!(error instanceof CorruptObjectError)) throw error;
      unreadable.push(key);
    }
  }
  const repairable = [...surveys.keys()];
  const inForce = segmentsInForce(
    [...stored.inForce.map(({ segment }) => segment), ...repairable],
    ANY_LINEAGE,
  );
  const first = Math.min(
    stored.endOffset > stored.startOffset ? stored.startOffset : Infinity,
    inForce[0]?.from ?? Infinity,
  );
  const endOffset = Math.max(stored.endOffset, inForce.at(-1)?.to ?? 0);
  const startOffset = Math.min(Math.max(stored.deletedTo, first), endOffset);
  const last = inForce.at(-1)?.segment;
  return {
    ...stored,
    startOffset,
    endOffset,
    repairable,
    unreadable,
    missing: gapsIn(inForce, { from: startOffset, to: endOffset }),
    ...last === undefined
      ? { hasTransactions: false, cutTransactions: [] }
      : surveys.has(last)
      ? transactionsOfSurvey(surveys.get(last)!)
      : await transactionsAtEnd(store, { stored, segment: stored.inForce.at(-1)!.segment, loop }),
  };
}

function transactionsOfSurvey({ open }: BatchSurvey): Transactions {
  const cutTransactions = [...open].map(([producerId, firstOffset]) => ({ producerId, firstOffset }));
  return { hasTransactions: open.size > 0, cutTransactions };
}

/**
 * Finds the transactions that are open at the end of `segment` and were not aborted later.
 *
 * Reads them from the segment's producer snapshot and aborted-transaction index. If those files are missing or cannot
 * be decoded, scans the segment's batches instead.
 */
async function transactionsAtEnd(
  store: ObjectStore,
  { stored, segment, loop }: {
    readonly stored: StoredPartition;
    readonly segment: TieredSegment;
    readonly loop: Loop;
  },
): Promise<Transactions> {
  const key = segmentKey(stored, segment.baseOffset, segment.id);
  const sizeBytes = stored.objects.segments.get(key)?.[INDEXES]?.sizeBytes ?? Infinity;
  const read = (part: IndexPart) => {
    const range = segment.indexes[part];
    if (range === null || range.byteLength === 0) return new Uint8Array(0);
    const isTruncated = range.position + range.byteLength > sizeBytes;
    return isTruncated ? null : getIfPresent(store, key + INDEXES, range);
  };
  const snapshot = await read("producerSnapshot");
  const index = await read("transaction");
  const aborted = index && TxnIndex.decode(index);
  try {
    if (snapshot === null || aborted === null) {
      throw new DecodeError(`the index object ${key}${INDEXES} is missing or corrupt`);
    }
    const producers = snapshot.length === 0 ? [] : decodeProducerSnapshot(snapshot);
    const abortedLater = Array.from({ length: aborted.count }, (_, at) => aborted.at(at))
      .filter(({ lastOffset }) => lastOffset >= segment.endOffset).map(({ producerId }) => producerId);
    const open = producers.filter((one) => one.currentTxnFirstOffset >= 0);
    return {
      hasTransactions: open.length > 0 || producers.some(({ coordinatorEpoch }) => coordinatorEpoch >= 0),
      cutTransactions: open.filter(({ producerId }) => !abortedLater.includes(producerId))
        .map(({ producerId, currentTxnFirstOffset }) => ({ producerId, firstOffset: currentTxnFirstOffset })),
    };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return transactionsOfSurvey(
      (await BatchSurvey.of(store, { key, sizeBytes: segment.sizeBytes, hasManifest: true }, loop)).survey,
    );
  }
}
