/** The operations that describe the whole cluster: its brokers, its controllers and its health. */

import { listReassignments } from "../../../client/admin/moves/reassignments.ts";
import {
  type ClusterOverview,
  describeOverview,
  type ReassignmentProgress,
  unlessRefused,
  withFinishedMoves,
} from "../../../client/admin/overview.ts";
import { withNewestView } from "../../../client/admin/newest_view.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { partitionIndex } from "../fields.ts";
import { operation, type OutputOf } from "../operation.ts";
import {
  boolean,
  type Infer,
  integer,
  list,
  named,
  nullable,
  number,
  oneOf,
  optional,
  string,
  struct,
} from "../schema.ts";
import { quorumFields, quorumReplicaFields } from "./quorum.ts";
import { describeCluster } from "../../../client/admin/cluster.ts";
import { topicConfigValues } from "../../../client/admin/configs.ts";
import { isUnderReplicated, listTopics } from "../../../client/admin/topics.ts";
import { BrokerError, NotServedError } from "../../../client/errors.ts";

const time = (description: string) =>
  nullable(integer({ description: `${description} In Unix milliseconds; null for never.` }));

const quorumReplica = named("QuorumReplica", struct(quorumReplicaFields(time)));

const brokerFields = {
  id: integer(),
  host: string(),
  port: integer(),
  rack: nullable(string()),
  isFenced: boolean(),
};

const broker = named(
  "Broker",
  struct({
    ...brokerFields,
    machine: string({ description: "The same for all brokers of one machine." }),
    build: nullable(string({ description: "Its version and commit; null if it does not report them." })),
    state: oneOf(["alive", "fenced", "draining", "drained"]),
    leaders: integer({ description: "The number of partitions that it leads." }),
    replicas: integer({ description: "The number of its replicas." }),
    sizeBytes: nullable(integer({ description: "The size of its replicas; null when it does not respond." })),
    lostDirectories: list(string({ description: "A log directory whose disk has failed." })),
  }),
);

export const reassignment = named(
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
  summary: "Describes brokers, controllers, unhealthy partitions and running reassignments",
  description: "Values that a failing cluster does not return are null.",
  needs: [ClusterPermission.DESCRIBE, TopicPermission.DESCRIBE],
  input: {},
  output: struct({
    clusterId: string(),
    quorum: nullable(struct({
      ...quorumFields,
      replicas: list(quorumReplica),
    })),
    hasController: boolean({
      description: "Whether a controller responds. With ZooKeeper, `quorum` is always null.",
    }),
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
      withNewestView(cluster, describeOverview).finally(() => inProgress.delete(cluster));
    inProgress.set(cluster, overview);
    return statusOf(await overview);
  },
});

function statusOf({ clusterId, quorum, hasController, brokers, totals, reassignments }: ClusterOverview) {
  return {
    clusterId,
    quorum: quorum === null ? null : {
      ...quorum,
      replicas: quorum.replicas.map((one) => ({
        ...one,
        lastFetchMs: one.lastFetchMs < 0 ? null : one.lastFetchMs,
        lastCaughtUpMs: one.lastCaughtUpMs < 0 ? null : one.lastCaughtUpMs,
      })),
    },
    hasController,
    brokers,
    totals,
    reassignments: reassignments?.map(reassignmentOf) ?? null,
  };
}

/** Adds the fraction of a move's data that has been copied, from 0 to 1; null if a size is unknown. */
export function reassignmentOf(move: ReassignmentProgress): Reassignment {
  const { leaderBytes, movedBytes, adding } = move;
  if (leaderBytes === null || movedBytes === null) return { ...move, progress: null };
  const wanted = leaderBytes * adding.length;
  return { ...move, progress: wanted === 0 ? 1 : Math.min(1, movedBytes / wanted) };
}

export type Reassignment = Infer<typeof reassignment>;
export type ClusterStatus = OutputOf<typeof clusterStatus>;

export const describeLayout = operation({
  name: "describeLayout",
  tag: "Cluster",
  summary: "Lists the brokers, and the replicas of all partitions",
  needs: [ClusterPermission.DESCRIBE, TopicPermission.DESCRIBE],
  input: {},
  output: struct({
    brokers: list(struct(brokerFields)),
    topics: list(struct({
      name: string(),
      minInsyncReplicas: integer({
        description: "Read only for a topic with replicas out of sync; otherwise 1.",
      }),
      partitions: list(struct({
        leaderId: integer(),
        leaderEpoch: integer(),
        replicas: list(integer()),
        isr: list(integer()),
        adding: optional(list(integer(), { description: "The replicas that a reassignment is adding." })),
        removing: optional(list(integer(), { description: "The replicas that a reassignment will remove." })),
      })),
    })),
  }),
  async run(cluster) {
    const topics = await listTopics(cluster);
    const incomplete = topics.filter(({ partitions }) => partitions.some(isUnderReplicated));
    const minIsr = await topicConfigValues(
      cluster,
      incomplete.map(({ name }) => name),
      "min.insync.replicas",
    );
    const brokers = await describeCluster(cluster, { fenced: true }).then(
      ({ brokers }) => brokers,
      (error) => {
        if (!(error instanceof NotServedError || error instanceof BrokerError)) throw error;
        return [...cluster.brokers].map(([id, address]) => ({ id, ...address, rack: null, isFenced: false }));
      },
    );
    const moves = incomplete.length === 0
      ? null
      : await unlessRefused(cluster, listReassignments(cluster.forSlowRequests));
    const moving = new Map(moves?.map((one) => [keyOf(one), one]));
    return {
      brokers,
      topics: (await withFinishedMoves(cluster, topics, moves)).map(({ name, partitions }) => ({
        name,
        minInsyncReplicas: Number(minIsr.get(name) ?? 1),
        partitions: partitions.map((one) => {
          const move = moving.get(keyOf({ topic: name, partition: one.index }));
          return move === undefined ? one : { ...one, adding: move.adding, removing: move.removing };
        }),
      })),
    };
  },
});
