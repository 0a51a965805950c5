/** `sluice cluster drain`. */

import { balanceFacts } from "../../client/admin/moves/balance_input.ts";
import { describeCluster } from "../../client/admin/cluster.ts";
import { defineCommand } from "../command.ts";
import { resultFlags, withCluster } from "../shared/connection/connect.ts";
import { ExitCode, tell } from "../context.ts";
import { message, toggle } from "../shared/values/options.ts";
import { checkBrokers } from "../shared/moves/move_partitions.ts";
import { printMoves, tellPlan } from "../shared/moves/moves.ts";
import { drain, drainFlags, drainMoves, setCordon } from "../shared/moves/drain.ts";

export const drainCommand = defineCommand({
  options: {
    ...drainFlags,
    plan: toggle("--plan", message`Only show what would be moved.`),
    cancel: toggle("--cancel", message`Allow new replicas on the broker again, without moving any.`),
  },
  sharedOptions: resultFlags,
  description:
    message`Moves all replicas and leaders of a broker to others, and waits until that is done. The broker stays in the cluster, but gets no new replicas (cordoned.log.dirs) until you run --cancel.`,
  examples: [
    ["sluice cluster drain 3 --plan", "Show the plan"],
    ["sluice cluster drain 3 --throttle 50MiB", "Drain broker 3 at up to 50 MiB/s"],
    ["sluice cluster drain 3 --cancel && sluice cluster balance", "Undo the drain and move replicas back"],
  ],
  async run(options, context) {
    const { node } = options;
    return await withCluster(options, context, async (cluster) => {
      if (options.cancel) {
        await cluster.refresh([]);
        checkBrokers([node], new Set((await describeCluster(cluster)).brokers.map((one) => one.id)));
        await setCordon(cluster, node, false);
        return ExitCode.DONE;
      }
      const moves = drainMoves(await balanceFacts(cluster), options);
      await printMoves(moves, context);
      if (options.plan) {
        await tellPlan(moves, context);
        return ExitCode.DONE;
      }
      const code = await drain(cluster, options, context);
      if (code === ExitCode.DONE) await tell(context, `broker ${node} has no replica left`);
      return code;
    });
  },
});
