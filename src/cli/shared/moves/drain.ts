/** Moves all replicas away from a broker. */

import { drainPlan } from "../../../admin/cluster/drain.ts";
import { type BalanceFacts, balanceFacts } from "../../../client/admin/moves/balance_input.ts";
import { cordonBroker } from "../../../client/admin/brokers.ts";
import { listReassignments } from "../../../client/admin/moves/reassignments.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { mustSucceed } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import type { ValuesOf } from "../../command.ts";
import { type CliContext, ExitCode } from "../../context.ts";
import { CommandError } from "../../exit.ts";
import { argument, integer, message, toggle } from "../values/options.ts";
import { moveFlags } from "./flags.ts";
import { checkBrokers, movePartitions, waitForMoves } from "./move_partitions.ts";
import { type Move, movesOfPlan } from "./moves.ts";

/** The options for moving all replicas off a broker. */
export interface DrainOptions extends ValuesOf<typeof drainFlags> {
  /** Whether the broker is down. Such a broker is not cordoned, because cordoning needs a running broker. */
  readonly isDown?: boolean;
  /**
   * The partitions that the drain skips, because none of their replicas is available. Each is written as
   * `topic-partition`.
   */
  readonly givenUp?: ReadonlySet<string>;
}

/** Plans the moves that take all replicas off a broker. Throws an error with advice if that is impossible. */
export function drainMoves(facts: BalanceFacts, options: Omit<DrainOptions, "throttle">): Move[] {
  checkBrokers([options.node], new Set(facts.brokers.map((one) => one.id)));
  const { moves, obstacle } = drainPlan(facts, options.node, options);
  if (obstacle === null) return movesOfPlan(moves);
  throw new CommandError([
    obstacle.text,
    obstacle.isLastReplica
      ? "Add a broker first."
      : "Add a broker first, or reduce the replication factor with --fewer-replicas.",
  ]);
}

export async function setCordon(cluster: Cluster, node: number, isCordoned: boolean): Promise<void> {
  const action = isCordoned ? "block new replicas on" : "allow new replicas on";
  mustSucceed(`cannot ${action} broker ${node}`, await cordonBroker(cluster, node, isCordoned));
}

/**
 * Returns the running reassignments that move a replica off the broker. Until such a reassignment finishes, the broker
 * may have the only copy of that partition.
 */
async function runningMoves(cluster: Cluster, { node, givenUp }: DrainOptions): Promise<TopicPartition[]> {
  return (await listReassignments(cluster))
    .filter((move) => move.removing.includes(node) && !givenUp?.has(keyOf(move)));
}

/**
 * The maximum number of rounds in a drain. New replicas may be assigned to the broker during a round, and the next
 * round moves them away. The limit ends the drain if something keeps assigning replicas to the broker.
 */
const MAX_ROUNDS = 10;

/**
 * Cordons a broker, moves all its replicas to other brokers, and waits until it is empty. Resolves with the exit code.
 */
export async function drain(cluster: Cluster, options: DrainOptions, context: CliContext): Promise<number> {
  if (options.isDown !== true) await setCordon(cluster, options.node, true);
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const moves = drainMoves(await balanceFacts(cluster), options);
    let code: number;
    if (moves.length > 0) {
      code = await movePartitions(cluster, moves, { ...options, wait: true }, context);
    } else {
      const running = await runningMoves(cluster, options);
      if (running.length === 0) return ExitCode.DONE;
      code = await waitForMoves(cluster, running, context);
    }
    if (code !== ExitCode.DONE) return code;
  }
  throw new CommandError(
    `cannot drain broker ${options.node}: the broker keeps getting new replicas during the drain`,
  );
}

/** The arguments that `sluice cluster drain` and `sluice cluster remove` have in common. */
export const drainFlags = {
  node: argument(integer({ metavar: "NODE", min: 0 }), { description: message`The broker id.` }),
  fewerReplicas: toggle(
    "--fewer-replicas",
    message`Reduce the replication factor of a partition if no other broker can take its replica.`,
  ),
  throttle: moveFlags.throttle,
};
