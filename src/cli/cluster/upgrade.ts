/** `sluice cluster upgrade`. */

import { upgradeFeatures } from "../../tools/admin/cluster/features.ts";
import { sayOnTerminal } from "../context.ts";
import { argument, message, multiple, string, toggle } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { commandOf } from "../operation_command.ts";

export const upgradeCommand = commandOf(upgradeFeatures, {
  options: {
    levels: multiple(argument(string({ metavar: "FEATURE=LEVEL" }))),
    dryRun: toggle("--dry-run", message`Check and show the changes without making them.`),
  },
  description:
    message`Finishes an upgrade: raises the named features, or else all, to the highest level that all brokers support. An earlier release may not start afterwards. kraft.version is raised only when it is named, because it replaces a fixed list of controllers.`,
  examples: [
    ["sluice cluster upgrade --dry-run", "Show the changes"],
    ["sluice cluster upgrade", "Finalize after all nodes run the new release"],
    ["sluice cluster upgrade kraft.version=1", "Enable adding and removing controllers"],
  ],
  input: ({ levels }) => ({ levels: levels.length > 0 ? levels : undefined }),
  showsDryRun: true,
  async show(changes, context) {
    await printResult(context, changes, { FEATURE: "name", FROM: "from", TO: "to" });
    if (changes.length === 0) await sayOnTerminal(context, "no feature needs an upgrade");
    else if (context.dryRun) await sayOnTerminal(context, "nothing was changed: this is a dry run");
  },
});
