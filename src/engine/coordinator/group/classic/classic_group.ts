/**
 * The state of a classic consumer group: its members, their protocols, and the requests that wait. The transitions
 * between its phases are in rebalance.ts, join.ts, sync.ts and session.ts.
 */

import { viewOf } from "../../../../common/core/bytes/buffers.ts";
import { assert } from "../../../../common/core/assert.ts";
import { ByteReader } from "../../../../common/core/bytes/bytes.ts";
import { Deadline } from "../../../../common/core/collections/deadlines.ts";
import { isSameList } from "../../../../common/core/collections/lists.ts";
import { DecodeError } from "../../../../common/core/errors.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { MemberTimer } from "../assigned/assigned_group.ts";
import type { Commit, Group, RetentionStart } from "../group.ts";
import { TopicUse } from "../offsets/topic_use.ts";
import { groupTombstone } from "../records.ts";
import type { ShareGroup } from "../share/share_group.ts";
import type { ClassicGroupState, GroupRecord, Token } from "../types.ts";
import { validateClassicCommit } from "./validate.ts";

/** The protocol type of groups whose subscriptions and assignments the broker can read. */
export const CONSUMER_PROTOCOL_TYPE = "consumer";

export const NO_BYTES: Uint8Array = new Uint8Array(0);

/** A protocol (for consumers: an assignor) that a member supports, with its metadata for the leader. */
export interface MemberProtocol {
  readonly name: string;
  readonly metadata: Uint8Array;
}

/**
 * Returns the minimum number of bytes that the group must store for a member. Each of the member's protocols has its
 * own metadata, and the result is the size of the smallest.
 */
export function leastBytesOf(protocols: readonly MemberProtocol[]): number {
  let least = Infinity;
  for (const { metadata } of protocols) least = Math.min(least, metadata.length);
  return least === Infinity ? 0 : least;
}

/** A pending request, whose response is sent later. */
export interface Waiting {
  readonly token: Token;
  readonly apiVersion: number;
}

/**
 * Identifies what a deadline is for: its kind, group and member. `memberId` is empty for timers that belong to no
 * member.
 */
export type GroupTimer =
  | {
    readonly kind: "session" | "pendingMember" | "join" | "sync";
    readonly group: ClassicGroup;
    readonly memberId: string;
  }
  | MemberTimer
  | { readonly kind: "shareSession"; readonly group: ShareGroup; readonly memberId: string }
  | { readonly kind: "retention"; readonly group: null; readonly memberId: string };

export interface Member {
  readonly memberId: string;
  /** Set for static members (KIP-345). */
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  sessionTimeoutMs: number;
  rebalanceTimeoutMs: number;
  /** The protocols that the member supports, in its order of preference and without duplicate names. */
  protocols: readonly MemberProtocol[];
  assignment: Uint8Array;
  /**
   * Whether the member is still waiting for its first JoinGroup response. Unlike other members, a new member can time
   * out while it waits for a response.
   */
  isNew: boolean;
  awaitingJoin: Waiting | null;
  awaitingSync: Waiting | null;
  readonly session: Deadline<GroupTimer>;
}

/** Creates a member that has no pending request. */
export function newMember(
  group: ClassicGroup,
  known: Omit<Member, "isNew" | "awaitingJoin" | "awaitingSync" | "session">,
): Member {
  const session = new Deadline<GroupTimer>({ kind: "session", group, memberId: known.memberId });
  return { ...known, isNew: false, awaitingJoin: null, awaitingSync: null, session };
}

/** The state of the initial delay of a group's first rebalance. More members may join during this delay. */
export interface InitialRebalance {
  /** The length of the current wait, in milliseconds. If new members join during a wait, another wait follows. */
  delayMs: number;
  /** How much longer the initial delay may be extended for new members, in milliseconds. */
  remainingMs: number;
  newMemberAdded: boolean;
}

export class ClassicGroup implements Group {
  readonly type = "classic";
  readonly groupId: string;
  state: ClassicGroupState = "Empty";
  /** Changes with `state`, so its time is that at which the group entered the state. */
  topicUse: TopicUse;
  generationId = 0;
  /** Null until the first member joins. A simple group, which only stores offsets, has no protocol type. */
  protocolType: string | null = null;
  protocolName: string | null = null;
  leaderId: string | null = null;
  readonly members = new Map<string, Member>();
  /** Member id by group.instance.id. */
  readonly staticMembers = new Map<string, string>();
  /** Member ids that were issued with MEMBER_ID_REQUIRED (KIP-394) but have not yet been used to join. */
  readonly pendingJoin = new Map<string, Deadline<GroupTimer>>();
  /** Members of this generation that have not sent SyncGroup. */
  readonly pendingSync = new Set<string>();
  /** The number of members whose JoinGroup request is waiting for the other members. */
  awaitingJoinCount = 0;
  /** How many members support each protocol. */
  readonly protocolSupport = new Map<string, number>();
  /** The sum of {@link leastBytesOf} for all members: the minimum size of their metadata, in bytes. */
  leastMetadataBytes = 0;
  /** The {@link leastMetadataBytes} that have left no room for the assignments, and the size limit at that time. */
  overflow: { readonly metadataBytes: number; readonly maxRecordBytes: number } | null = null;
  /** The topics that the members subscribe to; null if the broker cannot read the subscriptions. */
  subscribedTopics: ReadonlySet<string> | null = null;
  /** Set while a previously empty group prepares its first generation. */
  initialRebalance: InitialRebalance | null = null;
  readonly joinDeadline: Deadline<GroupTimer>;
  readonly syncDeadline: Deadline<GroupTimer>;
  /** The id of the in-flight log append with the leader's assignments; 0 if there is none. */
  assignmentAppendId = 0;
  /** Whether the log may hold a GroupMetadata record of this group. */
  persisted = false;
  /** The number of this group's log appends that are still pending: they are not committed yet and have not failed. */
  appendsInFlight = 0;

