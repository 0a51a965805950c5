/**
 * Decides what becomes of a batch after an attempt: it is stored, retried, split, or has failed.
 *
 * The producer's `Sender` calls this class, and enforces the delivery timeout; there is no limit on attempts here. The
 * flags that prevent duplicates:
 * - `batch.isDone`: the result was already reported, for example after a timeout in flight.
 * - `batch.mayBeStored`: an attempt may have been appended without a confirmation.
 * - `queue.isUnresolved`: the broker may have sequence numbers that the producer has abandoned.
 */

import { retryWaitMs } from "../../common/platform/time/backoff.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { ClusterOptions } from "../cluster.ts";
import { BrokerError } from "../errors.ts";
import { keyOf } from "../group/topic_partitions.ts";
import type { ProducerBatch } from "./batch.ts";
import type { ProducerOptions } from "./options.ts";
import type { PartitionQueue } from "./queue.ts";
import { lostSequenceCodes, notStoredCodes, tooLargeCodes, wrongRecordCodes } from "./refusals.ts";
import { type BatchResponse, noResponse, type Part } from "./request.ts";

/** The callbacks through which a producer learns of its batches. */
export interface BatchEvents {
  /** A batch was refused and has been split. */
  onSplit(part: Part, halves: readonly ProducerBatch[]): void;
  /** Called when a batch is stored or has failed. If `error` is null, `response` contains the batch's offset. */
  onDone(batch: ProducerBatch, error: Error | null, response: BatchResponse): void;
}

export class Outcomes {
  /** Whether the producer has stopped, so that no batch is retried. */
  isClosed = false;
  readonly #platform: Pick<ClusterOptions, "clock" | "random">;
  readonly #options: ProducerOptions;
  readonly #events: BatchEvents;

  constructor(
    platform: Pick<ClusterOptions, "clock" | "random">,
    options: ProducerOptions,
    events: BatchEvents,
  ) {
    this.#platform = platform;
    this.#options = options;
    this.#events = events;
  }

  /** Handles the result of a batch in a response; null if the response has none for its partition. */
  onResponse(part: Part, response: BatchResponse | null): void {
    const { queue, batch } = part;
    if (response === null) {
      const error = new Error("the partition is missing from the broker's response");
      return this.onNoResponse(part, error, { isRetriable: true });
    }
    const { errorCode } = response;
    // DUPLICATE_SEQUENCE_NUMBER counts as success: an earlier attempt stored the batch, but its response was lost.
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) {
      queue.stored(batch, this.#platform.clock.monotonicMs());
      if (!batch.isDone) this.#events.onDone(batch, null, response);
      return;
    }
    queue.refused(batch);
    if (batch.isDone) return this.#leaveGap(queue, batch);
    if (tooLargeCodes.has(errorCode)) queue.onTooLarge(batch);
    if (batch.count > 1 && this.#mayHelpToSplit(errorCode)) {
      // The halves count as retries, which are sent one at a time.
      batch.attempts ||= 1;
      return this.#split(part);
    }
    const error = new BrokerError(keyOf(batch), errorCode, response.errorMessage);
    if (this.#options.idempotent && lostSequenceCodes.has(errorCode)) {
      return this.#onLostSequence(part, error);
    }
    if (!error.retriable) return this.#fail(part, error, response);
    batch.mayBeStored ||= !notStoredCodes.has(errorCode);
    this.#retry(part, error);
  }

  /** Handles an attempt without a response. The broker may have stored the batch, and may even do so later. */
  onNoResponse(part: Part, error: Error, { isRetriable }: { readonly isRetriable: boolean }): void {
    const { queue, batch } = part;
    queue.refused(batch);
    batch.mayBeStored = true;
    if (batch.isDone) this.#leaveGap(queue, batch);
    else if (isRetriable) this.#retry(part, error);
    else this.giveUp(queue, batch, error);
  }

  /**
   * Fails a batch on the client's initiative, as at the delivery timeout. A waiting batch must be the first in its
   * queue. A batch in flight stays in flight until its response, because later batches must not overtake it.
   */
  giveUp(queue: PartitionQueue, batch: ProducerBatch, error: Error): void {
    if (queue.waiting.first() === batch) queue.waiting.takeFirst();
    batch.mayBeStored ||= queue.inFlight.includes(batch);
    queue.isUnresolved ||= batch.mayBeStored;
    this.#fail({ queue, batch }, error, noResponse);
  }

  /** Splits the next batch, which is sealed, until it is smaller than those that the topic has refused. */
  splitToFit(queue: PartitionQueue): void {
    while (queue.isNextTooLarge) this.#split({ queue, batch: queue.waiting.takeFirst()! });
  }

  #onLostSequence(part: Part, error: BrokerError): void {
    const { queue, batch } = part;
    // A later batch is simply retried, because it is out of order only as a result of an earlier batch's failure.
    if (queue.hasEarlier(batch)) return this.#retry(part, error);
    // Restarting the numbers needs a new producer epoch, and the epoch cannot change during a transaction.
    if (this.#options.transaction !== undefined) return this.#fail(part, error, noResponse);
    if (batch.mayBeStored && queue.isUnresolved) {
      const reason = "an earlier attempt may have stored the records, and another one could store them twice";
      return this.#fail(part, new BrokerError(keyOf(batch), ErrorCode.REQUEST_TIMED_OUT, reason), noResponse);
    }
    // The broker would have recognized a duplicate, and the gap before the batch keeps it from storing a late attempt.
    batch.mayBeStored = false;
    queue.restartSequences();
    this.#retry(part, error);
  }

  /**
   * Whether splitting a rejected batch in two may help. If the batch was too large, the halves may fit. If it has an
   * invalid record, the half without that record can be stored.
   */
  #mayHelpToSplit(errorCode: number): boolean {
    return tooLargeCodes.has(errorCode) ||
      (this.#options.isShared && wrongRecordCodes.has(errorCode));
  }

  #split(part: Part): void {
    const { queue, batch } = part;
    // A broker that has the whole batch from an earlier attempt does not recognize its halves as duplicates.
    queue.isUnresolved ||= batch.mayBeStored;
    const halves = batch.split(this.#options.compression);
    this.#events.onSplit(part, halves);
    queue.putBack(halves);
  }

  #retry(part: Part, error: Error): void {
    if (this.isClosed) return this.#fail(part, error, noResponse);
    const { queue, batch } = part;
    const { clock, random } = this.#platform;
    batch.lastError = error;
    queue.notBeforeMs = clock.monotonicMs() +
      retryWaitMs(++batch.attempts, this.#options.retryBackoffMs, random);
    queue.putBack([batch]);
  }

  #fail({ queue, batch }: Part, error: Error, response: BatchResponse): void {
    const { transaction } = this.#options;
    if (transaction !== undefined) transaction.failure ??= error;
    this.#leaveGap(queue, batch);
    this.#events.onDone(batch, error, response);
  }

  /** Restarts the sequence numbers, because a failed batch leaves a gap in them. */
  #leaveGap(queue: PartitionQueue, batch: ProducerBatch): void {
    if (batch.sequence !== null) queue.restartSequences();
  }
}
