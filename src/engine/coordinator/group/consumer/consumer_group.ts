/**
 * A group of the consumer protocol (KIP-848): the coordinator assigns the partitions, and each member learns its
 * assignment through its heartbeats. Apart from timers and caches, this state is built from committed records of
 * `__consumer_offsets`.
 */

import type { Uuid } from "../../../../common/core/ids.ts";
import type { TopicsImage } from "../../../../common/metadata/image.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { ConsumerGroupHeartbeatRequest } from "../../../../common/protocol/messages/68_consumer_group_heartbeat.ts";
import type { ConsumerGroupRecord } from "../../../../common/protocol/records/group_record_types.ts";
import { AssignedGroup, checkCommit, checkOffsetFetch } from "../assigned/assigned_group.ts";
import { type AssignedMember, newMember } from "../assigned/member.ts";
import { sharedNames, SubscribedTopics } from "../assigned/subscriptions.ts";
import type { MemberProtocol } from "../classic/classic_group.ts";
import type { Commit, Group, RetentionStart } from "../group.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { GroupRecord, OffsetFetchGroup } from "../types.ts";

export interface ConsumerMember extends AssignedMember<Uuid> {
  readonly topicNames: readonly string[];
  /** A pattern by which the member subscribes to further topics; empty for none. */
  readonly pattern: string;

  /** The server-side assignor that the member prefers; null for no preference. */
  readonly assignor: string | null;
  readonly classic: ClassicMetadata | null;
}

/** The session timeout and protocols from a classic member's last JoinGroup request. */
interface ClassicMetadata {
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

export class ConsumerGroup extends AssignedGroup<Uuid, ConsumerMember> implements Group {
  readonly type = "consumer";
  readonly protocolType = "consumer";
  assignmentEpoch = 0;
  readonly patterns = new Map<string, MatchedPattern>();
  /** Whether the log has a partition metadata record from Kafka 4.0. That record type is no longer used. */
  hasPartitionMetadata = false;
  /** The topic metadata against which {@link metadataHash} was last checked. */
  seenTopics: TopicsImage | null = null;
  readonly subscribed = new SubscribedTopics();
  readonly #owners = new Map<Uuid, Map<number, string>>();

  blankMember(memberId: string): ConsumerMember {
    return { ...newMember(memberId), topicNames: [], pattern: "", assignor: null };
  }

  keyOf({ topicId }: { readonly topicId: Uuid }): Uuid {
    return topicId;
  }

  /** The member that owns a partition or is still revoking it. */
  ownerOf(topicId: Uuid, partition: number): string | undefined {
    return this.#owners.get(topicId)?.get(partition);
  }

  override setMember(member: ConsumerMember): void {
    const { memberId } = member;
    const before = this.members.get(memberId);
    if (before !== undefined) this.#disown(before);
    const topicNames = member.topicNames === before?.topicNames
      ? member.topicNames
      : sharedNames(member.topicNames, this.members);
    super.setMember(topicNames === member.topicNames ? member : { ...member, topicNames });
    for (const owned of [member.revoking, member.assigned]) {
      for (const [topicId, partitions] of owned) {
        const owners = this.#owners.get(topicId) ?? new Map<number, string>();
        this.#owners.set(topicId, owners);
        for (const partition of partitions.keys()) owners.set(partition, memberId);
      }
    }
  }

  override removeMember(memberId: string): void {
    const member = this.members.get(memberId);
    if (member !== undefined) this.#disown(member);
    super.removeMember(memberId);
  }

  /** Members that speak the classic protocol. */
  get classicMembers(): ConsumerMember[] {
    return [...this.members.values()].filter(({ classic }) => classic !== null);
  }

  /** Returns a predicate that says whether any member currently subscribes to a topic. */
  subscription(): (topic: string) => boolean {
    const subscribed = this.subscribed.of(this.members, this.patterns.values());
    return (topic) => subscribed.has(topic);
  }

  checkCommit(commit: Commit): number {
    return checkCommit(this, commit);
  }

  checkOffsetFetch(request: OffsetFetchGroup): number {
    return checkOffsetFetch(this, request);
  }

  checkOffsetDelete(): number {
    return ErrorCode.NONE;
  }

  retentionStart(): RetentionStart {
    return (topic) => this.topicUse.lastUseMs(topic);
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

// The records that delete a consumer group, a member or a pattern.

export function patternTombstone(groupId: string, pattern: string): ConsumerGroupRecord {
  return { type: "pattern", key: { groupId, regularExpression: pattern }, value: null };
}

export function memberTombstones(groupId: string, memberId: string): ConsumerGroupRecord[] {
  const key = { groupId, memberId };
  return [
    { type: "current", key, value: null },
    { type: "target", key, value: null },
    { type: "member", key, value: null },
  ];
}

function groupTombstones({ groupId, members, patterns, hasPartitionMetadata }: ConsumerGroup) {
  const records: ConsumerGroupRecord[] = [...members.keys()].flatMap((id) => memberTombstones(groupId, id));
  for (const pattern of patterns.keys()) records.push(patternTombstone(groupId, pattern));
  if (hasPartitionMetadata) records.push({ type: "partitionMetadata", key: { groupId }, value: null });
  records.push({ type: "targets", key: { groupId }, value: null });
  records.push({ type: "consumerGroup", key: { groupId }, value: null });
  return records;
}

// Decides which subscription patterns of a consumer group need a new match against all topic names (KIP-848).

/**
 * The minimum time between two matches of a pattern, if topics or permissions have changed. Matching is expensive,
 * because it scans every topic.
 */
const MIN_REFRESH_MS = 10_000;

/**
 * Returns the regular expressions that the broker must evaluate before it passes this heartbeat to the shard: the
 * sender's new one, and those with an old result. `topicsVersion` changes with the set of topics and with permissions.
 */
export function patternsToMatch(
  shard: GroupShardState,
  { groupId, memberId, subscribedTopicRegex }: ConsumerGroupHeartbeatRequest,
  { topicsVersion, nowMs }: { readonly topicsVersion: number; readonly nowMs: number },
): string[] {
  const group = shard.groupOf(groupId, "consumer");
  const patterns = new Set<string>();
  const own = subscribedTopicRegex ?? group?.members.get(memberId)?.pattern ?? "";
  if (own !== "" && group?.patterns.has(own) !== true) patterns.add(own);
  for (const [pattern, matched] of group?.patterns ?? []) {
    const isCurrent = matched.topicsVersion === topicsVersion;
    const refreshMs = isCurrent ? shard.config.consumer.patternRefreshMs : MIN_REFRESH_MS;
    // Uses the absolute difference, because the wall clock may have been set back.
    if (Math.abs(nowMs - matched.timestampMs) >= refreshMs) patterns.add(pattern);
  }
  return [...patterns];
}
