/**
 * The operations that decommission a node, and that readmit it. Callers repeat `removeNode`: while the node has
 * replicas, a run only cordons it and starts reassignments. The last run removes it from the voters and unregisters it.
 */

import * as client from "../../../client/admin/brokers.ts";
import { describeCluster } from "../../../client/admin/cluster.ts";
import { balanceFacts } from "../../../client/admin/moves/balance_input.ts";
import { listReassignments } from "../../../client/admin/moves/reassignments.ts";
import { describeQuorum } from "../../../client/admin/quorum.ts";
import type { Cluster, TopicMetadata } from "../../../client/cluster.ts";
import { mustSucceed } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { OperationError } from "../errors.ts";
import { brokerId } from "../fields.ts";
import { changeOperation } from "../operation.ts";
import { needing, planOf, type Step, step } from "../plan.ts";
import { boolean, list, optional, string, struct, withDefault } from "../schema.ts";
import { cordonStep, drainMoves, fewerReplicas } from "./drain.ts";
import { force } from "./move_losses.ts";
import { moveSteps, moveWarnings, throttle } from "./moves.ts";
import { idsOf, voterRemovalStep } from "./quorum.ts";
import { counted } from "../../../common/core/text/amounts.ts";

export const removeNode = changeOperation({
  name: "removeNode",
  tag: "Cluster",
  summary: "Removes a node from the cluster permanently",
  description:
    "While the node has replicas, this only begins to move them. Repeat it until `isRemoved` is true.",
  needs: [ClusterPermission.ALTER, ClusterPermission.ALTER_CONFIGS, TopicPermission.DESCRIBE],
  input: {
    node: brokerId,
    fewerReplicas,
    throttle,
    force,
    acceptLoss: withDefault(
      boolean({ description: "Remove a stopped node even if it has the only replica of some partitions." }),
      false,
    ),
  },
  output: struct({
    isRemoved: boolean(),
    warnings: optional(
      list(string(), { description: "Present if reassignments delete records, or two voters remain." }),
    ),
  }),
  async plan(cluster, { node, fewerReplicas, throttle, force, acceptLoss }) {
    await cluster.refresh([]);
    const [{ brokers }, quorum] = await Promise.all([
      describeCluster(cluster, { fenced: true }),
      describeQuorum(cluster),
    ]);
    const broker = brokers.find(({ id }) => id === node);
    const isVoter = quorum.replicas.some((one) => one.isVoter && one.id === node);
    if (broker === undefined && !isVoter) {
      throw new OperationError(
        "missing",
        `unknown node ${node}; the cluster has the brokers ${brokers.map(({ id }) => id).join(", ")} and ` +
          `the controllers ${idsOf(quorum, { isVoter: true })}`,
      );
    }
    if (broker !== undefined && brokers.length === 1) {
      throw new OperationError("conflict", `cannot remove broker ${node}: it is the only broker`);
    }
    const voterSteps = isVoter ? [await voterRemovalStep(cluster, quorum, node)] : [];
    const facts = broker && await balanceFacts(cluster);
    const lost = broker?.isFenced ? onlyOn(node, facts!.topics) : new Set<string>();
    if (lost.size > 0 && !acceptLoss) throw lossError(node, [...lost]);
    const moves = facts ? drainMoves(facts, node, { fewerReplicas, givenUp: lost }) : [];
    // Until a move that takes a replica off the node has ended, the node may have the only replica of that partition.
    const running = (facts ? await listReassignments(cluster) : [])
      .filter((move) => move.removing.includes(node) && !lost.has(keyOf(move)));
    const isRemoved = moves.length + running.length === 0;
    // A stopped broker cannot be cordoned. A removed one is uncordoned, because a new node may reuse its id.
    const cordon = broker?.isFenced === false ? [cordonStep(cluster, node, !isRemoved)] : [];
    const moving = await moveSteps(cluster, moves, { throttle, force, lacksBrokers: true });
    return {
      steps: isRemoved
        ? [...voterSteps, ...cordon, removalStep(cluster, node, [...lost])]
        : [...cordon, ...moving, ...lost.size > 0 ? [laterLossStep(node, [...lost])] : []],
      facts: [...moves, ...running],
      output: () => ({ isRemoved, ...moveWarnings(isRemoved ? voterSteps : moving) }),
    };
  },
});

/** Returns the partitions of `node` that have no in-sync replica on another broker. */
function onlyOn(node: number, topics: readonly TopicMetadata[]): Set<string> {
  return new Set(
    topics.flatMap(({ name, partitions }) =>
      partitions.filter(({ replicas, isr }) => replicas.includes(node) && isr.every((id) => id === node))
        .map((one) => `${name}-${one.index}`)
    ),
  );
}

function namesOf([first, ...others]: readonly string[]): string {
  return others.length === 0 ? first! : `${first} and ${counted(others.length, "other partition")}`;
}

function lossError(node: number, lost: readonly string[]): OperationError {
  return new OperationError(
    "conflict",
    `broker ${node} is down and has the only replica of ${namesOf(lost)}: the records would be lost`,
    "Start the broker and try again, or accept the loss with --yes.",
  );
}

const lossOf = (lost: readonly string[]) =>
  ({ risk: "data", warning: `it has the only replica of ${namesOf(lost)}` }) as const;

/** Changes nothing. It shows the loss in a plan whose moves must end before the node is removed. */
function laterLossStep(node: number, lost: readonly string[]): Step {
  const details = ["remove it when the reassignments have finished"];
  return step(
    { action: "change", kind: "node", name: String(node), details, ...lossOf(lost) },
    async () => {},
  );
}

function removalStep(cluster: Cluster, node: number, lost: readonly string[]): Step {
  const change: Change = {
    action: "delete",
    kind: "node",
    name: String(node),
    details: [],
    ...lost.length > 0 &&
      { details: [`with the only replica of ${counted(lost.length, "partition")}`], ...lossOf(lost) },
  };
  const remove = async () => {
    const removed = await client.removeNode(cluster, node);
    if (removed.errorCode === ErrorCode.INVALID_REPLICA_ASSIGNMENT) {
      throw new OperationError(
        "conflict",
        `node ${node} was assigned a new replica during the drain: ${removed.errorMessage}`,
        "Run the command again.",
      );
    }
    // BROKER_ID_NOT_REGISTERED counts as success. Kafka returns it for a controller-only node. It also occurs on a
    // retry, if the first request removed the node but its response was lost.
    if (removed.errorCode !== ErrorCode.BROKER_ID_NOT_REGISTERED) {
      mustSucceed(`cannot remove node ${node}`, removed);
    }
  };
  return needing([ClusterPermission.ALTER], step(change, remove));
}

export const readmitNode = changeOperation({
  name: "readmitNode",
  tag: "Cluster",
  summary: "Allows a removed node to join the cluster again",
  needs: [ClusterPermission.ALTER_CONFIGS],
  input: { node: brokerId },
  async plan(cluster, { node }) {
    await cluster.refresh([]);
    return planOf(needing(
      [ClusterPermission.ALTER_CONFIGS],
      step(
        { action: "change", kind: "node", name: String(node), details: ["admit it again"] },
        async () => mustSucceed(`cannot admit node ${node} again`, await client.readmitNode(cluster, node)),
      ),
    ));
  },
});
