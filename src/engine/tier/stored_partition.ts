/** Reads a topic's partitions from tiered storage alone, without their local logs. */

import type { OffsetRange } from "../log/offset_range.ts";
import type { Uuid } from "../../common/core/ids.ts";
import { mergeDiscards, readDiscards, startOfMarkers, withoutDiscarded } from "./history/discards.ts";
import type { History } from "./history/history.ts";
import { isCutShort, type Manifests, readManifests } from "./catalogue/listed_segments.ts";
import {
  baseOffsetOf,
  LOG,
  MANIFEST,
  partitionPrefix,
  segmentKey,
  stemOf,
  SUMMARY,
  type TieredPartition,
} from "./catalogue/object_keys.ts";
import type { ObjectStore, StoredObject } from "./store/object_store.ts";
import { classifyObjects, type PartitionObjects } from "./catalogue/partition_objects.ts";
import type { SegmentEntry, TieredSegment } from "./catalogue/segment_manifest.ts";
import { isLedByKafka, readSummary } from "./catalogue/segment_summary.ts";
import { ANY_LINEAGE, gapsIn, type SegmentInForce, segmentsInForce } from "./catalogue/segments_in_force.ts";

export interface StoredPartition extends Manifests {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: number;
  readonly objects: PartitionObjects;
  /**
   * The segments that have a manifest and all their batches, each with the offset range to read from it. The ranges do
   * not overlap.
   */
  readonly inForce: readonly SegmentInForce<TieredSegment>[];
  /** The keys of the segments that have a manifest but lack some batches. Deleted segments are left out. */
  readonly withoutBatches: readonly string[];
  /** The `.log` objects that have no usable manifest and that no leader has discarded. */
  readonly withoutManifest: readonly StoredObject[];
  /** The offset below which records were deleted on purpose, according to the `.log-start` marker objects. */
  readonly deletedTo: number;
  readonly startOffset: number;
  /** The highest end offset (exclusive) that this partition has had in tiered storage, as far as is known. */
  readonly endOffset: number;
}

/**
 * Reads the partitions in a topic's folder, and returns them sorted by index. Ignores objects from controller terms
 * that are not in `history`, because they belong to another copy of the cluster. Throws StoreError.
 */
export async function readStoredTopic(
  store: ObjectStore,
  folder: string,
  history: History,
): Promise<StoredPartition[]> {
  const partitions = Map.groupBy(await store.list(`${folder}/`), ({ key }) => key.split("/", 2)[1]!);
  const read: StoredPartition[] = [];
  for (const [name, objects] of partitions) {
    if (/^\d{1,10}$/.test(name)) {
      read.push(await readPartition(store, { folder, index: Number(name), history }, objects));
    }
  }
  return read.sort((a, b) => a.index - b.index);
}

async function readPartition(
  store: ObjectStore,
  { folder, index, history }: { readonly folder: string; readonly index: number; readonly history: History },
  listed: readonly StoredObject[],
): Promise<StoredPartition> {
  const objects = classifyObjects(listed, history);
  const { segments, faults } = await readManifests(
    store,
    [...objects.segments.values()].flatMap((one) => one[MANIFEST] ?? []),
  );
  const discards = mergeDiscards(await Promise.all(objects.discards.map((one) => readDiscards(store, one))));
  const start = startOfMarkers(objects.starts, discards);
  const inForceOf = <S extends SegmentEntry>(of: Iterable<readonly [string, S]>) =>
    segmentsInForce(withoutDiscarded(new Map(of), discards), ANY_LINEAGE).filter(({ to }) => to > start);
  const hasBatches = ([key, segment]: [string, TieredSegment]) =>
    !isCutShort(segment, objects.segments.get(key)!);
  const partition = { topic: folder.slice(0, -23), topicId: folder.slice(-22) as Uuid, index };
  const summary = await summaryOf(store, partition, { history, segments });
  const known = inForceOf<SegmentEntry>([...summary, ...segments]);
  const withoutManifest = [...objects.segments]
    .filter(([key]) => !segments.has(key) && (discards.get(stemOf(key)) ?? Infinity) > baseOffsetOf(key))
    .flatMap(([, one]) => one[LOG] ?? []);
  return {
    ...partition,
    objects,
    segments,
    faults,
    withoutManifest,
    inForce: inForceOf([...segments].filter(hasBatches)),
    withoutBatches: [...segments].filter((one) => !hasBatches(one) && inForceOf([one]).length > 0).map((
      [key],
    ) => key),
    deletedTo: start,
    startOffset: Math.max(start, known[0]?.from ?? 0),
    endOffset: known.at(-1)?.to ?? start,
  };
}

/**
 * Returns the segments that the partition's summary object lists. The summary also shows segments whose objects have
 * all been lost.
 */
async function summaryOf(
  store: ObjectStore,
  partition: TieredPartition,
  { history, segments }: Pick<Manifests, "segments"> & { readonly history: History },
): Promise<[string, SegmentEntry][]> {
  const summary = await readSummary(store, partitionPrefix(partition) + SUMMARY, history);
  if (summary === null || typeof summary === "string") return [];
  const entries = new Map(
    summary.segments.map((one) => [segmentKey(partition, one.baseOffset, one.id), one]),
  );
  return isLedByKafka([...segments].flatMap(([key, one]) => entries.has(key) ? [] : one)) ? [] : [...entries];
}

/**
 * Returns the offsets that no usable segment contains. Only offsets between the partition's first and last record are
 * considered.
 */
export function missingIn({ inForce, startOffset, endOffset }: StoredPartition): OffsetRange[] {
  return gapsIn(inForce, { from: startOffset, to: endOffset });
}
