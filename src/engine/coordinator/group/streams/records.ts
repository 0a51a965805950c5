/** The `__consumer_offsets` records that store a streams group (KIP-1071), all in version 0. */

import { type StreamsGroupRecord, streamsRecordTypes } from "../../../../common/protocol/records/group_record_types.ts";
import * as messages from "../../../../common/protocol/records/groups/streams_group.ts";
import type { AssignedMember, Owned, Target } from "../assigned/member.ts";
import { type Role, ROLES, type TaskKey, taskKey, toLists, withoutEpochs } from "./tasks.ts";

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
export function readCurrent(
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
