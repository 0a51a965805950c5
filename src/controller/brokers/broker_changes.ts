/** The records for brokers that register, leave or stop: their registration, and every partition that this affects. */

import type { NodeId, Uuid } from "../../core/ids.ts";
import type { BrokerImage, PartitionImage, TopicImage } from "../../metadata/image.ts";
import type { MetadataRecordDraft } from "../../metadata/record_codec.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import { directoryOf, isDirectoryIn } from "../../metadata/directories.ts";
import { partitionChange } from "../partitions/partition_change.ts";
import { cancelReassignment } from "../partitions/reassignment.ts";

/** The effects of a broker change on partitions. */
interface BrokerEvent {
  /** The broker leaves every ISR and leads nothing. */
  readonly removed?: NodeId;
  /** The broker does not come back, so replicas are no longer moved to it. */
  readonly unregistered?: boolean;
  /** The broker may lead again. */
  readonly added?: NodeId;
  /** The broker stopped without flushing: it leaves every ISR, and may lack acknowledged records (KIP-966). */
  readonly unclean?: NodeId;
  /** The broker is stopping: other in-sync replicas take over leadership where possible. */
  readonly stopping?: NodeId;
}

type RegistrationChange = Extract<MetadataRecordDraft, { type: "BrokerRegistrationChangeRecord" }>;

/** The record that changes the registration of a broker; 1 means yes, -1 no. */
export function registrationChange(
  { id, epoch }: BrokerImage,
  change: Partial<RegistrationChange["data"]>,
): MetadataRecordDraft {
  const data = { brokerId: id, brokerEpoch: epoch, fenced: 0, ...change };
  return { type: "BrokerRegistrationChangeRecord", data };
}

/** The broker missed its heartbeats or asked to be fenced. */
export function fenceBroker(view: ClusterView, broker: BrokerImage): MetadataRecordDraft[] {
  return [
    ...partitionChanges(view, { removed: broker.id }, (partition) => partition.isr.includes(broker.id)),
    registrationChange(broker, { fenced: 1 }),
  ];
}

/** The broker has caught up: it may lead partitions without a leader. */
export function unfenceBroker(view: ClusterView, broker: BrokerImage): MetadataRecordDraft[] {
  return [
    registrationChange(broker, { fenced: -1 }),
    ...partitionChanges(view, { added: broker.id }, (partition) => partition.leader < 0),
  ];
}

/** The broker wants to stop: other brokers take over the leadership of its partitions. */
export function beginControlledShutdown(view: ClusterView, broker: BrokerImage): MetadataRecordDraft[] {
  return [registrationChange(broker, { inControlledShutdown: 1 }), ...leavePartitions(view, broker)];
}

/**
 * A stopping broker hands over the partitions that no longer need it. It stays in the ISR until it is fenced, and
 * fencing waits for a heartbeat from each new leader. The reason: a new leader may just have lost power, and then only
 * the stopping broker has all records. Kafka removes the broker from the ISR at once, and loses these records.
 */
export function leavePartitions(view: ClusterView, { id }: BrokerImage): MetadataRecordDraft[] {
  return partitionChanges(
    view,
    { stopping: id },
    (partition, topic) => partition.leader === id && canDoWithout(view, topic, partition, id),
  );
}

/**
 * Whether a stopping broker may leave the ISR of a partition. If the ISR would become smaller than
 * min.insync.replicas while other replicas are catching up, as in a rolling restart, it waits for them. Kafka does
 * not wait, and producers with acks=all must retry until the others are back.
 */
function canDoWithout(view: ClusterView, topic: TopicImage, partition: PartitionImage, id: NodeId): boolean {
  const { isr, replicas, leader } = partition;
  const minIsr = Math.max(1, view.minIsr(topic.name));
  if (leader < 0 || isr.length > minIsr || isr.length < minIsr) return true;
  return replicas.filter((other) => other !== id && view.isOnline(other, partition)).length < minIsr;
}

export function unregisterBroker(view: ClusterView, broker: BrokerImage): MetadataRecordDraft[] {
  const { id } = broker;
  return [
    ...partitionChanges(
      view,
      { removed: id, unregistered: true },
      (partition) => partition.isr.includes(id) || partition.addingReplicas.includes(id),
    ),
    { type: "UnregisterBrokerRecord", data: { brokerId: broker.id, brokerEpoch: broker.epoch } },
  ];
}

/** The state that a new process of a broker takes over from its predecessor. */
export interface Successor {
  /** Whether the previous process flushed all acknowledged records. */
  readonly stoppedCleanly: boolean;
  readonly logDirs: readonly Uuid[];
}

