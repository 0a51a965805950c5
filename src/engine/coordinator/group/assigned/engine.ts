/**
 * The steps that consumer, share and streams groups have in common. A change of members or topics increases the group
 * epoch. A later heartbeat runs the assignor for that epoch, and the targets that differ are written to the log. The
 * group types differ in what increases the epoch, in their assignors, and in the format of their records.
 */

import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { GroupRecord } from "../types.ts";
import type { Target } from "./member.ts";
import { sameAssignment } from "./targets.ts";

/** The committed state of a group whose coordinator assigns the work. */
interface GroupWithTargets<Key> {
  readonly type: "consumer" | "share" | "streams";
  readonly groupId: string;
  readonly epoch: number;
  readonly members: ReadonlyMap<string, unknown>;
  readonly targets: ReadonlyMap<string, Target<Key>>;
  readonly assignmentEpoch: number;
  readonly assignmentTimestampMs: number;
}

/** Builds the records of one group type. */
export interface RecordFormat<Key> {
  memberTombstones(groupId: string, memberId: string): readonly GroupRecord[];
  targetRecord(groupId: string, memberId: string, target: Target<Key>): GroupRecord;
  targetsRecord(groupId: string, assignmentEpoch: number, timestampMs: number): GroupRecord;
}

interface Reassignment<Key> {
  /** The group epoch after the current step. */
  readonly epoch: number;
  readonly format: RecordFormat<Key>;
  /** The records of the current step. Those of the new targets are added. */
  readonly records: GroupRecord[];
  readonly assign: () => PlainSteps<ReadonlyMap<string, Target<Key>>>;
}

/**
 * Computes the target assignments for `epoch`. Returns null if the group has them already, or if the assignment
 * interval has not passed.
 */
export function* reassign<Key>(
  shard: GroupShardState,
  group: GroupWithTargets<Key>,
  { epoch, format, records, assign }: Reassignment<Key>,
): PlainSteps<ReadonlyMap<string, Target<Key>> | null> {
  const { type, groupId, assignmentTimestampMs: lastMs } = group;
  if (group.assignmentEpoch >= epoch) return null;
  const { wallMs } = shard.now;
  const isDue = lastMs === 0 || wallMs < lastMs ||
    wallMs >= lastMs + shard.config[type].assignmentIntervalMs(groupId);
  if (!isDue) return null;
  const targets = yield* assign();
  for (const [memberId, target] of targets) {
    const before = group.targets.get(memberId);
    if (before !== undefined && sameAssignment(before, target)) continue;
    records.push(format.targetRecord(groupId, memberId, target));
  }
  records.push(format.targetsRecord(groupId, epoch, wallMs));
  return targets;
}

/**
 * Returns the records that remove members. `nextEpoch` has the records that increase the group epoch. The work of the
 * members is reassigned at the next heartbeat of a remaining member. If none remains, the assignment is complete.
 */
export function removalRecords<Key>(
  { groupId, epoch, members }: GroupWithTargets<Key>,
  memberIds: readonly string[],
  { format, nextEpoch }: { readonly format: RecordFormat<Key>; readonly nextEpoch: readonly GroupRecord[] },
): GroupRecord[] {
  const records = memberIds.flatMap((memberId) => format.memberTombstones(groupId, memberId)).concat(
    nextEpoch,
  );
  if (members.size === memberIds.length) records.push(format.targetsRecord(groupId, epoch + 1, 0));
  return records;
}
