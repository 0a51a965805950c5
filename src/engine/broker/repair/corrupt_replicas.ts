/**
 * Repairs replicas whose log is corrupt, offline, or missing its last records. Kafka leaves this to the operator. The
 * steps:
 *
 * - The broker reports the replica to the controller as lost (AssignReplicasToDirs with `DirectoryId.LOST`, KIP-858).
 * - The controller removes the replica from the ISR and elects another leader.
 * - The broker copies the missing records from the other replicas.
 *
 * If the corrupt replica is the last one in the ISR, it stays there and serves the records that it still has.
 *
 * The same retry loop, one per replica, has two more jobs. It lets a newly elected leader copy the last records of the
 * previous leader (handover) or of the other replicas (end check), even if nothing is corrupt. It also replaces the
 * stale segments of a compacted log, which may hold keys that the leader has deleted.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import { Gate } from "../../../common/core/work/gate.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import { isReported, isUnreadable } from "../../log/corruption/health.ts";
import type { OffsetRange } from "../../log/offset_range.ts";
import type { LogManager } from "../../log/log_manager.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { isAboutRemoved } from "../../log/segments/segment.ts";
import { directoryOf, LOST_DIRECTORY } from "../../../common/metadata/directories.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { backoffMs } from "../../../common/platform/time/backoff.ts";
import type { Partition } from "../replica/partition.ts";
import { copyStaleSegments, findCopy, mayReviveKeys } from "./copy_source.ts";
import { checkEnd, takeOver } from "./end_check.ts";
import type { OtherReplicas } from "./other_replicas.ts";

export interface CorruptReplicasParts extends Pick<Platform, "clock" | "timers" | "random"> {
  readonly logger: Logger;
  readonly logs: Pick<LogManager, "mayReopen" | "reopen">;
  readonly others: Pick<OtherReplicas, "of" | "ask">;
  /** Whether a broker can be reached, as far as is known. */
  readonly isAlive: (id: NodeId) => boolean;
  /**
   * Called when {@link CorruptReplicas.isLost} or {@link CorruptReplicas.mayFollow} may have changed for the partition.
   */
  readonly onChanged: (partition: Partition) => void;
}

/** Offsets that a replica lacks. */
export interface MissingRecords extends OffsetRange {
  /** True when no copy exists; false while a repair may still find one. */
  readonly isLost: boolean;
}

/** The back-off between repair attempts. */
const BACKOFF = { firstMs: 20, maxMs: 2_000 };
/** The delay between two attempts to reopen an offline log, in milliseconds. */
const REOPEN_MS = 2_000;
/**
 * How many repairs, and how many end checks, may run at the same time.
 *
 * - A repair is expensive, because it reads and writes whole segments.
 * - An end check is cheap: a new leader only compares its log end offset with those of the other replicas.
 */
const REPAIRS_AT_ONCE = 2;
const END_CHECKS_AT_ONCE = 64;

/** The repair state of one replica. */
interface RepairState {
  /** Opening it ends the pause between two attempts. */
  readonly pause: Gate;
  /** When the log was first seen offline, or last failed to open; in monotonic milliseconds. */
  triedMs: number | null;
  readonly warnings: WarningLimiter;
}

export class CorruptReplicas {
  readonly #parts: CorruptReplicasParts;
  readonly #states = new Map<Partition, RepairState>();
  readonly #repairs = new LimitedRuns(REPAIRS_AT_ONCE);
  readonly #endChecks = new LimitedRuns(END_CHECKS_AT_ONCE);

  constructor(parts: CorruptReplicasParts) {
    this.#parts = parts;
  }

