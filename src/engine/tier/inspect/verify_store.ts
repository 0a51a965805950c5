/**
 * Verifies tiered storage:
 * - Each segment must match its manifest.
 * - All batch checksums and indexes must be valid.
 * - No offsets may be missing between segments.
 * - The cluster backups must be readable.
 *
 * Unused objects are reported as notes, not as corruption. The verification only reads, so it can run while a cluster
 * uses the object store.
 */

import { sum } from "../../../common/core/collections/lists.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { decodeCheckpoint } from "../../log/files/checkpoint_file.ts";
import { VerifyReport } from "../../log/inspect/finding.ts";
import { verifyMetadataSnapshot } from "../../log/inspect/verify_partition.ts";
import { verifySegment } from "../../log/inspect/verify_segment.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { batches, verifyBatch } from "../../../common/records/batch.ts";
import { BACKUP, isWholeBackup } from "../backup/backup_keys.ts";
import { INDEXES, LOG, MANIFEST, offsetOfStart, topicIdOfFolder } from "../catalogue/object_keys.ts";
import type { SegmentPart } from "../catalogue/partition_objects.ts";
import type { TieredSegment } from "../catalogue/segment_manifest.ts";
import { ANY_LINEAGE, gapsIn, segmentsInForce } from "../catalogue/segments_in_force.ts";
import { readHistories } from "../history/claim.ts";
import { type ObjectStore, StoreError } from "../store/object_store.ts";
import { missingIn, readStoredTopic, type StoredPartition } from "../stored_partition.ts";
import { filesOfSegment } from "./stored_files.ts";

interface VerifyStoreOptions {
  readonly store: ObjectStore;
  readonly report: VerifyReport;
  /** Whether to also decompress and parse the records of each batch. */
  readonly deep: boolean;
}

/**
 * Reads the list of partitions to verify. Returns null if the object store has neither topic folders nor cluster
 * markers. Throws StoreError.
 */
export async function planStore(store: ObjectStore): Promise<StoredPartition[] | null> {
  const folders = await store.folders();
  const topics = folders.filter((name) => topicIdOfFolder(name) !== null);
  if (topics.length === 0 && !folders.includes("clusters")) return null;
  const partitions: StoredPartition[] = [];
  const history = await readHistories(store);
  for (const folder of topics) partitions.push(...await readStoredTopic(store, folder, history));
  return partitions;
}

export async function verifyStore(
  partitions: readonly StoredPartition[],
  options: VerifyStoreOptions,
): Promise<void> {
  const { counts } = options.report;
  const segments = partitions.flatMap((one) => [...one.segments.values()]);
  counts.totalBytes = sum(segments.map(({ sizeBytes }) => sizeBytes));
  for (const partition of partitions) await verifyPartition(partition, options);
  await verifyBackup(options);
}

async function verifyPartition(partition: StoredPartition, options: VerifyStoreOptions): Promise<void> {
  const { report } = options;
  const { topic, topicId, index, faults, segments } = partition;
  const folder = `${topic}-${topicId}/${index}`;
  report.counts.partitions++;
  for (const [key, reason] of faults) report.damage(key, reason);
  // Reports offset gaps, with two exceptions:
  // - A segment whose batches are missing does not count as a gap, because it is reported separately.
  // - If a manifest is unreadable, no gaps are reported, because its segment might fill them.
  const described = segmentsInForce(partition.withoutBatches.map((key) => segments.get(key)!), ANY_LINEAGE);
  for (
    const { from, to } of faults.size > 0 ? [] : missingIn(partition).flatMap((gap) => gapsIn(described, gap))
  ) {
    report.damage(folder, `offsets ${from} to ${to - 1} are missing`);
  }
  noteOrphans(partition, report);
  for (const [key, segment] of segments) await verifyStored({ key, segment, partition }, options);
}

