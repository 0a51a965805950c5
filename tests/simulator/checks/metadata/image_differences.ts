/**
 * Compares metadata images by their records. Images share unchanged parts with earlier ones, so parts that were equal
 * once need no second comparison.
 */

import { emptyImage, type MetadataImage, type TopicImage } from "../../../../src/common/metadata/image.ts";
import { snapshotRecords } from "../../../../src/common/metadata/replay/image_snapshot.ts";
import { PersistentMap } from "../../../../src/common/metadata/persistent_map.ts";
import { isAlike } from "../likeness.ts";

/** Immutable parts of images, each mapped to the part that it last compared equal to. */
const twins = new WeakMap<object, object>();
const nothing = emptyImage("");

/** The differences between two images, as a text for each image; null when they are equal. */
export function differenceOf(one: MetadataImage, other: MetadataImage): [string, string] | null {
  if (!isSameButTopics(one, other)) {
    const texts = [one, other].map((image) => textOf({ ...image, topics: nothing.topics }));
    if (texts[0] !== texts[1]) return [texts[0]!, texts[1]!];
  }
  for (const topic of one.topics.byId.values()) {
    const same = other.topics.byId.get(topic.id);
    if (same !== undefined && isSame(topic, same)) continue;
    const texts: [string, string] = [textOfTopic(topic), same === undefined ? "nothing" : textOfTopic(same)];
    if (texts[0] !== texts[1]) return texts;
  }
  const [count, otherCount] = [one.topics.byId.size, other.topics.byId.size];
  return count === otherCount ? null : [`${count} topics`, `${otherCount} topics`];
}

function isSameButTopics(one: MetadataImage, other: MetadataImage): boolean {
  return one.nextProducerId === other.nextProducerId && isSame(one.features, other.features) &&
    isSame(one.brokers, other.brokers) && isSame(one.controllers, other.controllers) &&
    isSame(one.configs, other.configs) && isSame(one.clientQuotas, other.clientQuotas) &&
    isSame(one.acls, other.acls) && isSame(one.scramCredentials, other.scramCredentials) &&
    isSame(one.delegationTokens, other.delegationTokens);
}

function isSame(one: object, other: object): boolean {
  if (twins.get(other) === one) return true;
  if (!isAlike(one, other)) return false;
  twins.set(other, one);
  return true;
}

function textOfTopic(topic: TopicImage): string {
  const byId = PersistentMap.of([[topic.id, topic]]);
  return textOf({ ...nothing, topics: { ...nothing.topics, byId } });
}

function textOf(image: MetadataImage): string {
  const records = [...snapshotRecords(image)].map((record) =>
    JSON.stringify(record, (_, value: unknown) => typeof value === "bigint" ? `${value}n` : value)
  );
  return records.sort().join("\n");
}
