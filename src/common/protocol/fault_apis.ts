/**
 * The APIs that a fault rule can name, with the selectors that their requests have and the errors that a broker can
 * return for them. Both the tools and the broker validate a rule with this table.
 */

import { isInternalTopic, isValidTopicName } from "../core/topic_names.ts";
import type { ErrorName } from "./error_codes.ts";
import type { FaultRule } from "./own/test_controls.ts";

type Selector = "topic" | "partition" | "group" | "transactionalId";

export interface FaultApi {
  readonly key: number;
  readonly selectors: readonly Selector[];
  /** The errors that refuse a whole request. */
  readonly requestErrors: readonly ErrorName[];
  /** The errors that affect only the matching topics or partitions of a request. */
  readonly partitionErrors?: readonly ErrorName[];
}

const COORDINATOR = ["COORDINATOR_NOT_AVAILABLE", "NOT_COORDINATOR", "COORDINATOR_LOAD_IN_PROGRESS"] as const;
const GROUP = [...COORDINATOR, "GROUP_AUTHORIZATION_FAILED"] as const;
const CLASSIC_MEMBER = [
  ...GROUP,
  "REBALANCE_IN_PROGRESS",
  "ILLEGAL_GENERATION",
  "UNKNOWN_MEMBER_ID",
  "FENCED_INSTANCE_ID",
] as const;
const HEARTBEAT = [
  ...GROUP,
  "UNKNOWN_MEMBER_ID",
  "FENCED_MEMBER_EPOCH",
  "GROUP_ID_NOT_FOUND",
  "GROUP_MAX_SIZE_REACHED",
  "TOPIC_AUTHORIZATION_FAILED",
] as const;
const STATIC_MEMBER = ["FENCED_INSTANCE_ID", "UNRELEASED_INSTANCE_ID"] as const;
const TRANSACTION = [
  ...COORDINATOR,
  "CONCURRENT_TRANSACTIONS",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_PRODUCER_ID_MAPPING",
  "INVALID_TXN_STATE",
  "PRODUCER_FENCED",
  "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
] as const;
const TOPIC = ["UNKNOWN_TOPIC_OR_PARTITION", "TOPIC_AUTHORIZATION_FAILED"] as const;
const LEADER = [...TOPIC, "NOT_LEADER_OR_FOLLOWER", "KAFKA_STORAGE_ERROR"] as const;
const LEADER_EPOCH = ["FENCED_LEADER_EPOCH", "UNKNOWN_LEADER_EPOCH"] as const;
const COMMITTED_PARTITION = [...TOPIC, "UNKNOWN_TOPIC_ID", "OFFSET_METADATA_TOO_LARGE"] as const;
const SHARE_SESSION = [
  "GROUP_AUTHORIZATION_FAILED",
  "SHARE_SESSION_NOT_FOUND",
  "INVALID_SHARE_SESSION_EPOCH",
] as const;

/** The errors that a broker can return for a batch that it has stored. */
const ERRORS_AFTER_APPEND: readonly ErrorName[] = [
  "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
  "NOT_LEADER_OR_FOLLOWER",
  "REQUEST_TIMED_OUT",
  "KAFKA_STORAGE_ERROR",
];

