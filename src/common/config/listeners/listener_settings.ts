/** Reads the configs that may be set for one listener, or for one SASL mechanism on a listener (KIP-103). */

import { memoized } from "../../core/collections/maps.ts";
import type { BrokerConfig, StaticSettings } from "../broker_config.ts";
import type { Definition } from "../definition.ts";
import { type BrokerConfigName, brokerTable, type BrokerValues } from "../table.ts";
import { parseValue } from "../values.ts";

/** The scope of a setting: a listener, and perhaps one of its SASL mechanisms. */
export interface ListenerScope {
  readonly listener: string;
  readonly mechanism?: string;
}

/** Whether a config can differ between listeners. */
export function isPerListener(name: string): boolean {
  return /^(ssl|sasl)\./.test(name) || others.has(name);
}

const others: ReadonlySet<string> = new Set<BrokerConfigName>([
  "connections.max.reauth.ms",
  "max.connection.creation.rate",
  "max.connections",
]);

/**
 * Returns the names under which a config can be set for a listener, highest precedence first. The last entry is the
 * plain config name, without a listener prefix.
 */
function listenerNames(name: string, { listener, mechanism }: ListenerScope): string[] {
  const prefix = `listener.name.${listener.toLowerCase()}.`;
  const names = [`${prefix}${name}`, name];
  return mechanism === undefined ? names : [`${prefix}${mechanism.toLowerCase()}.${name}`, ...names];
}

/**
 * Returns a config's value for one listener: the setting with that listener's prefix if there is one, otherwise the
 * general setting.
 */
export function listenerSetting<Name extends BrokerConfigName>(
  config: BrokerConfig,
  name: Name,
  scope: ListenerScope,
): BrokerValues[Name] {
  return ownListenerSetting(config, name, scope) ?? config.get(name);
}

/** Returns the value that is set with one listener's prefix. Returns undefined if there is no such value. */
export function ownListenerSetting<Name extends BrokerConfigName>(
  config: BrokerConfig,
  name: Name,
  scope: ListenerScope,
): BrokerValues[Name] | undefined {
  const definition: Definition = brokerTable[name];
  for (const full of listenerNames(name, scope)) {
    if (full === name) break;
    const text = settingText(config, full);
    if (text === undefined) continue;
    const parsed = parseValue(full, definition, text);
    if (parsed.ok) return parsed.value as BrokerValues[Name];
  }
  return undefined;
}

/** Returns the name under which a config is set for a listener: the one with the longest prefix, or else `name`. */
export function listenerSettingName(
  config: BrokerConfig,
  name: BrokerConfigName,
  scope: ListenerScope,
): string {
  return listenerNames(name, scope).find((full) => settingText(config, full) !== undefined) ?? name;
}

function settingText(config: BrokerConfig, name: string): string | undefined {
  return config.overrides.get(name) ?? config.clusterDefaults.get(name) ?? staticText(config, name);
}

/**
 * Looks up a static setting, ignoring case. The listener prefix in `name` is in lower case, but the config file may
 * have the prefix in upper case.
 */
function staticText({ statics }: BrokerConfig, name: string): string | undefined {
  return statics.get(name)?.text ?? inLowerCase(statics).get(name);
}

/**
 * Caches the static settings with their names converted to lower case. The cache is needed because settings are looked
 * up for every new connection.
 */
const inLowerCase = memoized((statics: StaticSettings) =>
  new Map([...statics].map(([key, { text }]) => [key.toLowerCase(), text]))
);
