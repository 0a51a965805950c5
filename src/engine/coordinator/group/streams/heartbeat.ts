/**
 * StreamsGroupHeartbeat (KIP-1071). A stream thread uses this request to join with its topology, to report and receive
 * its tasks, and to leave. As in a consumer group, the response and the group's next step wait until the records of
 * this step are committed.
 */

import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import type { TopicsImage } from "../../../../common/metadata/image.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { StreamsGroupRecord } from "../../../../common/protocol/records/group_record_types.ts";
import { appendErrorToResponse, type OnSettled } from "../../in_flight.ts";
import { isRefusal, type Refusal, refuse } from "../../refusal.ts";
import { leftBy } from "../activity/events.ts";
import { findJoining, findSender, findStaying, type FoundMember } from "../assigned/assigned_group.ts";
import { reassign, type RecordFormat, removalRecords } from "../assigned/engine.ts";
import {
  AWAY_EPOCH,
  awayMember,
  type Held,
  holdsExactly,
  NO_PARTITIONS,
  reconcile,
  sameOwned,
  type Target,
  withHeartbeat,
} from "../assigned/member.ts";
import { keepAlive } from "../assigned/timers.ts";
import { groupTombstone } from "../records.ts";
import type { GroupShardState } from "../shard_state.ts";
import { assignTasks } from "./assignor.ts";
import { inputPartitions, type Layout, layoutOf } from "./layout.ts";
import {
  currentRecord,
  memberRecord,
  memberTombstones,
  sameEndpoint,
  sameTasks,
  StreamsGroup,
  type StreamsMember,
  targetRecord,
  targetsRecord,
  type TaskOffsets,
} from "./streams_group.ts";
import {
  fromLists,
  partsOf,
  type TaskIds,
  type TaskKey,
  taskRoles,
  toLists,
  withoutEpochs,
  withPromotions,
} from "./tasks.ts";
import { sameTopology, Status, type Topology } from "./topology.ts";
import type { StreamsHeartbeat, StreamsHeartbeatResponse, StreamsSettings } from "./types.ts";

export function* stepStreamsHeartbeat(shard: GroupShardState, event: StreamsHeartbeat): PlainSteps<void> {
  const { token, request } = event;
  const { groupId } = request;
  const { topics } = shard;
  const fail = ({ errorCode, errorMessage }: Refusal) =>
    shard.reply(token, streamsHeartbeatError(errorCode, errorMessage));
  if (topics === null) {
    return shard.reply(token, streamsHeartbeatError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));
  }
  const group = findGroup(shard, request);
  if (isRefusal(group)) return fail(group);
  if (request.memberEpoch < 0) {
    const member = findSender(group, request);
    return isRefusal(member) ? fail(member) : leave(shard, { group, member }, event);
  }
  const heartbeat = admit(shard, group, event);
  if (isRefusal(heartbeat)) return fail(heartbeat);
  const plan = yield* planStep(shard, heartbeat);
  if (isRefusal(plan)) return fail(plan);

  const isFirst = group.members.size === 0;
  const respond = () => {
    // Looks the group up again: for a new group, applying the records has created a different object.
    const group = shard.groupOf(groupId, "streams")!;
    if (isFirst) group.delayedUntilMs = shard.now.monotonicMs + heartbeat.settings.initialRebalanceDelayMs;
    if (request.shutdownApplication) group.requestShutdown(request.memberId);
    group.taskOffsets.set(request.memberId, heartbeat.offsets);
    keepAlive(shard, group, plan.member);
    shard.reply(token, responseTo(shard, event, { ...heartbeat, group, plan, topics }));
  };
  if (plan.records.length === 0) return respond();
  const classicTombstones = shard.groupOf(groupId, "classic")?.persisted ? [groupTombstone(groupId)] : [];
  shard.write(groupId, [...classicTombstones, ...plan.records], (errorCode) => {
    if (errorCode === ErrorCode.NONE) respond();
    else shard.reply(token, streamsHeartbeatError(appendErrorToResponse(errorCode)));
  });
}

export function streamsHeartbeatError(
  errorCode: number,
  errorMessage: string | null = null,
): StreamsHeartbeatResponse {
  return { ...EMPTY_RESPONSE, errorCode, errorMessage };
}

const EMPTY_RESPONSE = {
  memberId: "",
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
  taskOffsetIntervalMs: 0,
  endpointInformationEpoch: 0,
  status: [],
};

