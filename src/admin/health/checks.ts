/**
 * The checks of `sluice doctor`, one function for each kind of problem. If the cluster does not respond to a check, the
 * check does not count as passed.
 */

import { describeLogDirs, type LogDirDescription } from "../../client/admin/cluster.ts";
import { damagedReplicas } from "../../client/admin/losses.ts";
import type { ClusterOverview } from "../../client/admin/overview.ts";
import { MORE_REPLICAS, singleReplicaTopics } from "../../client/admin/single_replicas.ts";
import { listTopics } from "../../client/admin/topics.ts";
import type { Cluster } from "../../client/cluster.ts";
import { humanBytes } from "../../core/text/amounts.ts";
import { brokerFindings } from "./broker_checks.ts";
import { deadLetterFindings } from "./dead_letters.ts";
import type { Finding } from "./finding.ts";
import { groupFindings } from "./groups.ts";
import { listPrograms } from "../programs.ts";
import { messageOf } from "../../core/errors.ts";
import { offsetsText } from "../change.ts";
import { mirrorFindings } from "./mirrors.ts";

/** A disk is reported as a problem when less than this fraction of it is free. */
const MIN_FREE_FRACTION = 0.1;
/**
 * How long a voter may go without fetching from the quorum leader before it is reported, in milliseconds. A healthy
 * voter fetches at least twice a second.
 */
const SILENT_VOTER_MS = 5_000;
/** How many records a voter may lag behind the leader before it is reported. */
const MAX_LAG = 1_000;
const MAX_NAMED_STRAYS = 10;
const MAX_NAMED_PARTITIONS = 20;

export async function findingsOf(
  cluster: Cluster,
  overview: ClusterOverview,
): Promise<Finding[]> {
  const dirs = await describeLogDirs(cluster, null, { storage: true, strays: true });
  return [
    ...await brokerFindings(cluster, overview),
    ...controllers(overview),
    partitions(overview),
    ...await leaderless(cluster, overview),
    ...await singleReplicas(cluster, overview),
    ...records(dirs, overview),
    ...offlineLogs(dirs),
    ...unopenedLogs(dirs),
    ...restoredLeaders(dirs),
    ...disks(dirs, overview),
    ...strays(dirs),
    ...remoteStorage(dirs),
    ...await programFindings(cluster),
    ...await deadLetterFindings(cluster),
    ...await groupFindings(cluster, overview),
    ...await mirrorFindings(cluster),
  ];
}

function controllers({ quorum }: ClusterOverview): Finding[] {
  const check = "controllers";
  if (quorum === null) {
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
  const behind = followers.filter((one) => one.lag > MAX_LAG && !silent.includes(one));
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
      : { status: "ok", check, detail: leads },
    ...removed.map(({ id }): Finding => ({
      status: "note",
      check: `node ${id}`,
      detail:
        'it is running, but was removed from the cluster; to admit it again, run "sluice cluster remove ' +
        `${id} --cancel"`,
    })),
  ];
}

function partitions({ totals, quorum }: ClusterOverview): Finding {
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
  return quorum === null
    ? { status: "note", check, detail: "replica state is unknown without an active controller" }
    : { status: "ok", check, detail: `all ${totals.partitions} have a leader and all their replicas` };
}

/**
 * Reports the partitions that have no leader, up to a maximum number. Each finding names the brokers that had the
 * partition's records.
 */
async function leaderless(cluster: Cluster, { totals }: ClusterOverview): Promise<Finding[]> {
  if (totals.offline === 0) return [];
  const found = (await listTopics(cluster)).flatMap(({ name, partitions }) =>
    partitions.filter(({ leaderId }) => leaderId < 0).map(({ index, replicas }): Finding => ({
      status: "wrong",
      check: `leader of ${name}-${index}`,
      detail:
        `none; its replicas on ${replicas.length === 1 ? "broker" : "brokers"} ${replicas.join(", ")} are ` +
        "down, out of date or on a lost disk",
    }))
  );
  return found.slice(0, MAX_NAMED_PARTITIONS);
}

/** This is only a note, because a topic may have one replica on purpose. */
async function singleReplicas(cluster: Cluster, { brokers }: ClusterOverview): Promise<Finding[]> {
  const names = brokers.length < 2 ? [] : await singleReplicaTopics(cluster, await listTopics(cluster));
  if (names.length === 0) return [];
  const more = names.length > MAX_NAMED_PARTITIONS ? ` and ${names.length - MAX_NAMED_PARTITIONS} more` : "";
  const named = names.toSorted().slice(0, MAX_NAMED_PARTITIONS).join(", ");
  const detail =
    `one disk failure would destroy the topics with one replica: ${named}${more}; ${MORE_REPLICAS}`;
  return [{ status: "note", check: "replicas", detail }];
}

/** Returns one finding for each range of offsets that is missing from a replica. */
function records(dirs: readonly LogDirDescription[], { brokers }: ClusterOverview): Finding[] {
  const remedy = brokers.some(({ state }) => state === "fenced")
    ? "Start all brokers"
    : "All brokers are up, so replication may be in progress. If this report persists, read the broker's log and " +
      "restore the files";
  return damagedReplicas(dirs).flatMap(({ topic, partition, brokerId, storage }) =>
    storage!.damage.map(({ startOffset: from, endOffset: to, isLost }): Finding => {
      const command = `"sluice topic accept-loss ${topic} --partition ${partition}"`;
      const offsets = offsetsText(from, to);
      return {
        status: "wrong",
        check: `records of ${topic}-${partition}`,
        detail: isLost
          ? `broker ${brokerId} has lost ${offsets}, and no replica has a copy; put the segment back from a backup, ` +
            `or accept the loss with ${command}`
          : `broker ${brokerId} is missing ${offsets} and is waiting for a copy from another replica. ` +
            "If these offsets are at the end of the log, later ones may be missing too. " +
            `${remedy}, or accept the loss with ${command}`,
      };
    })
  );
}

