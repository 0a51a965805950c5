/** `sluice group delete`. */

import { deleteGroup, deleteGroupOffsets } from "../../tools/admin/groups/change.ts";
import { BrokerError } from "../../client/errors.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { defineCommand } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { dryRunFlag, forceFlag, resultFlags } from "../shared/connection/flags.ts";
import { message, multiple, option, toggle } from "../shared/values/options.ts";
import { chosenTopic, groupNames } from "../shared/group_names.ts";
import { runPlan } from "../shared/change.ts";
import { concurrent, planOf, type Step } from "../../tools/admin/plan.ts";
import { mapConcurrently, OWN_CONNECTIONS } from "../../common/core/work/concurrently.ts";

export const deleteCommand = defineCommand({
  options: {
    names: groupNames,
    ifExists: toggle("--if-exists", message`Skip groups that do not exist.`),
    topics: multiple(option("--topic", chosenTopic, {
      description: message`Delete only the offsets of this topic, which no member may read. May be repeated.`,
    })),
    force: forceFlag,
    dryRun: dryRunFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Deletes groups with their committed offsets. Refuses groups that have members, and without --force those of stream applications with stores. This cannot be undone.`,
  examples: [
    ["sluice group delete orders-app", "Delete a group"],
    ["sluice group delete orders-app --topic payments", "Delete its offsets of one topic"],
    [
      "sluice group list --state empty | cut -f1 | tr '\\n' '\\0' |\n    xargs -0 sluice group delete --",
      "Delete all empty groups",
    ],
  ],
  async run(options, context) {
    const { names, topics, ifExists, force, dryRun } = options;
    return await withCluster(options, context, async (cluster) => {
      const steps = await mapConcurrently(new Set(names), async (group): Promise<readonly Step[]> => {
        if (topics.length === 0) return (await deleteGroup.plan(cluster, { group, force })).steps;
        const plans = await mapConcurrently(
          topics,
          (topic) =>
            deleteGroupOffsets.plan(cluster, { group, force, ...topic }).catch((error) => {
              if (ifExists && error instanceof BrokerError && error.code === ErrorCode.GROUP_ID_NOT_FOUND) {
                return planOf();
              }
              throw error;
            }),
        );
        return plans.flatMap(({ steps }) => steps);
      }, OWN_CONNECTIONS);
      return await runPlan(planOf(...concurrent(steps.flat())), {
        cluster,
        context,
        dryRun,
        ignoredCode: ifExists && ErrorCode.GROUP_ID_NOT_FOUND,
        said: ({ kind, name }) => `deleted ${kind} ${name}`,
      });
    });
  },
});
