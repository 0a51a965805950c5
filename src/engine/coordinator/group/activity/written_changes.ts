/**
 * Derives the events of consumer, share and streams groups. These groups change only when their records are committed,
 * so comparing a group before and after a write finds every change, and none for a write that has failed.
 */

import { isSameList } from "../../../../common/core/collections/lists.ts";
import { AWAY_EPOCH } from "../assigned/member.ts";
import { type Group, isOfType } from "../group.ts";
import type { GroupRecord } from "../types.ts";
import { replacedBy } from "./departures.ts";
import { type AnyMember, membersOf, subscriptionOf } from "./members.ts";
import type { ActivityRecorder } from "./recorder.ts";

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