  /** Whether the controller should treat a replica as lost. */
  isLost(partition: Partition): boolean {
    if (!this.#states.has(partition)) return false;
    const { state, localId, log } = partition;
    const isHeld = this.#hasOtherLiveIsrMember(partition);
    // An eligible replica has the mark only because its log could not be opened. The partition is waiting for it.
    const isMarked = directoryOf(state, localId) === LOST_DIRECTORY &&
      ![...state.isr, ...state.elr].includes(localId);
    // A log that lacks only its last records needs no repair, because normal replication restores them. But the replica
    // must leave the ISR until it has caught up. Reporting the replica as lost makes the controller remove it from the
    // ISR.
    if (!log.integrity.needsRepair && !this.#parts.logs.mayReopen(log)) {
      const isStale = log.integrity.stale !== null;
      return isHeld && (state.isr.includes(localId) ? log.isShort || isStale : isStale && isMarked);
    }
    return isHeld || isMarked;
  }

  /** Whether another replica is in sync and alive. */
  #hasOtherLiveIsrMember({ state, localId }: Partition): boolean {
    return state.isr.some((id) => id !== localId && this.#parts.isAlive(id));
  }

  /**
   * Returns whether a follower may fetch.
   *
   * A corrupt follower outside the ISR must wait until the metadata marks the replica as lost. That mark keeps the
   * follower from catching up and joining the ISR with a corrupt log.
   */
  mayFollow({ log, state, localId, role, isMovedAway }: Partition): boolean {
    if (role.isPaused || isMovedAway) return false;
    return !log.integrity.needsRepair || state.isr.includes(localId) ||
      directoryOf(state, localId) === LOST_DIRECTORY;
  }

  /**
   * Starts a repair of the partition if one is needed and none is running. Called when the replica becomes leader or
   * follower, and when its log becomes corrupt or offline.
   */
  look(partition: Partition): void {
    // Clients wait for a handover, so it does not wait for the back-off of a repair.
    if (partition.role.predecessor !== null && !partition.role.isCutting) {
      this.#states.get(partition)?.pause.open();
    }
    if (this.#states.has(partition) || !this.#needsAttempt(partition)) return;
    const warnings = new WarningLimiter(this.#parts, { logsNewReason: true });
    const repair: RepairState = { pause: new Gate(), triedMs: null, warnings };
    this.#states.set(partition, repair);
    void this.#run(partition, repair);
  }

  /**
   * Ends all back-offs. Called when this broker is stopping, or when a broker that has the missing records
   * may have started.
   */
  wake(): void {
    for (const repair of this.#states.values()) repair.pause.open();
  }

  /** Notes that an operator has accepted the loss of this replica's missing records. Throws DiskError. */
  async acceptLoss(partition: Partition): Promise<void> {
    const missing = missingRecords(partition.log);
    if (missing.length === 0) return;
    const offsets = missing.map(({ from, to }) => `${from}-${to - 1}`).join(",");
    this.#parts.logger.warn("an operator has accepted the loss of records", {
      log: partition.log.name,
      offsets,
    });
    partition.log.repair.acceptLoss();
    this.#states.get(partition)?.pause.open();
    await partition.log.inventory.save();
  }

  #needsAttempt(partition: Partition): boolean {
    const { closed, log, role } = partition;
    if (closed || partition.isMovedAway) return false;
    // An offline log can be repaired only if it can be reopened. Other code reports a disk that has failed completely.
    if (log.offline !== null) return this.#parts.logs.mayReopen(log);
    return role.awaitsEndCheck || log.integrity.needsRepair || log.integrity.expectedEnd > 0 ||
      log.integrity.stale !== null;
  }

  async #run(partition: Partition, repair: RepairState): Promise<void> {
    const { timers, random, onChanged } = this.#parts;
    // Yields first, because the caller is in the middle of a read, an append or a metadata change.
    await timers.yield();
    for (let attempt = 1; this.#needsAttempt(partition); attempt++) {
      onChanged(partition);
      await this.#attempt(partition, repair);
      if (!this.#needsAttempt(partition)) break;
      await repair.pause.waitAtMost(timers, backoffMs(attempt, BACKOFF, random));
    }
    this.#states.delete(partition);
    partition.log.repair.onEnded();
    if (!partition.closed) onChanged(partition);
  }

  async #attempt(partition: Partition, repair: RepairState): Promise<void> {
    const { log } = partition;
    try {
      if (log.offline !== null) return await this.#reopen(partition, repair);
      // All handovers run at once, so that writes pause for a round trip however many partitions there are.
      await takeOver(this.#parts, partition);
      if (partition.role.awaitsEndCheck && partition.role.predecessor === null) {
        await this.#checkEnd(partition);
      }
      if (log.integrity.stale !== null) await this.#replaceStale(partition, repair);
      if (log.integrity.needsRepair) await this.#repairs.run(() => this.#repair(partition, repair));
      log.repair.endShortage();
      if (!log.isBusy) await log.inventory.save();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (partition.closed || isAboutRemoved(error)) return;
      if (!error.isTransient) log.fail(error);
      repair.warnings.warn("failed to repair a log; retrying", { log: log.name, reason: error.message });
    }
  }

  /** Makes one attempt at the end check. If the replica then leads, logs the records that it may lack. */
  async #checkEnd(partition: Partition): Promise<void> {
    const { others, logger } = this.#parts;
    const { log, role: { checksRestoredReplica, ahead } } = partition;
    const compared = await this.#endChecks.run(() => checkEnd(others, partition));
    if (!partition.isLeader) return;
    const offset = partition.epochStartOffset;
    for (const { id, hasOnlyUncommitted } of ahead.filter(({ id }) => !compared.includes(id))) {
      // Only that replica knows whether it had uncommitted records. After a clean stop, it warns and keeps them.
      const level = hasOnlyUncommitted ? "info" : "warn";
      logger[level]("began to lead without the last records of a replica that is away, if it had any", {
        partition: log.name,
        replica: id,
        offset,
      });
    }
    if (!checksRestoredReplica) return;
    log.repair.onLeadingAfterRestore(offset);
    logger.warn("began to lead from an older copy; later records that no other replica had are lost", {
      partition: log.name,
      offset,
    });
  }

