/** The rows of a DescribeConfigs response (KIP-133, KIP-226, KIP-569), as Kafka builds them. */

import type { BrokerConfig } from "../broker_config.ts";
import type { ConfigType, ConfigValue, Definition } from "../definition.ts";
import { baseName } from "../listeners/listener_prefix.ts";
import {
  type BrokerConfigName,
  brokerTable,
  clientMetricsTable,
  definitionIn,
  groupTable,
  synonymsOf,
  type Table,
  type TopicConfigName,
  topicTable,
} from "../table.ts";
import { brokerDefault } from "../topic_config.ts";
import { formatValue, parseValue } from "../values.ts";

/** Where a value comes from, numbered as in DescribeConfigsResponse. */
export const ConfigSource = {
  topic: 1,
  dynamicBroker: 2,
  dynamicDefaultBroker: 3,
  staticBroker: 4,
  default: 5,
  dynamicBrokerLogger: 6,
  clientMetrics: 7,
  group: 8,
} as const;
export type ConfigSource = (typeof ConfigSource)[keyof typeof ConfigSource];

/** Maps each config type to its numeric code in DescribeConfigsResponse. */
const typeNumbers: Readonly<Record<ConfigType, number>> = {
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
};

/**
 * A synonym of a config: one possible source of the config's value, such as a broker default. Synonyms are listed in
 * order of precedence.
 */
export interface ConfigSynonym {
  readonly name: string;
  readonly value: string | null;
  readonly source: ConfigSource;
}

/** One config of a resource. */
export interface ConfigRow {
  readonly name: string;
  /** The config's value; null if it is unset or sensitive. */
  readonly value: string | null;
  readonly source: ConfigSource;
  readonly isReadOnly: boolean;
  readonly isSensitive: boolean;
  /** The type of the value, numbered as in DescribeConfigsResponse; 0 if unknown. */
  readonly type: number;
  readonly documentation: string;
  readonly synonyms: readonly ConfigSynonym[];
}

/**
 * Builds the fields of a DescribeConfigs row that come from the config's definition. The value of an unknown config is
 * hidden, because it could be sensitive.
 */
function describe(name: string, definition: Definition | undefined, value: string | null) {
  const isSensitive = definition === undefined || definition.type === "password";
  return {
    name,
    value: isSensitive ? null : value,
    isSensitive,
    type: definition === undefined ? 0 : typeNumbers[definition.type],
    documentation: definition === undefined ? "" : documentationOf(definition),
  };
}

/** Whether the value of a broker config must be hidden. An unknown config could contain anything. */
export function isSensitiveBrokerConfig(name: string): boolean {
  return (definitionIn(brokerTable, baseName(name))?.type ?? "password") === "password";
}

/** The description of a config, followed by notes if it differs from Kafka or has no effect in Sluice. */
function documentationOf(definition: Definition): string {
  const differs = definition.differs === undefined ? "" : ` ${definition.differs}`;
  return definition.doc + differs + effectOf(definition);
}

function effectOf({ acts, builtIn }: Definition): string {
  if (builtIn !== undefined) {
    return " Sluice does not run Java, and refuses code that it does not have built in.";
  }
  return acts ? "" : " It has no effect in Sluice yet.";
}

/**
 * Lists the synonyms of a broker config: its dynamic, static and default values, highest precedence first. The list
 * starts at the first entry called `name`.
 *
 * Other entries may have other names. For example, `log.retention.ms` and `log.retention.hours` are synonyms.
 */
function brokerSynonyms(config: BrokerConfig, name: string): ConfigSynonym[] {
  const base = baseName(name);
  const known = Object.hasOwn(brokerTable, base) ? base as BrokerConfigName : undefined;
  const names: string[] = name === base ? [] : [name];
  names.push(...(known === undefined ? [base] : synonymsOf(known)));
  const isHidden = isSensitiveBrokerConfig(name);
  const found: ConfigSynonym[] = [];
  const add = (source: ConfigSource, valueOf: (synonym: string) => string | null | undefined) => {
    for (const synonym of names) {
      const value = valueOf(synonym);
      if (value === null || value === undefined) continue;
      found.push({ name: synonym, value: isHidden ? null : value, source });
    }
  };
  add(ConfigSource.dynamicBroker, (synonym) => config.overrides.get(synonym));
  add(ConfigSource.dynamicDefaultBroker, (synonym) => config.clusterDefaults.get(synonym));
  add(ConfigSource.staticBroker, (synonym) => config.statics.get(synonym)?.text);
  add(ConfigSource.default, (synonym) => {
    const definition = definitionIn(brokerTable, synonym);
    return definition && formatValue(definition.type, config.defaultOf(synonym as BrokerConfigName));
  });
  const first = found.findIndex((synonym) => synonym.name === name);
  return first < 0 ? [] : found.slice(first);
}

function isReadOnly(name: string): boolean {
  const definition = definitionIn(brokerTable, baseName(name));
  return definition === undefined || definition.update === undefined;
}

