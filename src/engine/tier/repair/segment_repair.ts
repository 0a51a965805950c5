/** Builds the indexes and the manifest of a stored segment again, from its batches. */

import type { NodeId } from "../../../common/core/ids.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { ProducerSnapshotWriter } from "../../log/producers/producer_snapshot.ts";
import { TxnIndex } from "../../log/segments/txn_index.ts";
import { batches } from "../../../common/records/batch.ts";
import { readLocal } from "../history/log_comparison.ts";
import { INDEXES, LOG, MANIFEST, type TieredPartition } from "../catalogue/object_keys.ts";
import { contentOf, hasObject, type ObjectStore, StoreError } from "../store/object_store.ts";
import type { SegmentObjects } from "../catalogue/partition_objects.ts";
import { readManifests } from "../catalogue/read_manifests.ts";
import { joinIndexes } from "../segment_copy.ts";
import { encodeManifest, type SegmentEntry } from "../catalogue/segment_manifest.ts";
import type { Stretch } from "../read/stretch.ts";
import type { StretchLoader } from "../read/stretch_loader.ts";
import { BatchSurvey } from "./batch_survey.ts";

export interface RepairParts {
  readonly store: ObjectStore;
  readonly partition: TieredPartition;
  readonly brokerId: NodeId;
  readonly log: PartitionLog;
  readonly loader: StretchLoader;
}

export interface SegmentToRepair {
  /** The segment's key, without a suffix. */
  readonly key: string;
  /** The segment's objects, as found by the last listing. */
  readonly objects: SegmentObjects;
  /** The segment's metadata from an earlier read of its manifest; undefined if there is none. */
  readonly known: SegmentEntry | undefined;
}

/**
 * Rebuilds and stores the indexes and the manifest of a segment. Resolves with the repaired segment. Throws StoreError.
 */
export async function repairSegment(parts: RepairParts, corrupt: SegmentToRepair): Promise<SegmentEntry> {
  const { store, partition, brokerId, log } = parts;
  const { key, objects } = corrupt;
  const stored = await readManifest(store, corrupt);
  const known = stored ?? corrupt.known;
  const sizeBytes = known?.sizeBytes ?? objects[LOG]?.sizeBytes ?? 0;
  const surveyed = { key, sizeBytes, hasManifest: stored !== undefined };
  const { survey, segment: found } = await BatchSurvey.of(store, surveyed, log.context);
  const segment = known ?? found;
  await findMarkers(parts, survey, segment.endOffset);
  const { indexes, ranges } = joinIndexes({
    offset: survey.offsets.encode(),
    timestamp: survey.times.encode(),
    producerSnapshot: new ProducerSnapshotWriter(0).toBytes(),
    leaderEpoch: survey.epochs.encode(),
    transaction: TxnIndex.of(survey.aborted).encode(),
  });
  const repaired = {
    brokerId,
    copiedMs: log.context.clock.wallMs(),
    ...segment,
    indexes: ranges,
    hasAborted: ranges.transaction !== null,
  };
  // A reader must never combine the old manifest with the new indexes, or the new manifest with the old indexes. So
  // replacing a valid manifest takes three writes: empty indexes, then the new manifest, then the new indexes.
  await store.put(key + INDEXES, stored === undefined ? indexes : contentOf(new Uint8Array(0)));
  await store.put(key + MANIFEST, contentOf(encodeManifest(partition, repaired)));
  if (stored !== undefined) await store.put(key + INDEXES, indexes);
  return repaired;
}

/** Reads the manifest of the segment to repair. Returns undefined if it is missing or corrupt. */
async function readManifest(
  store: ObjectStore,
  { key, objects }: SegmentToRepair,
): Promise<SegmentEntry | undefined> {
  const listed = objects[MANIFEST];
  if (listed !== undefined) return (await readManifests(store, [listed])).segments.get(key);
  if (!await hasObject(store, key + MANIFEST)) return undefined;
  throw new StoreError(
    `cannot repair ${key}: its manifest exists, but does not appear in the listing of remote storage yet`,
  );
}

/**
 * Finds the commit or abort markers of the transactions that are still open at the end of the segment. Reads the log
 * from `offset` on, first from remote storage and then from the local disk.
 */
async function findMarkers({ log, loader }: RepairParts, survey: BatchSurvey, offset: number): Promise<void> {
  let stretch: Stretch | undefined;
  while (survey.open.size > 0 && offset < log.logEndOffset) {
    stretch = offset < log.logStartOffset ? await loader.load(offset, stretch) : undefined;
    const bytes = stretch?.batchesFrom(offset, { maxBytes: Infinity, minOneBatch: true }) ??
      await readLocal(log, offset);
    if (bytes.length === 0 && stretch === undefined) return;
    for (const batch of batches(bytes)) {
      if (batch.isControl) survey.takeMarker(batch);
      offset = batch.nextOffset;
    }
    offset = stretch?.to ?? offset;
  }
}
