/** The state of a whole cluster, from its brokers and the leader of the quorum. */

import { type CountedPartition, countPartitions, type Hosted } from "../../common/core/partition_health.ts";
import { runSteps } from "../../common/core/work/runner.ts";
import { within } from "../../common/platform/time/within.ts";
import type { Cluster, PartitionMetadata, TopicMetadata } from "../cluster.ts";
import { BrokerError, NotServedError, UnreachableError } from "../errors.ts";
import { keyOf } from "../group/topic_partitions.ts";
import {
  type BrokerDescription,
  buildOf,
  describeCluster,
  describeLogDirs,
  replicasByBroker,
  type ReplicaSize,
} from "./cluster.ts";
import { cordonedBrokers } from "./brokers.ts";
import { topicConfigValues } from "./configs.ts";
import { describeQuorum, type QuorumDescription } from "./quorum.ts";
import { listReassignments, type Reassignment } from "./moves/reassignments.ts";
import { isUnderReplicated, listTopics } from "./topics.ts";

/**
 * The state of a broker:
 *
 * - `alive`: running normally.
 * - `fenced`: registered, but the controller gets no heartbeats from it.
 * - `draining`: cordoned (it gets no new replicas), and it still has replicas.
 * - `drained`: cordoned, and it has no replicas left.
 */
export type BrokerState = "alive" | "fenced" | "draining" | "drained";

export interface BrokerOverview extends BrokerDescription {
  readonly state: BrokerState;
  /** The number of partitions that the broker leads. */
  readonly leaders: number;
  readonly replicas: number;
  /** The size of the broker's replicas; null if the broker did not respond. */
  readonly sizeBytes: number | null;
  /** The broker's log directories whose disk has failed. */
  readonly lostDirectories: readonly string[];
  /** The broker's version and commit; null if it does not report them. */
  readonly build: string | null;
}

/** A partition that is being reassigned, and its progress. */
export interface ReassignmentProgress extends Reassignment {
  /**
   * `leaderBytes` is the size of the leader's replica. `movedBytes` is the total size of the new replicas so far. Each
   * is null if unknown.
   */
  readonly leaderBytes: number | null;
  readonly movedBytes: number | null;
}

export interface Totals {
  readonly topics: number;
  readonly partitions: number;
  readonly replicas: number;
  /**
   * `underReplicated` counts the partitions with replicas that are out of sync. `underMinIsr` counts those with too few
   * in-sync replicas for acks=all. `offline` counts those without a leader.
   */
  readonly underReplicated: number;
  readonly underMinIsr: number;
  readonly offline: number;
  readonly reassigning: number;
}

export interface ClusterOverview {
  readonly clusterId: string;
  /** Null when the quorum has no leader, its leader does not respond, or the cluster has no quorum. */
  readonly quorum: QuorumDescription | null;
  /** Whether a controller responds, also in a cluster with ZooKeeper. */
  readonly hasController: boolean;
  readonly brokers: readonly BrokerOverview[];
  readonly totals: Totals;
  /** The running reassignments; null if the controller did not respond. */
  readonly reassignments: readonly ReassignmentProgress[] | null;
}

/**
 * Collects the state of the whole cluster. Values that an unreachable broker or controller would provide are null.
 * Throws if no broker responds, or if the user may not describe the cluster.
 */
export async function describeOverview(cluster: Cluster): Promise<ClusterOverview> {
  const { timers } = cluster.options;
  const topics = await listTopics(cluster);
  // Yields to the event loop between requests. When this runs inside a node, responses arrive immediately, so other
  // work would otherwise have to wait.
  await timers.yield();
  // Fetches `min.insync.replicas` only for topics with an under-replicated partition, because the value is not needed
  // while all replicas are in sync.
  const incomplete = topics.filter(({ partitions }) => partitions.some(isUnderReplicated));
  const [description, dirs, minIsr] = await Promise.all([
    describeCluster(cluster, { fenced: true }),
    describeLogDirs(cluster),
    topicConfigValues(cluster, incomplete.map(({ name }) => name), "min.insync.replicas"),
  ]);
  await timers.yield();
  const cordoned = await cordonedBrokers(cluster, description.brokers);
  // A broker that has not responded above is not waited for a second time.
  const builds = await Promise.all(
    description.brokers.map(({ id }) =>
      dirs.some((dir) => dir.brokerId === id) ? buildOf(cluster, id) : null
    ),
  );
  await timers.yield();
  // The controller requests come last, so that a missing controller does not delay the other requests.
  const [quorum, moves] = await Promise.all([
    unlessRefused(cluster, describeQuorum(cluster.forSlowRequests)).catch((error) => {
      if (error instanceof NotServedError) return "absent" as const;
      throw error;
    }),
    unlessRefused(cluster, listReassignments(cluster.forSlowRequests)),
  ]);
  const sizes = replicasByBroker(dirs);
  // The controller also lists the reassignments of topics that ACLs hide from the user.
  const names = new Set(topics.map(({ name }) => name));
  const progress = moves && progressOf(moves.filter(({ topic }) => names.has(topic)), topics, sizes);
  const settled = await withFinishedMoves(cluster, topics, moves);
  const { totals, byBroker } = await runSteps(countPartitions(partitionsIn(settled, minIsr, moves ?? [])), {
    loop: cluster.options,
    what: "cluster overview",
  });
  return {
    clusterId: description.clusterId,
    quorum: quorum === "absent" ? null : quorum,
    // With ZooKeeper, only the controller lists reassignments.
    hasController: quorum === "absent" ? moves !== null : quorum !== null,
    brokers: description.brokers.map((one, index) => ({
      ...one,
      build: builds[index] ?? null,
      state: stateOf(one, { isOpen: !cordoned.has(one.id), isEmpty: !byBroker.has(one.id) }),
      ...byBroker.get(one.id) ?? NO_PARTITIONS,
      sizeBytes: sizes.get(one.id)?.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) ?? null,
      lostDirectories: dirs.filter((dir) => dir.brokerId === one.id && dir.isOffline).map(({ path }) => path),
    })),
    totals: { topics: topics.length, ...totals, reassigning: moves?.length ?? 0 },
    reassignments: progress,
  };
}

