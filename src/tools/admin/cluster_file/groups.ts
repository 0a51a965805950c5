/**
 * The section `groups` of a cluster file: the configs of groups, such as the retries of a share group. It never creates
 * or deletes a group. With `--prune`, configs that the file omits are reset, also on groups that it does not list.
 */

import { listGroups } from "../../../client/group/group_admin.ts";
import { groupsWithConfigs } from "../../../client/admin/configs.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { groupTable } from "../../../common/config/table.ts";
import { groupId } from "../fields.ts";
import { exportedConfigs, ownConfigs, planConfigs, WantedConfigs } from "./configs.ts";
import { isPruned, type Section, type Target } from "./section.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";
import { concurrent } from "../plan.ts";
import { clusterPermissions } from "../../../client/admin/access/permissions.ts";
import { AclOperation } from "../../../common/security/acl/names.ts";

const resourceOf = (name: string) => ({ type: ConfigResourceType.GROUP, name });

async function configuredGroups(
  { cluster, note }: Target,
  { onlyVisibleGroups = false } = {},
): Promise<string[]> {
  const names = await groupsWithConfigs(cluster, { onlyVisibleGroups });
  if (names === null) note("group configs are skipped: brokers before Kafka 4.1 cannot list them");
  return names ?? [];
}

export const groupsSection: Section = {
  read(section, sources) {
    const wanted = new Map([...section.entries()].map(([name, field]) => {
      const configs = new WantedConfigs(field.fields(["configs"]).configs, groupTable, sources);
      return [field.parsed(() => groupId.read(name)), { field, configs }];
    }));
    const unnamed = { field: section, configs: new WantedConfigs(undefined, groupTable, sources) };
    return async (options) => {
      const listing = { onlyVisibleGroups: options.scope !== null };
      const others = (options.prune ? await section.requested(configuredGroups(options, listing)) : [])
        .filter((name) => isPruned(options, name));
      // Workers set the configs of their group themselves. Without them, they would drop failed jobs and run aborted ones.
      const groups = options.prune ? await section.requested(listGroups(options.cluster)) : [];
      const queues = new Set(
        groups.filter(({ type }) => type.toLowerCase() === "share").map((one) => one.groupId),
      );
      const steps = await mapConcurrently(new Set([...wanted.keys(), ...others]), (name) => {
        const { field, configs } = wanted.get(name) ?? unnamed;
        const own = queues.has(name) ? { ...options, prune: false, beyond() {} } : options;
        return field.requested(planConfigs(configs, resourceOf(name), own));
      });
      return concurrent(steps.flat());
    };
  },
  async export(target, variables) {
    const names = await configuredGroups(target, { onlyVisibleGroups: true });
    if ((await clusterPermissions(target.cluster))(AclOperation.DESCRIBE_CONFIGS) !== true) {
      target.note(
        "the export may be incomplete: it contains only the groups that this user is authorized to see",
      );
    }
    const own = await mapConcurrently(names, (name) => ownConfigs(target.cluster, resourceOf(name)));
    return new Map(
      names.flatMap((name, index) =>
        own[index]!.length === 0 ? [] : [[name, { configs: exportedConfigs(own[index]!, variables) }]]
      ),
    );
  },
};
