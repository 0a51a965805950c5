/** `sluice topic trim`. */

import { trimTopic } from "../../tools/admin/topics/delete.ts";
import { defineCommand } from "../command.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { argument, integer, message, multiple, option, string } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { position } from "../shared/values/position.ts";
import { dryRunFlag, forceFlag, runChange } from "../shared/change.ts";

export const trimCommand = defineCommand({
  options: {
    name: argument(string({ metavar: "TOPIC" })),
    before: option("--before", position, {
      description:
        message`The position: an offset, end for everything, -N to keep the last N committed records of each partition, or a time, in UTC unless it has a time zone.`,
    }),
    partitions: multiple(option("--partition", integer({ metavar: "N", min: 0 }), {
      description: message`Only this partition. May be repeated.`,
    })),
    dryRun: dryRunFlag,
    force: forceFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Removes the records of a topic before a position. The topic and its offsets stay. This cannot be undone.`,
  examples: [
    ["sluice topic trim orders --before end", "Empty a topic"],
    ["sluice topic trim orders --before -7d", "Keep only the last week"],
    ["sluice topic trim orders --before 1000 --partition 0", "Up to an offset of one partition"],
  ],
  async run(options, context) {
    const input = {
      topic: options.name,
      before: options.before,
      partitions: options.partitions,
      force: options.force,
    };
    return await runChange(trimTopic, input, {
      options,
      context,
      show: ({ partitions }) =>
        printResult(context, partitions, {
          PARTITION: (one) => one.partition,
          REMOVED: (one) => one.removed,
          START: (one) => one.startOffset,
          END: (one) => one.endOffset,
        }),
    });
  },
});
