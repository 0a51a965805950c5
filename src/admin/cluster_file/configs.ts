/**
 * Handles the configs in a cluster file: topic configs, group configs, and the section `configs`, which applies to all
 * brokers.
 */

import {
  alterConfigs,
  type ConfigChange,
  type ConfigEntry,
  type ConfigResource,
  ResourceType,
} from "../../client/admin/configs.ts";
import type { Cluster } from "../../client/cluster.ts";
import { mustSucceed } from "../../client/errors.ts";
import { misspelling, plainValue } from "../../config/sources/human_values.ts";
import { baseName } from "../../config/listeners/listener_prefix.ts";
import { brokerTable, definitionIn, type Table } from "../../config/table.ts";
import { configsOf, setConfigs } from "../configs.ts";
import type { Field } from "./field.ts";
import { Secret, type Sources, type Variables } from "./secrets.ts";
import { type PlanOptions, type Section, type Step, step } from "./section.ts";

/** A change of a config with its description for the plan. */
export interface PlannedConfig extends ConfigChange {
  readonly detail: string;
}

/** Matches the replication throttle configs, which the tools set and remove during a partition reassignment. */
const THROTTLE = /^(leader|follower)\.replication\.throttled\./;
const ALL_BROKERS: ConfigResource = { type: ResourceType.BROKER, name: "" };
const SOURCES: Readonly<Record<number, ConfigEntry["source"]>> = {
  [ResourceType.TOPIC]: "topic",
  [ResourceType.GROUP]: "group",
  [ResourceType.BROKER]: "cluster",
};
/** The controller sets this config as the default for all brokers, and does not allow its removal (KIP-966). */
const ALWAYS_SET = "min.insync.replicas";

/**
 * Returns the configs that are set directly on the resource (a topic, a group or all brokers), without inherited and
 * default values.
 */
export async function ownConfigs(cluster: Cluster, resource: ConfigResource): Promise<ConfigEntry[]> {
  const source = SOURCES[resource.type];
  return (await configsOf(cluster, resource)).filter((one) => one.source === source);
}

/** Throws `BrokerError` when the brokers would refuse the changes. */
export async function validateConfigs(
  cluster: Cluster,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
): Promise<void> {
  mustSucceed("cannot set configs", await alterConfigs(cluster, resource, changes, { validateOnly: true }));
}

export function configsByName(changes: readonly ConfigChange[]): Record<string, string | null> {
  return Object.fromEntries(changes.map(({ name, value }) => [name, value]));
}

/** Formats configs for an export: numbers and booleans have no quotes, and a variable replaces each secret. */
export function exportedConfigs(entries: readonly ConfigEntry[], variables: Variables): Map<string, unknown> {
  const valueOf = ({ name, value, isSensitive }: ConfigEntry) => {
    if (isSensitive || value === null) return variables.for(name);
    if (/^(0|-?[1-9]\d*)$/.test(value)) return BigInt(value);
    return value === "true" || (value !== "false" && value);
  };
  return new Map(entries.filter(({ name }) => !THROTTLE.test(name)).map((one) => [one.name, valueOf(one)]));
}

/** The config values that a cluster file specifies for one resource. */
export class WantedConfigs {
  readonly #table: Table;
  /** The wanted value of each config, by name. A null value resets the config to its default. */
  readonly #values = new Map<string, { readonly field: Field; readonly value: string | Secret | null }>();

  constructor(configs: Field | undefined, table: Table, sources: Sources) {
    this.#table = table;
    for (const [name, field] of configs?.entries() ?? []) {
      const near = misspelling(name, table);
      if (near !== null) throw field.invalid(`unknown config; did you mean ${near}?`);
      if (field.isBlank) {
        throw field.invalid('missing value; write null for the default, or "" for an empty string');
      }
      const isSecret = field.isMap || definitionIn(table, baseName(name))?.type === "password";
      const text = () => field.oneOrMore().map((one) => one.text()).join();
      this.#values.set(name, {
        field,
        value: field.isNull ? null : isSecret ? new Secret(field, sources) : text(),
      });
    }
  }

  /** Computes the changes for a resource. `own` lists the configs that are currently set on the resource itself. */
  changesOf(own: readonly ConfigEntry[], options: PlanOptions): PlannedConfig[] {
    const names = new Set(this.#values.keys());
    for (const { name, source } of options.prune ? own : []) {
      if (!THROTTLE.test(name) && !(source === "cluster" && name === ALWAYS_SET)) names.add(name);
    }
    return [...names].flatMap((name) =>
      this.#changeOf(name, own.find((one) => one.name === name), options) ?? []
    );
  }

  #changeOf(name: string, now: ConfigEntry | undefined, options: PlanOptions): PlannedConfig | null {
    const { field, value = null } = this.#values.get(name) ?? {};
    const before = now === undefined ? "default" : now.value ?? "secret";
    if (value === null) {
      return now === undefined ? null : { name, value, detail: `${name}: ${before} -> default` };
    }
    if (value instanceof Secret) {
      const stays = now !== undefined &&
        (now.value === null ? !value.overwrites(options) : now.value === value.need());
      return stays ? null : { name, value: value.need(), detail: `${name}: new secret` };
    }
    // An unchanged value is not validated. An older broker may hold a value that the current config definitions would
    // reject.
    if (value === now?.value) return null;
    const definition = definitionIn(this.#table, baseName(name));
    const plain = definition === undefined ? value : field!.parsed(() => plainValue(name, definition, value));
    if (plain === now?.value) return null;
    return {
      name,
      value: plain,
      detail: now === undefined ? `${name}: ${plain}` : `${name}: ${before} -> ${plain}`,
    };
  }
}

/** Plans the step that sets the wanted configs on a group or on all brokers. The brokers validate the changes first. */
export async function planConfigs(
  wanted: WantedConfigs,
  resource: ConfigResource,
  options: PlanOptions,
): Promise<Step[]> {
  const { cluster } = options;
  const changes = wanted.changesOf(await ownConfigs(cluster, resource), options);
  if (changes.length === 0) return [];
  await validateConfigs(cluster, resource, changes);
  const subject = resource.type === ResourceType.GROUP
    ? { kind: "group", name: resource.name } as const
    : { kind: "config", name: "all brokers" } as const;
  const details = changes.map(({ detail }) => detail);
  return [
    step(
      { action: "change", ...subject, details },
      () => setConfigs(cluster, resource, configsByName(changes)),
    ),
  ];
}

export const configsSection: Section = {
  read(section, sources) {
    const wanted = new WantedConfigs(section, brokerTable, sources);
    return (options) => section.requested(planConfigs(wanted, ALL_BROKERS, options));
  },
  export: async ({ cluster }, variables) =>
    exportedConfigs(await ownConfigs(cluster, ALL_BROKERS), variables),
};
