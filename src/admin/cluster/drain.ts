/** The operation that drains a broker. */

import { type BalanceFacts, balanceFacts } from "../../client/admin/moves/balance_input.ts";
import { cordonBroker } from "../../client/admin/brokers.ts";
import { alterReassignments } from "../../client/admin/moves/reassignments.ts";
import { mustSucceed } from "../../client/errors.ts";
import { type BalancePartition, type PartitionMove, planDrain } from "../../placement/balance_plan.ts";
import { ClusterRight, TopicRight } from "../../security/acl/rights.ts";
import { brokerId, partitionIndex } from "../fields.ts";
import { operation, OperationError } from "../operation.ts";
import {
  boolean,
  type Infer,
  integer,
  list,
  named,
  nullable,
  string,
  struct,
  withDefault,
} from "../schema.ts";

export const plannedMove = named(
  "PlannedMove",
  struct({
    topic: string(),
    partition: partitionIndex,
    from: list(integer(), { description: "The brokers that have the partition now." }),
    to: list(integer(), { description: "The new brokers, the preferred leader first." }),
    sizeBytes: nullable(integer({ description: "The size of one replica; null when it is unknown." })),
  }),
);
export type PlannedMove = Infer<typeof plannedMove>;

export function moveOf({ topic, index, from, to, sizeBytes }: PartitionMove): PlannedMove {
  return { topic, partition: index, from, to, sizeBytes: sizeBytes ?? null };
}

const nameOf = ({ topic, index }: Pick<BalancePartition, "topic" | "index">) => `${topic}-${index}`;

/**
 * Plans the moves that take all replicas off the broker `node`, except for the partitions in `givenUp`.
 *
 * If no other broker can take one of the replicas, the result has an `obstacle` and no moves. With `fewerReplicas`,
 * such a replica is dropped instead, provided that its partition has another replica.
 */
export function drainPlan(
  facts: BalanceFacts,
  node: number,
  { fewerReplicas, givenUp }: { readonly fewerReplicas: boolean; readonly givenUp?: ReadonlySet<string> },
): {
  readonly moves: PartitionMove[];
  readonly obstacle: { readonly text: string; readonly isLastReplica: boolean } | null;
} {
  const partitions = facts.partitions.filter((one) => !givenUp?.has(nameOf(one))).map((one) => ({
    ...one,
    isFixed: false,
  }));
  const planned = planDrain({ ...facts, partitions }, node);
  const moved = new Set(planned.map(nameOf));
  const stuck = partitions.filter((one) => one.replicas.includes(node) && !moved.has(nameOf(one)));
  const shrunk = stuck.map(({ topic, index, replicas }) => ({
    ...{ topic, index, from: replicas, sizeBytes: 0 },
    to: replicas.filter((id) => id !== node),
  }));
  const blocked = shrunk.filter(({ to }) => !fewerReplicas || to.length === 0);
  if (blocked.length === 0) return { moves: [...planned, ...shrunk], obstacle: null };
  const others = blocked.length - 1;
  const more = others === 0 ? "" : ` and ${others} other partition${others === 1 ? "" : "s"}`;
  const text = `no other broker can take the replica of ${nameOf(blocked[0]!)}${more} from broker ${node}`;
  return { moves: [], obstacle: { text, isLastReplica: blocked.some(({ to }) => to.length === 0) } };
}

export const drainBroker = operation({
  name: "drainBroker",
  route: "POST /brokers/{broker}/drain",
  tag: "Cluster",
  summary: "Begins to move all replicas away from a broker",
  description:
    "The broker gets no new replicas until its config `cordoned.log.dirs` is reset. `/cluster/status` shows " +
    "the progress.",
  needs: [ClusterRight.ALTER, ClusterRight.ALTER_CONFIGS, TopicRight.DESCRIBE],
  input: {
    broker: brokerId,
    fewerReplicas: withDefault(
      boolean({ description: "Drop a replica when no other broker can take it." }),
      false,
    ),
    dryRun: withDefault(boolean({ description: "Only show the moves." }), false),
  },
  output: struct({ moves: list(plannedMove) }),
  isDryRun: ({ dryRun }) => dryRun,
  async run(cluster, { broker, fewerReplicas, dryRun }, caller) {
    const facts = await balanceFacts(cluster);
    if (!facts.brokers.some(({ id }) => id === broker)) {
      throw new OperationError("missing", `there is no broker ${broker}`);
    }
    const plan = drainPlan(facts, broker, { fewerReplicas });
    if (plan.obstacle !== null) {
      throw new OperationError("conflict", `${plan.obstacle.text}; add a broker first`);
    }
    const moves = plan.moves.map(moveOf);
    if (dryRun) return { moves };
    mustSucceed(`cannot cordon broker ${broker}`, await cordonBroker(cluster, broker, true));
    caller.noteChange();
    const targets = moves.map(({ topic, partition, to }) => ({ topic, partition, replicas: to }));
    for (const outcome of targets.length === 0 ? [] : await alterReassignments(cluster, targets)) {
      mustSucceed(`cannot move ${outcome.name}`, outcome);
    }
    return { moves };
  },
});
