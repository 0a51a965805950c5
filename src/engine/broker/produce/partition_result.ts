/** Builds the entry of one partition in a Produce response. */

import type { Appended, AppendRefused } from "../../log/append/append_result.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { ProduceResponse } from "../../../common/protocol/messages/00_produce.ts";
import type { Offer } from "./admission.ts";
import { appendErrorCode } from "./append_errors.ts";

type PartitionResponse = ProduceResponse["responses"][number]["partitionResponses"][number];
/**
 * The mutable result for one partition of a Produce request. It can still change while the request waits for
 * acknowledgements.
 */
export type PartitionResult = { -readonly [K in keyof PartitionResponse]: PartitionResponse[K] };

export function refusalOfLog({ broker, partition, data }: Offer, refused: AppendRefused): PartitionResult {
  // If this broker may no longer be the leader, returns NOT_LEADER_OR_FOLLOWER instead of OUT_OF_ORDER_SEQUENCE_NUMBER.
  // The batches that seem to be missing may have gone to the new leader.
  //
  // A false sequence error would be harmful: producers treat it as data loss, and librdkafka treats it as fatal.
  const mayBeStale = refused.error === "out-of-order-sequence" && !broker.hasLease();
  const errorCode = mayBeStale ? ErrorCode.NOT_LEADER_OR_FOLLOWER : appendErrorCode[refused.error];
  const refusal = { ...refuse(data.index, errorCode, refused.message), recordErrors: errorsOf(refused) };
  // Includes the log start offset in the error response, so that the producer can tell whether its earlier records were
  // deleted (KIP-360).
  return reportsLogStartOffset(refused)
    ? { ...refusal, logStartOffset: partition.log.logStartOffset }
    : refusal;
}

export function accepted(index: number, result: Appended): PartitionResult {
  return {
    index,
    errorCode: ErrorCode.NONE,
    baseOffset: result.baseOffset,
    logAppendTimeMs: result.logAppendTimeMs,
    logStartOffset: result.logStartOffset,
  };
}

/**
 * Returns true if the log rejected the batch because of its records or the producer's state. Returns false if the
 * reason was the batch's size, its checksum or a disk error.
 */
function reportsLogStartOffset({ error }: AppendRefused): boolean {
  return error !== "corrupt-message" && error !== "message-too-large" && error !== "record-list-too-large" &&
    error !== "storage-error" && error !== "no-space";
}

/** Lists the invalid records that caused the whole batch to be rejected (KIP-467). */
function errorsOf({ records = [] }: AppendRefused): PartitionResult["recordErrors"] {
  return records.map(({ index, message }) => ({ batchIndex: index, batchIndexErrorMessage: message }));
}

export function refuse(
  index: number,
  errorCode: number,
  errorMessage: string | null = null,
): PartitionResult {
  return { index, errorCode, baseOffset: -1, logAppendTimeMs: -1, logStartOffset: -1, errorMessage };
}
