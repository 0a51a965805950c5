/** `sluice config list`, `get` and `set`. The flags select the resource, and with it the operation. */

import * as configs from "../../tools/admin/configs/operations.ts";
import { readCluster } from "../../tools/access/connect.ts";
import { baseName } from "../../common/config/listeners/listener_prefix.ts";
import { brokerTable, definitionIn, groupTable, topicTable } from "../../common/config/table.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { UsageError } from "../../common/core/errors.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { print, warn } from "../context.ts";
import { connectionFlags, dryRunFlag, forceFlag, resultFlags } from "../shared/connection/flags.ts";
import { runChange } from "../shared/change.ts";
import { printResult } from "../shared/terminal/output.ts";
import { configName, parseConfig } from "../shared/values/config_values.ts";
import {
  argument,
  integer,
  message,
  option,
  optional,
  someArguments,
  string,
  toggle,
} from "../shared/values/options.ts";

const resourceFlags = {
  topic: optional(option("--topic", string({ metavar: "TOPIC" }), {
    description: message`The configs of a topic.`,
  })),
  broker: optional(option("--broker", integer({ metavar: "N", min: 0 }), {
    description: message`The configs of one broker.`,
  })),
  allBrokers: toggle("--all-brokers", message`The cluster-wide default for all brokers.`),
  group: optional(option("--group", string({ metavar: "GROUP" }), {
    description: message`The configs of a group.`,
  })),
};

/**
 * Returns the operations on the configs of the resource that the flags name, and its table of known configs. The flags
 * have the names of the operations' input fields. Throws {@link UsageError} unless they name exactly one resource.
 */
function chosenResource({ topic, broker, allBrokers, group }: ValuesOf<typeof resourceFlags>) {
  if ([topic, broker, group, allBrokers || undefined].filter((one) => one !== undefined).length !== 1) {
    throw new UsageError("exactly one of --topic, --broker, --all-brokers and --group is required");
  }
  const [describe, alter, table] = topic !== undefined
    ? [configs.describeTopicConfigs, configs.alterTopicConfigs, topicTable]
    : group !== undefined
    ? [configs.describeGroupConfigs, configs.alterGroupConfigs, groupTable]
    : allBrokers
    ? [configs.describeClusterConfigs, configs.alterClusterConfigs, brokerTable]
    : [configs.describeBrokerConfigs, configs.alterBrokerConfigs, brokerTable];
  return { describe, alter, table };
}

export const listCommand = defineCommand({
  options: {
    ...resourceFlags,
    all: toggle("--all", message`Also show configs that have their default value.`),
  },
  sharedOptions: resultFlags,
  description: message`Lists configs with their values and where each value comes from.`,
  examples: [
    ["sluice config list --topic orders", "The configs set on a topic"],
    ["sluice config list --broker 1 --all", "All effective configs of a broker"],
  ],
  async run(options, context) {
    const { configs: found, warnings = [] } = await readCluster(chosenResource(options).describe, options, {
      options,
      context,
    });
    const shown = found.filter((one) => options.all || one.source !== "default" || one.warning);
    await warn(context, [...shown.flatMap(({ warning }) => warning ?? []), ...warnings]);
    await printResult(context, shown, {
      CONFIG: "name",
      VALUE: (one) => one.isSensitive ? "(secret)" : one.value ?? "",
      "SET BY": "source",
    });
  },
});

export const getCommand = defineCommand({
  options: { name: argument(string({ metavar: "CONFIG" })), ...resourceFlags },
  sharedOptions: connectionFlags,
  description: message`Prints the value of one config and nothing else.`,
  examples: [["sluice config get retention.ms --topic orders", "The retention time of a topic"]],
  async run(options, context) {
    const { configs: found, warnings = [] } = await readCluster(chosenResource(options).describe, options, {
      options,
      context,
    });
    const entry = found.find(({ name }) => name === options.name);
    if (entry === undefined) throw new CommandError(`unknown config "${options.name}"`);
    if (entry.isSensitive) {
      throw new CommandError(`"${entry.name}" is sensitive, so brokers do not return its value`);
    }
    if (entry.source !== "topic") await warn(context, [entry.warning ?? [], warnings].flat());
    await print(context, `${entry.value ?? ""}\n`);
  },
});

export const setCommand = defineCommand({
  options: {
    changes: someArguments(
      string({ metavar: "CONFIG=VALUE" }),
      message`Expected CONFIG=VALUE, or CONFIG alone to reset it to its default.`,
    ),
    ...resourceFlags,
    dryRun: dryRunFlag,
    force: forceFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Sets configs without a restart. A name without a value resets that config to its default.`,
  examples: [
    ["sluice config set retention.ms=7d --topic orders", "Keep records for a week"],
    ["sluice config set log.retention.ms=2d --all-brokers", "For every broker"],
    ["sluice config set retention.ms --topic orders", "Reset to the default"],
  ],
  async run(options, context) {
    const { alter, describe, table } = chosenResource(options);
    const changes = options.changes.map((text) =>
      text.includes("=") ? parseConfig(text, table) : [configName(text, table), null] as const
    );
    if (new Set(changes.map(([name]) => name)).size < changes.length) {
      throw new UsageError("the same config is specified more than once; specify each config only once");
    }
    const unknown = changes.flatMap(([name, value]) =>
      value === null && definitionIn(table, baseName(name)) === undefined ? [name] : []
    );
    return await runChange(alter, async (cluster) => {
      // An unknown name without "=" is probably a value that a space has split off, as in `retention.ms 7d`. Accepting
      // it would reset the preceding config, or set only a part of its value.
      if (unknown.length > 0 && changes.length > 1) {
        const { configs } = await describe.run(cluster, options);
        const stray = unknown.find((word) => !configs.some(({ name }) => name === word));
        if (stray !== undefined) {
          throw new UsageError(
            `unknown config "${stray}"; expected CONFIG=VALUE in one word, or a config to reset`,
          );
        }
      }
      return { ...options, configs: Object.fromEntries(changes) };
    }, { options, context });
  },
});