/** Every API can also return UNKNOWN_SERVER_ERROR. */
const TABLE = {
  "produce": {
    key: 0,
    selectors: ["topic", "partition", "transactionalId"],
    requestErrors: ["TRANSACTIONAL_ID_AUTHORIZATION_FAILED"],
    partitionErrors: [
      ...LEADER,
      "UNKNOWN_TOPIC_ID",
      "LEADER_NOT_AVAILABLE",
      "REQUEST_TIMED_OUT",
      "NOT_ENOUGH_REPLICAS",
      "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
      "CORRUPT_MESSAGE",
      "INVALID_RECORD",
      "INVALID_TIMESTAMP",
      "INVALID_TOPIC_EXCEPTION",
      "MESSAGE_TOO_LARGE",
      "RECORD_LIST_TOO_LARGE",
      "UNSUPPORTED_COMPRESSION_TYPE",
      "OUT_OF_ORDER_SEQUENCE_NUMBER",
      "UNKNOWN_PRODUCER_ID",
      "INVALID_PRODUCER_EPOCH",
      "INVALID_PRODUCER_ID_MAPPING",
      "INVALID_TXN_STATE",
      "CONCURRENT_TRANSACTIONS",
      "TRANSACTION_ABORTABLE",
      "UNKNOWN_SERVER_ERROR",
    ],
  },
  "fetch": {
    key: 1,
    selectors: ["topic", "partition"],
    requestErrors: ["FETCH_SESSION_ID_NOT_FOUND", "INVALID_FETCH_SESSION_EPOCH"],
    partitionErrors: [
      ...LEADER,
      ...LEADER_EPOCH,
      "UNKNOWN_TOPIC_ID",
      "OFFSET_OUT_OF_RANGE",
      "OFFSET_NOT_AVAILABLE",
      "REPLICA_NOT_AVAILABLE",
      "CORRUPT_MESSAGE",
      "UNSUPPORTED_COMPRESSION_TYPE",
      "UNKNOWN_SERVER_ERROR",
    ],
  },
  "list-offsets": {
    key: 2,
    selectors: ["topic", "partition"],
    requestErrors: [],
    partitionErrors: [
      ...LEADER,
      ...LEADER_EPOCH,
      "LEADER_NOT_AVAILABLE",
      "OFFSET_NOT_AVAILABLE",
      "REPLICA_NOT_AVAILABLE",
      "REQUEST_TIMED_OUT",
      "UNKNOWN_SERVER_ERROR",
    ],
  },
  "metadata": {
    key: 3,
    selectors: ["topic"],
    requestErrors: [],
    partitionErrors: [
      ...TOPIC,
      "LEADER_NOT_AVAILABLE",
      "INVALID_TOPIC_EXCEPTION",
      "INVALID_REPLICATION_FACTOR",
      "UNKNOWN_SERVER_ERROR",
    ],
  },
  "offset-commit": {
    key: 8,
    selectors: ["group", "topic", "partition"],
    requestErrors: [
      ...CLASSIC_MEMBER,
      "STALE_MEMBER_EPOCH",
      "GROUP_ID_NOT_FOUND",
    ],
    partitionErrors: COMMITTED_PARTITION,
  },
  "offset-fetch": {
    key: 9,
    selectors: ["group"],
    requestErrors: [...GROUP, "UNKNOWN_MEMBER_ID", "STALE_MEMBER_EPOCH"],
    partitionErrors: ["UNSTABLE_OFFSET_COMMIT", "TOPIC_AUTHORIZATION_FAILED"],
  },
  "find-coordinator": {
    key: 10,
    selectors: ["group", "transactionalId"],
    requestErrors: [
      "COORDINATOR_NOT_AVAILABLE",
      "GROUP_AUTHORIZATION_FAILED",
      "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
    ],
  },
  "join-group": {
    key: 11,
    selectors: ["group"],
    requestErrors: [
      ...GROUP,
      "REBALANCE_IN_PROGRESS",
      "UNKNOWN_MEMBER_ID",
      "FENCED_INSTANCE_ID",
      "INCONSISTENT_GROUP_PROTOCOL",
      "INVALID_SESSION_TIMEOUT",
      "GROUP_MAX_SIZE_REACHED",
    ],
  },
  "heartbeat": {
    key: 12,
    selectors: ["group"],
    // A coordinator that is loading responds to a heartbeat without an error.
    requestErrors: CLASSIC_MEMBER.filter((error) => error !== "COORDINATOR_LOAD_IN_PROGRESS"),
  },
  "leave-group": {
    key: 13,
    selectors: ["group"],
    requestErrors: [...GROUP, "UNKNOWN_MEMBER_ID", "FENCED_INSTANCE_ID"],
  },
  "sync-group": {
    key: 14,
    selectors: ["group"],
    requestErrors: [...CLASSIC_MEMBER, "INCONSISTENT_GROUP_PROTOCOL"],
  },
  "consumer-group-heartbeat": {
    key: 68,
    selectors: ["group"],
    requestErrors: [...HEARTBEAT, ...STATIC_MEMBER, "UNSUPPORTED_ASSIGNOR", "INVALID_REGULAR_EXPRESSION"],
  },
  "streams-group-heartbeat": {
    key: 88,
    selectors: ["group"],
    requestErrors: [...HEARTBEAT, ...STATIC_MEMBER, "STREAMS_INVALID_TOPOLOGY"],
  },
  "init-producer-id": {
    key: 22,
    selectors: ["transactionalId"],
    requestErrors: [
      ...COORDINATOR,
      "CONCURRENT_TRANSACTIONS",
      "INVALID_PRODUCER_EPOCH",
      "INVALID_TRANSACTION_TIMEOUT",
      "PRODUCER_FENCED",
      "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
      "CLUSTER_AUTHORIZATION_FAILED",
    ],
  },
  "add-partitions-to-txn": {
    key: 24,
    selectors: ["transactionalId", "topic"],
    requestErrors: TRANSACTION,
    partitionErrors: TOPIC,
  },
  "add-offsets-to-txn": {
    key: 25,
    selectors: ["transactionalId", "group"],
    requestErrors: [...TRANSACTION, "GROUP_AUTHORIZATION_FAILED", "TRANSACTION_ABORTABLE"],
  },
  "txn-offset-commit": {
    key: 28,
    selectors: ["transactionalId", "group", "topic", "partition"],
    requestErrors: [
      ...GROUP,
      "ILLEGAL_GENERATION",
      "UNKNOWN_MEMBER_ID",
      "FENCED_INSTANCE_ID",
      "STALE_MEMBER_EPOCH",
      "GROUP_ID_NOT_FOUND",
      "INVALID_PRODUCER_EPOCH",
      "INVALID_PRODUCER_ID_MAPPING",
      "INVALID_TXN_STATE",
      "PRODUCER_FENCED",
      "TRANSACTION_ABORTABLE",
      "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
    ],
    partitionErrors: COMMITTED_PARTITION,
  },
  "end-txn": {
    key: 26,
    selectors: ["transactionalId"],
    requestErrors: [...TRANSACTION, "TRANSACTION_ABORTABLE"],
  },
  "share-group-heartbeat": { key: 76, selectors: ["group"], requestErrors: HEARTBEAT },
  "share-fetch": {
    key: 78,
    selectors: ["group", "topic", "partition"],
    requestErrors: [...SHARE_SESSION, "SHARE_SESSION_LIMIT_REACHED"],
    partitionErrors: [...LEADER, "UNKNOWN_TOPIC_ID", "CORRUPT_MESSAGE", "UNKNOWN_SERVER_ERROR"],
  },
  "share-acknowledge": {
    key: 79,
    selectors: ["group", "topic", "partition"],
    requestErrors: SHARE_SESSION,
    partitionErrors: [...LEADER, "UNKNOWN_TOPIC_ID", "INVALID_RECORD_STATE", "UNKNOWN_SERVER_ERROR"],
  },
} as const satisfies Record<string, FaultApi>;

