/**
 * Determines what a Fetch request reads. Without a fetch session, these are the partitions in the request. With a
 * session, the request first updates the session, and then reads the session's changed partitions.
 */

import type { Platform } from "../../../common/platform/platform.ts";
import { FINAL_EPOCH, INITIAL_EPOCH } from "../../../common/protocol/fetch_session.ts";
import type { FetchRequest } from "../../../common/protocol/messages/01_fetch.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { holderOf } from "../../server/limits/cluster_work.ts";
import { type FetchReader, isFollower, readerOf, type ReaderParts } from "./readers.ts";
import { FetchedPartition, type FetchSession, type FetchSessions } from "./session.ts";

interface PlanParts extends ReaderParts {
  readonly platform: Platform;
  readonly fetchSessions: FetchSessions;
}

/** A Fetch request in progress, with everything that is needed to build its response. */
export interface Fetch {
  readonly request: FetchRequest;
  readonly context: RequestContext;
  readonly reader: FetchReader;
  readonly session: FetchSession | null;
  /** If true, the response lists only the partitions that have changed since the session's previous response. */
  readonly incremental: boolean;
  readonly byTopicId: boolean;
  /** The partitions of the first read. */
  readonly partitions: readonly FetchedPartition[];
  /** The response is sent as soon as it has this many bytes. The value is never more than `maxBytes`. */
  readonly minBytes: number;
  /** The maximum size of the response. */
  readonly maxBytes: number;
}

type RequestedTopic = FetchRequest["topics"][number];

/** The first version that names topics by id. */
const FIRST_TOPIC_ID_VERSION = 13;

/** Returns the plan for a request, or an error code that makes the client start a new fetch session. */
export function planFetch(broker: PlanParts, request: FetchRequest, context: RequestContext): Fetch | number {
  const byTopicId = context.apiVersion >= FIRST_TOPIC_ID_VERSION;
  const { sessionId, sessionEpoch } = request;
  const incremental = sessionEpoch !== FINAL_EPOCH && sessionEpoch !== INITIAL_EPOCH;
  const nowMs = broker.platform.clock.monotonicMs();
  const session = incremental
    ? broker.fetchSessions.use(sessionId, sessionEpoch, { usesTopicIds: byTopicId, nowMs })
    : replaceSession(broker, request, context);
  if (typeof session === "number") return session;
  const reader = session?.reader?.isSenderOf(request, context) === true
    ? session.reader
    : readerOf(broker, request, context);
  if (session !== null) {
    session.begin(reader);
    updateSession(broker, session, request);
    if (incremental) forgetPartitions(session, request);
  }
  const partitions = session?.takeChanged() ?? requestedPartitions(broker, request, byTopicId);
  const maxBytes = Math.max(0, Math.min(request.maxBytes, reader.maxBytes));
  const minBytes = Math.min(request.minBytes, maxBytes, reader.copiedBytes);
  return { request, context, reader, session, incremental, byTopicId, partitions, minBytes, maxBytes };
}

/** Ends the session that a full fetch names, and begins a new one if the client wants that and there is room. */
function replaceSession(
  { platform, fetchSessions }: PlanParts,
  request: FetchRequest,
  { apiVersion, connection }: RequestContext,
): FetchSession | null {
  if (request.sessionId !== 0) fetchSessions.remove(request.sessionId);
  if (request.sessionEpoch === FINAL_EPOCH) return null;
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

/** The name is empty for a topic id that this broker does not know. */
function nameOf({ metadata }: PlanParts, { topic, topicId }: RequestedTopic, byTopicId: boolean): string {
  return byTopicId ? metadata.topicById(topicId)?.name ?? "" : topic;
}

function requestedPartitions(
  broker: PlanParts,
  request: FetchRequest,
  byTopicId: boolean,
): FetchedPartition[] {
  const found: FetchedPartition[] = [];
  for (const requested of request.topics) {
    const topic = nameOf(broker, requested, byTopicId);
    for (const one of requested.partitions) {
      const place = { topic, topicId: requested.topicId, index: one.partition };
      found.push(new FetchedPartition(place, null).update(one));
    }
  }
  return found;
}

/** Adds the partitions of a request to its session, or updates them. */
function updateSession(broker: PlanParts, session: FetchSession, { topics }: FetchRequest): void {
  const { usesTopicIds } = session;
  for (let topicAt = 0; topicAt < topics.length; topicAt++) {
    const requested = topics[topicAt]!;
    const { topicId, partitions } = requested;
    for (let at = 0; at < partitions.length; at++) {
      const one = partitions[at]!;
      const known = session.find(usesTopicIds ? topicId : requested.topic, one.partition);
      if (known === undefined) {
        const place = { topic: nameOf(broker, requested, usesTopicIds), topicId, index: one.partition };
        session.add(new FetchedPartition(place, session).update(one));
        continue;
      }
      session.change(known.update(one));
      // Forces the partition into the next response, because the follower may have discarded the previous response. This
      // happens when the follower must flush or truncate its log, or when the leader epoch changes.
      if (session.isFollower) known.toldLogStartOffset = -1;
    }
  }
}

function forgetPartitions(session: FetchSession, { forgottenTopicsData }: FetchRequest): void {
  if (forgottenTopicsData.length === 0) return;
  for (const { topic, topicId, partitions } of forgottenTopicsData) {
    for (const index of partitions) session.forget(session.usesTopicIds ? topicId : topic, index);
  }
}
