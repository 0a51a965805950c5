/** `sluice topic create`. */

import { createTopics } from "../../tools/admin/topics/change.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { defineCommand } from "../command.ts";
import { connectionFlagsOfTopics, dryRunFlag } from "../shared/connection/flags.ts";
import { sayOnTerminal } from "../context.ts";
import { integer, message, option, optional, toggle } from "../shared/values/options.ts";
import { outputFlags, printJson } from "../shared/terminal/output.ts";
import { configFlag, splitConfigs } from "./config_flags.ts";
import { topicNames } from "../shared/topic_names.ts";
import { runChange } from "../shared/change.ts";
import { counted } from "../../common/core/text/amounts.ts";

export const createCommand = defineCommand({
  options: {
    names: topicNames,
    partitions: optional(
      option("-p", "--partitions", integer({ metavar: "N", min: 1 }), {
        description: message`The number of partitions (default: the broker's num.partitions).`,
      }),
    ),
    replicationFactor: optional(
      option("-r", "--replication-factor", integer({ metavar: "N", min: 1 }), {
        description:
          message`The number of replicas per partition (default: one per machine, up to 3, or the brokers' default.replication.factor).`,
      }),
    ),
    configs: configFlag(message`A config of the topic, such as retention.ms=7d. May be repeated.`),
    ifNotExists: toggle("--if-not-exists", message`Skip topics that already exist.`),
    validateOnly: toggle("--validate-only", message`Only check whether the topics could be created.`),
    dryRun: dryRunFlag,
  },
  sharedOptions: { ...connectionFlagsOfTopics, ...outputFlags },
  description: message`Creates topics. Unset options use the broker's defaults.`,
  examples: [
    ["sluice topic create orders", "A topic with the broker's defaults"],
    ["sluice topic create orders payments -p 6 -c cleanup.policy=compact", "Two compacted topics"],
  ],
  async run(options, context) {
    const { names, partitions, replicationFactor, validateOnly, dryRun } = options;
    const { configs, connection } = splitConfigs(options);
    const input = { topics: names, partitions, replicationFactor, configs: Object.fromEntries(configs) };
    return await runChange(createTopics, input, {
      options: { ...connection, dryRun: validateOnly || dryRun },
      context,
      showsDryRun: validateOnly,
      ignoredCode: options.ifNotExists && ErrorCode.TOPIC_ALREADY_EXISTS,
      async show(topics) {
        if (context.isJson) return await printJson(context, topics);
        for (const { name, partitions } of topics) {
          const count = partitions < 0 ? "" : ` with ${counted(partitions, "partition")}`;
          await sayOnTerminal(context, `${validateOnly ? "could create" : "created"} topic ${name}${count}`);
        }
      },
    });
  },
});
