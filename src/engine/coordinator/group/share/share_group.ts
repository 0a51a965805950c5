/**
 * A share group (KIP-932): its members, their assignments, and the partitions for which the share coordinator has a
 * state. Several members may share a partition, so no member waits for another member to revoke a partition. Apart from
 * timers and caches, this state is built from committed records of `__consumer_offsets`.
 */

import type { Long } from "../../../../common/core/bytes/long.ts";
import type { Deadline } from "../../../../common/core/collections/deadlines.ts";
import type { Uuid } from "../../../../common/core/ids.ts";
import type { TopicsImage } from "../../../../common/metadata/image.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import {
  type ShareGroupRecord,
  shareRecordTypes,
} from "../../../../common/protocol/records/group_record_types.ts";
import { NO_PARTITIONS } from "../assigned/member.ts";
import { equalNames, sharedNames, SubscribedTopics } from "../assigned/subscriptions.ts";
import type { GroupTimer } from "../classic/classic_group.ts";
import type { Group } from "../group.ts";
import type { Assignment, GroupRecord } from "../types.ts";

export interface ShareMember {
  readonly memberId: string;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly topicNames: readonly string[];
  readonly epoch: number;
  readonly previousEpoch: number;
  readonly assigned: Assignment;
}

/** A member without a subscription or an assignment. */
export function blankMember(memberId: string): ShareMember {
  return {
    memberId,
    rackId: null,
    clientId: "",
    clientHost: "",
    topicNames: [],
    epoch: 0,
    previousEpoch: -1,
    assigned: NO_PARTITIONS,
  };
}

/**
 * The partitions for which a group has state in the share coordinator, by lifecycle phase. Only initialized partitions
 * are assigned to members.
 */
export interface StatePartitions {
  readonly initializing: Assignment;
  readonly initialized: Assignment;
  readonly deleting: ReadonlySet<Uuid>;
}

export class ShareGroup implements Group {
  readonly type = "share";
  readonly protocolType = "share";
  readonly groupId: string;
  /** The group epoch. It increases when members, subscriptions or subscribed topics change. */
  epoch = 1;
  /** A hash of the subscribed topics' metadata at the current group epoch. */
  metadataHash: Long = 0;
  /** The group epoch for which the target assignments were computed. */
  assignmentEpoch = 1;
  /**
   * The wall-clock time at which the target assignments were last computed. They are not computed again until the
   * assignment interval has passed. The value 0 allows an immediate computation.
   */
  assignmentTimestampMs = 0;
  readonly members = new Map<string, ShareMember>();
  readonly subscribed = new SubscribedTopics();
  readonly targets = new Map<string, Assignment>();
  /** The partitions that have state in the share coordinator; null if the group has never had a topic. */
  partitions: StatePartitions | null = null;
  /**
   * The names of the topics that members have subscribed to, until the group's offsets of a topic are deleted. They
   * outlast both the members and the topics, so that retention keeps the jobs of a topic that is created later.
   */
  topicNames: ReadonlySet<string> = new Set();
  /**
   * The topic metadata at the last heartbeat that found no partitions to assign or initialize. Later heartbeats skip
   * that search while the metadata stays the same. Any change of the group resets this field to null, except
   * that a member takes over its target assignment.
   */
  settledTopics: TopicsImage | null = null;
  /** The topics with a share coordinator request in progress, each with its deadline on the monotonic clock. */
  readonly busyUntilMs = new Map<Uuid, number>();
  /** The session timeouts of members. */
  readonly sessions = new Map<string, Deadline<GroupTimer>>();

  constructor(groupId: string) {
    this.groupId = groupId;
  }

  get state(): "Empty" | "Stable" {
    return this.members.size === 0 ? "Empty" : "Stable";
  }

  /**
   * The topics that have, or may have, a state in the share coordinator. Deleted topics are left out, because their
   * state is gone.
   */
  stateTopics(topics: TopicsImage | null): Uuid[] {
    if (this.partitions === null) return [];
    const { initializing, initialized, deleting } = this.partitions;
    const all = new Set([...initializing.keys(), ...initialized.keys(), ...deleting]);
    return [...all].filter((topicId) => topics?.byId.has(topicId) !== false);
  }

