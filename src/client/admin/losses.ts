/** Lists records that replicas lack, and accepts their loss. Only Sluice's brokers support these requests. */

import { alterReplicaLogDirs } from "../../common/protocol/messages/34_alter_replica_log_dirs.ts";
import type { Cluster } from "../cluster.ts";
import { requestTopics } from "../leaders.ts";
import type { Outcome } from "./call.ts";
import type { LogDirDescription, ReplicaSize } from "./cluster.ts";
import { outcomesOfReplicas } from "./moves/disk_moves.ts";

/**
 * Returns the replicas that lack records, whether or not a repair is still possible. `dirs` must come from
 * `describeLogDirs` with the option `storage`.
 */
export function corruptReplicas(dirs: readonly LogDirDescription[]): ReplicaSize[] {
  return dirs.flatMap(({ replicas }) => replicas).filter(({ storage }) => (storage?.damage.length ?? 0) > 0);
}

/**
 * Accepts the loss of the records that no live replica has, so that the given `replicas` can continue without them.
 * Outcomes are named `topic-partition`.
 */
export async function acceptLosses(cluster: Cluster, replicas: readonly ReplicaSize[]): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const [brokerId, ofBroker] of Map.groupBy(replicas, (one) => one.brokerId)) {
    const acceptedLosses = requestTopics(ofBroker, ({ partition }) => partition);
    outcomes.push(
      ...outcomesOfReplicas(await cluster.send(brokerId, alterReplicaLogDirs, { dirs: [], acceptedLosses })),
    );
  }
  return outcomes;
}
