/**
 * All groups of one `__consumer_offsets` partition, as a step function: events and a time go in, replies, appends
 * and the next deadline come out. It has no promise, timer, clock or source of randomness of its own. How to drive
 * one:
 *
 * 1. When this broker becomes leader of the partition, make a GroupShard. It already answers requests: with
 *    COORDINATOR_LOAD_IN_PROGRESS, and heartbeats with NONE. {@link GroupShard.replay} every record of the log up to
 *    the high watermark, in order, with keys and values decoded, and {@link GroupShard.replayMarker} every end of a
 *    transaction among them. The driver skips records of unknown types. LegacyOffsetCommit records
 *    are given as offsetCommit records without leader epoch. Then step "loaded".
 * 2. For each request, choose a token, step the event, and answer the request when a reply with the token comes
 *    out, of this step or of a later one. Every token is answered exactly once. The handler decodes and authorizes,
 *    turns topic ids into names (and back, when all offsets are fetched), and refuses topics that do not exist
 *    beforehand, dropping them from the event; it adds throttle times and authorized operations to the response. A
 *    request of OffsetFetch is one event per group; DeleteGroups, DescribeGroups and ListGroups are one event per
 *    shard.
 * 3. After every step send the replies, and append `appends` to the log soon, in the order of their ids; other steps
 *    may come before that. An append may share a batch with its neighbours, of other steps too, or take several
 *    batches, but is only "appended" when all of it is. Step "appended" when the high watermark has
 *    passed an append: the id covers all earlier appends that are still in flight. The records of an append with a
 *    transaction are appended in it, in batches of their own; a marker is appended instead of records. Step
 *    "appendFailed" when the log has refused an append for good; while its fate is open, say nothing: the shard stops
 *    waiting by itself.
 *    These steps have effects like any other.
 * 4. Keep one timer at `nextDeadlineMs` and step "tick" when it fires. A later deadline need not move a timer that
 *    is already set: a tick too many does nothing. With a deadline that has passed, tick in the next turn of the
 *    loop, after the requests that have arrived.
 * 5. When topics are deleted, step "topicsDeleted" in every shard this broker leads.
 * 6. When the partition has another leader, step "unload", send the replies and throw the shard away. Do not report
 *    on its appends any more.
 *
 * The answers are those of Kafka 4.4's group coordinator, except that
 * - a request that its sender has abandoned by asking again, or by leaving, is answered (Kafka never answers it, and
 *   the connection it came on is stuck);
 * - metadata that is no subscription, and a protocol that is named twice, do no harm to the group;
 * - a static member that restarts is let into a full group, since it does not make it larger;
 * - a group that nobody managed to join leaves no trace;
 * - a topic that was created again has no offsets of the former one, in any version of OffsetFetch;
 * - classic members that are left alone in a consumer group have its partitions assigned anew.
 *
 * The bytes in requests, replies and records belong to the shard and must not be changed.
 */

import type { Long } from "../../core/bytes/long.ts";
import { assert } from "../../core/assert.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import type { TopicsImage } from "../../metadata/image.ts";
import type { ConsumerGroupHeartbeatRequest } from "../../protocol/messages/68_consumer_group_heartbeat.ts";
import type { GroupTimer } from "./classic/classic_group.ts";
import { stepDescribeConsumerGroups } from "./consumer/describe.ts";
import { stepConsumerHeartbeat } from "./consumer/heartbeat.ts";
import { patternsToMatch } from "./consumer/patterns.ts";
import { onMemberDeadline, RETRY_MS } from "./consumer/removal.ts";
import type { Deadline } from "./deadlines.ts";
import type { Group } from "./group.ts";
import { stepDescribeGroups, stepListGroups } from "./describe.ts";
import { stepHeartbeat } from "./classic/heartbeat.ts";
import { type InFlightAppend, notify } from "./in_flight.ts";
import { stepJoinGroup } from "./classic/join.ts";
import { KeptGroup } from "./kept_groups.ts";
import { stepLeaveGroup } from "./classic/leave.ts";
import { stepEndTransaction, stepOffsetCommit } from "./offsets/offset_commit.ts";
import { stepDeleteGroups, stepOffsetDelete, stepTopicsDeleted } from "./offsets/offset_delete.ts";
import { stepOffsetFetch } from "./offsets/offset_fetch.ts";
import {
  answerJoin,
  answerSync,
  joinError,
  onJoinDeadline,
  onPendingMemberDeadline,
  onSessionDeadline,
  onSyncDeadline,
} from "./classic/rebalance.ts";
import { refuseGroupRequest } from "./refusal.ts";
import { applyMarker, applyRecord, finishLoading } from "./replay.ts";
import type { ShardMarker } from "../shard.ts";
import type { GroupOffsets } from "./offsets/offset_store.ts";
import { onRetentionDeadline } from "./offsets/retention.ts";
import { stepDescribeShareGroup } from "./share/describe.ts";
import { onShareSessionDeadline, stepShareHeartbeat } from "./share/heartbeat.ts";
import { stepShareState } from "./share/state_changes.ts";
import { GroupShardState } from "./shard_state.ts";
import { stepSyncGroup } from "./classic/sync.ts";
import { verifyShard } from "./verify.ts";
import type {
  Effects,
  GroupConfig,
  GroupEvent,
  GroupRecord,
  GroupRequest,
  GroupState,
  MemberIdSource,
  Moment,
} from "./types.ts";

