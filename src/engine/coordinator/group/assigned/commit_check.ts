/** Checks whether a member of a consumer or streams group may commit offsets or fetch committed offsets. */

import type { Uuid } from "../../../../common/core/ids.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { AssignedGroup } from "./assigned_group.ts";

/**
 * The lowest OffsetCommit version allowed for members of these protocols. Older versions lack the error codes that they
 * need.
 */
const COMMIT_FROM = 9;

interface Committing {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly generationIdOrMemberEpoch: number;
  readonly topics: readonly {
    readonly name: string;
    readonly topicId: Uuid;
    readonly partitions: readonly { readonly partitionIndex: number }[];
  }[];
}

/**
 * Validates an offset commit, and returns an error code or NONE.
 *
 * An outdated member epoch is accepted if the member already owned the request's partitions in that epoch. A commit
 * without a member is accepted if the group is empty or the commit is transactional.
 */
export function checkCommit(group: AssignedGroup, { type, request, context }: {
  readonly type: "offsetCommit" | "txnOffsetCommit";
  readonly request: Committing;
  readonly context: { readonly apiVersion: number };
}): number {
  const isTransactional = type === "txnOffsetCommit";
  const { memberId, groupInstanceId, generationIdOrMemberEpoch: epoch, topics } = request;
  if (epoch < 0 && group.members.size === 0) return ErrorCode.NONE;
  if (isTransactional && epoch === -1 && memberId === "" && groupInstanceId === null) {
    return ErrorCode.NONE;
  }
  const member = group.members.get(memberId);
  if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
  const isClassic = member.classic !== null;
  if (!isClassic && !isTransactional && context.apiVersion < COMMIT_FROM) {
    return ErrorCode.UNSUPPORTED_VERSION;
  }
  if (epoch === member.epoch) return ErrorCode.NONE;
  const isLate = (topic: Committing["topics"][number]) => {
    const key = group.keyOf(topic);
    return key === undefined || topic.partitions.some(({ partitionIndex }) => {
      const since = member.assigned.get(key)?.get(partitionIndex) ??
        member.revoking.get(key)?.get(partitionIndex);
      return since === undefined || epoch < since;
    });
  };
  if (epoch < member.epoch && !topics.some(isLate)) return ErrorCode.NONE;
  return isClassic ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.STALE_MEMBER_EPOCH;
}

/**
 * Validates the member id and epoch of an OffsetFetch request, and returns an error code or NONE. Admin clients send no
 * member id and always pass.
 */
export function checkOffsetFetch(
  group: AssignedGroup,
  { memberId, memberEpoch }: { readonly memberId: string | null; readonly memberEpoch: number },
): number {
  if (memberId === null && memberEpoch < 0) return ErrorCode.NONE;
  const member = group.members.get(memberId ?? "");
  if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
  if (memberEpoch === member.epoch) return ErrorCode.NONE;
  return member.classic === null ? ErrorCode.STALE_MEMBER_EPOCH : ErrorCode.ILLEGAL_GENERATION;
}
