/**
 * A streams group (KIP-1071): the coordinator assigns the tasks of a Kafka Streams application to its threads. The
 * state is built from committed records of `__consumer_offsets`, except for the fields marked "Not stored", which a
 * coordinator failover resets.
 */

import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { StreamsGroupHeartbeatRequest } from "../../../../common/protocol/messages/88_streams_group_heartbeat.ts";
import {
  type StreamsGroupRecord,
  streamsRecordTypes,
} from "../../../../common/protocol/records/group_record_types.ts";
import * as messages from "../../../../common/protocol/records/groups/streams_group.ts";
import type { StreamsGroupMetadataValue } from "../../../../common/protocol/records/groups/streams_group.ts";
import {
  AssignedGroup,
  type AssignedGroupState,
  checkCommit,
  checkOffsetFetch,
} from "../assigned/assigned_group.ts";
import {
  type AssignedMember,
  holdsExactly,
  newMember,
  NOTHING_YET,
  type Owned,
  type Target,
} from "../assigned/member.ts";
import type { Commit, Group, RetentionStart } from "../group.ts";
import type { OffsetFetchGroup } from "../types.ts";
import {
  fromLists,
  partsOf,
  type Role,
  ROLES,
  type TaskKey,
  taskKey,
  toLists,
  withoutEpochs,
} from "./tasks.ts";
import { inputsOf, type Topology } from "./topology.ts";

/** For each task, the sum of its changelog offsets: the ones that a member has reached, and the end offsets. */
export type TaskOffsets = Record<
  "taskOffsets" | "taskEndOffsets",
  NonNullable<StreamsGroupHeartbeatRequest["taskOffsets"]>
>;

const SHOWN_ID_LENGTH = 255;

export class StreamsGroup extends AssignedGroup<TaskKey, StreamsMember> implements Group {
  readonly type = "streams";
  readonly protocolType = "streams";
  /** 1, so that a member has an epoch above 0 while the first assignment is delayed. */
  assignmentEpoch = 1;
  /** The other fields of the record that has the group epoch. */
  metadata: Omit<StreamsGroupMetadataValue, "epoch" | "metadataHash"> = {
    validatedTopologyEpoch: -1,
    lastAssignmentConfigs: [],
    storedDescriptionTopologyEpoch: -1,
    failedDescriptionTopologyEpoch: -1,
    unusedTopics: [],
  };
  topology: Topology | null = null;
  /** Increases whenever the endpoints of the members, or the partitions behind them, change. Not stored. */
  endpointsEpoch = 0;
  /** The end of the initial rebalance delay, on the monotonic clock. Not stored. */
  delayedUntilMs = -Infinity;
  /** The member that asked all members to shut down. The request ends when the group is empty. Not stored. */
  shutdownBy: string | null = null;
  /** The changelog offsets that each member has last reported. Not stored. */
  readonly taskOffsets = new Map<string, TaskOffsets>();
  /** The key of the active tasks that process a topic, by the topic's name. */
  #readers = new Map<string, TaskKey>();

  blankMember(memberId: string): StreamsMember {
    return { ...newMember(memberId), topologyEpoch: -1, processId: "", userEndpoint: null, clientTags: [] };
  }

  keyOf({ name }: { readonly name: string }): TaskKey | undefined {
    return this.#readers.get(name);
  }

  override get state(): AssignedGroupState {
    const isReady = this.topology?.epoch === this.metadata.validatedTopologyEpoch;
    return isReady || this.members.size === 0 ? super.state : "NotReady";
  }

  /**
   * Whether another member must give up a task before `member` can get it. A task is active on one member only. And
   * the threads of a process share their state directory, so a process has a task only once, in any role.
   */
  isTaken(member: StreamsMember, key: TaskKey, partition: number): boolean {
    const { role, subtopologyId } = partsOf(key);
    const inProcess = ROLES.map((one) => taskKey(one, subtopologyId));
    const elsewhere = role === "activeTasks" ? [key] : [];
    for (const { memberId, processId, assigned, revoking } of this.members.values()) {
      if (memberId === member.memberId) continue;
      for (const one of processId === member.processId ? inProcess : elsewhere) {
        if (assigned.get(one)?.has(partition) || revoking.get(one)?.has(partition)) return true;
      }
    }
    return false;
  }

