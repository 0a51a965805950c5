/** The code that all public calls share: `AbortSignal` handling, and the errors that calling programs see. */

import type { Sent, Signal } from "./index.d.cts";
import { BrokerError, NotServedError, UnreachableError } from "../../client/errors.ts";
import { BufferFullError } from "../../client/producer/send_buffer.ts";
import { DecodeError, messageOf, UsageError } from "../../core/errors.ts";
import { integer, type Rule } from "../../core/input/rules.ts";
import { NetworkError } from "../../platform/network/network.ts";
import { ErrorCode, errorInfo } from "../../protocol/error_codes.ts";

export const SIGNAL: Rule = ["an AbortSignal", (value) => typeof Object(value).aborted === "boolean"];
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

/** How an error is known to programs. */
interface Kind {
  readonly code: string;
  readonly errorCode: number;
  readonly retriable: boolean;
}

/** No broker returns this error, so it has no number of Kafka's. */
const BUFFER_FULL: Kind = { code: "BUFFER_FULL", errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, retriable: true };

class KafkaError extends Error implements Kind {
  override readonly name = "KafkaError";
  readonly code: string;
  readonly errorCode: number;
  readonly retriable: boolean;

  constructor({ code, errorCode, retriable }: Kind, cause: unknown) {
    super(messageOf(cause), { cause });
    this.code = code;
    this.errorCode = errorCode;
    this.retriable = retriable;
    Object.assign(this, planFactsOf(cause));
  }
}

/** The fields `changes` and `plan` of the error of an admin operation. */
export function planFactsOf(error: unknown): object {
  return Object.fromEntries(
    Object.entries(error ?? {}).filter(([name]) => name === "changes" || name === "plan"),
  );
}

/** Throws a client error in its public form. Other errors, such as the program's own, are rethrown unchanged. */
export function throwPublic(error: unknown): never {
  if (error instanceof UsageError) throw new TypeError(error.message);
  const kind = kindOf(error);
  throw kind === null ? error : new KafkaError(kind, error);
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
 * Builds the error for a `send` of several records when some of the records have failed. `cause` is the first failure.
 */
export function partlySent(cause: Error, sent: readonly (Sent | null)[]): Error {
  const error = new KafkaError(kindOf(cause) ?? kindOfCode(ErrorCode.UNKNOWN_SERVER_ERROR), cause);
  const failed = sent.filter((one) => one === null).length;
  error.message += `; ${failed} of ${sent.length} records failed, the first at index ${sent.indexOf(null)}`;
  return Object.assign(error, { sent });
}

function kindOf(error: unknown): Kind | null {
  if (error instanceof BufferFullError) return BUFFER_FULL;
  const errorCode = codeOf(error);
  return errorCode === null ? null : kindOfCode(errorCode);
}

function kindOfCode(errorCode: number): Kind {
  const { name: code, retriable } = errorInfo(errorCode);
  return { code, errorCode, retriable };
}

function codeOf(error: unknown): number | null {
  if (error instanceof BrokerError) return error.code;
  if (error instanceof NotServedError) return ErrorCode.UNSUPPORTED_VERSION;
  if (error instanceof UnreachableError || error instanceof NetworkError) return ErrorCode.NETWORK_EXCEPTION;
  return error instanceof DecodeError ? ErrorCode.CORRUPT_MESSAGE : null;
}