export type FaultApiName = keyof typeof TABLE;

export const FAULT_API_NAMES = Object.keys(TABLE) as FaultApiName[];
export const FAULT_APIS: ReadonlyMap<string, FaultApi> = new Map(Object.entries(TABLE));

/** A client that waits longer than this has no timeout at all. */
export const MAX_FAULT_DELAY_MS = 3_600_000;
/** The maximum length of a rule's id and of the names in its selectors. */
export const MAX_FAULT_NAME_LENGTH = 1_000;

const SELECTOR_NAMES: Readonly<Record<Selector, string>> = {
  topic: "topic",
  partition: "partition",
  group: "group",
  transactionalId: "transactional id",
};

/** The names of the errors that an API can return, in alphabetical order. */
export function errorsOf({ requestErrors, partitionErrors = [] }: FaultApi): string[] {
  return [...new Set([...requestErrors, ...partitionErrors, "UNKNOWN_SERVER_ERROR"])].sort();
}

/** Whether the batches that a rule matches are stored although the producer gets the rule's error. */
export function isAfterAppend({ error, afterAppend }: Pick<FaultRule, "error" | "afterAppend">): boolean {
  return afterAppend || error === "NOT_ENOUGH_REPLICAS_AFTER_APPEND";
}

/** Lists the selectors of a rule, such as "topic orders". */
export function selectorTexts(
  rule: Readonly<Record<Selector | "clientId" | "broker", string | number | null>>,
): string[] {
  const selectors = { ...SELECTOR_NAMES, clientId: "client id", broker: "broker" };
  return Object.entries(selectors).flatMap(([field, name]) => {
    const value = rule[field as keyof typeof selectors];
    return value === null || value === -1 ? [] : `${name} ${value}`;
  });
}

