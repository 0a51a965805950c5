/**
 * Validates and applies the configs that clients set with CreateTopics, AlterConfigs and IncrementalAlterConfigs
 * (KIP-339). Errors are returned as messages in Kafka's wording, for the error code INVALID_CONFIG.
 */

import { isClientMatch } from "./client_match.ts";
import type { Definition } from "../definition.ts";
import { baseName, policyPrefixOf } from "../listeners/listener_prefix.ts";
import {
  brokerTable,
  clientMetricsTable,
  definitionIn,
  groupTable,
  type Table,
  topicTable,
} from "../table.ts";
import { complaintAbout, formatValue, parseList, parseType, parseValue } from "../values.ts";

/** Settings from a request; a client sends null for "no value". */
export type RequestedSettings = ReadonlyMap<string, string | null>;

function firstProblem(table: Table, kind: string, settings: RequestedSettings): string | null {
  for (const [name, text] of settings) {
    if (text === null) return `Null value not supported for ${kind} configs: ${name}`;
    const definition = definitionIn(table, name);
    if (definition === undefined) return `Unknown ${kind} config name: ${name}`;
    const parsed = parseValue(name, definition, text);
    if (!parsed.ok) return parsed.problem;
  }
  return null;
}

function numberIn(table: Table, settings: RequestedSettings, name: string): number {
  return Number(settings.get(name) ?? definitionIn(table, name)?.fallback);
}

/** Validates a topic's own configs. Returns the error message, or null. */
export function validateTopicSettings(settings: RequestedSettings): string | null {
  const problem = firstProblem(topicTable, "topic", settings);
  if (problem !== null) return problem;
  const min = numberIn(topicTable, settings, "min.compaction.lag.ms");
  const max = numberIn(topicTable, settings, "max.compaction.lag.ms");
  if (min > max) {
    return `conflict topic config setting min.compaction.lag.ms (${min}) > max.compaction.lag.ms (${max})`;
  }
  return null;
}

/**
 * Validates the configs that are set on a group. Returns the error message, or null. `bound` returns the value of a
 * broker config that limits all groups, such as `group.consumer.max.session.timeout.ms`, or null if no such config
 * exists.
 */
export function validateGroupSettings(settings: RequestedSettings, bound: Bound): string | null {
  return firstProblem(groupTable, "group", settings) ?? boundsProblem(settings, bound) ??
    heartbeatProblem(settings, bound) ?? streamsProblem(settings);
}

function streamsProblem(settings: RequestedSettings): string | null {
  const assignor = settings.get("streams.assignor.name") ?? "sticky";
  if (assignor.trim() !== "sticky") {
    return `streams.assignor.name '${assignor}' is not a registered task assignor. Registered assignors are: [sticky].`;
  }
  const name = "streams.rack.aware.assignment.tags";
  const tags = parseList(settings.get(name) ?? "");
  if (tags.includes("")) return `Configuration '${name}' values must not be empty.`;
  return new Set(tags).size < tags.length ? `${name} must not contain duplicate tag keys.` : null;
}

/** Looks up a broker config that is a limit or a default for all groups; null for an unknown name. */
type Bound = (name: string) => number | null;

function boundsProblem(settings: RequestedSettings, bound: Bound): string | null {
  for (const [name, text] of settings) {
    const [protocol, ...rest] = name.replace(/^group\./, "").split(".");
    // Drops the prefix `num.`, because the limit of `num.standby.replicas` is named `max.standby.replicas`.
    const what = rest.join(".").replace(/^num\./, "");
    const [min, max] = ["min", "max"].map((end) => `group.${protocol}.${end}.${what}`);
    const least = bound(min!);
    const most = bound(max!);
    const value = Number(text);
    if (least !== null && value < least) return `${name} must be greater than or equal to ${min} (${least})`;
    if (most !== null && value > most) return `${name} must be less than or equal to ${max} (${most})`;
  }
  return null;
}

/**
 * Checks that the session timeout is longer than the heartbeat interval. Otherwise no member could stay in the group.
 */
