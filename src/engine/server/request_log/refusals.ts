/**
 * Decides which error codes in a response are logged as a refusal, and with which cause. Every code that is not
 * retriable is logged unless this file makes an exception, so a new error needs no change here.
 */

import { errorInfo, type ErrorName } from "../../../common/protocol/error_codes.ts";
import type { MessageEntry } from "../../../common/protocol/message_subjects.ts";
import type { Api } from "../../../common/protocol/schema.ts";

/** Error codes, each with a pattern for the names of the APIs to which the entry applies. */
type ApisByError = Partial<Record<ErrorName, RegExp>>;

const ALL = /./;
const LOOKUPS = /Describe|^List|^OffsetFetch$|^ShareJobs$/;

/** Normal steps of the protocol, and negative results of lookups. */
const ROUTINE: ApisByError = {
  DELEGATION_TOKEN_AUTH_DISABLED: LOOKUPS,
  DUPLICATE_SEQUENCE_NUMBER: ALL,
  GROUP_ID_NOT_FOUND: LOOKUPS,
  MEMBER_ID_REQUIRED: ALL,
  OPERATION_NOT_ATTEMPTED: ALL,
  REBALANCE_IN_PROGRESS: ALL,
  RESOURCE_NOT_FOUND: LOOKUPS,
  SECURITY_DISABLED: LOOKUPS,
  STALE_MEMBER_EPOCH: ALL,
  TRANSACTIONAL_ID_NOT_FOUND: LOOKUPS,
  UNKNOWN_SUBSCRIPTION_ID: ALL,
  UNSUPPORTED_VERSION: LOOKUPS,
};

/** Authentication, the authorizer and the group coordinator log these with details that the response lacks. */
const LOGGED_ELSEWHERE: ApisByError = {
  CLUSTER_AUTHORIZATION_FAILED: /^(?!InitProducerId$)/,
  FENCED_INSTANCE_ID: /OffsetCommit$/,
  GROUP_AUTHORIZATION_FAILED: ALL,
  GROUP_ID_NOT_FOUND: /OffsetCommit$/,
  ILLEGAL_GENERATION: /OffsetCommit$/,
  INCONSISTENT_GROUP_PROTOCOL: /^JoinGroup$/,
  INVALID_SESSION_TIMEOUT: /^JoinGroup$/,
  SASL_AUTHENTICATION_FAILED: ALL,
  TOPIC_AUTHORIZATION_FAILED: ALL,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: ALL,
  UNKNOWN_MEMBER_ID: /OffsetCommit$/,
  UNSUPPORTED_SASL_MECHANISM: ALL,
};

/** Retriable errors that usually last until someone corrects a mistake, while the client retries in silence. */
const PERSISTENT: ApisByError = {
  CORRUPT_MESSAGE: /^Produce$/,
  NOT_ENOUGH_REPLICAS: /^Produce$/,
  UNKNOWN_TOPIC_ID: /^(Produce|Fetch|ShareFetch)$|OffsetCommit$/,
  UNKNOWN_TOPIC_OR_PARTITION: /^(Metadata|Produce|Fetch|ListOffsets|AddPartitionsToTxn)$|OffsetCommit$/,
};

const FENCED =
  "another producer has started with the same transactional.id, or the transaction exceeded transaction.timeout.ms";

/** The usual causes of errors whose responses have no message. */
const CAUSES: Partial<Record<ErrorName, string>> = {
  FENCED_INSTANCE_ID: "another consumer has joined with the same group.instance.id",
  GROUP_MAX_SIZE_REACHED: "the group has reached the broker's limit, such as group.max.size",
  ILLEGAL_GENERATION: "the group has rebalanced without this member",
  ILLEGAL_SASL_STATE:
    "the listener does not use SASL, or the client has already authenticated; check security.protocol",
  INVALID_GROUP_ID: "group.id is empty",
  INVALID_PRODUCER_EPOCH: FENCED,
  INVALID_PRODUCER_ID_MAPPING: "the transactional id has expired, or belongs to another producer id",
  INVALID_RECORD_STATE:
    "the member does not hold the record; its lock may have exceeded share.record.lock.duration.ms",
  INVALID_REQUIRED_ACKS: "acks must be 0, 1 or all",
  INVALID_TOPIC_EXCEPTION:
    "the topic is internal, or its name is not 1 to 249 letters, digits, dots, dashes or underscores",
  INVALID_TRANSACTION_TIMEOUT:
    "transaction.timeout.ms must be between 1 and the broker's transaction.max.timeout.ms",
  INVALID_TXN_STATE: "the transaction has not begun, or has already ended",
  NON_EMPTY_GROUP: "the group has members",
  NOT_ENOUGH_REPLICAS: "the partition has fewer in-sync replicas than min.insync.replicas",
  OFFSET_METADATA_TOO_LARGE: "the metadata of the commit exceeds offset.metadata.max.bytes",
  OFFSET_OUT_OF_RANGE:
    "the offset was deleted, or is beyond the end; auto.offset.reset decides where the consumer continues",
  PRODUCER_FENCED: FENCED,
  UNKNOWN_MEMBER_ID: "the member has left the group or was removed from it",
  UNKNOWN_TOPIC_ID: "no topic has this id; the topic may have been deleted",
  UNKNOWN_TOPIC_OR_PARTITION: "the topic or partition does not exist",
};

/** Whether an error code in a response of this API deserves a line at the default log level. */
export function isLoggedRefusal(api: Api, errorCode: number): boolean {
  const { name, retriable } = errorInfo(errorCode);
  const isIn = (table: ApisByError) => table[name as ErrorName]?.test(api.name) === true;
  return retriable ? isIn(PERSISTENT) : !isIn(ROUTINE) && !isIn(LOGGED_ELSEWHERE);
}

/**
 * Returns the cause of a refusal. The response's own message is used only if it is about a topic, a group or a
 * transaction, because a message about anything else, such as a broker config or a user, may quote a secret.
 */
export function causeOf(
  errorCode: number,
  { topic, group, transactionalId, values }: MessageEntry,
): string | undefined {
  const message = values["errorMessage"] ?? values["acknowledgeErrorMessage"];
  if (typeof message !== "string" || message === "" || (topic ?? group ?? transactionalId) === undefined) {
    return CAUSES[errorInfo(errorCode).name as ErrorName];
  }
  // These messages quote the values of configs, which may come from a secret.
  if (errorInfo(errorCode).name === "INVALID_CONFIG") {
    const [, name] =
      /^(?:Unknown \w+ config name:|Invalid value .* for configuration) ([\w.-]+)/s.exec(message) ?? [];
    return `${name ?? "a config"} is unknown or has an invalid value`;
  }
  // After the name of the schema, a validation error may quote the record. A topic policy quotes a config.
  return message.replace(/((?:match|checked with) schema [^:]*):.*|, and the topic would have .*/s, "$1");
}
