/**
 * The operations that decommission a node, and that readmit it. Callers repeat `removeNode`: while the node has
 * replicas, a run only cordons it and starts reassignments. The last run removes it from the voters and unregisters it.
 */

import * as client from "../../../client/admin/brokers.ts";
import { type BrokerDescription, describeCluster } from "../../../client/admin/cluster.ts";
import { balanceFacts } from "../../../client/admin/moves/balance_input.ts";
import { listReassignments } from "../../../client/admin/moves/reassignments.ts";
import { describeQuorum } from "../../../client/admin/quorum.ts";
import { listTopics } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { mustSucceed } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { effect } from "../effects.ts";
import { OperationError } from "../errors.ts";
import { brokerId } from "../fields.ts";
import { changeOperation } from "../operation.ts";
import { needing, planOf, type Step, step } from "../plan.ts";
import { boolean, list, optional, string, struct, withDefault } from "../schema.ts";
import { cordonStep, drainMoves, fewerReplicas } from "./drain.ts";
import {
  lossText,
  lossWarning,
  type LostPartition,
  lostPartitions,
  offlineAdvice,
  withElections,
} from "./lost_replicas.ts";
import { force } from "./move_losses.ts";
import { moveSteps, moveWarnings, type PlannedMove, throttle } from "./moves.ts";
import { idsOf, voterRemovalStep } from "./quorum.ts";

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
      boolean({
        description:
          "Remove a stopped node even if it has the only replica of some partitions. They continue empty.",
      }),
      false,
    ),
  },
  output: struct({
    isRemoved: boolean(),
    warnings: optional(
      list(string(), {
        description: "Present if records are lost, partitions stay offline, or two voters remain.",
      }),
    ),
  }),
  async plan(cluster, { node, ...options }) {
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
    const { moves, running, lost, steps, warning } = broker === undefined
      ? NO_REPLICAS
      : await planReplicas(cluster, { broker, brokers }, options);
    const isRemoved = moves.length + running.length === 0;
    // A stopped broker cannot be cordoned. A removed one is uncordoned, because a new node may reuse its id.
    const cordon = broker?.isFenced === false ? [cordonStep(cluster, node, !isRemoved)] : [];
    const all = isRemoved
      ? [...voterSteps, ...cordon, removalStep(cluster, node, lost)]
      : [...cordon, ...steps, ...laterRemovalSteps(node, { lost, warning })];
    return { steps: all, facts: [...moves, ...running], output: () => ({ isRemoved, ...moveWarnings(all) }) };
  },
});

const NO_REPLICAS = { moves: [], running: [], lost: [], steps: [], warning: null };

/** Plans the steps that take all replicas off `broker`. `running` has the reassignments that already do so. */
async function planReplicas(
  cluster: Cluster,
  { broker: { id: node, isFenced }, brokers }: {
    readonly broker: BrokerDescription;
    readonly brokers: readonly BrokerDescription[];
  },
  { fewerReplicas, throttle, force, acceptLoss }: {
    readonly fewerReplicas: boolean;
    readonly throttle?: number | undefined;
    readonly force: boolean;
    readonly acceptLoss: boolean;
  },
) {
  const facts = await balanceFacts(cluster);
  const all = await listReassignments(cluster);
  const lost = isFenced ? lostPartitions(node, { topics: facts.topics, brokers, running: all }) : [];
  if (lost.length > 0 && !acceptLoss) {
    throw new OperationError(
      "conflict",
      `broker ${node} is down and has ${lossText(lost)}: the records would be lost`,
      "Start the broker and try again, or accept the loss with --yes.",
    );
  }
  const givenUp = new Set(offlineAmong(lost).map(keyOf));
  const moves = drainMoves(facts, node, { fewerReplicas, givenUp });
  // Until its reassignment has ended, a partition may have its only replica on the node.
  const running = all.filter((move) => move.removing.includes(node) && !givenUp.has(keyOf(move)));
  const targets = new Map([
    ...running.map((one) => [keyOf(one), one.replicas.filter((id) => !one.removing.includes(id))] as const),
    ...moves.map((one) => [keyOf(one), one.to] as const),
  ]);
  const moving = await moveSteps(cluster, moves, { throttle, force, lacksBrokers: true });
  const steps = withElections(cluster, moving, { lost, targets });
  return { moves, running, lost, steps, warning: waitWarning(moves, brokers) };
}

/** A reassignment that drops a replica finishes only when all remaining ones are in sync. */
function waitWarning(moves: readonly PlannedMove[], brokers: readonly BrokerDescription[]): string | null {
  const shrunk = moves.filter(({ from, to }) => to.length < from.length);
  const down = brokers.find(({ id, isFenced }) => isFenced && shrunk.some(({ to }) => to.includes(id)));
  return down === undefined
    ? null
    : `its removal waits for broker ${down.id}, which is down; if that is lost too, remove it meanwhile`;
}

const offlineAmong = (lost: readonly LostPartition[]) => lost.filter(({ fate }) => fate === "offline");

/** Returns the next step if partitions of a removed node are still offline; otherwise null. */
export async function adviceAfterRemoval(cluster: Cluster, node: number): Promise<string | null> {
  const [topics, { brokers }] = await Promise.all([
    listTopics(cluster),
    describeCluster(cluster, { fenced: true }),
  ]);
  const offline = offlineAmong(lostPartitions(node, { topics, brokers, running: [] }));
  return offline.length === 0 ? null : offlineAdvice(offline);
}

function lossOf(lost: readonly LostPartition[]): Pick<Change, "risk" | "warning" | "effects"> {
  const { length } = offlineAmong(lost);
  return {
    risk: "data",
    warning: lossWarning(lost),
    ...length > 0 && { effects: effect("partitions-offline", length) },
  };
}

/** Changes nothing. It shows the loss and the warning of a plan whose reassignments must end before the removal. */
function laterRemovalSteps(
  node: number,
  { lost, warning }: { readonly lost: readonly LostPartition[]; readonly warning: string | null },
): Step[] {
  const loss = lost.length > 0 ? lossOf(lost) : {};
  const warnings = [loss.warning ?? [], warning ?? []].flat();
  if (warnings.length === 0) return [];
  const details = ["remove it when the reassignments have finished"];
  const change: Change = {
    action: "change",
    kind: "node",
    name: String(node),
    details,
    ...loss,
    warning: warnings.join("; "),
  };
  return [step(change, async () => {})];
}

function removalStep(cluster: Cluster, node: number, lost: readonly LostPartition[]): Step {
  const change: Change = {
    action: "delete",
    kind: "node",
    name: String(node),
    details: [],
    ...lost.length > 0 && lossOf(lost),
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
