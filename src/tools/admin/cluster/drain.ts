/**
 * The operations that move all replicas off a broker, and that allow replicas on it again. A drain cordons the broker
 * and starts the reassignments, but does not wait for them. `cancelDrain` only uncordons it: running reassignments
 * continue.
 */

import { balanceFacts } from "../../../client/admin/moves/balance_input.ts";
import { cordonBroker } from "../../../client/admin/brokers.ts";
import { mustSucceed } from "../../../client/errors.ts";
import {
  type BalanceInput,
  type BalancePartition,
  planDrain,
} from "../../../common/placement/balance_plan.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { effect } from "../effects.ts";
import { brokerId } from "../fields.ts";
import { changeOperation } from "../operation.ts";
import { OperationError } from "../errors.ts";
import { boolean, list, struct, withDefault } from "../schema.ts";
import { needing, planOf, type Step, step } from "../plan.ts";
import { checkBrokers, otherBrokers, runningBrokers } from "./brokers.ts";
import { force } from "./move_losses.ts";
import {
  moveOf,
  moveSteps,
  moveWarnings,
  type PlannedMove,
  plannedMove,
  throttle,
  warnings,
} from "./moves.ts";
import { type Cluster } from "../../../client/cluster.ts";

const nameOf = ({ topic, index }: Pick<BalancePartition, "topic" | "index">) => `${topic}-${index}`;

/**
 * Plans the moves that take all replicas off the broker `node`, except for the partitions in `givenUp`.
 *
 * Throws if no other broker can take one of the replicas. With `fewerReplicas`, such a replica is dropped instead,
 * provided that its partition has another replica.
 */
export function drainMoves(
  facts: BalanceInput,
  node: number,
  { fewerReplicas, givenUp }: { readonly fewerReplicas: boolean; readonly givenUp?: ReadonlySet<string> },
): PlannedMove[] {
  checkBrokers([node], facts.brokers.map(({ id }) => id));
  const partitions = facts.partitions.filter((one) => !givenUp?.has(nameOf(one))).map((one) => ({
    ...one,
    isFixed: false,
  }));
  const planned = planDrain({ ...facts, partitions }, node);
  const moved = new Set(planned.map(nameOf));
  const stuck = partitions.filter((one) => one.replicas.includes(node) && !moved.has(nameOf(one)));
  const shrunk = stuck.map(({ topic, index, replicas }) => ({
    topic,
    index,
    from: replicas,
    sizeBytes: 0,
    to: replicas.filter((id) => id !== node),
  }));
  const blocked = shrunk.filter(({ to }) => !fewerReplicas || to.length === 0);
  if (blocked.length === 0) return [...planned, ...shrunk].map(moveOf);
  const others = blocked.length - 1;
  const more = others === 0 ? "" : ` and ${others} other partition${others === 1 ? "" : "s"}`;
  throw new OperationError(
    "conflict",
    `no other broker can take the replica of ${nameOf(blocked[0]!)}${more} from broker ${node}`,
    blocked.some(({ to }) => to.length === 0)
      ? "Add a broker first."
      : "Add a broker first, or reduce the replication factor with --fewer-replicas.",
  );
}

/** The step that blocks new replicas on a broker, or allows them again (KIP-1066). */
export function cordonStep(cluster: Cluster, broker: number, isCordoned: boolean): Step {
  const action = `${isCordoned ? "block" : "allow"} new replicas`;
  return needing(
    [ClusterPermission.ALTER_CONFIGS],
    step(
      {
        action: "change",
        kind: "broker",
        name: String(broker),
        details: [action],
        effects: effect(isCordoned ? "broker-cordoned" : "broker-uncordoned"),
      },
      async () =>
        mustSucceed(`cannot ${action} on broker ${broker}`, await cordonBroker(cluster, broker, isCordoned)),
    ),
  );
}

export const fewerReplicas = withDefault(
  boolean({ description: "Drop a replica when no other broker can take it." }),
  false,
);

export const drainBroker = changeOperation({
  name: "drainBroker",
  route: "POST /brokers/{broker}/drain",
  tag: "Cluster",
  summary: "Begins to move all replicas away from a broker",
  description:
    "A running broker gets no new replicas until its config `cordoned.log.dirs` is reset. The cluster status shows " +
    "the progress.",
  needs: [ClusterPermission.ALTER, ClusterPermission.ALTER_CONFIGS, TopicPermission.DESCRIBE],
  input: {
    broker: brokerId,
    fewerReplicas,
    throttle,
    force,
    dryRun: withDefault(boolean({ description: "Only show the reassignments." }), false),
  },
  output: struct({ moves: list(plannedMove), warnings }),
  isDryRun: ({ dryRun }) => dryRun,
  async plan(cluster, { broker, fewerReplicas, throttle, force }) {
    const moves = drainMoves(await balanceFacts(cluster), broker, { fewerReplicas });
    // Only a running broker can be cordoned.
    const cordon = cluster.brokers.has(broker) ? [cordonStep(cluster, broker, true)] : [];
    const steps = [...cordon, ...await moveSteps(cluster, moves, { throttle, force, lacksBrokers: true })];
    return { steps, facts: moves, output: () => ({ moves, ...moveWarnings(steps) }) };
  },
});

export const cancelDrain = changeOperation({
  name: "cancelDrain",
  tag: "Cluster",
  summary: "Allows new replicas on a broker again, without moving any",
  needs: [ClusterPermission.ALTER_CONFIGS],
  input: { broker: brokerId },
  async plan(cluster, { broker }) {
    const running = await runningBrokers(cluster, undefined);
    if (!running.includes(broker)) {
      checkBrokers([broker], [...running, ...await otherBrokers(cluster, running)]);
      throw new OperationError("missing", `broker ${broker} is not running`, "Start it and try again.");
    }
    return planOf(cordonStep(cluster, broker, false));
  },
});
