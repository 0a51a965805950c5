/**
 * The configs of a broker or controller. A value comes from the first of these sources that has a valid one:
 * - the dynamic configs of this broker, or of the whole cluster (KIP-226);
 * - the static configs;
 * - the defaults.
 *
 * All values are computed again after each change, so reading a config is just a property access.
 */

import { assert } from "../core/assert.ts";
import type { ConfigValue, Definition } from "./definition.ts";
import { baseName } from "./listeners/listener_prefix.ts";
import {
  type BrokerConfigName,
  brokerTable,
  type BrokerValues,
  definitionIn,
  type TopicConfig,
} from "./table.ts";
import { resolveTopicConfig } from "./topic_config.ts";
import { parseValue } from "./values.ts";

/** The source of a static config value. "node" means that the node determined the value itself. */
export type StaticOrigin = "flag" | "environment" | "file" | "program" | "node";

/** A config value that is set before the node starts. `text` is in Kafka's plain form, without units such as `7d`. */
export interface StaticSetting {
  readonly text: string;
  readonly origin: StaticOrigin;
}

/** Static settings by name, checked by the loader. */
export type StaticSettings = ReadonlyMap<string, StaticSetting>;

/** Dynamic settings by name, as the metadata log has them. */
export type Overrides = ReadonlyMap<string, string>;

/**
 * A callback that receives the names of the broker configs that have changed. A name is also included if its value
 * changed only for one network listener.
 */
export type ConfigListener = (changed: readonly BrokerConfigName[], values: BrokerValues) => void;

const none: Overrides = new Map();
const names = Object.keys(brokerTable) as BrokerConfigName[];

export class BrokerConfig {
  readonly statics: StaticSettings;
  /** True if no other nodes are configured. The node then starts as the only voter of its metadata quorum. */
  readonly isSingleNode: boolean;
  /**
   * Whether this is the cluster's only node. The value first comes from the static configs, and later from the
   * metadata.
   */
  #isAlone: boolean;
  /** The defaults that follow from the cluster metadata. */
  #derivedDefaults: Partial<BrokerValues> = {};
  #clusterDefaults = none;
  #overrides = none;
  #values: BrokerValues;
  #version = 0;
  #listeners = new Set<ConfigListener>();
  /**
   * The cached config that all topics without overrides share. `of` holds the broker values that it was computed from.
   */
  #plainTopic: { readonly of: BrokerValues; readonly config: TopicConfig } | null = null;

  constructor(statics: StaticSettings = new Map()) {
    this.statics = statics;
    const isSet = (name: BrokerConfigName) => (statics.get(name)?.text ?? "") !== "";
    this.isSingleNode = !isSet("controller.quorum.voters") && !isSet("controller.quorum.bootstrap.servers") &&
      !isSet("cluster.join");
    this.#isAlone = this.isSingleNode;
    this.#values = this.#resolve();
  }

  /** Creates a config from plain Kafka values, for tests and the simulator. Throws for an invalid value. */
  static of(settings: Readonly<Partial<Record<BrokerConfigName, string | number | boolean>>>): BrokerConfig {
    const statics = new Map<string, StaticSetting>();
    for (const [name, value] of Object.entries(settings)) {
      const definition = definitionIn(brokerTable, name);
      assert(definition !== undefined, `${name} is a broker config`);
      const parsed = parseValue(name, definition, String(value));
      assert(parsed.ok, parsed.ok ? "" : parsed.problem);
      statics.set(name, { text: String(value), origin: "program" });
    }
    return new BrokerConfig(statics);
  }

  /** All current values, in a frozen object that is replaced after every change. */
  get values(): BrokerValues {
    return this.#values;
  }

  /** The value of one config now. */
  get<Name extends BrokerConfigName>(name: Name): BrokerValues[Name] {
    return this.#values[name];
  }

  /** Changes whenever a value may have changed, so that results that depend on values can be kept until then. */
  get version(): number {
    return this.#version;
  }

  /** The dynamic settings for all brokers. */
  get clusterDefaults(): Overrides {
    return this.#clusterDefaults;
  }

  /** The dynamic settings for this broker. */
  get overrides(): Overrides {
    return this.#overrides;
  }

