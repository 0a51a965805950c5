/**
 * A `.discards` object lists records in tiered storage that no longer belong to their partition. A leader writes the
 * object when its log differs from tiered storage, after an unclean election or a restore of the cluster. The object
 * tells every other reader of tiered storage which records to ignore.
 */

import { DecodeError } from "../../../common/core/errors.ts";
import { checkpointNumber, decodeCheckpoint, encodeCheckpoint } from "../../log/files/checkpoint_file.ts";
import { offsetOfStart, stemOf } from "../catalogue/object_keys.ts";
import {
  CorruptObjectError,
  getIfPresent,
  type ObjectStore,
  type StoredObject,
} from "../store/object_store.ts";
import type { SegmentEntry } from "../catalogue/segment_manifest.ts";
import { startOf } from "../catalogue/segments_in_force.ts";

/**
 * The stored data that readers must ignore, keyed by object name without folder and suffix.
 * - For a segment, the value is the first offset to ignore.
 * - For a `.log-start` marker, the value is 0, and the whole marker is ignored.
 */
export type Discards = ReadonlyMap<string, number>;

/** The maximum size of a `.discards` object. It is enough for a million segments. */
const MAX_BYTES = 64 * 1024 * 1024;

export function encodeDiscards(discards: Discards): Uint8Array {
  return encodeCheckpoint([...discards].map(([stem, offset]) => `${stem} ${offset}`));
}

/**
 * Reads a `.discards` object. Returns an empty map if the object was removed after the listing. Throws StoreError if
 * the object is corrupt or the object store fails.
 */
export async function readDiscards(store: ObjectStore, { key, sizeBytes }: StoredObject): Promise<Discards> {
  try {
    if (sizeBytes === 0 || sizeBytes > MAX_BYTES) {
      throw new DecodeError(`invalid object size of ${sizeBytes} bytes`);
    }
    const bytes = await getIfPresent(store, key, { position: 0, byteLength: sizeBytes });
    const entries = bytes === null ? [] : decodeCheckpoint(bytes, 2);
    return new Map(entries.map(([stem, offset]) => [stem!, checkpointNumber(offset)]));
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new CorruptObjectError(key, error.message);
  }
}

export function mergeDiscards(all: Iterable<Discards>): Discards {
  const merged = new Map<string, number>();
  for (const discards of all) {
    for (const [stem, offset] of discards) merged.set(stem, Math.min(offset, merged.get(stem) ?? offset));
  }
  return merged;
}

/** Returns the segments with their discarded records cut off. Segments that are discarded completely are left out. */
export function withoutDiscarded<S extends SegmentEntry>(
  segments: ReadonlyMap<string, S>,
  discards: Discards,
): S[] {
  if (discards.size === 0) return [...segments.values()];
  return [...segments].flatMap(([key, segment]) => {
    const endOffset = discards.get(stemOf(key)) ?? Infinity;
    if (endOffset >= segment.endOffset) return [segment];
    if (endOffset <= startOf(segment)) return [];
    return [{ ...segment, endOffset, epochs: segment.epochs.filter((one) => one.startOffset < endOffset) }];
  });
}

/** The start offset of a partition, according to the keys of its start markers. */
export function startOfMarkers(keys: Iterable<string>, discards: Discards): number {
  let start = 0;
  for (const key of keys) if (!discards.has(stemOf(key))) start = Math.max(start, offsetOfStart(key) ?? 0);
  return start;
}
