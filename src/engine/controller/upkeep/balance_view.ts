/**
 * Converts cluster metadata into the input of the replica balancing planner, and the planned moves into metadata
 * records.
 */

import { lossesOf } from "../../../common/config/changes/losses.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import { type MetadataImage, type PartitionImage, topicConfigs } from "../../../common/metadata/image.ts";
import { machineOf } from "../../../common/metadata/machines.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import type {
  BalanceInput,
  BalancePartition,
  PartitionMove,
} from "../../../common/placement/balance_plan.ts";
import type { ControllerContext } from "../context.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import { isReassigning, partitionChange, startReassignment } from "../partitions/partition_change.ts";
import type { PartitionLoads } from "../partitions/partition_loads.ts";

/** The replicas of a partition. During a reassignment, the replicas that it will have afterwards. */
export function targetReplicas({ replicas, removingReplicas }: PartitionImage): readonly NodeId[] {
  return replicas.filter((id) => !removingReplicas.includes(id));
}

/** Whether a replica is out of sync, other than one that a reassignment adds. */
export function isDegraded({ replicas, isr, addingReplicas }: PartitionImage): boolean {
  return isr.length < replicas.length &&
    replicas.some((id) => !isr.includes(id) && !addingReplicas.includes(id));
}

/**
 * Builds the input of the balancing planner, including the known partition loads. The replicas of the `replaced`
 * brokers move away where another replica leads. Yields after each partition.
 */
export function* balanceInput(
  view: ClusterView,
  { loads, replaced = [] }: { readonly loads?: PartitionLoads; readonly replaced?: readonly NodeId[] } = {},
): Generator<void, BalanceInput> {
  const brokers = [...view.image.brokers.values()].map((broker) => ({
    id: broker.id,
    rack: broker.rack,
    host: machineOf(broker, view.listener),
    isAlive: view.mayReceive(broker),
    weight: replaced.includes(broker.id) ? 0 : 1,
    roomBytes: loads?.roomBytesOf(broker) ?? Infinity,
  }));
  const partitions: BalancePartition[] = [];
  for (const topic of view.image.topics.byName.values()) {
    for (const [index, partition] of topic.partitions.entries()) {
      partitions.push({
        topic: topic.name,
        index,
        replicas: targetReplicas(partition),
        isFixed: isReassigning(partition) ||
          partition.leader < 0 && partition.replicas.some((id) => replaced.includes(id)),
        isDegraded: isDegraded(partition),
        ...loads?.of(topic.id, index),
      });
      yield;
    }
  }
  return { brokers, partitions };
}

/** The record that starts a move, or null when the partition has changed since the plan. */
export function moveRecord(view: ClusterView, move: PartitionMove): MetadataRecordDraft | null {
  const topic = view.image.topics.byName.get(move.topic);
  const partition = topic?.partitions[move.index];
  if (topic === undefined || partition === undefined || isReassigning(partition)) return null;
  if (partition.replicas.join() !== move.from.join()) return null;
  const target = startReassignment(partition, move.to as readonly NodeId[]);
  return partitionChange(partition, target, view.partition(topic, move.index));
}

/** Whether a change ends a reassignment. One that only drops replicas may begin and end in the same change. */
export function hasFinishedMove({ topics }: MetadataChange): boolean {
  return [...topics.values()].some(({ before, after, partitions }) =>
    partitions.some((index) => {
      const old = before?.partitions[index];
      const now = after?.partitions[index];
      if (old === undefined) return false;
      if (now === undefined) return isReassigning(old);
      return !isReassigning(now) && (isReassigning(old) || old.replicas.length !== now.replicas.length);
    })
  );
}

// Checks whether a reassignment that the rebalancer has planned would delete records. A topic inherits unset configs
// from each broker's defaults, so a new broker may have, for example, a shorter retention.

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
