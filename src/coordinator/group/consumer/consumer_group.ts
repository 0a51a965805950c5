/**
 * A group of the consumer protocol (KIP-848): the coordinator assigns the partitions, and each member learns its
 * assignment through its heartbeats. All of this state is built from committed records of `__consumer_offsets`.
 */

import type { Uuid } from "../../../core/ids.ts";
import { isSameList } from "../../../core/collections/lists.ts";
import type { Long } from "../../../core/bytes/long.ts";
import type { TopicsImage } from "../../../metadata/image.ts";
import { ErrorCode } from "../../../protocol/error_codes.ts";
import type { GroupTimer, MemberProtocol } from "../classic/classic_group.ts";
import type { Deadline } from "../deadlines.ts";
import { type Commit, type Group, type RetentionStart, sinceCommit } from "../group.ts";
import type { Assignment, ConsumerGroupState, GroupRecord, OffsetFetchGroup } from "../types.ts";
import { checkCommit, checkOffsetFetch } from "./commit_check.ts";
import { groupTombstones } from "./records/tombstones.ts";

/**
 * A member's partitions, by topic id. Each partition maps to the member epoch in which it was assigned. An offset
 * commit with an older epoch is rejected for that partition.
 */
export type Owned = ReadonlyMap<Uuid, ReadonlyMap<number, number>>;

export const NO_PARTITIONS: ReadonlyMap<Uuid, never> = new Map<Uuid, never>();

/** The states of a member on the way to its target assignment. The numeric values are Kafka's. */
export const MemberState = {
  STABLE: 0,
  /** The member still owns partitions that other members wait for. */
  UNREVOKED: 1,
  /** The member waits for partitions that other members still own. */
  UNRELEASED: 2,
} as const;

/** The member epoch of a static member that has left temporarily (KIP-345). */
export const AWAY_EPOCH = -2;

export interface ConsumerMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly topicNames: readonly string[];
  /** A pattern by which the member subscribes to further topics; empty for none. */
  readonly pattern: string;
  readonly rebalanceTimeoutMs: number;
  /** The server-side assignor that the member prefers; null for no preference. */
  readonly assignor: string | null;
  readonly epoch: number;
  readonly previousEpoch: number;
  /** One of {@link MemberState}. */
  readonly state: number;
  readonly assigned: Owned;
  /** The partitions that the member must revoke before it gets new ones. */
  readonly revoking: Owned;
  /**
   * Set if the member uses the classic protocol. A consumer group has such members while it migrates between the
   * protocols.
   */
  readonly classic: ClassicMetadata | null;
}

/** The session timeout and protocols from a classic member's last JoinGroup request. */
export interface ClassicMetadata {
  readonly sessionTimeoutMs: number;
  /** The protocols that the member supports. The coordinator always selects the first one. */
  readonly protocols: readonly MemberProtocol[];
}

export interface MatchedPattern {
  readonly topics: readonly string[];
  /** The wall-clock time at which the pattern was last matched against the topic names. */
  timestampMs: number;
  /**
   * The value of {@link ConsumerHeartbeat.topicsVersion} when the pattern was last matched against the topic names.
   * Null if the match was made by a previous coordinator.
   */
  topicsVersion: number | null;
}

/** The state of a member without an assignment. */
export const NOTHING_YET = {
  epoch: 0,
  previousEpoch: -1,
  state: MemberState.STABLE,
  assigned: NO_PARTITIONS,
  revoking: NO_PARTITIONS,
} as const;

/** A member without a subscription or an assignment. */
export function blankMember(memberId: string): ConsumerMember {
  return {
    ...{ memberId, instanceId: null, rackId: null, clientId: "", clientHost: "" },
    ...{ topicNames: [], pattern: "", rebalanceTimeoutMs: -1, assignor: null, classic: null },
    ...NOTHING_YET,
  };
}

/** The topics that members subscribe to, by name or by pattern. */
export function subscribedTopics(
  { members, patterns }: Pick<ConsumerGroup, "members" | "patterns">,
): ReadonlySet<string> {
  // Members with the same subscription share one list object, so the set removes the duplicates.
  const lists = new Set(Array.from(members.values(), ({ topicNames }) => topicNames));
  for (const { topics } of patterns.values()) lists.add(topics);
  return new Set([...lists].flat());
}

