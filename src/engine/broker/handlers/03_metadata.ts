/**
 * Metadata (3): returns brokers, the controller, topics and their leaders.
 *
 * - v0: an empty list requests all topics.
 * - v1+: null requests all topics, and an empty list requests none.
 * - v4+: `allowAutoTopicCreation`.
 * - v8+: authorized operations (KIP-430). Those of the cluster are returned only up to v10.
 * - v10+: topic ids (KIP-516). From v12, topics can be requested by id.
 *
 * A client needs the DESCRIBE permission on a topic to see it in the list, or to learn whether it exists.
 *
 * If the request auto-creates a topic, the response waits briefly for the topic's leaders, and has LEADER_NOT_AVAILABLE
 * only if creation takes longer. A topic that the controller refuses to create is unknown, as in Kafka. A topic that
 * was just deleted is created again too, but is first reported as unknown.
 */

import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { isInternalTopic, isValidTopicName } from "../../../common/core/topic_names.ts";
import { mapSteps, type Steps, waitFor } from "../../../common/core/work/steps.ts";
import type { TopicImage } from "../../../common/metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  metadata,
  type MetadataRequest,
  type MetadataResponse,
} from "../../../common/protocol/messages/03_metadata.ts";
import { createTopics } from "../../../common/protocol/messages/19_create_topics.ts";
import { ResourceType } from "../../../common/security/acl/names.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { clusterOperations, OPERATIONS_NOT_ASKED } from "../../server/access/access.ts";
import { isSluiceClient } from "../../server/connection/connection_activity.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { clientFields } from "../../server/request_log/fields.ts";
import { MAX_TOPICS_PER_REQUEST } from "../auto_topics.ts";
import { brokerAddress } from "../broker_address.ts";
import type { BrokerContext } from "../context.ts";
import { forwardToController } from "../controller_link/forwarding.ts";
import type { TopicDescription as Topic } from "../metadata/topic_descriptions.ts";
import { brokerApi } from "./declaration.ts";

const UNAUTHORIZED = ErrorCode.TOPIC_AUTHORIZATION_FAILED;

type RequestedTopic = NonNullable<MetadataRequest["topics"]>[number];

const PERMISSIONS = { topic: TopicPermission.DESCRIBE };

export const metadataApi = brokerApi(metadata, {
  refusal: ({ topics }, error) => ({
    ...error,
    topics: topics?.map(({ name, topicId }) => ({ name: name ?? "", topicId, ...error })),
  }),
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* (request, context): Steps<MetadataResponse> {
      const { topics: asked } = request;
      const hasUnsupportedIds = context.apiVersion < 12 &&
        asked?.some(({ name, topicId }) => name === null || topicId !== ZERO_UUID) === true;
      // Versions 10 and 11 have a field for ids but do not support requests by id.
      if (hasUnsupportedIds) {
        const topics = asked!.map(({ name, topicId }) =>
          refuse(ErrorCode.INVALID_REQUEST, { name: name ?? "", topicId })
        );
        return { brokers: [], topics };
      }
      const missing = missingTopics(broker, request, context);
      const creations = missing.length === 0 ? new Map() : yield* waitFor(create(broker, context, missing));
      const topics = yield* describeTopics(broker, request, context, creations);
      return respondWith(broker, request, context, topics);
    },
});

/** Builds a topic entry of the response that has an error code and no partitions. */
function refuse(errorCode: number, topic: Pick<Topic, "name" | "topicId">): Topic {
  return { ...topic, errorCode, isInternal: false, partitions: [] };
}

/** Creates the topics that the client may create. Returns the error code of each topic by name. */
async function create(
  broker: BrokerContext,
  context: RequestContext,
  missing: readonly string[],
): Promise<ReadonlyMap<string, number>> {
  const { access, autoTopics } = broker;
  const mayCreateAll = access.has(context, ClusterPermission.CREATE);
  const refused = new Map<string, number>();
  const allowed = missing.filter((name) => {
    if (mayCreateAll || access.allows(context, TopicPermission.CREATE, name)) return true;
    refused.set(name, UNAUTHORIZED);
    return false;
  });
  const asClient = { ...context, apiVersion: createTopics.request.versions.max };
  const created = await autoTopics.createForClient(
    allowed,
    autoTopics.logged(
      (topics) => forwardToController(broker, createTopics, { request: topics, context: asClient }),
      { ...clientFields(context), reason: "a client requested it, and auto.create.topics.enable=true" },
    ),
  );
  const codes = [...created].map(([name, errorCode]) => [name, creationError(errorCode, context)] as const);
  return new Map([...refused, ...codes]);
}

/** The results of an automatic creation that every client gets unchanged. */
const PLAIN_RESULTS: ReadonlySet<number> = new Set([
  ErrorCode.NONE,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.INVALID_TOPIC_EXCEPTION,
]);

/**
 * Converts the result of an automatic creation to the error code of the response. Kafka reports a refused topic as
 * unknown. After most other errors, KafkaJS keeps requesting the topic, and fails for all its topics. The Sluice client
 * gives up at once if a policy refuses the topic, and otherwise retries, for example until there are enough brokers.
 */
function creationError(errorCode: number, { connection }: RequestContext): number {
  if (PLAIN_RESULTS.has(errorCode)) return errorCode;
  if (!isSluiceClient(connection)) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  return errorCode === ErrorCode.POLICY_VIOLATION ? errorCode : ErrorCode.LEADER_NOT_AVAILABLE;
}

/**
 * Returns the requested topics that have valid names but do not exist. Returns at most as many topics as one request
 * may create.
 */
