/** `sluice stream reset`. */

import { planGroupDeletion } from "../../tools/admin/groups/change.ts";
import { membersInWords } from "../../tools/admin/groups/offset_step.ts";
import type { Cluster } from "../../client/cluster.ts";
import { UnreachableError } from "../../client/errors.ts";
import { queriesTopic } from "../../client/stream_queries.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { readApplication } from "../../stream/runtime/state/application.ts";
import { applicationTopic } from "../../common/core/topic_names.ts";
import { StateDirectory } from "../../stream/runtime/state/state_directory.ts";
import { defineCommand } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { connectionFlags } from "../shared/connection/flags.ts";
import { print } from "../context.ts";
import { argument, message, string, toggle } from "../shared/values/options.ts";
import { checkedApplicationId, defaultStateDir, withStreamConfig } from "../../stream/launch/instance.ts";
import { stateDirFlag } from "./run_command.ts";
import { runPlan, sayPreviewWarnings } from "../shared/change.ts";
import { findGroup, listGroups } from "../../tools/admin/groups/describe.ts";
import { deleteTopics } from "../../tools/admin/topics/delete.ts";
import { listTopics } from "../../tools/admin/topics/describe.ts";
import { changesIn, planOf } from "../../tools/admin/plan.ts";

export const resetCommand = defineCommand({
  options: {
    application: argument(string({ metavar: "APPLICATION" })),
    dryRun: toggle("--dry-run", message`Print what would be deleted, and delete nothing.`),
    stateDir: stateDirFlag,
  },
  sharedOptions: connectionFlags,
  description:
    message`Deletes the state of a stopped application: its committed offsets, its internal topics, and its stores on this machine. Its next start reads all input again and writes all results again. This cannot be undone.`,
  examples: [
    ["sluice stream reset orders --dry-run", "Show what would be deleted"],
    ["sluice stream reset orders", "Reprocess all input"],
  ],
  async run(given, context) {
    const { options, config } = await withStreamConfig(given, context);
    const id = checkedApplicationId(options.application, "APPLICATION");
    await withCluster(options, context, async (cluster) => {
      const group = await findGroup(cluster, id);
      const topics = await topicsOf(cluster, id);
      if (group === null && topics.length === 0) throw new CommandError(`there is no application "${id}"`);
      // Deletes the group before the topics. If an instance has just started, the coordinator refuses to delete the
      // group. The reset then stops before any topic is deleted.
      const plans = group === null ? [] : [await planGroupDeletion(cluster, id, { deletesStores: true })];
      if (topics.length > 0) plans.push(await deleteTopics.plan(cluster, { topics }));
      const plan = planOf(
        ...plans.flatMap(({ steps }) => steps).map((one) => ({ ...one, isIndependent: false })),
      );
      if (options.dryRun) {
        await sayPreviewWarnings(plan, { cluster, context });
        return await print(context, changesIn(plan).map(({ kind, name }) => `${kind} ${name}\n`).join(""));
      }
      if (group !== null && group.members.length > 0) {
        throw new CommandError([
          `cannot reset "${id}": it has ${membersInWords(group.members)}`,
          `Stop its instances first; "sluice stream pause ${id}" stops a deployed application.`,
        ]);
      }
      await runPlan(plan, { cluster, context, said: ({ kind, name }) => `deleted ${kind} ${name}` });
      const root = options.stateDir ?? config["state.dir"] ?? defaultStateDir(context);
      if (root !== null) StateDirectory.clear(context.process.absolutePath(root), id, context.platform.disk);
    });
  },
});

/**
 * Returns the internal topics of an application in the order of deletion. The topic that lists the others comes last,
 * so that an interrupted reset can be repeated.
 */
async function topicsOf(cluster: Cluster, id: string): Promise<string[]> {
  const existing = (await listTopics.run(cluster, {})).topics.map(({ name }) => name);
  const own = (await readApplication(cluster, id))?.topics ?? await topicsByName(cluster, id, existing);
  return [...own, queriesTopic(id), applicationTopic(id)]
    .filter((topic) => topic.startsWith(`${id}-`) && existing.includes(topic));
}

/**
 * Finds an application's internal topics by their names, if the topic that lists them has been deleted, or the
 * application has not yet written it.
 *
 * The name prefix alone is not enough: "orders-" matches the topics of both the application "orders" and the
 * application "orders-eu".
 */
async function topicsByName(cluster: Cluster, id: string, existing: readonly string[]): Promise<string[]> {
  const listed = await listGroups.run(cluster, {});
  const [silent] = listed.unreachable;
  if (silent !== undefined) throw new UnreachableError("the groups of a broker cannot be listed", silent);
  const groups = listed.groups.map(({ groupId }) => groupId);
  if (!groups.includes(id)) return [];
  const suffix = applicationTopic("");
  const remembered = existing.filter((topic) => topic.endsWith(suffix)).map((topic) =>
    topic.slice(0, -suffix.length)
  );
  const others = [...groups, ...remembered].filter((other) => other.startsWith(`${id}-`));
  return existing.filter((topic) =>
    /-(changelog|repartition)$/.test(topic) && !others.some((other) => topic.startsWith(`${other}-`))
  );
}
