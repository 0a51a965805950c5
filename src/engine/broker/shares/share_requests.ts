/**
 * The code that the share group handlers have in common: it validates and authorizes requests, applies
 * acknowledgements, waits until they are stored, and builds responses. The error messages are the same as Kafka's.
 */

import {
  type AcknowledgementBatch,
  isWellFormed,
  rangesOf,
} from "../../coordinator/share/acknowledgements.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import type { TopicImage } from "../../../common/metadata/image.ts";
import { ErrorCode, type RequestError } from "../../../common/protocol/error_codes.ts";
import type { ShareAcknowledgeRequest } from "../../../common/protocol/messages/79_share_acknowledge.ts";
import {
  GroupPermission,
  type Permission,
  TopicPermission,
} from "../../../common/security/acl/permissions.ts";
import type { Access } from "../../server/access/access.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { AddressParts } from "../broker_address.ts";
import { type CurrentLeader, CurrentLeaders } from "../current_leaders.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import { type LedShare, LINGER_MS, NO_ERROR } from "./led_share.ts";
import { type AcknowledgeResult, type Acknowledging, partitionKey, type ShareSession } from "./sessions.ts";
import type { Shares } from "./shares.ts";

/** What a member of a share group needs. */
export const SHARE_PERMISSIONS = { group: GroupPermission.READ, topic: TopicPermission.READ };

/** What a ShareJobs request needs. A change needs the permissions of a worker, which could finish the record too. */
export function jobPermissions(action: string): typeof SHARE_PERMISSIONS {
  return action === "list" ? { ...SHARE_PERMISSIONS, group: GroupPermission.DESCRIBE } : SHARE_PERMISSIONS;
}

interface ShareRequestParts extends AddressParts {
  readonly access: Access;
  readonly replicas: ReplicaManager;
  readonly shares: Shares;
}

const MAX_MEMBER_ID_LENGTH = 36;
/** For how long a worker may run ahead of what is stored. This bounds the work that a crash of the broker repeats. */
const POSTPONED_MS = 2 * LINGER_MS;
/**
 * The default value of a response's `currentLeader` field. It is used when the client need not be redirected to another
 * leader.
 */
export const NO_LEADER = { leaderId: 0, leaderEpoch: 0 };

export function failure(errorCode: number, errorMessage: string | null = null): RequestError {
  return { errorCode, errorMessage };
}

/**
 * Validates the group id, member id and permission of a share group member's request. Returns the error for the whole
 * request, or null.
 */
export function checkMember(
  { shares, access }: ShareRequestParts,
  { groupId, memberId }: Pick<ShareAcknowledgeRequest, "groupId" | "memberId">,
  context: RequestContext,
): RequestError | null {
  if (!shares.isEnabled) return failure(ErrorCode.UNSUPPORTED_VERSION);
  if (groupId === null) return failure(ErrorCode.INVALID_REQUEST, "Invalid group id in the request.");
  if (!access.allows(context, SHARE_PERMISSIONS.group, groupId)) {
    return failure(ErrorCode.GROUP_AUTHORIZATION_FAILED);
  }
  const isValid = memberId !== null && memberId !== "" && memberId.length <= MAX_MEMBER_ID_LENGTH;
  return isValid ? null : failure(ErrorCode.INVALID_REQUEST, "Invalid member id in the request.");
}

export const UNKNOWN_PARTITION: RequestError = failure(
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  "This server does not host this topic-partition.",
);

/**
 * Checks whether the client has `permission` on a share group, for an admin request. Returns the error for
 * the whole request, or null.
 */
export function checkOffsetsChange(
  { shares, access }: ShareRequestParts,
  { groupId, permission }: { readonly groupId: string; readonly permission: Permission },
  context: RequestContext,
): RequestError | null {
  if (!shares.isEnabled) return failure(ErrorCode.UNSUPPORTED_VERSION);
  if (!access.allows(context, permission, groupId)) return failure(ErrorCode.GROUP_AUTHORIZATION_FAILED);
  return groupId === "" ? failure(ErrorCode.INVALID_GROUP_ID) : null;
}

/** Looks up a topic for a request that changes offsets. Returns the topic or an error. */
export function topicToChange(
  { access, metadata }: ShareRequestParts,
  name: string,
  context: RequestContext,
): TopicImage | RequestError {
  if (access.allows(context, SHARE_PERMISSIONS.topic, name)) return metadata.topic(name) ?? UNKNOWN_PARTITION;
  return failure(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "Topic authorization failed.");
}

export interface RequestedPartition {
  readonly topicId: Uuid;
  readonly index: number;
}

