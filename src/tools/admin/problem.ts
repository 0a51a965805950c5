/** Converts errors to "problems" (RFC 9457): an HTTP status, a message, and Kafka's error code where there is one. */

import { OperationError, StalePlan } from "./errors.ts";
import { BrokerError, UnreachableError } from "../../client/errors.ts";
import { DecodeError, UsageError } from "../../common/core/errors.ts";
import { NetworkError } from "../../common/platform/network/network.ts";
import { ErrorCode, errorInfo, type ErrorName } from "../../common/protocol/error_codes.ts";
import type { problemSchema } from "./problem_schema.ts";
import type { Infer } from "./schema.ts";
import { type ChangeResult, type ShownPlan } from "./change.ts";

/** The HTTP status codes of error responses, with their titles. */
export const statusTitles = {
  400: "Bad request",
  401: "Unauthorized",
  403: "Forbidden",
  404: "Not found",
  405: "Method not allowed",
  406: "Not acceptable",
  409: "Conflict",
  413: "Content too large",
  415: "Unsupported media type",
  421: "Misdirected request",
  422: "Unprocessable content",
  429: "Too many requests",
  431: "Headers too large",
  500: "Internal error",
  503: "Service unavailable",
  504: "Timed out",
} as const;
export type ProblemStatus = keyof typeof statusTitles;

/** An invalid part of a request. */
export interface FieldFault {
  /** A JSON Pointer into the body, or the name of a parameter. */
  readonly at: string;
  readonly detail: string;
}

interface ProblemFacts {
  readonly faults?: readonly FieldFault[];
  /** Kafka's error code, when a broker refused the request. */
  readonly code?: number;
  /** The suggested delay before a retry, in seconds. */
  readonly retryAfterS?: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** The result of each change, when a plan has failed. */
  readonly changes?: readonly ChangeResult[];
  /** The current plan, when the one that was shown is stale. */
  readonly plan?: ShownPlan;
}

/** An error that becomes an HTTP error response (a "problem" of RFC 9457). */
export class Problem extends Error {
  override readonly name = "Problem";
  readonly status: ProblemStatus;
  readonly facts: ProblemFacts;

  constructor(status: ProblemStatus, detail: string, facts: ProblemFacts = {}) {
    super(detail);
    this.status = status;
    this.facts = facts;
  }
}

const byError: Readonly<Partial<Record<ErrorName, ProblemStatus>>> = {
  ...statuses(400, ["INVALID_REQUEST", "INVALID_REQUIRED_ACKS"]),
  ...statuses(403, [
    "TOPIC_AUTHORIZATION_FAILED",
    "GROUP_AUTHORIZATION_FAILED",
    "CLUSTER_AUTHORIZATION_FAILED",
    "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
    "SASL_AUTHENTICATION_FAILED",
    "TOPIC_DELETION_DISABLED",
    "SECURITY_DISABLED",
    "POLICY_VIOLATION",
  ]),
  ...statuses(404, [
    "UNKNOWN_TOPIC_OR_PARTITION",
    "UNKNOWN_TOPIC_ID",
    "GROUP_ID_NOT_FOUND",
    "RESOURCE_NOT_FOUND",
  ]),
  ...statuses(409, [
    "TOPIC_ALREADY_EXISTS",
    "DUPLICATE_RESOURCE",
    "NON_EMPTY_GROUP",
    "GROUP_SUBSCRIBED_TO_TOPIC",
    "REASSIGNMENT_IN_PROGRESS",
    "NO_REASSIGNMENT_IN_PROGRESS",
    "ILLEGAL_GENERATION",
    "UNKNOWN_MEMBER_ID",
    "REBALANCE_IN_PROGRESS",
    "FENCED_INSTANCE_ID",
    "INCONSISTENT_GROUP_PROTOCOL",
    "STALE_MEMBER_EPOCH",
    "FENCED_MEMBER_EPOCH",
    "CONCURRENT_TRANSACTIONS",
  ]),
  ...statuses(413, ["MESSAGE_TOO_LARGE", "RECORD_LIST_TOO_LARGE", "OFFSET_METADATA_TOO_LARGE"]),
  ...statuses(422, [
    "OFFSET_OUT_OF_RANGE",
    "INVALID_TOPIC_EXCEPTION",
    "INVALID_GROUP_ID",
    "INVALID_SESSION_TIMEOUT",
    "INVALID_TIMESTAMP",
    "INVALID_RECORD",
    "INVALID_PARTITIONS",
    "INVALID_REPLICATION_FACTOR",
    "INVALID_REPLICA_ASSIGNMENT",
    "INVALID_CONFIG",
    "INVALID_COMMIT_OFFSET_SIZE",
    "UNSUPPORTED_COMPRESSION_TYPE",
    "UNSUPPORTED_VERSION",
  ]),
  ...statuses(429, ["THROTTLING_QUOTA_EXCEEDED", "GROUP_MAX_SIZE_REACHED"]),
  ...statuses(504, ["REQUEST_TIMED_OUT"]),
};

