/**
 * Builds the metadata records for a broker that is fenced, is unfenced, shuts down, restarts or is unregistered, or
 * whose disk fails, fills up or becomes slow. They update its registration and all affected partitions. The active
 * controller writes them; nothing here changes state.
 */

import { assert } from "../../../common/core/assert.ts";
import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import type { BrokerImage, PartitionImage, TopicImage } from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import { directoryOf, isDirectoryIn } from "../../../common/metadata/directories.ts";
import { cancelReassignment, partitionChange } from "../partitions/partition_change.ts";
import type { PartitionOfTopic } from "./broken_links.ts";

/** Describes a change in a broker's state that affects the leaders and ISRs of partitions. */
interface BrokerEvent {
  /** A broker that leaves every ISR and loses all its leaderships. */
  readonly removed?: NodeId;
  /**
   * Whether the removed broker is gone permanently. If so, all reassignments that would add a replica on that broker
   * are cancelled.
   */
  readonly unregistered?: boolean;
  /** A broker that may become a leader again. */
  readonly added?: NodeId;
  /** A broker that stopped without flushing. It leaves every ISR, and may lack acknowledged records (KIP-966). */
  readonly unclean?: NodeId;
  /** Whether the broker in `unclean` has an older copy of its directory. */
  readonly isRestored?: boolean;
  /** A broker that is shutting down. Other in-sync replicas take over its leaderships where possible. */
  readonly stopping?: NodeId;
}

type RegistrationChange = Extract<MetadataRecordDraft, { type: "BrokerRegistrationChangeRecord" }>;

/**
 * Builds the record that changes a broker's registration. In the field `fenced`, 1 fences, -1 unfences and 0 changes
 * nothing.
 */
export function registrationChange(
  { id, epoch }: BrokerImage,
  change: Partial<RegistrationChange["data"]>,
): MetadataRecordDraft {
  const data = { brokerId: id, brokerEpoch: epoch, fenced: 0, ...change };
  return { type: "BrokerRegistrationChangeRecord", data };
}

/** Returns the records that fence a broker, after it has missed its heartbeats or has requested fencing. */
export function fenceBroker(view: ClusterView, broker: BrokerImage): MetadataRecordDraft[] {
  assert(!broker.fenced, "only an unfenced broker is fenced");
  return [
    ...partitionChanges(view, { removed: broker.id }, (partition) => partition.isr.includes(broker.id)),
    registrationChange(broker, { fenced: 1 }),
  ];
}

/**
 * Returns the records that unfence a broker that has caught up. The broker may then lead partitions that have no
 * leader.
 */
export function unfenceBroker(view: ClusterView, broker: BrokerImage): MetadataRecordDraft[] {
  assert(broker.fenced, "only a fenced broker is unfenced");
  return [
    registrationChange(broker, { fenced: -1 }),
    ...partitionChanges(view, { added: broker.id }, (partition) => partition.leader < 0),
  ];
}

/** Returns the records that start a controlled shutdown. Other brokers take over the leaderships of `broker`. */
export function beginControlledShutdown(view: ClusterView, broker: BrokerImage): MetadataRecordDraft[] {
  assert(view.isActive(broker.id), "only an active broker begins a controlled shutdown");
  return [registrationChange(broker, { inControlledShutdown: 1 }), ...leavePartitions(view, broker)];
}

/**
 * Returns the records that move leaderships away from a stopping broker. Skips a partition that still needs the broker
 * to satisfy min.insync.replicas.
 *
 * The stopping broker stays in the ISR until each new leader has sent a heartbeat, and only then is it fenced. A new
 * leader that is silent may have just lost power and its latest records. The stopping broker would then be the only
 * replica with all records. Kafka removes the stopping broker from the ISR at once, and can lose records in this case.
 *
 * If no other ISR member can lead, there is no in-sync successor to wait for. The broker is then removed from the ISR
 * at once, as if it were fenced.
 */
export function leavePartitions(view: ClusterView, { id }: BrokerImage): MetadataRecordDraft[] {
  return partitionChanges(
    view,
    { stopping: id },
    (partition, topic) => partition.leader === id && canDoWithout(view, topic, partition, id),
  );
}

/**
 * Returns whether a stopping broker may leave the ISR of a partition now. The broker must wait if both are true:
 *
 * - Without the broker, the ISR would drop below min.insync.replicas.
 * - Enough other replicas are online to refill the ISR once they catch up.
 *
 * Both are often true in a rolling restart. Kafka does not wait, so producers with acks=all get errors until the other
 * replicas catch up.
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

/** Whether a broker had flushed all committed records of a partition, although it did not stop cleanly. */
export type WasFlushed = (partition: PartitionImage, topic: TopicImage) => boolean;

