/** `sluice cluster upgrade`. */

import { upgradeFeatures } from "../../tools/admin/cluster/features.ts";
import { defineCommand } from "../command.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { sayOnTerminal } from "../context.ts";
import { argument, message, multiple, string, toggle } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { runChange } from "../shared/change.ts";

export const upgradeCommand = defineCommand({
  options: {
    levels: multiple(argument(string({ metavar: "FEATURE=LEVEL" }))),
    dryRun: toggle("--dry-run", message`Check and show the changes without making them.`),
  },
  sharedOptions: resultFlags,
  description:
    message`Finishes an upgrade: raises the named features, or else all, to the highest level that all brokers support. An earlier release may not start afterwards. kraft.version is raised only when it is named, because it replaces a fixed list of controllers.`,
  examples: [
    ["sluice cluster upgrade --dry-run", "Show the changes"],
    ["sluice cluster upgrade", "Finalize after all nodes run the new release"],
    ["sluice cluster upgrade kraft.version=1", "Enable adding and removing controllers"],
  ],
  run: (options, context) =>
    runChange(upgradeFeatures, { levels: options.levels.length > 0 ? options.levels : undefined }, {
      options,
      context,
      showsDryRun: true,
      async show(changes) {
        await printResult(context, changes, {
          FEATURE: (one) => one.name,
          FROM: (one) => one.from,
          TO: (one) => one.to,
        });
        if (changes.length === 0) await sayOnTerminal(context, "no feature needs an upgrade");
        else if (options.dryRun) await sayOnTerminal(context, "nothing was changed: this is a dry run");
      },
    }),
});
