/** `sluice cluster status`. */

import type { ConnectionOptions } from "../../tools/access/options.ts";
import { type ClusterStatus, clusterStatus } from "../../tools/admin/cluster/status.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { type CliContext, ExitCode, steer } from "../context.ts";
import { withInterrupts } from "../shared/terminal/interrupt.ts";
import { duration, message, option, optional } from "../shared/values/options.ts";
import { printJson } from "../shared/terminal/output.ts";
import { printOverview } from "../shared/moves/overview_output.ts";

const flags = {
  watch: optional(option("-w", "--watch", duration, {
    description: message`Refresh at this interval, such as 2s, until Ctrl-C.`,
  })),
};

type StatusOptions = ValuesOf<typeof flags> & ConnectionOptions;

export const statusCommand = defineCommand({
  options: flags,
  sharedOptions: resultFlags,
  description:
    message`Shows the state of a cluster: controllers, brokers, under-replicated and offline partitions, and the progress of reassignments. In a pipe, each line begins with its type: cluster, controller, broker, removed (a removed node that is still running), problem (a failed query), total or move. Exits with 1 when there is no active controller.`,
  examples: [
    ["sluice cluster status", "Show the state of the cluster"],
    ["sluice cluster status --watch 2s", "Every two seconds"],
    [
      "sluice cluster status -o json | jq .totals.underReplicated",
      "Count under-replicated partitions in a script",
    ],
  ],
  async run(options, context) {
    return await withCluster(options, context, async (cluster) => {
      const show = async () => await showOnce(await clusterStatus.run(cluster, {}), options, context);
      const { watch } = options;
      if (watch === undefined) return await show();
      return await withInterrupts(context, async (interrupts) => {
        while (!interrupts.asked) {
          await show();
          await interrupts.unlessInterrupted(context.platform.timers.sleep(watch));
        }
        return ExitCode.INTERRUPTED;
      });
    });
  },
});

/** Clears the screen and moves the cursor to the top left corner. */
const CLEAR = "\x1b[H\x1b[2J";

async function showOnce(
  overview: ClusterStatus,
  options: StatusOptions,
  context: CliContext,
): Promise<number> {
  if (context.isJson) await printJson(context, jsonOf(overview));
  else {
    if (options.watch !== undefined) await steer(context.process.stdout, CLEAR);
    await printOverview(overview, context);
  }
  return overview.hasController ? ExitCode.DONE : ExitCode.FAILED;
}

/** Replaces missing fetch and catch-up times with -1, as `sluice cluster quorum` prints them. */
function jsonOf(status: ClusterStatus) {
  const replicas = status.quorum?.replicas.map((one) => (
    { ...one, lastFetchMs: one.lastFetchMs ?? -1, lastCaughtUpMs: one.lastCaughtUpMs ?? -1 }
  ));
  return { ...status, quorum: status.quorum && { ...status.quorum, replicas } };
}