  /** The number of assigned tasks by role, for metrics. A warm-up task counts as a standby. */
  get taskCounts(): [role: string, count: number][] {
    const counts = { active: 0, standby: 0 };
    for (const { assigned } of this.members.values()) {
      for (const [key, { size }] of assigned) {
        counts[partsOf(key).role === "activeTasks" ? "active" : "standby"] += size;
      }
    }
    return Object.entries(counts);
  }

  /** Records the first member that requests a shutdown. Its id is truncated, because every member receives it. */
  requestShutdown(memberId: string): void {
    this.shutdownBy ??= memberId.slice(0, SHOWN_ID_LENGTH).toWellFormed();
  }

  subscription(): (topic: string) => boolean {
    return (topic) => this.members.size > 0 && this.#readers.has(topic);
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

  tombstones(): StreamsGroupRecord[] {
    const { groupId } = this;
    return [
      ...[...this.members.keys()].flatMap((memberId) => memberTombstones(groupId, memberId)),
      { type: "streamsTargets", key: { groupId }, value: null },
      { type: "streamsGroup", key: { groupId }, value: null },
      { type: "streamsTopology", key: { groupId }, value: null },
    ];
  }

  /** Applies a committed record. After log compaction, the records of a member may arrive in any order. */
  apply({ type, key, value }: StreamsGroupRecord): void {
    switch (type) {
      case "streamsGroup": {
        if (value === null) return;
        const { epoch, metadataHash, ...metadata } = value;
        this.epoch = epoch;
        this.metadataHash = metadataHash;
        this.metadata = metadata;
        return;
      }
      case "streamsTopology":
        this.topology = value;
        this.#readers = new Map(
          value?.subtopologies.flatMap((one) =>
            inputsOf(one).map((name) => [name, taskKey("activeTasks", one.subtopologyId)])
          ),
        );
        return;
      case "streamsTargets":
        this.assignmentEpoch = value?.assignmentEpoch ?? 1;
        this.assignmentTimestampMs = value?.assignmentTimestamp ?? 0;
        return;
      case "streamsTarget":
        if (value === null) return void this.targets.delete(key.memberId);
        return void this.targets.set(
          key.memberId,
          new Map(fromLists(value).filter(([, some]) => some.length > 0)),
        );
      case "streamsMember":
        return value === null ? this.removeMember(key.memberId) : this.#update(key.memberId, value);
      case "streamsCurrent":
        if (value === null && !this.members.has(key.memberId)) return;
        return this.#update(key.memberId, value === null ? NOTHING_YET : readCurrent(value));
    }
  }

  override removeMember(memberId: string): void {
    if (this.members.get(memberId)?.userEndpoint) this.endpointsEpoch++;
    super.removeMember(memberId);
    this.taskOffsets.delete(memberId);
    if (this.members.size === 0) this.shutdownBy = null;
  }

  #update(memberId: string, fields: Partial<StreamsMember>): void {
    const before = this.members.get(memberId) ?? this.blankMember(memberId);
    const member = { ...before, ...fields };
    this.setMember(member);
    const hasMoved = member.userEndpoint !== null && !sameTasks(before, member);
    if (hasMoved || !sameEndpoint(before.userEndpoint, member.userEndpoint)) this.endpointsEpoch++;
  }
}

export function sameEndpoint(
  one: StreamsMember["userEndpoint"],
  other: StreamsMember["userEndpoint"],
): boolean {
  return one?.host === other?.host && one?.port === other?.port;
}

/** Whether two states of a member have the same tasks, whatever their assignment epochs. */
export function sameTasks(one: StreamsMember, other: StreamsMember): boolean {
  return one.assigned === other.assigned || holdsExactly(withoutEpochs(one.assigned), other.assigned);
}

// The `__consumer_offsets` records that store a streams group (KIP-1071), all in version 0.

export function isStreamsRecord(record: { readonly type: string }): record is StreamsGroupRecord {
  return record.type in streamsRecordTypes;
}

/** One stream thread. The threads of an instance of the application have the same process id. */
export interface StreamsMember extends
  AssignedMember<TaskKey>,
  Pick<
    messages.StreamsGroupMemberMetadataValue,
    "topologyEpoch" | "processId" | "userEndpoint" | "clientTags"
  > {}

