/** The code that all public calls share: `AbortSignal` handling, and the errors that calling applications see. */

import type { Sent, Signal, UnreadableRecord } from "./index.d.cts";
import { BrokerError, NotServedError, UnreachableError } from "../../client/errors.ts";
import { BufferFullError } from "../../client/producer/send_buffer.ts";
import { DecodeError, messageOf, UsageError } from "../../common/core/errors.ts";
import { integer, type Rule } from "../../common/core/input/rules.ts";
import { NetworkError } from "../../common/platform/network/network.ts";
import { ErrorCode, errorInfo } from "../../common/protocol/error_codes.ts";
import { RegistryOutage, TaskError } from "../../common/serdes/schemas.ts";
import { counted } from "../../common/core/text/amounts.ts";

export const SIGNAL: Rule = ["an AbortSignal", (value) => typeof Object(value).aborted === "boolean"];
export const ON_UNREADABLE: Rule = [
  "throw, skip or a function",
  (value) => value === "throw" || value === "skip" || typeof value === "function",
];
export const PARTITION = integer(0, 2 ** 31 - 1);

/**
 * Calls `listener` when the signal is aborted. If the signal is already aborted, calls `listener` at once. Returns a
 * function that stops listening.
 */
export function onAbort(signal: Signal | undefined, listener: () => void): () => void {
  if (signal?.aborted) listener();
  else signal?.addEventListener("abort", listener);
  return () => signal?.removeEventListener("abort", listener);
}

/** Returns the result of `run`. Rejects with the signal's reason as soon as `signal` is aborted. */
export function orAborted<T>(signal: Signal | undefined, run: () => Promise<T>): Promise<T> {
  if (signal === undefined) return run();
  return new Promise((resolve, reject) => {
    const stop = onAbort(signal, () => reject(signal.reason));
    if (!signal.aborted) run().finally(stop).then(resolve, reject);
  });
}

/** How an error is known to applications. */
interface ErrorKind {
  readonly code: string;
  readonly errorCode: number;
  readonly retriable: boolean;
}

/** No broker returns these errors, so they have no number of Kafka's. */
const errorCode = ErrorCode.UNKNOWN_SERVER_ERROR;
const BUFFER_FULL: ErrorKind = { code: "BUFFER_FULL", errorCode, retriable: true };
const REGISTRY_UNAVAILABLE: ErrorKind = { code: "REGISTRY_UNAVAILABLE", errorCode, retriable: true };
const REGISTRY_ERROR: ErrorKind = { code: "REGISTRY_ERROR", errorCode, retriable: false };

/** The key or value of a record does not have its format. */
export class UnreadableError extends BrokerError {
  readonly #record: UnreadableRecord;

  constructor(record: UnreadableRecord, cause: unknown) {
    const { topic, partition, offset } = record;
    super(
      `cannot read ${topic}-${partition} at offset ${offset}`,
      ErrorCode.INVALID_RECORD,
      messageOf(cause),
    );
    this.#record = record;
    this.cause = cause;
  }

  get record(): UnreadableRecord {
    return this.#record;
  }
}

class KafkaError extends Error implements ErrorKind {
  override readonly name = "KafkaError";
  readonly code: string;
  readonly errorCode: number;
  readonly retriable: boolean;

  constructor({ code, errorCode, retriable }: ErrorKind, cause: unknown) {
    super(messageOf(cause), { cause });
    this.code = code;
    this.errorCode = errorCode;
    this.retriable = retriable;
    Object.assign(this, planFactsOf(cause), cause instanceof UnreadableError && { record: cause.record });
  }
}

/** The fields `changes` and `plan` of the error of an admin operation. */
export function planFactsOf(error: unknown): object {
  return Object.fromEntries(
    Object.entries(error ?? {}).filter(([name]) => name === "changes" || name === "plan"),
  );
}

/**
 * Converts a `UsageError` to a `TypeError`, and broker, network, buffer and registry errors to a `KafkaError`. Other
 * errors, such as the application's own, are returned unchanged.
 */
export function publicErrorOf(error: unknown): unknown {
  if (error instanceof UsageError) return new TypeError(error.message);
  const kind = kindOf(error);
  return kind === null ? error : new KafkaError(kind, error);
}

export function throwPublic(error: unknown): never {
  throw publicErrorOf(error);
}

/** Returns the result of `run`, and throws its error in the public form. */
export function publicly<T>(run: () => T): T {
  try {
    return run();
  } catch (error) {
    return throwPublic(error);
  }
}

/**
 * Builds the error for a `send` with failed records. `cause` is the first failure, and `unconfirmed` has the indexes of
 * the failed records that may be stored.
 */
export function sendFailure(
  cause: Error,
  sent: readonly (Sent | null)[],
  unconfirmed: readonly number[],
): Error {
  if (sent.length === 1 && unconfirmed.length === 0) return cause;
  const error = new KafkaError(kindOf(cause) ?? kindOfCode(ErrorCode.UNKNOWN_SERVER_ERROR), cause);
  if (sent.length > 1) {
    const failed = sent.filter((one) => one === null).length;
    error.message += `; ${failed} of ${sent.length} records failed, the first at index ${sent.indexOf(null)}`;
    Object.assign(error, { sent });
  }
  if (unconfirmed.length === 0) return error;
  error.message += `; ${counted(unconfirmed.length, "unconfirmed record")} may be stored`;
  return Object.assign(error, { unconfirmed: unconfirmed.toSorted((a, b) => a - b) });
}

function kindOf(error: unknown): ErrorKind | null {
  if (error instanceof BufferFullError) return BUFFER_FULL;
  if (error instanceof TaskError) {
    return error instanceof RegistryOutage ? REGISTRY_UNAVAILABLE : REGISTRY_ERROR;
  }
  const errorCode = codeOf(error);
  return errorCode === null ? null : kindOfCode(errorCode);
}

function kindOfCode(errorCode: number): ErrorKind {
  const { name: code, retriable } = errorInfo(errorCode);
  // The client has a new producer id for the next transaction by the time that it throws these.
  const isRecovered = errorCode === ErrorCode.INVALID_PRODUCER_ID_MAPPING ||
    errorCode === ErrorCode.TRANSACTION_ABORTABLE || errorCode === ErrorCode.INCONSISTENT_CLUSTER_ID;
  return { code, errorCode, retriable: retriable || isRecovered };
}

function codeOf(error: unknown): number | null {
  if (error instanceof BrokerError) return error.code;
  if (error instanceof NotServedError) return ErrorCode.UNSUPPORTED_VERSION;
  if (error instanceof UnreachableError || error instanceof NetworkError) return ErrorCode.NETWORK_EXCEPTION;
  return error instanceof DecodeError ? ErrorCode.CORRUPT_MESSAGE : null;
}