/** Returns NONE if the partition exists and the client may read it, otherwise the error code. */
export function checkPlace(
  { metadata, access }: ShareRequestParts,
  { topicId, index }: RequestedPartition,
  context: RequestContext,
): number {
  const topic = metadata.topicById(topicId);
  if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID;
  if (!access.allows(context, SHARE_PERMISSIONS.topic, topic.name)) {
    return ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  }
  if (topic.partitions[index] === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  return context.interceptPartition?.(topic.name, index) ?? ErrorCode.NONE;
}

/** The context of a request, together with the share session that the request belongs to. */
export interface InSession {
  readonly session: ShareSession;
  readonly context: RequestContext;
}

/**
 * Applies the acknowledgements of a request. Returns a result for each of its partitions, or a promise until it is
 * stored.
 */
export function acknowledge(
  broker: ShareRequestParts,
  { topics, isRenewAck }: Pick<ShareAcknowledgeRequest, "topics" | "isRenewAck">,
  { session, context }: InSession,
): Acknowledging[] {
  const named = new Map<string, RequestedPartition & { readonly batches: readonly AcknowledgementBatch[] }>();
  for (const { topicId, partitions } of topics) {
    for (const { partitionIndex: index, acknowledgementBatches: batches } of partitions) {
      named.set(partitionKey(topicId, index), { topicId, index, batches });
    }
  }
  return Array.from(named.values(), ({ topicId, index, batches }) => {
    const resultOf = (error: RequestError) => {
      if (error === NO_ERROR) count(broker, batches);
      return { topicId, index, error };
    };
    const errorCode = isWellFormed(batches, isRenewAck)
      ? checkPlace(broker, { topicId, index }, context)
      : ErrorCode.INVALID_REQUEST;
    if (errorCode !== ErrorCode.NONE) return resultOf(failure(errorCode));
    if (batches.length === 0) return resultOf(NO_ERROR);
    const share = shareToAcknowledge(broker, session, { topicId, index });
    if (typeof share === "number") return resultOf(failure(share));
    const change = () => share.change((state, now) => state.acknowledge(session.memberId, batches, now));
    const error = session.followsLocks && share.isLoading ? share.loaded.then(change) : change();
    return error instanceof Promise ? error.then(resultOf) : resultOf(error);
  });
}

/**
 * Returns the share partition, or an error code. A member that keeps its locks across a leader change (`followsLocks`)
 * may acknowledge before its first fetch here, so its share partition is loaded on demand.
 */
function shareToAcknowledge(
  { replicas }: ShareRequestParts,
  { group, followsLocks }: ShareSession,
  { topicId, index }: RequestedPartition,
): LedShare | number {
  if (!followsLocks) {
    return group.shares.get(replicas.findById(topicId, index)!) ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  }
  const partition = replicas.leaderById(topicId, index);
  return typeof partition === "number" ? partition : group.use(partition);
}

export function hasAcknowledgements({ topics }: Pick<ShareAcknowledgeRequest, "topics">): boolean {
  return topics.some(({ partitions }) =>
    partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0)
  );
}

/**
 * Waits for the results that a response confirms: those that earlier responses have postponed, and then `own`. With
 * `mayPostpone`, the acknowledgements of the last {@link POSTPONED_MS} are left for a later response.
 */
export async function confirm(
  { postponed, group }: Pick<ShareSession, "postponed"> & { readonly group: { hurry(): void } },
  own: readonly Acknowledging[],
  { mayPostpone, nowMs, epoch }: {
    readonly mayPostpone: boolean;
    readonly nowMs: number;
    readonly epoch?: number | undefined;
  },
): Promise<AcknowledgeResult[]> {
  const due: { readonly result: Acknowledging; readonly epoch?: number | undefined }[] = [];
  const dueMs = mayPostpone ? nowMs - POSTPONED_MS : Infinity;
  while (postponed.length > 0 && postponed[0]!.sinceMs <= dueMs) due.push(postponed.shift()!);
  for (const result of own) {
    if (mayPostpone && result instanceof Promise) postponed.push({ result, sinceMs: nowMs, epoch });
    else due.push({ result });
  }
  if (!mayPostpone && due.length > 0) group.hurry();
  const results = new Map<string, AcknowledgeResult>();
  for (const one of due) {
    const result = await one.result;
    const key = partitionKey(result.topicId, result.index);
    const earlier = results.get(key);
    const isStored = result.error === NO_ERROR;
    if (isStored && earlier !== undefined && earlier.error !== NO_ERROR) continue;
    const storedEpoch = (isStored ? one.epoch : undefined) ?? earlier?.storedEpoch;
    results.set(key, storedEpoch === undefined ? result : { ...result, storedEpoch });
  }
  return [...results.values()];
}

function count({ shares: { counters } }: ShareRequestParts, batches: readonly AcknowledgementBatch[]): void {
  for (const batch of batches) {
    for (const { first, last, type } of rangesOf(batch, 0)) counters.acknowledged[type]! += last - first + 1;
  }
}

/** What the partitions in the responses to ShareFetch and ShareAcknowledge have in common. */
export interface ResponseEntry extends RequestError {
  readonly topicId: Uuid;
  readonly partitionIndex: number;
  /** {@link sessionResponse} sets it. */
  currentLeader: CurrentLeader;
}

/**
 * Builds the response to a ShareFetch or a ShareAcknowledge. If another broker leads a partition, the partition's entry
 * names that leader.
 */
export function sessionResponse<Entry extends ResponseEntry>(
  broker: ShareRequestParts,
  entries: readonly Entry[],
  { session, context }: InSession,
) {
  const leaders = new CurrentLeaders(broker, context);
  const topics = new Map<Uuid, { readonly topicId: Uuid; readonly partitions: Entry[] }>();
  for (const entry of entries) {
    const { topicId, partitionIndex: index, errorCode } = entry;
    entry.currentLeader = leaders.of({ topic: "", topicId, index }, errorCode) ?? NO_LEADER;
    const topic = topics.get(topicId);
    if (topic === undefined) topics.set(topicId, { topicId, partitions: [entry] });
    else topic.partitions.push(entry);
  }
  return {
    errorCode: ErrorCode.NONE,
    acquisitionLockTimeoutMs: session.group.config.lockMs,
    responses: [...topics.values()],
    nodeEndpoints: leaders.endpoints(),
  };
}
