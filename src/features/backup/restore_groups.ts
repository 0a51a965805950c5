/**
 * Reads the groups of a topic from a restore point, and finds those that can get their offsets and the state of their
 * jobs back. A group that has members is never moved.
 */

import { groupPermissions, topicPermissions } from "../../client/admin/access/permissions.ts";
import { alterConfigs } from "../../client/admin/configs.ts";
import type { Cluster } from "../../client/cluster.ts";
import { BrokerError, mustSucceed } from "../../client/errors.ts";
import { CONSUMER_PROTOCOL } from "../../client/group/consumer_protocol.ts";
import { GroupAdmin } from "../../client/group/group_admin.ts";
import { SHARE_PROTOCOL } from "../../client/group/start_offsets.ts";
import { ConfigResourceType } from "../../common/protocol/config_resources.ts";
import { compareTexts } from "../../common/core/collections/lists.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { isCoordinatorTopic } from "../../common/core/topic_names.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";
import { AclOperation } from "../../common/security/acl/names.ts";
import { ownConfigs } from "../../tools/admin/cluster_file/configs.ts";
import { positionState } from "../../tools/admin/groups/redrive_position.ts";
import { type SavedGroup, unmovedText } from "../../tools/admin/groups/saved_offsets.ts";
import { readGroups } from "../restore/groups.ts";
import type { Configs, SavedTopic } from "./point.ts";
import { snapshotTopic } from "./point_snapshot.ts";
import type { Source } from "./saved_batches.ts";

export const NO_GROUPS_ADVICE = "To restore the topic without the offsets of its groups, pass --no-groups";

export interface ConfiguredGroup extends SavedGroup {
  /** They decide, for example, whether a queue waits for due times and skips aborted jobs. */
  readonly configs: Configs;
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
  groups: readonly ConfiguredGroup[],
  warn: (text: string) => void,
): Promise<ConfiguredGroup[]> {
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
    if (members.length === 0) {
      await restoreConfigs(cluster, saved, { validateOnly: true });
      if (protocolType === SHARE_PROTOCOL && await positionState(cluster, group) !== "none") {
        warn(
          `the jobs of queue "${group}" that were redriven after the point are not in the topic; ` +
            `"sluice group redrive ${group} --from" sends them again`,
        );
      }
      return [saved];
    }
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

/** Gives a group its saved configs, unless it has any of its own. */
export async function restoreConfigs(
  cluster: Cluster,
  { group, configs }: ConfiguredGroup,
  { validateOnly = false } = {},
): Promise<void> {
  const resource = { type: ConfigResourceType.GROUP, name: group };
  const changes = Object.entries(configs).map(([name, value]) => ({ name, value }));
  try {
    if (changes.length === 0 || (await ownConfigs(cluster, resource)).length > 0) return;
    const outcome = await alterConfigs(cluster, resource, changes, { validateOnly });
    mustSucceed(`cannot restore the configs of group "${group}"`, outcome);
  } catch (error) {
    throw error instanceof BrokerError ? new CommandError([error.message, NO_GROUPS_ADVICE]) : error;
  }
}
