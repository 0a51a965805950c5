/**
 * The outcome of a request to the controller. Operational errors are returned as values: a Kafka error code and a
 * message.
 */

import { ErrorCode } from "../protocol/error_codes.ts";

/** A refusal, for one item of a request or for all of it. */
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

/** The error of an outcome in the format of responses: NONE unless the outcome is a refusal. */
export function errorOf(outcome: object | null): { errorCode: number; errorMessage: string | null } {
  return outcome !== null && isRefusal(outcome)
    ? { errorCode: outcome.errorCode, errorMessage: outcome.message }
    : { errorCode: ErrorCode.NONE, errorMessage: null };
}

/** This node is not the active controller, or was replaced before the outcome was certain. */
export const NOT_CONTROLLER: Refusal = refuse(ErrorCode.NOT_CONTROLLER, "This is not the active controller.");
