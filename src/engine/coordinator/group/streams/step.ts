/**
 * Computes the next state of a streams group and of one member, from the committed state and the member's heartbeat.
 *
 * The group itself is not changed: the heartbeat handler writes the returned records. They may store the topology, bump
 * the group epoch, set new target assignments for all members, and move the sender toward its target (KIP-1071).
 */

import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { StreamsGroupRecord } from "../../../../common/protocol/records/group_record_types.ts";
import { type Held, NO_PARTITIONS, sameOwned, type Target } from "../assigned/member.ts";
import type { FoundMember } from "../assigned/membership.ts";
import { reconcile } from "../assigned/reconcile.ts";
import { isRefusal, type Refusal, refuse } from "../../refusal.ts";
import { isAssignmentDue, sameAssignment } from "../assigned/targets.ts";
import type { GroupShardState } from "../shard_state.ts";
import { assignTasks } from "./assignor.ts";
import { type Layout, layoutOf } from "./layout.ts";
import {
  currentRecord,
  memberRecord,
  memberTombstones,
  type StreamsMember,
  targetRecord,
  targetsRecord,
} from "./records.ts";
import type { StreamsGroup, TaskOffsets } from "./streams_group.ts";
import { partsOf, type TaskKey, taskRoles, withPromotions } from "./tasks.ts";
import { sameTopology, type Topology } from "./topology.ts";
import type { StreamsSettings } from "./types.ts";

/** A heartbeat whose sender is known. */
export interface AdmittedHeartbeat extends FoundMember<StreamsMember> {
  readonly group: StreamsGroup;
  readonly settings: StreamsSettings;
  /** The member with the fields of this heartbeat. */
  readonly updated: StreamsMember;
  /** The tasks that the member reports as owned; null if its heartbeat omits the lists. */
  readonly held: Held<TaskKey> | null;
  readonly offsets: TaskOffsets;
  /** The topology of a joining member. */
  readonly topology: Topology | null;
  /** Whether the initial rebalance delay is running. */
  readonly isDelayed: boolean;
}

export interface Plan {
  readonly records: readonly StreamsGroupRecord[];
  readonly member: StreamsMember;
  readonly layout: Layout;
  /** The config that delays the next assignment; null if none is waiting. */
  readonly delay: "initial rebalance delay" | "assignment interval" | null;
}

const ALL_KEYS = { has: () => true };

export function* planStep(shard: GroupShardState, heartbeat: AdmittedHeartbeat): PlainSteps<Plan | Refusal> {
  const { group, member: before, updated, isNew, replaces, held } = heartbeat;
  const { groupId } = group;
  const { memberId } = updated;
  const topology = topologyAfter(group, heartbeat.topology);
  if (isRefusal(topology)) return topology;
  const layout = layoutOf(topology, shard.topics!);
  if (isRefusal(layout)) return layout;
  const unknown = layout.status === null ? unknownTask(layout, held ?? []) : null;
  if (unknown !== null) return refuse(ErrorCode.INVALID_REQUEST, unknown);

  const records: StreamsGroupRecord[] = [];
  if (topology !== group.topology) {
    records.push({ type: "streamsTopology", key: { groupId }, value: topology });
  }
  let target: Target<TaskKey> = group.targets.get((replaces ?? updated).memberId) ?? NO_PARTITIONS;
  if (replaces !== null) records.push(...memberTombstones(groupId, replaces.memberId));
  if (updated !== before || isNew) records.push(memberRecord(groupId, updated));
  if (replaces !== null) records.push(targetRecord(groupId, memberId, target));
  const bump = nextEpochRecord(heartbeat, topology, layout);
  if (bump !== null) records.push(bump);
  const epoch = group.epoch + (bump === null ? 0 : 1);

  let { assignmentEpoch } = group;
  let delay: Plan["delay"] = heartbeat.isDelayed ? "initial rebalance delay" : null;
  const { wallMs } = shard.now;
  if (delay === null && assignmentEpoch < epoch) {
    if (isAssignmentDue(group, wallMs, shard.config.streams)) {
      const targets = yield* assign(heartbeat, layout, target);
      for (const [id, next] of targets) {
        const previous = group.targets.get(id);
        if (previous === undefined || !sameAssignment(previous, next)) {
          records.push(targetRecord(groupId, id, next));
        }
      }
      records.push(targetsRecord(groupId, epoch, wallMs));
      assignmentEpoch = epoch;
      target = targets.get(memberId)!;
    } else delay = "assignment interval";
  }
  // A static member that returns takes the place of its old entry, whose tasks it must not wait for.
  const self = { ...updated, memberId: (replaces ?? updated).memberId };
  const member = yield* reconcile<TaskKey, StreamsMember>(updated, {
    epoch: assignmentEpoch,
    target,
    held: held && withPromotions(held, before),
    keys: ALL_KEYS,
    isNewSubscription: false,
    roles: taskRoles,
    isOwned: (key, partition) => group.isTaken(self, key, partition),
  });
  if (isNew || hasProgressed(group.members.get(memberId)!, member)) {
    records.push(currentRecord(groupId, member));
  }
  return { records, member, layout, delay };
}

