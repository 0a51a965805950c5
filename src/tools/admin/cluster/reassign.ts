/** The operations that start explicit partition reassignments, list the running ones, and cancel them. */

import { describeCluster, describeLogDirs, replicasByBroker } from "../../../client/admin/cluster.ts";
import * as client from "../../../client/admin/moves/reassignments.ts";
import { progressOf } from "../../../client/admin/overview.ts";
import { listTopics } from "../../../client/admin/topics.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { OperationError } from "../errors.ts";
import { brokerId, place } from "../fields.ts";
import { changeOperation, operation } from "../operation.ts";
import { planOf } from "../plan.ts";
import { list, optional, struct } from "../schema.ts";
import { checkBrokers } from "./brokers.ts";
import { force } from "./move_losses.ts";
import { moveSteps, movesTo, moveWarnings, mustMoveOnce, plannedMove, throttle, warnings } from "./moves.ts";
import { reassignment, reassignmentOf } from "./status.ts";

const MAX_PARTITIONS = 100_000;

export const reassignPartitions = changeOperation({
  name: "reassignPartitions",
  tag: "Cluster",
  summary: "Starts reassigning partitions to other brokers",
  description:
    "Nothing moves if a partition or a broker is unknown. Reducing a partition to one replica needs `force`.",
  needs: [ClusterPermission.ALTER, TopicPermission.DESCRIBE],
  input: {
    partitions: list(struct({ ...place, replicas: list(brokerId, { minItems: 1 }) }), {
      maxItems: MAX_PARTITIONS,
    }),
    throttle,
    force,
  },
  output: struct({ moves: list(plannedMove), warnings }),
  async plan(cluster, { partitions: named, throttle, force }) {
    // Remove duplicate reassignments.
    const partitions = [...new Map(named.map((one) => [`${keyOf(one)} ${one.replicas}`, one])).values()];
    mustMoveOnce(partitions);
    await listTopics(cluster, [...new Set(partitions.map(({ topic }) => topic))]);
    const { brokers } = await describeCluster(cluster, { fenced: true });
    checkBrokers(new Set(partitions.flatMap(({ replicas }) => replicas)), brokers.map(({ id }) => id));
    const { needed: moves } = await movesTo(cluster, partitions);
    for (const { topic, partition } of moves.filter(({ from }) => from.length === 0)) {
      const last = (cluster.known(topic)?.partitions.length ?? 0) - 1;
      throw new OperationError(
        "missing",
        `topic "${topic}" has no partition ${partition}; its last one is ${last}`,
      );
    }
    const steps = await moveSteps(cluster, moves, { throttle, force });
    return { steps, facts: moves, output: () => ({ moves, ...moveWarnings(steps) }) };
  },
});

export const cancelReassignments = changeOperation({
  name: "cancelReassignments",
  route: "POST /admin/reassignments/cancel",
  tag: "Cluster",
  summary: "Cancels running reassignments",
  description: "The partitions keep their former replicas, and the copied data is deleted. A throttle stays.",
  needs: [ClusterPermission.ALTER],
  input: {
    partitions: optional(list(struct(place), { description: "By default all.", maxItems: MAX_PARTITIONS })),
  },
  isBodyOptional: true,
  async plan(cluster, { partitions }) {
    const places = partitions ?? await client.listReassignments(cluster);
    const moves = places.map(({ topic, partition }) => ({
      topic,
      partition,
      from: [],
      to: null,
      sizeBytes: null,
    }));
    return planOf(...await moveSteps(cluster, moves));
  },
});

export const listReassignments = operation({
  name: "listReassignments",
  tag: "Cluster",
  summary: "Lists the running reassignments with their progress",
  needs: [ClusterPermission.DESCRIBE, TopicPermission.DESCRIBE],
  input: {},
  output: struct({ reassignments: list(reassignment) }),
  async run(cluster) {
    const moves = await client.listReassignments(cluster);
    if (moves.length === 0) return { reassignments: [] };
    const topics = await listTopics(cluster);
    const sizes = replicasByBroker(await describeLogDirs(cluster, moves));
    return { reassignments: progressOf(moves, topics, sizes).map(reassignmentOf) };
  },
});
