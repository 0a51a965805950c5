/** Validates and describes the fault rules of a test broker, for both the tools and the broker. */

import { isInternalTopic, isValidTopicName } from "../core/topic_names.ts";
import type { ErrorName } from "./error_codes.ts";
import { FAULT_TABLE } from "./fault_table.ts";
import type { FaultRule } from "./own/test_controls.ts";

type Selector = "topic" | "partition" | "group" | "transactionalId";

export interface FaultApi {
  readonly key: number;
  readonly selectors: readonly Selector[];
  /** The errors that refuse a whole request. Every API can also return UNKNOWN_SERVER_ERROR. */
  readonly requestErrors: readonly ErrorName[];
  /** The errors that affect only the matching topics or partitions of a request. */
  readonly partitionErrors?: readonly ErrorName[];
}

/** The errors that a broker can return for a batch that it has stored. */
const ERRORS_AFTER_APPEND: readonly ErrorName[] = [
  "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
  "NOT_LEADER_OR_FOLLOWER",
  "REQUEST_TIMED_OUT",
  "KAFKA_STORAGE_ERROR",
];

export type FaultApiName = keyof typeof FAULT_TABLE;

export const FAULT_API_NAMES = Object.keys(FAULT_TABLE) as FaultApiName[];
export const FAULT_APIS: ReadonlyMap<string, FaultApi> = new Map(Object.entries(FAULT_TABLE));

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
