/** `sluice topic delete`. */

import { deleteTopics } from "../../client/admin/topics.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { defineCommand } from "../command.ts";
import { confirm, yesFlag } from "../confirm.ts";
import { connectionFlags, withCluster } from "../shared/connection/connect.ts";
import { sayLine, tell } from "../context.ts";
import { message, toggle } from "../shared/values/options.ts";
import { counted } from "../shared/terminal/output.ts";
import { isPattern, matchingTopics } from "../shared/values/partitions.ts";
import { exitCodeForOutcomes } from "../refused.ts";
import { topicNames } from "../shared/topic_names.ts";

export const deleteCommand = defineCommand({
  options: {
    names: topicNames,
    ifExists: toggle("--if-exists", message`Skip topics that do not exist.`),
    yes: yesFlag,
  },
  sharedOptions: connectionFlags,
  description:
    message`Deletes topics with all their records. A pattern has * and ?, or is a regular expression that begins with ^; the command lists its topics and asks first. This cannot be undone.`,
  examples: [
    ["sluice topic delete orders", "Delete a topic"],
    ["sluice topic delete 'test-*'", "All topics that match, after a confirmation"],
    ["sluice topic delete orders payments --if-exists", "In a script that cleans up"],
  ],
  async run(options, context) {
    const outcomes = await withCluster(options, context, async (cluster) => {
      if (!options.names.some(isPattern)) return await deleteTopics(cluster, options.names);
      const names = [...new Set(await matchingTopics(cluster, options.names, { mayCome: options.ifExists }))];
      if (names.length === 0) return [];
      if (!options.yes) {
        for (const name of names) await sayLine(context, name);
        await confirm(`delete ${counted(names.length, "topic")}`, context);
      }
      return await deleteTopics(cluster, names);
    });
    for (const { name, errorCode } of outcomes) {
      if (errorCode === ErrorCode.NONE) await tell(context, `deleted topic ${name}`);
    }
    const isFine = (code: number) => options.ifExists && code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    const told = outcomes.filter((one) => !isFine(one.errorCode)).map((one) => ({
      ...one,
      errorMessage: one.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
        ? "there is no such topic"
        : one.errorMessage,
    }));
    return await exitCodeForOutcomes((name) => `delete topic "${name}"`, told, context);
  },
});
