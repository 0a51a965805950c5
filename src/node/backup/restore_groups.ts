/**
 * Gives the groups of a restored topic their committed offsets and the state of their jobs back. A group that has members,
 * or an offset of its own in the topic, is never moved.
 */

import { groupPermissions, topicPermissions } from "../../client/admin/access/permissions.ts";
import type { Cluster } from "../../client/cluster.ts";
import { BrokerError } from "../../client/errors.ts";
import { CONSUMER_PROTOCOL } from "../../client/group/consumer_protocol.ts";
import { GroupAdmin } from "../../client/group/group_admin.ts";
import type { OffsetToCommit } from "../../client/group/group_offsets.ts";
import { SHARE_PROTOCOL } from "../../client/group/start_offsets.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { compareTexts } from "../../common/core/collections/lists.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { isCoordinatorTopic } from "../../common/core/topic_names.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";
import { AclOperation } from "../../common/security/acl/names.ts";
import { OperationError } from "../../tools/admin/errors.ts";
import { offsetSteps, readGroup } from "../../tools/admin/groups/offset_step.ts";
import { carryOut } from "../../tools/admin/plan.ts";
import { readGroups } from "../restore/groups.ts";
import type { SavedTopic } from "./point.ts";
import { snapshotTopic } from "./point_snapshot.ts";
import type { Source } from "./saved_batches.ts";

export const NO_GROUPS_ADVICE = "To restore the topic without the offsets of its groups, pass --no-groups";

export interface SavedGroup {
  readonly group: string;
  readonly type: typeof CONSUMER_PROTOCOL | typeof SHARE_PROTOCOL;
  /** The start offset of a share group is -1 if no member has fetched from the partition. */
  readonly offsets: readonly OffsetToCommit[];
}

/** Reads the groups of some topics, sorted by name. `topics` also has the coordinators' topics. Throws `StoreError`. */
export async function readSavedGroups(
  { repository, platform }: Pick<Source, "repository" | "platform">,
  topics: readonly SavedTopic[],
): Promise<SavedGroup[]> {
  const chains = await repository.chains(
    topics.filter(({ name }) => isCoordinatorTopic(name)).map(({ id }) => id),
  );
  const source = { repository, platform, chains, onRead: () => {} };
  const { offsets, jobs } = await readGroups(topics.map((topic) => snapshotTopic(source, topic)));
  const all = [
    ...offsets.map(({ commit: { offset, metadata }, ...one }) => ({ ...one, saved: { offset, metadata } })),
    ...jobs.map(({ state: { startOffset, deliveryCompleteCount, stateBatches, checkpoint }, ...one }) => ({
      ...one,
      saved: { offset: startOffset, progress: { deliveryCompleteCount, stateBatches, checkpoint } },
    })),
  ].filter(({ topic }) => !isCoordinatorTopic(topic.name)).sort((one, other) =>
    compareTexts(one.group, other.group) || compareTexts(one.topic.name, other.topic.name) ||
    one.partition - other.partition
  );
  return Array.from(Map.groupBy(all, ({ group }) => group), ([group, ofGroup]) => ({
    group,
    type: "progress" in ofGroup[0]!.saved ? SHARE_PROTOCOL : CONSUMER_PROTOCOL,
    offsets: ofGroup.map(({ topic, partition, saved }) => ({ topic: topic.name, partition, ...saved })),
  }));
}

/**
 * Returns the groups that can get their offsets back, and warns of the consumer groups that have members. Throws if the
 * user may not set the offsets, or if workers would take the jobs before their state is back.
 */
export async function idleGroups(
  cluster: Cluster,
  groups: readonly SavedGroup[],
  warn: (text: string) => void,
): Promise<SavedGroup[]> {
  const topics = groups.flatMap(({ offsets }) => offsets[0]!.topic);
  for (const [topic, allows] of topics.length === 0 ? [] : await topicPermissions(cluster, topics)) {
    if (allows(AclOperation.READ) !== false) continue;
    throw new CommandError([
      `restoring the offsets of groups needs READ on topic "${topic}"`,
      NO_GROUPS_ADVICE,
    ]);
  }
  const idle = await mapConcurrently(groups, async (saved) => {
    const { group, type } = saved;
    if ((await groupPermissions(cluster, group))(AclOperation.READ) === false) {
      throw new CommandError([
        `restoring the offsets of group "${group}" needs READ on it`,
        NO_GROUPS_ADVICE,
      ]);
    }
    const { members, protocolType } = await new GroupAdmin(cluster, group).describe();
    if (members.length === 0) return [saved];
    if (type === SHARE_PROTOCOL && protocolType === SHARE_PROTOCOL) {
      throw new CommandError([
        `queue "${group}" has workers, which would run its finished jobs again; stop them during the restore`,
        NO_GROUPS_ADVICE,
      ]);
    }
    warn(unmovedText(saved, "it has members"));
    return [];
  });
  return idle.flat();
}

/** Sets the offsets of a group. Returns null, or why the group has not got all of them. */
export async function restoreGroup(cluster: Cluster, saved: SavedGroup): Promise<string | null> {
  const { group, type, offsets } = saved;
  try {
    const state = await readGroup(cluster, group);
    const committed = new Map(state.committed.map((one) => [keyOf(one), one.offset]));
    if (offsets.some((one) => (committed.get(keyOf(one)) ?? one.offset) !== one.offset)) {
      return unmovedText(saved, "it has read the topic during the restore");
    }
    const steps = await offsetSteps(cluster, state, { action: "commit", type, offsets, isRestore: true });
    for (const { error } of await carryOut(cluster, { steps })) if (error !== null) throw error;
    return null;
  } catch (error) {
    if (!(error instanceof BrokerError || error instanceof OperationError)) throw error;
    return unmovedText(saved, `the cluster refuses it (${error.message})`);
  }
}

function unmovedText({ group, offsets }: SavedGroup, reason: string): string {
  const saved = offsets.map(({ partition, offset }) => `${offset} in partition ${partition}`).join(", ");
  return `group "${group}" is not moved, because ${reason}; its offsets were ${saved}, which "sluice group reset" can set`;
}
