/** Finds the parts of a request that a fault rule selects. */

import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import { entriesOf, type Subject } from "../../../common/protocol/message_subjects.ts";
import { fetch, type FetchRequest } from "../../../common/protocol/messages/01_fetch.ts";
import { metadata, type MetadataRequest } from "../../../common/protocol/messages/03_metadata.ts";
import { shareFetch, type ShareFetchRequest } from "../../../common/protocol/messages/78_share_fetch.ts";
import type { FaultRule } from "../../../common/protocol/own/test_controls.ts";
import type { Api } from "../../../common/protocol/schema.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { Access } from "../../../engine/server/access/access.ts";
import type { RequestContext } from "../../../engine/server/handlers.ts";
import type { FetchSessions } from "../../../engine/broker/fetch/session.ts";
import type { MetadataCache } from "../../../engine/broker/metadata/metadata_cache.ts";
import type { ShareSessions } from "../../../engine/broker/shares/sessions.ts";
import type { Faults } from "./injected_errors.ts";

export interface MatchingParts {
  readonly nodeId: NodeId;
  readonly metadata: MetadataCache;
  readonly fetchSessions: FetchSessions;
  readonly shares: { readonly sessions: ShareSessions };
}

/** A request of an API that fault rules can name. */
export interface FaultedRequest {
  readonly api: Api;
  readonly faults: Faults;
  readonly request: unknown;
  readonly context: RequestContext;
}

/** No rule disturbs the nodes, or a test control whose user may remove the rules anyway. */
export function isExempt(access: Access, context: RequestContext): boolean {
  const { isInternal, activity } = context.connection;
  return isInternal === true ||
    (activity?.skipsFaults === true && access.has(context, ClusterPermission.ALTER));
}

/** Whether a rule selects the client and the broker of a request. */
export function selectsClient(rule: FaultRule, { nodeId }: MatchingParts, context: RequestContext): boolean {
  return (rule.broker === -1 || rule.broker === nodeId) &&
    (rule.clientId === null || rule.clientId === context.clientId);
}

export function selects(rule: FaultRule, subject: Subject): boolean {
  return (rule.topic === null || rule.topic === subject.topic) &&
    (rule.partition === -1 || rule.partition === subject.partition) &&
    (rule.group === null || rule.group === subject.group) &&
    (rule.transactionalId === null || rule.transactionalId === subject.transactionalId);
}

/**
 * Lists what a request is about: its partitions, or its topics or groups if rules for its API cannot select
 * partitions. A request that names none of them has one subject, which stands for the request itself.
 */
export function subjectsOfRequest(broker: MatchingParts, faulted: FaultedRequest): Subject[] {
  const { api, faults: { selectors }, request } = faulted;
  const nameOfId = (topicId: string) => topicNameOf(broker, { topicId });
  const entries = [...entriesOf(api.request, request, { topicNameOf: nameOfId })];
  const [whole] = entries;
  const finest = (["partition", "topic", "group", "transactionalId"] as const)
    .find((kind) => selectors.includes(kind) && entries.some((entry) => entry[kind] !== undefined));
  // The list of partitions that a session forgets names topics too.
  const isNamed = finest !== undefined && (finest === "partition" || !selectors.includes("partition"));
  const subjects = [
    ...isNamed ? entries.filter((entry) => entry[finest] !== undefined) : [],
    ...impliedSubjects(broker, faulted).map((subject) => ({ ...whole, ...subject })),
  ];
  return subjects.length > 0 ? subjects : [whole!];
}

/** The topics and partitions that a request is about without naming them. */
function impliedSubjects(broker: MatchingParts, { api, request, context }: FaultedRequest): Subject[] {
  const nameOf = (topicId: Uuid, name = "") => topicNameOf(broker, { name, topicId });
  if (api === metadata) {
    const isForAll = asksForAllTopics(request as MetadataRequest, context);
    return isForAll
      ? Array.from(broker.metadata.image.topics.byName.values(), ({ name }) => ({ topic: name }))
      : [];
  }
  if (api === fetch) {
    const { sessionId, sessionEpoch, forgottenTopicsData } = request as FetchRequest;
    const session = sessionEpoch > 0 ? broker.fetchSessions.find(sessionId) : undefined;
    return withoutForgotten(
      (session?.partitions() ?? []).map(({ topic, topicId, index }) => ({
        topic: nameOf(topicId, topic),
        partition: index,
      })),
      forgottenTopicsData.map(({ topic, topicId, partitions }) => [nameOf(topicId, topic), partitions]),
    );
  }
  if (api === shareFetch) {
    const { groupId, memberId, shareSessionEpoch, forgottenTopicsData } = request as ShareFetchRequest;
    const session = shareSessionEpoch > 0
      ? broker.shares.sessions.groups.get(groupId ?? "")?.sessions.get(memberId ?? "")
      : undefined;
    return withoutForgotten(
      Array.from(session?.partitions.values() ?? [], ({ topicId, index }) => ({
        topic: nameOf(topicId),
        partition: index,
      })),
      forgottenTopicsData.map(({ topicId, partitions }) => [nameOf(topicId), partitions]),
    );
  }
  return [];
}

/** A topic of a message, which has a name or an id depending on its version. */
export interface NamedTopic {
  readonly name?: string | null | undefined;
  readonly topicId?: string | undefined;
}

/** Returns the name of a topic, or its id if that is unknown. */
export function topicNameOf({ metadata }: MatchingParts, { name, topicId = ZERO_UUID }: NamedTopic): string {
  return name || (metadata.topicById(topicId as Uuid)?.name ?? topicId);
}

export function asksForAllTopics({ topics }: MetadataRequest, { apiVersion }: RequestContext): boolean {
  return topics === null || (apiVersion === 0 && topics.length === 0);
}

function withoutForgotten(
  subjects: readonly { readonly topic: string; readonly partition: number }[],
  forgotten: readonly (readonly [topic: string, partitions: readonly number[]])[],
): Subject[] {
  const byTopic = new Map(forgotten);
  return subjects.filter(({ topic, partition }) => byTopic.get(topic)?.includes(partition) !== true);
}
