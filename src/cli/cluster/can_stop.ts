/** `sluice cluster can-stop`. */

import { withCluster } from "../../tools/access/connect.ts";
import { canStop } from "../../tools/admin/cluster/can_stop.ts";
import type { OutputOf } from "../../tools/admin/operation.ts";
import { counted } from "../../common/core/text/amounts.ts";
import { defineCommand } from "../command.ts";
import { complain, ExitCode, say, sayOnTerminal } from "../context.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { withInterrupts } from "../shared/terminal/interrupt.ts";
import { printJson, printResult } from "../shared/terminal/output.ts";
import { integer, message, someArguments, toggle } from "../shared/values/options.ts";

const POLL_MS = 500;

export const canStopCommand = defineCommand({
  options: {
    nodes: someArguments(integer({ metavar: "NODE", min: 0 }), message`expected the id of a node`),
    wait: toggle("--wait", message`Wait until the nodes can be stopped.`),
  },
  sharedOptions: resultFlags,
  description:
    message`Exits with 0 only if the quorum and all writes with acks=all go on when these nodes stop. Otherwise it lists what would stop, with the voters or in-sync replicas that would remain and the number that is needed, and exits with 1.`,
  examples: [
    ["sluice cluster can-stop 2", "Check node 2"],
    ["sluice cluster can-stop 2 --wait && systemctl stop sluice", "Stop node 2 as soon as that is safe"],
  ],
  async run(options, context) {
    const { nodes, wait } = options;
    const named = `${nodes.length === 1 ? "node" : "nodes"} ${nodes.join(", ")}`;
    return await withCluster(options, context, (cluster) =>
      withInterrupts(context, async (interrupts) => {
        let result = await canStop.run(cluster, { nodes });
        if (wait && !result.canStop) {
          await say(context, `waiting until ${named} can be stopped: ${summaryOf(result)}\n`);
        }
        while (wait && !result.canStop) {
          await interrupts.unlessInterrupted(context.platform.timers.sleep(POLL_MS));
          if (interrupts.asked) {
            return ExitCode.INTERRUPTED;
          }
          result = await canStop.run(cluster, { nodes });
        }
        if (context.isJson) await printJson(context, result);
        else if (result.canStop) await sayOnTerminal(context, `${named} can be stopped`);
        else {
          await printResult(context, result.obstacles, {
            "WOULD STOP": "name",
            REMAINING: (one) => one.remaining.join(",") || "none",
            NEEDED: "needed",
          });
        }
        return result.canStop
          ? ExitCode.DONE
          : await complain(context, `${named} cannot be stopped: ${summaryOf(result)}`);
      }));
  },
});

function summaryOf({ obstacles }: OutputOf<typeof canStop>): string {
  const partitions = obstacles.filter(({ name }) => name !== "quorum").length;
  return [
    ...partitions < obstacles.length ? ["the quorum would lose its majority"] : [],
    ...partitions > 0 ? [`${counted(partitions, "partition")} would take no writes`] : [],
  ].join(", and ");
}
