/**
 * Helpers for admin operations: validate broker ids, and find running brokers, stopped ones and offline coordinators.
 */

import { describeCluster } from "../../../client/admin/cluster.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { NotServedError } from "../../../client/errors.ts";
import { OperationError } from "../errors.ts";
import { counted } from "../../../common/core/text/amounts.ts";

/** Throws if one of the brokers in `ids` is not among `known`. */
export function checkBrokers(ids: Iterable<number>, known: Iterable<number>): void {
  const all = [...known].sort((a, b) => a - b);
  for (const id of ids) {
    if (all.includes(id)) continue;
    throw new OperationError(
      "missing",
      `unknown broker ${id}; the brokers of the cluster are ${all.join(", ")}`,
    );
  }
}

/** Returns the ids of the brokers that are not among `listed`. Kafka before 4.0 does not name those that are down. */
export async function otherBrokers(cluster: Cluster, listed: readonly number[]): Promise<number[]> {
  const { brokers } = await describeCluster(cluster, { fenced: true }).catch((error) => {
    if (error instanceof NotServedError) return { brokers: [] };
    throw error;
  });
  return brokers.map(({ id }) => id).filter((id) => !listed.includes(id));
}

/** Returns the ids of all running brokers, or `only` that one. Throws if it is not running. */
export async function runningBrokers(cluster: Cluster, only: number | undefined): Promise<number[]> {
  await cluster.refresh([]);
  const running = [...cluster.brokers.keys()].sort((a, b) => a - b);
  if (only === undefined) return running;
  if (running.includes(only)) return [only];
  throw new OperationError(
    "missing",
    `broker ${only} is not running; the running brokers are ${running.join(", ")}`,
  );
}

export function leftOutText(id: number): string {
  return `broker ${id} is left out: it is down or does not respond`;
}

/**
 * Returns one entry for each broker that a leaderless partition of a coordinator topic, such as `__consumer_offsets`,
 * waits for. No broker lists the groups or transactions of such a partition. Returns none if the user may not describe
 * the topic.
 */
export async function offlineCoordinators(cluster: Cluster, topic: string) {
  await cluster.refresh([topic], { mayBeHidden: true });
  const offline = cluster.known(topic)?.partitions.filter(({ leaderId }) => leaderId < 0) ?? [];
  const awaited = offline.flatMap(({ index, replicas }) => {
    const down = replicas.filter((id) => !cluster.brokers.has(id));
    return (down.length > 0 ? down : replicas).map((broker) => ({ broker, index }));
  });
  return [...Map.groupBy(awaited, ({ broker }) => broker)].map(([broker, all]) => ({
    broker,
    reason: `${topic} has no leader for ${counted(all.length, "partition")} on broker ${broker}`,
    isOffline: true,
  }));
}
