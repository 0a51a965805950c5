/** Builds Produce requests, and finds the results for each batch in the response. */

import { addTo } from "../../core/collections/lists.ts";
import { ZERO_UUID } from "../../core/bytes/uuid.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { produce } from "../../protocol/messages/00_produce.ts";
import type { Decoded, Encodable } from "../../protocol/schema.ts";
import type { ProducerBatch } from "./batch.ts";

/** The last Produce version that identifies topics by name. Later versions use topic ids (KIP-516). */
const LAST_VERSION_WITH_NAMES = 12;
/**
 * The last Produce version in which the client must add partitions to the transaction. In later versions the broker
 * adds them (KIP-890).
 */
const LAST_TRANSACTION_VERSION = 11;

export interface RequestSettings {
  readonly acks: number;
  readonly timeoutMs: number;
  readonly transactionalId: string | null;
  /** Whether the client itself adds partitions to the transaction. */
  readonly addsPartitions: boolean;
  /** The id of a topic, or undefined when it is not known. */
  topicIdOf(topic: string): string | undefined;
}

/** A request, and the highest API version that may be used to send it. */
export interface BuiltRequest {
  readonly request: Encodable<typeof produce.request>;
  readonly maxVersion: number;
  readonly sizeBytes: number;
}

/** Builds the Produce request for `batches`, which must contain at most one batch per partition. */
export function produceRequestOf(batches: readonly ProducerBatch[], settings: RequestSettings): BuiltRequest {
  const byTopic = new Map<string, { index: number; records: Uint8Array }[]>();
  let sizeBytes = 0;
  for (const { topic, partition, bytes } of batches) {
    sizeBytes += bytes.length + 16;
    addTo(byTopic, topic, { index: partition, records: bytes });
  }
  const { transactionalId, addsPartitions } = settings;
  let maxVersion = addsPartitions ? LAST_TRANSACTION_VERSION : produce.request.versions.max;
  const topicData = [...byTopic].map(([name, partitionData]) => {
    const topicId = settings.topicIdOf(name) ?? ZERO_UUID;
    if (topicId === ZERO_UUID) maxVersion = Math.min(maxVersion, LAST_VERSION_WITH_NAMES);
    return { name, topicId, partitionData };
  });
  return {
    request: { transactionalId, acks: settings.acks, timeoutMs: settings.timeoutMs, topicData },
    maxVersion,
    sizeBytes,
  };
}

/** The result for one batch. */
export interface BatchAnswer {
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

/** The result that is assumed for a batch sent with acks=0, which gets no response. */
export const unanswered: BatchAnswer = {
  errorCode: ErrorCode.NONE,
  errorMessage: null,
  baseOffset: -1,
  logAppendTimeMs: -1,
  recordErrors: NO_RECORD_ERRORS,
};

/** The results for `batches`, in their order; null where the response has none. */
export function answersIn(
  response: Decoded<typeof produce.response>,
  batches: readonly ProducerBatch[],
  settings: RequestSettings,
): (BatchAnswer | null)[] {
  return batches.map((batch) => {
    const topicId = settings.topicIdOf(batch.topic);
    const topic = response.responses.find((one) =>
      one.name === batch.topic || (one.topicId === topicId && one.topicId !== ZERO_UUID)
    );
    const answer = topic?.partitionResponses.find((one) => one.index === batch.partition);
    if (answer === undefined) return null;
    const { errorCode, errorMessage, baseOffset, logAppendTimeMs, recordErrors } = answer;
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
