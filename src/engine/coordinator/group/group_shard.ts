/**
 * The coordinator for all groups of one `__consumer_offsets` partition. It is a step function: each step takes an event
 * and the time, and returns replies, log appends and the next deadline. It uses no promises, timers, clocks or
 * randomness of its own.
 *
 * The caller must do the following.
 *
 * 1. Loading
 * - Create a GroupShard when this broker becomes the partition's leader. While the shard loads, classic heartbeats get
 *   NONE and other requests get COORDINATOR_LOAD_IN_PROGRESS.
 * - Read the log in order, up to the high watermark. Pass each decoded record to {@link GroupShard.replay}, and each
 *   transaction marker to {@link GroupShard.replayMarker}. Then send the event "loaded".
 * - Skip records of unknown types. Pass a LegacyOffsetCommit record as an offsetCommit record without a leader epoch.
 *
 * 2. Requests
 * - Send each request as an event with a new token. Exactly one reply with that token comes back, from the same step or
 *   a later one.
 * - Before the step, decode and authorize the request, and convert topic ids to names. Reject unknown topics and leave
 *   them out of the event.
 * - After the step, add throttle times and authorized operations to the response. If all offsets were fetched, convert
 *   topic names back to ids.
 * - OffsetFetch needs one event per group. DeleteGroups, DescribeGroups and ListGroups need one event per shard.
 *
 * 3. Effects
 * - After every step, send the replies. Write `appends` to the log soon, in the order of their ids. Other steps may run
 *   before the write.
 * - Several appends may share a batch, even if they come from different steps. One append may span several batches.
 * - Write the records of a transactional append in that transaction, in separate batches. If an append has a marker,
 *   write the marker instead of records.
 * - Send "appended" when the high watermark has passed all records of an append. This event also confirms all earlier
 *   appends that are still in flight.
 * - Send "appendFailed" when the log has permanently rejected an append. While the outcome is unknown, send nothing:
 *   the shard has its own timeout.
 * - The steps for these two events return effects too.
 *
 * 4. Timer
 * - Keep one timer for `nextDeadlineMs`, and send "tick" when it fires. An extra tick is harmless, so the timer need
 *   not be moved when the deadline becomes later.
 * - If the deadline has already passed, send "tick" in the next event loop iteration, after the requests that have
 *   arrived.
 *
 * 5. When topics are deleted, send "topicsDeleted" to every shard that this broker leads.
 *
 * 6. When another broker becomes the leader, send "unload", send the replies and discard the shard. Do not report the
 *    results of its remaining appends.
 *
 * The responses match those of Kafka 4.4's group coordinator, with these differences:
 * - A waiting request gets a response even if its client has retried or left. Kafka never responds, which blocks the
 *   connection.
 * - Member metadata that is not a valid subscription does not harm the group. Neither does a protocol that is listed
 *   twice.
 * - A restarted static member may join a full group, because the group does not grow.
 * - A group is not kept if every attempt to join it has failed.
 * - OffsetFetch never returns the offsets of a deleted topic for a new topic with the same name, in any version.
 * - If only classic members remain in a consumer group, its partitions are reassigned.
 * - A member of a streams group gets its tasks again if it reports other ones, so a lost response does no harm.
 *
 * The bytes in requests, replies and records belong to the shard and must not be changed.
 */

