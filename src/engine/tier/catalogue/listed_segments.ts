/**
 * Classifies the segments in a listing of a partition's remote storage. A segment has three objects: batches (`.log`),
 * indexes and a manifest. It can be both readable and incomplete, for example if only its indexes are missing.
 */

import { DecodeError } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { INDEXES, LOG, MANIFEST } from "./object_keys.ts";
import {
  CorruptObjectError,
  getIfPresent,
  hasObject,
  type ObjectStore,
  type StoredObject,
} from "../store/object_store.ts";
import type { SegmentObjects, SegmentPart } from "./partition_objects.ts";
import { readManifests } from "./read_manifests.ts";
import type { SegmentEntry } from "./segment_manifest.ts";

export interface ListedSegments {
  /** The segments whose batches are complete in the store, by segment key. */
  readonly segments: ReadonlyMap<string, SegmentEntry>;
  /**
   * The segments with a missing or corrupt object, by segment key. Each entry has the objects that the listing found.
   */
  readonly incomplete: Map<string, IncompleteSegment>;
}

export interface IncompleteSegment {
  readonly objects: SegmentObjects;
  /**
   * True if the object with the segment's batches seems to be intact, so that the segment's other objects can be
   * rebuilt.
   */
  readonly isRepairable: boolean;
}

export interface ListedSegmentsOptions {
  readonly store: ObjectStore;
  readonly logger: Logger;
  /**
   * The partition's start offset. Segments that end at or before it are being deleted, so their missing objects do not
   * count as corruption.
   */
  readonly start: number;
  /** The keys of the manifests and indexes that a read has found corrupt. */
  readonly suspects: ReadonlySet<string>;
}

/**
 * Classifies the listed segments as readable or incomplete. Reads a segment's manifest if the segment is not in
 * `known`, or if it may be corrupt. Throws StoreError.
 */
export async function readListedSegments(
  listed: ReadonlyMap<string, SegmentObjects>,
  known: ReadonlyMap<string, SegmentEntry>,
  { store, logger, start, suspects }: ListedSegmentsOptions,
): Promise<ListedSegments> {
  const isUnread = (key: string, manifest: StoredObject) =>
    !known.has(key) || manifest.sizeBytes === 0 || suspects.has(manifest.key);
  const unread = [...listed].flatMap(([key, { [MANIFEST]: one }]) =>
    one !== undefined && isUnread(key, one) ? one : []
  );
  const read = await readManifests(store, unread);
  for (const [key, reason] of read.faults) {
    logger.warn("invalid manifest in remote storage", { key, reason });
  }
  const segments = new Map<string, SegmentEntry>();
  const incomplete = new Map<string, IncompleteSegment>();
  const described = new Map([...known, ...read.segments]);
  for (const [key, segment] of described) {
    const objects = listed.get(key) ?? {};
    if (segment.endOffset <= start) {
      if (listed.has(key)) segments.set(key, segment);
      continue;
    }
    // A store may list an object with a delay, so each object that is missing from the listing is requested directly.
    const has = async (part: SegmentPart) =>
      objects[part] !== undefined || await hasObject(store, key + part);
    const hasManifest = !read.faults.has(key + MANIFEST) && await has(MANIFEST);
    // A compressed or encrypted segment cannot be read without its manifest.
    const isReadable = hasManifest || !segment.isEncoded;
    const hasBatches = objects[LOG] === undefined
      ? isReadable && await hasAllBatches(store, key, segment)
      : !isCutShort(segment, objects);
    if (hasBatches && isReadable) segments.set(key, segment);
    const isCorrupt = objects[INDEXES]?.sizeBytes === 0 || suspects.has(key + INDEXES);
    if (hasBatches && hasManifest && !isCorrupt && await has(INDEXES)) continue;
    if (hasBatches || listed.has(key)) incomplete.set(key, { objects, isRepairable: hasBatches });
  }
  for (const [key, objects] of listed) {
    if (!described.has(key)) incomplete.set(key, { objects, isRepairable: objects[LOG] !== undefined });
  }
  return { segments, incomplete };
}

/**
 * Checks that a segment's data is completely stored, by reading its last byte. Returns false if an object is missing.
 * Throws StoreError if the object is truncated or the store fails.
 */
export async function hasAllBatches(
  store: ObjectStore,
  key: string,
  segment: SegmentEntry,
): Promise<boolean> {
  const { sizeBytes, isEncoded } = segment;
  if (isEncoded) {
    try {
      if (await getIfPresent(store, key + MANIFEST) === null) return false;
    } catch (error) {
      throw error instanceof DecodeError ? new CorruptObjectError(key + MANIFEST, error.message) : error;
    }
  }
  return sizeBytes === 0 || await hasObject(store, key + LOG, { position: sizeBytes - 1, byteLength: 1 });
}

/**
 * Whether the listed `.log` object is shorter than its segment. A compressed or encrypted segment has a different
 * stored size, so it counts as truncated only if the object is empty.
 */
export function isCutShort({ isEncoded, sizeBytes }: SegmentEntry, objects: SegmentObjects): boolean {
  return (objects[LOG]?.sizeBytes ?? 0) < (isEncoded ? Math.min(1, sizeBytes) : sizeBytes);
}
