/** Builds Produce requests, and finds the results for each batch in the response. */

import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { produce } from "../../common/protocol/messages/00_produce.ts";
import type { Decoded, Encodable } from "../../common/protocol/schema.ts";
import type { ProducerBatch } from "./batch.ts";
import type { PartitionQueue } from "./queue.ts";

/** The last Produce version that identifies topics by name. Later versions use topic ids (KIP-516). */
const LAST_VERSION_WITH_NAMES = 12;
/**
 * The last Produce version in which the client must add partitions to the transaction. In later versions the broker
 * adds them (KIP-890).
 */
const LAST_TRANSACTION_VERSION = 11;

/** Upper limit of the bytes that a request needs around a batch, apart from the topic's name. */
const BATCH_OVERHEAD_BYTES = 40;

/** A batch in a request, and the queue of its partition. */
export interface Part {
  readonly queue: PartitionQueue;
  readonly batch: ProducerBatch;
}

/** Returns an upper bound of what a batch adds to a request, in bytes. */
export function bytesInRequest({ sizeBytes, topic }: ProducerBatch): number {
  return sizeBytes + topic.length + BATCH_OVERHEAD_BYTES;
}

export interface RequestSettings {
  readonly acks: number;
  readonly timeoutMs: number;
  readonly transactionalId: string | null;
  /** Whether the client itself adds partitions to the transaction. */
  readonly addsPartitions: boolean;
}

/** A request, and the highest API version that may be used to send it. */
export interface BuiltRequest {
  readonly request: Encodable<typeof produce.request>;
  readonly maxVersion: number;
  readonly sizeBytes: number;
}

/** Builds the Produce request for `parts`, which must contain at most one batch per partition. */
export function produceRequestOf(parts: readonly Part[], settings: RequestSettings): BuiltRequest {
  const { transactionalId, addsPartitions } = settings;
  let maxVersion = addsPartitions ? LAST_TRANSACTION_VERSION : produce.request.versions.max;
  let sizeBytes = 0;
  const topicData = [...Map.groupBy(parts, ({ batch }) => batch.topic)].map(([name, ofTopic]) => {
    const topicId = ofTopic[0]!.queue.topicId || ZERO_UUID;
    if (topicId === ZERO_UUID) maxVersion = Math.min(maxVersion, LAST_VERSION_WITH_NAMES);
    const partitionData = ofTopic.map(({ batch }) => {
      sizeBytes += bytesInRequest(batch);
      return { index: batch.partition, records: batch.bytes };
    });
    return { name, topicId, partitionData };
  });
  return {
    request: { transactionalId, acks: settings.acks, timeoutMs: settings.timeoutMs, topicData },
    maxVersion,
    sizeBytes,
  };
}

/** The result for one batch. */
export interface BatchResponse {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly baseOffset: number;
  /**
   * The timestamp that the broker assigned to all records, in Unix milliseconds; -1 if they keep the producer's
   * timestamps.
   */
  readonly logAppendTimeMs: number;
  /** The error messages for individual records, keyed by the record's index in the batch (KIP-467). */
  readonly recordErrors: ReadonlyMap<number, string | null>;
}

const NO_RECORD_ERRORS: ReadonlyMap<number, string | null> = new Map();

/**
 * The result that is assumed for a batch sent with acks=0, which gets no response. It is also the placeholder that
 * accompanies the error of a batch that has failed in the client.
 */
export const noResponse: BatchResponse = {
  errorCode: ErrorCode.NONE,
  errorMessage: null,
  baseOffset: -1,
  logAppendTimeMs: -1,
  recordErrors: NO_RECORD_ERRORS,
};

/** The results for `parts`, in their order; null where the response has none. With acks=0 the response is null. */
export function responsesIn(
  response: Decoded<typeof produce.response> | null,
  parts: readonly Part[],
): (BatchResponse | null)[] {
  if (response === null) return parts.map(() => noResponse);
  const byTopic = new Map(response.responses.map(({ name, topicId, partitionResponses }) => [
    topicId === ZERO_UUID ? name : topicId,
    new Map(partitionResponses.map((one) => [one.index, one])),
  ]));
  return parts.map(({ queue: { topicId }, batch }) => {
    const result = (byTopic.get(topicId) ?? byTopic.get(batch.topic))?.get(batch.partition);
    if (result === undefined) return null;
    const { errorCode, errorMessage, baseOffset, logAppendTimeMs, recordErrors } = result;
    return {
      errorCode,
      errorMessage,
      baseOffset,
      logAppendTimeMs,
      recordErrors: recordErrors.length === 0
        ? NO_RECORD_ERRORS
        : new Map(recordErrors.map((one) => [one.batchIndex, one.batchIndexErrorMessage])),
    };
  });
}
