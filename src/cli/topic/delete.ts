/** `sluice topic delete`. */

import { deleteTopics } from "../../client/admin/topics.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { defineCommand } from "../command.ts";
import { connectionFlags, withCluster } from "../connect.ts";
import { tell } from "../context.ts";
import { message, toggle } from "../options.ts";
import { exitCodeForOutcomes } from "../refused.ts";
import { topicNames } from "../shared/topic_names.ts";

export const deleteCommand = defineCommand({
  options: {
    names: topicNames,
    ifExists: toggle("--if-exists", message`Skip topics that do not exist.`),
  },
  sharedOptions: connectionFlags,
  description: message`Deletes topics with all their records. This cannot be undone.`,
  examples: [
    ["sluice topic delete orders", "Delete a topic"],
    ["sluice topic delete orders payments --if-exists", "In a script that cleans up"],
  ],
  async run(options, context) {
    const outcomes = await withCluster(options, context, (cluster) => deleteTopics(cluster, options.names));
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
