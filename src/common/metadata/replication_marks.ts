/**
 * The metadata about automatic replication: whether the cluster was formed with it, and which values of a topic the
 * controller has chosen. The metadata log stores these marks as configs of brokers that do not exist, which Kafka
 * preserves but ignores. Kafka parses the name of such a resource as an integer, and exits if that fails.
 */

import { ConfigResourceType } from "../protocol/config_resources.ts";
import type { Uuid } from "../core/ids.ts";
import {
  type ConfigResource,
  configsOf,
  type MetadataImage,
  parseConfigResourceKey,
  topicConfigs,
} from "./image.ts";
import type { MetadataRecordDraft } from "./record_codec.ts";

const CLUSTER_RESOURCE = "-3";
/** The marks of topics are spread over many resources, because a change copies all configs of its resource. */
const FIRST_TOPIC_RESOURCE = -1000;
const TOPIC_RESOURCES = 1000;
/** Release 0.2.0 stored the marks of a topic in a resource with this prefix and the topic's id. */
const UNPARSABLE_PREFIX = "-3/";

const CLUSTER_MARKS = {
  /** The cluster was formed with automatic replication. */
  formedAutomatic: "replication.formed.automatic",
  /** A user has set the cluster-wide `min.insync.replicas`, which always has a value. */
  namedMinIsr: "replication.named.min.isr",
  /** The ids of the controllers that have logged their feature levels and users after the cluster was formed. */
  lateBootstraps: "bootstrap.logged.late",
  /** A restore has written this metadata, and no controller has compared it with its config file yet. */
  restored: "restore.unsettled",
} as const;

const TOPIC_MARKS = {
  /** Nobody has named the replication factor, so the topic gains replicas as the cluster grows. */
  automaticFactor: "replication.automatic.factor",
  /** The controller has set the topic's `min.insync.replicas`. */
  automaticMinIsr: "replication.automatic.min.isr",
  /** The number of replicas that the topic had before a recovery, until it has them again. */
  formerFactor: "replication.former.factor",
  /** See {@link lastUndeleteOf}. */
  undeleted: "undeleted",
  /** The configs that a restore has set on the topic, although the original had inherited them from its brokers. */
  inheritedConfigs: "restore.inherited.configs",
} as const;

type TopicMarkName = keyof typeof TOPIC_MARKS;
const TOPIC_MARK_NAMES = Object.keys(TOPIC_MARKS) as TopicMarkName[];

/** A mark of the cluster, or of the topic with the given id. */
type Mark = readonly [keyof typeof CLUSTER_MARKS] | readonly [TopicMarkName, topicId: Uuid];

/** The broker config that stores a mark. */
interface MarkConfig {
  readonly resourceName: string;
  readonly name: string;
}

export const MIN_ISR = "min.insync.replicas";
/** The most replicas that a topic gets automatically, and the `min.insync.replicas` of a topic with that many. */
export const AUTOMATIC_REPLICAS = 3;
export const AUTOMATIC_MIN_ISR = "2";

/** The replication factor of a new topic on `machines` machines. */
export function automaticFactor(machines: number): number {
  return Math.max(1, Math.min(AUTOMATIC_REPLICAS, machines));
}

function configOf(mark: Mark): MarkConfig {
  if (mark.length === 1) return { resourceName: CLUSTER_RESOURCE, name: CLUSTER_MARKS[mark[0]] };
  const [name, topicId] = mark;
  let codeSum = 0;
  for (let at = 0; at < topicId.length; at++) codeSum += topicId.charCodeAt(at) * (at + 1);
  const resourceName = String(FIRST_TOPIC_RESOURCE - codeSum % TOPIC_RESOURCES);
  return { resourceName, name: `${TOPIC_MARKS[name]}/${topicId}` };
}

function unparsableConfigOf(mark: Mark): MarkConfig | null {
  return mark.length === 1 ? null : { resourceName: UNPARSABLE_PREFIX + mark[1], name: TOPIC_MARKS[mark[0]] };
}

function valueOf(image: MetadataImage, config: MarkConfig | null): string | null {
  return config &&
    (configsOf(image, ConfigResourceType.BROKER, config.resourceName).get(config.name) ?? null);
}

/** The value of a mark; null if it is not set. */
export function markValue(image: MetadataImage, mark: Mark): string | null {
  return valueOf(image, configOf(mark)) ?? valueOf(image, unparsableConfigOf(mark));
}

export function hasMark(image: MetadataImage, mark: Mark): boolean {
  return markValue(image, mark) !== null;
}

