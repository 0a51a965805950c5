/**
 * Sends the markers of decided transactions to the leaders of their partitions. Sending is retried until each partition
 * has its marker or is deleted, or until this broker is no longer the coordinator. Markers for the same remote broker
 * are batched into one request per iteration of the event loop.
 */

import type { TopicPartition } from "../../coordinator/transaction/partition_set.ts";
import type { Markers } from "../../coordinator/transaction/types.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { NO_NODE, type NodeId } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { Random, Timers } from "../../../common/platform/platform.ts";
import { retryWaitMs } from "../../../common/platform/time/backoff.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import {
  writeTxnMarkers,
  type WriteTxnMarkersRequest,
  type WriteTxnMarkersResponse,
} from "../../../common/protocol/messages/27_write_txn_markers.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import { Outbox } from "../outbox.ts";
import type { Peers } from "../peers.ts";

export interface MarkerSenderParts {
  readonly nodeId: NodeId;
  readonly metadata: MetadataCache;
  readonly logger: Logger;
  readonly peers: Peers;
  readonly timers: Timers;
  readonly random: Random;
  /** Writes markers to partitions that this broker leads. */
  readonly writeLocally: (request: WriteTxnMarkersRequest) => Promise<WriteTxnMarkersResponse>;
}

/** The markers of one transaction, and a callback that reports each subset of partitions as it is done. */
export interface MarkerJob {
  readonly markers: Markers;
  /**
   * Returns the leader epoch of the coordinator's partition. Returns null if this broker no longer leads that
   * partition; the job then ends.
   */
  readonly coordinatorEpoch: () => number | null;
  readonly onWritten: (partitions: readonly TopicPartition[]) => void;
}

/** The partitions of one `MarkerJob` whose markers go to the same broker. */
interface MarkerDelivery {
  readonly job: MarkerJob;
  readonly partitions: TopicPartition[];
  readonly attempt: number;
}

const FIRST_BACKOFF_MS = 20;
/** The delay before resending a marker that a partition has rejected as outdated. */
const FENCED_BACKOFF_MS = 30_000;

export class MarkerSender {
  readonly #parts: MarkerSenderParts;
  readonly #outbox: Outbox<MarkerDelivery>;

  constructor(parts: MarkerSenderParts) {
    this.#parts = parts;
    this.#outbox = new Outbox(parts.timers, {
      // If this broker is the leader, each transaction gets a separate request. In a shared request, each transaction
      // would wait until the markers of all others are replicated.
      split: (leader, shares) => leader === parts.nodeId ? shares.map((share) => [share]) : [shares],
      send: (leader, shares) => this.#deliver(leader, shares),
    });
  }

  send(job: MarkerJob): void {
    this.#route({ job, partitions: [...job.markers.partitions], attempt: 1 });
  }

  #route({ job, partitions, attempt }: MarkerDelivery): void {
    const { metadata } = this.#parts;
    const byLeader = Map.groupBy(
      partitions,
      ({ topic, partition }) => metadata.topic(topic)?.partitions[partition]?.leader,
    );
    for (const [leader, ofLeader] of byLeader) {
      const share = { job, partitions: ofLeader, attempt };
      // No marker is needed if the topic was deleted, because the transaction's records were deleted with it.
      if (leader === undefined) job.onWritten(ofLeader);
      else if (leader === NO_NODE) this.#retry(share);
      else this.#outbox.add(leader, share);
    }
  }

  async #deliver(leader: NodeId, all: readonly MarkerDelivery[]): Promise<void> {
    const shares: MarkerDelivery[] = [];
    const markers: WriteTxnMarkersRequest["markers"][number][] = [];
    for (const share of all) {
      const coordinatorEpoch = share.job.coordinatorEpoch();
      if (coordinatorEpoch === null) continue;
      shares.push(share);
      markers.push(toMarker(share, coordinatorEpoch));
    }
    if (shares.length === 0) return;
    const { nodeId, peers, writeLocally, logger } = this.#parts;
    try {
      const response = leader === nodeId
        ? await writeLocally({ markers })
        : await peers.send(leader, writeTxnMarkers, { markers });
      for (const [index, share] of shares.entries()) this.#onResponse(share, response.markers[index]);
    } catch (error) {
      logger.debug("failed to send transaction markers", { leader, reason: messageOf(error) });
      for (const share of shares) this.#retry(share);
    }
  }

  #onResponse(share: MarkerDelivery, response: WriteTxnMarkersResponse["markers"][number] | undefined): void {
    const errors = new Map<string, number>();
    for (const { name, partitions } of response?.topics ?? []) {
      for (const { partitionIndex, errorCode } of partitions) {
        errors.set(`${name}-${partitionIndex}`, errorCode);
      }
    }
    const written: TopicPartition[] = [];
    const missing: TopicPartition[] = [];
    const fenced: TopicPartition[] = [];
    for (const one of share.partitions) {
      const errorCode = errors.get(`${one.topic}-${one.partition}`) ?? ErrorCode.UNKNOWN_SERVER_ERROR;
      const isNeedless = errorCode === ErrorCode.INVALID_PRODUCER_EPOCH && share.job.markers.isStale === true;
      if (errorCode === ErrorCode.NONE || isNeedless) written.push(one);
      else if (isFenced(errorCode)) fenced.push(one);
      else missing.push(one);
      if (isFenced(errorCode)) this.#warn(share, one, errorCode);
    }
    if (written.length > 0) share.job.onWritten(written);
    if (missing.length > 0) this.#retry({ ...share, partitions: missing });
    if (fenced.length > 0) this.#retry({ ...share, partitions: fenced }, FENCED_BACKOFF_MS);
  }

  /**
   * Logs that a partition rejected a transaction marker as fenced.
   *
   * The rejection is normal if another broker has become the transaction's coordinator. Otherwise the transaction
   * cannot complete, and its producer is blocked.
   */
  #warn({ job }: MarkerDelivery, { topic, partition }: TopicPartition, errorCode: number): void {
    this.#parts.logger.warn("a partition rejected a transaction marker", {
      transactionalId: job.markers.transactionalId,
      topic,
      partition,
      reason: errorInfo(errorCode).name,
    });
  }

  #retry({ job, partitions, attempt }: MarkerDelivery, backoffMs?: number): void {
    if (job.coordinatorEpoch() === null) return;
    const delayMs = backoffMs ?? retryWaitMs(attempt, FIRST_BACKOFF_MS, this.#parts.random);
    this.#parts.timers.after(delayMs, () => {
      if (job.coordinatorEpoch() !== null) this.#route({ job, partitions, attempt: attempt + 1 });
    });
  }
}

function isFenced(errorCode: number): boolean {
  return errorCode === ErrorCode.INVALID_PRODUCER_EPOCH ||
    errorCode === ErrorCode.TRANSACTION_COORDINATOR_FENCED;
}

function toMarker(
  { job, partitions }: MarkerDelivery,
  coordinatorEpoch: number,
): WriteTxnMarkersRequest["markers"][number] {
  const { producer, isCommit, transactionVersion } = job.markers;
  const byTopic = Map.groupBy(partitions, ({ topic }) => topic);
  const topics = [...byTopic].map(([name, ofTopic]) => ({
    name,
    partitionIndexes: ofTopic.map(({ partition }) => partition),
  }));
  return { ...producer, transactionResult: isCommit, topics, coordinatorEpoch, transactionVersion };
}
