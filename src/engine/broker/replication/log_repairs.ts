/**
 * Repairs a follower's log that does not match the leader's log. A repair does one of these:
 * - It truncates the log where the two logs diverge.
 * - It empties the log and restarts it at the leader's log start offset.
 * - It marks a compacted log as stale, so that its segments are replaced with the leader's.
 * - It records that compacted batches will follow.
 * - It waits and lets the follower try again.
 *
 * The fetcher calls this class, and repair/log_comparison.ts decides where the logs diverge. Committed records that a
 * truncation removes are saved in `.cut` files, except when a compacted log is copied again. Fetching pauses only for
 * the partition that is being repaired.
 */

import { assert } from "../../../common/core/assert.ts";
import type { ClientConnection } from "../../../client/connection/connection.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { NODE_GRACE_MS, WarningLimiter } from "../../../common/core/warning_limiter.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import { keepRecords } from "../../log/recovery/cut_records.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { listOffsets } from "../../../common/protocol/messages/02_list_offsets.ts";
import { fetchSnapshot } from "../../../common/protocol/messages/59_fetch_snapshot.ts";
import { BatchView } from "../../../common/records/batch.ts";
import {
  cutOffset,
  planFollowing,
  REPLACEMENTS_LOST,
  type ReplicaResponse,
} from "../repair/log_comparison.ts";
import { findFork, type OtherReplicas } from "../repair/other_replicas.ts";
import type { FetchedData, FollowedPartition } from "./followed_partition.ts";

/** The parts of the fetcher that repairs use. */
export interface LogRepairsParts {
  readonly leaderId: NodeId;
  readonly localId: NodeId;
  readonly logger: Logger;
  readonly others: Pick<OtherReplicas, "ask">;
  /** `replica.fetch.backoff.ms` */
  readonly backoffMs: number;
  /** Returns the back-off after a number of failures in a row. */
  readonly backoffAfter: (failures: number) => number;
  /** Returns the connection to the leader, or null, and ends the wait of a fetch that would delay a request on it. */
  readonly freeConnection: () => ClientConnection | null;
  /** Stops fetching a partition. */
  readonly hold: (followed: FollowedPartition) => void;
  /** Fetches a partition again after a delay in milliseconds. */
  readonly resume: (followed: FollowedPartition, delayMs: number) => void;
  /** Fetches a partition, whether or not it has been compared. */
  readonly fetch: (followed: FollowedPartition) => void;
}

/** The pause before a repair that could not run is tried again. */
const RETRY_MS = 10;

/**
 * If the fetched records do not start at the local log end this many times in a row, the mismatch counts as permanent.
 */
const MAX_MISPLACED_FETCHES = 3;

/** Each response has a whole batch, and the repairs of other partitions share the connection. */
const CONCURRENT_COMPARISONS = 64;
/** How often a leader may accept a fetch and not respond to the comparison, before the follower goes on without it. */
const MAX_FAILED_COMPARISONS = 3;

export class LogRepairs {
  readonly #comparisons = new LimitedRuns(CONCURRENT_COMPARISONS);
  readonly #parts: LogRepairsParts;

  constructor(parts: LogRepairsParts) {
    this.#parts = parts;
  }

  /**
   * Returns true if the follower may fetch, and false while its log is being truncated.
   *
   * A fetch compares the two logs by their leader epochs. If the follower's log has no leader epochs, this method first
   * truncates the log to its high watermark.
   */
  prepare(followed: FollowedPartition): boolean {
    const { partition } = followed;
    const { log } = partition;
    if (partition.role.isCutting) {
      this.#parts.resume(followed, RETRY_MS);
      return false;
    }
    if (log.epochs.latestEpoch >= 0 || log.logEndOffset <= log.highWatermark) return true;
    this.#parts.hold(followed);
    void partition.role.cut(() => log.truncateTo(log.highWatermark)).then(() =>
      this.#parts.resume(followed, 0)
    );
    return false;
  }

