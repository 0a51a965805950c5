/** ListPartitionReassignments (46), version 0: the partitions that are being reassigned (KIP-455). */

import type { MetadataImage } from "../../../common/metadata/image.ts";
import {
  listPartitionReassignments,
  type ListPartitionReassignmentsRequest,
} from "../../../common/protocol/messages/46_list_partition_reassignments.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { errorOf, isRefusal } from "../outcome.ts";
import { isReassigning } from "../partitions/partition_change.ts";
import { controllerApi } from "./declaration.ts";

export const listPartitionReassignmentsApi = controllerApi(listPartitionReassignments, {
  needs: ({ access }) => access.onCluster(ClusterPermission.DESCRIBE),
  serve: (controller) => async (request) => {
    // An empty write waits until earlier changes are committed.
    const outcome = await controller.write(
      ({ image }) => ({ records: [], result: reassignmentsIn(image, request.topics) }),
      { timeoutMs: request.timeoutMs },
    );
    return { ...errorOf(outcome), topics: isRefusal(outcome) ? [] : outcome.result };
  },
});

/** The reassignments of the requested partitions, or of all partitions. */
function reassignmentsIn(image: MetadataImage, asked: ListPartitionReassignmentsRequest["topics"]) {
  const { byName } = image.topics;
  const wanted =
    asked?.map(({ name, partitionIndexes }) => ({ topic: byName.get(name), indexes: partitionIndexes })) ??
      [...byName.values()].filter(({ partitions }) => partitions.some(isReassigning)).map((topic) => ({
        topic,
        indexes: [...topic.partitions.keys()],
      }));
  return wanted.flatMap(({ topic, indexes }) => {
    const partitions = indexes.flatMap((partitionIndex) => {
      const partition = topic?.partitions[partitionIndex];
      if (partition === undefined || !isReassigning(partition)) return [];
      const { replicas, addingReplicas, removingReplicas } = partition;
      return [{ partitionIndex, replicas, addingReplicas, removingReplicas }];
    });
    return topic === undefined || partitions.length === 0 ? [] : [{ name: topic.name, partitions }];
  });
}