/**
 * Updates the partitions whose reassignment has finished after `topics` were read, and before `moves` were listed.
 * Their new replicas would otherwise count as missing.
 */
export async function withFinishedMoves(
  cluster: Cluster,
  topics: readonly TopicMetadata[],
  moves: readonly Reassignment[] | null,
): Promise<readonly TopicMetadata[]> {
  if (moves === null) return topics;
  const moving = new Set(moves.map(keyOf));
  const mayHaveMoved = (topic: string, one: PartitionMetadata) =>
    isUnderReplicated(one) && !moving.has(keyOf({ topic, partition: one.index }));
  const suspects = new Set(
    topics.filter(({ name, partitions }) => partitions.some((one) => mayHaveMoved(name, one))),
  );
  if (suspects.size === 0) return topics;
  await cluster.refresh([...suspects].map(({ name }) => name));
  return topics.map((topic) => {
    if (!suspects.has(topic)) return topic;
    const partitions = topic.partitions.map((one) => {
      const now = cluster.known(topic.name)?.partitions[one.index];
      return mayHaveMoved(topic.name, one) && now !== undefined && !isUnderReplicated(now) ? now : one;
    });
    return { ...topic, partitions };
  });
}

/** Awaits the controller's response. Returns null if the request is rejected or times out. */
export async function unlessRefused<T>(cluster: Cluster, response: Promise<T>): Promise<T | null> {
  const { timers, connectTimeoutMs } = cluster.options;
  try {
    return await within(timers, connectTimeoutMs, response);
  } catch (error) {
    if (error instanceof BrokerError || error instanceof UnreachableError) return null;
    throw error;
  }
}

function stateOf(
  { isFenced }: BrokerDescription,
  { isOpen, isEmpty }: { readonly isOpen: boolean; readonly isEmpty: boolean },
): BrokerState {
  if (isFenced) return "fenced";
  if (isOpen) return "alive";
  return isEmpty ? "drained" : "draining";
}

const NO_PARTITIONS: Hosted = { leaders: 0, replicas: 0 };

function* partitionsIn(
  topics: readonly TopicMetadata[],
  minIsr: ReadonlyMap<string, string>,
  moves: readonly Reassignment[],
): Generator<CountedPartition> {
  const coming = new Map(moves.map((one) => [keyOf(one), one.adding]));
  for (const { name: topic, partitions } of topics) {
    const minInsyncReplicas = Number(minIsr.get(topic) ?? 1);
    for (const { index: partition, replicas, isr, leaderId: leader } of partitions) {
      yield { leader, replicas, isr, adding: coming.get(keyOf({ topic, partition })), minInsyncReplicas };
    }
  }
}

/** Estimates the progress of moves by comparing the sizes of the new replicas with the leader's (KIP-113). */
export function progressOf(
  moves: readonly Reassignment[],
  topics: readonly TopicMetadata[],
  sizes: ReadonlyMap<number, readonly ReplicaSize[]>,
): ReassignmentProgress[] {
  if (moves.length === 0) return [];
  const partitionsOf = new Map(topics.map(({ name, partitions }) => [name, partitions]));
  const replicasOf = Map.groupBy([...sizes.values()].flat(), keyOf);
  return moves.map((move) => {
    const leaderId = partitionsOf.get(move.topic)?.[move.partition]?.leaderId ?? -1;
    const bytesOn = (id: number) =>
      replicasOf.get(keyOf(move))?.find(({ brokerId }) => brokerId === id)?.sizeBytes ?? null;
    const isKnown = move.adding.every((id) => sizes.has(id));
    return {
      ...move,
      leaderBytes: bytesOn(leaderId),
      movedBytes: isKnown ? move.adding.reduce((sum, id) => sum + (bytesOn(id) ?? 0), 0) : null,
    };
  });
}
