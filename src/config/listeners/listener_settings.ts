/** Reads the configs that may be set for one listener, or for one SASL mechanism of it (KIP-103). */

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

/** The names under which `name` may be set for a listener, from the highest precedence to the plain name. */
function listenerNames(name: string, { listener, mechanism }: ListenerScope): string[] {
  const prefix = `listener.name.${listener.toLowerCase()}.`;
  const names = [`${prefix}${name}`, name];
  return mechanism === undefined ? names : [`${prefix}${mechanism.toLowerCase()}.${name}`, ...names];
}

/** The value of a config for one listener: the value with the listener's prefix, or else the value without a prefix. */
export function listenerSetting<Name extends BrokerConfigName>(
  config: BrokerConfig,
  name: Name,
  scope: ListenerScope,
): BrokerValues[Name] {
  return ownListenerSetting(config, name, scope) ?? config.get(name);
}

/** The value with the listener's prefix; undefined when there is none. */
export function ownListenerSetting<Name extends BrokerConfigName>(
  config: BrokerConfig,
  name: Name,
  scope: ListenerScope,
): BrokerValues[Name] | undefined {
  const definition: Definition = brokerTable[name];
  for (const full of listenerNames(name, scope)) {
    if (full === name) break;
    const text = config.overrides.get(full) ?? config.clusterDefaults.get(full) ?? staticText(config, full);
    if (text === undefined) continue;
    const parsed = parseValue(full, definition, text);
    if (parsed.ok) return parsed.value as BrokerValues[Name];
  }
  return undefined;
}

/** The prefix has the listener's name in lower case, but files may differ. */
function staticText({ statics }: BrokerConfig, name: string): string | undefined {
  let texts = inLowerCase.get(statics);
  if (texts === undefined) {
    texts = new Map([...statics].map(([key, { text }]) => [key.toLowerCase(), text]));
    inLowerCase.set(statics, texts);
  }
  return statics.get(name)?.text ?? texts.get(name);
}

/** Cached, because each connection reads some of these settings. */
const inLowerCase = new WeakMap<StaticSettings, ReadonlyMap<string, string>>();
