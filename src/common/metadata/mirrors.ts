/**
 * Reads the mirrors of a cluster from a metadata image, and builds the records that change them. A mirror replicates
 * topics from a source cluster into local topics, which are read-only until they are promoted.
 *
 * The metadata log stores mirrors as JSON in configs of the nonexistent broker -2. Kafka and earlier releases ignore
 * such configs, clients can neither read nor change them, and backups leave them out.
 */

import { ConfigResourceType } from "../protocol/config_resources.ts";
import { matchesWildcard } from "../core/text/wildcards.ts";
import { brokerConfigs, type ConfigResource, type MetadataImage } from "./image.ts";
import type { MetadataRecordDraft } from "./record_codec.ts";

const RESOURCE = -2;

/** Whether a config resource is the one that stores the mirrors. */
export function isMirrorResource({ type, name }: ConfigResource): boolean {
  return type === ConfigResourceType.BROKER && name === String(RESOURCE);
}
/** The topics that Kafka Streams purges after reading them. Foreign-key joins use the subscription topics. */
export const REPARTITION_TOPIC = /-(repartition|subscription-(registration|response)(-\d+)?-topic)$/i;

export interface MirrorImage {
  /** A mirror is "promoted" from the moment at which the promotion of all its topics begins. */
  readonly state: "running" | "paused" | "promoted";
  /** The bootstrap brokers of the source, separated by commas. */
  readonly source: string;
  readonly sourceClusterId: string;
  /** Name patterns, in which `*` matches any text. */
  readonly topics: readonly string[];
  readonly groups: readonly string[];
  /** Each partition starts at its first record with this timestamp or a later one; -1 for all records. */
  readonly fromMs: number;
  /** The limit for all brokers together; 0 for none. */
  readonly bytesPerSecond: number;
  /** Patterns of further topics that follow the source's start offset; see {@link followsTrims}. */
  readonly followTrims?: readonly string[];
}

export interface MirroredTopicImage {
  readonly mirror: string;
  /** The id of the local topic. The entry outlives the topic, so that a promoted topic is never mirrored again. */
  readonly topicId: string;
  /** The zero id if the source has no topic ids. */
  readonly sourceTopicId: string;
  /** While a topic is "promoting", it accepts records neither from the source nor from producers. */
  readonly state: "mirroring" | "promoting" | "promoted";
  /** The source's configs when they were last copied. A local change stays until the source changes that config. */
  readonly configs: Readonly<Record<string, string>>;
}

export interface MirroredPartitionImage {
  /** The first offset to copy. */
  readonly startOffset: number;
  /** Why the partition has stopped permanently. */
  readonly stopReason?: string;
  /** The offset ranges that the source deleted before they were copied, oldest first. */
  readonly missed?: readonly Range[];
  /** After a forced promotion: the offset from which the source's records may be missing. */
  readonly failoverOffset?: number;
  /** After a promotion: the offset up to which the source was mirrored. Earlier releases did not store it. */
  readonly endOffset?: number;
  /** Below this offset, the source's log had gaps when it was copied. They may have held tombstones. */
  readonly lateTo?: number;
  /** Up to this offset, a comparison has found the same keys on both sides. */
  readonly comparedTo?: number;
}

export function mayLackTombstones({ lateTo = 0, comparedTo = 0 }: MirroredPartitionImage): boolean {
  return lateTo > comparedTo;
}

/** The numbers from `from` up to, but without, `to`. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

/** The stored value of each kind of entry. A config is named `KIND/KEY`. */
interface Entries {
  /** By mirror name. */
  readonly mirror: MirrorImage;
  /** By mirror name: the client configs for the source, including secrets. */
  readonly client: Readonly<Record<string, string>>;
  /** By topic name. */
  readonly topic: MirroredTopicImage;
  /**
   * By {@link partitionKey}. A partition that starts at 0 and has neither stopped nor missed records needs no entry.
   */
  readonly partition: MirroredPartitionImage;
  /** By topic id: the time of its promotion, in Unix milliseconds. The entry outlives the mirror. */
  readonly promotion: number;
  /** Under {@link PRODUCER_IDS}: the ids that this cluster never assigns, because sources use them. */
  readonly reserved: Range;
}