  /**
   * Compares the last batch of a follower that is out of sync with the leader's. This comes before the first fetch,
   * because a fetch can make the leader add the follower to the ISR. `isAccepted` is true if the leader has just found
   * no divergence in a fetch.
   */
  async compare(
    followed: FollowedPartition,
    { isAccepted }: { readonly isAccepted: boolean },
  ): Promise<void> {
    const { leaderId, logger, others, hold, fetch } = this.#parts;
    const { partition, partition: { log, log: { truncations, compaction, logEndOffset: endOffset } } } =
      followed;
    hold(followed);
    const found = await this.#comparisons.run(async () =>
      followed.isActive ? await findFork(others, partition, { id: leaderId, endOffset }) : null
    );
    if (!followed.isActive || partition.log !== log || log.truncations !== truncations) {
      return fetch(followed);
    }
    if (found === null) {
      if (isAccepted && ++followed.failedComparisons === MAX_FAILED_COMPARISONS) {
        logger.warn(
          "failed to compare the last batch with the leader's; only their leader epochs are compared",
          {
            partition: followed.name,
            leader: leaderId,
          },
        );
        followed.isCompared = true;
      }
      return fetch(followed);
    }
    const { other: leader, isForked } = found;
    const { lastFetchedEpoch } = followed;
    const plan = planFollowing(log, { leader, isForked, isAccepted, lastFetchedEpoch, compaction });
    if (plan.action === "restart") return this.#cutFork(followed, leader);
    if (plan.action === "follow") {
      if (plan.staleReason !== null) log.repair.markStale(plan.staleReason);
      followed.isCompared = true;
    }
    fetch(followed);
  }

  /** Handles the error code that the leader returned for one partition of a Fetch. */
  onError(followed: FollowedPartition, errorCode: number): void {
    const { logger, leaderId, backoffMs, resume, hold } = this.#parts;
    const fields = { partition: followed.name, leader: leaderId, reason: errorInfo(errorCode).name };
    switch (errorCode) {
      case ErrorCode.OFFSET_OUT_OF_RANGE:
        return void this.#handleOutOfRange(followed);
      case ErrorCode.FENCED_LEADER_EPOCH:
        // The leader has a newer epoch. The partition waits until that epoch arrives in the metadata.
        logger.debug("the leader has a newer epoch", fields);
        return hold(followed);
      case ErrorCode.UNKNOWN_LEADER_EPOCH:
      case ErrorCode.NOT_LEADER_OR_FOLLOWER:
      case ErrorCode.UNKNOWN_TOPIC_ID:
      case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
        // Most likely the leader does not know yet that it leads.
        logger.debug("the leader is not ready to serve a partition", fields);
        return resume(followed, this.#parts.backoffAfter(++followed.failures));
      default:
        followed.failures++;
        this.#warningsOf(followed).warn("could not fetch a partition", fields);
        return resume(followed, backoffMs);
    }
  }

  /** A change of leader causes errors too, so only those that last are worth a warning. */
  #warningsOf(followed: FollowedPartition): WarningLimiter {
    const parts = { clock: followed.partition.log.context.clock, logger: this.#parts.logger };
    return followed.warnings ??= new WarningLimiter(parts, { afterMs: NODE_GRACE_MS });
  }

  /** Handles a response in which the leader reports where the logs diverge (KIP-595). */
  cut(followed: FollowedPartition, data: FetchedData): void {
    const { logger, leaderId, backoffMs, hold, resume } = this.#parts;
    const { log } = followed.partition;
    assert(followed.isAskedFor, "a divergence counts only for the log end offset that the leader was sent");
    const { logEndOffset: from, highWatermark } = log;
    const epoch = log.epochs.latestEpoch;
    hold(followed);
    // A divergence without an epoch means that the follower must fetch the whole compacted log again. The leader
    // repeats it until the log is marked as stale.
    if (data.divergingEpoch.epoch < 0) {
      if (log.integrity.stale !== null || from <= log.logStartOffset) return resume(followed, backoffMs);
      log.repair.markStale("this replica has missed tombstones or markers, or an unclean election");
      return resume(followed, 0);
    }
    void this.#cutAt(followed, cutOffset(data.divergingEpoch, log.epochs, from), data).then((isCut) => {
      if (!isCut) return resume(followed, backoffMs);
      const to = log.logEndOffset;
      const fields = { partition: followed.name, leader: leaderId, from, to };
      if (to < highWatermark) {
        // Acknowledged records are lost. The usual cause is an unclean leader election.
        logger.warn("truncated a log below its high watermark", { ...fields, highWatermark });
      } else if (to < from) logger.info("truncated a log to match the leader", fields);
      // Backs off if the truncation changed nothing. Otherwise the leader could return the same divergence in an
      // endless loop.
      const isSame = to === from && log.epochs.latestEpoch === epoch;
      resume(followed, isSame ? backoffMs : 0);
    });
  }

  /** Empties a log that has other records than the leader's, although their leader epochs agree. */
  #cutFork(followed: FollowedPartition, other: ReplicaResponse): void {
    const { logger, leaderId, backoffMs, resume } = this.#parts;
    const { logEndOffset } = followed.partition.log;
    void this.#cutAt(followed, other.logStartOffset, other).then((isCut) => {
      if (!isCut) return resume(followed, backoffMs);
      logger.error("truncated a log that has other records than the leader in the same leader epoch", {
        partition: followed.name,
        leader: leaderId,
        from: logEndOffset,
        to: other.logStartOffset,
      });
      resume(followed, RETRY_MS);
    });
  }

  /** Restarts an empty log at the leader's log start offset. */
  restart(followed: FollowedPartition, { logStartOffset }: FetchedData): void {
    const { logger, backoffMs, hold, resume } = this.#parts;
    logger.info("restarting an empty log at the leader's log start offset", {
      partition: followed.name,
      from: followed.partition.log.logStartOffset,
      to: logStartOffset,
    });
    hold(followed);
    void this.#cutAt(followed, logStartOffset, {
      logStartOffset,
      sharedEnd: followed.partition.log.logEndOffset,
    }).then((isCut) => resume(followed, isCut ? RETRY_MS : backoffMs));
  }

  /**
   * Handles fetched records that cannot be appended: their first batch overlaps the local log, they are corrupt, or the
   * disk is full.
   */
  onUnfit(followed: FollowedPartition, data: FetchedData): void {
    const { logger, leaderId, backoffMs, hold, resume } = this.#parts;
    const start = followed.startOfSplitBatch(data);
    if (start < 0) {
      const fields = { partition: followed.name, leader: leaderId, reason: followed.refusal };
      if (followed.failures++ === 0) {
        logger.error("cannot append the records fetched from the leader", fields);
      }
      // The fetched batches repeatedly do not start at the local log end offset, although the leader reports no
      // divergence. Truncating the local log repairs this mismatch.
      if (followed.isMisplaced && followed.failures >= MAX_MISPLACED_FETCHES) {
        return this.#realign(followed, data);
      }
      return resume(followed, backoffMs);
    }
    hold(followed);
    void followed.startWith(start, data).then((taken) => resume(followed, taken === "retry" ? backoffMs : 0));
  }

  /**
   * Truncates the local log to the base offset of the first fetched batch.
   *
   * Called when the local log end offset lies inside that batch. This means that the last local batches have corrupt
   * offsets.
   */
  #realign(followed: FollowedPartition, { records }: FetchedData): void {
    const { logger, backoffMs, hold, resume } = this.#parts;
    const { partition, partition: { log } } = followed;
    const { highWatermark, logEndOffset: from } = log;
    const to = new BatchView(records!).baseOffset;
    if (to >= from) return resume(followed, backoffMs);
    logger.warn("truncating a log, because its end offset is inside one of the leader's batches", {
      partition: followed.name,
      from,
      to,
    });
    hold(followed);
    void partition.role.cut(async () => {
      await this.#keepAcknowledged(followed, to);
      if (log.closed) return;
      await log.truncateTo(to);
      log.repair.expectEnd(highWatermark);
    }).then(() => resume(followed, backoffMs));
  }

  /**
   * Pauses fetching of a partition until its log is flushed. The next fetch would acknowledge the records to the
   * leader, and this follower must flush them first (metadata/durability.ts).
   */
  flush(followed: FollowedPartition): void {
    const { backoffMs, hold, resume } = this.#parts;
    const { partition } = followed;
    hold(followed);
    void partition.flushed(partition.log.logEndOffset).then((durable) =>
      resume(followed, durable ? 0 : backoffMs)
    );
  }

  /** Drops the fetched records, and fetches them again once the log has saved that they are compacted. */
  async expectCompacted(followed: FollowedPartition, data: FetchedData): Promise<void> {
    const { hold, resume } = this.#parts;
    const { leaderEpoch, partition: { log } } = followed;
    const { highWatermark, compaction: bounds = null } = data;
    hold(followed);
    try {
      await log.repair.expectCompacted({ highWatermark, leaderEpoch, bounds });
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      // After a temporary error, the log's upkeep repeats the save.
      if (!error.isTransient) log.fail(error);
    }
    resume(followed, 0);
  }

  /**
   * Handles OFFSET_OUT_OF_RANGE: requests the leader's start and end offsets, and truncates or restarts the local log
   * to fit them.
   */
  async #handleOutOfRange(followed: FollowedPartition): Promise<void> {
    const { logger, localId, backoffMs, hold, resume } = this.#parts;
    hold(followed);
    const range = await this.#ask(followed, (leader) => leaderOffsets(leader, followed, localId));
    if (range === null) return resume(followed, backoffMs);
    const { partition: { log } } = followed;
    const { logStartOffset, logEndOffset } = range;
    const fields = { partition: followed.name, from: log.logEndOffset };
    if (log.logEndOffset > logEndOffset) {
      logger.warn("truncating a log to the leader's log end offset", { ...fields, to: logEndOffset });
    } else if (log.logEndOffset < logStartOffset) {
      logger.info("truncating a log fully, because it ends before the leader's log start offset", {
        ...fields,
        to: logStartOffset,
      });
    } else return resume(followed, RETRY_MS);
    const isCut = await this.#cutAt(followed, Math.min(log.logEndOffset, logEndOffset), range);
    resume(followed, isCut ? RETRY_MS : backoffMs);
  }

  /**
   * Truncates the log at `offset`. Returns false if a request to the leader failed; the caller must then retry.
   *
   * If `offset` is at or below the leader's log start offset, empties the whole local log instead. The records below
   * `offset` are not kept, for two reasons:
   * - The leader has deleted them, so they cannot be compared with the leader's log.
   * - A crash could make them visible again, because the log start offset is saved with a delay.
   *
   * A log that starts after `offset` is emptied too: it has deleted records of another history, and needs the leader's
   * records at those offsets.
   */
  async #cutAt(
    followed: FollowedPartition,
    offset: number,
    { logStartOffset: leaderLogStartOffset, sharedEnd = offset }: {
      logStartOffset: number;
      /** How far the log may have matched the leader's. */
      sharedEnd?: number;
    },
  ): Promise<boolean> {
    const { partition, partition: { log } } = followed;
    const cut = (truncate: () => Promise<void>) =>
      partition.role.cut(async () => {
        await this.#keepAcknowledged(followed, Math.max(offset, leaderLogStartOffset));
        if (!log.closed) await truncate();
      });
    if (offset > leaderLogStartOffset && offset >= log.logStartOffset) {
      await cut(async () => {
        const isInSync = partition.state.isr.includes(this.#parts.localId);
        // The mark must be durable first, and a truncation begins by saving it.
        if (offset < log.compaction.replacementsEnd && !isInSync) log.repair.markStale(REPLACEMENTS_LOST);
        await log.truncateTo(offset);
      });
      return true;
    }
    const asked = { replicaId: this.#parts.localId, offset: leaderLogStartOffset };
    const producers = await this.#ask(followed, (leader) => leaderProducers(leader, followed, asked));
    if (producers === null) return false;
    await cut(() => {
      // The controller may elect this replica for the records that it has had, so it must know that it lacks them.
      const { isr, elr } = partition.state;
      if ([...isr, ...elr].includes(this.#parts.localId) && sharedEnd > leaderLogStartOffset) {
        log.repair.onRecopy(sharedEnd);
      }
      return log.truncateFullyAndStartAt(leaderLogStartOffset, producers);
    });
    return true;
  }

  /**
   * Keeps the committed records from `offset` on in `.cut` files, and warns of them. The same goes for uncommitted ones
   * from before a clean stop: unlike a crash, that is not expected to lose records with acks=1.
   */
  async #keepAcknowledged({ name, partition: { log } }: FollowedPartition, offset: number): Promise<void> {
    const { highWatermark, integrity: { health: { endAtStop } } } = log;
    const message = Math.max(offset, log.logStartOffset) < highWatermark
      ? "the leader lacks committed records"
      : "the leader lacks uncommitted records, which may have been acknowledged with acks=1";
    const records = await keepRecords(log, { from: offset, to: Math.max(highWatermark, endAtStop) });
    if (records !== null) this.#parts.logger.warn(message, { partition: name, records });
  }

  /**
   * Calls `question`, which sends a request to the leader. Returns the result, or null if the request fails or the
   * leader has changed in the meantime.
   */
  async #ask<T>(
    followed: FollowedPartition,
    question: (leader: ClientConnection) => Promise<T>,
  ): Promise<T | null> {
    const leader = this.#parts.freeConnection();
    if (leader === null) return null;
    try {
      const result = await question(leader);
      return followed.isActive ? result : null;
    } catch (error) {
      const fields = { partition: followed.name, reason: messageOf(error) };
      this.#warningsOf(followed).warn("failed to get the offsets or the producer state of a leader", fields);
      return null;
    }
  }
}

