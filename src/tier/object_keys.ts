/**
 * The names of a partition's objects, as Aiven's open-source plugin for Kafka lays them:
 * `TOPIC-TOPICID/PARTITION/OFFSET-SEGMENTID` with the suffixes below.
 */

import type { Uuid } from "../core/ids.ts";
import { offsetName, offsetOfName } from "../log/file_names.ts";

/** Of the batches: Kafka's segment as it is. */
export const LOG = ".log";
/** Of Kafka's index files, concatenated. */
export const INDEXES = ".indexes";
/** Of the manifest. It is stored last: a segment without one does not count. */
export const MANIFEST = ".rsm-manifest";
/** Not one of that plugin's: an empty object whose name says where the partition begins. */
const START = ".log-start";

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

/** The id of the topic whose folder has this name; null for another folder. */
export function topicIdOfFolder(name: string): Uuid | null {
  return /^[a-zA-Z0-9._-]{1,249}-[A-Za-z0-9_-]{22}$/.test(name) ? name.slice(-22) as Uuid : null;
}

/** The prefix of a partition's keys. */
export function partitionPrefix(partition: TieredPartition): string {
  return `${topicFolder(partition)}/${partition.index}/`;
}

/** The key of a segment without its suffix. */
export function segmentKey(partition: TieredPartition, baseOffset: number, id: Uuid): string {
  return `${partitionPrefix(partition)}${offsetName(baseOffset)}-${id}`;
}

/** The offset that the key of a segment's object tells. */
export function baseOffsetOf(key: string): number {
  return parseInt(key.slice(key.lastIndexOf("/") + 1), 10);
}

/** The key of the object that says that a partition begins at `offset`. */
export function startKey(partition: TieredPartition, offset: number): string {
  return partitionPrefix(partition) + offsetName(offset) + START;
}

/** The offset that the key of such an object tells; null for other objects. */
export function offsetOfStart(key: string): number | null {
  return offsetOfName(key.slice(key.lastIndexOf("/") + 1), START);
}
