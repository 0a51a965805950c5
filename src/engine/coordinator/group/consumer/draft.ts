/**
 * Computes the log records for a membership change of a consumer group. It works on a copy of the group's committed
 * state. A change can remove unused subscription patterns, increase the group epoch and reassign partitions.
 */

import type { Uuid } from "../../../../common/core/ids.ts";
import { isSameList } from "../../../../common/core/collections/lists.ts";
import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import type { TopicsImage } from "../../../../common/metadata/image.ts";
import { joinedNames, metadataHashOf, topicIdsOf } from "../assigned/subscriptions.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { Assignment, GroupRecord } from "../types.ts";
import { type Assignor, assignors } from "./assignment/assignors.ts";
import type { ConsumerGroup, ConsumerMember, MatchedPattern } from "./consumer_group.ts";
import { groupRecord, patternRecord, targetRecord, targetsRecord } from "./records/records.ts";
import { patternTombstone } from "./records/tombstones.ts";
import { NO_PARTITIONS } from "../assigned/member.ts";
import { isAssignmentDue, sameAssignment } from "../assigned/targets.ts";

export class Draft {
  readonly group: ConsumerGroup;
  readonly records: GroupRecord[];
  readonly members: Map<string, ConsumerMember>;
  readonly patterns: Map<string, MatchedPattern>;
  epoch: number;
  /** The group epoch of the current target assignment. */
  assignmentEpoch: number;
  readonly #shard: GroupShardState;
  readonly #topics: TopicsImage;
  /** The new target assignments by member id. They override the group's committed ones. */
  readonly #targets = new Map<string, Assignment>();

  constructor(
    shard: GroupShardState,
    group: ConsumerGroup,
    topics: TopicsImage,
    records: GroupRecord[] = [],
  ) {
    this.#shard = shard;
    this.group = group;
    this.#topics = topics;
    this.records = records;
    this.members = new Map(group.members);
    this.patterns = new Map(group.patterns);
    this.epoch = group.epoch;
    this.assignmentEpoch = group.assignmentEpoch;
  }

  targetOf(memberId: string): Assignment {
    return this.#targets.get(memberId) ?? this.group.targets.get(memberId) ?? NO_PARTITIONS;
  }

  /** Replaces the old entry of a static member that has rejoined with the new id `memberId`. */
  replace(before: ConsumerMember, memberId: string): void {
    const target = this.targetOf(before.memberId);
    this.members.delete(before.memberId);
    this.#targets.set(memberId, target);
  }

  /**
   * Updates the list of matching topics for each member's pattern, and removes unused patterns. Returns whether any
   * list has changed.
   */
  match(matches: ReadonlyMap<string, readonly string[]>): boolean {
    const { groupId } = this.group;
    const used = new Set([...this.members.values()].map(({ pattern }) => pattern));
    let isNew = false;
    for (const [pattern, topics] of matches) {
      if (pattern === "" || !used.has(pattern)) continue;
      const before = this.patterns.get(pattern)?.topics;
      if (before !== undefined && isSameList(before, topics)) continue;
      const matched = { topics, timestampMs: this.#shard.now.wallMs, topicsVersion: null };
      this.patterns.set(pattern, matched);
      isNew = true;
      this.records.push(patternRecord(groupId, pattern, matched));
    }
    for (const pattern of this.patterns.keys()) {
      if (used.has(pattern)) continue;
      this.patterns.delete(pattern);
      this.records.push(patternTombstone(groupId, pattern));
    }
    return isNew;
  }

  /**
   * Increases the group epoch if the caller reports a change (`isChanged`), or if the metadata of the subscribed topics
   * has changed.
   */
  advance(isChanged: boolean): void {
    const { group } = this;
    const hash = metadataHashOf(this.#topics, group.subscribed.of(this.members, this.patterns.values()));
    if (!isChanged && hash === group.metadataHash) return;
    this.epoch++;
    this.records.push(groupRecord(group.groupId, this.epoch, hash));
    if (!group.hasPartitionMetadata) return;
    this.records.push({ type: "partitionMetadata", key: { groupId: group.groupId }, value: null });
  }

  /** Computes a new target assignment if the group epoch has advanced and the assignment interval has passed. */
  *assign(): PlainSteps<void> {
    const { group, epoch, members } = this;
    const { groupId } = group;
    if (this.assignmentEpoch >= epoch) return;
    const { wallMs } = this.#shard.now;
    if (!isAssignmentDue(group, wallMs, this.#shard.config.consumer)) return;
    const subscribers = Array.from(members.values(), (member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      topicIds: this.topicIdsOf(member),
      before: this.targetOf(member.memberId),
    }));
    const targets = yield* this.#assignor()(
      subscribers,
      (id) => this.#topics.byId.get(id)?.partitions.length ?? 0,
    );
    for (const [memberId, target] of targets) {
      const before = this.group.targets.get(memberId);
      this.#targets.set(memberId, target);
      if (before !== undefined && sameAssignment(before, target)) continue;
      this.records.push(targetRecord(groupId, memberId, target));
    }
    this.assignmentEpoch = epoch;
    this.records.push(targetsRecord(groupId, epoch, wallMs));
  }

  /**
   * Returns the existing topics that a member subscribes to. Members with equal subscriptions share one set. The
   * patterns must be matched before this call.
   */
  topicIdsOf({ topicNames, pattern }: ConsumerMember): ReadonlySet<Uuid> {
    return topicIdsOf(this.#topics, joinedNames(topicNames, this.patterns.get(pattern)?.topics ?? []));
  }

  /**
   * The assignor that most members prefer. Falls back to the first configured assignor when no member has a preference,
   * and to `uniform` when the name is unknown.
   */
  #assignor(): Assignor {
    const { assignors: names } = this.#shard.config.consumer;
    return assignors.get(preferredAssignor(this.members.values()) ?? names[0]!) ?? assignors.get("uniform")!;
  }
}

/** The assignor that most members prefer; null when none prefers any. */
export function preferredAssignor(members: Iterable<ConsumerMember>): string | null {
  const votes = new Map<string, number>();
  for (const { assignor } of members) {
    if (assignor !== null) votes.set(assignor, (votes.get(assignor) ?? 0) + 1);
  }
  let preferred: string | null = null;
  for (const [name, count] of votes) {
    if (preferred === null || count > votes.get(preferred)!) preferred = name;
  }
  return preferred;
}