/** Lists the effects of a rule, such as "delay 2000 ms". */
export function effectTexts(
  rule: Pick<FaultRule, "error" | "afterAppend" | "loseResponse" | "delayMs">,
): string[] {
  const { error, afterAppend, loseResponse, delayMs } = rule;
  return [
    ...delayMs > 0 ? [`delay ${delayMs} ms`] : [],
    ...error === null ? [] : [afterAppend ? `${error} after the append` : error],
    ...loseResponse ? ["lose the response"] : [],
  ];
}

/** Describes a rule on one line. */
export function ruleText(rule: FaultRule): string {
  const count = rule.count === -1 ? [] : [`count ${rule.count}`];
  return [rule.api, ...selectorTexts(rule), ...effectTexts(rule), ...count].join(", ");
}

/** Returns why a rule is invalid, or null if it is valid. */
export function problemOfRule(rule: FaultRule): string | null {
  const api = FAULT_APIS.get(rule.api);
  if (api === undefined) return `unknown API "${rule.api}"; expected one of ${FAULT_API_NAMES.join(", ")}`;
  return problemOfSelectors(rule, api) ?? problemOfEffect(rule, api) ?? whyNeverMatched(rule);
}

function whyNeverMatched({ api, topic, group, transactionalId, error }: FaultRule): string | null {
  const never = (reason: string) => `the rule can never match: ${reason}`;
  if (topic !== null && !isValidTopicName(topic)) {
    return never(`"${topic}" is not a valid topic name, and patterns are not supported`);
  }
  if (api === "produce" && isInternalTopic(topic ?? "")) return never(`only brokers write to "${topic}"`);
  if (transactionalId === "") return never("a transactional id cannot be empty");
  const isForGroup = group !== null || error === "GROUP_AUTHORIZATION_FAILED";
  const isForTransaction = transactionalId !== null || error === "TRANSACTIONAL_ID_AUTHORIZATION_FAILED";
  return api === "find-coordinator" && isForGroup && isForTransaction
    ? never("a find-coordinator request is either for groups or for transactional ids")
    : null;
}

function problemOfSelectors(rule: FaultRule, { selectors }: FaultApi): string | null {
  for (const [selector, name] of Object.entries(SELECTOR_NAMES) as [Selector, string][]) {
    const isGiven = rule[selector] !== null && rule[selector] !== -1;
    if (!isGiven || selectors.includes(selector)) continue;
    const valid = selectors.map((one) => SELECTOR_NAMES[one]).join(", ");
    return `a rule for ${rule.api} cannot select by ${name}; it can select by ${valid}, client id or broker`;
  }
  const names = [rule.id, rule.topic, rule.group, rule.transactionalId, rule.clientId];
  return names.some((name) => name !== null && name.length > MAX_FAULT_NAME_LENGTH)
    ? `a name in the rule is longer than ${MAX_FAULT_NAME_LENGTH} characters`
    : null;
}

function problemOfEffect(rule: FaultRule, api: FaultApi): string | null {
  const { error, afterAppend, loseResponse, delayMs, count } = rule;
  if (delayMs < 0 || delayMs > MAX_FAULT_DELAY_MS) {
    return `invalid delay of ${delayMs} ms; expected at most ${MAX_FAULT_DELAY_MS} ms`;
  }
  if (count < 1 && count !== -1) return `invalid count ${count}; expected at least 1`;
  if (error === null && !loseResponse && delayMs === 0) {
    return "the rule has no effect; expected an error, a lost response or a delay";
  }
  if (error !== null && loseResponse) return "a rule cannot both return an error and lose the response";
  if (error !== null && !errorsOf(api).includes(error)) {
    return `${rule.api} cannot return ${error}; it can return ${errorsOf(api).join(", ")}`;
  }
  if (afterAppend && (rule.api !== "produce" || !ERRORS_AFTER_APPEND.includes(error as ErrorName))) {
    return `only produce can fail after the append, with ${ERRORS_AFTER_APPEND.join(", ")}`;
  }
  return null;
}
