/**
 * The checks of `sluice doctor`, one function for each kind of problem. If the cluster does not respond to a check, the
 * check does not count as passed.
 */

import { describeLogDirs, type LogDirDescription } from "../../../client/admin/cluster.ts";
import { anyBrokerConfigValue, topicConfigValues } from "../../../client/admin/configs.ts";
import type { ClusterOverview } from "../../../client/admin/overview.ts";
import {
  MORE_REPLICAS,
  runningNodeCount,
  singleReplicaDefaultAdvice,
  singleReplicaTopics,
} from "../../../client/admin/single_replicas.ts";
import { listTopics } from "../../../client/admin/topics.ts";
import type { Cluster, TopicMetadata } from "../../../client/cluster.ts";
import { BackupConfig, isOverdue, RestoreConfig } from "../../../common/core/backups.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { counted, firstOf, humanBytes } from "../../../common/core/text/amounts.ts";
import { isSluiceSoftware } from "../../../common/core/version.ts";
import {
  MANY_CONNECTIONS_ADVICE,
  MANY_OPEN_CONNECTIONS,
} from "../../../common/protocol/own/list_connections.ts";
import { connectionsOf } from "../access/connections.ts";
import { listPrograms } from "../applications.ts";
import { queryMirrors } from "../mirrors/requests.ts";
import { type MirrorStatus, statusOf } from "../mirrors/status.ts";
import { brokerFindings } from "./broker_checks.ts";
import { deadLetterFindings, groupFindings, heldRecordFindings } from "./group_checks.ts";
import { type Finding, MAX_NAMED_PARTITIONS, notRun, shortened } from "./finding.ts";
import { storageFindings } from "./storage_checks.ts";

/**
 * How long a voter may go without fetching from the quorum leader before it is reported, in milliseconds. A healthy
 * voter fetches at least twice a second.
 */
const SILENT_VOTER_MS = 5_000;
/** How many records a voter may lag behind the leader before it is reported. */
const MAX_LAG = 1_000;
/** The smallest quorum that survives a failure. */
const FAULT_TOLERANT_VOTERS = 3;

export async function findingsOf(
  cluster: Cluster,
  overview: ClusterOverview,
  { unreachable = [] }: { readonly unreachable?: readonly number[] } = {},
): Promise<Finding[]> {
  const ifAllReachable = async (
    check: string,
    run: (cluster: Cluster, overview: ClusterOverview) => Promise<Finding[]>,
  ) => unreachable.length === 0 ? await run(cluster, overview) : [notRun(check, unreachable)];
  const reachable = overview.brokers.filter(({ id }) => !unreachable.includes(id));
  const topics = await listTopics(cluster);
  const dirs = ofTopics(await describeLogDirs(cluster, null, { storage: true, strays: true }), topics);
  return [
    ...await brokerFindings(cluster, overview, unreachable),
    ...await controllers(cluster, overview),
    partitions(overview),
    ...leaderless(topics),
    ...await singleReplicas(cluster, overview, topics),
    ...await singleReplicaDefault(cluster, overview),
    ...storageFindings(dirs, { ...overview, brokers: reachable }),
    ...unreachable.flatMap((id) => ["health", "disk"].map((part) => notRun(`${part} of broker ${id}`, [id]))),
    ...busyTopicFindings(dirs, topics),
    ...await ifAllReachable("stream programs", applicationFindings),
    ...await ifAllReachable("dead letters", deadLetterFindings),
    ...unreachable.length === 0 ? await heldRecordFindings(cluster) : [],
    ...await ifAllReachable("groups", groupFindings),
    ...await ifAllReachable("connections", connectionFindings),
    ...await ifAllReachable("mirrors", mirrorFindings),
    ...await ifAllReachable("backups", backupFindings),
    ...await ifAllReachable("restores", restoreFindings),
  ];
}

