/**
 * Fetches records from the other replicas of a partition for a repair, and compares their leader epochs with those of
 * the local log.
 */

import { messageOf } from "../../../common/core/errors.ts";
import { NO_NODE, type NodeId } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { BatchSource } from "../../log/compaction/compaction_bounds.ts";
import type { EpochEntry } from "../../log/files/leader_epoch_cache.ts";
import type { OffsetRange } from "../../log/offset_range.ts";
import { isPlaceholder } from "../../log/corruption/placeholder.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { Timers } from "../../../common/platform/platform.ts";
import { within } from "../../../common/platform/time/within.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { fetch } from "../../../common/protocol/messages/01_fetch.ts";
import { BatchCursor, type BatchView, verifyBatch } from "../../../common/records/batch.ts";
import type { Partition } from "../replica/partition.ts";
import { HANDOVER_MS } from "../replica/role.ts";
import type { Peers } from "../peers.ts";

/**
 * Kafka's special replica id for debugging. A Fetch with this id may also read from followers, up to their high
 * watermark.
 */
const DEBUGGING_REPLICA_ID = -2;
/**
 * Timeouts of requests to other replicas. A probe request returns no records. Its timeout is short, because a new
 * leader is waiting for the response. A copy request returns records and may take longer.
 */
const PROBE_TIMEOUT_MS = 2_000;
const COPY_TIMEOUT_MS = 15_000;

/** The leader epoch history of a replica's log, and the log end offset. */
export interface History {
  readonly epochs: readonly EpochEntry[];
  readonly logEndOffset: number;
}

/** Another replica's response to a repair fetch. */
export interface ReplicaResponse extends History {
  readonly id: NodeId;
  readonly logStartOffset: number;
  readonly highWatermark: number;
  /**
   * The end of the offset range that the replica lacks, starting at the requested offset. -1 if the replica has the
   * requested offset.
   */
  readonly missingTo: number;
  /** Compaction may have removed tombstones and transaction markers below this offset; 0 by default. */
  readonly deletionsEnd?: number;
  /** The offset up to which the log is compacted. Kafka and earlier releases do not report it. */
  readonly compactedTo?: number | undefined;
  /** Whether an operator has accepted the loss of the requested offset; false by default. */
  readonly isLossAccepted?: boolean;
  /** Whether the replica lacks records whose loss nobody has accepted; false by default. */
  readonly lacksRecords?: boolean;
  /** For a replica that was moved away: the offsets whose loss was accepted; none by default. */
  readonly acceptedLosses?: readonly OffsetRange[];
  /** Whole batches with valid checksums. */
  readonly batches: Uint8Array;
}

export interface OtherReplicasParts {
  readonly peers: Pick<Peers, "send">;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Whether a broker can be reached, as far as is known. */
  readonly isAlive: (id: NodeId) => boolean;
}

export class OtherReplicas {
  readonly #parts: OtherReplicasParts;

  constructor(parts: OtherReplicasParts) {
    this.#parts = parts;
  }

  /** Returns the other replicas, ordered by trust: first the leader, then the in-sync replicas, then the rest. */
  of({ state: { leader, isr, replicas }, localId }: Partition): NodeId[] {
    return [...new Set([leader, ...isr, ...replicas])].filter((id) =>
      id !== localId && replicas.includes(id)
    );
  }

  /** Returns how far all other replicas are compacted; -1 if one does not respond. */
  async compactedTo(partition: Partition): Promise<number> {
    const probe = { offset: 0, maxBytes: 0 };
    const responses = await Promise.all(this.of(partition).map((id) => this.ask(partition, id, probe)));
    return Math.min(...responses.map((one) => one?.compactedTo ?? one?.logEndOffset ?? -1));
  }

