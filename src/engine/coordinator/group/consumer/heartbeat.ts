/**
 * ConsumerGroupHeartbeat (KIP-848). A member uses this request to join, to report its subscription and partitions, to
 * receive its assignment, and to leave. Each step reads the committed state and produces records. The response and the
 * group's next step wait until these records are committed.
 */

import { isSameList } from "../../../../common/core/collections/lists.ts";
import type { Uuid } from "../../../../common/core/ids.ts";
import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import type { TopicsImage } from "../../../../common/metadata/image.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from "../../../../common/protocol/messages/68_consumer_group_heartbeat.ts";
import { appendErrorToResponse } from "../../in_flight.ts";
import { isRefusal, type Refusal, refuse } from "../../refusal.ts";
import { leftBy } from "../activity/events.ts";
import { findJoining, findSender, findStaying, type FoundMember } from "../assigned/assigned_group.ts";
import { reassign, type RecordFormat, removalRecords } from "../assigned/engine.ts";
import {
  AWAY_EPOCH,
  awayMember,
  type Held,
  MemberState,
  NO_PARTITIONS,
  type Owned,
  reconcile,
  sameOwned,
  withHeartbeat,
} from "../assigned/member.ts";
import { joinedNames, metadataHashOf, subscriptionOf, topicIdsOf } from "../assigned/subscriptions.ts";
import { keepAlive } from "../assigned/timers.ts";
import { groupTombstone } from "../records.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { Assignment, ConsumerHeartbeat, GroupRecord } from "../types.ts";
import { type Assignor, assignors } from "./assignors.ts";
import { downgrade, type FoundGroup, type NamedPartitions, upgraded } from "./changeover.ts";
import {
  ConsumerGroup,
  type ConsumerMember,
  type MatchedPattern,
  memberTombstones,
  patternTombstone,
} from "./consumer_group.ts";
import {
  currentRecord,
  groupRecord,
  memberRecord,
  patternRecord,
  targetRecord,
  targetsRecord,
} from "./records.ts";

export function* stepConsumerHeartbeat(shard: GroupShardState, event: ConsumerHeartbeat): PlainSteps<void> {
  const { token, request } = event;
  const { topics } = shard;
  if (topics === null) return shard.reply(token, heartbeatError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));
  if (request.memberEpoch < 0) return leave(shard, event);
  const admitted = admit(shard, request);
  if (isRefusal(admitted)) return shard.reply(token, refused(admitted));
  const updated = updatedFrom(admitted, event);
  const { topicPartitions: held } = request;
  const { records, member } = yield* planStep(shard, admitted, {
    updated,
    held,
    topics,
    matches: event.matches,
  });
  const { groupId } = request;
  const isFullRequest = request.rebalanceTimeoutMs !== -1 && request.topicPartitions !== null &&
    (request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null);
  const sendsAssignment = request.memberEpoch === 0 || isFullRequest ||
    !sameOwned(admitted.member.assigned, member.assigned);
  const response: ConsumerGroupHeartbeatResponse = {
    errorCode: ErrorCode.NONE,
    memberId: member.memberId,
    memberEpoch: member.epoch,
    heartbeatIntervalMs: shard.config.consumer.heartbeatIntervalMs(groupId),
    assignment: sendsAssignment ? { topicPartitions: namedPartitions(member.assigned) } : null,
  };
  const respond = () => {
    const group = shard.groupOf(groupId, "consumer")!;
    group.seenTopics = topics;
    for (const pattern of event.matches.keys()) {
      const matched = group.patterns.get(pattern);
      if (matched === undefined) continue;
      matched.timestampMs = shard.now.wallMs;
      matched.topicsVersion = event.topicsVersion;
    }
    keepAlive(shard, group, member);
    shard.reply(token, response);
  };
  if (records.length === 0) return respond();
  shard.write(groupId, records, (errorCode) => {
    if (errorCode === ErrorCode.NONE) respond();
    else shard.reply(token, heartbeatError(appendErrorToResponse(errorCode)));
  });
}

export function heartbeatError(errorCode: number, errorMessage?: string): ConsumerGroupHeartbeatResponse {
  const nothing = { memberEpoch: 0, heartbeatIntervalMs: 0 };
  return errorMessage === undefined ? { errorCode, ...nothing } : { errorCode, errorMessage, ...nothing };
}

function refused({ errorCode, errorMessage }: Refusal): ConsumerGroupHeartbeatResponse {
  return heartbeatError(errorCode, errorMessage);
}

