/**
 * Computes the next state of a consumer group member (KIP-848) from the committed state and the member's heartbeat.
 * This may also bump the group epoch and compute new target assignments for all members. The group itself is not
 * changed: the caller writes the returned records.
 */

import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import type { TopicsImage } from "../../../../common/metadata/image.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { GroupRecord } from "../types.ts";
import { MemberState } from "../assigned/member.ts";
import type { ConsumerMember } from "./consumer_group.ts";
import { Draft, preferredAssignor } from "./draft.ts";
import { type Admitted, heldOf } from "./membership.ts";
import { reconcile } from "../assigned/reconcile.ts";
import type { NamedPartitions } from "./changeover/embedded.ts";
import { currentRecord, memberRecord, targetRecord } from "./records/records.ts";
import { memberTombstones } from "./records/tombstones.ts";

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