  /**
   * Sends a repair fetch for `offset` to the replica on broker `id`. Returns null if the replica cannot respond now.
   * With `maxBytes` 0, the response has no batches.
   */
  async ask(
    partition: Partition,
    id: NodeId,
    { offset, maxBytes }: { readonly offset: number; readonly maxBytes: number },
  ): Promise<ReplicaResponse | null> {
    const { peers, timers, logger, isAlive } = this.#parts;
    // A stopping leader is fenced as soon as the others know its successor, but stays until it has handed over.
    const isPredecessor = id === partition.role.predecessor?.id;
    if (!isAlive(id) && !isPredecessor) return null;
    const currentLeaderEpoch = partition.role.awaitsEndCheck ? partition.leaderEpoch : -1;
    const wanted = {
      partition: partition.index,
      currentLeaderEpoch,
      fetchOffset: offset,
      partitionMaxBytes: maxBytes,
    };
    const request = {
      replicaId: DEBUGGING_REPLICA_ID,
      replicaState: { replicaId: DEBUGGING_REPLICA_ID, replicaEpoch: -1 },
      isRepair: true,
      maxWaitMs: 0,
      minBytes: 0,
      leavingId: partition.isMovedAway ? partition.localId : NO_NODE,
      topics: [{ topic: partition.topic, topicId: partition.topicId, partitions: [wanted] }],
    };
    try {
      // A predecessor may exit once it has responded, so a late response is the only one.
      const timeoutMs = maxBytes > 0 ? COPY_TIMEOUT_MS : isPredecessor ? HANDOVER_MS : PROBE_TIMEOUT_MS;
      const response = await within(timers, timeoutMs, peers.send(id, fetch, request));
      if (response === null) throw new Error(`no response in ${timeoutMs} ms`);
      const data = response.responses[0]?.partitions[0];
      if (data?.errorCode !== ErrorCode.NONE) {
        throw new Error(errorInfo(data?.errorCode ?? response.errorCode).name);
      }
      const { logStartOffset, highWatermark } = data;
      return {
        id,
        logStartOffset,
        highWatermark,
        missingTo: response.missingTo,
        deletionsEnd: response.deletionsEnd,
        compactedTo: data.compaction?.compactedTo,
        isLossAccepted: response.isLossAccepted,
        lacksRecords: response.lacksRecords,
        acceptedLosses: response.acceptedLosses ?? [],
        // Kafka and older Sluice releases report neither the log end offset nor the epochs. The high watermark and an
        // empty list are used instead.
        logEndOffset: Math.max(response.logEndOffset, highWatermark),
        epochs: response.epochs ?? [],
        batches: verifiedBatches(data.records ?? new Uint8Array(0)),
      };
    } catch (error) {
      const fields = { partition: partition.log.name, replica: id, reason: messageOf(error) };
      logger.debug("a replica did not respond to a repair request", fields);
      return null;
    }
  }
}

/**
 * Verifies the batches of a response and returns them without a trailing partial batch. Throws if a batch is corrupt.
 */
function verifiedBatches(records: Uint8Array): Uint8Array {
  const cursor = new BatchCursor(records);
  while (cursor.next()) {
    const fault = verifyBatch(records, cursor.at);
    if (fault !== null) throw new Error(`${fault} at offset ${cursor.baseOffset}`);
  }
  return records.subarray(0, cursor.nextAt);
}

/** Whether a batch in another replica's response stands for lost records. */
export function showsLoss(
  batch: BatchView,
  { lacksRecords, isLossAccepted }: Pick<ReplicaResponse, "lacksRecords" | "isLossAccepted">,
  log: PartitionLog,
): boolean {
  const isKnown = lacksRecords || isLossAccepted ||
    log.integrity.hasGivenUp({ from: batch.baseOffset, to: batch.nextOffset });
  return isPlaceholder(batch, { needsMark: log.mayBeCompacted && !isKnown });
}

/** The epoch of the last record; -1 when unknown. */
export function lastEpochOf({ epochs, logEndOffset }: History): number {
  return epochs.findLast(({ startOffset }) => startOffset < logEndOffset)?.epoch ?? -1;
}

/**
 * Returns the offset up to which two logs are identical, or 0 if they share no record. The rule is from KIP-101: two
 * logs that have the same leader epoch at an offset are identical up to and including that offset.
 */
export function commonEnd(one: History, other: History): number {
  const spans = ({ epochs, logEndOffset }: History) =>
    epochs.map(({ epoch, startOffset }, index) => ({
      epoch,
      from: startOffset,
      to: Math.min(epochs[index + 1]?.startOffset ?? Infinity, logEndOffset),
    }));
  const others = new Map(spans(other).map((span) => [span.epoch, span]));
  for (const { epoch, from, to } of spans(one).toReversed()) {
    const same = others.get(epoch);
    if (same !== undefined && Math.max(from, same.from) < Math.min(to, same.to)) return Math.min(to, same.to);
  }
  return 0;
}

export function historyOf({ log: { epochs, logEndOffset } }: Partition): History {
  return { epochs: epochs.entries, logEndOffset };
}

/** Describes the replica that has sent batches to `partition`. */
export function sourceOf({ leaderEpoch }: Partition, response: ReplicaResponse): BatchSource {
  const { highWatermark, compactedTo = 0, deletionsEnd = 0 } = response;
  return { highWatermark, leaderEpoch, bounds: { compactedTo, deletionsEnd } };
}