/** Returns the member updated from its heartbeat, or the same object if nothing has changed. */
function updatedFrom({ group, member }: Admitted, event: ConsumerHeartbeat): ConsumerMember {
  const { subscribedTopicNames: names, subscribedTopicRegex, serverAssignor } = event.request;
  return withHeartbeat(member, event, {
    topicNames: names === null ? member.topicNames : subscriptionOf(names, { group, member }),
    pattern: subscribedTopicRegex ?? member.pattern,
    assignor: serverAssignor ?? member.assignor,
  });
}

/** Removes the member. A static member that leaves temporarily (epoch -2) stays and keeps its partitions. */
function leave(shard: GroupShardState, event: ConsumerHeartbeat): void {
  const { token, request } = event;
  const { groupId, memberEpoch } = request;
  const found = findLeaving(shard, request);
  if (isRefusal(found)) return shard.reply(token, refused(found));
  const { group, member } = found;
  const left = { errorCode: ErrorCode.NONE, memberId: member.memberId, memberEpoch, heartbeatIntervalMs: 0 };
  const onSettled = shard.replyWhenSettled(token, left, heartbeatError);
  if (memberEpoch !== AWAY_EPOCH || request.instanceId === null) {
    shard.activity.departures.set(member, leftBy(member, event.context));
    return removeMembers(shard, group, [member.memberId], onSettled);
  }
  shard.write(groupId, [currentRecord(groupId, awayMember(member))], onSettled);
}

function namedPartitions(owned: Owned) {
  return Array.from(owned, ([topicId, partitions]) => ({
    topicId,
    partitions: [...partitions.keys()].sort((one, other) => one - other),
  }));
}

// Finds the consumer group and the member of a heartbeat. The errors have Kafka's messages.

/** A member and its group, in their state before the heartbeat. */
export interface Admitted extends FoundGroup, FoundMember<ConsumerMember> {}

/** Finds and validates the group and the member of a heartbeat that is not a leave request. */
function admit(shard: GroupShardState, request: ConsumerGroupHeartbeatRequest): Admitted | Refusal {
  const { groupId, memberEpoch, instanceId, topicPartitions } = request;
  const found = memberEpoch === 0 ? groupToJoin(shard, groupId) : groupOf(shard, groupId);
  if (isRefusal(found)) return found;
  const member = memberEpoch === 0
    ? findJoining(
      found.group,
      { memberId: request.memberId || shard.newUuid(), instanceId },
      shard.config.consumer,
    )
    : findStaying(found.group, request, topicPartitions && heldOf(topicPartitions));
  return isRefusal(member) ? member : { ...found, ...member };
}

function heldOf(named: NamedPartitions): Held<Uuid> {
  return named.map(({ topicId, partitions }) => [topicId, partitions]);
}

/** Finds the member that leaves its group with this heartbeat. */
function findLeaving(
  shard: GroupShardState,
  request: ConsumerGroupHeartbeatRequest,
): Pick<Admitted, "group" | "member"> | Refusal {
  const found = groupOf(shard, request.groupId, `Group ${request.groupId} not found.`);
  if (isRefusal(found)) return found;
  const member = findSender(found.group, request);
  return isRefusal(member) ? member : { group: found.group, member };
}

/**
 * Returns the group for a joining member. A new group, or one converted from a classic group, exists in the shard only
 * after the caller's records are committed.
 */
function groupToJoin(shard: GroupShardState, groupId: string): FoundGroup | Refusal {
  if (!shard.groups.has(groupId)) return { group: new ConsumerGroup(groupId), begins: [] };
  const classic = shard.groupOf(groupId, "classic");
  if (classic === undefined) return groupOf(shard, groupId);
  if (classic.state === "Empty") {
    return { group: new ConsumerGroup(groupId), begins: classic.persisted ? [groupTombstone(groupId)] : [] };
  }
  return upgraded(shard, classic);
}