/** A joining member creates the group. An empty classic group is replaced, and its offsets stay. */
function findGroup(
  shard: GroupShardState,
  { groupId, memberEpoch }: StreamsHeartbeat["request"],
): StreamsGroup | Refusal {
  const group = shard.groupOf(groupId, "streams");
  if (group !== undefined) return group;
  const other = shard.groups.get(groupId);
  const isFree = other === undefined || (other.type === "classic" && other.state === "Empty");
  if (memberEpoch === 0 && isFree) return new StreamsGroup(groupId);
  if (other?.state === "Dead") {
    return refuse(ErrorCode.COORDINATOR_NOT_AVAILABLE, "The group is being deleted.");
  }
  if (other !== undefined) {
    return refuse(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a streams group.`);
  }
  return refuse(
    shard.errorForMemberOf(groupId),
    `${memberEpoch < 0 ? "Group" : "Streams group"} ${groupId} not found.`,
  );
}

function admit(
  shard: GroupShardState,
  group: StreamsGroup,
  event: StreamsHeartbeat,
): AdmittedHeartbeat | Refusal {
  const { request } = event;
  const { memberEpoch, topology, userEndpoint, clientTags } = request;
  const held = request.activeTasks === null ? null : fromLists(request);
  const known = group.members.get(request.memberId);
  const found = memberEpoch === 0
    ? findJoining(group, request, shard.config.streams)
    : findStaying(group, request, held && known ? withPromotions(held, known) : held);
  if (isRefusal(found)) return found;
  const { member } = found;
  // A missing endpoint means "unchanged", except in a join.
  const keepsEndpoint = (memberEpoch > 0 && userEndpoint === null) ||
    sameEndpoint(userEndpoint, member.userEndpoint);
  const updated = withHeartbeat(member, event, {
    topologyEpoch: topology?.epoch ?? member.topologyEpoch,
    processId: request.processId ?? member.processId,
    userEndpoint: keepsEndpoint ? member.userEndpoint : userEndpoint,
    clientTags: clientTags === null || samePairs(clientTags, member.clientTags)
      ? member.clientTags
      : clientTags,
  });
  const reported = group.taskOffsets.get(member.memberId);
  const offsets = {
    taskOffsets: request.taskOffsets ?? reported?.taskOffsets ?? [],
    taskEndOffsets: request.taskEndOffsets ?? reported?.taskEndOffsets ?? [],
  };
  const settings = shard.config.streams.settingsOf(group.groupId);
  const isDelayed = group.members.size === 0
    ? settings.initialRebalanceDelayMs > 0
    : shard.now.monotonicMs < group.delayedUntilMs;
  return { ...found, group, settings, updated, held, offsets, topology, isDelayed };
}

/** A heartbeat whose records are committed. */
interface CommittedHeartbeat extends AdmittedHeartbeat {
  readonly plan: Plan;
  readonly topics: TopicsImage;
}

function responseTo(
  shard: GroupShardState,
  { request, context }: StreamsHeartbeat,
  committed: CommittedHeartbeat,
): StreamsHeartbeatResponse {
  const { group, settings, held, plan: { member, layout } } = committed;
  // A member that reports other tasks may have missed the last response.
  const sendsTasks = request.memberEpoch === 0 || !sameTasks(committed.member, member) ||
    (held !== null && !holdsExactly(held, member.assigned));
  const knowsEndpoints = request.endpointInformationEpoch === group.endpointsEpoch;
  return {
    errorCode: ErrorCode.NONE,
    memberId: member.memberId,
    memberEpoch: member.epoch,
    heartbeatIntervalMs: shard.config.streams.heartbeatIntervalMs(group.groupId),
    taskOffsetIntervalMs: settings.taskOffsetIntervalMs,
    acceptableRecoveryLag: settings.acceptableRecoveryLag,
    status: statusesOf(committed, context.apiVersion),
    ...sendsTasks && toLists(withoutEpochs(member.assigned)),
    endpointInformationEpoch: group.endpointsEpoch,
    partitionsByUserEndpoint: knowsEndpoints ? null : endpointsOf(group, committed.topics),
    missingTopics: layout.missingTopics,
  };
}

/** The first version that gets the status MISSING_CLIENT_TAGS. Clients of version 0 treat it as a fatal error. */
const MISSING_TAGS_FROM = 1;

function statusesOf(
  { group, settings, plan: { member, layout, delay } }: CommittedHeartbeat,
  apiVersion: number,
) {
  const statuses: NonNullable<Layout["status"]>[] = [];
  const add = (statusCode: number, statusDetail: string) => statuses.push({ statusCode, statusDetail });
  const { epoch } = group.topology!;
  if (member.topologyEpoch < epoch) {
    add(
      Status.STALE_TOPOLOGY,
      `The member's topology epoch ${member.topologyEpoch} is behind the group's topology epoch ${epoch}.`,
    );
  }
  if (delay !== null) add(Status.ASSIGNMENT_DELAYED, `Assignment delayed due to the configured ${delay}.`);
  if (layout.status !== null) statuses.push(layout.status);
  if (group.shutdownBy !== null) {
    add(
      Status.SHUTDOWN_APPLICATION,
      `Streams group member ${group.shutdownBy} encountered a fatal error and requested a shutdown for the entire ` +
        "application.",
    );
  }
  const missing = settings.rackAwareAssignmentTags.filter((tag) =>
    !member.clientTags.some(({ key }) => key === tag)
  );
  if (missing.length > 0 && apiVersion >= MISSING_TAGS_FROM) {
    add(
      Status.MISSING_CLIENT_TAGS,
      `Missing required client tags for rack-aware standby assignment: [${
        missing.join(", ")
      }]. Configure them via ` +
        "'client.tag.<tagKey>' in your Streams config.",
    );
  }
  return statuses;
}

/** The input partitions behind each member's endpoint, by which an application routes its interactive queries. */
function endpointsOf({ members, topology }: StreamsGroup, topics: TopicsImage) {
  const partitionsOf = (tasks: readonly TaskIds[]) => inputPartitions(tasks, topology!.subtopologies, topics);
  return [...members.values()].flatMap(({ userEndpoint, assigned }) => {
    if (userEndpoint === null) return [];
    const { activeTasks, standbyTasks, warmupTasks } = toLists(withoutEpochs(assigned));
    const standbyPartitions = partitionsOf([...standbyTasks, ...warmupTasks]);
    return [{ userEndpoint, activePartitions: partitionsOf(activeTasks), standbyPartitions }];
  });
}

function leave(
  shard: GroupShardState,
  { group, member }: { readonly group: StreamsGroup; readonly member: StreamsMember },
  { token, request, context }: StreamsHeartbeat,
): void {
  const { groupId, memberId, memberEpoch } = request;
  if (request.shutdownApplication) group.requestShutdown(memberId);
  const left = { ...EMPTY_RESPONSE, errorCode: ErrorCode.NONE, memberId, memberEpoch };
  const onSettled = shard.replyWhenSettled(token, left, streamsHeartbeatError);
  if (memberEpoch === AWAY_EPOCH) {
    shard.write(groupId, [currentRecord(groupId, awayMember(member))], onSettled);
  } else {
    shard.activity.departures.set(member, leftBy(member, context));
    removeStreamsMembers(shard, group, [memberId], onSettled);
  }
}

/** Removes members. Their tasks are reassigned at the next heartbeat of a remaining member. */
export function removeStreamsMembers(
  shard: GroupShardState,
  group: StreamsGroup,
  memberIds: readonly string[],
  onSettled: OnSettled = () => {},
): void {
  const { groupId, metadata, metadataHash } = group;
  const value = { ...metadata, epoch: group.epoch + 1, metadataHash };
  const nextEpoch = [{ type: "streamsGroup", key: { groupId }, value } as const];
  shard.write(groupId, removalRecords(group, memberIds, { format: STREAMS_RECORDS, nextEpoch }), onSettled);
}

// Computes the next state of a streams group and of one member, from the committed state and the member's heartbeat.
//
// The group itself is not changed: the heartbeat handler writes the returned records. They may store the topology, bump
// the group epoch, set new target assignments for all members, and move the sender toward its target (KIP-1071).

/** A heartbeat whose sender is known. */
interface AdmittedHeartbeat extends FoundMember<StreamsMember> {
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

const STREAMS_RECORDS: RecordFormat<TaskKey> = { memberTombstones, targetRecord, targetsRecord };
const ALL_KEYS = { has: () => true };

function* planStep(shard: GroupShardState, heartbeat: AdmittedHeartbeat): PlainSteps<Plan | Refusal> {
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
  const target: Target<TaskKey> = group.targets.get((replaces ?? updated).memberId) ?? NO_PARTITIONS;
  if (replaces !== null) records.push(...memberTombstones(groupId, replaces.memberId));
  if (updated !== before || isNew) records.push(memberRecord(groupId, updated));
  if (replaces !== null) records.push(targetRecord(groupId, memberId, target));
  const bump = nextEpochRecord(heartbeat, topology, layout);
  if (bump !== null) records.push(bump);
  const epoch = group.epoch + (bump === null ? 0 : 1);

  const targets = heartbeat.isDelayed ? null : yield* reassign(shard, group, {
    epoch,
    format: STREAMS_RECORDS,
    records,
    assign: () => assign(heartbeat, layout, target),
  });
  const assignmentEpoch = targets === null ? group.assignmentEpoch : epoch;
  let delay: Plan["delay"] = null;
  if (heartbeat.isDelayed) delay = "initial rebalance delay";
  else if (assignmentEpoch < epoch) delay = "assignment interval";
  // A static member that returns takes the place of its old entry, whose tasks it must not wait for.
  const self = { ...updated, memberId: (replaces ?? updated).memberId };
  const member = yield* reconcile<TaskKey, StreamsMember>(updated, {
    epoch: assignmentEpoch,
    target: targets?.get(memberId) ?? target,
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
function samePairs(one: StreamsMember["clientTags"], other: StreamsMember["clientTags"]): boolean {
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
