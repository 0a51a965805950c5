/**
 * AlterPartition (56), versions 2 and 3: the leader of a partition changes its ISR (KIP-497). From version 3, the
 * request includes each replica's broker epoch (KIP-903). Without the epoch, a restarted replica could join the ISR
 * based on the progress that it had before the restart.
 *
 * The request can also end leader recovery (KIP-704) and, as a Sluice extension, report the leader's log start offset.
 */

import { assert } from "../../../common/core/assert.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import {
  isAlive,
  type LeaderRecoveryState,
  type PartitionImage,
  type TopicImage,
} from "../../../common/metadata/image.ts";
import { type MetadataRecordDraft, normalizeMetadataRecord } from "../../../common/metadata/record_codec.ts";
import { changePartition } from "../../../common/metadata/replay/delta.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  alterPartition,
  type AlterPartitionRequest,
} from "../../../common/protocol/messages/56_alter_partition.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { BrokenLinks } from "../brokers/broken_links.ts";
import { isRefusal } from "../outcome.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import { partitionChange } from "../partitions/partition_change.ts";
import { controllerApi } from "./declaration.ts";

type PartitionRequest = AlterPartitionRequest["topics"][number]["partitions"][number];

/** A replica of the requested ISR, with its broker epoch as the leader knows it; -1 if the epoch is unknown. */
interface IsrMember {
  readonly brokerId: number;
  readonly brokerEpoch: number;
}

const RECOVERING: LeaderRecoveryState = 1;

export const alterPartitionApi = controllerApi(alterPartition, {
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  serve: (controller) => async (request) => {
    const outcome = await controller.write(({ image, view }) => {
      const problem = view.staleBroker(request.brokerId, request.brokerEpoch);
      if (problem !== null) return problem;
      const records: MetadataRecordDraft[] = [];
      const topics = request.topics.map(({ topicId, partitions }) => ({
        topicId,
        partitions: partitions.map((partition) =>
          alterOne(view, image.topics.byId.get(topicId), {
            request,
            partition,
            records,
            links: controller.links,
          })
        ),
      }));
      return { records, result: topics };
    });
    return { errorCode: outcome.errorCode, topics: isRefusal(outcome) ? [] : outcome.result };
  },
});

