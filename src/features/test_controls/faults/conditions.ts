/**
 * Decides whether a broker could produce a rule's fault for one particular request. Some errors depend on the request's
 * settings, and Kafka replaces others for clients that are too old to know them.
 */

import type { Group } from "../../../engine/coordinator/group/group.ts";
import { ErrorCode, type ErrorName } from "../../../common/protocol/error_codes.ts";
import type { FaultApiName } from "../../../common/protocol/fault_apis.ts";
import type { FaultRule } from "../../../common/protocol/own/test_controls.ts";
import { producerOf, type RequestFields } from "./request_fields.ts";

interface Circumstances {
  readonly apiVersion: number;
  /** The type of the request's group; undefined if there is no such group. */
  readonly groupType: Group["type"] | undefined;
}

interface Condition {
  readonly errors: readonly ErrorName[];
  /** Limits the condition to one API. */
  readonly api?: FaultApiName;
  /** Completes the sentence "the error needs ...". */
  readonly needs: string;
  holds(request: RequestFields, circumstances: Circumstances): boolean;
}

const GROUP_KEY = 0;

/** Each condition holds for the requests that lack its fields. */
const CONDITIONS: readonly Condition[] = [
  {
    errors: ["NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS_AFTER_APPEND"],
    needs: "acks=all",
    holds: ({ acks }) => acks === -1,
  },
  {
    errors: ["OUT_OF_ORDER_SEQUENCE_NUMBER", "UNKNOWN_PRODUCER_ID", "INVALID_PRODUCER_EPOCH"],
    needs: "an idempotent or transactional producer",
    holds: (request) => request.topicData === undefined || producerOf(request) !== null,
  },
  {
    errors: [
      "CONCURRENT_TRANSACTIONS",
      "INVALID_PRODUCER_ID_MAPPING",
      "INVALID_TRANSACTION_TIMEOUT",
      "INVALID_TXN_STATE",
      "NOT_COORDINATOR",
      "PRODUCER_FENCED",
      "TRANSACTION_ABORTABLE",
      "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
    ],
    needs: "a transactional id",
    holds: ({ transactionalId, keyType }) => transactionalId !== null && keyType !== GROUP_KEY,
  },
  {
    errors: ["GROUP_AUTHORIZATION_FAILED"],
    needs: "a group",
    holds: ({ keyType = GROUP_KEY }) => keyType === GROUP_KEY,
  },
  {
    errors: ["FENCED_INSTANCE_ID", "UNRELEASED_INSTANCE_ID"],
    needs: "a group.instance.id",
    holds: (request) =>
      (request.members ?? [request]).some((one) => one.groupInstanceId !== null && one.instanceId !== null),
  },
  {
    errors: ["INVALID_REGULAR_EXPRESSION"],
    needs: "a heartbeat that subscribes to a pattern",
    holds: ({ subscribedTopicRegex }) => Boolean(subscribedTopicRegex),
  },
  {
    errors: ["FETCH_SESSION_ID_NOT_FOUND", "INVALID_FETCH_SESSION_EPOCH"],
    needs: "an incremental fetch session",
    holds: ({ sessionEpoch = 1 }) => sessionEpoch > 0,
  },
  {
    errors: ["UNSTABLE_OFFSET_COMMIT"],
    needs: "a consumer that requires stable offsets",
    holds: ({ requireStable }) => requireStable !== false,
  },
  {
    errors: ["STALE_MEMBER_EPOCH"],
    needs: "a group with group.protocol=consumer or streams",
    holds: (_, { groupType }) => groupType !== "classic",
  },
  {
    errors: ["ILLEGAL_GENERATION", "REBALANCE_IN_PROGRESS"],
    api: "offset-commit",
    needs: "a group with group.protocol=classic",
    holds: (_, { groupType = "classic" }) => groupType === "classic",
  },
];

interface Introduction {
  /** The first version of each API that can return the error. */
  readonly since: Partial<Record<FaultApiName, number>>;
  /** The error that older versions get for the same cause. */
  readonly before?: ErrorName;
}

const INTRODUCED: Partial<Record<ErrorName, Introduction>> = {
  CONCURRENT_TRANSACTIONS: { since: { produce: 12 }, before: "NOT_ENOUGH_REPLICAS" },
  FENCED_LEADER_EPOCH: { since: { "fetch": 9, "list-offsets": 4 }, before: "NOT_LEADER_OR_FOLLOWER" },
  GROUP_ID_NOT_FOUND: { since: { "offset-commit": 9, "txn-offset-commit": 6 }, before: "ILLEGAL_GENERATION" },
  KAFKA_STORAGE_ERROR: { since: { produce: 4, fetch: 6 }, before: "NOT_LEADER_OR_FOLLOWER" },
  OFFSET_NOT_AVAILABLE: { since: { "list-offsets": 5 }, before: "LEADER_NOT_AVAILABLE" },
  PRODUCER_FENCED: {
    since: { "init-producer-id": 4, "add-partitions-to-txn": 2, "add-offsets-to-txn": 2, "end-txn": 2 },
    before: "INVALID_PRODUCER_EPOCH",
  },
  STALE_MEMBER_EPOCH: { since: { "offset-commit": 9, "offset-fetch": 9, "txn-offset-commit": 6 } },
  TRANSACTION_ABORTABLE: {
    since: { "produce": 11, "add-offsets-to-txn": 4, "end-txn": 4, "txn-offset-commit": 4 },
    before: "INVALID_TXN_STATE",
  },
  UNKNOWN_LEADER_EPOCH: { since: { "fetch": 9, "list-offsets": 4 }, before: "NOT_LEADER_OR_FOLLOWER" },
  UNKNOWN_MEMBER_ID: { since: { "offset-fetch": 9 } },
  UNKNOWN_TOPIC_ID: {
    since: { "produce": 13, "fetch": 13, "offset-commit": 10, "txn-offset-commit": 6 },
    before: "UNKNOWN_TOPIC_OR_PARTITION",
  },
};

/**
 * Returns the error code that a rule gives a request, which is NONE for a rule without an error. Returns the reason
 * instead if no broker could produce the rule's fault for this request.
 */
export function errorCodeFor(
  rule: FaultRule,
  request: unknown,
  circumstances: Circumstances,
): number | string {
  const { apiVersion } = circumstances;
  const fields = request as RequestFields;
  const error = rule.error as ErrorName | null;
  if (fields.acks === 0 && (error === null || rule.afterAppend)) {
    return "a request with acks=0 has no response";
  }
  if (error === null) return ErrorCode.NONE;
  const unmet = CONDITIONS.find(({ errors, api = rule.api, holds }) =>
    errors.includes(error) && api === rule.api && !holds(fields, circumstances)
  );
  if (unmet !== undefined) return `${error} needs ${unmet.needs}`;
  const { since = {}, before } = INTRODUCED[error] ?? {};
  const firstVersion = since[rule.api as FaultApiName] ?? 0;
  if (apiVersion >= firstVersion) return ErrorCode[error];
  return before === undefined
    ? `${error} needs version ${firstVersion} of the request, but the client sent version ${apiVersion}`
    : ErrorCode[before];
}