  constructor(groupId: string, stateTimestampMs: number) {
    this.groupId = groupId;
    this.topicUse = new TopicUse(stateTimestampMs);
    this.joinDeadline = new Deadline<GroupTimer>({ kind: "join", group: this, memberId: "" });
    this.syncDeadline = new Deadline<GroupTimer>({ kind: "sync", group: this, memberId: "" });
  }

  get epoch(): number {
    return this.generationId;
  }

  isLeader(memberId: string): boolean {
    return this.leaderId === memberId;
  }

  get usesConsumerProtocol(): boolean {
    return this.protocolType === CONSUMER_PROTOCOL_TYPE;
  }

  /**
   * True if every member has sent its JoinGroup request and is waiting for the response. False while a client has
   * received a member id with MEMBER_ID_REQUIRED but has not joined with it yet.
   */
  get hasAllMembersJoined(): boolean {
    return this.awaitingJoinCount === this.members.size && this.pendingJoin.size === 0;
  }

  /** The longest rebalance timeout of any member, in milliseconds. */
  get rebalanceTimeoutMs(): number {
    let longestMs = 0;
    for (const member of this.members.values()) longestMs = Math.max(longestMs, member.rebalanceTimeoutMs);
    return longestMs;
  }

  addMember(member: Member, protocolType: string): void {
    assert(!this.members.has(member.memberId), "a member id joins a group once");
    if (member.groupInstanceId !== null) {
      assert(!this.staticMembers.has(member.groupInstanceId), "a group.instance.id belongs to one member");
      this.staticMembers.set(member.groupInstanceId, member.memberId);
    }
    if (this.members.size === 0) this.protocolType = protocolType;
    assert(this.protocolType === protocolType, "all members of a group have its protocol type");
    this.leaderId ??= member.memberId;
    this.members.set(member.memberId, member);
    this.#countProtocols(member, 1);
    if (member.awaitingJoin !== null) this.awaitingJoinCount++;
  }

  /**
   * Removes a member. The caller must already have responded to its waiting requests. If the member was the leader,
   * another member becomes the leader.
   */
  removeMember(member: Member): void {
    assert(
      member.awaitingJoin === null && member.awaitingSync === null,
      "a removed member waits for nothing",
    );
    this.members.delete(member.memberId);
    this.#countProtocols(member, -1);
    this.pendingSync.delete(member.memberId);
    if (member.groupInstanceId !== null) this.staticMembers.delete(member.groupInstanceId);
    if (!this.isLeader(member.memberId)) return;
    const next = this.members.keys().next();
    this.leaderId = next.done ? null : next.value;
  }

  /**
   * Replaces the static member `member` with `replacement` (KIP-345). If `member` was the leader, `replacement` becomes
   * the leader.
   */
  replaceMember(member: Member, replacement: Member): void {
    const instanceId = member.groupInstanceId;
    assert(
      instanceId !== null && instanceId === replacement.groupInstanceId,
      "only a static member is replaced",
    );
    const wasLeader = this.isLeader(member.memberId);
    const wasPendingSync = this.pendingSync.has(member.memberId);
    const protocolType = this.protocolType;
    assert(protocolType !== null, "a group with members has a protocol type");
    this.removeMember(member);
    this.addMember(replacement, protocolType);
    if (wasLeader) this.leaderId = replacement.memberId;
    if (wasPendingSync) this.pendingSync.add(replacement.memberId);
  }

  setProtocols(member: Member, protocols: readonly MemberProtocol[]): void {
    this.#countProtocols(member, -1);
    member.protocols = protocols;
    this.#countProtocols(member, 1);
  }

  setAwaitingJoin(member: Member, waiting: Waiting | null): void {
    if (member.awaitingJoin === null && waiting !== null) this.awaitingJoinCount++;
    if (member.awaitingJoin !== null && waiting === null) this.awaitingJoinCount--;
    member.awaitingJoin = waiting;
  }

  /** Whether a member with these protocols could belong to the group. */
  supportsProtocols(protocolType: string, protocols: readonly MemberProtocol[]): boolean {
    if (this.state === "Empty") return protocolType !== "" && protocols.length > 0;
    if (protocolType !== this.protocolType) return false;
    return protocols.some(({ name }) => (this.protocolSupport.get(name) ?? 0) === this.members.size);
  }