/** The facts about a restarted broker that decide whether its replicas may have lost records. */
export interface Successor {
  /** Whether the previous process flushed all acknowledged records. */
  readonly stoppedCleanly: boolean;
  /** Whether the directory was last used by a process before the previous one, as a restored backup was. */
  readonly isRestored?: boolean;
  readonly wasFlushed?: WasFlushed;
  readonly logDirs: readonly Uuid[];
}

/**
 * Returns the records for a broker that registers again after a restart. The broker's previous process loses its roles
 * as leader and follower.
 *
 * If one of the broker's log directories is missing after the restart, the replicas in that directory count as lost,
 * even after a clean shutdown.
 */
export function replaceIncarnation(
  view: ClusterView,
  id: NodeId,
  { stoppedCleanly, isRestored = false, wasFlushed = () => false, logDirs }: Successor,
): MetadataRecordDraft[] {
  const isLossy = (partition: PartitionImage, topic: TopicImage) => {
    const keptWrites = stoppedCleanly || wasFlushed(partition, topic);
    return view.isElrEnabled && (!keptWrites || !isDirectoryIn(logDirs, directoryOf(partition, id)));
  };
  return [
    ...partitionChanges(
      view,
      { unclean: id, isRestored },
      (partition, topic) =>
        [partition.isr, partition.elr, partition.lastKnownElr].some((ids) => ids.includes(id)) &&
        isLossy(partition, topic),
    ),
    ...partitionChanges(
      view,
      { removed: id },
      (partition, topic) => partition.isr.includes(id) && !isLossy(partition, topic),
    ),
  ];
}

/**
 * Returns the records that take a broker's failed log directories offline. Replicas in them leave the ISR and lose
 * leadership (KIP-858).
 */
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

/**
 * Returns the records that remove a broker's replicas on nearly full disks from the ISR. A replica stays if no other
 * in-sync replica has free space.
 */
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
  { isSlow, isHindered }: {
    readonly isSlow: (id: NodeId, partition: PartitionImage) => boolean;
    readonly isHindered: (id: NodeId, place: PartitionOfTopic) => boolean;
  },
): MetadataRecordDraft[] {
  return view.changes((partition, topic, partitionId) => {
    if (partition.leader !== id || !isSlow(id, partition)) return null;
    const mayLead = (other: NodeId) =>
      view.isOnline(other, partition) && !view.isFull(other, partition) && !isSlow(other, partition) &&
      !isHindered(other, { topic, partition });
    if (!partition.isr.some(mayLead)) return null;
    return partitionChange(partition, {}, view.partition(topic, partitionId, mayLead));
  });
}

/**
 * Whether a stopping broker must keep running: it still leads a partition, or an ISR needs it to satisfy
 * min.insync.replicas.
 */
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
  isAffected: (partition: PartitionImage, topic: TopicImage) => boolean,
): MetadataRecordDraft[] {
  return view.changes((partition, topic, partitionId) =>
    isAffected(partition, topic) ? partitionChangeFor(view, event, topic, partitionId) : null
  );
}

function partitionChangeFor(
  view: ClusterView,
  { removed, added, unclean, isRestored, unregistered, stopping }: BrokerEvent,
  topic: TopicImage,
  partitionId: number,
): MetadataRecordDraft | null {
  const partition = topic.partitions[partitionId]!;
  const mayLead = (id: NodeId) =>
    id !== removed && id !== unclean && id !== stopping &&
    view.isOnline(id, partition, id === added || view.isActive(id));
  // A stopping broker stays in the ISR only to back up an in-sync successor; see `leavePartitions`.
  const leaves = (id: NodeId) =>
    id === removed || id === unclean || (id === stopping && !partition.isr.some(mayLead));
  const cancelled = unregistered === true && partition.addingReplicas.includes(removed!)
    ? cancelReassignment(partition)
    : {};
  // Cancelling a reassignment deletes the newly added replicas. If they are the only in-sync replicas, the reassignment
  // is not cancelled, and an operator must decide what to do.
  const target = cancelled.isr?.length === 0 ? {} : cancelled;
  return partitionChange(partition, {
    ...target,
    isr: (target.isr ?? partition.isr).filter((id) => !leaves(id)),
    election: view.isUncleanElectionEnabled(topic.name) ? "unclean" : "online",
    uncleanShutdown: unclean === undefined ? [] : [unclean],
    restoredReplica: isRestored ? unclean : undefined,
  }, view.partition(topic, partitionId, mayLead));
}
