/**
 * AlterPartitionReassignments (45), versions 0 and 1: starts or cancels reassignments of partitions (KIP-455). A
 * reassignment first adds the new replicas. When the new replicas are in sync, it removes the old replicas. The
 * response does not wait for that. A null replica list cancels a reassignment.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import type { PartitionImage, TopicImage } from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { markRecords } from "../../../common/metadata/replication_marks.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  alterPartitionReassignments,
  type AlterPartitionReassignmentsRequest,
} from "../../../common/protocol/messages/45_alter_partition_reassignments.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { succeededPartitions } from "../../server/access/audit_log.ts";
import { eachPartition } from "../../server/refusals.ts";
import { errorOf, isRefusal, type Refusal, refuse } from "../outcome.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import { assignmentProblem } from "../partitions/topic_creation.ts";
import {
  cancelReassignment,
  isReassigning,
  partitionChange,
  type PartitionTarget,
  startReassignment,
} from "../partitions/partition_change.ts";
import { TopicPolicies } from "../partitions/topic_policies.ts";
import { controllerApi } from "./declaration.ts";

type PartitionRequest = AlterPartitionReassignmentsRequest["topics"][number]["partitions"][number];

export const alterPartitionReassignmentsApi = controllerApi(alterPartitionReassignments, {
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  refusal: ({ topics }, error) => ({ ...error, responses: eachPartition(topics, error) }),
  audit: { resources: (_, { responses }, before) => succeededPartitions(responses, before) },
  serve: (controller) => async (request, context) => {
    const mayChangeFactor = context.apiVersion === 0 || request.allowReplicationFactorChange;
    const outcome = await controller.write(({ image, view }) => {
      const { lacksBrokers } = request;
      const rules = { mayChangeFactor, lacksBrokers, policies: new TopicPolicies(controller, view, context) };
      const records: MetadataRecordDraft[] = [];
      const responses = request.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map((partition) => {
          const target = reassign(view, image.topics.byName.get(name), partition, rules);
          if (!isRefusal(target)) records.push(...target);
          return { partitionIndex: partition.partitionIndex, ...errorOf(target) };
        }),
      }));
      return { records, result: responses };
    }, { timeoutMs: request.timeoutMs, awaitsBrokers: true });
    return { ...errorOf(outcome), responses: isRefusal(outcome) ? [] : outcome.result };
  },
});

function reassign(
  view: ClusterView,
  topic: TopicImage | undefined,
  { partitionIndex, replicas }: PartitionRequest,
  { mayChangeFactor, lacksBrokers, policies }: {
    readonly mayChangeFactor: boolean;
    readonly lacksBrokers: boolean;
    readonly policies: TopicPolicies;
  },
): MetadataRecordDraft[] | Refusal {
  const partition = topic?.partitions[partitionIndex];
  if (topic === undefined || partition === undefined) {
    return refuse(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "Unable to find such a topic or partition.");
  }
  const target = replicas === null
    ? cancellation(partition, view.isUncleanElectionEnabled(topic.name))
    : reassignment(view, partition, replicas as NodeId[], mayChangeFactor);
  if (isRefusal(target)) return target;
  const isLowered = replicas !== null && replicas.length < cancelReassignment(partition).replicas!.length;
  const violation = isLowered ? policies.admit(topic.name, { replicas: replicas.length }) : null;
  if (violation !== null) return violation;
  const change = partitionChange(partition, target, view.partition(topic, partitionIndex));
  const isNamed = mayChangeFactor && !lacksBrokers && replicas !== null && namesFactor(partition, replicas);
  return [
    ...change === null ? [] : [change],
    ...isNamed ? markRecords(view.image, ["automaticFactor", topic.id], false) : [],
    ...isNamed ? markRecords(view.image, ["formerFactor", topic.id], false) : [],
  ];
}

/**
 * Whether a reassignment states a replication factor, which then no longer grows with the cluster: it changes the
 * number of replicas, or confirms the current ones. A move to other brokers does neither.
 */
function namesFactor(partition: PartitionImage, replicas: readonly number[]): boolean {
  const before = cancelReassignment(partition).replicas!;
  return replicas.length !== before.length || replicas.join() === before.join();
}

function cancellation(partition: PartitionImage, isUnclean: boolean): PartitionTarget | Refusal {
  if (!isReassigning(partition)) {
    return refuse(ErrorCode.NO_REASSIGNMENT_IN_PROGRESS, "No partition reassignment is in progress.");
  }
  const target = cancelReassignment(partition);
  if (target.isr?.length === 0 && !isUnclean) {
    const message = "None of the original replicas is in sync: cancelling would lose records.";
    return refuse(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message);
  }
  return { ...target, election: isUnclean ? "unclean" : "online" };
}

function reassignment(
  view: ClusterView,
  partition: PartitionImage,
  replicas: readonly NodeId[],
  mayChangeFactor: boolean,
): PartitionTarget | Refusal {
  const problem = assignmentProblem(view, replicas, { current: partition.replicas });
  if (problem !== null) return problem;
  const before = isReassigning(partition) ? cancelReassignment(partition).replicas! : partition.replicas;
  if (!mayChangeFactor && replicas.length !== before.length) {
    return refuse(
      ErrorCode.INVALID_REPLICATION_FACTOR,
      `The replication factor is changed from ${before.length} to ${replicas.length}`,
    );
  }
  return startReassignment(partition, replicas);
}
