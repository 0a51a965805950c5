/**
 * Parses topic policies. A policy is the cluster-wide config `topic.policy.PREFIX`, whose value lists its rules, as in
 * `max.topics=20,retention.ms=1h..7d,cleanup.policy=delete|compact`. The controller enforces them.
 */

import { UsageError } from "../../core/errors.ts";
import { nearest } from "../../core/input/suggest.ts";
import { isValidTopicName } from "../../core/topic_names.ts";
import { type ConfigValue, type Definition, int } from "../definition.ts";
import { POLICY_CONFIG_START, policyPrefixOf } from "../listeners/listener_prefix.ts";
import { parseHumanValue } from "../sources/human_values.ts";
import { definitionIn, type TopicConfig, type TopicConfigName, topicTable } from "../table.ts";
import { parseList } from "../values.ts";

const LIMITS = {
  "max.topics": int("The most topics with the prefix.", null, { min: 0 }),
  "max.partitions": int("The most partitions of all topics with the prefix together.", null, { min: 0 }),
  "min.replication.factor": int("The fewest replicas of a partition.", null, { min: 1 }),
} as const;

export type LimitName = keyof typeof LIMITS;

/** The values that a policy allows for one topic config. */
export interface ConfigRule {
  readonly name: TopicConfigName;
  /** The rule as its author wrote it. */
  readonly text: string;
  allows(topic: TopicConfig): boolean;
}

export interface TopicPolicy {
  readonly limits: Readonly<Partial<Record<LimitName, number>>>;
  readonly configs: readonly ConfigRule[];
}

const NUMERIC_TYPES: readonly string[] = ["short", "int", "long", "double"];
const RETENTION = /^(local\.)?retention\.(ms|bytes)$/;
/** The value of `local.retention.*` that stands for the topic's total retention. */
const AS_TOTAL_RETENTION = -2;

/** Parses the value of a policy config. Returns the policy, or the error message. */
export function parsePolicy(text: string): TopicPolicy | string {
  const limits: Partial<Record<LimitName, number>> = {};
  const configs: ConfigRule[] = [];
  const seen = new Set<string>();
  try {
    for (const rule of parseList(text)) {
      const [, name, value] = /^([^=]*?)\s*=\s*(.*)$/s.exec(rule) ?? [];
      if (name === undefined || value === undefined) {
        return `"${rule}" is not a rule; expected NAME=VALUE, with | between allowed values`;
      }
      if (seen.has(name)) return `the rule ${name} is given twice`;
      seen.add(name);
      const limit = definitionIn(LIMITS, name);
      if (limit !== undefined) limits[name as LimitName] = Number(valueOf(name, limit, value));
      else if (definitionIn(topicTable, name)) configs.push(configRule(name as TopicConfigName, value));
      else return unknownRule(name);
    }
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return error.message;
  }
  return { limits, configs };
}

/**
 * Validates the policies that a change of broker configs sets. Returns the error message, or null. Brokers store configs
 * of any name, so a name that is nearly that of a policy is refused too.
 */
export function policiesProblem(
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string | null>,
  scope: "broker" | "cluster",
): string | null {
  for (const [name, text] of after) {
    if (text === null || text === before.get(name)) continue;
    const prefix = policyPrefixOf(name);
    if (prefix === null) {
      const isTypo = nearest(`${name.split(".", 2).join(".")}.`, [POLICY_CONFIG_START], 3) !== null;
      if (isTypo) return `${name}: unknown config; did you mean ${POLICY_CONFIG_START}PREFIX?`;
      continue;
    }
    if (scope === "broker") return `${name}: a topic policy applies to the cluster; set it for all brokers`;
    if (!isValidTopicName(prefix || "any")) return `${name}: no topic name can begin with "${prefix}"`;
    const policy = parsePolicy(text);
    if (typeof policy === "string") return `${name}: ${policy}`;
  }
  return null;
}

function unknownRule(name: string): string {
  const limits = Object.keys(LIMITS);
  const near = nearest(name, [...limits, ...Object.keys(topicTable)]);
  const hint = near === null ? `expected ${limits.join(", ")} or a topic config` : `did you mean ${near}?`;
  return `unknown rule ${name}; ${hint}`;
}

function valueOf(name: string, definition: Definition, text: string): ConfigValue {
  const parsed = parseHumanValue(name, definition, text);
  if (!parsed.ok) throw new UsageError(parsed.problem);
  return parsed.value;
}

function configRule(name: TopicConfigName, allowed: string): ConfigRule {
  const definition: Definition = topicTable[name];
  const alternatives = allowed.split("|");
  const text = `${name}=${allowed}`;
  if (NUMERIC_TYPES.includes(definition.type)) {
    const ranges = alternatives.map((one) => rangeOf(name, one));
    const allows = (topic: TopicConfig) => {
      const amount = amountOf(name, effectiveValue(topic, name));
      return ranges.some(([min, max]) => min <= amount && amount <= max);
    };
    return { name, text, allows };
  }
  // An empty list must be allowed explicitly: an empty cleanup.policy keeps all records.
  const elementsOf = (value: ConfigValue) =>
    String(value ?? "").split(",").map((one) => definition.anyCase ? one.toLowerCase() : one);
  const values = alternatives.flatMap((one) => elementsOf(valueOf(name, definition, one)));
  return { name, text, allows: (topic) => elementsOf(topic[name]).every((one) => values.includes(one)) };
}

/** Parses `MIN..MAX`, in which either end may be missing, or a single number. */
function rangeOf(name: TopicConfigName, text: string): readonly [min: number, max: number] {
  const ends = text.split("..").map((one) => one.trim());
  const [min = -Infinity, max = ends.length === 1 ? min : Infinity] = ends.map((one) =>
    one === "" ? undefined : amountOf(name, valueOf(name, topicTable[name], one))
  );
  if (ends.length > 2 || ends.join("") === "" || min > max) {
    throw new UsageError(`${name}: "${text}" is not a range; expected MIN..MAX, MIN.. or ..MAX`);
  }
  return [min, max];
}

/** A retention of -1 is unlimited, so it is above every upper bound. */
function amountOf(name: string, value: ConfigValue): number {
  return RETENTION.test(name) && Number(value) < 0 ? Infinity : Number(value);
}

/** The value that is in effect on a topic. Local retention may stand for the total retention. */
export function effectiveValue(topic: TopicConfig, name: TopicConfigName): ConfigValue {
  const isTotal = name.startsWith("local.retention.") && topic[name] === AS_TOTAL_RETENTION;
  return topic[isTotal ? name.slice("local.".length) as TopicConfigName : name];
}
