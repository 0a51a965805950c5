/** `sluice topic list`. */

import { listTopics } from "../../tools/admin/topics/describe.ts";
import { defineCommand } from "../command.ts";
import { readCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { choice, message, option, optional, toggle } from "../shared/values/options.ts";
import { printResult, sizeCell } from "../shared/terminal/output.ts";
import { matcherOf } from "../shared/values/partitions.ts";
import { anyTopicNames } from "../shared/topic_names.ts";
import { warn } from "../context.ts";

export const listCommand = defineCommand({
  options: {
    patterns: anyTopicNames,
    internal: toggle("--internal", message`Also show internal topics, such as __consumer_offsets.`),
    deleted: toggle(
      "--deleted",
      message`Show the deleted topics that "sluice topic undelete" can bring back.`,
    ),
    sort: optional(option("--sort", choice(["name", "size"], { metavar: "BY" }), {
      description:
        message`The order: name (default), or size, which adds the size of all replicas and puts the largest first.`,
    })),
  },
  sharedOptions: resultFlags,
  description:
    message`Lists the topics of a cluster with their partition count, replication factor and number of under-replicated partitions.`,
  examples: [
    ["sluice topic list", "List all topics"],
    ["sluice topic list 'orders-*' '^(eu|us)-'", "Topics that match a wildcard or regular expression"],
    ["sluice topic list --sort size --internal", "Find out what fills the disks"],
    ["sluice topic list | cut -f1", "Only the names"],
    ["sluice topic list -o json | jq '.[] | select(.leaderless > 0)'", "Topics that cannot be written"],
  ],
  async run(options, context) {
    const matchers = options.patterns.map(matcherOf);
    const isWanted = ({ name }: { readonly name: string }) =>
      matchers.length === 0 || matchers.some((one) => one(name));
    const sizes = options.sort === "size";
    if (options.deleted) {
      const { listDeletedTopics } = await import("../../tools/admin/topics/deleted.ts");
      const found = (await readCluster(listDeletedTopics, {}, { options, context })).topics.filter(isWanted);
      if (sizes) found.sort((a, b) => b.sizeBytes - a.sizeBytes);
      return await printResult(context, found, {
        TOPIC: "name",
        DELETED: (one) => new Date(one.deletedMs).toISOString(),
        "KEPT-UNTIL": (one) => new Date(one.expiresMs).toISOString(),
        PARTITIONS: (one) =>
          one.keptPartitions === one.partitions
            ? one.partitions
            : `${one.keptPartitions} of ${one.partitions}`,
        SIZE: (one) => sizeCell(one.sizeBytes, context),
        ID: "topicId",
      });
    }
    const { topics, warnings } = await readCluster(
      listTopics,
      { internal: options.internal, sizes },
      { options, context },
    );
    const shown = topics.filter(isWanted).map(({ offline, ...topic }) => ({ ...topic, leaderless: offline }));
    if (sizes) shown.sort((a, b) => b.sizeBytes! - a.sizeBytes!);
    await printResult(context, shown, {
      TOPIC: "name",
      PARTITIONS: "partitions",
      REPLICAS: "replicationFactor",
      "UNDER-REPLICATED": "underReplicated",
      SIZE: sizes && ((one) => sizeCell(one.sizeBytes!, context)),
    });
    await warn(context, warnings);
  },
});
