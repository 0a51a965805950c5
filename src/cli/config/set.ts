/** `sluice config set`. */

import { baseName } from "../../common/config/listeners/listener_prefix.ts";
import { definitionIn } from "../../common/config/table.ts";
import { UsageError } from "../../common/core/errors.ts";
import { defineCommand } from "../command.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { configName, parseConfig } from "../shared/values/config_values.ts";
import { message, someArguments, string } from "../shared/values/options.ts";
import { chosenResource, resourceFlags } from "./resource.ts";
import { dryRunFlag, forceFlag, runChange } from "../shared/change.ts";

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
