/**
 * The state that consumer groups (KIP-848) and streams groups (KIP-1071) have in common: epochs, members and their
 * target assignments. Apart from the timers, it is built from committed records of `__consumer_offsets`.
 */

import type { Long } from "../../../../common/core/bytes/long.ts";
import type { Deadline } from "../../../../common/core/collections/deadlines.ts";
import type { Uuid } from "../../../../common/core/ids.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import { isRefusal, type Refusal, refuse } from "../../refusal.ts";
import { TopicUse } from "../offsets/topic_use.ts";
import { type AssignedMember, AWAY_EPOCH, type Held, holdsOnly, MemberState, type Target } from "./member.ts";

/** The session timeout of a member, or its deadline for giving up revoked partitions. */
export interface MemberTimer {
  readonly kind: "memberSession" | "revocation";
  readonly group: AssignedGroup;
  readonly memberId: string;
}

/** The names are the ones that ListGroups shows. Only a streams group can be NotReady. */
export type AssignedGroupState = "Empty" | "NotReady" | "Assigning" | "Reconciling" | "Stable";

export abstract class AssignedGroup<Key = string, Member extends AssignedMember<Key> = AssignedMember<Key>> {
  abstract readonly type: "consumer" | "streams";
  readonly groupId: string;
  /** The group epoch. It increases when members, subscriptions or subscribed topics change. */
  epoch = 1;
  /** A hash of the subscribed topics' metadata at the current group epoch. */
  metadataHash: Long = 0;
  /** The group epoch for which the target assignments were computed. */
  abstract assignmentEpoch: number;
  /**
   * The wall-clock time at which the target assignments were computed. 0 means that the next assignment need not wait
   * for the assignment interval.
   */
  assignmentTimestampMs = 0;
  readonly targets = new Map<string, Target<Key>>();
  /** The session timeouts of members. */
  readonly sessions = new Map<string, Deadline<MemberTimer>>();
  /** Members that have timed out but cannot be removed yet, because the group has a log append in flight. */
  readonly overdue = new Map<string, MemberTimer["kind"]>();
  /** The revocation deadlines by member id. A member that does not release its partitions in time is removed. */
  readonly revocations = new Map<string, Deadline<MemberTimer>>();
  readonly #members = new Map<string, Member>();
  readonly #instances = new Map<string, string>();
  /** From the record with the current epoch. The departure of the last member writes such a record. */
  topicUse = new TopicUse(-1);

  constructor(groupId: string) {
    this.groupId = groupId;
  }

  /** Returns a member that has not sent a heartbeat yet. */
  abstract blankMember(memberId: string): Member;

  /** The key of the partitions whose owners may commit offsets for a topic; undefined if nobody reads the topic. */
  abstract keyOf(topic: { readonly name: string; readonly topicId: Uuid }): Key | undefined;

  get members(): ReadonlyMap<string, Member> {
    return this.#members;
  }

  /** Returns the static member with this `group.instance.id`, if any. */
  ofInstance(instanceId: string): Member | undefined {
    return this.#members.get(this.#instances.get(instanceId) ?? "");
  }

  setMember(member: Member): void {
    const { memberId, instanceId } = member;
    this.#members.set(memberId, member);
    if (instanceId !== null) this.#instances.set(instanceId, memberId);
  }

  removeMember(memberId: string): void {
    const instanceId = this.#members.get(memberId)?.instanceId ?? null;
    this.#members.delete(memberId);
    if (instanceId !== null && this.#instances.get(instanceId) === memberId) {
      this.#instances.delete(instanceId);
    }
  }

