/** Readable explanations of the most common Kafka error codes, because brokers often send a code without a message. */

import { ErrorCode } from "../common/protocol/error_codes.ts";

const NOT_ALLOWED = "this user is not authorized";

const meanings: Readonly<Partial<Record<number, string>>> = {
  [ErrorCode.OFFSET_OUT_OF_RANGE]: "the offset is out of range",
  [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]: "there is no such topic or partition",
  [ErrorCode.LEADER_NOT_AVAILABLE]: "the partition has no leader now",
  [ErrorCode.NOT_LEADER_OR_FOLLOWER]: "the partition has a new leader",
  [ErrorCode.REQUEST_TIMED_OUT]: "the request timed out",
  [ErrorCode.MESSAGE_TOO_LARGE]: "the batch exceeds max.message.bytes of the topic",
  [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS]: "the coordinator is still loading",
  [ErrorCode.COORDINATOR_NOT_AVAILABLE]: "no coordinator is available",
  [ErrorCode.INVALID_TOPIC_EXCEPTION]:
    "the topic is not writable, or its name is invalid: expected up to 249 ASCII letters, digits, '.', " +
    "'_' and '-'",
  [ErrorCode.NOT_ENOUGH_REPLICAS]: "fewer replicas are in sync than min.insync.replicas requires",
  [ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND]:
    "the records were written, but to fewer replicas than min.insync.replicas requires",
  [ErrorCode.TOPIC_AUTHORIZATION_FAILED]: `${NOT_ALLOWED} for the topic`,
  [ErrorCode.GROUP_AUTHORIZATION_FAILED]: `${NOT_ALLOWED} for the group`,
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED]: `${NOT_ALLOWED} for the cluster`,
  [ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED]: `${NOT_ALLOWED} for the transactional id`,
  [ErrorCode.NOT_CONTROLLER]: "there is no active controller",
  [ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT]:
    "the topic's message.format.version is too old: timestamps need the format of Kafka 0.10, and idempotence and " +
    "transactions that of Kafka 0.11",
  [ErrorCode.POLICY_VIOLATION]: "the topic or cluster configs do not allow the request",
  [ErrorCode.INVALID_PRODUCER_EPOCH]:
    "the transaction has timed out or was aborted, or another producer has taken over the transactional id",
  [ErrorCode.PRODUCER_FENCED]: "another producer has taken over the transactional id",
  [ErrorCode.CONCURRENT_TRANSACTIONS]: "the previous transaction is still completing",
  [ErrorCode.TRANSACTIONAL_ID_NOT_FOUND]: "there is no such id",
  [ErrorCode.KAFKA_STORAGE_ERROR]: "the broker's disk is full or has failed",
  [ErrorCode.NON_EMPTY_GROUP]: "the group has members",
  [ErrorCode.GROUP_ID_NOT_FOUND]: "there is no such group",
  [ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC]: "the group is subscribed to the topic",
};

/** Explains the error `code`; undefined if there is no explanation beyond its name. */
export function meaningOf(code: number): string | undefined {
  return meanings[code];
}