function heartbeatProblem(settings: RequestedSettings, bound: Bound): string | null {
  for (const protocol of ["consumer", "share", "streams"]) {
    const session = `${protocol}.session.timeout.ms`;
    const heartbeat = `${protocol}.heartbeat.interval.ms`;
    if (!settings.has(session) && !settings.has(heartbeat)) continue;
    const valueOf = (name: string) => Number(settings.get(name) ?? bound(`group.${name}`));
    if (valueOf(session) <= valueOf(heartbeat)) return `${session} must be greater than ${heartbeat}`;
  }
  return null;
}

/** Validates the configs of a client metrics subscription. Returns the error message, or null. */
export function validateClientMetricsSettings(settings: RequestedSettings): string | null {
  const problem = firstProblem(clientMetricsTable, "client metrics", settings);
  if (problem !== null) return problem;
  for (const name of ["match", "metrics"]) {
    const entries = parseList(settings.get(name) ?? "");
    if (entries.includes("")) return `Configuration '${name}' values must not be empty.`;
    const illegal = name === "match" ? entries.find((entry) => !isClientMatch(entry)) : undefined;
    if (illegal !== undefined) return `Illegal client matching pattern: ${illegal}`;
  }
  return null;
}

/**
 * Whether the configs of a client metrics subscription have an unknown name or a number out of range. Kafka reports
 * these cases as an invalid request, not as an invalid config.
 */
export function isInvalidSubscription(settings: RequestedSettings): boolean {
  return [...settings].some(([name, text]) => {
    const definition = definitionIn(clientMetricsTable, name);
    if (definition === undefined) return true;
    const parsed = parseType(definition, text ?? "");
    return parsed.ok && complaintAbout(definition, parsed.value) !== null;
  });
}

const PER_IP = "max.connections.per.ip";
const PER_IP_OVERRIDES = "max.connections.per.ip.overrides";
/** The per-listener configs that can also be set cluster-wide. */
const clusterWideOfListeners: ReadonlySet<string> = new Set([
  "max.connection.creation.rate",
  "max.connections",
  "num.network.threads",
]);
const perListenerOnly = /^ssl\.(keystore\.|truststore\.|key\.password$)/;

function listed(names: readonly string[]): string {
  return `[${names.join(", ")}]`;
}

/**
 * Validates the dynamic configs of one broker, or of all brokers if `scope` is "cluster". Returns the error, or null.
 * As in Kafka, unknown names are allowed, because they may belong to a plugin.
 */
export function validateBrokerSettings(
  settings: RequestedSettings,
  scope: "broker" | "cluster",
  bound: Bound = () => null,
): string | null {
  const known = new Map<string, Definition>();
  for (const name of settings.keys()) {
    const definition = definitionIn(brokerTable, baseName(name));
    if (definition !== undefined) known.set(name, definition);
  }
  const staticOnly = [...known].filter(([, { update }]) => update === undefined).map(([name]) => name);
  if (staticOnly.length > 0) return `Cannot update these configs dynamically: ${listed(staticOnly)}`;
  const unprefixed = [...known.keys()].filter((name) => perListenerOnly.test(name));
  if (unprefixed.length > 0) {
    return "These security configs can be dynamically updated only per-listener using the listener prefix: " +
      listed(unprefixed);
  }
  for (const [name, definition] of known) {
    const text = settings.get(name) ?? null;
    if (text === null) return `Null value not supported for broker configs: ${name}`;
    const parsed = parseValue(name, definition, text);
    if (!parsed.ok) return parsed.problem;
  }
  if (Number(settings.get(PER_IP) ?? 1) === 0 && !settings.get(PER_IP_OVERRIDES)) {
    return `${PER_IP} can be 0 only if ${PER_IP_OVERRIDES} is also set; otherwise no client could connect.`;
  }
  const problem = boundsProblem(settings, bound);
  if (problem !== null || scope === "broker") return problem;
  const perBroker = [...known].filter(([name, { update }]) =>
    update === "per-broker" ||
    (name !== baseName(name) && policyPrefixOf(name) === null && !clusterWideOfListeners.has(baseName(name)))
  );
  if (perBroker.length === 0) return null;
  const names = listed(perBroker.map(([name]) => name));
  return `Cannot update these configs at default cluster level, broker id must be specified: ${names}`;
}

