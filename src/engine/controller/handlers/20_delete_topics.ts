/**
 * DeleteTopics (20), versions 1 to 6: deletes topics by name, and from version 6 also by id (KIP-516). A topic that
 * appears twice in a request gets an error; the other topics are still deleted.
 */

import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { mapSteps } from "../../../common/core/work/steps.ts";
import { type MetadataImage, topicConfigs, type TopicImage } from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { unmarkRecords } from "../../../common/metadata/replication_marks.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  deleteTopics,
  type DeleteTopicsRequest,
} from "../../../common/protocol/messages/20_delete_topics.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { Access } from "../../server/access/access.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { errorOf, isRefusal, type Refusal, refuse } from "../outcome.ts";
import { controllerApi } from "./declaration.ts";

/** The first version whose clients know THROTTLING_QUOTA_EXCEEDED (KIP-599). */
const STRICT_QUOTA_SINCE = 5;

/** A topic to delete, identified either by its name or by a non-zero id. */
interface RequestedTopic {
  readonly name: string | null;
  readonly topicId: Uuid;
}

export const deleteTopicsApi = controllerApi(deleteTopics, {
  refusal: ({ topics, topicNames }, error) => ({
    responses: [...topics, ...topicNames.map((name) => ({ name }))].map((topic) => ({ ...topic, ...error })),
  }),
  audit: {
    deletesData: true,
    resources: (_, { responses }) => succeeded(responses, ({ name }) => name),
  },
  serve: (controller) => async (request, context) => {
    const wanted = wantedTopics(request);
    const responseFor = (topic: RequestedTopic, refusal: Refusal) => ({ ...topic, ...errorOf(refusal) });
    if (!controller.config.get("delete.topic.enable")) {
      return { responses: wanted.map((topic) => responseFor(topic, disabled(context))) };
    }
    const quota = controller.mutations.of(context, STRICT_QUOTA_SINCE);
    const { timeoutMs } = request;
    const outcome = await controller.write(function* (at) {
      const records: MetadataRecordDraft[] = [];
      const byTarget = Map.groupBy(wanted, (topic) => targetOf(at.image, topic));
      // Removes duplicates, so that a topic that is named twice gets one result.
      const distinct = new Map(wanted.map((topic) => [`${topic.name}/${topic.topicId}`, topic]));
      const responses = yield* mapSteps([...distinct.values()], (topic) => {
        const found = resolve(at.image, topic, byTarget);
        const authorizationError = unauthorized(controller.access, context, topic, found);
        if (authorizationError !== null) return authorizationError;
        if (isRefusal(found)) return responseFor(topic, found);
        if (controller.config.topic(topicConfigs(at.image, found.name))["deletion.protection"]) {
          const message = `Topic '${found.name}' has deletion.protection=true. Remove that config first.`;
          return responseFor(topic, refuse(ErrorCode.POLICY_VIOLATION, message));
        }
        const exceeded = quota.take(at.image.topics.byId.get(found.topicId)!.partitions.length);
        if (exceeded !== null) return responseFor(topic, exceeded);
        records.push({ type: "RemoveTopicRecord", data: { topicId: found.topicId } });
        records.push(...unmarkRecords(at.image, found.topicId));
        return { ...found, errorCode: ErrorCode.NONE };
      });
      return { records, result: responses };
    }, { timeoutMs, what: deleteTopics.name, awaitsBrokers: true });
    if (isRefusal(outcome)) return { responses: wanted.map((topic) => responseFor(topic, outcome)) };
    return { throttleTimeMs: quota.throttleTimeMs, responses: outcome.result };
  },
});

function wantedTopics(request: DeleteTopicsRequest): RequestedTopic[] {
  return [...request.topics, ...request.topicNames.map((name) => ({ name, topicId: ZERO_UUID }))];
}

/**
 * Returns the error for disabled topic deletion. Versions below 3 lack TOPIC_DELETION_DISABLED and get INVALID_REQUEST.
 */
function disabled({ apiVersion }: RequestContext): Refusal {
  const message = "Topic deletion is disabled.";
  return refuse(apiVersion < 3 ? ErrorCode.INVALID_REQUEST : ErrorCode.TOPIC_DELETION_DISABLED, message);
}

/**
 * Looks up a requested topic. For an unknown topic, returns a string key instead, so that duplicates can still be
 * detected.
 */
function targetOf(image: MetadataImage, { name, topicId }: RequestedTopic): TopicImage | string {
  if (name !== null) return image.topics.byName.get(name) ?? `name ${name}`;
  return image.topics.byId.get(topicId) ?? `id ${topicId}`;
}

/**
 * Returns an authorization error if the client may not delete the topic, otherwise null.
 *
 * If the client also lacks the DESCRIBE permission, the error must not reveal whether the topic exists. For a request
 * by id, it must not reveal the topic's name either.
 */
function unauthorized(
  access: Access,
  context: RequestContext,
  wanted: RequestedTopic,
  found: { readonly name: string; readonly topicId: Uuid } | Refusal,
) {
  const name = isRefusal(found) ? wanted.name : found.name;
  const needsAuthorization = !isRefusal(found) || found.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  if (name === null || !needsAuthorization || access.has(context, ClusterPermission.DELETE)) return null;
  const mayDescribe = access.allows(context, TopicPermission.DESCRIBE, name);
  if (mayDescribe && (isRefusal(found) || access.allows(context, TopicPermission.DELETE, name))) return null;
  const error = {
    errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    errorMessage: "Topic authorization failed.",
  };
  return { ...wanted, name: wanted.name ?? (mayDescribe ? name : null), ...error };
}

/** Resolves a requested topic to its name and id, or returns the error for it. */
function resolve(
  image: MetadataImage,
  wanted: RequestedTopic,
  byTarget: ReadonlyMap<TopicImage | string, readonly RequestedTopic[]>,
): { readonly name: string; readonly topicId: Uuid } | Refusal {
  const byName = wanted.name !== null;
  const byId = wanted.topicId !== ZERO_UUID;
  if (byName && byId) {
    return refuse(ErrorCode.INVALID_REQUEST, "You may not specify both topic name and topic id.");
  }
  if (!byName && !byId) return refuse(ErrorCode.INVALID_REQUEST, "Neither topic name nor id were specified.");
  const target = targetOf(image, wanted);
  if (byTarget.get(target)!.length > 1) {
    return refuse(ErrorCode.INVALID_REQUEST, byName ? "Duplicate topic name." : "Duplicate topic id.");
  }
  if (typeof target !== "string") return { name: target.name, topicId: target.id };
  return byName
    ? refuse(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "This server does not host this topic-partition.")
    : refuse(ErrorCode.UNKNOWN_TOPIC_ID, "This server does not host this topic ID.");
}