/** Returns the records that set a mark, or with `false` remove it. There are none if the image has it that way. */
export function markRecords(
  image: MetadataImage,
  mark: Mark,
  value: boolean | string,
): MetadataRecordDraft[] {
  const change = (config: MarkConfig | null, value: string | null): MetadataRecordDraft[] =>
    config === null || valueOf(image, config) === value
      ? []
      : [{ type: "ConfigRecord", data: { resourceType: ConfigResourceType.BROKER, ...config, value } }];
  return [
    ...change(unparsableConfigOf(mark), null),
    ...change(configOf(mark), value === false ? null : String(value)),
  ];
}

/** Returns the records that remove the marks of a deleted topic. */
export function unmarkRecords(image: MetadataImage, topicId: Uuid): MetadataRecordDraft[] {
  return TOPIC_MARK_NAMES.flatMap((name) =>
    name === "undeleted" ? [] : markRecords(image, [name, topicId], false)
  );
}

/** The partitions with which a topic came back all went on in this leader epoch. */
export interface Undelete {
  readonly leaderEpoch: number;
  readonly partitionCount: number;
}

/**
 * Returns the last undelete of a topic; both numbers are 0 if there was none. The mark outlives the topic, so that a
 * broker which was down can tell that what it has kept is from an earlier deletion.
 */
export function lastUndeleteOf(image: MetadataImage, topicId: Uuid): Undelete {
  const [leaderEpoch = 0, partitionCount = 0] =
    markValue(image, ["undeleted", topicId])?.split(" ").map(Number) ?? [];
  return { leaderEpoch, partitionCount };
}

export function undeleteRecords(
  image: MetadataImage,
  topicId: Uuid,
  undelete: Undelete,
): MetadataRecordDraft[] {
  return markRecords(image, ["undeleted", topicId], `${undelete.leaderEpoch} ${undelete.partitionCount}`);
}

/** Whether the broker resource of this name holds marks. */
export function holdsMarks(resourceName: string): boolean {
  const index = FIRST_TOPIC_RESOURCE - Number(resourceName);
  return resourceName === CLUSTER_RESOURCE || index >= 0 && index < TOPIC_RESOURCES;
}

/** Whether Kafka exits when it replays a record of this resource, even one that removes a config. */
export function isUnparsable({ type, name }: ConfigResource): boolean {
  return type === ConfigResourceType.BROKER && name.startsWith(UNPARSABLE_PREFIX);
}

/** Yields the ids of the topics that have marks in a resource that Kafka cannot parse. */
export function* topicsWithUnparsableMarks(image: MetadataImage): Generator<Uuid> {
  for (const key of image.configs.keys()) {
    const resource = parseConfigResourceKey(key);
    if (isUnparsable(resource)) yield resource.name.slice(UNPARSABLE_PREFIX.length) as Uuid;
  }
}

/** Returns the records that move the marks of a topic to a resource that Kafka can parse. */
export function migrationRecords(image: MetadataImage, topicId: Uuid): MetadataRecordDraft[] {
  if (!image.topics.byId.has(topicId)) return unmarkRecords(image, topicId);
  return TOPIC_MARK_NAMES.flatMap((name) =>
    markRecords(image, [name, topicId], markValue(image, [name, topicId]) ?? false)
  );
}

/**
 * Whether the controller has chosen the `min.insync.replicas` that is stored on a topic. The value is compared too,
 * because an earlier release changes it without removing the mark.
 */
export function hasAutomaticMinIsr(image: MetadataImage, topic: string): boolean {
  const id = image.topics.byName.get(topic)?.id;
  return id !== undefined && topicConfigs(image, topic).get(MIN_ISR) === AUTOMATIC_MIN_ISR &&
    hasMark(image, ["automaticMinIsr", id]);
}

/** The configs that users have set on a topic. */
export function namedTopicConfigs(image: MetadataImage, topic: string): ReadonlyMap<string, string> {
  const stored = topicConfigs(image, topic);
  return hasAutomaticMinIsr(image, topic)
    ? new Map([...stored].filter(([name]) => name !== MIN_ISR))
    : stored;
}

/** Whether a user has set `min.insync.replicas` for the brokers: in a node's `statics`, or in the cluster's `configs`. */
export function isMinIsrNamed(
  statics: ReadonlyMap<string, unknown>,
  { configs, namesMinIsr }: { readonly configs: ReadonlyMap<string, string>; readonly namesMinIsr: boolean },
): boolean {
  return namesMinIsr || statics.has(MIN_ISR) || Number(configs.get(MIN_ISR) ?? 1) !== 1;
}
