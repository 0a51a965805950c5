/** `sluice stream reset`. */

import { membersInWords } from "../../admin/groups/change.ts";
import { deleteTopics, listTopics } from "../../client/admin/topics.ts";
import type { Cluster } from "../../client/cluster.ts";
import { mustSucceed } from "../../client/errors.ts";
import { DEAD, GroupAdmin, listGroups } from "../../client/group/group_admin.ts";
import { queriesTopic } from "../../client/stream_queries.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { applicationTopic, readApplication } from "../../stream/runtime/state/application.ts";
import { StateDirectory } from "../../stream/runtime/state/state_directory.ts";
import { defineCommand } from "../command.ts";
import { connectionFlags, withCluster } from "../shared/connection/connect.ts";
import { print, tell } from "../context.ts";
import { CommandError } from "../exit.ts";
import { argument, message, string, toggle } from "../shared/values/options.ts";
import { checkedApplicationId, defaultStateDir } from "./instance.ts";
import { stateDirFlag } from "./run_command.ts";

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
  async run(options, context) {
    const id = checkedApplicationId(options.application, "APPLICATION");
    await withCluster(options, context, async (cluster) => {
      const admin = new GroupAdmin(cluster, id);
      const { members, state } = await admin.describe();
      const topics = await topicsOf(cluster, id);
      if (state === DEAD && topics.length === 0) throw new CommandError(`there is no application "${id}"`);
      if (options.dryRun) {
        const lines = [...state === DEAD ? [] : [`group ${id}`], ...topics.map((topic) => `topic ${topic}`)];
        return await print(context, lines.map((line) => `${line}\n`).join(""));
      }
      if (members.length > 0) {
        throw new CommandError([
          `cannot reset "${id}": it has ${membersInWords(members)}`,
          `Stop its instances first; "sluice stream pause ${id}" stops a deployed program.`,
        ]);
      }
      // Deletes the group before the topics. If an instance has just started, the coordinator refuses to delete the
      // group. The reset then stops before any topic is deleted.
      const deleted = await admin.delete();
      if (deleted.errorCode !== ErrorCode.GROUP_ID_NOT_FOUND) {
        mustSucceed(`cannot delete group "${id}"`, deleted);
        await tell(context, `deleted group ${id}`);
      }
      for (const topic of topics) {
        mustSucceed(`cannot delete topic "${topic}"`, (await deleteTopics(cluster, [topic]))[0]!);
        await tell(context, `deleted topic ${topic}`);
      }
      const root = options.stateDir ?? defaultStateDir(context);
      if (root !== null) StateDirectory.clear(context.process.absolutePath(root), id, context.platform.disk);
    });
  },
});

/**
 * Returns the internal topics of an application in the order of deletion. The topic that lists the others comes last,
 * so that an interrupted reset can be repeated.
 */
async function topicsOf(cluster: Cluster, id: string): Promise<string[]> {
  const existing = (await listTopics(cluster)).map(({ name }) => name);
  const own = (await readApplication(cluster, id))?.topics ?? await guessedTopics(cluster, id, existing);
  return [...own, queriesTopic(id), applicationTopic(id)]
    .filter((topic) => topic.startsWith(`${id}-`) && existing.includes(topic));
}

/**
 * Guesses an application's internal topics from their names, because earlier Sluice releases did not store a list of
 * them.
 *
 * The name prefix alone is not enough: "orders-" matches the topics of both the application "orders" and the
 * application "orders-eu".
 */
async function guessedTopics(cluster: Cluster, id: string, existing: readonly string[]): Promise<string[]> {
  const groups = (await listGroups(cluster)).map(({ groupId }) => groupId);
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
