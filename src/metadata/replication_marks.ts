/**
 * The metadata about automatic replication: whether the cluster was formed with it, and which values of a topic the
 * controller has chosen. The metadata log stores these marks as configs of the nonexistent broker -3, which Kafka and
 * earlier releases preserve but ignore. Each topic has a resource of its own, so that a change copies no other marks.
 */

import type { Uuid } from "../core/ids.ts";
import { ConfigResourceType, configsOf, type MetadataImage, topicConfigs } from "./image.ts";
import type { MetadataRecordDraft } from "./record_codec.ts";

const RESOURCE = "-3";

const NAMES = {
  /** Of the cluster: it was formed with automatic replication. */
  formedAutomatic: "replication.formed.automatic",
  /** Of the cluster: a user has set the cluster-wide `min.insync.replicas`, which always has a value. */
  namedMinIsr: "replication.named.min.isr",
  /** Of a topic: it gains replicas as the cluster grows. */
  automaticFactor: "replication.automatic.factor",
  /** Of a topic: the controller has set its `min.insync.replicas`. */
  automaticMinIsr: "replication.automatic.min.isr",
} as const;

/** A mark of the cluster, or of the topic with the given id. */
type Mark =
  | readonly ["formedAutomatic" | "namedMinIsr"]
  | readonly ["automaticFactor" | "automaticMinIsr", topicId: Uuid];

export const MIN_ISR = "min.insync.replicas";
/** The most replicas that a topic gets automatically, and the `min.insync.replicas` of a topic with that many. */
export const AUTOMATIC_REPLICAS = 3;
export const AUTOMATIC_MIN_ISR = "2";

/** The replication factor of a new topic on `machines` machines. */
export function automaticFactor(machines: number): number {
  return Math.max(1, Math.min(AUTOMATIC_REPLICAS, machines));
}

function resourceOf([, topicId]: Mark): string {
  return topicId === undefined ? RESOURCE : `${RESOURCE}/${topicId}`;
}

export function hasMark(image: MetadataImage, mark: Mark): boolean {
  return configsOf(image, ConfigResourceType.BROKER, resourceOf(mark)).has(NAMES[mark[0]]);
}

/** Returns the record that sets or removes a mark, or none if the image already has it that way. */
export function markRecords(image: MetadataImage, mark: Mark, isSet: boolean): MetadataRecordDraft[] {
  if (hasMark(image, mark) === isSet) return [];
  const resource = { resourceType: ConfigResourceType.BROKER, resourceName: resourceOf(mark) };
  return [{
    type: "ConfigRecord",
    data: { ...resource, name: NAMES[mark[0]], value: isSet ? "true" : null },
  }];
}

/** Returns the records that remove the marks of a deleted topic. */
export function unmarkRecords(image: MetadataImage, topicId: Uuid): MetadataRecordDraft[] {
  return (["automaticFactor", "automaticMinIsr"] as const)
    .flatMap((name) => markRecords(image, [name, topicId], false));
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
