/**
 * Collects the events of a shard's groups, and tracks running rebalances, commits and the heartbeats of members. Nothing
 * here is stored or influences a decision of the coordinator.
 */

import { firstOf } from "../../../../common/core/text/amounts.ts";
import { type Commit, type Group, isOfType } from "../group.ts";
import type { OffsetStore } from "../offsets/offset_store.ts";
import type { GroupConfig } from "../types.ts";
import {
  type AnyMember,
  instanceIdOf,
  isAwaited,
  isWaiting,
  membersOf,
  sessionTimeoutOf,
  subscriptionOf,
} from "./members.ts";
import type { ActivityEvent, Departure } from "./types.ts";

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
