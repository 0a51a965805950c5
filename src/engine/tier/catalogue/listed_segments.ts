/**
 * Classifies the segments in a listing of a partition's tiered storage. A segment has three objects: batches (`.log`),
 * indexes and a manifest. It can be both readable and incomplete, for example if only its indexes are missing.
 */

import { DecodeError } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import {
  CorruptObjectError,
  getIfPresent,
  hasObject,
  type ObjectStore,
  type StoredObject,
  StoreError,
} from "../store/object_store.ts";
import { INDEXES, LOG, MANIFEST } from "./object_keys.ts";
import type { SegmentObjects, SegmentPart } from "./partition_objects.ts";
import {
  decodeManifest,
  MAX_MANIFEST_BYTES,
  type SegmentEntry,
  type TieredSegment,
} from "./segment_manifest.ts";

export interface ListedSegments {
  /** The segments whose batches are complete in the object store, by segment key. */
  readonly segments: ReadonlyMap<string, SegmentEntry>;
  /**
   * The segments with a missing or corrupt object, by segment key. Each entry has the objects that the listing found.
   */
  readonly incomplete: Map<string, IncompleteSegment>;
}

interface IncompleteSegment {
  readonly objects: SegmentObjects;
  /**
   * True if the object with the segment's batches seems to be intact, so that the segment's other objects can be
   * rebuilt.
   */
  readonly isRepairable: boolean;
}

interface ListedSegmentsOptions {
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
 * Throws StoreError if the object is truncated or the object store fails.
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

/** The number of manifests that are read in parallel. */
const PARALLEL_READS = 16;

export interface Manifests {
  /** The segments with a valid manifest, by their key without a suffix. */
  readonly segments: ReadonlyMap<string, TieredSegment>;
  /** The error message for each invalid manifest, by its key. */
  readonly faults: ReadonlyMap<string, string>;
}

/** Reads and decodes the listed manifests. Skips those that were removed after the listing. Throws StoreError. */
export async function readManifests(
  store: ObjectStore,
  manifests: readonly StoredObject[],
): Promise<Manifests> {
  const segments = new Map<string, TieredSegment>();
  const faults = new Map<string, string>();
  const read = async ({ key, sizeBytes }: StoredObject) => {
    try {
      if (sizeBytes > MAX_MANIFEST_BYTES) {
        throw new DecodeError(`the manifest is too large: ${sizeBytes} bytes`);
      }
      // Reads the manifest with a range request, because such a request fails if its response is truncated. A plain
      // read would return the truncated bytes. The manifest would then look corrupt, and the segment would count as
      // deleted.
      if (sizeBytes === 0) throw new DecodeError("the manifest is empty");
      const bytes = await store.get(key, { position: 0, byteLength: sizeBytes });
      segments.set(key.slice(0, -MANIFEST.length), decodeManifest(bytes, key));
    } catch (error) {
      if (error instanceof StoreError && error.isMissing) return;
      if (!(error instanceof DecodeError)) throw error;
      faults.set(key, error.message);
    }
  };
  for (let at = 0; at < manifests.length; at += PARALLEL_READS) {
    await Promise.all(manifests.slice(at, at + PARALLEL_READS).map(read));
  }
  return { segments, faults };
}