/** Kafka numbers the states of a streams member from 1, and those of a consumer from 0. */
const FIRST_STATE = 1;

export function memberRecord(groupId: string, member: StreamsMember): StreamsGroupRecord {
  const { memberId, instanceId, rackId, clientId, clientHost, rebalanceTimeoutMs } = member;
  const { topologyEpoch, processId, userEndpoint, clientTags } = member;
  return {
    type: "streamsMember",
    key: { groupId, memberId },
    value: {
      instanceId,
      rackId,
      clientId,
      clientHost,
      rebalanceTimeoutMs,
      topologyEpoch,
      processId,
      userEndpoint,
      clientTags,
    },
  };
}

export function targetRecord(groupId: string, memberId: string, target: Target<TaskKey>): StreamsGroupRecord {
  return { type: "streamsTarget", key: { groupId, memberId }, value: toLists(target) };
}

export function targetsRecord(
  groupId: string,
  assignmentEpoch: number,
  assignmentTimestamp: number,
): StreamsGroupRecord {
  return { type: "streamsTargets", key: { groupId }, value: { assignmentEpoch, assignmentTimestamp } };
}

export function currentRecord(groupId: string, member: StreamsMember): StreamsGroupRecord {
  const revoking = storedTasks(member.revoking);
  return {
    type: "streamsCurrent",
    key: { groupId, memberId: member.memberId },
    value: {
      memberEpoch: member.epoch,
      previousMemberEpoch: member.previousEpoch,
      state: member.state + FIRST_STATE,
      ...storedTasks(member.assigned),
      activeTasksPendingRevocation: revoking.activeTasks,
      standbyTasksPendingRevocation: revoking.standbyTasks,
      warmupTasksPendingRevocation: revoking.warmupTasks,
    },
  };
}

type StoredTasks = Pick<messages.StreamsGroupCurrentMemberAssignmentValue, Role>;

/** Only active tasks commit offsets, so only they are stored with their assignment epochs. */
function storedTasks(owned: Owned<TaskKey>): StoredTasks {
  const { activeTasks, standbyTasks, warmupTasks } = toLists(withoutEpochs(owned));
  return {
    activeTasks: activeTasks.map((tasks) => {
      const epochs = owned.get(taskKey("activeTasks", tasks.subtopologyId))!;
      return { ...tasks, assignmentEpochs: tasks.partitions.map((partition) => epochs.get(partition)!) };
    }),
    standbyTasks: standbyTasks.map((tasks) => ({ ...tasks, assignmentEpochs: null })),
    warmupTasks: warmupTasks.map((tasks) => ({ ...tasks, assignmentEpochs: null })),
  };
}

/** Reads the fields of a member from the record of its current assignment. */
function readCurrent(
  value: messages.StreamsGroupCurrentMemberAssignmentValue,
): Partial<StreamsMember> {
  // A task without a stored epoch gets the member epoch, which is never lower than the real value.
  const read = (lists: StoredTasks): Owned<TaskKey> =>
    new Map(
      ROLES.flatMap((role) =>
        lists[role].filter(({ partitions }) => partitions.length > 0).map((
          { subtopologyId, partitions, assignmentEpochs },
        ) => [
          taskKey(role, subtopologyId),
          new Map(
            partitions.map((partition, index) => [partition, assignmentEpochs?.[index] ?? value.memberEpoch]),
          ),
        ])
      ),
    );
  return {
    epoch: value.memberEpoch,
    previousEpoch: value.previousMemberEpoch,
    state: value.state - FIRST_STATE,
    assigned: read(value),
    revoking: read({
      activeTasks: value.activeTasksPendingRevocation,
      standbyTasks: value.standbyTasksPendingRevocation,
      warmupTasks: value.warmupTasksPendingRevocation,
    }),
  };
}

/** Kafka refuses to load the tombstones of a member in any other order. */
export function memberTombstones(groupId: string, memberId: string): StreamsGroupRecord[] {
  const key = { groupId, memberId };
  return [
    { type: "streamsCurrent", key, value: null },
    { type: "streamsTarget", key, value: null },
    { type: "streamsMember", key, value: null },
  ];
}
