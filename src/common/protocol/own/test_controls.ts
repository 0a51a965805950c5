/** The Sluice APIs with which tests control a broker. Kafka has none of them. */

import {
  api,
  array,
  arrayOf,
  bool,
  type Decoded,
  int16,
  int32,
  int64,
  message,
  string,
  struct,
} from "../schema.ts";

const versions = { versions: "0", flexible: "0+" } as const;
const nullableString = string("0+", { nullable: "0+", default: null });
const errorFields = { errorCode: int16("0+"), errorMessage: nullableString };

const ruleFields = {
  id: string("0+"),
  /** A name from `FAULT_APIS`, such as "offset-commit". */
  api: string("0+"),
  // The selectors. Null and -1 match every request.
  topic: nullableString,
  partition: int32("0+", { default: -1 }),
  group: nullableString,
  transactionalId: nullableString,
  clientId: nullableString,
  broker: int32("0+", { default: -1 }),
  /** The name of the error code to return. */
  error: nullableString,
  afterAppend: bool("0+", { default: false }),
  loseResponse: bool("0+", { default: false }),
  delayMs: int32("0+", { default: 0 }),
  /** The number of requests that the rule applies to in the whole cluster; -1 for no limit. */
  count: int32("0+", { default: -1 }),
  hits: int64("0+", { default: 0 }),
} as const;

const alterFaultsRequest = message("AlterFaultsRequest", {
  ...versions,
  fields: {
    /** "list", "add", "remove" or "clear". */
    action: string("0+"),
    /** The rule to add. */
    rule: struct("0+", ruleFields, { nullable: "0+", default: null }),
    /** The rule to remove. */
    id: string("0+", { default: "" }),
  },
});

const alterFaultsResponse = message("AlterFaultsResponse", {
  ...versions,
  fields: {
    ...errorFields,
    /** The rules that were listed, added or removed, oldest first. */
    rules: array("0+", ruleFields, { optional: true }),
  },
});

/** AlterFaults (1030) lists or changes the fault rules of one broker. */
export const alterFaults = api(1030, "AlterFaults", alterFaultsRequest, alterFaultsResponse);

export type AlterFaultsRequest = Decoded<typeof alterFaultsRequest>;
export type FaultRule = NonNullable<AlterFaultsRequest["rule"]>;

const countFaultHitRequest = message("CountFaultHitRequest", {
  ...versions,
  fields: {
    id: string("0+"),
    /** The hits after another broker has counted this one; -1 asks the receiver to count it. */
    hits: int64("0+"),
  },
});

const countFaultHitResponse = message("CountFaultHitResponse", {
  ...versions,
  fields: {
    errorCode: int16("0+"),
    /** False if the rule was already used up. */
    isCounted: bool("0+", { default: false }),
    /** -1 if the receiver does not have the rule. */
    hits: int64("0+", { default: -1 }),
  },
});

/** CountFaultHit (1031) lets the brokers of a cluster share the count of a fault rule. */
export const countFaultHit = api(1031, "CountFaultHit", countFaultHitRequest, countFaultHitResponse);

const names = arrayOf(string, "0+", { optional: true });

const resetBrokerRequest = message("ResetBrokerRequest", {
  ...versions,
  fields: {
    validateOnly: bool("0+"),
    /** A {@link ResetScope}. Earlier releases ignore it, and always reset everything. */
    scope: string("0+", { default: "all", tag: 0 }),
  },
});

const resetBrokerResponse = message("ResetBrokerResponse", {
  ...versions,
  // The lists name what was removed, or what would be.
  fields: {
    ...errorFields,
    faults: names,
    topics: names,
    groups: names,
    subjects: names,
    transactions: names,
    /** The scope that the broker has applied. */
    scope: string("0+", { default: "all", tag: 0 }),
    /** For the scope "records": all partitions if the request only validates, and otherwise those that were emptied. */
    partitions: arrayOf(string, "0+", { optional: true, tag: 1 }),
  },
});

/**
 * ResetBroker (1032) removes all topics and schemas, and the fault rules, groups and transactions of one broker. A
 * cluster is reset by sending it to each broker in turn.
 */
export const resetBroker = api(1032, "ResetBroker", resetBrokerRequest, resetBrokerResponse);

/**
 * A reset that keeps the topics has three rounds, and each reaches all brokers before the next:
 * - "transactions" aborts the transactions, which writes markers on other brokers.
 * - "records" empties the partitions that the broker leads.
 * - "faults" removes the fault rules. A consumer that a rule has blocked then finds no old records.
 */
export const RESET_SCOPES = ["all", "transactions", "records", "faults"] as const;

export type ResetScope = (typeof RESET_SCOPES)[number];

export type ResetContents = Omit<Decoded<typeof resetBrokerResponse>, keyof typeof errorFields | "scope">;
