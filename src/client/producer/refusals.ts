/** Classifies the error codes of a Produce response. */

import { ErrorCode } from "../../common/protocol/error_codes.ts";

const unknownTopicCodes = [
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.INCONSISTENT_TOPIC_ID,
];

/** Errors after which the leaders must be looked up again. */
export const staleLeaderCodes: ReadonlySet<number> = new Set([
  ...unknownTopicCodes,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.KAFKA_STORAGE_ERROR,
  ErrorCode.REPLICA_NOT_AVAILABLE,
]);

/**
 * If the oldest pending batch of a partition gets one of these errors, the producer restarts the partition's sequence
 * numbers (KIP-360). The batch fails instead in a transaction, or if a restart could store it twice.
 */
export const lostSequenceCodes: ReadonlySet<number> = new Set([
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.INVALID_PRODUCER_EPOCH,
]);

/** Errors that can be caused by a single record in a batch. */
export const wrongRecordCodes: ReadonlySet<number> = new Set([
  ErrorCode.INVALID_RECORD,
  ErrorCode.INVALID_TIMESTAMP,
]);

/** Errors that prove that this attempt stored nothing. A leader may return the others after its append. */
export const notStoredCodes: ReadonlySet<number> = new Set([
  ...unknownTopicCodes,
  ...lostSequenceCodes,
  ErrorCode.NOT_ENOUGH_REPLICAS,
]);

/** The batch exceeds `max.message.bytes` or `segment.bytes`. */
export const tooLargeCodes: ReadonlySet<number> = new Set([
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
]);
