/** Groups the objects in a listing of a partition's tiered storage by kind. The partition's summary is left out. */

import type { History } from "../history/history.ts";
import {
  baseOffsetOf,
  DISCARDS,
  INDEXES,
  isPartitionObject,
  LOG,
  MANIFEST,
  offsetOfStart,
  SUMMARY,
} from "./object_keys.ts";
import type { StoredObject } from "../store/object_store.ts";

/** The suffixes of a segment's objects, in the order of their removal. */
export const SEGMENT_PARTS = [MANIFEST, LOG, INDEXES] as const;
export type SegmentPart = (typeof SEGMENT_PARTS)[number];

/**
 * The objects that a listing of tiered storage found for one segment: its manifest, log and indexes. Each may be
 * missing.
 */
export type SegmentObjects = { [Part in SegmentPart]?: StoredObject };

export interface PartitionObjects {
  /**
   * The objects of each segment. The map key is the object key without its suffix, which is the same for all objects of
   * a segment.
   */
  readonly segments: ReadonlyMap<string, SegmentObjects>;
  /** The keys of the start markers, which are empty objects that record the partition's start offset. */
  readonly starts: readonly string[];
  /** The objects that list records which readers must ignore, for example after an unclean election. */
  readonly discards: readonly StoredObject[];
  /**
   * The keys of the objects that another cluster with the same id has stored, such as a restored copy of this cluster.
   */
  readonly foreign: readonly string[];
  /** The keys of all other objects, such as unfinished uploads and the files of other programs. */
  readonly others: readonly string[];
}

export function classifyObjects(objects: readonly StoredObject[], history: History): PartitionObjects {
  const segments = new Map<string, SegmentObjects>();
  const starts: string[] = [];
  const foreign: string[] = [];
  const others: string[] = [];
  const discards: StoredObject[] = [];
  for (const object of objects) {
    const { key } = object;
    const part = SEGMENT_PARTS.find((suffix) => key.endsWith(suffix));
    if (!isPartitionObject(key)) others.push(key);
    else if (!history.owns(key)) foreign.push(key);
    else if (part !== undefined && Number.isSafeInteger(baseOffsetOf(key))) {
      const segment = key.slice(0, -part.length);
      segments.set(segment, { ...segments.get(segment), [part]: object });
    } else if (offsetOfStart(key) !== null) starts.push(key);
    else if (key.endsWith(DISCARDS)) discards.push(object);
    else if (!key.endsWith(`/${SUMMARY}`)) others.push(key);
  }
  return { segments, starts, discards, foreign, others };
}