import { assert } from "../../../common/core/assert.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import type { Deadline } from "../../../common/core/collections/deadlines.ts";
import type { TopicsImage } from "../../../common/metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { ConsumerGroupHeartbeatRequest } from "../../../common/protocol/messages/68_consumer_group_heartbeat.ts";
import { notify } from "../in_flight.ts";
import type { ShardMarker } from "../shard.ts";
import type { Departure } from "./activity/events.ts";
import type { MemberTimer } from "./assigned/assigned_group.ts";
import { RETRY_MS, takeOverdue } from "./assigned/timers.ts";
import type { GroupTimer } from "./classic/classic_group.ts";
import { stepJoinGroup } from "./classic/join.ts";
import {
  dropAllMembers,
  joinError,
  onJoinDeadline,
  onPendingMemberDeadline,
  onSessionDeadline,
  onSyncDeadline,
  prepareRebalance,
  respondToJoin,
  respondToSync,
} from "./classic/rebalance.ts";
import { stepHeartbeat, stepLeaveGroup } from "./classic/session.ts";
import { stepSyncGroup } from "./classic/sync.ts";
import { type MemberIdentity, validateGeneration, validateMember } from "./classic/validate.ts";
import { readAssignment } from "./consumer/changeover.ts";
import { patternsToMatch } from "./consumer/consumer_group.ts";
import { stepDescribeConsumerGroups } from "./consumer/describe.ts";
import { removeMembers, stepConsumerHeartbeat } from "./consumer/heartbeat.ts";
import { stepDescribeGroups, stepListGroups } from "./describe.ts";
import { type Commit, type Group, isOfType } from "./group.ts";
import {
  stepEndTransaction,
  stepOffsetCommit,
  stepRestoreOffsets,
  validateCommit,
} from "./offsets/offset_commit.ts";
import {
  onRetentionDeadline,
  stepDeleteGroups,
  stepOffsetDelete,
  stepTopicsDeleted,
} from "./offsets/offset_delete.ts";
import { stepOffsetFetch } from "./offsets/offset_fetch.ts";
import type { GroupOffsets } from "./offsets/offset_store.ts";
import { refuseGroupRequest } from "./refusal.ts";
import { applyMarker, applyRecord, finishLoading } from "./replay.ts";
import { GroupShardState, type InFlightAppend } from "./shard_state.ts";
import { stepDescribeShareGroup } from "./share/describe.ts";
import { onShareSessionDeadline, removeShareMembers, stepShareHeartbeat } from "./share/heartbeat.ts";
import { stepShareState } from "./share/state_changes.ts";
import { stepDescribeStreamsGroup } from "./streams/describe.ts";
import { removeStreamsMembers, stepStreamsHeartbeat } from "./streams/heartbeat.ts";
import { inputsOf } from "./streams/topology.ts";
import type {
  Effects,
  GroupConfig,
  GroupEvent,
  GroupRecord,
  GroupRequest,
  GroupState,
  MemberIdSource,
  Moment,
  RequestOf,
} from "./types.ts";

export interface GroupSummary {
  readonly group: Group;
  readonly offsets: GroupOffsets;
  /** Computed only when it is iterated. */
  readonly assigned: Iterable<AssignedPartitions>;
}

export class GroupShard {
  readonly #state: GroupShardState;

  /** Creates a shard in the loading phase. `newUuid` generates the random part of member ids. */
  constructor(config: GroupConfig, newUuid: MemberIdSource) {
    this.#state = new GroupShardState(config, newUuid);
  }

  /** Sets the topics of the cluster; must be called after each change. */
  useTopics(topics: TopicsImage): void {
    this.#state.topics = topics;
  }

