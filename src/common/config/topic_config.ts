/**
 * The resolved configs of one topic. A value set on the topic comes first; otherwise the corresponding broker config
 * applies.
 */

import { type ConfigValue, type Definition, unitOf } from "./definition.ts";
import {
  type BrokerConfigName,
  brokerTable,
  type BrokerValues,
  synonymsOf,
  type TopicConfig,
  type TopicConfigName,
  topicTable,
} from "./table.ts";
import { toMs } from "./units.ts";
import { parseValue } from "./values.ts";

const names = Object.keys(topicTable) as TopicConfigName[];

/** The broker's value for a topic config that the topic does not set itself. */
export function brokerDefault(values: BrokerValues, name: TopicConfigName): ConfigValue {
  const definition: Definition = topicTable[name];
  if (definition.broker === undefined) return definition.fallback;
  for (const synonym of synonymsOf(definition.broker as BrokerConfigName)) {
    const value = values[synonym];
    if (value === null) continue;
    const unit = unitOf(synonym, brokerTable[synonym]);
    if (typeof value !== "number" || (unit !== "hours" && unit !== "minutes")) return value;
    return value < 0 ? -1 : toMs(value, unit);
  }
  return definition.fallback;
}

/** Resolves all configs of a topic into a frozen object. A value that cannot be parsed counts as not set. */
export function resolveTopicConfig(
  broker: BrokerValues,
  overrides: ReadonlyMap<string, string>,
): TopicConfig {
  const values: Record<string, ConfigValue> = {};
  for (const name of names) {
    const text = overrides.get(name);
    const parsed = text === undefined ? undefined : parseValue(name, topicTable[name], text);
    values[name] = parsed?.ok ? parsed.value : brokerDefault(broker, name);
  }
  // Disables tiered storage for the topic if no tiered storage is configured on the broker. Local retention then equals
  // the topic's retention.
  if (broker["remote.storage.url"] === null) values["remote.storage.enable"] = false;
  // `internal.segment.bytes` overrides `segment.bytes`. Kafka's own tests use it to create segments below the minimum
  // size.
  values["segment.bytes"] = values["internal.segment.bytes"] ?? values["segment.bytes"] ?? null;
  return Object.freeze(values) as TopicConfig;
}