  async #repair(partition: Partition, repair: RepairState): Promise<void> {
    const { log, log: { integrity } } = partition;
    await log.repair.fillGaps(async (range) => {
      const copy = await findCopy(this.#parts.others, partition, range);
      if (copy.kind !== "found" || copy.response === undefined || !mayReviveKeys(log, range, copy.response)) {
        return copy;
      }
      if (!this.#mayReplaceStale(partition)) this.#warnOfRevival(partition, repair, range.from);
      // A leader must not serve such keys, so it hands over first.
      else if (partition.isLeader) return { kind: "unknown", to: range.to };
      else if (integrity.stale?.from !== log.logStartOffset) {
        log.repair.markStale("a repair may bring deleted keys back");
      }
      return copy;
    }, { isAlone: partition.state.replicas.length === 1 });
    if (partition.isLeader && partition.tier !== null) dropUpToTieredSegment(log);
    const isReadable = () => !log.isBusy && integrity.needsRepair && !integrity.ranges.some(isUnreadable);
    if (isReadable()) await partition.role.pause(() => isReadable() ? log.finishRepair() : Promise.resolve());
  }

  /**
   * Whether stale segments may be replaced from the current or the next leader. False while records from a restored
   * file are being recovered, because that leader may not have them yet.
   */
  #mayReplaceStale(partition: Partition): boolean {
    return !partition.log.integrity.isRestoring &&
      (!partition.isLeader || this.#hasOtherLiveIsrMember(partition));
  }

  /** Replaces stale segments. They stay, with a warning, if no replica has better ones. */
  async #replaceStale(partition: Partition, repair: RepairState): Promise<void> {
    const { log, log: { integrity } } = partition;
    const copy = () => copyStaleSegments(this.#parts.others, partition);
    if (this.#mayReplaceStale(partition) && await this.#repairs.run(copy) || integrity.stale === null) return;
    this.#warnOfRevival(partition, repair, integrity.stale.from);
    log.repair.keepStale();
  }

  #warnOfRevival({ log }: Partition, repair: RepairState, offset: number): void {
    const reason = log.integrity.isRestoring
      ? "a lost segment was restored"
      : "no in-sync replica is complete";
    repair.warnings.warn(
      "the repair of a compacted log may bring back deleted keys and aborted records",
      { partition: log.name, offset, reason },
    );
  }

  async #reopen(partition: Partition, repair: RepairState): Promise<void> {
    const { logs, logger, clock } = this.#parts;
    const { log } = partition;
    const nowMs = clock.monotonicMs();
    if (nowMs - (repair.triedMs ??= nowMs) < REOPEN_MS) return;
    repair.triedMs = nowMs;
    await partition.role.pause(async () => {
      const next = await logs.reopen(log);
      if (next === null) return;
      partition.useLog(next);
      repair.triedMs = null;
      logger.info("reopened a log that was offline", { log: log.name });
    });
  }
}

/**
 * Uses tiered storage in place of a missing local segment. Finds the last missing segment that has a remote copy, and
 * drops the local log up to the end of that segment. Consumers then read those offsets from tiered storage.
 */
function dropUpToTieredSegment(log: PartitionLog): void {
  const last = log.segments.list.findLast((segment) =>
    segment.sizeBytes === 0 && segment.baseOffset < log.copiedTo &&
    log.integrity.within({ from: segment.baseOffset, to: log.endOf(segment) }, "missing").length > 0
  );
  if (last !== undefined && !log.isBusy) log.expireTieredTo?.(Math.min(log.copiedTo, log.endOf(last)));
}

/** The offsets that a log lacks, ascending. */
function missingRecords({ integrity, isShort, logEndOffset }: PartitionLog): MissingRecords[] {
  const inside = integrity.ranges.filter(isReported)
    .map(({ kind, from, to }) => ({ from, to, isLost: kind === "lost" }));
  return isShort ? [...inside, { from: logEndOffset, to: integrity.expectedEnd, isLost: false }] : inside;
}

/**
 * Returns the missing offset ranges of a replica, for metrics and reports. A leader also includes the ranges that
 * tiered storage has lost.
 */
export function reportedMissing({ log, tier }: Partition): MissingRecords[] {
  const local = missingRecords(log);
  return tier === null ? local : [...tier.missing.map((range) => ({ ...range, isLost: true })), ...local];
}