function brokerRow(config: BrokerConfig, name: string): ConfigRow {
  const synonyms = brokerSynonyms(config, name);
  const definition = definitionIn(brokerTable, name);
  const value = definition === undefined
    ? synonyms[0]?.value ?? null
    : formatValue(definition.type, config.values[name as BrokerConfigName], {
      parsedFrom: synonyms[0]?.value,
    });
  return {
    ...describe(name, definitionIn(brokerTable, baseName(name)), value),
    source: synonyms[0]?.source ?? ConfigSource.default,
    isReadOnly: isReadOnly(name),
    synonyms,
  };
}

/**
 * All configs of a broker or controller. Internal configs and per-listener configs are included only when they are set.
 */
export function describeBroker(config: BrokerConfig): ConfigRow[] {
  const table: Table = brokerTable;
  const names = new Set(Object.keys(table).filter((name) => !table[name]?.internal));
  for (const layer of [config.statics, config.clusterDefaults, config.overrides]) {
    for (const name of layer.keys()) names.add(name);
  }
  return [...names].map((name) => brokerRow(config, name));
}

/**
 * Describes the dynamic configs that are set for all brokers. Clients request them as the broker resource with an empty
 * name.
 */
export function describeClusterDefaults(config: BrokerConfig): ConfigRow[] {
  return [...config.clusterDefaults].map(([name, text]) => {
    const row = describe(name, definitionIn(brokerTable, baseName(name)), text);
    const source = ConfigSource.dynamicDefaultBroker;
    const synonyms = [{ name, value: row.value, source }];
    return { ...row, source, isReadOnly: isReadOnly(name), synonyms };
  });
}

interface ResourceKind {
  readonly table: Table;
  /** The `ConfigSource` to report for a value that is set on the resource itself. */
  readonly own: ConfigSource;
  readonly synonymsOf: (name: string, definition: Definition) => readonly ConfigSynonym[];
  readonly defaultOf: (name: string, definition: Definition) => ConfigValue;
}

function describeResource(kind: ResourceKind, settings: ReadonlyMap<string, string>): ConfigRow[] {
  const rows: ConfigRow[] = [];
  for (const [name, definition] of Object.entries(kind.table)) {
    const text = settings.get(name);
    if (definition.internal && text === undefined) continue;
    const parsed = text === undefined ? undefined : parseValue(name, definition, text);
    const inherited = kind.synonymsOf(name, definition);
    const value = formatValue(definition.type, parsed?.ok ? parsed.value : kind.defaultOf(name, definition), {
      parsedFrom: text ?? inherited[0]?.value,
    });
    const synonyms = text === undefined ? inherited : [{ name, value, source: kind.own }, ...inherited];
    const source = synonyms[0]?.source ?? ConfigSource.default;
    rows.push({ ...describe(name, definition, value), source, isReadOnly: false, synonyms });
  }
  return rows;
}

/**
 * Describes all configs of a topic. `overrides` are the topic's own settings. `minIsr` is a `min.insync.replicas` that
 * the controller has chosen.
 */
export function describeTopic(
  config: BrokerConfig,
  overrides: ReadonlyMap<string, string>,
  { minIsr }: { readonly minIsr?: string | undefined } = {},
): ConfigRow[] {
  const rows = describeResource({
    table: topicTable,
    own: ConfigSource.topic,
    synonymsOf: (_name, { broker }) => broker === undefined ? [] : brokerSynonyms(config, broker),
    defaultOf: (name) => brokerDefault(config.values, name as TopicConfigName),
  }, overrides);
  return withChosenMinIsr(rows, minIsr);
}

/** Shows a `min.insync.replicas` that the controller chooses as a default, so that tools neither copy nor prune it. */
export function withChosenMinIsr(rows: ConfigRow[], minIsr: string | undefined): ConfigRow[] {
  if (minIsr === undefined) return rows;
  const chosen = { name: "min.insync.replicas", value: minIsr, source: ConfigSource.default };
  return rows.map((row) => row.name === chosen.name ? { ...row, ...chosen, synonyms: [chosen] } : row);
}

/** Describes all configs of a group. `overrides` are the group's own settings. */
export function describeGroup(config: BrokerConfig, overrides: ReadonlyMap<string, string>): ConfigRow[] {
  return describeResource({
    table: groupTable,
    own: ConfigSource.group,
    synonymsOf: (name, { broker, type, fallback }) =>
      broker === undefined
        ? [{ name, value: formatValue(type, fallback), source: ConfigSource.default }]
        : brokerSynonyms(config, broker),
    defaultOf: (_name, { broker, fallback }) =>
      broker === undefined ? fallback : config.values[broker as BrokerConfigName],
  }, overrides);
}

/** Describes every config of a client metrics subscription. `settings` holds the values that were set explicitly. */
export function describeClientMetrics(settings: ReadonlyMap<string, string>): ConfigRow[] {
  return describeResource({
    table: clientMetricsTable,
    own: ConfigSource.clientMetrics,
    synonymsOf: () => [],
    defaultOf: (_name, { fallback }) => fallback,
  }, settings);
}
