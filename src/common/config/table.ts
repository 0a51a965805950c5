/**
 * The table of all configs. It contains Kafka 4.4's configs for brokers, topics, groups and client metrics, and
 * Sluice's own configs.
 */

import { COPY_METHODS, type CopyMethod, type Definition, type ValueOf } from "./definition.ts";
import { type BrokerConfigName, brokerTable } from "./table/broker.ts";
import { clientMetricsConfigs } from "./table/client_metrics.ts";
import { groupResourceConfigs } from "./table/group_resource.ts";
import { recordSchemaConfigs } from "./table/record_schemas.ts";
import { topicConfigs } from "./table/topic.ts";

export { brokerAreas, type BrokerConfigName, brokerTable } from "./table/broker.ts";
export const topicTable = { ...topicConfigs, ...recordSchemaConfigs } as const;
export const groupTable = groupResourceConfigs;
export const clientMetricsTable = clientMetricsConfigs;

/** The name of a topic config. */
export type TopicConfigName = keyof typeof topicTable;

/** The values of all broker configs, under Kafka's names. */
export type BrokerValues = {
  readonly [Name in BrokerConfigName]: ValueOf<(typeof brokerTable)[Name]>;
};
/** The values of all configs of one topic, under Kafka's names. */
export type TopicConfig = { readonly [Name in TopicConfigName]: ValueOf<(typeof topicTable)[Name]> };

/** A table of config definitions by name, for code that does not know the names at compile time. */
export type Table = Readonly<Record<string, Definition>>;

/** Groups of broker configs that express the same setting in different units. */
export const sameMeaning: readonly (readonly BrokerConfigName[])[] = [
  ["log.retention.ms", "log.retention.minutes", "log.retention.hours"],
  ["log.roll.ms", "log.roll.hours"],
  ["log.roll.jitter.ms", "log.roll.jitter.hours"],
];

/** The groups that Kafka's DescribeConfigs lists as synonyms. In each group, the first config that is set wins. */
export const synonymGroups: readonly (readonly BrokerConfigName[])[] = [
  ...sameMeaning,
  // The second is a setting of its own, and only the default of the first.
  ["log.flush.interval.ms", "log.flush.scheduler.interval.ms"],
];

const synonyms = new Map<string, readonly BrokerConfigName[]>();
for (const group of synonymGroups) {
  for (const name of group) synonyms.set(name, group);
}

/**
 * The names under which a broker config can be set, highest precedence first; most configs have only their own name.
 */
export function synonymsOf(name: BrokerConfigName): readonly BrokerConfigName[] {
  return synonyms.get(name) ?? [name];
}

/** Returns the definition of a config in `table`; undefined if the name is unknown. */
export function definitionIn(table: Table, name: string): Definition | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

/** Whether `method` copies the value of a topic or broker config. An unknown config is copied. */
export function isCopiedBy(method: CopyMethod, name: string): boolean {
  const { copiedBy = "mirror" } = definitionIn(topicTable, name) ?? definitionIn(brokerTable, name) ?? {};
  return copiedBy !== "none" && COPY_METHODS.indexOf(copiedBy) <= COPY_METHODS.indexOf(method);
}
