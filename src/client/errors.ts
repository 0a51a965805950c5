/** The errors that a client throws. */

import { DecodeError } from "../common/core/errors.ts";
import { type Address, isTimeout, NetworkError } from "../common/platform/network/network.ts";
import { ErrorCode, errorInfo } from "../common/protocol/error_codes.ts";

const FIRST_OWN_KEY = 1_000;

/** By the first release in which the APIs work without early access. */
const APIS: Readonly<Record<string, readonly string[]>> = {
  "Kafka 3.0 or later": ["DescribeTransactions", "ListTransactions"],
  "Kafka 3.3 or later in KRaft mode": ["DescribeQuorum", "UnregisterBroker"],
  "Kafka 3.7 or later in KRaft mode": ["ListConfigResources"],
  "Kafka 3.9 or later in KRaft mode": ["AddRaftVoter", "RemoveRaftVoter"],
  "Kafka 4.0 or later": ["ConsumerGroupHeartbeat", "ConsumerGroupDescribe"],
  "Kafka 4.2 or later": [
    "ShareGroupHeartbeat",
    "ShareGroupDescribe",
    "ShareFetch",
    "ShareAcknowledge",
    "DescribeShareGroupOffsets",
    "AlterShareGroupOffsets",
    "DeleteShareGroupOffsets",
    "StreamsGroupDescribe",
  ],
};

/** Thrown when a required broker, or every broker, is unreachable. The command line exits with code 3 for it. */
export class UnreachableError extends Error {
  override readonly name = "UnreachableError";
  /** The unreachable broker; null when no broker responded at all. */
  readonly brokerId: number | null;

  constructor(message: string, brokerId: number | null = null) {
    super(message);
    this.brokerId = brokerId;
  }
}

/** A broker rejected a request. `code` is the Kafka error code. */
export class BrokerError extends Error {
  override readonly name = "BrokerError";
  readonly code: number;
  readonly retriable: boolean;

  /**
   * `action` begins the message, and says what failed: `cannot delete topic "a"`. `detail` is an optional reason that is
   * more specific than the error code.
   */
  constructor(action: string, code: number, detail?: string | null) {
    const info = errorInfo(code);
    // Removes the dump of Java objects with which Kafka begins some error messages.
    const reason = detail?.replace(/^Request Request\(.*\) needs /s, "the user needs ") || meaningOf(code);
    super(`${action}: ${reason === undefined ? info.name : `${reason} (${info.name})`}`);
    this.code = code;
    this.retriable = info.retriable;
  }
}

/** The error fields of one partition in a leader's response. */
export interface PartitionError {
  readonly errorCode: number;
  readonly isRemoteFailure?: boolean;
}

/** The error for a partition that its leader has refused, or has left out of its response. */
export function partitionRefusal(action: string, response: PartitionError | undefined): BrokerError {
  const detail = response?.isRemoteFailure
    ? 'the broker cannot read from its bucket or other remote storage; "sluice doctor" shows why'
    : null;
  return new BrokerError(action, response?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR, detail);
}

/** The error for a topic that was deleted while records were read or written. */
export function topicDeleted(topic: string): BrokerError {
  const code = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  return new BrokerError(`topic "${topic}"`, code, "the topic no longer exists");
}

/** Throws {@link BrokerError} when a broker rejected the request. `action` names the requested action. */
export function mustSucceed(
  action: string,
  response: { readonly errorCode: number; readonly errorMessage?: string | null },
): void {
  const { errorCode, errorMessage } = response;
  if (errorCode !== ErrorCode.NONE) throw new BrokerError(action, errorCode, errorMessage);
}

/** Thrown when the two sides have no version of an API in common. A retry does not help. */
export class NotServedError extends NetworkError {
  constructor(api: { readonly key: number; readonly name: string }, { host, port }: Address) {
    const server = serverWith(api);
    const need = server === undefined ? "" : `, which needs ${server}`;
    super("io", `${api.name} at ${host}:${port}: the server does not support this API${need}`);
  }
}

/** Ends the wait for a broker that the cluster has fenced, before the timeout. */
export class FencedBrokerError extends NetworkError {
  constructor(brokerId: number) {
    super("timeout", `broker ${brokerId} does not respond, and the cluster has fenced it`);
  }
}

/** Whether a connection has timed out although its broker may be running, so that a new connection may work. */
export function isSilence(error: unknown): boolean {
  return isTimeout(error) && !(error instanceof FencedBrokerError);
}

/** Whether a retry may succeed: no broker responded, or a broker returned a retriable error. */
export function isRetriable(error: unknown): boolean {
  return error instanceof UnreachableError || (error instanceof BrokerError && error.retriable);
}

/**
 * Whether a client that runs for long should retry. A broker's unknown error is often temporary too, for example a full
 * disk.
 */
export function isTransient(error: unknown): boolean {
  return isRetriable(error) ||
    (error instanceof BrokerError && error.code === ErrorCode.UNKNOWN_SERVER_ERROR);
}

/** Whether `error` is a connection error, so that a retry or another connection may help. */
export function isConnectionError(error: unknown): boolean {
  if (error instanceof NotServedError) return false;
  return error instanceof NetworkError || error instanceof DecodeError;
}

/** Says that the failed address came from the cluster's metadata, because users expect their bootstrap address. */
export function unreachableBrokerText(brokerId: number | null, reason: string): string {
  return `broker ${brokerId} cannot be reached at its advertised address (${reason})`;
}

/** Says which server has an API that a Kafka 2.8 with ZooKeeper lacks. */
function serverWith(
  { key, name }: { readonly key: number; readonly name: string },
): string | undefined {
  if (key >= FIRST_OWN_KEY) return "a current Sluice broker";
  return Object.keys(APIS).find((server) => APIS[server]!.includes(name));
}

// Readable explanations of the most common Kafka error codes, because brokers often send a code without a message.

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
function meaningOf(code: number): string | undefined {
  return meanings[code];
}