function missingTopics(broker: BrokerContext, request: MetadataRequest, context: RequestContext): string[] {
  const allowed = context.apiVersion < 4 || request.allowAutoTopicCreation;
  if (!allowed || !broker.config.get("auto.create.topics.enable")) return [];
  const names = new Set<string>();
  for (const { name, topicId } of request.topics ?? []) {
    if (
      name === null || topicId !== ZERO_UUID || !isValidTopicName(name) ||
      broker.metadata.topic(name) !== undefined
    ) continue;
    if (!isInternalTopic(name) && broker.access.has(context, PERMISSIONS.topic, name)) names.add(name);
    if (names.size === MAX_TOPICS_PER_REQUEST) break;
  }
  return [...names];
}

/** Describes the requested topics, each only once. */
function* describeTopics(
  broker: BrokerContext,
  request: MetadataRequest,
  context: RequestContext,
  creations: ReadonlyMap<string, number>,
): Steps<Topic[]> {
  const { image } = broker.metadata;
  const everything = request.topics === null || (context.apiVersion === 0 && request.topics.length === 0);
  const isSeen = ({ name }: Pick<TopicImage, "name">) => broker.access.has(context, PERMISSIONS.topic, name);
  const withPermissions = (topic: Topic) =>
    request.includeTopicAuthorizedOperations ? withOperations(broker, topic, context) : topic;
  // A client that asks what it may see expects some topics to be hidden, so these are not logged as denials.
  const described = (one: RequestedTopic): Topic =>
    request.wantsVisibility && one.name !== null && one.topicId === ZERO_UUID && !isSeen({ name: one.name })
      ? refuse(UNAUTHORIZED, { name: one.name })
      : describeRequested(broker, one, context, creations);
  const isNew = firstTimes();
  const topics = everything
    ? yield* mapSteps(
      [...image.topics.byName.values()],
      (topic) => isSeen(topic) ? withPermissions(broker.descriptions.of(topic, context.apiVersion)) : null,
    )
    : yield* mapSteps(
      request.topics ?? [],
      (one) => isNew(one) ? withPermissions(described(one)) : null,
    );
  return topics.filter((topic) => topic !== null);
}

/** Builds the Metadata response from the described `topics`, the live brokers and the cluster's data. */
function respondWith(
  broker: BrokerContext,
  request: MetadataRequest,
  context: RequestContext,
  topics: readonly Topic[],
): MetadataResponse {
  const { image } = broker.metadata;
  return {
    brokers: broker.metadata.aliveBrokers().map((id) => {
      const address = brokerAddress(broker, id, context);
      return {
        nodeId: id,
        host: address.host,
        port: address.port,
        rack: image.brokers.get(id)?.rack ?? null,
      };
    }),
    clusterId: image.clusterId,
    // Names this broker as the controller. Clients may send controller requests to any broker, which forwards them
    // (KIP-590).
    controllerId: broker.nodeId,
    topics,
    clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
      ? clusterOperations(broker.access, context)
      : OPERATIONS_NOT_ASKED,
    clockMs: request.wantsClock ? Math.floor(broker.platform.clock.wallMs()) : 0,
    visibleTopics: request.wantsVisibility ? visibleTopics(broker, context) : "",
  };
}

/** A client that may not read the ACLs learns nothing about them here. */
function visibleTopics({ access }: BrokerContext, context: RequestContext): "all" | "some" {
  const seesAll = access.has(context, ClusterPermission.DESCRIBE) &&
    access.hasAll(context, PERMISSIONS.topic);
  return seesAll ? "all" : "some";
}

function withOperations({ access }: BrokerContext, topic: Topic, context: RequestContext): Topic {
  if (topic.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED || !topic.name) return topic;
  return {
    ...topic,
    topicAuthorizedOperations: access.operations(context, ResourceType.TOPIC, topic.name),
  };
}

/**
 * Returns a predicate that is true only the first time it sees a topic. Skipping duplicates keeps a response from
 * growing larger than the cluster's whole metadata.
 */
function firstTimes(): (topic: RequestedTopic) => boolean {
  const names = new Set<string>();
  const ids = new Set<string>();
  return ({ name, topicId }) =>
    name === null || topicId !== ZERO_UUID
      ? ids.size < ids.add(topicId).size
      : names.size < names.add(name).size;
}

function describeRequested(
  broker: BrokerContext,
  requested: RequestedTopic,
  context: RequestContext,
  creations: ReadonlyMap<string, number>,
): Topic {
  const { name, topicId } = requested;
  // If a client sends both an id and a name, the id is used, because the name may now belong to another topic.
  if (name === null || topicId !== ZERO_UUID) {
    const topic = broker.metadata.topicById(topicId);
    if (topic !== undefined && !broker.access.allows(context, PERMISSIONS.topic, topic.name)) {
      return refuse(UNAUTHORIZED, { name: null, topicId });
    }
    return topic === undefined
      ? refuse(ErrorCode.UNKNOWN_TOPIC_ID, { name: null, topicId })
      : broker.descriptions.of(topic, context.apiVersion);
  }
  if (!broker.access.allows(context, PERMISSIONS.topic, name)) return refuse(UNAUTHORIZED, { name });
  const topic = broker.metadata.topic(name);
  if (topic !== undefined) return broker.descriptions.of(topic, context.apiVersion);
  const created = creations.get(name);
  const errorCode = !isValidTopicName(name)
    ? ErrorCode.INVALID_TOPIC_EXCEPTION
    : created === undefined || created === ErrorCode.NONE
    ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    : created;
  return { errorCode, name, isInternal: isInternalTopic(name), partitions: [] };
}