/** Reports objects that belong to no segment. A broker leaves such objects behind if it exits during a copy. */
function noteOrphans({ objects }: StoredPartition, report: VerifyReport): void {
  for (const key of objects.others) report.note(key, "is an unknown object");
  for (const key of objects.foreign) {
    report.note(key, "was written by a replaced cluster, and is ignored");
  }
  for (const parts of objects.segments.values()) {
    for (const { key } of parts[MANIFEST] === undefined ? Object.values(parts) : []) {
      report.note(
        key,
        "has no manifest: it is being uploaded, or the leader will repair or delete it within hours",
      );
    }
  }
  const start = Math.max(...objects.starts.map((key) => offsetOfStart(key)!));
  for (const key of objects.starts) {
    if (offsetOfStart(key)! < start) {
      report.note(key, "is an outdated log start marker; the leader will delete it");
    }
  }
}

async function verifyStored(
  { key, segment, partition }: {
    readonly key: string;
    readonly segment: TieredSegment;
    readonly partition: StoredPartition;
  },
  { store, report, deep }: VerifyStoreOptions,
): Promise<void> {
  const { baseOffset, endOffset, epochs } = segment;
  // Checks that the batches and indexes exist. They must exist if the manifest does, because the manifest is stored
  // last and removed first.
  const isThere = (suffix: SegmentPart) => partition.objects.segments.get(key)?.[suffix] !== undefined;
  const absent = ([LOG, INDEXES] as const).filter((suffix) => !isThere(suffix));
  for (const suffix of absent) report.damage(key + suffix, "is missing, but its manifest exists");
  if (absent.length > 0) return;
  const findings: Parameters<VerifyReport["add"]>[0][] = [];
  const found = new VerifyReport((one) => findings.push(one), report.counts);
  const place = { directory: key, baseOffset, firstOffset: baseOffset, nextOffset: baseOffset, endOffset };
  try {
    const disk = await filesOfSegment(store, key, segment);
    const options = { ...place, disk, epochs, deep, report: found };
    await verifySegment({ ...options, lacksEpochs: false, isLive: false, isUnfinished: false });
  } catch (error) {
    if (!(error instanceof DiskError || error instanceof DecodeError)) throw error;
    found.damage(`${key}/${INDEXES}`, error.message);
  }
  // Ignores the corruption if the manifest is gone by now, because the running cluster has then deleted the segment.
  if (found.damages > 0 && !await isStored(store, key + MANIFEST)) return;
  for (const finding of findings) {
    report.add({ ...finding, path: key + (finding.path.endsWith(LOG) ? LOG : INDEXES) });
  }
}

async function isStored(store: ObjectStore, key: string): Promise<boolean> {
  try {
    await store.get(key);
    return true;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return !error.isMissing;
  }
}

async function verifyBackup(
  { store, report }: { readonly store: ObjectStore; readonly report: VerifyReport },
): Promise<void> {
  for (const { key } of await store.list(BACKUP)) {
    if (!isWholeBackup(key)) {
      report.note(key, "is an upload that is in progress or was interrupted");
      continue;
    }
    try {
      await verifyObject(key, await store.get(key), report);
    } catch (error) {
      // A missing version is not an error, because a running cluster removes old versions as it writes new ones.
      if (error instanceof StoreError && error.isMissing) continue;
      if (!(error instanceof StoreError)) throw error;
      report.damage(key, error.message);
    }
  }
}

async function verifyObject(key: string, bytes: Uint8Array, report: VerifyReport): Promise<void> {
  const [, , kind] = key.split("/");
  if (kind === "metadata") await verifyMetadataSnapshot({ disk: { open: () => fileOf(bytes) }, report }, key);
  else if (kind === "positions" || kind === "shares" || kind === "schemas") {
    report.attempt(key, () => checkBatches(bytes));
  } else if (kind === "ends") report.attempt(key, () => decodeCheckpoint(bytes, 3));
  else report.note(key, "is an unknown object");
}

function checkBatches(bytes: Uint8Array): void {
  for (const { at } of batches(bytes)) {
    const fault = verifyBatch(bytes, at);
    if (fault !== null) throw new DecodeError(`${fault} at byte ${at}`);
  }
}

function fileOf(bytes: Uint8Array) {
  return {
    size: bytes.length,
    read(target: Uint8Array, position: number): Promise<number> {
      const part = bytes.subarray(position, position + target.length);
      target.set(part);
      return Promise.resolve(part.length);
    },
    close() {},
  };
}
