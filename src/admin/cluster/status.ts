/** The operation that describes the whole cluster: its brokers, its controllers and its health. */

import { type ClusterOverview, describeOverview } from "../../client/admin/overview.ts";
import type { Cluster } from "../../client/cluster.ts";
import { ClusterRight, TopicRight } from "../../security/acl/rights.ts";
import { partitionIndex } from "../fields.ts";
import { operation } from "../operation.ts";
import { boolean, integer, list, named, nullable, number, oneOf, string, struct } from "../schema.ts";

const time = (description: string) =>
  nullable(integer({ description: `${description} In Unix milliseconds; null for never.` }));

const quorumReplica = named(
  "QuorumReplica",
  struct({
    id: integer(),
    isVoter: boolean({ description: "False for an observer." }),
    logEndOffset: integer(),
    lag: integer({ description: "How many metadata records it is behind the leader." }),
    lastFetchMs: time("When it last fetched."),
    lastCaughtUpMs: time("When it last had everything."),
    isRemoved: boolean({
      description: "It was removed from the cluster, still runs, and waits to be admitted.",
    }),
    endpoint: nullable(struct({ name: string(), host: string(), port: integer() })),
  }),
);

const broker = named(
  "Broker",
  struct({
    id: integer(),
    host: string(),
    port: integer(),
    rack: nullable(string()),
    state: oneOf(["alive", "fenced", "draining", "drained"]),
    leaders: integer({ description: "The number of partitions that it leads." }),
    replicas: integer({ description: "The number of its replicas." }),
    sizeBytes: nullable(integer({ description: "The size of its replicas; null when it does not respond." })),
    lostDirectories: list(string({ description: "A log directory whose disk has failed." })),
  }),
);

const reassignment = named(
  "Reassignment",
  struct({
    topic: string(),
    partition: partitionIndex,
    replicas: list(integer()),
    adding: list(integer()),
    removing: list(integer()),
    leaderBytes: nullable(integer({ description: "The size of the leader's replica." })),
    movedBytes: nullable(integer({ description: "The total size of the new replicas." })),
    progress: nullable(number({ description: "From 0 to 1." })),
  }),
);

/**
 * The cluster overview that each Kafka client is currently fetching. Concurrent calls share one overview, because
 * fetching it takes many requests.
 */
const inProgress = new WeakMap<Cluster, Promise<ClusterOverview>>();

export const clusterStatus = operation({
  name: "clusterStatus",
  route: "GET /cluster/status",
  tag: "Cluster",
  summary: "Describes brokers, controllers, unhealthy partitions and running moves",
  description: "Values that a failing cluster does not return are null.",
  needs: [ClusterRight.DESCRIBE, TopicRight.DESCRIBE],
  input: {},
  output: struct({
    clusterId: string(),
    quorum: nullable(struct({
      leaderId: integer(),
      leaderEpoch: integer(),
      highWatermark: integer(),
      replicas: list(quorumReplica),
    })),
    brokers: list(broker),
    totals: struct({
      topics: integer(),
      partitions: integer(),
      replicas: integer(),
      underReplicated: integer(),
      underMinIsr: integer(),
      offline: integer(),
      reassigning: integer(),
    }),
    reassignments: nullable(list(reassignment)),
  }),
  async run(cluster) {
    const overview = inProgress.get(cluster) ??
      describeOverview(cluster).finally(() => inProgress.delete(cluster));
    inProgress.set(cluster, overview);
    return statusOf(await overview);
  },
});

function statusOf({ clusterId, quorum, brokers, totals, reassignments }: ClusterOverview) {
  return {
    clusterId,
    quorum: quorum === null ? null : {
      ...quorum,
      replicas: quorum.replicas.map(({ directoryId: _, ...one }) => ({
        ...one,
        lastFetchMs: one.lastFetchMs < 0 ? null : one.lastFetchMs,
        lastCaughtUpMs: one.lastCaughtUpMs < 0 ? null : one.lastCaughtUpMs,
      })),
    },
    brokers: brokers.map(({ isFenced: _fenced, machine: _machine, lostDirectories, ...one }) => ({
      ...one,
      lostDirectories: [...lostDirectories],
    })),
    totals,
    reassignments: reassignments?.map((one) => ({
      ...one,
      replicas: [...one.replicas],
      adding: [...one.adding],
      removing: [...one.removing],
      progress: progressOf(one.leaderBytes, one.movedBytes, one.adding.length),
    })) ?? null,
  };
}

/** Returns the fraction of a reassignment's data that has been copied, from 0 to 1; null if a size is unknown. */
function progressOf(
  leaderBytes: number | null,
  movedBytes: number | null,
  adding: number,
): number | null {
  if (leaderBytes === null || movedBytes === null) return null;
  const wanted = leaderBytes * adding;
  return wanted === 0 ? 1 : Math.min(1, movedBytes / wanted);
}
