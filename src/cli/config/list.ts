/** `sluice config list` and `sluice config get`. */

import { CommandError } from "../../common/core/command_error.ts";
import { defineCommand } from "../command.ts";
import { readCluster } from "../../tools/access/connect.ts";
import { connectionFlags, resultFlags } from "../shared/connection/flags.ts";
import { print, warn } from "../context.ts";
import { argument, message, string, toggle } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { chosenResource, resourceFlags } from "./resource.ts";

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
      CONFIG: (one) => one.name,
      VALUE: (one) => one.isSensitive ? "(secret)" : one.value ?? "",
      "SET BY": (one) => one.source,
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