  /** Rejects every offset commit, because share groups have no committed offsets. */
  checkCommit(): number {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  checkOffsetFetch(): number {
    return ErrorCode.NONE;
  }

  checkOffsetDelete(): number {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  subscription(): (topic: string) => boolean {
    const names = this.subscribed.of(this.members);
    return (topic) => names.has(topic);
  }

  /** Returns null, because share groups never expire. An empty group stays until it is deleted. */
  retentionStart(): null {
    return null;
  }

  tombstones(): ShareGroupRecord[] {
    const { groupId } = this;
    return [
      ...[...this.members.keys()].flatMap((memberId) => memberTombstones(groupId, memberId)),
      { type: "shareTargets", key: { groupId }, value: null },
      { type: "sharePartitions", key: { groupId }, value: null },
      { type: "shareGroup", key: { groupId }, value: null },
    ];
  }

  /** Applies a committed record. After log compaction, the records of a member may arrive in any order. */
  apply({ type, key, value }: ShareGroupRecord): void {
    if (type !== "shareCurrent") this.settledTopics = null;
    switch (type) {
      case "shareGroup":
        this.epoch = value?.epoch ?? 1;
        this.metadataHash = value?.metadataHash ?? 0;
        return;
      case "shareTargets":
        this.assignmentEpoch = value?.assignmentEpoch ?? 1;
        this.assignmentTimestampMs = value?.assignmentTimestamp ?? 0;
        return;
      case "shareTarget":
        if (value === null) return void this.targets.delete(key.memberId);
        return void this.targets.set(key.memberId, assignmentOf(value.topicPartitions));
      case "shareMember": {
        if (value === null) return void this.members.delete(key.memberId);
        const { subscribedTopicNames, rackId, clientId, clientHost } = value;
        return this.#update(key.memberId, {
          rackId,
          clientId,
          clientHost,
          topicNames: equalNames(subscribedTopicNames, this.members) ??
            sharedNames(subscribedTopicNames.toSorted(), this.members),
        });
      }
      case "shareCurrent":
        if (value === null && !this.members.has(key.memberId)) return;
        return this.#update(key.memberId, {
          epoch: value?.memberEpoch ?? 0,
          previousEpoch: value?.previousMemberEpoch ?? -1,
          assigned: assignmentOf(value?.assignedPartitions),
        });
      case "sharePartitions":
        this.topicNames = new Set(
          value && [
            ...value.otherTopicNames,
            ...[...value.initializingTopics, ...value.initializedTopics].map(({ topicName }) => topicName),
          ],
        );
        this.partitions = value && {
          initializing: assignmentOf(value.initializingTopics),
          initialized: assignmentOf(value.initializedTopics),
          deleting: new Set(value.deletingTopics.map(({ topicId }) => topicId)),
        };
    }
  }

  #update(memberId: string, fields: Partial<ShareMember>): void {
    this.members.set(memberId, { ...this.members.get(memberId) ?? blankMember(memberId), ...fields });
  }
}

// The `__consumer_offsets` record types that store a share group (KIP-932), all in version 0.

export function isShareRecord(record: GroupRecord): record is ShareGroupRecord {
  return record.type in shareRecordTypes;
}

/** An assignment in the format of records and responses. */
export function listOf(assignment: Assignment): { topicId: Uuid; partitions: number[] }[] {
  return Array.from(assignment, ([topicId, partitions]) => ({ topicId, partitions: [...partitions] }));
}

function assignmentOf(
  topics: readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[] = [],
): Assignment {
  return new Map(topics.map(({ topicId, partitions }) => [topicId, partitions.toSorted((a, b) => a - b)]));
}

export function memberTombstones(groupId: string, memberId: string): ShareGroupRecord[] {
  const key = { groupId, memberId };
  return [
    { type: "shareCurrent", key, value: null },
    { type: "shareTarget", key, value: null },
    { type: "shareMember", key, value: null },
  ];
}