/** Brokers also list the replicas of topics that ACLs hide from the user. */
function ofTopics(dirs: readonly LogDirDescription[], topics: readonly TopicMetadata[]): LogDirDescription[] {
  const names = new Set(topics.map(({ name }) => name));
  const isVisible = ({ topic }: { readonly topic: string }) => names.has(topic);
  return dirs.map(({ replicas, unopened = [], ...dir }) => ({
    ...dir,
    replicas: replicas.filter(isVisible),
    unopened: unopened.filter(isVisible),
  }));
}

async function controllers(cluster: Cluster, { quorum, hasController }: ClusterOverview): Promise<Finding[]> {
  const check = "controllers";
  if (quorum === null) {
    if (hasController) {
      return [{ status: "ok", check, detail: "the controller responds; the cluster has no KRaft quorum" }];
    }
    const detail = "no leader responds; a majority of the controllers must be running for any change";
    return [{ status: "wrong", check, detail }];
  }
  const voters = quorum.replicas.filter(({ isVoter }) => isVoter);
  const leader = voters.find(({ id }) => id === quorum.leaderId);
  const followers = voters.filter(({ id }) => id !== quorum.leaderId);
  // Uses the leader's own timestamp as the current time, because the fetch times of the followers also come from the
  // leader's clock.
  const nowMs = leader?.lastCaughtUpMs ?? -1;
  const silent = followers.filter(({ lastFetchMs }) => nowMs - lastFetchMs > SILENT_VOTER_MS);
  const behind = followers.filter((one) => one.lag !== null && one.lag > MAX_LAG && !silent.includes(one));
  const ids = (replicas: typeof voters) => replicas.map(({ id }) => id).join(", ");
  const troubles = [
    ...silent.length > 0 ? [`no contact with ${ids(silent)}`] : [],
    ...behind.length > 0 ? [`${ids(behind)} lags behind`] : [],
  ];
  const leads = `node ${quorum.leaderId} is the leader of ${voters.length} voters`;
  const removed = quorum.replicas.filter(({ isRemoved }) => isRemoved);
  return [
    troubles.length > 0
      ? { status: "wrong", check, detail: `${leads}, and ${troubles.join(", and ")}` }
      : await tooFewVoters(cluster, voters.length) ?? { status: "ok", check, detail: leads },
    ...removed.map(({ id }): Finding => ({
      status: "note",
      check: `node ${id}`,
      detail:
        'it is running, but was removed from the cluster; to admit it again, run "sluice cluster remove ' +
        `${id} --cancel"`,
    })),
  ];
}

/** This is only a note, because a cluster may have one controller on purpose. */
async function tooFewVoters(cluster: Cluster, voters: number): Promise<Finding | null> {
  if (voters >= FAULT_TOLERANT_VOTERS || cluster.brokers.size < FAULT_TOLERANT_VOTERS) return null;
  const nodes = await runningNodeCount(cluster);
  if (nodes < FAULT_TOLERANT_VOTERS) return null;
  const detail =
    `${nodes} nodes have only ${counted(voters, "voter")}, so one failure can stop all elections and ` +
    'changes; run three nodes with the role controller, and add each with "sluice cluster quorum add NODE"';
  return { status: "note", check: "controllers", detail };
}

function partitions({ totals, hasController }: ClusterOverview): Finding {
  const check = "partitions";
  const troubles = [
    [totals.offline, "without a leader"],
    [totals.underMinIsr, "with too few in-sync replicas for acks=all"],
    [totals.underReplicated, "with a missing replica"],
  ] as const;
  const found = troubles.filter(([count]) => count > 0).map(([count, what]) => `${count} ${what}`);
  if (found.length > 0) {
    return { status: "wrong", check, detail: `of ${totals.partitions}, there are ${found.join(", ")}` };
  }
  return !hasController
    ? { status: "note", check, detail: "replica state is unknown without an active controller" }
    : { status: "ok", check, detail: `all ${totals.partitions} have a leader and all their replicas` };
}

/**
 * Reports the partitions that have no leader, up to a maximum number. Each finding names the brokers that had the
 * partition's records.
 */
