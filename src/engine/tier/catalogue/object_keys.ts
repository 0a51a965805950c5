/**
 * The names of a partition's objects in tiered storage, as in Aiven's open-source plugin for Kafka:
 * `TOPIC-TOPICID/PARTITION/OFFSET-SEGMENTID` with the suffixes below.
 */

import type { Uuid } from "../../../common/core/ids.ts";
import { offsetName, offsetOfName } from "../../log/files/file_names.ts";
import { finishedKeyOf } from "../store/object_store.ts";

/** The suffix of the object that holds the record batches. It is Kafka's segment file, unchanged. */
export const LOG = ".log";
/** The suffix of the object that holds all Kafka index files of a segment, concatenated. */
export const INDEXES = ".indexes";
/** The suffix of the manifest, which is stored last and removed first. */
export const MANIFEST = ".rsm-manifest";

// The following objects exist only in Sluice, not in Aiven's plugin. Their names begin with a letter, so a listing
// returns them after all segments.
//
// Exception: a start marker from an earlier release of Sluice has a name that begins with its offset.

/** The suffix of a start marker: an empty object whose name contains the partition's start offset. */
const START = ".log-start";
/** The suffix of an object that lists the stored records and start markers that readers must ignore. */
export const DISCARDS = ".discards";
/** The name of the object that summarizes all manifests of a partition. */
export const SUMMARY = "summary.json";

/** Matches the keys of segments, start markers, lists of discards and summaries. */
const PARTITION_OBJECT =
  /^[^/]+\/\d+\/(\d{20}-[\w-]{22}\.(log|indexes|rsm-manifest)|(start-)?\d{20}(-[\w-]{22})?\.log-start|discarded-[\w-]{22}\.discards|summary\.json)$/;

/** Whether Sluice writes such a key for a partition, or begins to upload it. No other object is ever removed. */
export function isPartitionObject(key: string): boolean {
  return PARTITION_OBJECT.test(finishedKeyOf(key));
}

/** A partition whose segments are stored. */
export interface TieredPartition {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: number;
}

/** The folder of a topic. */
export function topicFolder({ topic, topicId }: Omit<TieredPartition, "index">): string {
  return `${topic}-${topicId}`;
}

/** Extracts the topic id from a folder name; null if the folder does not belong to a topic. */
export function topicIdOfFolder(name: string): Uuid | null {
  return /^[a-zA-Z0-9._-]{1,249}-[A-Za-z0-9_-]{22}$/.test(name) ? name.slice(-22) as Uuid : null;
}

/** The prefix of a partition's keys. */
export function partitionPrefix(partition: TieredPartition): string {
  return `${topicFolder(partition)}/${partition.index}/`;
}

/** Returns the key prefix that all objects of one segment share. Each object adds a suffix such as `.log`. */
export function segmentKey(partition: TieredPartition, baseOffset: number, id: Uuid): string {
  return `${partitionPrefix(partition)}${offsetName(baseOffset)}-${id}`;
}

/** The base offset in the key of a segment's object. */
export function baseOffsetOf(key: string): number {
  return parseInt(key.slice(key.lastIndexOf("/") + 1), 10);
}

/** The name of an object without its folder and its suffix. */
export function stemOf(key: string): string {
  return key.slice(key.lastIndexOf("/") + 1).split(".", 1)[0]!;
}

/** The id at the end of an object's name; null when it has none. */
export function idOfKey(key: string): Uuid | null {
  const stem = stemOf(key);
  return stem.at(-23) === "-" ? stem.slice(-22) as Uuid : null;
}

/** Returns the key of a start marker: an empty object whose name records that the partition starts at `offset`. */
export function startKey(partition: TieredPartition, offset: number, id: Uuid): string {
  return `${partitionPrefix(partition)}start-${offsetName(offset)}-${id}${START}`;
}

/** The offset in the key of a start marker; null for other objects. */
export function offsetOfStart(key: string): number | null {
  if (!key.endsWith(START)) return null;
  const digits = /^(?:start-)?(\d{1,20})(?:-.{22})?$/.exec(stemOf(key))?.[1];
  return digits === undefined ? null : offsetOfName(digits, "");
}

export function discardsKey(partition: TieredPartition, id: Uuid): string {
  return `${partitionPrefix(partition)}discarded-${id}${DISCARDS}`;
}
