/**
 * `sluice cluster drain`: cordons a broker and reassigns its replicas, in rounds until none is left. The first round
 * runs the printed plan, and each later round plans again. The broker stays in the cluster.
 */

import { defineCommand } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { ExitCode, sayOnTerminal } from "../context.ts";
import { message, toggle } from "../shared/values/options.ts";
import { printMoves, tellPlan } from "../shared/moves/moves.ts";
import { drain, drainFlags } from "../shared/moves/drain.ts";
import { changesIn } from "../../tools/admin/plan.ts";
import type { GivenInput } from "../../tools/admin/operation.ts";
import { endLeftoverThrottles } from "../shared/moves/waiting.ts";
import { type Running, runPlan } from "../shared/change.ts";
import { cancelDrain, drainBroker } from "../../tools/admin/cluster/drain.ts";
import { listReassignments } from "../../tools/admin/cluster/reassign.ts";
import { movePartitions, previewMoves } from "../shared/moves/move_partitions.ts";

export const drainCommand = defineCommand({
  options: {
    ...drainFlags,
    plan: toggle(["--plan", "--dry-run"], message`Only show what would be moved.`),
    cancel: toggle(
      "--cancel",
      message`Cancel the running reassignments of the drain, and allow new replicas on the broker again.`,
    ),
    undo: toggle(
      "--undo",
      message`Cancel the drain and move replicas back. Waits until the broker has its share of replicas and leaders.`,
    ),
  },
  sharedOptions: resultFlags,
  description:
    message`Moves all replicas and leaders of a broker to others, and waits until that is done. The broker stays in the cluster. If it is running, it gets no new replicas (cordoned.log.dirs) until you run --cancel or --undo.`,
  examples: [
    ["sluice cluster drain 3 --plan", "Show the plan"],
    ["sluice cluster drain 3 --throttle 50MiB", "Drain broker 3 at up to 50 MiB/s"],
    ["sluice cluster drain 3 --undo", "Cancel the drain and move replicas back"],
  ],
  async run(options, context) {
    const { node: broker, fewerReplicas, throttle, force } = options;
    return await withCluster(options, context, async (cluster) => {
      if (options.cancel || options.undo) {
        const input = { broker, moveBack: options.undo, throttle, force };
        return await cancel(input, { cluster, context, dryRun: options.plan });
      }
      const makePlan = () => drainBroker.plan(cluster, { broker, fewerReplicas, throttle, force });
      const shown = [await makePlan()];
      await printMoves(shown[0]!.facts, context);
      if (options.plan) {
        await previewMoves(shown[0]!, { cluster, context, wait: true });
        return await tellPlan(shown[0]!.facts, context);
      }
      const code = await drain(broker, async () => {
        const plan = shown.pop() ?? await makePlan();
        // Until a reassignment that takes a replica off the broker has ended, the broker is not empty.
        const { reassignments } = await listReassignments.run(cluster, {});
        return {
          ...plan,
          facts: [...plan.facts, ...reassignments.filter(({ removing }) => removing.includes(broker))],
        };
      }, { cluster, context });
      if (code === ExitCode.DONE) await sayOnTerminal(context, `broker ${broker} has no replica left`);
      return code;
    });
  },
});

/** Cancels a drain, waits for the replicas that move back, and removes the throttle that the drain has left. */
async function cancel(input: GivenInput<typeof cancelDrain.input>, running: Running): Promise<number> {
  const plan = await cancelDrain.plan(running.cluster, input);
  if (running.dryRun) return await runPlan(plan, running);
  const moving = { ...running, wait: true, saysEffects: true };
  const code = await movePartitions(plan, moving);
  const hasMoves = changesIn(plan).some(({ kind }) => kind === "partition");
  return code === ExitCode.DONE && hasMoves ? await endLeftoverThrottles(running) : code;
}
