/**
 * Reassigns all replicas of a broker, and decommissions a node. Used by `sluice cluster drain` and `remove`, and by a
 * broker that leaves after `broker.cores` was lowered. The `facts` of a plan are the partitions to wait for.
 */

import type { TopicPartition } from "../../../client/leaders.ts";
import { CommandError } from "../../../common/core/command_error.ts";
import { ExitCode, sayOnTerminal } from "../../context.ts";
import { argument, integer, message, toggle } from "../values/options.ts";
import { forceFlag, moveFlags } from "./flags.ts";
import { movePartitions, type Moving } from "./move_partitions.ts";
import { runPlan } from "../change.ts";
import { isUncordoned } from "../../../tools/admin/cluster/drain.ts";
import { removeNode } from "../../../tools/admin/cluster/remove.ts";
import { type GivenInput } from "../../../tools/admin/operation.ts";
import { changesIn, type Plan } from "../../../tools/admin/plan.ts";

/**
 * The maximum number of rounds in a drain. New replicas may be assigned to the broker during a round, and the next
 * round moves them away. The limit ends the drain if something keeps assigning replicas to the broker.
 */
const MAX_ROUNDS = 10;

type DrainPlan = Plan<unknown> & { readonly facts: readonly TopicPartition[] };

/**
 * Carries out plans that empty a broker, and waits for their moves, until a plan has no partition to wait for. Resolves
 * with the exit code. Throws if someone cancels the drain meanwhile, which ends the cordon of the broker.
 */
export async function drain(
  node: number,
  makePlan: () => Promise<DrainPlan>,
  moving: Moving,
): Promise<number> {
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const plan = await makePlan();
    const code = await movePartitions(plan, { ...moving, wait: true, plansAgain: true });
    if (code !== ExitCode.DONE || plan.facts.length === 0) return code;
    const hasCordoned = changesIn(plan).some(({ kind }) => kind === "broker");
    if (hasCordoned && await isUncordoned(moving.cluster, node)) {
      throw new CommandError(`the drain of broker ${node} was cancelled`);
    }
  }
  throw new CommandError(
    `cannot drain broker ${node}: the broker keeps getting new replicas during the drain`,
  );
}

/**
 * Moves all replicas off a node and removes it from the cluster. A dry run only previews the first plan.
 * Resolves with the exit code.
 */
export async function decommissionNode(
  input: GivenInput<typeof removeNode.input>,
  moving: Moving,
): Promise<number> {
  const { node } = input;
  const { cluster, context } = moving;
  if (moving.dryRun) return await runPlan(await removeNode.plan(cluster, input), moving);
  const code = await drain(node, () => removeNode.plan(cluster, input), moving);
  if (code !== ExitCode.DONE) return code;
  await sayOnTerminal(
    context,
    `node ${node} is no longer in the cluster`,
    `If it runs, it can be stopped. It can rejoin only after "sluice cluster remove ${node} --cancel".`,
  );
  return code;
}

/** The arguments that `sluice cluster drain` and `sluice cluster remove` have in common. */
export const drainFlags = {
  node: argument(integer({ metavar: "NODE", min: 0 }), { description: message`The broker id.` }),
  fewerReplicas: toggle(
    "--fewer-replicas",
    message`Reduce the replication factor of a partition if no other broker can take its replica.`,
  ),
  throttle: moveFlags.throttle,
  force: forceFlag,
};
