/**
 * The broker's part of streams group requests (KIP-1071): the checks that need no state of the group, with Kafka's
 * messages, and the creation of internal topics.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { AWAY_EPOCH } from "../../coordinator/group/assigned/member.ts";
import { ROLES } from "../../coordinator/group/streams/tasks.ts";
import {
  type InternalTopic,
  sizeProblem,
  topicsOf,
  type Topology,
  topologyProblem,
} from "../../coordinator/group/streams/topology.ts";
import { type Refusal, refuse } from "../../coordinator/refusal.ts";
import { isInternalTopic, isValidTopicName } from "../../../common/core/topic_names.ts";
import { STREAMS_VERSION } from "../../../common/metadata/features.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { createTopics } from "../../../common/protocol/messages/19_create_topics.ts";
import type { StreamsGroupHeartbeatRequest } from "../../../common/protocol/messages/88_streams_group_heartbeat.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { clientFields } from "../../server/request_log/fields.ts";
import type { AutoTopics } from "../auto_topics.ts";
import { type ForwardingParts, forwardToController } from "../controller_link/forwarding.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import { isBlank } from "./member_request.ts";

/** The coordinator keeps these lists in memory for each member. */
const MAX_LENGTHS = { clientTags: 100, taskOffsets: 100_000, taskEndOffsets: 100_000 };

export function servesStreams(
  { config, metadata }: { readonly config: BrokerConfig; readonly metadata: MetadataCache },
): boolean {
  return config.get("group.coordinator.rebalance.protocols").includes("streams") &&
    (metadata.image.features.get(STREAMS_VERSION) ?? 0) > 0;
}

/**
 * Checks the size of a topology and the names of its topics. This comes before the check of the client's permissions.
 */
export function topicsRefusal(topology: Topology): Refusal | null {
  const invalid = (message: string) => refuse(ErrorCode.STREAMS_INVALID_TOPOLOGY, message);
  const tooLarge = sizeProblem(topology);
  if (tooLarge !== null) return invalid(tooLarge);
  const names = topicsOf(topology.subtopologies);
  const internal = names.filter(isInternalTopic).join(",");
  if (internal !== "") {
    return invalid(`Use of Kafka internal topics ${internal} in a Kafka Streams topology is prohibited.`);
  }
  const illegal = names.filter((name) => !isValidTopicName(name));
  return illegal.length === 0
    ? null
    : invalid(`Topic names ${illegal.join(",").slice(0, 1_000)} are not valid topic names.`);
}

export function heartbeatRefusal(request: StreamsGroupHeartbeatRequest): Refusal | null {
  const problem = problemOf(request);
  if (problem !== null) return refuse(ErrorCode.INVALID_REQUEST, problem);
  const invalid = request.topology && topologyProblem(request.topology);
  return invalid === null ? null : refuse(ErrorCode.STREAMS_INVALID_TOPOLOGY, invalid);
}

function problemOf(request: StreamsGroupHeartbeatRequest): string | null {
  const { memberEpoch, topology } = request;
  if (topology?.subtopologies.some(({ sourceTopicRegex }) => sourceTopicRegex.length > 0)) {
    return "Regular expressions for source topics are not supported yet.";
  }
  for (const field of ["memberId", "groupId", "instanceId", "rackId"] as const) {
    if (isBlank(request[field])) return `${capitalized(field)} can't be empty.`;
  }
  for (const field of ["clientTags", "taskOffsets", "taskEndOffsets"] as const) {
    const length = request[field]?.length ?? 0;
    if (length > MAX_LENGTHS[field]) {
      return `${capitalized(field)} has ${length} entries; expected at most ${MAX_LENGTHS[field]}.`;
    }
  }
  if (memberEpoch === 0) {
    if (request.rebalanceTimeoutMs === -1) return "RebalanceTimeoutMs must be provided in first request.";
    const filled = ROLES.find((role) => request[role]?.length !== 0);
    if (filled !== undefined) return `${capitalized(filled)} must be empty when (re-)joining.`;
    return topology === null ? "Topology must be non-null when (re-)joining." : null;
  }
  if (memberEpoch === AWAY_EPOCH && request.instanceId === null) return "InstanceId can't be null.";
  if (memberEpoch < AWAY_EPOCH) {
    return `MemberEpoch is ${memberEpoch}, but must be greater than or equal to -2.`;
  }
  if (new Set(ROLES.map((role) => request[role] === null)).size > 1) {
    return "If one task-type is non-null, all must be non-null.";
  }
  return topology === null ? null : "Topology can only be provided when (re-)joining.";
}

function capitalized(field: string): string {
  return field[0]!.toUpperCase() + field.slice(1);
}

// Creates the internal topics of a streams group (KIP-1071) with the permissions of the member whose heartbeat found
// them missing. Remembers the failures for heartbeat and describe responses.

/** The number of topics that a failure names. All names of a large topology would not fit into a Kafka string. */
const NAMED_TOPICS = 3;

/** The failures of the last attempt, by the list of missing topics. A group has the same list until a topic changes. */
const lastFailures = new WeakMap<readonly InternalTopic[], readonly string[]>();

/** Starts to create the missing topics that the member may create. */
export function createInternalTopics(
  broker: ForwardingParts & { readonly autoTopics: AutoTopics },
  missing: readonly InternalTopic[],
  context: RequestContext,
): void {
  const { access, autoTopics } = broker;
  const mayCreateAll = access.has(context, ClusterPermission.CREATE);
  const byRight = Map.groupBy(
    missing,
    ({ name }) => mayCreateAll || access.allows(context, TopicPermission.CREATE, name),
  );
  const allowed = byRight.get(true) ?? [];
  const denied = byRight.get(false) ?? [];
  const asClient = { ...context, apiVersion: createTopics.request.versions.max };
  const failed = autoTopics.createInBackground(
    allowed.map(({ name, partitions, replicationFactor, topicConfigs }) => ({
      name,
      partitions,
      replicationFactor: replicationFactor || -1,
      configs: Object.fromEntries(topicConfigs.map(({ key, value }) => [key, value])),
    })),
    autoTopics.logged(
      (request) => forwardToController(broker, createTopics, { request, context: asClient }),
      { ...clientFields(context), reason: "it is an internal topic of a streams group" },
    ),
  );
  lastFailures.set(missing, [
    ...failureOf("Unauthorized to CREATE on topics", denied.map(({ name }) => name)),
    ...failureOf("Creation failed:", failed.map(({ topic, reason }) => `${topic} (${reason})`)),
  ]);
}

/** Adds the reasons why the missing topics do not appear to the status that names them. */
export function withCreationFailures(statusDetail: string, missing: readonly InternalTopic[]): string {
  return [statusDetail, ...lastFailures.get(missing) ?? []].join("; ");
}

function failureOf(lead: string, topics: readonly string[]): string[] {
  if (topics.length === 0) return [];
  const more = topics.length - NAMED_TOPICS;
  return [`${lead} ${topics.slice(0, NAMED_TOPICS).join(",")}${more > 0 ? ` and ${more} more` : ""}.`];
}
