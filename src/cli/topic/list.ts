/** `sluice topic list`. */

import { listTopics } from "../../admin/topics/describe.ts";
import { defineCommand } from "../command.ts";
import { resultFlags, withCluster } from "../connect.ts";
import { message, toggle } from "../options.ts";
import { printResult } from "../output.ts";

export const listCommand = defineCommand({
  options: {
    internal: toggle("--internal", message`Also show internal topics, such as __consumer_offsets.`),
  },
  sharedOptions: resultFlags,
  description:
    message`Lists the topics of a cluster with their partition count, replication factor and number of under-replicated partitions.`,
  examples: [
    ["sluice topic list", "List all topics"],
    ["sluice topic list | cut -f1", "Only the names"],
    ["sluice topic list -o json | jq '.[] | select(.leaderless > 0)'", "Topics that cannot be written"],
  ],
  async run(options, context) {
    const { topics } = await withCluster(options, context, (cluster) => listTopics.run(cluster, options));
    const shown = topics.map(({ offline, ...topic }) => ({ ...topic, leaderless: offline }));
    await printResult(context, shown, {
      TOPIC: (one) => one.name,
      PARTITIONS: (one) => one.partitions,
      REPLICAS: (one) => one.replicationFactor,
      "UNDER-REPLICATED": (one) => one.underReplicated,
    });
  },
});
