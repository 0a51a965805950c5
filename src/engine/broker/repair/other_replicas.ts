/** Fetches records and leader epochs from the other replicas of a partition, for a repair or a comparison of logs. */

import { messageOf } from "../../../common/core/errors.ts";
import { NO_NODE, type NodeId } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { BatchSource } from "../../log/compaction/compaction_bounds.ts";
import { isPlaceholder } from "../../log/corruption/placeholder.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { Timers } from "../../../common/platform/platform.ts";
import { within } from "../../../common/platform/time/within.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { fetch } from "../../../common/protocol/messages/01_fetch.ts";
import { BatchCursor, BatchView, verifyBatch } from "../../../common/records/batch.ts";
import type { Peers } from "../peers.ts";
import type { Partition } from "../replica/partition.ts";
import { HANDOVER_MS } from "../replica/role.ts";
import { hasOtherRecords, type ReplicaResponse } from "./log_comparison.ts";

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

interface OtherReplicasParts {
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

/** Describes the replica that has sent batches to `partition`. */
export function sourceOf({ leaderEpoch }: Partition, response: ReplicaResponse): BatchSource {
  const { highWatermark, compactedTo = 0, deletionsEnd = 0 } = response;
  return { highWatermark, leaderEpoch, bounds: { compactedTo, deletionsEnd } };
}

interface Comparison {
  /** Whether the other replica has other records in the place of the last local batch. */
  readonly isForked: boolean;
  /** The other replica's response. */
  readonly other: ReplicaResponse;
}

/** Compares the local log below `endOffset` with that of broker `id`. Returns null if that broker does not respond. */
export async function findFork(
  others: Pick<OtherReplicas, "ask">,
  partition: Partition,
  { id, endOffset }: { readonly id: NodeId; readonly endOffset: number },
): Promise<Comparison | null> {
  const other = await others.ask(partition, id, { offset: endOffset - 1, maxBytes: 1 });
  if (other === null) return null;
  const last = await batchAt(partition.log, endOffset - 1);
  return { isForked: last !== null && hasOtherRecords(other, last), other };
}

/** Reads the batch at `offset`, or the first one after it. Returns null if there is none, or if it is corrupt. */
export async function batchAt(log: PartitionLog, offset: number): Promise<BatchView | null> {
  if (log.isBusy) return null;
  const first = log.read(offset, 1, { upTo: log.logEndOffset, minOneBatch: true });
  const read = first.kind === "cold" ? await first.load() : first;
  // The read itself reports corruption and disk errors.
  if (read.kind !== "records" || read.records.byteLength === 0) return null;
  const bytes = new Uint8Array(read.records.byteLength);
  read.records.writeTo(bytes);
  return new BatchView(bytes);
}
