/**
 * The operations that rebalance partitions. `assignmentPlan` previews the reassignments. `rebalance` starts them, or an
 * explicit list instead, and does not wait for them. It reports a refused reassignment in its output, but throws if all
 * are refused.
 */

import { force } from "./move_losses.ts";
import {
  moveOf,
  moveSteps,
  movesTo,
  moveWarnings,
  mustMoveOnce,
  type PlannedMove,
  plannedMove,
  throttle,
  type WantedMove,
  warnings,
} from "./moves.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import { balanceFacts } from "../../../client/admin/moves/balance_input.ts";
import { balanceSteps } from "../../../common/placement/balance_plan.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { partitionIndex, topicName } from "../fields.ts";
import { problemBody, problemOf } from "../problem.ts";
import { problemSchema } from "../problem_schema.ts";
import { changeOperation, operation } from "../operation.ts";
import { OperationError } from "../errors.ts";
import {
  boolean,
  type Infer,
  integer,
  list,
  nullable,
  optional,
  string,
  struct,
  withDefault,
} from "../schema.ts";

const MAX_MOVES = 10_000;
const MAX_REPLICAS = 100;

const maxMoves = optional(
  integer({
    description: "Change at most this many partitions; run it again for the rest.",
    minimum: 1,
    maximum: MAX_MOVES,
  }),
);

async function balancingMoves(cluster: Cluster, most: number | undefined): Promise<PlannedMove[]> {
  const options = most === undefined ? {} : { maxMoves: most };
  const steps = balanceSteps(await balanceFacts(cluster), options);
  const moves = await runSteps(steps, { loop: cluster.options, what: "planning a rebalance" });
  return moves.map(moveOf);
}

export const assignmentPlan = operation({
  name: "assignmentPlan",
  route: "GET /admin/assignment-plan",
  tag: "Cluster",
  summary: "Plans the reassignments that rebalance the brokers",
  description: "The plan has no reassignments when the brokers are balanced.",
  needs: [ClusterPermission.DESCRIBE, TopicPermission.DESCRIBE],
  input: { maxMoves },
  output: struct({ moves: list(plannedMove), warnings }),
  waitsFor: "controller",
  async run(cluster, { maxMoves }) {
    const moves = await balancingMoves(cluster, maxMoves);
    return { moves, ...moveWarnings(await moveSteps(cluster, moves, { force: true })) };
  },
});

const requestedMove = struct({
  topic: topicName,
  partition: partitionIndex,
  to: nullable(list(integer({ minimum: 0, maximum: 2_147_483_647 }), {
    description: "The new brokers, the preferred leader first; null cancels a reassignment.",
    minItems: 1,
    maxItems: MAX_REPLICAS,
  })),
});

export const rebalance = changeOperation({
  name: "rebalance",
  route: "POST /admin/rebalance",
  tag: "Cluster",
  summary: "Starts or cancels reassignments of partitions",
  description:
    "Without `moves`, spreads the partitions evenly over the brokers. The cluster status shows the progress.",
  needs: [ClusterPermission.ALTER],
  input: {
    maxMoves,
    moves: optional(
      list(requestedMove, {
        description: "Explicit reassignments instead of the plan.",
        minItems: 1,
        maxItems: MAX_MOVES,
      }),
    ),
    throttle,
    force,
    dryRun: withDefault(boolean({ description: "Only show the reassignments." }), false),
  },
  isBodyOptional: true,
  output: struct({
    dryRun: boolean(),
    moves: list(
      struct({
        topic: string(),
        partition: partitionIndex,
        to: nullable(list(integer())),
        problem: optional(problemSchema),
      }),
      { description: "A reassignment that was rejected has a `problem`." },
    ),
    warnings,
  }),
  isDryRun: ({ dryRun }) => dryRun,
  hasStarted: ({ dryRun, moves }) => !dryRun && moves.length > 0,
  reportsRefusals: true,
  async plan(cluster, { moves: requested, maxMoves, throttle, force, dryRun }) {
    if (requested !== undefined) checkRequested(requested, maxMoves);
    const { all, needed }: Record<"all" | "needed", readonly WantedMove[]> = requested === undefined
      ? await balancingMoves(cluster, maxMoves).then((all) => ({ all, needed: all }))
      : await movesTo(cluster, requested.map(({ to, ...place }) => ({ ...place, replicas: to })));
    const moves = all.map(({ topic, partition, to }) => ({ topic, partition, to }));
    const steps = await moveSteps(cluster, needed, { throttle, force });
    return {
      steps,
      facts: needed,
      ...moves.length > 0 && moves.length <= MAX_MOVES &&
        { pinnedInput: { moves, throttle, ...force && { force } } },
      output(results) {
        const sent = results.slice(results.length - needed.length);
        const errorsByMove = new Map(sent.map(({ error }, at) => [needed[at], error]));
        const errors = all.map((one) => errorsByMove.get(one) ?? null);
        if (errors.length > 0 && !errors.includes(null)) throw errors[0];
        return {
          dryRun,
          moves: moves.map((one, at) =>
            errors[at] ? { ...one, problem: problemBody(problemOf(errors[at])) } : one
          ),
          ...moveWarnings(steps),
        };
      },
    };
  },
});

/** Throws if the moves contradict each other or `maxMoves`. */
function checkRequested(moves: readonly Infer<typeof requestedMove>[], maxMoves = Infinity): void {
  if (moves.length > maxMoves) {
    throw new OperationError(
      "invalid",
      `the request has ${moves.length} reassignments, but maxMoves is ${maxMoves}`,
    );
  }
  mustMoveOnce(moves);
}