  /** Replays a record from the log; only before "loaded". `producerId` and `timestampMs` are those of its batch. */
  replay(record: GroupRecord, producerId: Long = -1, timestampMs = -1): void {
    assert(this.#state.phase === "loading", "records are replayed before a shard is loaded");
    applyRecord(this.#state, record, { producerId, timestampMs });
  }

  /** Replays a transaction marker from the log. It may be called only while the shard is loading. */
  replayMarker(marker: Pick<ShardMarker, "producerId" | "committed">): void {
    assert(this.#state.phase === "loading", "markers are replayed before a shard is loaded");
    applyMarker(this.#state, marker);
  }

  /** Processes `event` at the time `now`. */
  step(event: GroupEvent, now: Moment): Effects {
    const state = this.#state;
    state.now = now;
    if (isRequest(event)) stepRequest(state, event);
    else stepNotice(state, event);
    for (let next = state.takeReady(); next !== undefined; next = state.takeReady()) stepRequest(state, next);
    return state.takeEffects();
  }

  /**
   * Returns the subscription patterns that this heartbeat must match against the topic names. These are new patterns,
   * and patterns whose cached result is too old.
   */
  patternsToMatch(request: ConsumerGroupHeartbeatRequest, topicsVersion: number, nowMs: number): string[] {
    return patternsToMatch(this.#state, request, { topicsVersion, nowMs });
  }

  /** The running rebalance and the heartbeats of a group at the monotonic time `nowMs`. */
  activityOf(groupId: string, nowMs: number) {
    const { groups, activity, config } = this.#state;
    const group = groups.get(groupId);
    return group && activity.describe(group, { config, nowMs });
  }

  hasGroup(groupId: string): boolean {
    return this.#state.groups.has(groupId);
  }

  get groupCount(): number {
    return this.#state.groups.size;
  }

  typeOf(groupId: string): Group["type"] | undefined {
    return this.#state.groups.get(groupId)?.type;
  }

  isCurrentMember(claim: MemberClaim): boolean {
    return isCurrentMember(this.#state, claim);
  }

  /** Whether the group would accept a commit from this sender. */
  acceptsCommit(commit: Commit): boolean {
    return validateCommit(this.#state, commit) === ErrorCode.NONE;
  }

  /** For checks of consistency. Only {@link step} and the replay may change it. */
  get state(): GroupShardState {
    return this.#state;
  }

  /**
   * The committed offsets by group, for all group types. Groups added or removed during the iteration may or may not
   * appear.
   */
  *committed(): Generator<readonly [groupId: string, offsets: GroupOffsets]> {
    const { offsets } = this.#state;
    for (const groupId of offsets.groupIds()) yield [groupId, offsets.group(groupId)];
  }

  /** Returns the groups for which an open transaction has an offset in a topic. */
  undecidedIn(topic: string): string[] {
    const { pendingOffsets } = this.#state;
    return [...pendingOffsets.groupIds()].filter((groupId) =>
      pendingOffsets.group(groupId).some(({ key }) => key.topic === topic)
    );
  }

  /** How many groups are in each state, for metrics. */
  countByState(): Map<GroupState, number> {
    const counts = new Map<GroupState, number>();
    for (const { group: { state } } of this.summaries()) counts.set(state, (counts.get(state) ?? 0) + 1);
    return counts;
  }

  /** All groups, for metrics. Groups added or removed during the iteration may or may not appear. */
  *summaries(): Generator<GroupSummary> {
    const { groups, offsets, topics } = this.#state;
    for (const group of groups.values()) {
      yield { group, offsets: offsets.group(group.groupId), assigned: assignedPartitions(group, topics) };
    }
  }
}

function isRequest(event: GroupEvent): event is GroupRequest {
  return "token" in event;
}

/** A classic member sends JoinGroup and SyncGroup instead of heartbeats during a rebalance. */
const HEARTBEATS = [
  "heartbeat",
  "joinGroup",
  "syncGroup",
  "consumerHeartbeat",
  "shareHeartbeat",
  "streamsHeartbeat",
] as const;

function isHeartbeat(event: GroupRequest): event is RequestOf<(typeof HEARTBEATS)[number]> {
  return (HEARTBEATS as readonly string[]).includes(event.type);
}

function stepRequest(state: GroupShardState, event: GroupRequest): void {
  if (state.phase !== "serving") {
    const errorCode = state.phase === "loading"
      ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
      : ErrorCode.NOT_COORDINATOR;
    return state.reply(event.token, refuseGroupRequest(event, errorCode));
  }
  if (isHeartbeat(event)) {
    state.activity.onHeartbeat(state.groups.get(event.request.groupId), event.request.memberId);
  }
  switch (event.type) {
    case "heartbeat":
      return stepHeartbeat(state, event);
    case "offsetCommit":
    case "txnOffsetCommit":
      return stepOffsetCommit(state, event);
    case "restoreOffsets":
      return stepRestoreOffsets(state, event);
    case "endTransaction":
      return stepEndTransaction(state, event);
    case "offsetFetch":
      return stepOffsetFetch(state, event);
    case "joinGroup":
      return stepJoinGroup(state, event);
    case "syncGroup":
      return stepSyncGroup(state, event);
    case "leaveGroup":
      return stepLeaveGroup(state, event);
    case "offsetDelete":
      return stepOffsetDelete(state, event);
    case "removeAllMembers":
      return state.defer(event.groupId, event) ? undefined : stepRemoveAllMembers(state, event);
    case "startRebalance":
      return state.defer(event.groupId, event) ? undefined : stepStartRebalance(state, event);
    case "deleteGroups":
      return stepDeleteGroups(state, event);
    case "listGroups":
      return stepListGroups(state, event);
    case "describeGroups":
      return stepDescribeGroups(state, event);
    case "consumerHeartbeat":
      if (state.defer(event.request.groupId, event)) return;
      return state.runInSlices(event.request.groupId, event, () => stepConsumerHeartbeat(state, event));
    case "describeConsumerGroups":
      return stepDescribeConsumerGroups(state, event);
    case "describeShareGroup":
      return stepDescribeShareGroup(state, event);
    case "shareHeartbeat":
      if (state.defer(event.groupId, event)) return;
      return state.runInSlices(event.groupId, event, () => stepShareHeartbeat(state, event));
    case "streamsHeartbeat":
      if (state.defer(event.request.groupId, event)) return;
      return state.runInSlices(event.request.groupId, event, () => stepStreamsHeartbeat(state, event));
    case "describeStreamsGroup":
      return stepDescribeStreamsGroup(state, event);
    case "shareState":
      return state.defer(event.groupId, event) ? undefined : stepShareState(state, event);
  }
}

function stepNotice(state: GroupShardState, event: Exclude<GroupEvent, GroupRequest>): void {
  if (event.type === "loaded") {
    assert(state.phase === "loading", "a shard is loaded once");
    state.phase = "serving";
    return finishLoading(state);
  }
  if (state.phase !== "serving" && event.type !== "unload") return;
  switch (event.type) {
    case "appended":
      return onAppended(state, event.appendId);
    case "appendFailed":
      return onAppendFailed(state, event.appendId, event.errorCode);
    case "tick":
      return onTick(state);
    case "topicsDeleted":
      return stepTopicsDeleted(state, event);
    case "unload":
      return onUnload(state);
  }
}

function onAppended(state: GroupShardState, appendId: number): void {
  for (
    let append = state.inFlight.takeUpTo(appendId);
    append !== undefined;
    append = state.inFlight.takeUpTo(appendId)
  ) {
    onSettled(append);
    const origin = { producerId: append.transaction?.producerId ?? -1, timestampMs: state.now.wallMs };
    for (const record of append.records) applyRecord(state, record, origin);
    if (append.marker !== undefined) applyMarker(state, append.marker);
    notify(append, ErrorCode.NONE);
    append.onFate?.();
  }
}

function onAppendFailed(state: GroupShardState, appendId: number, errorCode: number): void {
  assert(errorCode !== ErrorCode.NONE, "an append fails with an error");
  const append = state.inFlight.take(appendId);
  if (append === undefined) return;
  onSettled(append);
  append.undo?.();
  notify(append, errorCode);
  if (append.group !== null) state.dropIfTrivial(append.group);
  append.onFate?.();
}

function onSettled(append: InFlightAppend): void {
  if (append.group !== null) append.group.appendsInFlight--;
}

function onTick(state: GroupShardState): void {
  const { monotonicMs } = state.now;
  state.inFlight.giveUp(monotonicMs);
  while (true) {
    const due = state.deadlines.takeDue(monotonicMs);
    if (due === undefined) return state.resumePaused();
    onDeadline(state, due);
  }
}

function onDeadline(state: GroupShardState, deadline: Deadline<GroupTimer>): void {
  const { what } = deadline;
  // Postpones the deadline while this classic group is being converted to a consumer group. The group must not change
  // until the conversion succeeds or fails.
  if (what.group?.type === "classic" && state.isWriting(what.group.groupId)) {
    return state.armIn(deadline, RETRY_MS);
  }
  switch (what.kind) {
    case "session":
      return onSessionDeadline(state, what.group, what.memberId);
    case "pendingMember":
      return onPendingMemberDeadline(state, what.group, what.memberId);
    case "join":
      return onJoinDeadline(state, what.group);
    case "sync":
      return onSyncDeadline(state, what.group);
    case "memberSession":
    case "revocation":
      return onMemberDeadline(state, what);
    case "shareSession":
      return onShareSessionDeadline(state, what.group, what.memberId);
    case "retention":
      return onRetentionDeadline(state);
  }
}

function onMemberDeadline(state: GroupShardState, timer: MemberTimer): void {
  const gone = takeOverdue(state, timer);
  if (gone.length === 0) return;
  const { groupId, type } = timer.group;
  if (type === "consumer") removeMembers(state, state.groupOf(groupId, type)!, gone);
  else removeStreamsMembers(state, state.groupOf(groupId, type)!, gone);
}

/**
 * Fails all waiting requests with NOT_COORDINATOR, so that their clients look for the new coordinator, and clears the
 * shard.
 */
function onUnload(state: GroupShardState): void {
  state.phase = "unloaded";
  const errorCode = ErrorCode.NOT_COORDINATOR;
  for (const group of state.groupsOf("classic")) {
    for (const member of group.members.values()) {
      respondToJoin(state, group, member, (waiting) => joinError(waiting, errorCode, member.memberId));
      respondToSync(state, group, member, errorCode);
    }
    group.assignmentAppendId = 0;
  }
  for (const append of state.inFlight) notify(append, errorCode);
  for (const request of state.takeDeferred()) {
    state.reply(request.token, refuseGroupRequest(request, errorCode));
  }
  state.inFlight.clear();
  state.deadlines.clear();
  state.sweep = null;
  state.groups.clear();
  state.offsets.clear();
  state.pendingOffsets.clear();
}

/** Removes all members of a group of any type in one step, so that the group can be deleted. */
function stepRemoveAllMembers(
  shard: GroupShardState,
  { token, groupId, reason }: RequestOf<"removeAllMembers">,
): void {
  const done = { errorCode: ErrorCode.NONE };
  const departure: Departure = { kind: "removed", reason };
  const group = shard.groups.get(groupId);
  shard.noteReset(groupId);
  if (isOfType(group, "classic")) {
    dropAllMembers(shard, group, departure);
    shard.dropIfTrivial(group);
    return shard.reply(token, done);
  }
  const assigned = shard.groupOf(groupId, "consumer") ?? shard.groupOf(groupId, "share") ??
    shard.groupOf(groupId, "streams");
  if (assigned === undefined || assigned.members.size === 0) return shard.reply(token, done);
  for (const member of assigned.members.values()) shard.activity.departures.set(member, departure);
  const memberIds = [...assigned.members.keys()];
  const onSettled = shard.replyWhenSettled(token, done, (errorCode) => ({ errorCode }));
  if (assigned.type === "consumer") removeMembers(shard, assigned, memberIds, onSettled);
  else if (assigned.type === "share") removeShareMembers(shard, assigned, memberIds, onSettled);
  else removeStreamsMembers(shard, assigned, memberIds, onSettled);
}

// Lists the partitions that the members of a group hold, for the metrics of its lag.

export interface AssignedPartitions {
  readonly topic: string;
  readonly partitions: Iterable<number>;
}

/**
 * Yields the partitions of each member; for a streams group with members, all partitions of its input topics. Yields
 * nothing for share groups, or for classic groups whose protocol type is not "consumer".
 */
function* assignedPartitions(group: Group, topics: TopicsImage | null): Generator<AssignedPartitions> {
  if (isOfType(group, "classic") && group.protocolType === "consumer") {
    for (const { assignment } of group.members.values()) {
      yield* readAssignment(assignment)?.assignedPartitions ?? [];
    }
  } else if (isOfType(group, "consumer")) {
    for (const { assigned, revoking } of group.members.values()) {
      for (const [topicId, partitions] of [...assigned, ...revoking]) {
        const topic = topics?.byId.get(topicId)?.name;
        if (topic !== undefined) yield { topic, partitions: partitions.keys() };
      }
    }
  } else if (isOfType(group, "streams") && group.members.size > 0) {
    // All input counts, because a group that is not ready assigns none of it.
    for (const topic of group.topology?.subtopologies.flatMap(inputsOf) ?? []) {
      yield { topic, partitions: topics?.byName.get(topic)?.partitions.keys() ?? [] };
    }
  }
}

// The checks and changes that the broker's plugins need from a group.

interface MemberClaim extends MemberIdentity {
  readonly groupId: string;
  /** The generation or member epoch, if the request has one. */
  readonly epoch: number | undefined;
}

/** Whether a group has this member, and would accept its epoch. */
function isCurrentMember(shard: GroupShardState, claim: MemberClaim): boolean {
  const { groupId, memberId, epoch } = claim;
  const classic = shard.groupOf(groupId, "classic");
  if (classic !== undefined) {
    if (epoch !== undefined) return validateGeneration(classic, claim, epoch) === ErrorCode.NONE;
    return classic.pendingJoin.has(memberId) || validateMember(classic, claim) === ErrorCode.NONE;
  }
  const group = shard.groupOf(groupId, "consumer") ?? shard.groupOf(groupId, "share") ??
    shard.groupOf(groupId, "streams");
  const member = group?.members.get(memberId);
  return member !== undefined &&
    (epoch === undefined || epoch === member.epoch || epoch === member.previousEpoch);
}

function stepStartRebalance(
  shard: GroupShardState,
  { token, groupId, reason }: RequestOf<"startRebalance">,
): void {
  const group = shard.groupOf(groupId, "classic");
  if (group?.state === "Stable" || group?.state === "CompletingRebalance") {
    prepareRebalance(shard, group, reason);
  }
  shard.reply(token, { errorCode: ErrorCode.NONE });
}
