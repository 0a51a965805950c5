/**
 * Handles the configs in a cluster file: topic configs, group configs, and the section `configs`, which applies to all
 * brokers.
 */

import { type ConfigEntry, type ConfigResource, describeConfigs } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, isConnectionError } from "../../../client/errors.ts";
import { baseName, policyPrefixOf } from "../../../common/config/listeners/listener_prefix.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { misspelling, plainValue } from "../../../common/config/sources/human_values.ts";
import { brokerTable, definitionIn, isCopiedBy, type Table } from "../../../common/config/table.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Change } from "../change.ts";
import { otherBrokers } from "../cluster/brokers.ts";
import { knownConfigs } from "../configs/known_configs.ts";
import { configStep, ownSource, type WantedConfig } from "../configs/step.ts";
import { isSameValue } from "../configs/values.ts";
import { type Attempt, mustBeAccepted, type Step } from "../plan.ts";
import { PARTITIONER_CONFIG } from "../topics/kept_partitioner.ts";
import type { Field } from "./field.ts";
import { readSecret, type Sources, type Variables } from "./secrets.ts";
import { isPruned, type PlanOptions, type Section, tellBeyond } from "./section.ts";

const ALL_BROKERS: ConfigResource = { type: ConfigResourceType.BROKER, name: "" };
/** The controller sets this config as the default for all brokers, and does not allow its removal (KIP-966). */
const ALWAYS_SET = "min.insync.replicas";

/**
 * Returns the configs that are set directly on the resource (a topic, a group or all brokers), without inherited and
 * default values.
 */
export async function ownConfigs(cluster: Cluster, resource: ConfigResource): Promise<ConfigEntry[]> {
  const source = ownSource(resource);
  return (await describeConfigs(cluster, resource)).filter((one) => one.source === source);
}

/**
 * Formats configs for an export: integers and booleans have no quotes, and a variable replaces each secret. Replication
 * throttles and the state of backups are left out.
 */
export function exportedConfigs(entries: readonly ConfigEntry[], variables: Variables): Map<string, unknown> {
  const valueOf = ({ name, value, isSensitive }: ConfigEntry) => {
    if (isSensitive || value === null) return variables.for(name);
    if (/^(0|-?[1-9]\d*)$/.test(value)) return BigInt(value);
    return value === "true" || (value !== "false" && value);
  };
  return new Map(
    entries.filter(({ name }) => isCopiedBy("clone", name)).map((one) => [one.name, valueOf(one)]),
  );
}

