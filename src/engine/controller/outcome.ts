/**
 * The outcome of a request to the controller. Operational errors are returned as values: a Kafka error code and a
 * message.
 */

import { ErrorCode } from "../../common/protocol/error_codes.ts";

/** An error code and message, for one item of a request or for the whole request. */
export interface Refusal {
  readonly errorCode: number;
  readonly message: string;
}

export type Outcome<T> = { readonly errorCode: typeof ErrorCode.NONE; readonly result: T } | Refusal;

export function done<T>(result: T): Outcome<T> {
  return { errorCode: ErrorCode.NONE, result };
}

export function refuse(errorCode: number, message: string): Refusal {
  return { errorCode, message };
}

export function isRefusal<T extends object>(outcome: T | Refusal): outcome is Refusal {
  return "message" in outcome && "errorCode" in outcome;
}

/**
 * Converts an outcome to the `errorCode` and `errorMessage` fields of a response. Anything other than a `Refusal` gives
 * NONE.
 */
export function errorOf(outcome: object | null): { errorCode: number; errorMessage: string | null } {
  return outcome !== null && isRefusal(outcome)
    ? { errorCode: outcome.errorCode, errorMessage: outcome.message }
    : { errorCode: ErrorCode.NONE, errorMessage: null };
}

/**
 * The error for a node that is not the active controller. It is also returned if the node stops being the active
 * controller during a write. That write may or may not be committed.
 */
export const NOT_CONTROLLER: Refusal = refuse(ErrorCode.NOT_CONTROLLER, "This is not the active controller.");
