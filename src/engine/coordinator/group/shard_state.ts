/**
 * The state of the group coordinator for one `__consumer_offsets` partition (a shard). It also collects the output of
 * the event being handled, such as responses and appends. The event handlers are separate functions.
 *
 * There are two ways to write. `append` lets the group serve further requests, and is used for offsets and classic
 * groups. `write` marks the group as busy until the log commits or rejects the records; `defer` queues its requests
 * meanwhile.
 */

import { assert } from "../../../common/core/assert.ts";
import { BoundedMap } from "../../../common/core/collections/bounded_map.ts";
import { Deadline, Deadlines } from "../../../common/core/collections/deadlines.ts";
import { Deque } from "../../../common/core/collections/deque.ts";
import type { PlainSteps } from "../../../common/core/work/steps.ts";
import type { TopicsImage } from "../../../common/metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { appendErrorToResponse, InFlightAppends, type OnSettled, type PendingAppend } from "../in_flight.ts";
import type { ShardMarker, ShardTransaction } from "../shard.ts";
import { ActivityRecorder, watchWrite } from "./activity/recorder.ts";
import { ClassicGroup, type GroupTimer, type Member } from "./classic/classic_group.ts";
import { type Group, type GroupTypes, isOfType } from "./group.ts";
import { OffsetStore, PendingOffsets } from "./offsets/offset_store.ts";
import { TopicUse } from "./offsets/topic_use.ts";
import { withUnusedTopics } from "./offsets/unused_topics.ts";
import type {
  Append,
  ClassicGroupState,
  Effects,
  GroupConfig,
  GroupRecord,
  GroupRequest,
  GroupResponse,
  MemberIdSource,
  Moment,
  Reply,
  Token,
  Transition,
} from "./types.ts";

/** The maximum length of a logged reason for a state change, because reasons may contain text from clients. */
const MAX_REASON_LENGTH = 300;
/**
 * The maximum length of the client's name in a member id. It ensures that the id fits into a Kafka string even with
 * multi-byte characters.
 */
const MAX_NAME_LENGTH = 10_000;

/** How often a request may yield before it is paused until the next tick. So many steps take a few milliseconds. */
const SLICE_STEPS = 4_000;

export interface InFlightAppend extends PendingAppend {
  /** The classic group that these records belong to; null if they do not belong to a classic group. */
  readonly group: ClassicGroup | null;
  readonly records: readonly GroupRecord[];
  /**
   * Called if the log rejects the append, even if the request has already timed out. Reverts the in-memory changes that
   * were made in advance for this append.
   */
  readonly undo?: (() => void) | undefined;
  /**
   * Called when the log commits or rejects the append, even if the request has already timed out. It runs after the
   * other callbacks.
   */
  readonly onFate?: (() => void) | undefined;
  /** The transaction that the records belong to. */
  readonly transaction?: ShardTransaction | undefined;
  /** A transaction marker, which is appended instead of `records`. */
  readonly marker?: ShardMarker | undefined;
}

/** Records to append, and the callbacks for the result of the append. */
interface AppendOptions extends Omit<InFlightAppend, "appendId" | "dueMs" | "waiters" | "settled"> {
  /** Called when the append is committed, fails or times out. */
  readonly onSettled?: OnSettled | undefined;
}

const MAX_RESET_GROUPS = 1_000;

