/**
 * ElectLeaders (43), versions 0 to 2: elects preferred leaders, or unclean leaders for partitions without a leader
 * (KIP-460).
 */

import type { MetadataImage, TopicImage } from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  electLeaders,
  type ElectLeadersRequest,
} from "../../../common/protocol/messages/43_elect_leaders.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { errorOf, isRefusal, type Refusal, refuse } from "../outcome.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import { partitionChange } from "../partitions/partition_change.ts";
import { uncleanElection } from "../upkeep/unclean_elections.ts";
import { controllerApi } from "./declaration.ts";

type ElectionType = "preferred" | "unclean";

interface Target {
  readonly topic: string;
  readonly partitions: readonly number[];
}

export const electLeadersApi = controllerApi(electLeaders, {
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  refusal: ({ topicPartitions }, error) => ({
    ...error,
    replicaElectionResults: (topicPartitions ?? []).map(({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({ partitionId, ...error })),
    })),
  }),
  audit: {
    resources: (_, { replicaElectionResults }) =>
      (replicaElectionResults ?? []).flatMap(({ topic, partitionResult }) =>
        succeeded(partitionResult, ({ partitionId }) => `${topic}-${partitionId}`)
      ),
  },
  serve: (controller) => async (request) => {
    const type = electionType(request);
    if (type === null) return refuseType(request);
    const outcome = await controller.write(({ image, view }) => {
      const records: MetadataRecordDraft[] = [];
      const isAll = request.topicPartitions === null;
      const results = (request.topicPartitions ?? allPartitions(image)).map(({ topic, partitions }) => ({
        topic,
        partitionResult: partitions.map((partitionId) => {
          const change = elect(
            view,
            { name: topic, topic: image.topics.byName.get(topic) },
            partitionId,
            type,
          );
          if (!isRefusal(change)) records.push(change);
          return { partitionId, ...errorOf(change) };
          // If the request is for all partitions, the response omits the partitions that need no election.
        }).filter(({ errorCode }) => !isAll || errorCode !== ErrorCode.ELECTION_NOT_NEEDED),
      }));
      return { records, result: results };
    }, { timeoutMs: request.timeoutMs, awaitsBrokers: true });
    const replicaElectionResults = isRefusal(outcome) ? [] : outcome.result;
    return { errorCode: outcome.errorCode, replicaElectionResults };
  },
});

function electionType({ electionType: type }: ElectLeadersRequest): ElectionType | null {
  return type === 0 ? "preferred" : type === 1 ? "unclean" : null;
}

function refuseType({ topicPartitions }: ElectLeadersRequest) {
  const errorCode = ErrorCode.INVALID_REQUEST;
  const replicaElectionResults = (topicPartitions ?? []).map(({ topic, partitions }) => ({
    topic,
    partitionResult: partitions.map((partitionId) => ({ partitionId, errorCode, errorMessage: null })),
  }));
  return { errorCode, replicaElectionResults };
}

function allPartitions(image: MetadataImage): Target[] {
  return [...image.topics.byName.values()]
    .map(({ name, partitions }) => ({ topic: name, partitions: [...partitions.keys()] }));
}

function elect(
  view: ClusterView,
  { name, topic }: { readonly name: string; readonly topic: TopicImage | undefined },
  partitionId: number,
  type: ElectionType,
): MetadataRecordDraft | Refusal {
  if (topic === undefined) return refuse(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `No such topic as ${name}`);
  const partition = topic.partitions[partitionId];
  if (partition === undefined) {
    return refuse(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `No such partition as ${name}-${partitionId}`);
  }
  const isNeeded = type === "preferred" ? partition.leader !== partition.replicas[0] : partition.leader < 0;
  if (!isNeeded) {
    return refuse(ErrorCode.ELECTION_NOT_NEEDED, "Leader election not needed for topic partition.");
  }
  const change = type === "unclean"
    ? uncleanElection(view, topic, partitionId)
    : partitionChange(partition, { election: type }, view.partition(topic, partitionId));
  const elected = change?.data.leader;
  if (change !== null && elected !== undefined && (type === "unclean" || elected === partition.replicas[0])) {
    return change;
  }
  return type === "preferred"
    ? refuse(ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE, "The preferred leader was not available.")
    : refuse(ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE, "Eligible topic partition leaders are not available.");
}
