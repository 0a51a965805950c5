/** The checks of `sluice doctor` for logs, disks and tiered storage. */

import type { LogDirDescription } from "../../../client/admin/cluster.ts";
import { corruptReplicas } from "../../../client/admin/losses.ts";
import type { ClusterOverview } from "../../../client/admin/overview.ts";
import { humanBytes } from "../../../common/core/text/amounts.ts";
import { offsetsText } from "../change.ts";
import { type Finding, shortened } from "./finding.ts";

/** A disk is reported as a problem when less than this fraction of it is free. */
const MIN_FREE_FRACTION = 0.1;
const MAX_NAMED_STRAYS = 10;

export function storageFindings(dirs: readonly LogDirDescription[], overview: ClusterOverview): Finding[] {
  return [
    ...records(dirs, overview),
    ...shortened(offlineLogs(dirs), "offline logs"),
    ...shortened(unopenedLogs(dirs), "unopened logs"),
    ...restoredLeaders(dirs),
    ...disks(dirs, overview),
    ...strays(dirs),
    ...tieredStorage(dirs),
  ];
}

/** Returns one finding for each range of offsets that is missing from a replica. */
function records(dirs: readonly LogDirDescription[], { brokers }: ClusterOverview): Finding[] {
  const remedy = brokers.some(({ state }) => state === "fenced")
    ? "Start all brokers"
    : "All brokers are up, so replication may be in progress. If this report persists, read the broker's log and " +
      "restore the files";
  return corruptReplicas(dirs).flatMap(({ topic, partition, brokerId, storage }) =>
    storage!.damage.map(({ startOffset: from, endOffset: to, isLost }): Finding => {
      const command = `"sluice topic accept-loss ${topic} --partition ${partition}"`;
      const offsets = offsetsText(from, to);
      return {
        status: "wrong",
        check: `records of ${topic}-${partition}`,
        detail: isLost
          ? `broker ${brokerId} has lost ${offsets}, and no replica has a copy; restore a copy of the segment file, ` +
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
  );
}

function unopenedLogs(dirs: readonly LogDirDescription[]): Finding[] {
  return dirs.flatMap(({ brokerId, unopened = [] }) =>
    unopened.map(({ topic, partition, reason }): Finding => ({
      status: "wrong",
      check: `records of ${topic}-${partition}`,
      detail: `broker ${brokerId} could not open its log: ${reason}`,
    }))
  );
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

/** Checks the uploads to tiered storage. Returns no findings if no partition uses tiered storage. */
function tieredStorage(dirs: readonly LogDirDescription[]): Finding[] {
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
