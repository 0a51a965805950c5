/** Moves of replicas between the log directories of their brokers (KIP-113). */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { alterReplicaLogDirs } from "../../../common/protocol/messages/34_alter_replica_log_dirs.ts";
import type { Decoded } from "../../../common/protocol/schema.ts";
import type { Cluster } from "../../cluster.ts";
import { requestTopics, type TopicPartition } from "../../leaders.ts";
import type { Outcome } from "../call.ts";
import { alterConfigs } from "../configs.ts";
import { DISK_RATE } from "./throttle.ts";

/** The wanted log directory of a replica. */
export interface DirectoryWanted extends TopicPartition {
  readonly brokerId: number;
  /** One of the broker's `log.dirs`, as DescribeLogDirs names it. */
  readonly directory: string;
}

/**
 * Starts moving replicas to other log directories. For a replica that is not on the broker yet, the outcome is
 * REPLICA_NOT_AVAILABLE, and the replica will be created in that directory. Outcomes are named `topic-partition`.
 */
export async function moveToDirectories(
  cluster: Cluster,
  wanted: readonly DirectoryWanted[],
): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const [brokerId, ofBroker] of Map.groupBy(wanted, (one) => one.brokerId)) {
    const dirs = [...Map.groupBy(ofBroker, (one) => one.directory)].map(([path, group]) => ({
      path,
      topics: requestTopics(group, ({ partition }) => partition),
    }));
    outcomes.push(...outcomesOfReplicas(await cluster.send(brokerId, alterReplicaLogDirs, { dirs })));
  }
  return outcomes;
}

/** Converts an AlterReplicaLogDirs response to outcomes, each named `topic-partition`. */
export function outcomesOfReplicas({ results }: Decoded<typeof alterReplicaLogDirs.response>): Outcome[] {
  return results.flatMap(({ topicName, partitions }) =>
    partitions.map(({ partitionIndex, errorCode }) => ({
      name: `${topicName}-${partitionIndex}`,
      errorCode,
      errorMessage: null,
    }))
  );
}

/** Limits the bytes per second that each broker copies between its directories. */
export async function throttleDirectories(
  cluster: Cluster,
  brokerIds: Iterable<number>,
  bytesPerSecond: number,
): Promise<Outcome[]> {
  const change = { name: DISK_RATE, value: String(bytesPerSecond) };
  const outcomes: Outcome[] = [];
  for (const id of new Set(brokerIds)) {
    outcomes.push(
      await alterConfigs(cluster, { type: ConfigResourceType.BROKER, name: String(id) }, [change]),
    );
  }
  return outcomes;
}
