/** `sluice topic undelete`. */

import { withCluster } from "../../tools/access/connect.ts";
import { undelete } from "../../node/backup/undelete.ts";
import { counted, humanBytes } from "../../common/core/text/amounts.ts";
import { defineCommand } from "../command.ts";
import { complain, ExitCode, print, warn } from "../context.ts";
import { dryRunFlag, resultFlags } from "../shared/connection/flags.ts";
import { printJson } from "../shared/terminal/output.ts";
import { showProgress } from "../shared/terminal/progress.ts";
import { argument, message, option, optional, string } from "../shared/values/options.ts";

export const undeleteCommand = defineCommand({
  options: {
    topic: argument(string({ metavar: "NAME" }), { description: message`The name that the topic had.` }),
    as: optional(option("--as", string({ metavar: "NEW" }), {
      description: message`Another name for it, if a producer has created the topic again.`,
    })),
    dryRun: dryRunFlag,
    force: option("--force", {
      description:
        message`Go on without the offsets of groups that have members or that only a stopped broker keeps, and without the records of transactions that were open at the deletion.`,
    }),
  },
  sharedOptions: resultFlags,
  description:
    message`Brings back a topic that was deleted in the last 24 hours: its records at their offsets, its configs, the committed offsets of its groups, and the state of its jobs. The records are copied, so the disks need room for them once more. If a name was deleted several times, the last deletion is undone first.`,
  examples: [
    ["sluice topic undelete orders", "Bring back a topic"],
    ["sluice topic undelete orders --as orders-old", "The name exists again"],
  ],
  run: (options, context) =>
    withCluster(options, context, async (cluster) => {
      const { topic, as: name = topic } = options;
      const warnings: string[] = [];
      let readBytes = 0;
      const progress = showProgress(context, () => `${humanBytes(readBytes)} copied`);
      const result = await undelete(topic, {
        cluster,
        name,
        dryRun: options.dryRun,
        force: options.force,
        warn: (text) => void warnings.push(text),
        onRead: (bytes) => void (readBytes += bytes),
      }).finally(progress.stop).finally(() => warn(context, warnings));
      const { partitions, groups, problems } = result;
      const text = `${options.dryRun ? "would undelete" : "undeleted"} topic ${name} with ${
        counted(partitions, "partition")
      } and the offsets of ${counted(groups.length, "group")}\n`;
      await (context.isJson ? printJson(context, { topic: name, ...result }) : print(context, text));
      return problems.length === 0 ? ExitCode.DONE : await complain(context, ...problems);
    }),
});