export class GroupShardState {
  readonly config: GroupConfig;
  readonly newUuid: MemberIdSource;
  phase: "loading" | "serving" | "unloaded" = "loading";
  /** The groups of all types, by id. */
  readonly groups = new Map<string, Group>();
  /** The last groups whose members were all removed by `removeAllMembers`, oldest first. */
  readonly #resetGroupIds = new BoundedMap<string, true>(MAX_RESET_GROUPS);
  /** The topics of the cluster; null until `GroupShard.useTopics` is first called. */
  topics: TopicsImage | null = null;
  readonly offsets = new OffsetStore();
  readonly pendingOffsets = new PendingOffsets();
  readonly inFlight = new InFlightAppends<InFlightAppend>();
  readonly deadlines = new Deadlines<GroupTimer>();
  readonly retention = new Deadline<GroupTimer>({ kind: "retention", group: null, memberId: "" });
  /** The position of the sweep for expired offsets; null between sweeps. */
  sweep: Iterator<Group> | null = null;
  now: Moment = { monotonicMs: 0, wallMs: 0 };
  readonly activity = new ActivityRecorder(() => this.now.monotonicMs, this.offsets);
  #replies: Reply[] = [];
  #appends: Append[] = [];
  #transitions: Transition[] = [];
  #tooLarge: string[] = [];
  /** Groups with records in flight or with a paused request, and the requests that wait for them. */
  readonly #writing = new Map<string, Deque<GroupRequest>>();
  /** Requests that waited for a write of their group and can now be processed, keyed by group id. */
  readonly #ready = new Map<string, Deque<GroupRequest>>();
  /** The remaining work of each paused request, by group id. The request is the first one that waits for its group. */
  readonly #paused = new Map<string, PlainSteps<void>>();

  constructor(config: GroupConfig, newUuid: MemberIdSource) {
    this.config = config;
    this.newUuid = newUuid;
  }

  /** Returns and clears the effects collected since the last call. */
  takeEffects(): Effects {
    const effects: Effects = {
      replies: this.#replies,
      appends: this.#appends,
      transitions: this.#transitions,
      tooLarge: this.#tooLarge,
      activity: this.activity.take(),
      nextDeadlineMs: this.#paused.size > 0
        ? this.now.monotonicMs
        : Math.min(this.deadlines.nextMs, this.inFlight.nextDueMs),
    };
    this.#replies = [];
    this.#appends = [];
    this.#transitions = [];
    this.#tooLarge = [];
    return effects;
  }

  /**
   * Builds the id of a new member from the client's name and a UUID. The name is truncated, so that the id fits into a
   * Kafka string.
   */
  newMemberId(name: string): string {
    return `${name.slice(0, MAX_NAME_LENGTH)}-${this.newUuid()}`;
  }

  reply(token: Token, response: GroupResponse): void {
    this.#replies.push({ token, response });
  }

  /**
   * Returns an append callback that responds to a request. It sends `response` if the append is committed, and
   * otherwise the error response that `refuse` builds.
   */
  replyWhenSettled(
    token: Token,
    response: GroupResponse,
    refuse: (errorCode: number) => GroupResponse,
  ): OnSettled {
    return (errorCode) =>
      this.reply(
        token,
        errorCode === ErrorCode.NONE ? response : refuse(appendErrorToResponse(errorCode)),
      );
  }

  /** Sends records of one group to the log; returns the id of the append. */
  append({ onSettled, ...append }: AppendOptions): number {
    const { group, transaction, marker } = append;
    const records = append.records.map((record) => withUnusedTopics(this, record));
    assert(records.length > 0 || marker !== undefined, "an append has records");
    const appendId = this.inFlight.add({
      ...append,
      records,
      dueMs: this.now.monotonicMs + this.config.offsetsCommitTimeoutMs,
      waiters: onSettled === undefined ? [] : [onSettled],
    });
    if (group !== null) {
      group.appendsInFlight++;
      if (records.some(({ type }) => type === "groupMetadata")) group.persisted = true;
    }
    this.#appends.push({ appendId, records, transaction, marker });
    return appendId;
  }

  /**
   * Appends records for a group. The group's state changes only when the records are committed.
   * - `onSettled` is called when the append is committed, is rejected or times out, whichever happens first.
   * - `onFate` is called when the append is committed or rejected, even if it has already timed out. Until then, the
   *   group has a write in flight.
   */
  write(
    groupId: string,
    records: readonly GroupRecord[],
    onSettled: OnSettled,
    onFate: () => void = () => {},
  ): void {
    this.#block(groupId);
    const recordChanges = watchWrite(this.activity, { group: this.groups.get(groupId), records });
    this.append({
      group: null,
      records,
      onSettled,
      onFate: () => {
        this.#unblock(groupId);
        onFate();
        recordChanges(this.groups.get(groupId));
      },
    });
  }

