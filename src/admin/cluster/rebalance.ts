/** The routes that balance a cluster: preview the moves, and start them. */

import { moveOf, plannedMove } from "../../../admin/brokers.ts";
import { runSteps } from "../../../core/work/runner.ts";
import { balanceFacts } from "../../../client/admin/moves/balance_input.ts";
import { balanceSteps } from "../../../placement/balance_plan.ts";
import { alterReassignments } from "../../../client/admin/moves/reassignments.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { ErrorCode } from "../../../protocol/error_codes.ts";
import { ClusterRight, TopicRight } from "../../../security/acl/rights.ts";
import type { Sender } from "../../sender.ts";
import { partitionIndex, topicName } from "../../../admin/fields.ts";
import { problemBody, problemOf } from "../problem.ts";
import { problemSchema } from "../problem_schema.ts";
import { route } from "../route.ts";
import {
  boolean,
  type Infer,
  integer,
  list,
  nullable,
  optional,
  string,
  struct,
} from "../../../admin/schema.ts";

const MAX_MOVES = 10_000;
const MAX_REPLICAS = 100;

const maxMoves = optional(
  integer({
    description: "Change at most this many partitions; run it again for the rest.",
    minimum: 1,
    maximum: MAX_MOVES,
  }),
);

const plan = struct({ moves: list(plannedMove) });

async function planned(cluster: Cluster, most: number | undefined): Promise<Infer<typeof plannedMove>[]> {
  const options = most === undefined ? {} : { maxMoves: most };
  const steps = balanceSteps(await balanceFacts(cluster), options);
  const moves = await runSteps(steps, { loop: cluster.options, what: "GET /admin/assignment-plan" });
  return moves.map(moveOf);
}

export const assignmentPlanRoute = route({
  method: "GET",
  path: "/admin/assignment-plan",
  needs: [ClusterRight.DESCRIBE, TopicRight.DESCRIBE],
  operationId: "assignmentPlan",
  tag: "Cluster",
  summary: "Plans the moves that balance the brokers",
  query: { maxMoves },
  success: { status: 200, description: "The plan; no moves when there is nothing to gain.", schema: plan },
  async handle({ query }, rest) {
    return { body: { moves: await rest.alone((cluster) => planned(cluster, query.maxMoves)) } };
  },
});

const rebalanceWish = struct({
  maxMoves,
  moves: optional(list(
    struct({
      topic: topicName,
      partition: partitionIndex,
      to: nullable(list(integer({ minimum: 0, maximum: 2_147_483_647 }), {
        description: "The new brokers, the preferred leader first; null cancels a move.",
        minItems: 1,
        maxItems: MAX_REPLICAS,
      })),
    }),
    { description: "Explicit moves instead of the plan.", minItems: 1, maxItems: MAX_MOVES },
  )),
  dryRun: optional(boolean({ description: "Only show the moves." })),
});
type RebalanceWish = Infer<typeof rebalanceWish>;

export const rebalanceRoute = route({
  method: "POST",
  path: "/admin/rebalance",
  needs: [ClusterRight.ALTER],
  operationId: "rebalance",
  tag: "Cluster",
  summary: "Begins to move partitions",
  description: "Without `moves`, runs the current plan. `/cluster/status` shows the progress.",
  body: rebalanceWish,
  isBodyOptional: true,
  isDryRun: ({ dryRun }) => dryRun === true,
  success: {
    status: 202,
    description: "The moves have begun, except those with a problem.",
    schema: struct({
      dryRun: boolean(),
      moves: list(struct({
        topic: string(),
        partition: partitionIndex,
        to: nullable(list(integer())),
        problem: optional(problemSchema),
      })),
    }),
    also: { 200: "A dry run, or there was nothing to move." },
  },
  problems: [404, 409, 422],
  handle: ({ body, sender }, rest) => rest.alone((cluster) => rebalance(cluster, body, sender)),
});

async function rebalance(cluster: Cluster, body: RebalanceWish, sender: Sender) {
  const wanted = body.moves ?? await planned(cluster, body.maxMoves);
  const moves = wanted.map(({ topic, partition, to }) => ({ topic, partition, to }));
  const dryRun = body.dryRun ?? false;
  if (dryRun || moves.length === 0) return { status: 200, body: { dryRun, moves } };
  const replicas = moves.map(({ topic, partition, to }) => ({ topic, partition, replicas: to }));
  const refused = new Map(
    (await alterReassignments(cluster, replicas))
      .filter((one) => one.errorCode !== ErrorCode.NONE)
      .map((one) => [one.name, new BrokerError(`move ${one.name}`, one.errorCode, one.errorMessage)]),
  );
  if (refused.size === moves.length) throw [...refused.values()][0]!;
  sender.noteChange();
  return {
    body: {
      dryRun,
      moves: moves.map((one) => {
        const error = refused.get(`${one.topic}-${one.partition}`);
        return error === undefined ? one : { ...one, problem: problemBody(problemOf(error)) };
      }),
    },
  };
}