function leaderless(topics: readonly TopicMetadata[]): Finding[] {
  const found = topics.flatMap(({ name, partitions }) =>
    partitions.filter(({ leaderId }) => leaderId < 0).map(({ index, replicas }): Finding => ({
      status: "wrong",
      check: `leader of ${name}-${index}`,
      detail:
        `none; its replicas on ${replicas.length === 1 ? "broker" : "brokers"} ${replicas.join(", ")} are ` +
        "down, out of date or on a lost disk",
    }))
  );
  return shortened(found, "leaders");
}

/** This is only a note, because a topic may have one replica on purpose. */
async function singleReplicas(
  cluster: Cluster,
  { brokers }: ClusterOverview,
  topics: readonly TopicMetadata[],
): Promise<Finding[]> {
  const names = brokers.length < 2 ? [] : await singleReplicaTopics(cluster, topics);
  if (names.length === 0) return [];
  const more = names.length > MAX_NAMED_PARTITIONS ? ` and ${names.length - MAX_NAMED_PARTITIONS} more` : "";
  const named = names.toSorted().slice(0, MAX_NAMED_PARTITIONS).join(", ");
  const detail =
    `one disk failure would destroy the topics with one replica: ${named}${more}; ${MORE_REPLICAS}`;
  return [{ status: "note", check: "replicas", detail }];
}

async function singleReplicaDefault(cluster: Cluster, { brokers }: ClusterOverview): Promise<Finding[]> {
  const advice = brokers.length < 2 ? null : await singleReplicaDefaultAdvice(cluster);
  if (advice === null) return [];
  return [{ status: "note", check: "new topics", detail: `a new topic gets only one replica; ${advice}` }];
}

/** Checks the stream applications that are deployed to the cluster. */
async function applicationFindings(cluster: Cluster): Promise<Finding[]> {
  try {
    const { programs } = await listPrograms.run(cluster, {});
    return programs.map(({ name, state, reason }): Finding => {
      const check = `stream program ${name}`;
      if (state !== "failing") return { status: state === "running" ? "ok" : "note", check, detail: state };
      return {
        status: "wrong",
        check,
        detail: `it is failing: ${reason}; see "sluice stream logs ${name}"`,
      };
    });
  } catch (error) {
    return [{ status: "note", check: "stream programs", detail: `cannot be checked: ${messageOf(error)}` }];
  }
}

// The check of `sluice doctor` for a busy topic whose only partition keeps it on one broker, and so on one CPU core.

/** Less traffic than this does not count as load. */
const MIN_BYTES_PER_SECOND = 1024 * 1024;

/** Reports each such topic that has more than one broker's even share of the traffic. */
export function busyTopicFindings(
  dirs: readonly LogDirDescription[],
  topics: readonly TopicMetadata[],
): Finding[] {
  const brokers = new Set(dirs.map(({ brokerId }) => brokerId)).size;
  const partitionsOf = new Map(topics.map(({ name, partitions }) => [name, partitions]));
  const leaders = dirs.flatMap(({ replicas }) => replicas)
    .filter(({ topic, partition, brokerId }) => partitionsOf.get(topic)?.[partition]?.leaderId === brokerId)
    .map(({ topic, storage }) => ({ topic, rate: storage?.bytesPerSecond ?? 0 }));
  const limit = Math.max(MIN_BYTES_PER_SECOND, sum(leaders.map(({ rate }) => rate)) / brokers);
  return leaders.filter(({ topic, rate }) => rate > limit && partitionsOf.get(topic)!.length === 1)
    .map(({ topic, rate }) => ({
      status: "note",
      check: `load of ${topic}`,
      detail:
        `the topic has one partition, so one CPU core serves its ${
          humanBytes(rate)
        }/s; to use all brokers, run ` +
        `"sluice topic alter ${topic} --partitions ${brokers}", which sends some keys to other partitions`,
    }));
}

// The check of `sluice doctor` for clients that keep many connections open. Only Sluice brokers list connections.

