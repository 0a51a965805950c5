/** Plans the reassignments that change the replication factor of topics. */

import { balanceFacts } from "../../../client/admin/moves/balance_input.ts";
import { alterReassignments } from "../../../client/admin/moves/reassignments.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { mustSucceed } from "../../../client/errors.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { planReplicaCounts } from "../../../common/placement/balance_plan.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { moveOf, moveSteps, type PlannedMove } from "../cluster/moves.ts";
import { OperationError } from "../errors.ts";
import { needing, type Step, step } from "../plan.ts";

/**
 * Plans the steps that give each topic in `factors` that number of replicas. They start the reassignments, and do not
 * wait for them. Throws if too few brokers can take replicas, or if a new replica would delete records.
 */
export async function planReplicationFactors(
  cluster: Cluster,
  factors: ReadonlyMap<string, number>,
  { throttle }: { readonly throttle?: number | undefined } = {},
): Promise<{ readonly steps: Step[]; readonly moves: PlannedMove[] }> {
  const facts = await balanceFacts(cluster);
  // A running reassignment of these topics is replaced.
  const partitions = facts.partitions.map((one) => factors.has(one.topic) ? { ...one, isFixed: false } : one);
  const moves = planReplicaCounts({ ...facts, partitions }, factors).map(moveOf);
  const confirmations: Step[] = [];
  for (const [topic, factor] of factors) {
    const own = partitions.filter((one) => one.topic === topic);
    if (own.length === 0) throw new OperationError("missing", `topic "${topic}" does not exist`);
    const planned = new Map(moves.filter((one) => one.topic === topic).map((one) => [one.partition, one.to]));
    const short = own.map((one) => planned.get(one.index) ?? one.replicas).find(({ length }) =>
      length < factor
    );
    if (short !== undefined) {
      throw new OperationError(
        "conflict",
        `cannot give topic "${topic}" ${factor} replicas: only ${
          counted(short.length, "broker")
        } can hold one`,
        "Add a broker, or start the brokers that are down.",
      );
    }
    if (planned.size === 0) confirmations.push(confirmationStep(cluster, own[0]!));
  }
  const steps = await moveSteps(cluster, moves, { throttle });
  return { steps: [...steps, ...confirmations], moves };
}

/** Assigns a partition the replicas that it has, which tells the controller that a user has named their number. */
function confirmationStep(
  cluster: Cluster,
  { topic, index, replicas }: {
    readonly topic: string;
    readonly index: number;
    readonly replicas: readonly number[];
  },
): Step {
  const details = [`replicationFactor: keep at ${replicas.length}`];
  const change: Change = { action: "change", kind: "topic", name: topic, details };
  const send = async () => {
    const [outcome] = await alterReassignments(cluster, [{ topic, partition: index, replicas }]);
    mustSucceed(`cannot change topic "${topic}"`, outcome!);
  };
  return needing([ClusterPermission.ALTER], step(change, send));
}
