/** Builds the indexes and the manifest of a stored segment again, from its batches. */

import { DecodeError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { ProducerSnapshotWriter } from "../../log/producers/producer_snapshot.ts";
import { TxnIndex } from "../../log/txn_index.ts";
import { batches } from "../../records/batch.ts";
import { readLocal } from "../history/log_comparison.ts";
import { INDEXES, MANIFEST, type TieredPartition } from "../object_keys.ts";
import { contentOf, getIfPresent, type ObjectStore } from "../object_store.ts";
import { joinIndexes } from "../segment_copy.ts";
import { decodeManifest, encodeManifest, type SegmentEntry } from "../segment_manifest.ts";
import type { Stretch } from "../stretch.ts";
import type { StretchLoader } from "../stretch_loader.ts";
import { BatchSurvey } from "./batch_survey.ts";

export interface RepairParts {
  readonly store: ObjectStore;
  readonly partition: TieredPartition;
  readonly brokerId: NodeId;
  readonly log: PartitionLog;
  readonly loader: StretchLoader;
}

export interface SegmentToRepair {
  /** Without suffix. */
  readonly key: string;
  /** The size of its batches. */
  readonly sizeBytes: number;
  /** As its manifest described it, if that is known. */
  readonly known: SegmentEntry | undefined;
}

/** Resolves with the segment when its objects are stored. Throws StoreError. */
export async function repairSegment(parts: RepairParts, damaged: SegmentToRepair): Promise<SegmentEntry> {
  const { store, partition, brokerId, log } = parts;
  const { key } = damaged;
  const stored = await readManifest(store, key);
  const known = stored ?? damaged.known;
  const sizeBytes = known?.sizeBytes ?? damaged.sizeBytes;
  const { survey, segment: found } = await BatchSurvey.of(store, { key, sizeBytes }, log.context);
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
    ...{ brokerId, copiedMs: log.context.clock.wallMs() },
    ...segment,
    ...{ indexes: ranges, hasAborted: ranges.transaction !== null },
  };
  const objects = [[INDEXES, indexes], [MANIFEST, contentOf(encodeManifest(partition, repaired))]] as const;
  // The missing object is stored last. So no reader combines an old one with a new one, even after a crash.
  for (const [suffix, content] of stored === null ? objects : objects.toReversed()) {
    await store.put(key + suffix, content);
  }
  return repaired;
}

/** Null when it is missing or damaged. */
async function readManifest(store: ObjectStore, key: string): Promise<SegmentEntry | null> {
  try {
    const bytes = await getIfPresent(store, key + MANIFEST);
    return bytes && decodeManifest(bytes);
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

/** Reads on from `offset`, in the store and on the disk, until the segment's open transactions have ended. */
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
