/** The operation that says whether nodes can be stopped without stopping the quorum or any writes. */

import { describeCluster, describeLogDirs } from "../../../client/admin/cluster.ts";
import { topicConfigValues } from "../../../client/admin/configs.ts";
import { mustSeeAll } from "../../../client/admin/moves/balance_input.ts";
import { listTopics } from "../../../client/admin/topics.ts";
import type { Cluster, PartitionMetadata } from "../../../client/cluster.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { OperationError } from "../errors.ts";
import { brokerId } from "../fields.ts";
import { withReachableBrokers } from "../health/reachability.ts";
import { operation } from "../operation.ts";
import { boolean, integer, list, string, struct } from "../schema.ts";
import { checkBrokers } from "./brokers.ts";
import { describeQuorum, type Quorum } from "./quorum.ts";

/** A voter that works fetches several times within this time. */
const VOTER_WAIT_MS = 3_000;
const VOTER_POLL_MS = 100;

export const canStop = operation({
  name: "canStop",
  tag: "Cluster",
  summary: "Checks whether nodes can be stopped while the quorum and all writes go on",
  needs: [ClusterPermission.DESCRIBE, TopicPermission.DESCRIBE, TopicPermission.DESCRIBE_CONFIGS],
  input: {
    nodes: list(brokerId, { description: "The nodes that stop together.", minItems: 1, maxItems: 1_000 }),
  },
  output: struct({
    canStop: boolean(),
    obstacles: list(struct({
      name: string({ description: "`quorum`, or a partition as TOPIC-PARTITION." }),
      remaining: list(integer(), { description: "The voters or in-sync replicas that would remain." }),
      needed: integer({ description: "How many it needs." }),
    })),
  }),
  run: (cluster, { nodes }) =>
    withReachableBrokers(cluster, async (cluster, unreachable) => {
      const quorum = await describeQuorum.run(cluster, {});
      const { brokers } = await describeCluster(cluster, { fenced: true });
      checkBrokers(nodes, new Set([...brokers, ...quorum.replicas].map(({ id }) => id)));
      // A fenced broker serves no partition, so its stop changes none. It may still be a working voter.
      const serving = nodes.filter((node) => brokers.some(({ id, isFenced }) => id === node && !isFenced));
      const obstacles = [
        ...await quorumObstacles(cluster, quorum, nodes),
        ...await partitionObstacles(cluster, serving, unreachable),
      ];
      return { canStop: obstacles.length === 0, obstacles };
    }),
});

/** A voter counts only if it has caught up since `before` was described, so that one that has just died does not. */
async function quorumObstacles(cluster: Cluster, before: Quorum, nodes: readonly number[]) {
  const { clock, timers } = cluster.options;
  const deadlineMs = clock.monotonicMs() + VOTER_WAIT_MS;
  const sinceMs = Math.max(...before.replicas.map(({ lastFetchMs }) => lastFetchMs));
  for (let quorum = before;; quorum = await describeQuorum.run(cluster, {})) {
    const voters = quorum.replicas.filter(({ id, isVoter }) => isVoter && !nodes.includes(id));
    const remaining = voters.filter(({ id, lastCaughtUpMs }) =>
      id === quorum.leaderId || lastCaughtUpMs > sinceMs
    )
      .map(({ id }) => id);
    const needed = Math.floor(quorum.replicas.filter(({ isVoter }) => isVoter).length / 2) + 1;
    if (remaining.length >= needed) return [];
    if (remaining.length === voters.length || clock.monotonicMs() >= deadlineMs) {
      return [{ name: "quorum", remaining, needed }];
    }
    await timers.sleep(VOTER_POLL_MS);
  }
}

async function partitionObstacles(
  cluster: Cluster,
  nodes: readonly number[],
  unreachable: readonly number[],
) {
  const isOnNodes = ({ replicas }: PartitionMetadata) => replicas.some((id) => nodes.includes(id));
  const all = await listTopics(cluster);
  const replicas = (await describeLogDirs(cluster, null)).flatMap((one) => one.replicas);
  await mustSeeAll(cluster, { topics: all, replicas }, "check the partitions");
  const topics = all.filter(({ partitions }) => partitions.some(isOnNodes));
  const minIsrs = await topicConfigValues(cluster, topics.map(({ name }) => name), "min.insync.replicas");
  return topics.flatMap(({ name, partitions }) => {
    const minIsr = minIsrs.get(name);
    if (minIsr === undefined) {
      throw new OperationError("conflict", `cannot read min.insync.replicas of topic "${name}"`);
    }
    return partitions.filter(isOnNodes).flatMap(({ index, replicas, isr }) => {
      const remaining = isr.filter((id) => !nodes.includes(id) && !unreachable.includes(id));
      const needed = Math.min(Number(minIsr), replicas.length);
      return remaining.length >= needed ? [] : { name: `${name}-${index}`, remaining, needed };
    });
  });
}
