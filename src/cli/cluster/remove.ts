/** `sluice cluster remove`. */

import { readmitNode } from "../../client/admin/brokers.ts";
import { mustSucceed } from "../../client/errors.ts";
import { defineCommand } from "../command.ts";
import { connectionFlags, withCluster } from "../connect.ts";
import { ExitCode } from "../context.ts";
import { message, toggle } from "../options.ts";
import { outputFlags } from "../output.ts";
import { drainFlags } from "../shared/moves/drain.ts";
import { takeOut } from "../shared/moves/take_out.ts";

const flags = {
  ...drainFlags,
  yes: toggle("--yes", message`Remove it even if records are lost: those of partitions that only it has.`),
  cancel: toggle("--cancel", message`Admit a removed node again; do nothing else.`),
};

export const removeCommand = defineCommand({
  options: flags,
  sharedOptions: { ...connectionFlags, output: outputFlags.output },
  description:
    message`Removes a node from the cluster for good: moves its replicas to other brokers, and removes it from the voters and brokers. It does not come back when it starts again, only with --join or after --cancel. A node that is down is replaced from the replicas of others. No records are lost without --yes.`,
  examples: [
    ["sluice cluster remove 3", "Broker 3 leaves; stop its process afterwards"],
    ["sluice cluster remove 3 --fewer-replicas", "Shrink a cluster whose partitions are on every broker"],
    ["sluice cluster remove 3 --yes", "It burnt down, and so did what only it had"],
    ["sluice cluster remove 3 --cancel", "Let it in again, with the replicas that it gets from now on"],
  ],
  async run(options, context) {
    const { node } = options;
    return await withCluster(options, context, async (cluster) => {
      await cluster.refresh([]);
      if (!options.cancel) return await takeOut(cluster, options, context);
      mustSucceed(`let node ${node} in again`, await readmitNode(cluster, node));
      return ExitCode.DONE;
    });
  },
});