export interface GroupSummary {
  readonly group: Group;
  readonly offsets: GroupOffsets;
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

  /** Replays a record from the log; only before "loaded". `producerId` identifies the record's transaction. */
  replay(record: GroupRecord, producerId: Long = -1): void {
    assert(this.#state.phase === "loading", "records are replayed before a shard is loaded");
    applyRecord(this.#state, record, producerId);
  }

  /** Replays a transaction marker from the log; only before "loaded". */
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
   * Returns the subscription patterns that must be matched against the topic names for this heartbeat: new patterns,
   * and those whose last match is too old.
   */
  patternsToMatch(request: ConsumerGroupHeartbeatRequest, topicsVersion: number, nowMs: number): string[] {
    return patternsToMatch(this.#state, request, { topicsVersion, nowMs });
  }

  get groupCount(): number {
    return this.#state.groups.size;
  }

  /**
   * The groups whose type is not supported. They are kept so that a release with support for that type can use them.
   */
  get keptGroups(): Iterable<Pick<KeptGroup, "groupId" | "type">> {
    return this.#state.groupsOf("streams");
  }

  isShareGroup(groupId: string): boolean {
    return this.#state.groupOf(groupId, "share") !== undefined;
  }

  get offsetCount(): number {
    return this.#state.offsets.size;
  }

  /** Throws an InvariantError when the state is inconsistent; checks every member of every group. */
  verify(): void {
    verifyShard(this.#state);
  }

  /**
   * The committed offsets by group, for all group types. Groups added or removed during the iteration may or may not
   * appear.
   */
  *committed(): Generator<readonly [groupId: string, offsets: GroupOffsets]> {
    const { offsets } = this.#state;
    for (const groupId of offsets.groupIds()) yield [groupId, offsets.group(groupId)];
  }

  /** How many groups are in each state, for metrics. */
  countByState(): Map<GroupState, number> {
    const counts = new Map<GroupState, number>();
    for (const { group: { state } } of this.summaries()) counts.set(state, (counts.get(state) ?? 0) + 1);
    return counts;
  }

  /** All groups, for metrics. Groups added or removed during the iteration may or may not appear. */
  *summaries(): Generator<GroupSummary> {
    const { groups, offsets } = this.#state;
    for (const group of groups.values()) {
      if (group instanceof KeptGroup) continue;
      yield { group, offsets: offsets.group(group.groupId) };
    }
  }
}

function isRequest(event: GroupEvent): event is GroupRequest {
  return "token" in event;
}

function stepRequest(state: GroupShardState, event: GroupRequest): void {
  if (state.phase !== "serving") {
    const errorCode = state.phase === "loading"
      ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
      : ErrorCode.NOT_COORDINATOR;
    return state.reply(event.token, refuseGroupRequest(event, errorCode));
  }
  switch (event.type) {
    case "heartbeat":
      return stepHeartbeat(state, event);
    case "offsetCommit":
    case "txnOffsetCommit":
      return stepOffsetCommit(state, event);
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
    case "deleteGroups":
      return stepDeleteGroups(state, event);
    case "listGroups":
      return stepListGroups(state, event);
    case "describeGroups":
      return stepDescribeGroups(state, event);
    case "consumerHeartbeat":
      return state.defer(event.request.groupId, event) ? undefined : stepConsumerHeartbeat(state, event);
    case "describeConsumerGroups":
      return stepDescribeConsumerGroups(state, event);
    case "describeShareGroup":
      return stepDescribeShareGroup(state, event);
    case "shareHeartbeat":
      return state.defer(event.groupId, event) ? undefined : stepShareHeartbeat(state, event);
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
    const producerId = append.transaction?.producerId ?? -1;
    for (const record of append.records) applyRecord(state, record, producerId);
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
    if (due === undefined) return;
    onDeadline(state, due);
  }
}

function onDeadline(state: GroupShardState, deadline: Deadline<GroupTimer>): void {
  const { what } = deadline;
  // A classic group that is being converted to a consumer group stays unchanged until the conversion succeeds or fails.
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
    case "consumerSession":
    case "revocation":
      return onMemberDeadline(state, deadline);
    case "shareSession":
      return onShareSessionDeadline(state, what.group, what.memberId);
    case "retention":
      return onRetentionDeadline(state);
  }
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
      answerJoin(state, group, member, (waiting) => joinError(waiting, errorCode, member.memberId));
      answerSync(state, group, member, errorCode);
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