  /**
   * Selects the protocol of the next generation. Each member votes for its first choice among the protocols that all
   * members support. In a tie, the protocol that was voted for first wins.
   */
  selectProtocol(): string {
    const votes = new Map<string, number>();
    for (const member of this.members.values()) {
      const choice = member.protocols.find(({ name }) =>
        this.protocolSupport.get(name) === this.members.size
      );
      assert(choice !== undefined, "a group has a protocol that all its members support");
      votes.set(choice.name, (votes.get(choice.name) ?? 0) + 1);
    }
    let selected = "";
    let most = 0;
    for (const [name, count] of votes) {
      if (count > most) {
        selected = name;
        most = count;
      }
    }
    return selected;
  }

  /** Returns the metadata that `member` sent for the currently selected protocol. */
  metadataOf(member: Member): Uint8Array {
    return member.protocols.find(({ name }) => name === this.protocolName)?.metadata ?? NO_BYTES;
  }

  /** Recomputes `subscribedTopics` from the members' metadata. Called once the members of a generation are known. */
  updateSubscribedTopics(): void {
    this.subscribedTopics = null;
    if (!this.usesConsumerProtocol) return;
    const topics = new Set<string>();
    let previous: Uint8Array | null = null;
    for (const member of this.members.values()) {
      const metadata = this.metadataOf(member);
      if (previous !== null && hasSameTopics(metadata, previous)) continue;
      previous = metadata;
      const subscribed = subscribedTopicsOf(metadata);
      if (subscribed === null) return;
      for (const topic of subscribed) topics.add(topic);
    }
    if (this.members.size > 0 && this.protocolName === null) return;
    this.subscribedTopics = topics;
  }

  /**
   * Returns a predicate that says whether any member currently subscribes to a topic. If the broker cannot read a
   * consumer group's subscriptions, every topic counts as subscribed.
   */
  subscription(): (topic: string) => boolean {
    const { subscribedTopics, usesConsumerProtocol } = this;
    return (topic) => subscribedTopics === null ? usesConsumerProtocol : subscribedTopics.has(topic);
  }

  /** Like {@link subscription}, but members that are no consumers may use any topic. */
  mayUse(topic: string): boolean {
    return this.subscribedTopics?.has(topic) ?? this.protocolType !== null;
  }

  checkCommit(commit: Commit): number {
    return validateClassicCommit(this, commit);
  }

  checkOffsetFetch(): number {
    return ErrorCode.NONE;
  }

  checkOffsetDelete(): number {
    if (this.state === "Dead") return ErrorCode.GROUP_ID_NOT_FOUND;
    // Offsets of a non-empty group can be deleted only if it uses the consumer protocol type. For other types, the
    // broker cannot tell which topics are in use.
    return this.state !== "Empty" && !this.usesConsumerProtocol ? ErrorCode.NON_EMPTY_GROUP : ErrorCode.NONE;
  }

  retentionStart(): RetentionStart | null {
    // A group with appends in flight does not expire now. The next retention sweep checks it again.
    if (this.state === "Dead" || this.appendsInFlight > 0) return null;
    if (this.protocolType === null) return () => -1;
    const knowsTopics = this.usesConsumerProtocol && this.subscribedTopics !== null;
    const mayExpire = this.state === "Empty" || (this.state === "Stable" && knowsTopics);
    return mayExpire ? (topic) => this.topicUse.lastUseMs(topic) : null;
  }

  tombstones(): GroupRecord[] {
    return [groupTombstone(this.groupId)];
  }

  #countProtocols(member: Member, change: 1 | -1): void {
    this.leastMetadataBytes += change * leastBytesOf(member.protocols);
    for (const { name } of member.protocols) {
      const count = (this.protocolSupport.get(name) ?? 0) + change;
      if (count === 0) this.protocolSupport.delete(name);
      else this.protocolSupport.set(name, count);
    }
  }
}

// Reads the topics that a member subscribes to, for the protocol type "consumer". Every version of
// ConsumerProtocolSubscription begins like version 0: an int16 version, then the topics. So only that part is read. The
// client is free to choose these bytes, so unreadable bytes are not an error.

/** Returns the topics in a member's metadata, or null if the bytes are not a valid subscription. */
export function subscribedTopicsOf(metadata: Uint8Array): string[] | null {
  try {
    const reader = new ByteReader(metadata);
    if (reader.readInt16() < 0) return null;
    const count = reader.readArrayLength(2);
    if (count < 0) return null;
    const topics: string[] = [];
    for (let index = 0; index < count; index++) topics.push(reader.readString());
    return topics;
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

/** Whether `metadata` begins with the same topics as the valid subscription `known`. It decodes no names. */
function hasSameTopics(metadata: Uint8Array, known: Uint8Array): boolean {
  const view = viewOf(known);
  let end = 6;
  for (let count = view.getInt32(2); count > 0; count--) end += 2 + view.getInt16(end);
  return isSameList(metadata.subarray(0, end), known.subarray(0, end));
}