/**
 * Handles the registration of a broker's new process: the previous process stops being a leader or follower. Replicas
 * in a directory that is now missing count as lost, no matter how the previous process ended.
 */
export function replaceIncarnation(
  view: ClusterView,
  id: NodeId,
  { stoppedCleanly, logDirs }: Successor,
): MetadataRecordDraft[] {
  const isLossy = (partition: PartitionImage) =>
    view.isElrEnabled && (!stoppedCleanly || !isDirectoryIn(logDirs, directoryOf(partition, id)));
  return [
    ...partitionChanges(
      view,
      { unclean: id },
      (partition) => isLossy(partition) && (partition.isr.includes(id) || partition.elr.includes(id)),
    ),
    ...partitionChanges(
      view,
      { removed: id },
      (partition) => !isLossy(partition) && partition.isr.includes(id),
    ),
  ];
}

/** Directories of the broker have failed: their replicas no longer lead or follow (KIP-858). */
export function takeDirectoriesOffline(
  view: ClusterView,
  broker: BrokerImage,
  failed: readonly Uuid[],
): MetadataRecordDraft[] {
  const logDirs = broker.logDirs.filter((id) => !failed.includes(id));
  const { id } = broker;
  return [
    ...partitionChanges(
      view,
      { removed: id },
      (partition) => partition.isr.includes(id) && failed.includes(directoryOf(partition, id)),
    ),
    registrationChange(broker, { logDirs }),
  ];
}

/** Replicas on a nearly full disk lead and stay in the ISR only when no other in-sync replica has space. */
export function leaveFullDirectories(view: ClusterView, { id }: BrokerImage): MetadataRecordDraft[] {
  return partitionChanges(
    view,
    { removed: id },
    (partition) =>
      partition.isr.includes(id) && view.isFull(id, partition) &&
      partition.isr.some((other) => view.isOnline(other, partition) && !view.isFull(other, partition)),
  );
}

/**
 * Moves the leadership of partitions on a slow disk to an in-sync replica with a healthy disk. The ISR does not change.
 */
export function handOverSlow(
  view: ClusterView,
  { id }: BrokerImage,
  isSlow: (id: NodeId, partition: PartitionImage) => boolean,
): MetadataRecordDraft[] {
  return view.changes((partition, topic, partitionId) => {
    if (partition.leader !== id || !isSlow(id, partition)) return null;
    const mayLead = (other: NodeId) =>
      view.isOnline(other, partition) && !view.isFull(other, partition) && !isSlow(other, partition);
    if (!partition.isr.some(mayLead)) return null;
    return partitionChange(partition, {}, view.partition(topic, partitionId, mayLead));
  });
}

/** Whether a stopping broker still leads a partition, or a partition still needs it. */
export function isNeeded(view: ClusterView, id: NodeId): boolean {
  for (const topic of view.image.topics.byId.values()) {
    const needs = (partition: PartitionImage) =>
      partition.leader === id ||
      (partition.isr.includes(id) && !canDoWithout(view, topic, partition, id));
    if (topic.partitions.some(needs)) return true;
  }
  return false;
}

function partitionChanges(
  view: ClusterView,
  event: BrokerEvent,
  isTouched: (partition: PartitionImage, topic: TopicImage) => boolean,
): MetadataRecordDraft[] {
  return view.changes((partition, topic, partitionId) =>
    isTouched(partition, topic) ? partitionChangeFor(view, event, topic, partitionId) : null
  );
}

function partitionChangeFor(
  view: ClusterView,
  { removed, added, unclean, unregistered, stopping }: BrokerEvent,
  topic: TopicImage,
  partitionId: number,
): MetadataRecordDraft | null {
  const partition = topic.partitions[partitionId]!;
  const mayLead = (id: NodeId) =>
    id !== removed && id !== unclean && id !== stopping &&
    view.isOnline(id, partition, id === added || view.isActive(id));
  const leaves = (id: NodeId) =>
    id === removed || id === unclean || (id === stopping && !partition.isr.some(mayLead));
  const cancelled = unregistered === true && partition.addingReplicas.includes(removed!)
    ? cancelReassignment(partition)
    : {};
  // When only added replicas are in sync, cancelling would delete the records: an operator must decide.
  const target = cancelled.isr?.length === 0 ? {} : cancelled;
  return partitionChange(partition, {
    ...target,
    isr: (target.isr ?? partition.isr).filter((id) => !leaves(id)),
    election: view.isUncleanElectionEnabled(topic.name) ? "unclean" : "online",
    uncleanShutdown: unclean === undefined ? [] : [unclean],
  }, view.partition(topic, partitionId, mayLead));
}