function groupOf(shard: GroupShardState, groupId: string, missing = `Consumer group ${groupId} not found.`) {
  const group = shard.groupOf(groupId, "consumer");
  if (group !== undefined) return { group, begins: [] };
  if (!shard.groups.has(groupId)) return refuse(shard.errorForMemberOf(groupId), missing);
  return refuse(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a consumer group.`);
}

// Computes the next state of a consumer group member (KIP-848) from the committed state and the member's heartbeat.
// This may also bump the group epoch and compute new target assignments for all members. The group itself is not
// changed: the caller writes the returned records.

/** The input of {@link planStep}: the member's data from its heartbeat, and the cluster's topics. */
export interface MemberUpdate {
  readonly updated: ConsumerMember;
  /** The partitions that the member reports as owned; null if its heartbeat omits the list. */
  readonly held: NamedPartitions | null;
  readonly topics: TopicsImage;
  /** The matching topics of each pattern that was evaluated for this heartbeat. */
  readonly matches: ReadonlyMap<string, readonly string[]>;
}

/** Computes a member's next state after a heartbeat, and the records that store it. */
export function* planStep(
  shard: GroupShardState,
  { group, member: before, isNew, replaces, begins }: Admitted,
  { updated, held, topics, matches }: MemberUpdate,
): PlainSteps<{ readonly records: readonly GroupRecord[]; readonly member: ConsumerMember }> {
  const { groupId } = group;
  const isUnchanged = updated === before && !isNew && matches.size === 0 && group.seenTopics === topics &&
    group.assignmentEpoch >= group.epoch;
  if (isUnchanged && updated.state === MemberState.STABLE && updated.epoch === group.assignmentEpoch) {
    return { records: [], member: updated };
  }
  const records = [...begins];
  const draft = new Draft(shard, group, topics, records);
  if (replaces !== null) {
    draft.replace(replaces, updated.memberId);
    records.push(...memberTombstones(groupId, replaces.memberId));
  }
  draft.members.set(updated.memberId, updated);
  if (updated !== before || isNew) records.push(memberRecord(groupId, updated));
  if (replaces !== null) {
    records.push(targetRecord(groupId, updated.memberId, draft.targetOf(updated.memberId)));
  }

  const hasNewMatches = draft.match(matches);
  const isNewSubscription = updated.topicNames !== before.topicNames || updated.pattern !== before.pattern;
  const isNewAssignor =
    preferredAssignor(group.members.values()) !== preferredAssignor(draft.members.values());
  draft.advance(isNewSubscription || hasNewMatches || isNewAssignor);
  yield* draft.assign();
  const member = yield* reconcile(updated, {
    epoch: draft.assignmentEpoch,
    target: draft.targetOf(updated.memberId),
    keys: draft.topicIdsOf(updated),
    isNewSubscription,
    held: held && heldOf(held),
    isOwned: (topicId, partition) => group.ownerOf(topicId, partition) !== undefined,
  });
  if (member !== updated || isNew) records.push(currentRecord(groupId, member));
  return { records, member };
}

/**
 * Removes members that leave, time out, or do not give up revoked partitions. If only classic members remain, the group
 * is converted to a classic group where possible.
 */
export function removeMembers(
  shard: GroupShardState,
  group: ConsumerGroup,
  memberIds: readonly string[],
  onSettled: (errorCode: number) => void = () => {},
): void {
  if (downgrade(shard, group, memberIds, onSettled)) return;
  const { groupId } = group;
  const nextEpoch: GroupRecord[] = [];
  // Without topic metadata, the metadata hash cannot be recomputed, so only the group epoch is bumped.
  if (shard.topics === null) nextEpoch.push(groupRecord(groupId, group.epoch + 1, group.metadataHash));
  else {
    const draft = new Draft(shard, group, shard.topics, nextEpoch);
    for (const memberId of memberIds) draft.members.delete(memberId);
    draft.match(new Map());
    draft.advance(true);
  }
  shard.write(groupId, removalRecords(group, memberIds, { format: CONSUMER_RECORDS, nextEpoch }), onSettled);
}

// Computes the log records for a membership change of a consumer group. It works on a copy of the group's committed
// state. A change can remove unused subscription patterns, increase the group epoch and reassign partitions.

const CONSUMER_RECORDS: RecordFormat<Uuid> = { memberTombstones, targetRecord, targetsRecord };

class Draft {
  readonly group: ConsumerGroup;
  readonly records: GroupRecord[];
  readonly members: Map<string, ConsumerMember>;
  readonly patterns: Map<string, MatchedPattern>;
  epoch: number;
  /** The group epoch of the current target assignment. */
  assignmentEpoch: number;
  readonly #shard: GroupShardState;
  readonly #topics: TopicsImage;
  /** The new target assignments by member id. They override the group's committed ones. */
  readonly #targets = new Map<string, Assignment>();

  constructor(
    shard: GroupShardState,
    group: ConsumerGroup,
    topics: TopicsImage,
    records: GroupRecord[] = [],
  ) {
    this.#shard = shard;
    this.group = group;
    this.#topics = topics;
    this.records = records;
    this.members = new Map(group.members);
    this.patterns = new Map(group.patterns);
    this.epoch = group.epoch;
    this.assignmentEpoch = group.assignmentEpoch;
  }

  targetOf(memberId: string): Assignment {
    return this.#targets.get(memberId) ?? this.group.targets.get(memberId) ?? NO_PARTITIONS;
  }

  /** Replaces the old entry of a static member that has rejoined with the new id `memberId`. */
  replace(before: ConsumerMember, memberId: string): void {
    const target = this.targetOf(before.memberId);
    this.members.delete(before.memberId);
    this.#targets.set(memberId, target);
  }

  /**
   * Updates the list of matching topics for each member's pattern, and removes unused patterns. Returns whether any
   * list has changed.
   */
  match(matches: ReadonlyMap<string, readonly string[]>): boolean {
    const { groupId } = this.group;
    const used = new Set([...this.members.values()].map(({ pattern }) => pattern));
    let isNew = false;
    for (const [pattern, topics] of matches) {
      if (pattern === "" || !used.has(pattern)) continue;
      const before = this.patterns.get(pattern)?.topics;
      if (before !== undefined && isSameList(before, topics)) continue;
      const matched = { topics, timestampMs: this.#shard.now.wallMs, topicsVersion: null };
      this.patterns.set(pattern, matched);
      isNew = true;
      this.records.push(patternRecord(groupId, pattern, matched));
    }
    for (const pattern of this.patterns.keys()) {
      if (used.has(pattern)) continue;
      this.patterns.delete(pattern);
      this.records.push(patternTombstone(groupId, pattern));
    }
    return isNew;
  }

  /**
   * Increases the group epoch if the caller reports a change (`isChanged`), or if the metadata of the subscribed topics
   * has changed.
   */
  advance(isChanged: boolean): void {
    const { group } = this;
    const hash = metadataHashOf(this.#topics, group.subscribed.of(this.members, this.patterns.values()));
    if (!isChanged && hash === group.metadataHash) return;
    this.epoch++;
    this.records.push(groupRecord(group.groupId, this.epoch, hash));
    if (!group.hasPartitionMetadata) return;
    this.records.push({ type: "partitionMetadata", key: { groupId: group.groupId }, value: null });
  }

  /** Computes a new target assignment if the group epoch has advanced and the assignment interval has passed. */
  *assign(): PlainSteps<void> {
    const { group, epoch, records } = this;
    const assign = () => this.#runAssignor();
    const targets = yield* reassign(this.#shard, group, { epoch, format: CONSUMER_RECORDS, records, assign });
    if (targets === null) return;
    for (const [memberId, target] of targets) this.#targets.set(memberId, target);
    this.assignmentEpoch = epoch;
  }

  #runAssignor() {
    const subscribers = Array.from(this.members.values(), (member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      topicIds: this.topicIdsOf(member),
      before: this.targetOf(member.memberId),
    }));
    return this.#assignor()(subscribers, (id) => this.#topics.byId.get(id)?.partitions.length ?? 0);
  }

  /**
   * Returns the existing topics that a member subscribes to. Members with equal subscriptions share one set. The
   * patterns must be matched before this call.
   */
  topicIdsOf({ topicNames, pattern }: ConsumerMember): ReadonlySet<Uuid> {
    return topicIdsOf(this.#topics, joinedNames(topicNames, this.patterns.get(pattern)?.topics ?? []));
  }

  /**
   * The assignor that most members prefer. Falls back to the first configured assignor when no member has a preference,
   * and to `uniform` when the name is unknown.
   */
  #assignor(): Assignor {
    const { assignors: names } = this.#shard.config.consumer;
    return assignors.get(preferredAssignor(this.members.values()) ?? names[0]!) ?? assignors.get("uniform")!;
  }
}

/** The assignor that most members prefer; null when none prefers any. */
export function preferredAssignor(members: Iterable<ConsumerMember>): string | null {
  const votes = new Map<string, number>();
  for (const { assignor } of members) {
    if (assignor !== null) votes.set(assignor, (votes.get(assignor) ?? 0) + 1);
  }
  let preferred: string | null = null;
  for (const [name, count] of votes) {
    if (preferred === null || count > votes.get(preferred)!) preferred = name;
  }
  return preferred;
}
