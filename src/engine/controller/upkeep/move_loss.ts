/**
 * Checks whether a reassignment that the rebalancer has planned would delete records. A topic inherits unset configs
 * from each broker's defaults, so a new broker may have, for example, a shorter retention.
 */

import { lossesOf } from "../../../common/config/changes/losses.ts";
import { type MetadataImage, topicConfigs } from "../../../common/metadata/image.ts";
import type { PartitionMove } from "../../../common/placement/balance_plan.ts";
import type { ControllerContext } from "../context.ts";

/**
 * Compares each new replica and a new preferred leader with the broker that serves the partition now. Returns one
 * message per cause of data loss, or an empty list if the reassignment is safe. Returns null for "unknown": no loss was
 * found, but a broker does not report its defaults, as with Apache Kafka.
 */
export function lossesOfMove(
  move: PartitionMove,
  image: MetadataImage,
  defaults: ControllerContext["topicDefaults"],
): string[] | null {
  const { topic, index, from } = move;
  const own = topicConfigs(image, topic);
  const configsOn = (id: number) =>
    defaults.get(id)?.map(({ name, value }) => ({ name, value: own.get(name) ?? value, source: "topic" }));
  const leader = image.topics.byName.get(topic)?.partitions[index]?.leader ?? -1;
  const now = [leader, ...from].map(configsOn).find(Boolean);
  if (now === undefined) return null;
  const targets = targetsOf(move);
  const losses = targets.flatMap((id) =>
    lossesOf({ source: "topic", changes: configsOn(id) ?? [], defaults: [] }, now)
      .map((text) => `on broker ${id}, ${text}`)
  );
  return losses.length > 0 || targets.every((id) => defaults.get(id)) ? losses : null;
}

/** The brokers that get a replica or become the preferred leader. */
export function targetsOf({ from, to }: PartitionMove): number[] {
  return to.filter((id, at) => !from.includes(id) || (at === 0 && id !== from[0]));
}
