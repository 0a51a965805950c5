/**
 * Collects the events of a shard's groups, and tracks running rebalances, commits and the heartbeats of members. Nothing
 * here is stored or influences a decision of the coordinator.
 */

import { isSameList } from "../../../../common/core/collections/lists.ts";
import { firstOf } from "../../../../common/core/text/amounts.ts";
import { AssignedGroup } from "../assigned/assigned_group.ts";
import { AWAY_EPOCH, MemberState } from "../assigned/member.ts";
import { subscribedTopicsOf } from "../classic/classic_group.ts";
import { type Commit, type Group, type GroupTypes, isOfType } from "../group.ts";
import type { OffsetStore } from "../offsets/offset_store.ts";
import type { GroupConfig, GroupRecord } from "../types.ts";
import { type ActivityEvent, type Departure, replacedBy } from "./events.ts";

const MAX_NAMES = 10;
const RESUME_NOTE =
  "the group resumes at its committed offsets; auto.offset.reset applies only to partitions without a valid one, " +
  "and 'sluice group reset' changes them";

interface MemberTimes {
  /** When the member joined, or first sent a heartbeat to this coordinator. */
  readonly joinedMs: number;
  heartbeatMs: number;
}

export class ActivityRecorder {
  /** The reasons of removals that take effect only when their records are committed. */
  readonly departures = new WeakMap<object, Departure>();
  readonly #nowMs: () => number;
  readonly #offsets: OffsetStore;
  readonly #rebalances = new WeakMap<Group, { readonly reason: string; readonly startMs: number }>();
  readonly #memberTimes = new WeakMap<Group, Map<string, MemberTimes>>();
  readonly #lastCommits = new WeakMap<Group, { readonly monotonicMs: number; readonly wallMs: number }>();
  readonly #progressMs = new WeakMap<Group, number>();
  #events: ActivityEvent[] = [];

  /** `nowMs` returns the monotonic time of the current step. */
  constructor(nowMs: () => number, offsets: OffsetStore) {
    this.#nowMs = nowMs;
    this.#offsets = offsets;
  }

  record(event: ActivityEvent): void {
    this.#events.push(event);
  }

  /** Returns and clears the events collected since the last call. */
  take(): ActivityEvent[] {
    return this.#events.splice(0);
  }

  onHeartbeat(group: Group | undefined, memberId: string): void {
    if (group === undefined || !membersOf(group).has(memberId)) return;
    let times = this.#memberTimes.get(group);
    if (times === undefined) this.#memberTimes.set(group, times = new Map());
    const heartbeatMs = this.#nowMs();
    const known = times.get(memberId);
    if (known === undefined) times.set(memberId, { joinedMs: heartbeatMs, heartbeatMs });
    else known.heartbeatMs = heartbeatMs;
  }

  /** Called for a valid commit, before the offset store has it. */
  onCommit(group: Group, { context, request }: Commit, wallMs: number): void {
    const { groupId, memberId } = request;
    this.#lastCommits.set(group, { monotonicMs: this.#nowMs(), wallMs });
    for (const { name: topic, partitions } of request.topics) {
      for (const { partitionIndex: partition, committedOffset } of partitions) {
        const before = this.#offsets.get(groupId, topic, partition)?.offset;
        if (before !== committedOffset || !this.#progressMs.has(group)) {
          this.#progressMs.set(group, this.#nowMs());
        }
        if (before === undefined || committedOffset >= before) continue;
        const reason = `from ${before} back to ${committedOffset}, so records will be read again`;
        const member = { ...context, memberId };
        return this.record({
          kind: "offsets-rewound",
          groupId,
          member,
          reason,
          details: { topic, partition },
        });
      }
    }
  }

  onJoined(group: Group, member: AnyMember): void {
    this.onHeartbeat(group, member.memberId);
    const topics = subscriptionOf(group, member);
    const details = {
      type: group.type,
      instanceId: instanceIdOf(member) ?? undefined,
      topics: firstOf(topics, MAX_NAMES) || undefined,
      ...group.members.size <= 1 && this.#resumptionOf(group, topics),
    };
    this.record({ kind: "joined", groupId: group.groupId, member, reason: "", details });
  }

  /** Compares a member's subscription with its previous one. Records a difference, and returns whether there is one. */
  onSubscribed(group: Group, member: AnyMember, previous: readonly string[]): boolean {
    const topics = subscriptionOf(group, member);
    const namesNotIn = (names: readonly string[], others: ReadonlySet<string>) =>
      firstOf(names.filter((name) => !others.has(name)), MAX_NAMES) || undefined;
    const details = {
      added: namesNotIn(topics, new Set(previous)),
      removed: namesNotIn(previous, new Set(topics)),
    };
    if (details.added === undefined && details.removed === undefined) return false;
    this.record({ kind: "resubscribed", groupId: group.groupId, member, reason: "", details });
    return true;
  }

