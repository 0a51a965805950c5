/** `sluice topic alter`. */

import { alterTopic } from "../../tools/admin/topics/change.ts";
import { UsageError } from "../../common/core/errors.ts";
import { defineCommand } from "../command.ts";
import { distinctConfigs } from "../shared/values/config_values.ts";
import { connectionFlagsOfTopics, dryRunFlag, forceFlag } from "../shared/connection/flags.ts";
import { sayOnTerminal } from "../context.ts";
import { argument, integer, message, multiple, option, optional, string } from "../shared/values/options.ts";
import { configFlag, deletedConfig, splitConfigs } from "./config_flags.ts";
import { runPlan } from "../shared/change.ts";
import { outputFlags } from "../shared/terminal/output.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { moveFlags } from "../shared/moves/flags.ts";
import { movePartitions } from "../shared/moves/move_partitions.ts";
import { summaryOfMoves } from "../shared/moves/moves.ts";

export const alterCommand = defineCommand({
  options: {
    name: argument(string({ metavar: "TOPIC" })),
    partitions: optional(option("-p", "--partitions", integer({ metavar: "N", min: 1 }), {
      description:
        message`The new number of partitions; it can only increase. Keys may then map to different partitions. The partitioner of the existing keys is first stored in the config key.partitioner.`,
    })),
    replicationFactor: optional(option("-r", "--replication-factor", integer({ metavar: "N", min: 1 }), {
      description:
        message`The new number of replicas per partition. Replicas are added or dropped so that they stay spread over racks.`,
    })),
    ...moveFlags,
    configs: configFlag(message`Set a config, such as retention.ms=7d. May be repeated.`),
    deleteConfigs: multiple(option("-d", "--delete-config", deletedConfig, {
      description: message`Reset a config to its default. May be repeated.`,
    })),
    dryRun: dryRunFlag,
    force: forceFlag,
  },
  sharedOptions: { ...connectionFlagsOfTopics, ...outputFlags },
  description: message`Changes the configs or the replication factor of a topic, or adds partitions.`,
  examples: [
    ["sluice topic alter orders -c retention.ms=1h", "Keep records for an hour"],
    [
      "sluice topic alter orders -d retention.ms --partitions 12",
      "Reset a config and grow to twelve partitions",
    ],
    [
      "sluice topic alter orders --replication-factor 3 --wait",
      "Keep three replicas, and wait until they are in sync",
    ],
  ],
  async run(options, context) {
    const { name, partitions, replicationFactor, throttle, wait, dryRun, force } = options;
    const { configs, connection } = splitConfigs(options);
    const changes = [...configs, ...options.deleteConfigs.map((config) => [config, null] as const)];
    if (partitions === undefined && replicationFactor === undefined && changes.length === 0) {
      throw new UsageError(
        "missing option; pass --partitions, --replication-factor, --config or --delete-config",
      );
    }
    if (replicationFactor === undefined && (wait || throttle !== undefined)) {
      throw new UsageError(`${wait ? "--wait" : "--throttle"} needs --replication-factor`);
    }
    const input = {
      topic: name,
      partitions,
      replicationFactor,
      throttle,
      configs: distinctConfigs(changes),
      force,
    };
    const show = () => sayOnTerminal(context, `changed topic ${name}`);
    return await withCluster(connection, context, async (cluster) => {
      const { facts, ...plan } = await alterTopic.plan(cluster, input);
      if (dryRun || facts.length === 0) {
        return await runPlan(plan, { cluster, context, dryRun, show });
      }
      await sayOnTerminal(context, `changing the replicas of topic ${name}: ${summaryOfMoves(facts)}`);
      return await movePartitions({ ...plan, facts }, { cluster, context, throttle, wait });
    });
  },
});
