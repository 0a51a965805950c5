/**
 * AlterReplicaLogDirs (34), versions 1 and 2: moves replicas of this broker to other log directories (KIP-113).
 * - The response is sent when the move starts. Until the move ends, DescribeLogDirs shows a future replica.
 * - A replica that is not on this broker yet gets REPLICA_NOT_AVAILABLE. It is later created in the requested
 *   directory.
 * - The request field `acceptedLosses` is a Sluice extension. With it, an operator gives up the missing records of a
 *   corrupt replica.
 */

import { DiskError } from "../../../common/platform/disk.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { alterReplicaLogDirs } from "../../../common/protocol/messages/34_alter_replica_log_dirs.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { succeededPartitions } from "../../server/access/audit_log.ts";
import { StoreError } from "../../tier/store/object_store.ts";
import type { BrokerContext } from "../context.ts";
import { brokerApi } from "./declaration.ts";

export const alterReplicaLogDirsApi = brokerApi(alterReplicaLogDirs, {
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  refusal: ({ dirs }, error) => ({
    results: dirs.flatMap(({ topics }) => topics).map(({ name, partitions }) => ({
      topicName: name,
      partitions: partitions.map((partitionIndex) => ({ partitionIndex, ...error })),
    })),
  }),
  audit: { resources: (_, { results }, before) => succeededPartitions(results, before) },
  serve: (broker) => async ({ dirs, acceptedLosses }) => {
    const results = new Map<string, { partitionIndex: number; errorCode: number }[]>();
    const forEach = async (
      topics: typeof acceptedLosses,
      act: (name: string, index: number) => Promise<number>,
    ) => {
      for (const { name, partitions } of topics) {
        const ofTopic = results.get(name) ?? [];
        results.set(name, ofTopic);
        for (const partitionIndex of partitions) {
          ofTopic.push({ partitionIndex, errorCode: await act(name, partitionIndex) });
        }
      }
    };
    for (const { path, topics } of dirs) {
      await forEach(topics, (name, index) => broker.logMoves.move(name, index, path));
    }
    await forEach(acceptedLosses, (name, index) => acceptLoss(broker, name, index));
    return { results: [...results].map(([topicName, partitions]) => ({ topicName, partitions })) };
  },
});

async function acceptLoss(
  { replicas, corruptReplicas, logger }: BrokerContext,
  topic: string,
  index: number,
): Promise<number> {
  const partition = replicas.find(topic, index);
  if (partition === undefined) return ErrorCode.REPLICA_NOT_AVAILABLE;
  try {
    await corruptReplicas.acceptLoss(partition);
    await partition.tier?.acceptLoss();
    return ErrorCode.NONE;
  } catch (error) {
    if (!(error instanceof DiskError || error instanceof StoreError)) throw error;
    logger.error("failed to save the operator's decision to accept the loss of records", {
      log: partition.log.name,
      reason: error.message,
    });
    return ErrorCode.KAFKA_STORAGE_ERROR;
  }
}