  /**
   * Starts or continues a request that may take long. After one slice, the request is paused until the next tick, so
   * that the broker serves other clients. Its group counts as writing meanwhile, and therefore does not change.
   */
  runInSlices(groupId: string, request: GroupRequest, start: () => PlainSteps<void>): void {
    const steps = this.#paused.get(groupId) ?? start();
    this.#paused.delete(groupId);
    for (let count = 0; count < SLICE_STEPS; count++) {
      if (steps.next().done) return;
    }
    this.#paused.set(groupId, steps);
    this.#block(groupId).pushFirst(request);
  }

  /** Makes the request that has been paused longest ready for its next slice. */
  resumePaused(): void {
    const [groupId] = this.#paused.keys();
    if (groupId !== undefined) this.#unblock(groupId);
  }

  /** Marks a group as busy, so that its other requests wait. Returns their queue. */
  #block(groupId: string): Deque<GroupRequest> {
    assert(!this.isWriting(groupId), "a group takes one step at a time");
    const waiting = this.#ready.get(groupId) ?? new Deque();
    this.#writing.set(groupId, waiting);
    this.#ready.delete(groupId);
    return waiting;
  }

  #unblock(groupId: string): void {
    const waiting = this.#writing.get(groupId);
    this.#writing.delete(groupId);
    if (waiting !== undefined && waiting.size > 0) this.#ready.set(groupId, waiting);
  }

  /** Whether a {@link write} is in flight or a request is paused. A plain {@link append} does not count. */
  isWriting(groupId: string): boolean {
    return this.#writing.has(groupId);
  }

  /**
   * Queues a request if its group has a write in flight. Returns true if the request was queued. The request must not
   * reference a buffer that will be reused.
   */
  defer(groupId: string, request: GroupRequest): boolean {
    const waiting = this.#writing.get(groupId);
    waiting?.pushLast(request);
    return waiting !== undefined;
  }

  /** Removes and returns the next deferred request whose group no longer has a write in flight. */
  takeReady(): GroupRequest | undefined {
    for (const [groupId, waiting] of this.#ready) {
      if (waiting.size === 1) this.#ready.delete(groupId);
      return waiting.takeFirst();
    }
    return undefined;
  }

  /** Removes and returns all deferred requests, when the shard's groups move to another coordinator. */
  takeDeferred(): GroupRequest[] {
    const waiting = [...this.#ready.values(), ...this.#writing.values()].flatMap((requests) => [...requests]);
    this.#ready.clear();
    this.#writing.clear();
    this.#paused.clear();
    return waiting;
  }

  /**
   * Waits until every append that is currently in flight is committed or rejected, and calls the callback `then` with
   * the error code NONE. If no append is in flight, the call is immediate.
   *
   * If the outcome of an append is unknown, for example after a timeout, the callback gets the error code to send to
   * the client.
   */
  afterInFlight(then: OnSettled): void {
    const { last } = this.inFlight;
    if (last === undefined) return then(ErrorCode.NONE);
    const giveUp = (errorCode: number) => then(appendErrorToResponse(errorCode));
    if (last.dueMs <= this.now.monotonicMs) return giveUp(ErrorCode.REQUEST_TIMED_OUT);
    last.waiters.push((errorCode) => {
      if (errorCode === ErrorCode.NONE) then(errorCode);
      else if (errorCode === ErrorCode.REQUEST_TIMED_OUT || this.phase === "unloaded") giveUp(errorCode);
      // The newest append was rejected, but earlier appends may still be in flight. Waits for them too.
      else this.afterInFlight(then);
    });
  }

  noteReset(groupId: string): void {
    this.#resetGroupIds.set(groupId, true);
  }

  /**
   * The error for a member whose group does not exist. Clients treat GROUP_ID_NOT_FOUND as fatal, so the members that
   * a reset has removed are told to join again instead.
   */
  errorForMemberOf(missingGroupId: string): number {
    return this.#resetGroupIds.has(missingGroupId)
      ? ErrorCode.UNKNOWN_MEMBER_ID
      : ErrorCode.GROUP_ID_NOT_FOUND;
  }

  /** The group with this id, if it has this type. */
  groupOf<Type extends keyof GroupTypes>(groupId: string, type: Type): GroupTypes[Type] | undefined {
    const group = this.groups.get(groupId);
    return isOfType(group, type) ? group : undefined;
  }

  *groupsOf<Type extends keyof GroupTypes>(type: Type): Generator<GroupTypes[Type]> {
    for (const group of this.groups.values()) if (isOfType(group, type)) yield group;
  }

  /** Adds a group, replacing any classic group with the same id. */
  putGroup(group: Group): void {
    const classic = this.groupOf(group.groupId, "classic");
    if (classic !== undefined) this.disarmGroup(classic);
    this.groups.set(group.groupId, group);
  }

  /**
   * Returns whether a group may have offset commits in flight. For an existing group that is not a classic group, the
   * result is always true, because only classic groups count their appends.
   */
  mayHaveAppends(groupId: string): boolean {
    const group = this.groups.get(groupId);
    return isOfType(group, "classic") ? group.appendsInFlight > 0 : group !== undefined;
  }

  /** Adds an empty classic group, in memory only. */
  createGroup(groupId: string): ClassicGroup {
    const group = new ClassicGroup(groupId, this.now.wallMs);
    this.groups.set(groupId, group);
    return group;
  }

  /** Takes a group out of memory; its offsets are not touched. */
  dropGroup(group: ClassicGroup): void {
    this.disarmGroup(group);
    if (this.groups.get(group.groupId) === group) this.groups.delete(group.groupId);
  }

  disarmGroup(group: ClassicGroup): void {
    this.deadlines.disarm(group.joinDeadline);
    this.deadlines.disarm(group.syncDeadline);
    for (const pending of group.pendingJoin.values()) this.deadlines.disarm(pending);
    for (const member of group.members.values()) this.deadlines.disarm(member.session);
  }

  /**
   * Removes a group if it has no members, no offsets and no records in the log. For example, a failed request can leave
   * such a group behind.
   */
  dropIfTrivial(group: ClassicGroup): void {
    const trivial = group.state === "Empty" && !group.persisted && group.appendsInFlight === 0 &&
      group.pendingJoin.size === 0 && !this.offsets.hasGroup(group.groupId) &&
      !this.pendingOffsets.hasGroup(group.groupId);
    if (trivial) this.dropGroup(group);
  }

  /**
   * Returns whether a group metadata record of size `bytes` is within the record size limit. If it is too large, notes
   * the group id for a log message.
   */
  hasRoomFor(group: ClassicGroup, bytes: number): boolean {
    if (bytes <= this.config.maxRecordBytes) return true;
    this.#tooLarge.push(group.groupId);
    return false;
  }

  /** Call this before the subscribed topics are updated, because the previous ones were in use until now. */
  transition(group: ClassicGroup, to: ClassicGroupState, reason: string): void {
    const { groupId, state: from, generationId } = group;
    group.state = to;
    const unused = group.topicUse.unused((topic) => group.mayUse(topic), this.offsets.group(groupId).keys());
    group.topicUse = new TopicUse(this.now.wallMs, unused);
    this.#transitions.push({ groupId, from, to, generationId, reason: reason.slice(0, MAX_REASON_LENGTH) });
    if (to === "PreparingRebalance") {
      this.activity.onRebalanceStarted(group, reason.slice(0, MAX_REASON_LENGTH));
    } else if (to !== "CompletingRebalance") this.activity.onSettled(group);
  }

  /** Restarts the member's session timer, with its session timeout or with `timeoutMs`. */
  armSession(member: Member, timeoutMs: number = member.sessionTimeoutMs): void {
    this.armIn(member.session, timeoutMs);
  }

  armIn(deadline: Deadline<GroupTimer>, delayMs: number): void {
    this.deadlines.arm(deadline, this.now.monotonicMs + delayMs);
  }
}