// The start and end offsets of a leader's log, requested by a follower (ListOffsets).

const LATEST = -1;
const EARLIEST = -2;

/**
 * Requests the leader's log start offset and log end offset. Rejects if the leader does not respond or returns an
 * error.
 */
async function leaderOffsets(
  connection: ClientConnection,
  followed: FollowedPartition,
  replicaId: NodeId,
): Promise<{ readonly logStartOffset: number; readonly logEndOffset: number }> {
  const [logEndOffset, logStartOffset] = await Promise.all([
    leaderOffset(connection, followed, { replicaId, timestamp: LATEST }),
    leaderOffset(connection, followed, { replicaId, timestamp: EARLIEST }),
  ]);
  return { logStartOffset, logEndOffset };
}

async function leaderOffset(
  connection: ClientConnection,
  { partition, leaderEpoch }: FollowedPartition,
  { replicaId, timestamp }: { readonly replicaId: NodeId; readonly timestamp: number },
): Promise<number> {
  const response = await connection.send(listOffsets, {
    replicaId,
    isolationLevel: 0,
    topics: [{
      name: partition.topic,
      partitions: [{ partitionIndex: partition.index, currentLeaderEpoch: leaderEpoch, timestamp }],
    }],
  });
  const result = response.topics[0]?.partitions[0];
  const errorCode = result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
  if (result === undefined || errorCode !== ErrorCode.NONE) throw new Error(errorInfo(errorCode).name);
  return result.offset;
}