  /** Replaces the dynamic settings that apply to all brokers, and calls the `onChange` callbacks if a value changes. */
  setClusterDefaults(settings: Overrides): void {
    if (isSame(this.#clusterDefaults, settings)) return;
    const ofListeners = changedListenerConfigs(this.#clusterDefaults, settings);
    this.#clusterDefaults = new Map(settings);
    this.#refresh(ofListeners);
  }

  /** Replaces the dynamic settings of this broker, and calls the `onChange` callbacks if a value changes. */
  setOverrides(settings: Overrides): void {
    if (isSame(this.#overrides, settings)) return;
    const ofListeners = changedListenerConfigs(this.#overrides, settings);
    this.#overrides = new Map(settings);
    this.#refresh(ofListeners);
  }

  /** Returns a copy of this config in which `settings` replace this broker's dynamic settings. */
  withOverrides(settings: Overrides): BrokerConfig {
    const other = new BrokerConfig(this.statics);
    other.setAlone(this.#isAlone);
    other.setDerivedDefaults(this.#derivedDefaults);
    other.setClusterDefaults(this.#clusterDefaults);
    other.setOverrides(settings);
    return other;
  }

  /**
   * Sets whether the cluster has only one node, which changes the defaults of some configs. `isAlone` must come from
   * the cluster metadata, so that all nodes use the same defaults.
   */
  setAlone(isAlone: boolean): void {
    if (this.#isAlone === isAlone) return;
    this.#isAlone = isAlone;
    this.#refresh();
  }

  /** Replaces the defaults that follow from the cluster metadata, such as the number of replicas of a new topic. */
  setDerivedDefaults(defaults: Partial<BrokerValues>): void {
    if (JSON.stringify(this.#derivedDefaults) === JSON.stringify(defaults)) return;
    this.#derivedDefaults = defaults;
    this.#refresh();
  }

  /** Calls `listener` after every change until the returned function is called. */
  onChange(listener: ConfigListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Resolves the configs of a topic: its own `overrides` take precedence over the broker's configs. Invalid values
   * count as not set.
   */
  topic(overrides: Overrides = none): TopicConfig {
    if (overrides.size > 0) return resolveTopicConfig(this.#values, overrides);
    // Most topics have no settings of their own. These topics share one cached config object.
    if (this.#plainTopic?.of !== this.#values) {
      this.#plainTopic = { of: this.#values, config: resolveTopicConfig(this.#values, none) };
    }
    return this.#plainTopic.config;
  }

  /** The default of a config in this cluster. */
  defaultOf(name: BrokerConfigName): ConfigValue {
    const definition: Definition = brokerTable[name];
    const derived = this.#derivedDefaults[name];
    if (derived !== undefined) return derived;
    if (
      definition.testBroker !== undefined &&
      (this.#valueOf("test.controls.enable") || this.#valueOf("ephemeral"))
    ) {
      return definition.testBroker;
    }
    return this.#isAlone && definition.singleNode !== undefined ? definition.singleNode : definition.fallback;
  }

  /**
   * Recomputes all config values, and calls the `onChange` callbacks with the names of the changed configs.
   *
   * `ofListeners` names the configs whose value has changed for a single network listener. These names are reported
   * too.
   */
  #refresh(ofListeners: ReadonlySet<string> = new Set()): void {
    const before = this.#values;
    this.#version++;
    this.#values = this.#resolve();
    const changed = names.filter((name) => {
      return ofListeners.has(name) || String(before[name]) !== String(this.#values[name]);
    });
    if (changed.length === 0) return;
    for (const listener of this.#listeners) listener(changed, this.#values);
  }

  #resolve(): BrokerValues {
    const values: Record<string, ConfigValue> = {};
    for (const name of names) values[name] = this.#valueOf(name);
    return Object.freeze(values) as BrokerValues;
  }

  #valueOf(name: BrokerConfigName): ConfigValue {
    const definition: Definition = brokerTable[name];
    if (definition.update !== undefined) {
      for (const layer of [this.#overrides, this.#clusterDefaults]) {
        const text = layer.get(name);
        if (text === undefined) continue;
        const parsed = parseValue(name, definition, text);
        if (parsed.ok) return parsed.value;
      }
    }
    const setting = this.statics.get(name);
    if (setting !== undefined) {
      const parsed = parseValue(name, definition, setting.text);
      if (parsed.ok) return parsed.value;
    }
    return this.defaultOf(name);
  }
}

/**
 * Returns the names of the listener configs whose values differ between `one` and `other`. The names are returned
 * without their listener prefix.
 */
function changedListenerConfigs(one: Overrides, other: Overrides): Set<string> {
  const all = [...one.keys(), ...other.keys()];
  return new Set(
    all.filter((name) => name !== baseName(name) && one.get(name) !== other.get(name)).map(baseName),
  );
}

function isSame(one: Overrides, other: Overrides): boolean {
  if (one.size !== other.size) return false;
  for (const [name, text] of one) if (other.get(name) !== text) return false;
  return true;
}
