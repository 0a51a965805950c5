/** `sluice cluster remove`. */

import { adviceAfterRemoval, readmitNode } from "../../tools/admin/cluster/remove.ts";
import { defineCommand } from "../command.ts";
import { complain, ExitCode } from "../context.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { connectionFlags, dryRunFlag } from "../shared/connection/flags.ts";
import { message, toggle } from "../shared/values/options.ts";
import { outputFlags } from "../shared/terminal/output.ts";
import { decommissionNode, drainFlags } from "../shared/moves/drain.ts";
import { runChange } from "../shared/change.ts";

const flags = {
  ...drainFlags,
  yes: toggle(
    "--yes",
    message`Remove the node even if it has the only replica of some partitions. Their records are lost, and they continue empty on other brokers.`,
  ),
  cancel: toggle("--cancel", message`Admit a removed node again; do nothing else.`),
};

export const removeCommand = defineCommand({
  options: { ...flags, dryRun: dryRunFlag },
  sharedOptions: { ...connectionFlags, output: outputFlags.output },
  description:
    message`Removes a node from the cluster permanently: moves its replicas to other brokers, and removes it from the voters and brokers. It can rejoin only after --cancel. If the node is down, its replicas are copied from other brokers. No records are lost without --yes or --force.`,
  examples: [
    ["sluice cluster remove 3", "Remove broker 3; stop its process afterwards"],
    [
      "sluice cluster remove 3 --fewer-replicas",
      "Shrink a cluster in which every broker has a replica of every partition",
    ],
    ["sluice cluster remove 3 --yes", "Remove a destroyed node and accept the data loss"],
    ["sluice cluster remove 3 --cancel", "Admit the node again; it starts without replicas"],
  ],
  async run(options, context) {
    const { node, fewerReplicas, throttle, force, yes: acceptLoss, dryRun } = options;
    if (options.cancel) return await runChange(readmitNode, { node }, { options, context });
    const input = { node, fewerReplicas, throttle, force, acceptLoss };
    return await withCluster(options, context, async (cluster) => {
      const code = await decommissionNode(input, { cluster, context, dryRun });
      const advice = acceptLoss && !dryRun && code === ExitCode.DONE
        ? await adviceAfterRemoval(cluster, node)
        : null;
      return advice === null ? code : await complain(context, `node ${node} is removed, but ${advice}`);
    });
  },
});
