/**
 * CreatePartitions (37), versions 0 to 3: adds partitions to topics, placed automatically or as the request says
 * (KIP-195). The response always has one result for each topic.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import type { TopicImage } from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  createPartitions,
  type CreatePartitionsRequest,
  type CreatePartitionsResponse,
} from "../../../common/protocol/messages/37_create_partitions.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { eachTopic } from "../../server/refusals.ts";
import type { PlanPoint } from "../context.ts";
import { errorOf, isRefusal, type Refusal, refuse } from "../outcome.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import {
  assignmentProblem,
  MAX_PARTITIONS_PER_REQUEST,
  newPartitions,
  place,
} from "../partitions/topic_creation.ts";
import { TopicPolicies } from "../partitions/topic_policies.ts";
import { controllerApi } from "./declaration.ts";

/** The first version whose clients know THROTTLING_QUOTA_EXCEEDED (KIP-599). */
const STRICT_QUOTA_SINCE = 3;

type TopicRequest = CreatePartitionsRequest["topics"][number];

export const createPartitionsApi = controllerApi(createPartitions, {
  refusal: ({ topics }, error) => ({ results: eachTopic(topics, error) }),
  audit: { resources: (_, { results }) => succeeded(results, ({ name }) => name) },
  serve: (controller) => async (request, context) => {
    const { topics, validateOnly, timeoutMs } = request;
    const byName = Map.groupBy(topics, ({ name }) => name);
    const quota = controller.mutations.of(context, STRICT_QUOTA_SINCE, request);
    const plan = function* ({ view }: PlanPoint) {
      const planning = { policies: new TopicPolicies(controller, view, context), random: controller.random };
      const records: MetadataRecordDraft[] = [];
      const results: CreatePartitionsResponse["results"][number][] = [];
      for (const [name, requests] of byName) {
        yield;
        const added = requests.length > 1
          ? refuse(ErrorCode.INVALID_REQUEST, "Duplicate topic name.")
          : !controller.access.allows(context, TopicPermission.ALTER, name)
          ? UNAUTHORIZED
          : controller.plugins.map((one) => one.refusalOfPartitions?.(view.image, name)).find(Boolean) ??
            (yield* planPartitions(view, requests[0]!, planning));
        const refusal = isRefusal(added) ? added : quota.take(added.length);
        if (!isRefusal(added) && refusal === null) records.push(...added);
        results.push({ name, ...errorOf(refusal) });
      }
      return { records: validateOnly ? [] : records, result: results };
    };
    const outcome = await controller.write(plan, {
      timeoutMs,
      validateOnly,
      what: createPartitions.name,
      awaitsBrokers: true,
    });
    return {
      throttleTimeMs: quota.throttleTimeMs,
      results: isRefusal(outcome)
        ? [...byName.keys()].map((name) => ({ name, ...errorOf(outcome) }))
        : outcome.result,
    };
  },
});

const UNAUTHORIZED = refuse(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "Topic authorization failed.");

/** Validates the request for one topic and builds the records of its new partitions. Yields after each partition. */
export function* planPartitions(
  view: ClusterView,
  request: TopicRequest,
  { policies, random }: { readonly policies: TopicPolicies; readonly random: (bound: number) => number },
): Generator<void, MetadataRecordDraft[] | Refusal> {
  const topic = view.image.topics.byName.get(request.name);
  if (topic === undefined) {
    return refuse(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `The topic '${request.name}' does not exist.`);
  }
  const before = topic.partitions.length;
  const added = request.count - before;
  if (added === 0) return refuse(ErrorCode.INVALID_PARTITIONS, `Topic already has ${before} partition(s).`);
  if (added < 0) {
    return refuse(
      ErrorCode.INVALID_PARTITIONS,
      `The topic ${topic.name} currently has ${before} partition(s); ${request.count} would not be an increase.`,
    );
  }
  if (added > MAX_PARTITIONS_PER_REQUEST) {
    return refuse(ErrorCode.POLICY_VIOLATION, "Excessively large number of partitions per request.");
  }
  const replicationFactor = replicationFactorOf(topic);
  const replicas = request.assignments === null
    ? place(view, { count: added, replicationFactor }, random)
    : assigned(view, topic, request.assignments, added);
  if (isRefusal(replicas)) return replicas;
  const records = yield* newPartitions(view, topic.id, { first: before, replicas });
  return isRefusal(records) ? records : policies.admit(topic.name, { addedPartitions: added }) ?? records;
}

/** The number of replicas of the first partition, without those that a running reassignment removes. */
function replicationFactorOf({ partitions }: TopicImage): number {
  const { replicas, removingReplicas } = partitions[0]!;
  return replicas.length - removingReplicas.length;
}

function assigned(
  view: ClusterView,
  topic: TopicImage,
  assignments: NonNullable<TopicRequest["assignments"]>,
  added: number,
): readonly (readonly NodeId[])[] | Refusal {
  if (assignments.length !== added) {
    return refuse(
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      `Attempted to add ${added} additional partition(s), but only ${assignments.length} assignment(s) were specified.`,
    );
  }
  const replicationFactor = replicationFactorOf(topic);
  for (const { brokerIds } of assignments) {
    const problem = assignmentProblem(view, brokerIds, { replicationFactor });
    if (problem !== null) return problem;
  }
  return assignments.map(({ brokerIds }) => brokerIds as NodeId[]);
}