// Fetches from the leader the producer state at a given offset (FetchSnapshot).
//
// A follower whose log begins at that offset cannot compute the state from its own records. It needs the state to
// detect duplicate batches if it later becomes the leader. Kafka's followers get this state from tiered storage.

/**
 * Resolves with a producer snapshot; empty when there is none. Rejects when the leader does not respond or returns an
 * error.
 */
async function leaderProducers(
  connection: ClientConnection,
  { partition, leaderEpoch }: FollowedPartition,
  { replicaId, offset }: { readonly replicaId: NodeId; readonly offset: number },
): Promise<Uint8Array> {
  // Returns an empty snapshot if the leader does not support FetchSnapshot, as may happen during a rolling upgrade.
  if (connection.versionsOf(fetchSnapshot) === undefined) return new Uint8Array(0);
  const response = await connection.send(fetchSnapshot, {
    replicaId,
    topics: [{
      name: partition.topic,
      partitions: [{
        partition: partition.index,
        currentLeaderEpoch: leaderEpoch,
        snapshotId: { endOffset: offset, epoch: -1 },
        position: 0,
      }],
    }],
  });
  const result = response.topics[0]?.partitions[0];
  const errorCode = result?.errorCode ?? response.errorCode;
  if (result === undefined || errorCode !== ErrorCode.NONE) throw new Error(errorInfo(errorCode).name);
  return result.unalignedRecords ?? new Uint8Array(0);
}