function alterOne(
  view: ClusterView,
  topic: TopicImage | undefined,
  { request, partition, records, links }: {
    readonly request: AlterPartitionRequest;
    readonly partition: PartitionRequest;
    readonly records: MetadataRecordDraft[];
    readonly links: BrokenLinks;
  },
) {
  const { partitionIndex } = partition;
  const refused = (errorCode: number) => ({
    partitionIndex,
    errorCode,
    leaderId: 0,
    leaderEpoch: 0,
    isr: [],
    partitionEpoch: 0,
  });
  if (topic === undefined) return refused(ErrorCode.UNKNOWN_TOPIC_ID);
  const before = topic.partitions[partitionIndex];
  if (before === undefined) return refused(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  const members = membersOf(partition);
  const isr = members.map(({ brokerId }) => brokerId as NodeId);
  const errorCode = staleProblem(before, request.brokerId, partition) ??
    isrProblem(view, before, members, partition);
  if (errorCode !== null) return refused(errorCode);
  // The follower of an idle partition looks caught up to its leader, even if it cannot fetch.
  const joinsCutOff = isr.some((id) => !before.isr.includes(id) && links.isBroken(id, before.leader));
  if (joinsCutOff) return refused(ErrorCode.INELIGIBLE_REPLICA);
  // A leader in controlled shutdown loses its leadership as soon as another replica can lead.
  const hasSuccessor = isr.some((id) => id !== before.leader && view.isOnline(id, before));
  const mayLead = (id: NodeId) =>
    view.isOnline(id, before, view.isActive(id) || (id === before.leader && !hasSuccessor));
  const change = partitionChange(before, {
    isr,
    election: view.isUncleanElectionEnabled(topic.name) ? "unclean" : "online",
    leaderRecoveryState: partition.leaderRecoveryState as LeaderRecoveryState,
    logStart: partition.logStart,
    resetOffset: partition.resetOffset,
  }, view.partition(topic, partitionIndex, mayLead));
  if (change === null) return described(partitionIndex, before);
  assert(
    partition.leaderEpoch === before.leaderEpoch && partition.partitionEpoch === before.partitionEpoch,
    "an ISR change is based on the current epochs",
  );
  assert(
    isr.every((id) => before.isr.includes(id) || view.isActive(id)),
    "only an active broker joins an ISR",
  );
  records.push(change);
  const record = normalizeMetadataRecord(change, view.metadataVersion);
  const after = record.type === "PartitionChangeRecord" ? changePartition(before, record.data) : before;
  // The leader changes if the new ISR completes a reassignment, or lets a stopping leader hand over. The record is
  // still written, although the response has an error code.
  if (after.leader !== before.leader) return refused(ErrorCode.NEW_LEADER_ELECTED);
  return described(partitionIndex, after);
}

function membersOf(partition: PartitionRequest): readonly IsrMember[] {
  if (partition.newIsrWithEpochs.length > 0) return partition.newIsrWithEpochs;
  return partition.newIsr.map((brokerId) => ({ brokerId, brokerEpoch: -1 }));
}

/**
 * Checks the sender and the epochs of a request against the partition's state. Returns an error code, or null if they
 * match.
 */
function staleProblem(before: PartitionImage, brokerId: number, partition: PartitionRequest): number | null {
  const isAhead = partition.partitionEpoch > before.partitionEpoch ||
    partition.leaderEpoch > before.leaderEpoch;
  // The broker has a newer state than this controller, so another controller must have become active.
  if (isAhead) return ErrorCode.NOT_CONTROLLER;
  if (partition.leaderEpoch < before.leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH;
  if (brokerId !== before.leader) return ErrorCode.INVALID_REQUEST;
  return partition.partitionEpoch < before.partitionEpoch ? ErrorCode.INVALID_UPDATE_VERSION : null;
}

function isrProblem(
  view: ClusterView,
  before: PartitionImage,
  members: readonly IsrMember[],
  { leaderRecoveryState }: PartitionRequest,
): number | null {
  const ids = members.map(({ brokerId }) => brokerId as NodeId);
  const isSubset = new Set(ids).size === ids.length && ids.every((id) => before.replicas.includes(id));
  if (!isSubset || !ids.includes(before.leader)) return ErrorCode.INVALID_REQUEST;
  const isRecovering = leaderRecoveryState === RECOVERING;
  // While the leader recovers, no other replica can be in sync (KIP-704).
  if (isRecovering && (ids.length > 1 || before.leaderRecoveryState !== RECOVERING)) {
    return ErrorCode.INVALID_REQUEST;
  }
  // A broker in controlled shutdown may not join the ISR, but may stay in it until it is fenced.
  const mayBeIn = (id: NodeId) => view.isActive(id) || (before.isr.includes(id) && isAlive(view.image, id));
  // A replica may not join the ISR if its log directory is nearly full or unknown.
  //
  // A replica with an unknown directory cannot become the leader. If a reassignment left only this replica in the ISR,
  // the partition would have no leader.
  const mayJoin = (id: NodeId) => view.isOnline(id, before) && !view.isFull(id, before);
  const isEligible = ({ brokerId, brokerEpoch }: IsrMember) =>
    mayBeIn(brokerId as NodeId) &&
    (before.isr.includes(brokerId as NodeId) || mayJoin(brokerId as NodeId)) &&
    (brokerEpoch === -1 || view.image.brokers.get(brokerId as NodeId)?.epoch === brokerEpoch);
  return members.every(isEligible) ? null : ErrorCode.INELIGIBLE_REPLICA;
}

function described(partitionIndex: number, partition: PartitionImage) {
  return {
    partitionIndex,
    errorCode: ErrorCode.NONE,
    leaderId: partition.leader,
    leaderEpoch: partition.leaderEpoch,
    isr: partition.isr,
    leaderRecoveryState: partition.leaderRecoveryState,
    partitionEpoch: partition.partitionEpoch,
  };
}