function offlineLogs(dirs: readonly LogDirDescription[]): Finding[] {
  return dirs.flatMap(({ replicas }) => replicas).flatMap((
    { topic, partition, brokerId, storage },
  ): Finding[] =>
    storage?.logFailure === undefined ? [] : [{
      status: "wrong",
      check: `records of ${topic}-${partition}`,
      detail:
        `the log on broker ${brokerId} is offline: ${storage.logFailure}; the broker tries to open it again`,
    }]
  ).slice(0, MAX_NAMED_PARTITIONS);
}

function unopenedLogs(dirs: readonly LogDirDescription[]): Finding[] {
  return dirs.flatMap(({ brokerId, unopened = [] }) =>
    unopened.map(({ topic, partition, reason }): Finding => ({
      status: "wrong",
      check: `records of ${topic}-${partition}`,
      detail: `broker ${brokerId} could not open its log: ${reason}`,
    }))
  ).slice(0, MAX_NAMED_PARTITIONS);
}

/** Reports leaders restored from an older backup. These are only notes, because no record is known to be lost. */
function restoredLeaders(dirs: readonly LogDirDescription[]): Finding[] {
  return dirs.flatMap(({ replicas }) => replicas).flatMap((
    { topic, partition, brokerId, storage },
  ): Finding[] =>
    storage?.restoredAt === undefined ? [] : [{
      status: "note",
      check: `records of ${topic}-${partition}`,
      detail:
        `broker ${brokerId} was restored from an older copy and continued at offset ${storage.restoredAt}; ` +
        "later records that only it had are lost, and their offsets are used again",
    }]
  );
}

function disks(dirs: readonly LogDirDescription[], { brokers }: ClusterOverview): Finding[] {
  const silent = brokers.filter(({ id, state }) =>
    state !== "fenced" && !dirs.some(({ brokerId }) => brokerId === id)
  );
  return [
    ...dirs.map((dir): Finding => ({ check: `disk of broker ${dir.brokerId}`, ...stateOfDisk(dir) })),
    ...silent.map(({ id }): Finding => ({
      status: "wrong",
      check: `disk of broker ${id}`,
      detail: "the broker did not report the state of its disks",
    })),
  ];
}

function stateOfDisk(
  { path, isOffline, isSlow, isSaturated, totalBytes, usableBytes }: LogDirDescription,
): Pick<Finding, "status" | "detail"> {
  if (isOffline) {
    return {
      status: "wrong",
      detail: `${path} is offline after a failure; restart the broker to use it again`,
    };
  }
  if (isSlow) {
    return { status: "wrong", detail: `${path} is slow: fsync takes longer than log.dir.slow.ms` };
  }
  if (totalBytes <= 0) {
    return { status: "note", detail: `the broker does not report the disk usage of ${path}` };
  }
  const detail = `${humanBytes(usableBytes)} of ${humanBytes(totalBytes)} are free at ${path}`;
  if (usableBytes < totalBytes * MIN_FREE_FRACTION) return { status: "wrong", detail };
  if (isSaturated !== true) return { status: "ok", detail };
  return { status: "note", detail: `${detail}; the disk is saturated, so producers wait for it` };
}

/**
 * Reports stray logs: folders with records that belong to no partition. A broker never deletes these folders, so they
 * use disk space until an operator removes them.
 */
function strays(dirs: readonly LogDirDescription[]): Finding[] {
  return dirs.flatMap(({ brokerId, path, strays = [] }): Finding[] => {
    if (strays.length === 0) return [];
    const more = strays.length > MAX_NAMED_STRAYS ? ` and ${strays.length - MAX_NAMED_STRAYS} more` : "";
    const names = strays.toSorted().slice(0, MAX_NAMED_STRAYS).join(", ");
    const detail = `${path} has records that no partition uses, in ${names}${more}`;
    return [{ status: "note", check: `stray folders of broker ${brokerId}`, detail }];
  });
}

/** Checks the uploads to remote storage. Returns no findings if no partition uses remote storage. */
function remoteStorage(dirs: readonly LogDirDescription[]): Finding[] {
  const check = "remote storage";
  const tiered = dirs.flatMap(({ replicas }) => replicas).filter(({ remote }) => remote !== null);
  if (tiered.length === 0) return [];
  const failing = tiered.filter(({ remote }) => remote!.failure !== null);
  const lagBytes = tiered.reduce((sum, { remote }) => sum + remote!.copyLagBytes, 0);
  if (failing.length === 0) {
    const detail = `no operation is failing; ${humanBytes(lagBytes)} are waiting for upload`;
    return [{ status: "ok", check, detail }];
  }
  return [...Map.groupBy(failing, ({ remote }) => remote!.failure!)].map(([failure, of]): Finding => ({
    status: "wrong",
    check,
    detail:
      `it is failing for ${of.length} of ${tiered.length} partitions, whose segments stay on disk until ` +
      `they are uploaded: ${failure}`,
  }));
}

/** Checks the stream programs that are deployed to the cluster. */
async function programFindings(cluster: Cluster): Promise<Finding[]> {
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
