/** `sluice topic trim`. */

import { trimTopic } from "../../tools/admin/topics/delete.ts";
import { argument, integer, message, multiple, option, string } from "../shared/values/options.ts";
import { position } from "../shared/values/position.ts";
import { dryRunFlag, forceFlag } from "../shared/connection/flags.ts";
import { commandOf } from "../operation_command.ts";

export const trimCommand = commandOf(trimTopic, {
  options: {
    topic: argument(string({ metavar: "TOPIC" })),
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
  description:
    message`Removes the records of a topic before a position. The topic and its offsets stay. This cannot be undone.`,
  examples: [
    ["sluice topic trim orders --before end", "Empty a topic"],
    ["sluice topic trim orders --before -7d", "Keep only the last week"],
    ["sluice topic trim orders --before 1000 --partition 0", "Up to an offset of one partition"],
  ],
  table: {
    rows: ({ partitions }) => partitions,
    columns: { PARTITION: "partition", REMOVED: "removed", START: "startOffset", END: "endOffset" },
  },
});
