/** `sluice topic list`. */

import { listTopics } from "../../admin/topics/describe.ts";
import { defineCommand } from "../command.ts";
import { readCluster } from "../../access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { message, toggle } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { matcherOf } from "../shared/values/partitions.ts";
import { anyTopicNames } from "../shared/topic_names.ts";
import { warn } from "../context.ts";

export const listCommand = defineCommand({
  options: {
    patterns: anyTopicNames,
    internal: toggle("--internal", message`Also show internal topics, such as __consumer_offsets.`),
  },
  sharedOptions: resultFlags,
  description:
    message`Lists the topics of a cluster with their partition count, replication factor and number of under-replicated partitions.`,
  examples: [
    ["sluice topic list", "List all topics"],
    ["sluice topic list 'orders-*' '^(eu|us)-'", "Topics that match a wildcard or regular expression"],
    ["sluice topic list | cut -f1", "Only the names"],
    ["sluice topic list -o json | jq '.[] | select(.leaderless > 0)'", "Topics that cannot be written"],
  ],
  async run(options, context) {
    const matchers = options.patterns.map(matcherOf);
    const isWanted = ({ name }: { readonly name: string }) =>
      matchers.length === 0 || matchers.some((one) => one(name));
    const { topics, warnings } = await readCluster(listTopics, options, { options, context });
    const shown = topics.filter(isWanted).map(({ offline, ...topic }) => ({ ...topic, leaderless: offline }));
    await printResult(context, shown, {
      TOPIC: (one) => one.name,
      PARTITIONS: (one) => one.partitions,
      REPLICAS: (one) => one.replicationFactor,
      "UNDER-REPLICATED": (one) => one.underReplicated,
    });
    await warn(context, warnings);
  },
});