export class ConsumerGroup implements Group {
  readonly type = "consumer";
  readonly protocolType = "consumer";
  readonly groupId: string;
  /** The group epoch. It increases when members, subscriptions or subscribed topics change. */
  epoch = 1;
  /** A hash of the subscribed topics' metadata at the current group epoch. */
  metadataHash: Long = 0;
  /** The group epoch for which the target assignments were computed. */
  assignmentEpoch = 0;
  /**
   * The wall-clock time at which the target assignments were computed. 0 means that the next assignment need not wait
   * for the assignment interval.
   */
  assignmentTimestampMs = 0;
  readonly targets = new Map<string, Assignment>();
  readonly patterns = new Map<string, MatchedPattern>();
  /** Whether the log has a partition metadata record from Kafka 4.0. That record type is no longer used. */
  hasPartitionMetadata = false;
  /** The topic metadata against which {@link metadataHash} was last checked. */
  seenTopics: TopicsImage | null = null;
  /** The session timeouts of members. */
  readonly sessions = new Map<string, Deadline<GroupTimer>>();
  /** Members that have timed out but cannot be removed yet, because the group has a log append in flight. */
  readonly overdue = new Set<string>();
  /**
   * The revocation deadlines by member id. A member that does not release its revoked partitions in time is removed.
   */
  readonly revocations = new Map<string, Deadline<GroupTimer>>();
  readonly #members = new Map<string, ConsumerMember>();
  readonly #instances = new Map<string, string>();
  readonly #owners = new Map<Uuid, Map<number, string>>();

  constructor(groupId: string) {
    this.groupId = groupId;
  }

  get members(): ReadonlyMap<string, ConsumerMember> {
    return this.#members;
  }

  /** Returns the static member with this `group.instance.id`, if any. */
  ofInstance(instanceId: string): ConsumerMember | undefined {
    return this.#members.get(this.#instances.get(instanceId) ?? "");
  }

  /** The member that owns a partition or is still revoking it. */
  ownerOf(topicId: Uuid, partition: number): string | undefined {
    return this.#owners.get(topicId)?.get(partition);
  }

  setMember(member: ConsumerMember): void {
    const { memberId, instanceId } = member;
    const before = this.#members.get(memberId);
    if (before !== undefined) this.#disown(before);
    const topicNames = this.sharedNames(member.topicNames);
    this.#members.set(memberId, topicNames === member.topicNames ? member : { ...member, topicNames });
    if (instanceId !== null) this.#instances.set(instanceId, memberId);
    for (const owned of [member.revoking, member.assigned]) {
      for (const [topicId, partitions] of owned) {
        const owners = this.#owners.get(topicId) ?? new Map<number, string>();
        this.#owners.set(topicId, owners);
        for (const partition of partitions.keys()) owners.set(partition, memberId);
      }
    }
  }

  /**
   * Returns one shared list for all members with the same subscription, so that the subscription is processed only
   * once.
   */
  sharedNames(topicNames: readonly string[]): readonly string[] {
    for (const other of this.#members.values()) {
      if (isSameList(other.topicNames, topicNames)) return other.topicNames;
    }
    return topicNames;
  }

  removeMember(memberId: string): void {
    const member = this.#members.get(memberId);
    if (member === undefined) return;
    this.#disown(member);
    this.#members.delete(memberId);
    const { instanceId } = member;
    if (instanceId !== null && this.#instances.get(instanceId) === memberId) {
      this.#instances.delete(instanceId);
    }
  }

  get state(): ConsumerGroupState {
    if (this.#members.size === 0) return "Empty";
    if (this.epoch > this.assignmentEpoch) return "Assigning";
    for (const { state, epoch } of this.#members.values()) {
      if (state !== MemberState.STABLE || epoch !== this.assignmentEpoch) return "Reconciling";
    }
    return "Stable";
  }

  /** Members that speak the classic protocol. */
  get classicMembers(): ConsumerMember[] {
    return [...this.#members.values()].filter(({ classic }) => classic !== null);
  }

  /** Returns a predicate that says whether any member currently subscribes to a topic. */
  subscription(): (topic: string) => boolean {
    const subscribed = subscribedTopics(this);
    return (topic) => subscribed.has(topic);
  }

  checkCommit({ type, request, context }: Commit): number {
    return checkCommit(this, request, type === "txnOffsetCommit" ? null : context.apiVersion);
  }

  checkOffsetFetch(request: OffsetFetchGroup): number {
    return checkOffsetFetch(this, request);
  }

  checkOffsetDelete(): number {
    return ErrorCode.NONE;
  }

  retentionStart(): RetentionStart {
    return sinceCommit;
  }

  tombstones(): GroupRecord[] {
    return groupTombstones(this);
  }

  /**
   * Removes a member's partitions from the owner index. Skips partitions that another member has taken over in the
   * meantime.
   */
  #disown({ memberId, assigned, revoking }: ConsumerMember): void {
    for (const owned of [assigned, revoking]) {
      for (const [topicId, partitions] of owned) {
        const owners = this.#owners.get(topicId);
        if (owners === undefined) continue;
        for (const partition of partitions.keys()) {
          if (owners.get(partition) === memberId) owners.delete(partition);
        }
        if (owners.size === 0) this.#owners.delete(topicId);
      }
    }
  }
}