/**
 * Whether reconciliation has changed the member. A member that waits for a task gets a new but equal object at each
 * heartbeat, which needs no record.
 */
function hasProgressed(before: StreamsMember, after: StreamsMember): boolean {
  return before.epoch !== after.epoch || before.previousEpoch !== after.previousEpoch ||
    before.state !== after.state ||
    !sameOwned(before.assigned, after.assigned) || !sameOwned(before.revoking, after.revoking);
}

/**
 * Returns the group's topology, which is the first one that a member has sent. A member with a lower topology epoch may
 * join; any other difference is an error.
 */
function topologyAfter({ topology: stored }: StreamsGroup, sent: Topology | null): Topology | Refusal {
  if (stored === null) return sent ?? refuse(ErrorCode.UNKNOWN_MEMBER_ID, "The group has no topology.");
  if (sent === null || sent.epoch < stored.epoch || sameTopology(sent, stored)) return stored;
  return refuse(ErrorCode.INVALID_REQUEST, "Topology updates are not supported yet.");
}

/** Returns the error message if a member reports a task that the topology does not have. */
function unknownTask({ subtopologies }: Layout, held: Held<TaskKey>): string | null {
  for (const [key, partitions] of held) {
    const { subtopologyId } = partsOf(key);
    const tasks = subtopologies.get(subtopologyId)?.tasks;
    if (tasks === undefined) return `Subtopology ${subtopologyId} does not exist in the topology.`;
    const invalid = partitions.find((partition) => partition < 0 || partition >= tasks);
    if (invalid === undefined) continue;
    return `Task ${invalid} for subtopology ${subtopologyId} is invalid. Number of tasks for this subtopology: ${tasks}`;
  }
  return null;
}

/** Returns the record of the next group epoch if any input of the assignment has changed, otherwise null. */
function nextEpochRecord(
  { group, member, updated, settings }: AdmittedHeartbeat,
  topology: Topology,
  { hash, status }: Layout,
): StreamsGroupRecord | null {
  const { groupId, metadata } = group;
  const validatedTopologyEpoch = status === null ? topology.epoch : -1;
  const tags = settings.rackAwareAssignmentTags.join(",");
  const lastAssignmentConfigs = [
    { key: "num.standby.replicas", value: String(settings.numStandbyReplicas) },
    ...tags === "" ? [] : [{ key: "rack.aware.assignment.tags", value: tags }],
  ];
  // A static member may return from another host without a rebalance.
  const isMemberChanged = updated.instanceId === null
    ? updated !== member
    : (["topologyEpoch", "rackId", "clientTags", "processId"] as const).some((key) =>
      updated[key] !== member[key]
    );
  const isChanged = isMemberChanged || hash !== group.metadataHash ||
    validatedTopologyEpoch !== metadata.validatedTopologyEpoch ||
    !samePairs(lastAssignmentConfigs, metadata.lastAssignmentConfigs ?? []);
  if (!isChanged) return null;
  const changed = {
    epoch: group.epoch + 1,
    metadataHash: hash,
    validatedTopologyEpoch,
    lastAssignmentConfigs,
  };
  return { type: "streamsGroup", key: { groupId }, value: { ...metadata, ...changed } };
}

/** Whether two lists have the same keys with the same values, in any order. */
export function samePairs(one: StreamsMember["clientTags"], other: StreamsMember["clientTags"]): boolean {
  const values = new Map(other.map(({ key, value }) => [key, value]));
  return one.length === other.length && one.every(({ key, value }) => values.get(key) === value);
}

/** Computes the target assignments. `ownTarget` is the previous one of the heartbeat's sender. */
function assign(
  { group, updated, replaces, settings, offsets }: AdmittedHeartbeat,
  layout: Layout,
  ownTarget: Target<TaskKey>,
) {
  const members = new Map(group.members);
  if (replaces !== null) members.delete(replaces.memberId);
  members.set(updated.memberId, updated);
  const assignees = Array.from(members.values(), (member) => {
    const { memberId, processId, clientTags } = member;
    return {
      memberId,
      processId,
      tags: settings.rackAwareAssignmentTags.map((tag) => clientTags.find(({ key }) => key === tag)?.value),
      before: member === updated ? ownTarget : group.targets.get(memberId) ?? NO_PARTITIONS,
      offsets: (member === updated ? offsets : group.taskOffsets.get(memberId))?.taskOffsets ?? [],
    };
  });
  const sets = Array.from(layout.subtopologies.values(), ({ subtopologyId, tasks, stateChangelogTopics }) => (
    { subtopologyId, tasks, isStateful: stateChangelogTopics.length > 0 }
  ));
  return assignTasks(assignees, sets, { standbys: settings.numStandbyReplicas });
}