/** The config values that a cluster file specifies for one resource. */
export class WantedConfigs {
  readonly #table: Table;
  /** The wanted value of each config, by name. A null value resets the config to its default. */
  readonly #values = new Map<
    string,
    { readonly field: Field; readonly value: string | null; readonly isSecret: boolean }
  >();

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
        value: field.isNull ? null : isSecret ? readSecret(field, sources) : text(),
        isSecret,
      });
    }
  }

  get entries(): { readonly name: string; readonly value: string | null; readonly isSecret: boolean }[] {
    return [...this.#values].map(([name, { value, isSecret }]) => ({ name, value, isSecret }));
  }

  /**
   * The configs among `own` that the file does not name, and that pruning resets. A stored partitioner stays, because
   * the keys of a topic that has gained partitions no longer show it.
   */
  unnamed(own: readonly ConfigEntry[]): string[] {
    return own.filter(({ name, source }) =>
      !this.#values.has(name) && isCopiedBy("clone", name) && name !== PARTITIONER_CONFIG &&
      !(source === "cluster" && name === ALWAYS_SET)
    ).map(({ name }) => name);
  }

  /** Computes the changes for a resource. `own` lists the configs that are currently set on the resource itself. */
  changesOf(own: readonly ConfigEntry[], options: PlanOptions): WantedConfig[] {
    return [...this.#values.keys(), ...options.prune ? this.unnamed(own) : []].flatMap((name) =>
      this.#changeOf(name, own.find((one) => one.name === name)) ?? []
    );
  }

  /** Tells the user where a broker's own config hides a wanted one, because a cluster file changes no single broker. */
  async noteOverrides({ cluster, note }: PlanOptions): Promise<void> {
    if (this.#values.size === 0) return;
    await cluster.refresh([]);
    const running = [...cluster.brokers.keys()];
    for (const id of await otherBrokers(cluster, running)) {
      note(`the per-broker configs of broker ${id} were not compared: it is down`);
    }
    await mapConcurrently(running, async (id) => {
      const own = await ownConfigs(cluster, { type: ConfigResourceType.BROKER, name: String(id) }).catch(
        (error) => {
          if (!isConnectionError(error)) throw error;
          note(`the per-broker configs of broker ${id} were not compared: ${messageOf(error)}`);
          return [];
        },
      );
      for (const { name } of own) {
        const field = this.#values.get(name)?.field;
        if (field) {
          note(`warning: ${field.place}: broker ${id} has a value of its own, which stays in effect there`);
        }
      }
    });
  }

  /** Warns if `--prune` leaves a cluster-wide `min.insync.replicas` that differs from the brokers' static value. */
  async noteUnpruned(options: PlanOptions): Promise<void> {
    if (!isPruned(options, null) || this.#values.has(ALWAYS_SET)) return;
    const { cluster, note } = options;
    const kept = (await ownConfigs(cluster, ALL_BROKERS)).find(({ name }) => name === ALWAYS_SET);
    if (kept === undefined) return;
    const { effective } = await knownConfigs(cluster, ALL_BROKERS, []);
    // A broker does not show the stored value as its source while the controller chooses the value.
    const inherited = effective.map((all) =>
      all.find(({ name, source }) => name === ALWAYS_SET && source === "cluster")?.synonyms
        ?.find(({ source }) => source === "file" || source === "default")?.value
    );
    if (inherited.every((value) => value === undefined || value === kept.value)) return;
    note(
      `warning: --prune leaves ${ALWAYS_SET} at ${kept.value} for all brokers; name its value in the file`,
    );
  }

  #changeOf(name: string, now: ConfigEntry | undefined): WantedConfig | null {
    const { field, value = null, isSecret } = this.#values.get(name) ?? {};
    if (value === null) return now === undefined ? null : { name, value };
    // An unchanged value is not validated. An older broker may hold a value that the current config definitions would
    // reject. A value that the brokers hide cannot be compared, so it is always written.
    if (typeof now?.value === "string" && isSameValue(this.#table, name, [now.value, value])) return null;
    if (isSecret) return { name, value, isSecret };
    const definition = definitionIn(this.#table, baseName(name));
    if (definition !== undefined) field!.parsed(() => plainValue(name, definition, value));
    return { name, value };
  }
}

/** A step that changes configs, with what it was planned from. */
export interface ConfigsStep extends Step {
  readonly resource: ConfigResource;
  readonly configs: readonly WantedConfig[];
}

/**
 * Plans the step that gives a resource the wanted configs; no step if nothing differs. The brokers validate the changes
 * first. Configs that the file omits are reset only with `--prune`, and only if the resource is within `--scope`.
 * `implied` are further changes of configs that the file omits.
 */
export async function planConfigs(
  wanted: WantedConfigs,
  resource: ConfigResource,
  { implied = [], ...options }: PlanOptions & { readonly implied?: readonly WantedConfig[] },
): Promise<ConfigsStep[]> {
  const { cluster, force, defaults } = options;
  const prune = isPruned(options, resource.name === "" ? null : resource.name);
  const own = await ownConfigs(cluster, resource);
  tellBeyond(
    options,
    "config",
    wanted.unnamed(own).map((name) => `${name} of ${resource.name || "all brokers"}`),
  );
  const configs = [...wanted.changesOf(own, { ...options, prune }), ...implied];
  if (configs.length === 0) return [];
  const step = await configStep(
    cluster,
    { resource, configs },
    { force, defaults, hidesInherited: true, namesOverrides: true },
  );
  return await accepted([{ ...step, resource, configs }], options);
}

export const configsSection: Section = {
  read(section, sources) {
    const wanted = new WantedConfigs(section, brokerTable, sources);
    return async (options) => {
      await section.requested(wanted.noteOverrides(options));
      await section.requested(wanted.noteUnpruned(options));
      return await section.requested(planConfigs(wanted, ALL_BROKERS, options));
    };
  },
  export: async ({ cluster }, variables) =>
    exportedConfigs(await ownConfigs(cluster, ALL_BROKERS), variables),
};

// Validates the steps of a cluster file that also changes topic policies, which the controller does not know yet.

const CAVEAT = "not checked: the topic policies that this file changes";

/**
 * Throws if the brokers would refuse a step, and returns the steps. A violation of a topic's present policy does not
 * count if the file changes that policy, so that one file can raise a limit and use it.
 */
export async function accepted<S extends Step>(steps: readonly S[], options: PlanOptions): Promise<S[]> {
  const prefixes = (options.defaults ?? []).flatMap(({ name }) => policyPrefixOf(name) ?? []);
  const hasNewPolicy = ({ kind, name }: Change) =>
    kind === "topic" && prefixes.some((prefix) => name.startsWith(prefix));
  const excused = (attempt: Attempt): Attempt =>
    hasNewPolicy(attempt.change) && attempt.error instanceof BrokerError &&
      attempt.error.code === ErrorCode.POLICY_VIOLATION
      ? { ...attempt, error: null }
      : attempt;
  const checked = steps.map((step) => {
    const { changes, check, caveat = CAVEAT } = step;
    if (check === undefined || !changes.some(hasNewPolicy)) return step;
    const refuseAll = (error: unknown) =>
      error instanceof BrokerError ? changes.map((change) => ({ change, error })) : Promise.reject(error);
    return { ...step, caveat, check: async () => (await check().catch(refuseAll)).map(excused) };
  });
  await mustBeAccepted(options.cluster, checked);
  return checked;
}