export type Mirrors = { readonly [Kind in keyof Entries]: ReadonlyMap<string, Entries[Kind]> };

export const PRODUCER_IDS = "producer-ids";

const parsed = new WeakMap<ReadonlyMap<string, string>, Mirrors>();
/** Saves the search for the configs, because the loops over partitions look their entries up one by one. */
const byImage = new WeakMap<MetadataImage["configs"], Mirrors>();

/** Parses all mirror entries of an image. Returns the same cached object for as long as no entry changes. */
export function mirrorsOf(image: MetadataImage): Mirrors {
  let mirrors = byImage.get(image.configs);
  if (mirrors === undefined) {
    const configs = brokerConfigs(image, RESOURCE);
    mirrors = parsed.get(configs) ?? parseEntries(configs);
    parsed.set(configs, mirrors);
    byImage.set(image.configs, mirrors);
  }
  return mirrors;
}

function parseEntries(configs: ReadonlyMap<string, string>): Mirrors {
  const mirrors = {
    mirror: new Map(),
    client: new Map(),
    topic: new Map(),
    partition: new Map(),
    promotion: new Map(),
    reserved: new Map(),
  };
  for (const [name, value] of configs) {
    const slash = name.indexOf("/");
    // A later release may add kinds.
    mirrors[name.slice(0, slash) as keyof Entries]?.set(name.slice(slash + 1), JSON.parse(value));
  }
  return mirrors;
}

/** Returns the record that stores an entry, or removes it if `entry` is null. */
export function mirrorRecord<Kind extends keyof Entries>(
  kind: Kind,
  key: string,
  entry: Entries[Kind] | null,
): MetadataRecordDraft {
  const data = {
    resourceType: ConfigResourceType.BROKER,
    resourceName: String(RESOURCE),
    name: `${kind}/${key}`,
    value: entry === null ? null : JSON.stringify(entry),
  };
  return { type: "ConfigRecord", data };
}

export function partitionKey(topicId: string, index: number): string {
  return `${topicId}/${index}`;
}

export function mirroredPartition(
  image: MetadataImage,
  topicId: string,
  index: number,
): MirroredPartitionImage {
  return mirrorsOf(image).partition.get(partitionKey(topicId, index)) ?? { startOffset: 0 };
}

/** Returns the entry of an existing topic that a mirror has created. */
export function mirroredTopic(image: MetadataImage, name: string): MirroredTopicImage | null {
  const entry = mirrorsOf(image).topic.get(name);
  return entry !== undefined && entry.topicId === image.topics.byName.get(name)?.id ? entry : null;
}

/** Like {@link mirroredTopic}, but null once the topic is promoted. */
export function readOnlyTopic(image: MetadataImage, name: string): MirroredTopicImage | null {
  const entry = mirroredTopic(image, name);
  return entry?.state === "promoted" ? null : entry;
}

/** The existing topics that a mirror has created, by name. */
export function topicsOfMirror(image: MetadataImage, mirror: string): Map<string, MirroredTopicImage> {
  return new Map(
    [...mirrorsOf(image).topic].filter(([name]) => mirroredTopic(image, name)?.mirror === mirror),
  );
}

/** Whether a mirror deletes the records of a topic that its source has deleted. */
export function followsTrims({ followTrims = [] }: MirrorImage, topic: string): boolean {
  return REPARTITION_TOPIC.test(topic) || followTrims.some((pattern) => matchesWildcard(pattern, topic));
}

/** The client id with which a broker writes a mirror's committed offsets and trims to its own cluster. */
export function mirrorClientId(nodeId: number): string {
  return `broker-${nodeId}-mirror`;
}

export function isMirrorClient(clientId: string | null): boolean {
  return /^broker-\d+-mirror$/.test(clientId ?? "");
}

/** The name of a mirror that still copies the schemas of its source; null if there is none. */
export function schemaMirrorOf(image: MetadataImage): string | null {
  const { mirror, client } = mirrorsOf(image);
  const copiesSchemas = (name: string) => Boolean(client.get(name)?.["schema.registry.url"]);
  return [...mirror].find(([name, { state }]) => state !== "promoted" && copiesSchemas(name))?.[0] ?? null;
}
