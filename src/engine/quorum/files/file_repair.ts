/**
 * Repairs the metadata log, its snapshots and `quorum-state` when a node starts. A corrupt snapshot is renamed, and an
 * older snapshot plus the log replaces it. If the local files cannot rebuild the metadata, the node discards its log
 * and later fetches it from the other controllers; the only controller refuses to start instead. A lost `quorum-state`
 * is derived from the log.
 */

import { DecodeError, messageOf, UsageError } from "../../../common/core/errors.ts";
import { type LeaderEpoch, NO_NODE, type Offset } from "../../../common/core/ids.ts";
import { CUT_SUFFIX, LOG_SUFFIX, offsetName, offsetOfName } from "../../log/files/file_names.ts";
import type { Disk } from "../../../common/platform/disk.ts";
import type { LogSummary, QuorumState } from "../../raft/types.ts";
import type { QuorumOptions } from "../options.ts";
import { quorumVoters } from "../raft_config.ts";
import {
  decodeSnapshot,
  listSnapshots,
  type SnapshotContent,
  snapshotName,
} from "../snapshots/snapshot_files.ts";
import { readCommitMark } from "./commit_mark.ts";
import { METADATA_LOG, MetadataLog, type MetadataLogSummary } from "./metadata_log.ts";
import type { QuorumStateFile } from "./quorum_state_file.ts";

/**
 * Opens the metadata log, after renaming corrupt snapshots, and all segments if no valid snapshot reaches the log's
 * start. Throws DiskError, and {@link UsageError} if there is such a gap and no other controller.
 */
export async function openRepaired(options: QuorumOptions): Promise<MetadataLog> {
  const { platform, directory: dataDirectory, config, logger } = options;
  const directory = `${dataDirectory}/${METADATA_LOG}`;
  if (platform.disk.exists(directory)) await quarantineCorruptFiles(directory, options);
  return await MetadataLog.open(platform, { dataDirectory, config, logger });
}

async function quarantineCorruptFiles(directory: string, options: QuorumOptions): Promise<void> {
  const { platform: { disk }, logger } = options;
  const { corrupt, validSnapshotEnd } = checkSnapshots(disk, directory);
  const segments = disk.list(directory).flatMap(({ name }) => offsetOfName(name, LOG_SUFFIX) ?? []);
  const hasGap = segments.length > 0 && Math.min(...segments) > validSnapshotEnd;
  if (corrupt.length === 0 && !hasGap) return;
  const reason = corrupt.map(({ path, fault }) => `${path} is corrupt (${fault})`).join("; ") ||
    `the snapshot in ${directory} that reaches offset ${Math.min(...segments)} is missing`;
  if (hasGap) requireOtherController(reason, options);
  // The newest segment is renamed first, so that the next start still finds the gap after a crash in between.
  const useless = hasGap ? segments.toSorted((a, b) => b - a) : [];
  const paths = useless.map((offset) => `${directory}/${offsetName(offset)}${LOG_SUFFIX}`);
  for (const path of [...paths, ...corrupt.map(({ path }) => path)]) disk.rename(path, path + CUT_SUFFIX);
  await disk.syncDirectory(directory);
  const source = hasGap ? "the other controllers" : "the metadata log";
  logger.warn(`repairing the metadata from ${source}`, { reason, kept: `${directory}/*${CUT_SUFFIX}` });
}

/** Throws {@link UsageError} if this node is the only voter. It does not contact other nodes. */
function requireOtherController(
  reason: string,
  { canBeVoter, platform, directory, config }: QuorumOptions,
): void {
  const voters = readCommitMark(platform.disk, directory)?.voters ?? quorumVoters(config).length;
  if (!canBeVoter || voters > 1) return;
  throw new UsageError(
    `${reason}, and no other controller has the metadata. Restore it from a backup ("sluice help backup"), ` +
      "or delete the directory to accept the loss of all topics and configs",
  );
}

/**
 * Summarizes the metadata log. If it is corrupt, first drops the records that the newest snapshot covers. If the rest
 * is corrupt too, empties the log, so that the node fetches the records from other controllers. Throws DiskError, and
 * {@link UsageError} if neither has them.
 */
export async function summarizeRepaired(
  log: MetadataLog,
  snapshot: SnapshotContent | null,
  options: QuorumOptions,
): Promise<MetadataLogSummary> {
  try {
    return await log.summarize(snapshot);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const reason = `the log in ${log.directory} is corrupt (${error.message})`;
    const newest = log.newestSnapshot ?? { offset: 0 as Offset, epoch: 0 as LeaderEpoch };
    if (log.startOffset < newest.offset) {
      options.logger.warn("repairing the metadata from its snapshot", { reason });
      log.startAt(newest);
    } else {
      if (log.endOffset === newest.offset) throw error;
      requireOtherController(reason, options);
      options.logger.warn("repairing the metadata from the other controllers", { reason });
      await log.restartAt(newest);
    }
    return await summarizeRepaired(log, snapshot, options);
  }
}

/** Finds the newest valid snapshot. Returns its end offset, or 0 if there is none, and the corrupt ones after it. */
function checkSnapshots(disk: Disk, directory: string) {
  const corrupt: { readonly path: string; readonly fault: string }[] = [];
  for (const id of listSnapshots(disk, directory).toReversed()) {
    const path = `${directory}/${snapshotName(id)}`;
    try {
      decodeSnapshot(disk.readFile(path));
      return { corrupt, validSnapshotEnd: id.offset };
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      corrupt.push({ path, fault: messageOf(error) });
    }
  }
  return { corrupt, validSnapshotEnd: 0 };
}

/**
 * Returns the saved quorum state, or a replacement if that is lost.
 *
 * The lost state may have held a vote, and a second vote in that epoch could elect a second leader. So the replacement
 * counts as having voted in the log's last epoch. A later epoch is not known, so a voter first waits until each
 * election that it may have voted in is over, and each leader that lost such an election has resigned.
 */
export async function savedQuorumState(
  file: QuorumStateFile,
  { epochStarts, latestSnapshot, voterSets }: LogSummary,
  { platform, config, logger, meta, canBeVoter }: QuorumOptions,
): Promise<QuorumState> {
  const leaderEpoch = Math.max(epochStarts.at(-1)?.epoch ?? 0, latestSnapshot?.epoch ?? 0) as LeaderEpoch;
  const saved = file.read(leaderEpoch);
  if (typeof saved !== "string") return saved;
  logger.warn("rebuilding the quorum state from the metadata log", { reason: saved });
  const voters = voterSets.at(-1)?.voters ?? quorumVoters(config);
  if (canBeVoter && voters.length > 1) {
    const timeouts = ["controller.quorum.election.timeout.ms", "controller.quorum.fetch.timeout.ms"] as const;
    await platform.timers.sleep(2 * Math.max(...timeouts.map((name) => config.get(name))));
  }
  const state = {
    leaderId: NO_NODE,
    leaderEpoch,
    votedKey: { id: meta.nodeId, directoryId: meta.directoryId },
  };
  await file.write(state);
  return state;
}
