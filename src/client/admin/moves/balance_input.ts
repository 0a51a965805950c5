/** Collects the input of the balance planner from a cluster. */

import { runSteps } from "../../../common/core/work/runner.ts";
import { mapSteps, type PlainSteps } from "../../../common/core/work/steps.ts";
import type {
  BalanceBroker,
  BalanceInput,
  BalancePartition,
} from "../../../common/placement/balance_plan.ts";
import type { Cluster, TopicMetadata } from "../../cluster.ts";
import { keyOf } from "../../group/topic_partitions.ts";
import { cordonedBrokers } from "../brokers.ts";
import { describeCluster, describeLogDirs, type ReplicaSize } from "../cluster.ts";
import { listReassignments, type Reassignment } from "./reassignments.ts";
import { listTopics } from "../topics.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { AclOperation } from "../../../common/security/acl/names.ts";
import { BrokerError } from "../../errors.ts";
import { topicsAllowing } from "../access/permissions.ts";

/** The input of the balance planner, plus the topic metadata and replica sizes that it was built from. */
export interface BalanceFacts extends BalanceInput {
  readonly topics: readonly TopicMetadata[];
  readonly sizes: readonly ReplicaSize[];
}

/** Throws if ACLs hide the topic of a replica. A drain would otherwise report an empty broker that is not empty. */
export async function mustSeeAll(
  cluster: Cluster,
  { topics, replicas }: { topics: readonly TopicMetadata[]; replicas: readonly { readonly topic: string }[] },
  action: string,
): Promise<void> {
  const unlisted = new Set(replicas.map(({ topic }) => topic));
  for (const { name } of topics) unlisted.delete(name);
  // A topic may also be unlisted because it was just created or deleted.
  if ((await topicsAllowing(cluster, [...unlisted], AclOperation.DESCRIBE)).size === unlisted.size) return;
  throw new BrokerError(
    `cannot ${action}`,
    ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    "this needs DESCRIBE on all topics",
  );
}

/** Collects brokers, partitions, sizes and running moves. A moving partition is counted with its target replicas. */
export async function balanceFacts(cluster: Cluster): Promise<BalanceFacts> {
  // Lists the running moves both before and after reading the topics, to detect a move that ends in between. If such a
  // move were missed, its partition would be counted with both its old and its new replicas.
  const earlierMoves = await listReassignments(cluster);
  const topics = await listTopics(cluster);
  const [{ brokers }, moves, dirs] = await Promise.all([
    describeCluster(cluster, { fenced: true }),
    listReassignments(cluster),
    describeLogDirs(cluster, null, { storage: true }),
  ]);
  const cordoned = await cordonedBrokers(cluster, brokers);
  const sizes = dirs.flatMap((one) => one.replicas);
  await mustSeeAll(cluster, { topics, replicas: [...sizes, ...moves] }, "plan reassignments");
  const moving = new Map([...earlierMoves, ...moves].map((one) => [keyOf(one), one]));
  const work = { loop: cluster.options, what: "planning reassignments" };
  return {
    topics,
    sizes,
    brokers: brokers.map(({ id, rack, machine, isFenced }): BalanceBroker => ({
      id,
      rack,
      host: machine,
      // A cordoned broker is marked as not alive, so that the planner moves no replica to it. Its existing replicas are
      // moved only by `sluice cluster drain`.
      isAlive: !isFenced && !cordoned.has(id),
    })),
    partitions: await runSteps(balancePartitions({ topics, sizes }, moving), work),
  };
}

function* balancePartitions(
  { topics, sizes }: Pick<BalanceFacts, "topics" | "sizes">,
  moving: ReadonlyMap<string, Reassignment>,
): PlainSteps<BalancePartition[]> {
  const stored = new Map<string, ReplicaSize>();
  yield* mapSteps(sizes, (one) => stored.set(`${one.brokerId} ${keyOf(one)}`, one));
  const byTopic = yield* mapSteps(
    topics,
    ({ name, partitions }) =>
      partitions.map(({ index, replicas, isr, leaderId }): BalancePartition => {
        const key = keyOf({ topic: name, partition: index });
        const move = moving.get(key);
        const leader = stored.get(`${leaderId} ${key}`);
        const bytesPerSecond = leader?.storage?.bytesPerSecond ?? null;
        return {
          topic: name,
          index,
          replicas: move?.replicas.filter((id) => !move.removing.includes(id)) ?? replicas,
          ...(leader === undefined ? {} : { sizeBytes: leader.sizeBytes }),
          ...(bytesPerSecond === null ? {} : { bytesPerSecond }),
          ...(move === undefined ? {} : { isFixed: true }),
          ...(move === undefined && isr.length < replicas.length ? { isDegraded: true } : {}),
        };
      }),
  );
  return byTopic.flat();
}
