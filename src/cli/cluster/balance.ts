/** `sluice cluster balance`. */

import { defineCommand } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { ExitCode, sayOnTerminal } from "../context.ts";
import { integer, message, option, optional, toggle } from "../shared/values/options.ts";
import { forceFlag, moveFlags } from "../shared/moves/flags.ts";
import { movePartitions, previewMoves } from "../shared/moves/move_partitions.ts";
import { printMoves, tellPlan } from "../shared/moves/moves.ts";
import { rebalance } from "../../tools/admin/cluster/rebalance.ts";

export const balanceCommand = defineCommand({
  options: {
    plan: toggle(["--plan", "--dry-run"], message`Only show what would be moved.`),
    maxMoves: optional(option("--max-moves", integer({ metavar: "N", min: 1 }), {
      description: message`Change at most this many partitions; run it again for the rest.`,
    })),
    ...moveFlags,
    force: forceFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Moves replicas and leaders to balance replica counts, stored bytes and traffic across the brokers, with as few reassignments as possible. Also spreads replicas over racks and machines. With --throttle the command waits for the reassignments to finish and then restores the earlier throttle.`,
  examples: [
    ["sluice cluster balance --plan", "Show the plan"],
    ["sluice cluster balance --throttle 50MiB", "Rebalance at up to 50 MiB/s per broker"],
    ["sluice cluster balance --max-moves 10 --wait", "In small steps"],
  ],
  async run(options, context) {
    return await withCluster(options, context, async (cluster) => {
      const { maxMoves, throttle, force } = options;
      const plan = await rebalance.plan(cluster, { maxMoves, throttle, force });
      await printMoves(plan.facts, context);
      if (plan.facts.length === 0) await sayOnTerminal(context, "the cluster is balanced");
      else if (options.plan) await tellPlan(plan.facts, context);
      const moving = { ...options, cluster, context };
      if (!options.plan) return await movePartitions(plan, moving);
      await previewMoves(plan, moving);
      return ExitCode.DONE;
    });
  },
});
