/**
 * Determines which partitions a Fetch request reads. Without a fetch session, these are the partitions in the request.
 * With a session, the request first updates the session, and then reads the session's partitions.
 */

import { holderOf } from "../../server/limits/cluster_work.ts";
import { FINAL_EPOCH, INITIAL_EPOCH } from "../../../common/protocol/fetch_session.ts";
import type { FetchRequest } from "../../../common/protocol/messages/01_fetch.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { Access } from "../../server/access/access.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import { isFollower } from "./readers.ts";
import { type FetchedPartition, type FetchSession, type FetchSessions, sessionKey } from "./session.ts";

interface PlanParts {
  readonly platform: Platform;
  readonly config: BrokerConfig;
  readonly access: Access;
  readonly metadata: MetadataCache;
  readonly fetchSessions: FetchSessions;
}

/** The partitions to read, and the session that they belong to. */
export interface FetchPlan {
  readonly session: FetchSession | null;
  /** If true, the response lists only the partitions that have changed since the session's previous response. */
  readonly incremental: boolean;
  readonly byTopicId: boolean;
  readonly partitions: readonly FetchedPartition[];
}

/** The first version that names topics by id. */
const FIRST_TOPIC_ID_VERSION = 13;

/** Returns the fetch plan for a request, or an error code that makes the client start a new fetch session. */
export function planFetch(
  broker: PlanParts,
  request: FetchRequest,
  context: RequestContext,
): FetchPlan | number {
  const byTopicId = context.apiVersion >= FIRST_TOPIC_ID_VERSION;
  const { sessionId, sessionEpoch } = request;
  if (sessionEpoch === FINAL_EPOCH || sessionEpoch === INITIAL_EPOCH) {
    if (sessionId !== 0) broker.fetchSessions.remove(sessionId);
    const session = sessionEpoch === FINAL_EPOCH ? null : beginSession(broker, request, context);
    const requested = requestedPartitions(broker, request, byTopicId);
    if (session !== null) { for (const one of requested) name(session, one); }
    const partitions = session === null ? requested : beginSessionRead(broker, session, { request, context });
    return { session, incremental: false, byTopicId, partitions };
  }
  const nowMs = broker.platform.clock.monotonicMs();
  const session = broker.fetchSessions.use(sessionId, sessionEpoch, { usesTopicIds: byTopicId, nowMs });
  if (typeof session === "number") return session;
  updateSession(broker, session, request);
  const partitions = beginSessionRead(broker, session, { request, context });
  return { session, incremental: true, byTopicId, partitions };
}

function beginSession(
  { platform, fetchSessions }: PlanParts,
  request: FetchRequest,
  { apiVersion, connection }: RequestContext,
): FetchSession | null {
  const kind = {
    holder: holderOf(connection),
    usesTopicIds: apiVersion >= FIRST_TOPIC_ID_VERSION,
    isFollower: isFollower(request),
  };
  const session = fetchSessions.create(kind, platform.clock.monotonicMs());
  // Removes a follower's session when its connection closes. The follower starts a new session when it reconnects. It
  // always gets one, so old sessions would otherwise overfill the cache.
  if (session?.isFollower === true) connection.onClose(() => fetchSessions.remove(session.id));
  return session;
}

/** The partitions to check for a request: all that have changed since the last response. */
function beginSessionRead(
  { access, config }: PlanParts,
  session: FetchSession,
  { request, context }: { readonly request: FetchRequest; readonly context: RequestContext },
): readonly FetchedPartition[] {
  session.lookFrom([
    isFollower(request),
    request.isolationLevel,
    request.rackId,
    config.get("replica.selector.class"),
    ...access.basisOf(context),
  ]);
  return session.links.begin();
}

/** Adds a partition to its session, or updates it from the request. */
function name(session: FetchSession, one: FetchedPartition): void {
  const key = sessionKey(session.usesTopicIds, one);
  const known = session.partitions.get(key);
  if (known === undefined) {
    session.partitions.set(key, one);
    session.moveToEnd(one);
  } else {
    known.currentLeaderEpoch = one.currentLeaderEpoch;
    known.fetchOffset = one.fetchOffset;
    known.lastFetchedEpoch = one.lastFetchedEpoch;
    known.logStartOffset = one.logStartOffset;
    known.compactedTo = one.compactedTo;
    known.isStale = one.isStale;
    known.isDiskBehind = one.isDiskBehind;
    known.maxBytes = one.maxBytes;
    // Forces the partition into the next response, because the follower may have discarded the previous response. This
    // happens when the follower must flush or truncate its log, or when the leader epoch changes.
    if (session.isFollower) known.toldLogStartOffset = -1;
  }
  session.links.change(known ?? one);
}

function requestedPartitions(
  broker: PlanParts,
  request: FetchRequest,
  byTopicId: boolean,
): FetchedPartition[] {
  const found: FetchedPartition[] = [];
  for (const topic of request.topics) {
    const name = byTopicId ? broker.metadata.topicById(topic.topicId)?.name ?? "" : topic.topic;
    for (const one of topic.partitions) {
      found.push({
        topic: name,
        topicId: topic.topicId,
        index: one.partition,
        currentLeaderEpoch: one.currentLeaderEpoch,
        fetchOffset: one.fetchOffset,
        lastFetchedEpoch: one.lastFetchedEpoch,
        logStartOffset: one.logStartOffset,
        compactedTo: one.compactedTo,
        isStale: one.isStale,
        isDiskBehind: one.isDiskBehind,
        maxBytes: one.partitionMaxBytes,
        toldHighWatermark: -1,
        toldLogStartOffset: -1,
        order: 0,
      });
    }
  }
  return found;
}

function updateSession(broker: PlanParts, session: FetchSession, request: FetchRequest): void {
  const byTopicId = session.usesTopicIds;
  for (const one of requestedPartitions(broker, request, byTopicId)) name(session, one);
  for (const topic of request.forgottenTopicsData) {
    for (const index of topic.partitions) {
      const key = `${byTopicId ? topic.topicId : topic.topic}/${index}`;
      const known = session.partitions.get(key);
      if (known === undefined) continue;
      session.partitions.delete(key);
      session.links.forget(known);
    }
  }
}
