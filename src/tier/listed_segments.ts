/** Finds the segments among listed objects: those that can be read, and those that lack something. */

import type { Logger } from "../core/logger.ts";
import { INDEXES, LOG, MANIFEST } from "./object_keys.ts";
import { hasObject, type ObjectStore } from "./object_store.ts";
import type { SegmentObjects, SegmentPart } from "./partition_objects.ts";
import { readManifests } from "./read_manifests.ts";
import type { SegmentEntry } from "./segment_manifest.ts";

export interface ListedSegments {
  /** The segments whose batches are all there, by key. */
  readonly segments: ReadonlyMap<string, SegmentEntry>;
  /**
   * The segments that lack an object, by key. `logBytes` is the size of the object with their batches, if their other
   * objects may be built from it.
   */
  readonly incomplete: Map<string, { readonly logBytes: number | null }>;
}

export interface ListedSegmentsOptions {
  readonly store: ObjectStore;
  readonly logger: Logger;
  /** Known segments before this offset are expected to disappear. */
  readonly start: number;
}

/** Reads the manifests of the segments that are not known. Throws StoreError. */
export async function readListedSegments(
  listed: ReadonlyMap<string, SegmentObjects>,
  known: ReadonlyMap<string, SegmentEntry>,
  { store, logger, start }: ListedSegmentsOptions,
): Promise<ListedSegments> {
  const unread = [...listed].flatMap(([key, objects]) => known.has(key) ? [] : objects[MANIFEST] ?? []);
  const read = await readManifests(store, unread);
  for (const [key, reason] of read.faults) {
    logger.warn("remote storage has a manifest that cannot be used", { key, reason });
  }
  const segments = new Map<string, SegmentEntry>();
  const incomplete: ListedSegments["incomplete"] = new Map();
  for (const [key, segment] of [...known, ...read.segments]) {
    const objects = listed.get(key) ?? {};
    if (segment.endOffset <= start) {
      if (listed.has(key)) segments.set(key, segment);
      continue;
    }
    const { hasBatches, isComplete } = await inspect(store, { key, segment, objects });
    if (hasBatches) segments.set(key, segment);
    if (!isComplete && (hasBatches || listed.has(key))) {
      incomplete.set(key, { logBytes: hasBatches ? segment.sizeBytes : null });
    }
  }
  for (const [key, objects] of listed) {
    if (!known.has(key) && !read.segments.has(key)) {
      incomplete.set(key, { logBytes: objects[LOG]?.sizeBytes ?? null });
    }
  }
  return { segments, incomplete };
}

/** A store may list an object late, so it is asked for each one that the listing lacks. */
async function inspect(
  store: ObjectStore,
  { key, segment, objects }: { key: string; segment: SegmentEntry; objects: SegmentObjects },
): Promise<{ readonly hasBatches: boolean; readonly isComplete: boolean }> {
  const isListed = (part: SegmentPart) => objects[part] !== undefined;
  // Only its manifest tells how to read an encoded segment.
  const mustRead = !isListed(MANIFEST) || segment.isEncoded && !isListed(LOG);
  const hasManifest = !mustRead || await hasObject(store, key + MANIFEST);
  const lastByte = {
    position: Math.max(0, segment.sizeBytes - 1),
    byteLength: Math.min(1, segment.sizeBytes),
  };
  const hasBatches = (hasManifest || !segment.isEncoded) &&
    (isListed(LOG) ? !isCutShort(segment, objects) : await hasObject(store, key + LOG, lastByte));
  const isComplete = hasBatches && hasManifest &&
    (isListed(INDEXES) || await hasObject(store, key + INDEXES));
  return { hasBatches, isComplete };
}

/** Whether the listed object of a segment's batches is too short. Of an encoded one only an empty object is. */
export function isCutShort({ isEncoded, sizeBytes }: SegmentEntry, objects: SegmentObjects): boolean {
  return (objects[LOG]?.sizeBytes ?? 0) < (isEncoded ? Math.min(1, sizeBytes) : sizeBytes);
}
