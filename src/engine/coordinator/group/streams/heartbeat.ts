/**
 * StreamsGroupHeartbeat (KIP-1071). A stream thread uses this request to join with its topology, to report and receive
 * its tasks, and to leave. As in a consumer group, the response and the group's next step wait until the records of
 * this step are committed.
 */

import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import type { TopicsImage } from "../../../../common/metadata/image.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import { appendErrorToResponse } from "../../append_error.ts";
import { AWAY_EPOCH, awayMember, holdsExactly, withHeartbeat } from "../assigned/member.ts";
import { findJoining, findSender, findStaying } from "../assigned/membership.ts";
import { isRefusal, type Refusal, refuse } from "../../refusal.ts";
import { keepAlive } from "../assigned/timers.ts";
import type { OnSettled } from "../in_flight.ts";
import { groupTombstone } from "../records.ts";
import type { GroupShardState } from "../shard_state.ts";
import { inputPartitions, type Layout } from "./layout.ts";
import { currentRecord, memberTombstones, type StreamsMember, targetsRecord } from "./records.ts";
import { type AdmittedHeartbeat, type Plan, planStep, samePairs } from "./step.ts";
import { sameEndpoint, sameTasks, StreamsGroup } from "./streams_group.ts";
import { fromLists, type TaskIds, toLists, withoutEpochs, withPromotions } from "./tasks.ts";
import { Status } from "./topology.ts";
import type { StreamsHeartbeat, StreamsHeartbeatResponse } from "./types.ts";
import { leftBy } from "../activity/departures.ts";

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

/** Builds a StreamsGroupHeartbeat error response. */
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
  { groupId, members, epoch: before, metadata, metadataHash }: StreamsGroup,
  memberIds: readonly string[],
  onSettled: OnSettled = () => {},
): void {
  const epoch = before + 1;
  const records = memberIds.flatMap((memberId) => memberTombstones(groupId, memberId));
  records.push({ type: "streamsGroup", key: { groupId }, value: { ...metadata, epoch, metadataHash } });
  if (members.size === memberIds.length) records.push(targetsRecord(groupId, epoch, 0));
  shard.write(groupId, records, onSettled);
}