async function connectionFindings(cluster: Cluster, { brokers }: ClusterOverview): Promise<Finding[]> {
  try {
    const running = brokers.filter(({ id, state }) => state !== "fenced" && cluster.brokers.has(id));
    const results = await Promise.all(running.map(({ id }) => connectionsOf(cluster, id, false)));
    // The check of the brokers reports those that do not respond.
    const named = results.flatMap((one) => "reason" in one ? [] : one)
      .filter(({ clientId, software }) => clientId !== null && !isSluiceSoftware(software));
    const findings = [
      ...Map.groupBy(named, ({ broker, host, clientId }) => `${broker} ${host} ${clientId}`).values(),
    ]
      .filter((same) => same.length >= MANY_OPEN_CONNECTIONS)
      .sort((a, b) => b.length - a.length)
      .map((same): Finding => {
        const { clientId, host, broker } = same[0]!;
        const detail =
          `${same.length} open connections from ${host} to broker ${broker}; ${MANY_CONNECTIONS_ADVICE}`;
        return { status: "note", check: `client ${clientId}`, detail };
      });
    return shortened(findings, "connections");
  } catch (error) {
    return [{ status: "note", check: "connections", detail: `cannot be checked: ${messageOf(error)}` }];
  }
}

// The check of `sluice doctor` that mirrors are copying. A cluster without mirrors gets no finding.

const check = "mirrors";
const MAX_NAMED_PROBLEMS = 3;

/** Uses the results of the brokers' periodic checks, so it never waits for a source. */
async function mirrorFindings(cluster: Cluster): Promise<Finding[]> {
  try {
    const { mirrors } = await queryMirrors(cluster);
    return mirrors.map((mirror) => findingOf(statusOf(mirror)));
  } catch (error) {
    return [{ status: "note", check, detail: `cannot be checked: ${messageOf(error)}` }];
  }
}

function findingOf({ name, state, problems }: MirrorStatus): Finding {
  const summary = `mirror "${name}" is ${state}`;
  if (state === "promoting") {
    return {
      status: "note",
      check,
      detail: `${summary}; repeat "sluice mirror promote" if it was interrupted`,
    };
  }
  if (problems.length === 0) return { status: state === "paused" ? "note" : "ok", check, detail: summary };
  return {
    status: state === "stalled" ? "wrong" : "note",
    check,
    detail: `${summary}: ${firstOf(problems, MAX_NAMED_PROBLEMS)}; see "sluice mirror status ${name}"`,
  };
}

// The checks of `sluice doctor` that backups still run, and that no restore is incomplete.

async function restoreFindings(cluster: Cluster): Promise<Finding[]> {
  const names = (await listTopics(cluster)).map(({ name }) => name);
  const running = await topicConfigValues(cluster, names, RestoreConfig.isRunning);
  return [...running].filter(([, value]) => value === "true").map(([topic]) => ({
    status: "wrong",
    check: "restores",
    detail: `topic "${topic}" is incomplete; if its restore has ended, delete the topic and try again`,
  }));
}

/** A cluster that has never had a backup gets no finding. */
async function backupFindings(cluster: Cluster): Promise<Finding[]> {
  const lastMs = Number(await anyBrokerConfigValue(cluster, BackupConfig.lastMs));
  const dueMs = Number(await anyBrokerConfigValue(cluster, BackupConfig.dueMs));
  const last = lastMs === 0
    ? "none has been complete"
    : `the last complete one is from ${new Date(lastMs).toISOString()}`;
  if (!isOverdue(dueMs, cluster.options.clock.wallMs())) {
    return lastMs === 0 ? [] : [{ status: "ok", check: "backups", detail: last }];
  }
  const detail = `they have stopped: ${last}; run "sluice backup create" again, or end this finding with ` +
    `"sluice config set --all-brokers ${BackupConfig.dueMs}=0"`;
  return [{ status: "wrong", check: "backups", detail }];
}