  /** The log fields that say where the first member of a group begins to read; null without committed offsets. */
  #resumptionOf({ groupId }: Group, topics: readonly string[]) {
    const offsets = this.#offsets.group(groupId);
    const committed = [...new Set(topics)].flatMap((topic) =>
      Array.from(
        offsets.get(topic) ?? [],
        ([partition, { offset }]) => `${topic}-${partition} at offset ${offset}`,
      )
    );
    return committed.length === 0 ? null : { committed: firstOf(committed, MAX_NAMES), note: RESUME_NOTE };
  }

  onDeparted(group: Group, member: AnyMember, departure: Departure): void {
    const sinceMs = this.#memberTimes.get(group)?.get(member.memberId)?.joinedMs ?? -Infinity;
    this.#memberTimes.get(group)?.delete(member.memberId);
    const lacksCommit = group.protocolType === "consumer" &&
      (this.#lastCommits.get(group)?.monotonicMs ?? -Infinity) < sinceMs;
    const uncommitted = lacksCommit && { uncommitted: { topics: subscriptionOf(group, member), sinceMs } };
    const details = { instanceId: instanceIdOf(member) ?? undefined, members: group.members.size };
    this.record({ ...departure, groupId: group.groupId, member, details, ...uncommitted });
  }

  /** A rebalance that restarts before it has finished keeps its first reason and start time. */
  onRebalanceStarted(group: Group, reason: string): void {
    if (group.members.size === 0 || this.#rebalances.has(group)) return;
    this.#rebalances.set(group, { reason, startMs: this.#nowMs() });
    this.record({ kind: "rebalancing", groupId: group.groupId, reason });
  }

  /** Called when a group is stable or empty. */
  onSettled(group: Group): void {
    const rebalance = this.#rebalances.get(group);
    this.#rebalances.delete(group);
    if (rebalance === undefined || group.members.size === 0) return;
    this.record({
      kind: "rebalanced",
      groupId: group.groupId,
      reason: rebalance.reason,
      durationMs: Math.round(this.#nowMs() - rebalance.startMs),
      details: {
        generation: group.epoch,
        members: group.members.size,
        assignor: isOfType(group, "classic") ? group.protocolName : undefined,
      },
    });
  }

  /** The current state of a group, in the form of a DescribeGroupActivity response. */
  describe(group: Group, { config, nowMs }: { readonly config: GroupConfig; readonly nowMs: number }) {
    const since = (timeMs: number | undefined) => timeMs === undefined ? -1 : Math.round(nowMs - timeMs);
    const timesOf = ({ memberId }: AnyMember) => this.#memberTimes.get(group)?.get(memberId);
    return {
      commitAgeMs: since(this.#lastCommits.get(group)?.monotonicMs),
      progressAgeMs: since(this.#progressMs.get(group)),
      commitTimestamp: this.#lastCommits.get(group)?.wallMs ?? -1,
      rebalancingMs: since(this.#rebalances.get(group)?.startMs),
      members: Array.from(membersOf(group).values(), (member) => ({
        memberId: member.memberId,
        heartbeatAgeMs: isWaiting(member) ? 0 : since(timesOf(member)?.heartbeatMs),
        joinAgeMs: since(timesOf(member)?.joinedMs),
        clientId: member.clientId,
        clientHost: member.clientHost,
        sessionTimeoutMs: sessionTimeoutOf(group, member, config),
        isAwaited: isAwaited(group, member),
      })),
    };
  }
}

// Derives the events of consumer, share and streams groups. These groups change only when their records are committed,
// so comparing a group before and after a write finds every change, and none for a write that has failed.

const AWAY_REASON = "a static member keeps its partitions until it returns or its session expires";

interface MemberChange {
  readonly before: AnyMember | undefined;
  readonly after: AnyMember | undefined;
}

/** Call this before a write. The returned function takes the group after the write, and records the differences. */
export function watchWrite(
  activity: ActivityRecorder,
  { group: previous, records }: {
    readonly group: Group | undefined;
    readonly records: readonly GroupRecord[];
  },
): (group: Group | undefined) => void {
  const memberIds = [...new Set(records.flatMap(({ key }) => "memberId" in key ? [key.memberId] : []))];
  const before = memberIds.map((id) => previous && membersOf(previous).get(id));
  const epoch = previous?.epoch;
  const hash = metadataHashOf(previous);
  return (group) => {
    if (group === undefined) return;
    const changes = memberIds.map((id, index) => ({
      before: before[index],
      after: membersOf(group).get(id),
    }));
    const [memberReason] = recordMemberChanges(activity, group, changes);
    if (group.type === "classic") return;
    if (group !== previous || group.epoch !== epoch) {
      const otherReason = metadataHashOf(group) === hash
        ? "the settings of the assignment or the assignable partitions changed"
        : "a subscribed topic was created, deleted or given more partitions";
      activity.onRebalanceStarted(group, memberReason ?? otherReason);
    }
    if (isSettled(group)) activity.onSettled(group);
  };
}

/** Records the members that joined or left. Returns the changes that may have caused a rebalance. */
function recordMemberChanges(
  activity: ActivityRecorder,
  group: Group,
  changes: readonly MemberChange[],
): string[] {
  const reasons: string[] = [];
  const newcomer = changes.find(({ before, after }) => before === undefined && after !== undefined)?.after;
  for (const { before, after } of changes) {
    if (before === after) continue;
    if (after === undefined) {
      const departure = newcomer === undefined ? activity.departures.get(before!) : replacedBy(newcomer);
      if (departure === undefined) continue;
      activity.onDeparted(group, before!, departure);
      reasons.push(`${before!.memberId}: ${departure.reason}`);
    } else if (before === undefined || (isAway(before) && !isAway(after))) {
      activity.onJoined(group, after);
      reasons.push(`${after.memberId}: new member`);
    } else if (isAway(after) && !isAway(before)) {
      activity.onDeparted(group, after, { kind: "left", reason: AWAY_REASON });
    } else if (!isSameList(subscriptionOf(group, before), subscriptionOf(group, after))) {
      activity.onSubscribed(group, after, subscriptionOf(group, before));
      reasons.push(`${after.memberId}: subscription changed`);
    }
  }
  return reasons;
}

function isAway(member: AnyMember): boolean {
  return "epoch" in member && member.epoch === AWAY_EPOCH;
}

function metadataHashOf(group: Group | undefined): unknown {
  return group !== undefined && "metadataHash" in group ? group.metadataHash : undefined;
}

function isSettled(group: Group): boolean {
  // A share group is Stable even while its next assignment is pending.
  if (isOfType(group, "share")) return group.assignmentEpoch >= group.epoch;
  return group.members.size === 0 || group.state === "Stable";
}

// A common view of the members of all group types.

export type AnyMember = NonNullable<ReturnType<GroupTypes[keyof GroupTypes]["members"]["get"]>>;

export function membersOf(group: Group): ReadonlyMap<string, AnyMember> {
  return (group as GroupTypes[keyof GroupTypes]).members;
}

function instanceIdOf(member: AnyMember): string | null {
  if ("groupInstanceId" in member) return member.groupInstanceId;
  return "instanceId" in member ? member.instanceId : null;
}

/** The topics and the pattern that a member subscribes to, as far as the coordinator knows them. */
export function subscriptionOf(group: Group, member: AnyMember): readonly string[] {
  if ("pattern" in member && member.pattern !== "") return [...member.topicNames, member.pattern];
  if ("topicNames" in member) return member.topicNames;
  const protocol = "protocols" in member && group.protocolType === "consumer"
    ? member.protocols[0]
    : undefined;
  return (protocol && subscribedTopicsOf(protocol.metadata)) ?? [];
}

function sessionTimeoutOf({ type, groupId }: Group, member: AnyMember, config: GroupConfig): number {
  if ("sessionTimeoutMs" in member) return member.sessionTimeoutMs;
  if ("classic" in member && member.classic !== null) return member.classic.sessionTimeoutMs;
  return config[type as Exclude<typeof type, "classic">].sessionTimeoutMs(groupId);
}

/** Whether the group's rebalance cannot finish until this member acts. */
function isAwaited(group: Group, member: AnyMember): boolean {
  if (isOfType(group, "classic") && "awaitingJoin" in member) {
    if (group.state === "PreparingRebalance") return member.awaitingJoin === null;
    return group.state === "CompletingRebalance" && group.pendingSync.has(member.memberId);
  }
  if (!(group instanceof AssignedGroup && "state" in member)) return false;
  return member.state === MemberState.UNREVOKED || member.epoch < group.assignmentEpoch;
}

/** Whether the member waits for a JoinGroup or SyncGroup response, and therefore sends no heartbeats. */
function isWaiting(member: AnyMember): boolean {
  return "awaitingJoin" in member && (member.awaitingJoin !== null || member.awaitingSync !== null);
}
