/** Plans a change of the configs of a topic, a group, one broker or all brokers. */

import {
  alterConfigs,
  type ConfigChange,
  type ConfigEntry,
  type ConfigResource,
  describeConfigs,
  resourceText,
  ResourceType,
} from "../../client/admin/configs.ts";
import type { Cluster } from "../../client/cluster.ts";
import { BrokerError, mustSucceed } from "../../client/errors.ts";
import { baseName } from "../../config/listeners/listener_prefix.ts";
import { definitionIn } from "../../config/table.ts";
import type { Change } from "../change.ts";
import { type Step, step } from "../plan.ts";
import { guardOwnState } from "../topics/own_state.ts";
import { lossesOf } from "./losses.ts";
import { sentValue, tableOf } from "./values.ts";

/** A config to set, or with a null value to reset. */
export interface WantedConfig extends ConfigChange {
  /** Whether the value must not be shown, whatever the type of the config. */
  readonly isSecret?: boolean;
}

/** The source that brokers report for a config that is set on the resource itself. */
export function ownSource({ type, name }: ConfigResource): ConfigEntry["source"] {
  if (type === ResourceType.TOPIC) return "topic";
  return type === ResourceType.GROUP ? "group" : name === "" ? "cluster" : "broker";
}

/**
 * Plans the step that changes some configs of a resource. With `hidesInherited`, the plan shows an old value only if it
 * is set on the resource itself. Throws if the change would destroy the cluster's own state, unless `force` is set.
 */
export async function configStep(
  cluster: Cluster,
  { resource, configs }: { readonly resource: ConfigResource; readonly configs: readonly WantedConfig[] },
  options: { readonly force?: boolean; readonly hidesInherited?: boolean } = {},
): Promise<Step> {
  const table = tableOf(resource);
  const sent = configs.map((one) => ({ ...one, value: one.value && sentValue(table, one.name, one.value) }));
  const source = ownSource(resource);
  const now = await readableConfigs(cluster, resource);
  // The resource "all brokers" has only the configs that are set for all. A broker knows the other values.
  const [broker] = source === "cluster" ? cluster.brokers.keys() : [];
  const effective = broker === undefined
    ? now
    : await readableConfigs(cluster, { type: resource.type, name: String(broker) });
  const losses = lossesOf(sent, effective ?? [], source === "cluster" ? ["broker", source] : [source]);
  if (source === "topic" && losses.length > 0) guardOwnState("delete records of", resource.name, options);
  const details = sent.map((config) => {
    const [own, inherited] = [now, effective].map((all) => all?.find(({ name }) => name === config.name));
    const before = own?.source === source ? own.value ?? "secret" : undefined;
    if (config.value === null) {
      return `${config.name}: ${now === null ? "unknown" : before ?? "default"} -> default`;
    }
    // An unknown config of a broker may be a password.
    const type = definitionIn(table, baseName(config.name))?.type ??
      (resource.type === ResourceType.BROKER && inherited === undefined ? "password" : "string");
    if (config.isSecret || inherited?.isSensitive || type === "password") return `${config.name}: new secret`;
    const shown = before ??
      (options.hidesInherited ? null : now === null ? "unknown" : inherited?.value ?? null);
    return `${config.name}: ${shown === null ? "" : `${shown} -> `}${config.value}`;
  });
  const change: Change = {
    action: "change",
    ...source === "cluster" ? { kind: "config", name: "all brokers" } : { kind: source, name: resource.name },
    details,
    ...losses.length > 0 && { risk: "data", warning: losses.join("; ") },
  };
  const send = async (validateOnly: boolean) =>
    mustSucceed(
      `cannot set the configs of ${resourceText(resource)}`,
      await alterConfigs(cluster, resource, sent, { validateOnly }),
    );
  return step(change, () => send(false), () => send(true));
}

/**
 * The configs of a resource; null if the broker refuses to describe them. The change may succeed anyway, for example
 * on a new topic that this broker has not heard of.
 */
async function readableConfigs(cluster: Cluster, resource: ConfigResource): Promise<ConfigEntry[] | null> {
  if (cluster.brokers.size === 0) await cluster.refresh([]);
  try {
    return await describeConfigs(cluster, resource, { synonyms: true });
  } catch (error) {
    if (error instanceof BrokerError) return null;
    throw error;
  }
}
