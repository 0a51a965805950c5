/**
 * The state that consumer groups (KIP-848) and streams groups (KIP-1071) have in common: epochs, members and their
 * target assignments. Apart from the timers, it is built from committed records of `__consumer_offsets`.
 */

import type { Long } from "../../../../common/core/bytes/long.ts";
import type { Uuid } from "../../../../common/core/ids.ts";
import type { Deadline } from "../deadlines.ts";
import { type AssignedMember, MemberState, type Target } from "./member.ts";
import { TopicUse } from "../offsets/topic_use.ts";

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
