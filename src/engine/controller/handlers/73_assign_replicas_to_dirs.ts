/**
 * AssignReplicasToDirs (73), version 0: a broker reports the log directory of each replica (KIP-858). When a directory
 * fails, the controller then knows which partitions need a new leader. Replicas in an offline directory leave the ISR.
 *
 * A broker reports an unusable replica under `LOST_DIRECTORY`. A replica whose log cannot be opened (`isUnopened`) is
 * offline even if it is the last one in the ISR. It stays eligible, and the partition waits for it, unless it has never
 * had a log: then nothing was committed, and any replica may lead.
 */

import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import { directoryOf, isDirectoryOnline, LOST_DIRECTORY } from "../../../common/metadata/directories.ts";
import { MetadataVersion } from "../../../common/metadata/features.ts";
import type { BrokerImage, TopicImage } from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  assignReplicasToDirs,
  type AssignReplicasToDirsRequest,
} from "../../../common/protocol/messages/73_assign_replicas_to_dirs.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { PlanPoint } from "../context.ts";
import { isRefusal, refuse } from "../outcome.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import { partitionChange } from "../partitions/partition_change.ts";
import { controllerApi } from "./declaration.ts";

type ReportedReplica =
  AssignReplicasToDirsRequest["directories"][number]["topics"][number]["partitions"][number];

export const assignReplicasToDirsApi = controllerApi(assignReplicasToDirs, {
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  serve: (controller) => async (request) => {
    const outcome = await controller.write((at) => {
      if (at.view.metadataVersion < MetadataVersion.V3_7_IV2) {
        return refuse(
          ErrorCode.UNSUPPORTED_VERSION,
          "The current metadata.version does not support directory assignment.",
        );
      }
      return at.view.staleBroker(request.brokerId, request.brokerEpoch) ?? plan(at, request);
    });
    return { errorCode: outcome.errorCode, directories: isRefusal(outcome) ? [] : outcome.result };
  },
});

function plan({ view, image }: PlanPoint, request: AssignReplicasToDirsRequest) {
  const broker = image.brokers.get(request.brokerId as NodeId)!;
  const records: MetadataRecordDraft[] = [];
  const result = request.directories.map(({ id, topics }) => ({
    id,
    topics: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map((reported) => {
        const { partitionIndex } = reported;
        const change = assign(view, image.topics.byId.get(topicId), {
          ...reported,
          broker,
          directory: id,
        });
        if (typeof change === "number") return { partitionIndex, errorCode: change };
        if (change !== null) records.push(change);
        return { partitionIndex, errorCode: ErrorCode.NONE };
      }),
    })),
  }));
  return { records, result };
}

/**
 * Builds the record that assigns a replica to a directory. Returns null if the replica is already there, and an error
 * code if the replica does not exist or the change is unsafe.
 */
function assign(
  view: ClusterView,
  topic: TopicImage | undefined,
  { partitionIndex, isUnopened, emptyInEpoch, broker, directory }: ReportedReplica & {
    readonly broker: BrokerImage;
    readonly directory: Uuid;
  },
): MetadataRecordDraft | number | null {
  if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID;
  const partition = topic.partitions[partitionIndex];
  if (partition === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const at = partition.replicas.indexOf(broker.id);
  if (at < 0) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
  const eligible = partition.isr.length > 0 ? partition.isr : partition.elr;
  const isLost = directory === LOST_DIRECTORY;
  // Elects another replica if an eligible one has never had a log. `emptyInEpoch` is the leader epoch in which that was
  // true, or -1. Comparing it excludes a delayed request from before the replica created its log and led.
  if (
    isLost && eligible.includes(broker.id) && partition.leader < 0 && emptyInEpoch === partition.leaderEpoch
  ) {
    const successor = partition.replicas.find((id) => id !== broker.id && view.isOnline(id, partition));
    if (successor !== undefined) {
      const target = { isr: [successor], uncleanShutdown: [broker.id] };
      return partitionChange(partition, target, view.partition(topic, partitionIndex));
    }
  }
  // The last in-sync replica may not be marked as lost while its log is open. It stays in the ISR and repairs its own
  // log. Without it, the partition would have no leader until an eligible leader replica (ELR) comes online, which may
  // take a long time.
  const hasNoOtherEligible = eligible.every((id) => id === broker.id);
  if (isLost && hasNoOtherEligible && !(isUnopened && eligible.length > 0)) {
    return ErrorCode.INELIGIBLE_REPLICA;
  }
  // Detects a replica that was recreated empty, because its former disk is lost or not mounted. Such a replica must not
  // become the leader of a leaderless partition.
  //
  // The replica is not empty if it is still in the ISR or among the eligible leader replicas (ELR). It must then have
  // moved to another disk before its old disk failed. Otherwise the controller would have removed it from both lists
  // when the broker registered without that disk.
  const isReplaced = !isDirectoryOnline(broker, partition.directories[at] ?? directory) &&
    !(view.isElrEnabled && [...partition.isr, ...partition.elr].includes(broker.id));
  // In a leaderless partition, a replica that was marked as lost may get a directory again in two cases:
  // - No replica is eligible and this one is in the last known ELR, so the election waits for it.
  // - An eligible replica cannot open its log, so this one may have to replace it.
  const isAwaited = partition.directories[at] === LOST_DIRECTORY &&
    (eligible.length === 0
      ? partition.lastKnownElr.includes(broker.id)
      : eligible.some((id) => directoryOf(partition, id) === LOST_DIRECTORY));
  if (isReplaced && partition.leader < 0 && !isAwaited) return ErrorCode.INELIGIBLE_REPLICA;
  const directories = partition.directories.with(at, directory);
  const isOnline = isDirectoryOnline(broker, directory);
  const mayLead = (id: NodeId) =>
    id === broker.id ? isOnline && view.isActive(id) : view.isOnline(id, partition);
  return partitionChange(
    partition,
    {
      directories,
      isr: isOnline ? partition.isr : partition.isr.filter((id) => id !== broker.id),
      // A lost log cannot be recovered, so the replica also stops being an eligible leader.
      ...(isLost && !hasNoOtherEligible ? { uncleanShutdown: [broker.id] } : {}),
    },
    view.partition(topic, partitionIndex, mayLead),
  );
}
