/** `sluice config set`. */

import { setConfigs } from "../../admin/configs.ts";
import type { ConfigChange } from "../../client/admin/configs.ts";
import { UsageError } from "../../core/errors.ts";
import { defineCommand } from "../command.ts";
import { connectionFlags, withCluster } from "../shared/connection/connect.ts";
import { configName, parseConfig } from "../shared/values/config_values.ts";
import { message, someArguments, string } from "../shared/values/options.ts";
import { chosenResource, resourceFlags, tableOf } from "./resource.ts";

export const setCommand = defineCommand({
  options: {
    changes: someArguments(
      string({ metavar: "CONFIG=VALUE" }),
      message`Expected CONFIG=VALUE, or CONFIG alone to reset it to its default.`,
    ),
    ...resourceFlags,
  },
  sharedOptions: connectionFlags,
  description:
    message`Sets configs without a restart. A name without a value resets that config to its default.`,
  examples: [
    ["sluice config set retention.ms=7d --topic orders", "Keep records for a week"],
    ["sluice config set log.retention.ms=2d --all-brokers", "For every broker"],
    ["sluice config set retention.ms --topic orders", "Reset to the default"],
  ],
  async run(options, context) {
    const resource = chosenResource(options);
    const changes = options.changes.map((text): ConfigChange => {
      if (!text.includes("=")) return { name: configName(text, tableOf(resource)), value: null };
      const [name, value] = parseConfig(text, tableOf(resource));
      return { name, value };
    });
    if (new Set(changes.map(({ name }) => name)).size < changes.length) {
      throw new UsageError("the same config is specified more than once; specify each config only once");
    }
    const configs = Object.fromEntries(changes.map(({ name, value }) => [name, value]));
    await withCluster(options, context, (cluster) => setConfigs(cluster, resource, configs));
  },
});