  get state(): AssignedGroupState {
    if (this.#members.size === 0) return "Empty";
    if (this.epoch > this.assignmentEpoch) return "Assigning";
    for (const { state, epoch } of this.#members.values()) {
      if (state !== MemberState.STABLE || epoch !== this.assignmentEpoch) return "Reconciling";
    }
    return "Stable";
  }
}

// Identifies the member of a consumer or streams group that sent a heartbeat, and checks whether the heartbeat is
// allowed. The errors have Kafka's messages.

/** The fields of a heartbeat that identify its sender. */
interface Sender {
  readonly memberId: string;
  readonly instanceId: string | null;
}

/** A member in its state before the heartbeat. */
export interface FoundMember<Member> {
  readonly member: Member;
  /**
   * True if the group has no member with this member id yet. It is also true for a static member that returns with a
   * new member id.
   */
  readonly isNew: boolean;
  /** The static member that this member replaces. */
  readonly replaces: Member | null;
}

/**
 * Finds the previous state of a joining member. The member may be new, may be rejoining, or may be replacing a static
 * member.
 */
export function findJoining<Key, Member extends AssignedMember<Key>>(
  group: AssignedGroup<Key, Member>,
  { memberId, instanceId }: Sender,
  { maxSize, isClassic = false }: { readonly maxSize: number; readonly isClassic?: boolean },
): FoundMember<Member> | Refusal {
  const known = group.members.get(memberId);
  const sameInstance = instanceId === null ? undefined : group.ofInstance(instanceId);
  if (group.members.size >= maxSize && known === undefined && sameInstance === undefined) {
    return refuse(
      ErrorCode.GROUP_MAX_SIZE_REACHED,
      `The ${group.type} group has reached its maximum capacity of ${maxSize} members.`,
    );
  }
  const member = instanceId === null ? known : sameInstance;
  if (member === undefined) return { member: group.blankMember(memberId), isNew: true, replaces: null };
  if (instanceId === null) return { member, isNew: false, replaces: null };
  // Rejects the join if another member still holds this instance id. Skips this check if either member uses the classic
  // protocol, because a classic static member restarts without leaving the group first.
  if (member.epoch !== AWAY_EPOCH && member.classic === null && !isClassic) {
    return refuse(
      ErrorCode.UNRELEASED_INSTANCE_ID,
      `Static member ${memberId} with instance id ${instanceId} cannot join the group because the instance id is ` +
        `owned by ${member.memberId} member.`,
    );
  }
  const again = { ...member, memberId, epoch: 0, previousEpoch: 0 };
  const isSame = member.memberId === memberId;
  return { member: again, isNew: !isSame, replaces: isSame ? null : member };
}

/** Finds the member that sent a heartbeat, whatever its epoch. */
export function findSender<Key, Member extends AssignedMember<Key>>(
  group: AssignedGroup<Key, Member>,
  { memberId, instanceId }: Sender,
): Member | Refusal {
  const member = instanceId === null ? group.members.get(memberId) : group.ofInstance(instanceId);
  if (member === undefined) {
    return refuse(
      ErrorCode.UNKNOWN_MEMBER_ID,
      instanceId === null
        ? `Member ${memberId} is not a member of group ${group.groupId}.`
        : `Instance id ${instanceId} is unknown.`,
    );
  }
  if (member.memberId === memberId) return member;
  return refuse(
    ErrorCode.FENCED_INSTANCE_ID,
    `Static member ${memberId} with instance id ${instanceId} was fenced by member ${member.memberId}.`,
  );
}

/** Finds the member that sent a heartbeat with an epoch above 0, and checks that epoch. */
export function findStaying<Key, Member extends AssignedMember<Key>>(
  group: AssignedGroup<Key, Member>,
  sender: Sender & { readonly memberEpoch: number },
  held: Held<Key> | null,
): FoundMember<Member> | Refusal {
  const member = findSender(group, sender);
  if (isRefusal(member)) return member;
  const { memberEpoch } = sender;
  // A member that missed the last heartbeat response still sends its previous epoch. That epoch is accepted if the
  // member owns no partitions outside its current assignment.
  const isAccepted = memberEpoch === member.epoch ||
    (memberEpoch === member.previousEpoch && memberEpoch < member.epoch && holdsOnly(held, member.assigned));
  if (isAccepted) return { member, isNew: false, replaces: null };
  const compared = memberEpoch > member.epoch ? "greater" : "smaller";
  return refuse(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `The ${group.type} group member has a ${compared} member epoch (${memberEpoch}) than the one known by the group ` +
      `coordinator (${member.epoch}). The member must abandon all its partitions and rejoin.`,
  );
}

// Checks whether a member of a consumer or streams group may commit offsets or fetch committed offsets.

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
