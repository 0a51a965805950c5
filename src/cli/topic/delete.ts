/** `sluice topic delete`. */

import { deleteTopics } from "../../tools/admin/topics/delete.ts";
import { deletedNames, purgeDeletedTopic } from "../../tools/admin/topics/deleted.ts";
import { UsageError } from "../../common/core/errors.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { defineCommand } from "../command.ts";
import { confirmedPlan, runPlan, yesFlag } from "../shared/change.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { dryRunFlag, forceFlag, resultFlags } from "../shared/connection/flags.ts";
import { sayLine } from "../context.ts";
import { message, toggle } from "../shared/values/options.ts";
import { isPattern, liveNames, matchingTopics } from "../shared/values/partitions.ts";
import { topicNames } from "../shared/topic_names.ts";
import { holdsOwnState } from "../../tools/admin/topics/own_state.ts";
import { counted } from "../../common/core/text/amounts.ts";
import { deletedTopicId, forOneTopic } from "./deleted.ts";

export const deleteCommand = defineCommand({
  options: {
    names: topicNames,
    ifExists: toggle("--if-exists", message`Skip topics that do not exist.`),
    purge: toggle(
      "--purge",
      message`Free the space at once. A name that no topic has stands for its deleted topics, which patterns match too. This cannot be undone.`,
    ),
    id: deletedTopicId(
      message`With --purge: purge only the deleted topic with this id, even if its name exists.`,
    ),
    yes: yesFlag,
    dryRun: dryRunFlag,
    force: forceFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Deletes topics with all their records. A pattern has * and ?, or is a regular expression that begins with ^; the command lists its topics and asks first. Sluice keeps a deleted topic for 24 hours, for "sluice topic undelete".`,
  examples: [
    ["sluice topic delete orders", "Delete a topic"],
    ["sluice topic delete 'test-*'", "All topics that match, after a confirmation"],
    ["sluice topic delete orders payments --if-exists", "In a script that cleans up"],
  ],
  run: (options, context) =>
    withCluster(options, context, async (cluster) => {
      const { names, ifExists, dryRun, force, purge } = options;
      const topicId = forOneTopic("--id", options.id, names);
      if (topicId !== undefined && !purge) throw new UsageError("--id needs --purge");
      const among = async () => [...await liveNames(cluster), ...purge ? await deletedNames(cluster) : []];
      const makePlan = async () => {
        if (topicId !== undefined) {
          return await purgeDeletedTopic.plan(cluster, { topic: names[0]!, topicId });
        }
        const matching = await matchingTopics(cluster, names, { allowNoMatch: ifExists, among });
        const spared = matching.filter((name) => holdsOwnState(name) && !force && !names.includes(name));
        for (const name of spared) {
          await sayLine(context, `${name} is left out: it holds the cluster's own state`);
        }
        const topics = matching.filter((name) => !spared.includes(name));
        return await deleteTopics.plan(cluster, { topics, force, purge });
      };
      const plan = await confirmedPlan(makePlan, async (changes) => {
        if (options.yes || dryRun || changes.length === 0 || !names.some(isPattern)) return null;
        const topics = new Set(changes.map(({ name }) => name));
        for (const name of topics) await sayLine(context, name);
        return `delete ${counted(topics.size, "topic")}`;
      }, context);
      return await runPlan(plan, {
        cluster,
        context,
        dryRun,
        ignoredCode: ifExists && ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        said: ({ kind, name }) => `${kind === "topic" ? "deleted" : "purged"} topic ${name}`,
      });
    }),
});
