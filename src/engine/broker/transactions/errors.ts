/** Maps transaction errors to the error codes that a client knows. */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";

/** Maps PRODUCER_FENCED to INVALID_PRODUCER_EPOCH for old clients that do not know the newer code (KIP-588). */
export function fencedErrorCode(errorCode: number, isKnown: boolean): number {
  return errorCode === ErrorCode.PRODUCER_FENCED && !isKnown ? ErrorCode.INVALID_PRODUCER_EPOCH : errorCode;
}

/** The error message for a producer when the transaction's coordinator refuses its records. */
export function admissionRefusal(errorCode: number): string | null {
  switch (errorCode) {
    case ErrorCode.INVALID_PRODUCER_EPOCH:
      return "produce: this transaction has ended: it timed out, was aborted, or another producer now " +
        "uses its transactional id";
    case ErrorCode.INVALID_TXN_STATE:
    case ErrorCode.TRANSACTION_ABORTABLE:
      return "produce: the partition is not in the open transaction";
    // This code only makes the client retry. The partition itself may have enough replicas.
    case ErrorCode.NOT_ENOUGH_REPLICAS:
      return "produce: the transaction coordinator is unavailable or busy, and has not confirmed the partition";
    default:
      return null;
  }
}