const byKind = { invalid: 422, forbidden: 403, missing: 404, conflict: 409, unmet: 409 } as const;

function statuses(
  status: ProblemStatus,
  names: readonly ErrorName[],
): Partial<Record<ErrorName, ProblemStatus>> {
  return Object.fromEntries(names.map((name) => [name, status]));
}

/** Returns the HTTP status for a Kafka error code. */
export function statusOfCode(code: number): ProblemStatus {
  const { name, retriable } = errorInfo(code);
  return byError[name as ErrorName] ?? (retriable ? 503 : 500);
}

/**
 * Converts any error to a problem. An unexpected error is a bug in Sluice: it gets status 500 and a generic message, so
 * the caller must log its details.
 */
export function problemOf(error: unknown): Problem {
  const problem = plainProblemOf(error);
  if (!(error instanceof Error && "changes" in error)) return problem;
  return new Problem(problem.status, problem.message, {
    ...problem.facts,
    changes: error.changes as ChangeResult[],
  });
}

function plainProblemOf(error: unknown): Problem {
  if (error instanceof Problem) return error;
  if (error instanceof StalePlan) return new Problem(409, error.message, { plan: error.plan });
  if (error instanceof OperationError) {
    return new Problem(byKind[error.kind], error.message + (error.advice ? `. ${error.advice}` : ""));
  }
  if (error instanceof UsageError) return new Problem(400, error.message);
  if (error instanceof BrokerError) {
    return new Problem(statusOfCode(error.code), error.message, { code: error.code });
  }
  if (error instanceof UnreachableError) return new Problem(503, error.message, { retryAfterS: 1 });
  if (error instanceof NetworkError) {
    return new Problem(error.code === "timeout" ? 504 : 503, error.message, { retryAfterS: 1 });
  }
  if (error instanceof DecodeError) {
    return new Problem(500, error.message, { code: ErrorCode.CORRUPT_MESSAGE });
  }
  return new Problem(500, "internal error in Sluice; see the server's log");
}

/** Builds the JSON body of an error response. */
export function problemBody(
  { status, message, facts }: Problem,
  instance?: string,
): Infer<typeof problemSchema> {
  const info = facts.code === undefined ? undefined : errorInfo(facts.code);
  return {
    type: info === undefined ? "about:blank" : `urn:kafka:error:${info.name}`,
    title: statusTitles[status],
    status,
    detail: message,
    ...(instance === undefined ? {} : { instance }),
    ...(info === undefined ? {} : {
      error: info.name,
      errorCode: info.code,
      retriable: info.retriable || facts.retryAfterS !== undefined,
    }),
    ...(facts.faults === undefined ? {} : { faults: [...facts.faults] }),
    ...facts.changes && { changes: facts.changes },
    ...facts.plan && { plan: facts.plan },
  };
}

/** The error of a request that is refused or interrupted because the node stops. */
export function serverStopping(): Problem {
  return new Problem(503, "the server is stopping; try another node", {
    code: ErrorCode.BROKER_NOT_AVAILABLE,
    retryAfterS: 1,
  });
}
