/** `sluice topic accept-loss`. */

import { defineCommand } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { dryRunFlag, resultFlags } from "../shared/connection/flags.ts";
import { argument, integer, message, multiple, option, string } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { chosenPartitions } from "../shared/values/partitions.ts";
import { runPlan } from "../shared/change.ts";
import { acceptLoss } from "../../tools/admin/topics/delete.ts";
import { warn } from "../context.ts";

export const acceptLossCommand = defineCommand({
  options: {
    names: multiple(argument(string({ metavar: "TOPIC" })), { min: 1 }),
    partitions: multiple(option("--partition", integer({ metavar: "N", min: 0 }), {
      description: message`Only this partition. May be repeated.`,
    })),
    dryRun: dryRunFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Accepts the loss of the corrupt records that "sluice doctor" reports. Records that a running broker has are still repaired; the partition stops waiting for brokers that are down. This cannot be undone.`,
  examples: [
    ["sluice topic accept-loss orders", "All partitions of a topic"],
    ["sluice topic accept-loss orders --partition 3", "One partition"],
  ],
  run: (options, context) =>
    withCluster(options, context, async (cluster) => {
      const partitions = await chosenPartitions(cluster, options.names, options.partitions);
      const plan = await acceptLoss.plan(cluster, { partitions });
      await warn(context, plan.facts);
      return await runPlan(plan, {
        cluster,
        context,
        dryRun: options.dryRun,
        show: (accepted) =>
          printResult(context, accepted, {
            TOPIC: "topic",
            PARTITION: "partition",
            BROKER: "brokerId",
            FIRST: "firstOffset",
            LAST: "lastOffset",
          }),
      });
    }),
});
