/** `sluice topic create`. */

import { createTopics } from "../../client/admin/topics.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { defineCommand } from "../command.ts";
import { connectionFlagsOfTopics, withCluster } from "../shared/connection/connect.ts";
import { tell } from "../context.ts";
import { integer, message, option, toggle, withDefault } from "../shared/values/options.ts";
import { counted, outputFlags, printJson } from "../shared/terminal/output.ts";
import { exitCodeForOutcomes } from "../refused.ts";
import { configFlag, splitConfigs } from "./config_flags.ts";
import { topicNames } from "../shared/topic_names.ts";

export const createCommand = defineCommand({
  options: {
    names: topicNames,
    partitions: withDefault(
      option("-p", "--partitions", integer({ metavar: "N", min: 1 }), {
        description: message`The number of partitions (default: the broker's num.partitions).`,
      }),
      -1,
    ),
    replicationFactor: withDefault(
      option("-r", "--replication-factor", integer({ metavar: "N", min: 1 }), {
        description:
          message`The number of replicas per partition (default: the broker's default.replication.factor).`,
      }),
      -1,
    ),
    configs: configFlag(message`A config of the topic, such as retention.ms=7d. May be repeated.`),
    ifNotExists: toggle("--if-not-exists", message`Skip topics that already exist.`),
    validateOnly: toggle("--validate-only", message`Only check whether the topics could be created.`),
  },
  sharedOptions: { ...connectionFlagsOfTopics, ...outputFlags },
  description: message`Creates topics. Unset options use the broker's defaults.`,
  examples: [
    ["sluice topic create orders", "A topic with the broker's defaults"],
    ["sluice topic create orders payments -p 6 -c cleanup.policy=compact", "Two compacted topics"],
  ],
  async run(options, context) {
    const { names, partitions, replicationFactor, validateOnly } = options;
    const { configs, connection } = splitConfigs(options);
    const topics = names.map((name) => ({ name, partitions, replicationFactor, configs }));
    const outcomes = await withCluster(
      connection,
      context,
      (cluster) => createTopics(cluster, topics, { validateOnly }),
    );
    const isFine = (code: number) => options.ifNotExists && code === ErrorCode.TOPIC_ALREADY_EXISTS;
    const done = outcomes.filter((one) => one.errorCode === ErrorCode.NONE);
    if (context.isJson) {
      await printJson(
        context,
        done.map(({ errorCode: _, errorMessage: __, ...topic }) => topic),
      );
    } else {
      for (const { name, partitions } of done) {
        const count = partitions < 0 ? "" : ` with ${counted(partitions, "partition")}`;
        await tell(context, `${validateOnly ? "could create" : "created"} topic ${name}${count}`);
      }
    }
    return await exitCodeForOutcomes(
      (name) => `create topic "${name}"`,
      outcomes.filter((one) => !isFine(one.errorCode)),
      context,
    );
  },
});