/** The operations of IncrementalAlterConfigs, numbered as in the request. */
export const AlterOperation = { set: 0, delete: 1, append: 2, subtract: 3 } as const;
export type AlterOperation = (typeof AlterOperation)[keyof typeof AlterOperation];

/** One change that IncrementalAlterConfigs asks for. */
export interface RequestedChange {
  readonly name: string;
  /** One of {@link AlterOperation}; others are refused. */
  readonly operation: number;
  readonly value: string | null;
}

/** The changed settings, or the error. */
export type Altered =
  | { readonly ok: true; readonly settings: ReadonlyMap<string, string> }
  | { readonly ok: false; readonly problem: string };

/** The kinds of resources that have configs of their own. */
export type ResourceKind = "topic" | "broker" | "group" | "client-metrics";

const tables: Readonly<Record<ResourceKind, Table>> = {
  "topic": topicTable,
  "broker": brokerTable,
  "group": groupTable,
  "client-metrics": clientMetricsTable,
};

/** Applies APPEND or SUBTRACT. An unset config starts from its built-in default, not from an inherited value. */
function alteredList(definition: Definition, current: string | undefined, change: RequestedChange): string {
  const elements = parseList(current ?? formatValue("list", definition.fallback) ?? "");
  // Kafka ignores trailing commas here, although not in a value that is set.
  const given = parseList(change.value ?? "");
  const named = new Set(given.slice(0, given.findLastIndex((element) => element !== "") + 1));
  if (change.operation === AlterOperation.subtract) {
    return elements.filter((element) => !named.has(element)).join(",");
  }
  const before = new Set(elements);
  return [...elements, ...[...named].filter((element) => !before.has(element))].join(",");
}

/**
 * Applies the changes of IncrementalAlterConfigs to a resource's own settings. The caller must still check the result
 * with the validate function for that kind of resource.
 */
export function applyChanges(
  kind: ResourceKind,
  current: ReadonlyMap<string, string>,
  changes: readonly RequestedChange[],
): Altered {
  const settings = new Map(current);
  for (const change of changes) {
    const { name, operation, value } = change;
    if (operation === AlterOperation.delete) {
      settings.delete(name);
      continue;
    }
    if (value === null) {
      return { ok: false, problem: `Null value not supported for ${kind} configs: ${name}` };
    }
    if (operation === AlterOperation.set) {
      settings.set(name, value);
      continue;
    }
    if (operation !== AlterOperation.append && operation !== AlterOperation.subtract) {
      return { ok: false, problem: `Unknown operation ${operation} for config ${name}` };
    }
    const definition = definitionIn(tables[kind], baseName(name));
    if (definition?.type !== "list") {
      const verb = operation === AlterOperation.append ? "APPEND" : "SUBTRACT";
      return { ok: false, problem: `Can't ${verb} to key ${name} because its type is not LIST.` };
    }
    settings.set(name, alteredList(definition, settings.get(name), change));
  }
  return { ok: true, settings };
}

/** Whether a request names a config twice, so that its value is ambiguous. */
export function hasRepeatedKeys(configs: readonly { readonly name: string }[]): boolean {
  return new Set(configs.map(({ name }) => name)).size < configs.length;
}

/**
 * Returns an error message if a change of a single broker sets a config that only the active controller reads. A value
 * that is already stored may stay, so that it does not block other changes.
 */
export function clusterOnlyProblem(
  before: ReadonlyMap<string, string>,
  after: RequestedSettings,
): string | null {
  for (const [name, text] of after) {
    if (text === before.get(name) || definitionIn(brokerTable, name)?.update !== "cluster-only") continue;
    return `${name} applies to the whole cluster; set it for all brokers (--all-brokers)`;
  }
  return null;
}
