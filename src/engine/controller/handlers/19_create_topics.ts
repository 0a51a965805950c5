/**
 * CreateTopics (19), versions 2 to 7. The response has the topic's configs from version 5 (KIP-525), and its id from
 * version 7 (KIP-516). All topics of a request become visible together. An error for one topic does not affect the
 * others.
 */

import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  createTopics,
  type CreateTopicsResponse,
} from "../../../common/protocol/messages/19_create_topics.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { eachTopic } from "../../server/refusals.ts";
import type { ControllerContext, PlanPoint } from "../context.ts";
import { errorOf, isRefusal, type Refusal, refuse } from "../outcome.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import { TopicCreations } from "../partitions/topic_creation.ts";
import { TopicPolicies } from "../partitions/topic_policies.ts";
import { controllerApi } from "./declaration.ts";

export const createTopicsApi = controllerApi(createTopics, {
  refusal: ({ topics }, error) => ({ topics: eachTopic(topics, error) }),
  audit: { resources: (_, { topics }) => succeeded(topics, ({ name }) => name) },
  serve: (controller) => async (request, context) => {
    const { access } = controller;
    const quota = controller.mutations.of(context, STRICT_QUOTA_SINCE, request);
    const byName = Map.groupBy(request.topics, ({ name }) => name);
    const plan = function* (at: PlanPoint) {
      const mayCreateAll = access.has(context, ClusterPermission.CREATE);
      const creations = topicCreations(controller, at.view, new TopicPolicies(controller, at.view, context));
      const records: MetadataRecordDraft[] = [];
      const topics: TopicResult[] = [];
      for (const [name, requests] of byName) {
        yield;
        const creation = requests.length > 1
          ? DUPLICATE
          : mayCreateAll || access.allows(context, TopicPermission.CREATE, name)
          ? yield* creations.plan(requests[0]!)
          : UNAUTHORIZED;
        const refusal = isRefusal(creation) ? creation : quota.take(creation.partitionCount);
        if (isRefusal(creation) || refusal !== null) {
          topics.push(refused(name, refusal!));
          continue;
        }
        records.push(...creation.records);
        const maySeeConfigs = access.has(context, TopicPermission.DESCRIBE_CONFIGS, name);
        topics.push(maySeeConfigs ? creation.result : withoutConfigs(creation.result));
      }
      return { records: request.validateOnly ? [] : records, result: topics };
    };
    const { timeoutMs, validateOnly } = request;
    const outcome = await controller.write(plan, {
      timeoutMs,
      validateOnly,
      what: createTopics.name,
      awaitsBrokers: true,
    });
    if (isRefusal(outcome)) {
      return {
        throttleTimeMs: quota.throttleTimeMs,
        topics: [...byName.keys()].map((name) => refused(name, outcome)),
      };
    }
    return { throttleTimeMs: quota.throttleTimeMs, topics: outcome.result };
  },
});

export function topicCreations(
  controller: ControllerContext,
  view: ClusterView,
  policies: TopicPolicies,
): TopicCreations {
  return new TopicCreations({
    view,
    policies,
    ignoresCase: controller.ignoresCase,
    config: controller.config,
    random: controller.random,
    randomBytes: (length) => controller.platform.random.bytes(length),
  });
}

/** The first version whose clients know THROTTLING_QUOTA_EXCEEDED (KIP-599). */
const STRICT_QUOTA_SINCE = 6;

type TopicResult = CreateTopicsResponse["topics"][number];

const DUPLICATE: Refusal = refuse(ErrorCode.INVALID_REQUEST, "Duplicate topic name.");

const UNAUTHORIZED: Refusal = refuse(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "Authorization failed.");

/**
 * Builds the result of a created topic without its configs, for a client that lacks the permission to read them
 * (KIP-525).
 */
function withoutConfigs({ name, topicId, errorCode }: TopicResult): TopicResult {
  const topicConfigErrorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  return { name, topicId, errorCode, errorMessage: null, topicConfigErrorCode };
}

function refused(name: string, refusal: Refusal) {
  return { name, ...errorOf(refusal), configs: [] };
}
