/** Reads and changes the configs of topics, brokers, broker loggers, groups and client metrics. */

import { ConfigResourceType } from "../../common/protocol/config_resources.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { describeConfigs as describeConfigsApi } from "../../common/protocol/messages/32_describe_configs.ts";
import { incrementalAlterConfigs as alterConfigsApi } from "../../common/protocol/messages/44_incremental_alter_configs.ts";
import { listConfigResources } from "../../common/protocol/messages/74_list_config_resources.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError, isConnectionError, mustSucceed, NotServedError } from "../errors.ts";
import { featureLevel } from "../features.ts";
import { callController, type Outcome } from "./call.ts";

export interface ConfigResource {
  readonly type: number;
  /** The name of the resource. For a broker, this is its id as a string. */
  readonly name: string;
}

/** Whether the resource belongs to one broker; requests about it go to that broker. */
function isOfOneBroker({ type, name }: ConfigResource): boolean {
  return type === ConfigResourceType.BROKER_LOGGER || (type === ConfigResourceType.BROKER && name !== "");
}

/** Formats a resource for use in a message, such as `topic "orders"` or `broker 1`. */
export function resourceText({ type, name }: ConfigResource): string {
  if (type === ConfigResourceType.TOPIC) return `topic "${name}"`;
  if (type === ConfigResourceType.GROUP) return `group "${name}"`;
  if (type === ConfigResourceType.CLIENT_METRICS) return `client metrics "${name}"`;
  return name === "" ? "all brokers" : `broker ${name}`;
}

/** The possible sources of a config value, in the order of Kafka's numeric codes. */
const sources = [
  "unknown",
  "topic",
  "broker",
  "cluster",
  "file",
  "default",
  "broker logger",
  "client metrics",
  "group",
] as const;
export type ConfigSource = (typeof sources)[number];

export interface ConfigEntry {
  readonly name: string;
  /** The config's value; null if it is sensitive or unset. */
  readonly value: string | null;
  readonly source: ConfigSource;
  readonly isReadOnly: boolean;
  readonly isSensitive: boolean;
  /** The description of the config. Set only if the option `documentation` was given. */
  readonly documentation?: string | null;
  /**
   * The settings that give the config a value, the effective one first. Set only if the option `synonyms` was given.
   */
  readonly synonyms?: readonly Pick<ConfigEntry, "name" | "value" | "source">[];
}

interface DescribeOptions {
  readonly documentation?: boolean;
  readonly synonyms?: boolean;
  /** The broker to ask. A topic inherits from the broker that describes it. */
  readonly brokerId?: number | undefined;
  /** Whether the caller can do without a broker's configs, so that their refusal is not logged as a denial. */
  readonly isOptional?: boolean;
}

/** Returns the configs of a resource, sorted by name. Throws `BrokerError` if the resource does not exist. */
export async function describeConfigs(
  cluster: Cluster,
  { type, name }: ConfigResource,
  { documentation = false, synonyms = false, brokerId, isOptional = false }: DescribeOptions = {},
): Promise<ConfigEntry[]> {
  const request = {
    includeDocumentation: documentation,
    includeSynonyms: synonyms,
    isOptional,
    resources: [{ resourceType: type, resourceName: name, configurationKeys: null }],
  };
  const askedId = isOfOneBroker({ type, name }) ? Number(name) : brokerId;
  const response = askedId === undefined
    ? await cluster.sendToAny(describeConfigsApi, request)
    : await cluster.send(askedId, describeConfigsApi, request);
  const result = response.results[0] ?? { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, configs: [] };
  await mustSupportConfigs(cluster, type, result);
  mustSucceed(`cannot describe the configs of ${resourceText({ type, name })}`, result);
  return result.configs.map((one): ConfigEntry => ({
    name: one.name,
    value: one.value,
    source: sources[one.configSource] ?? "unknown",
    isReadOnly: one.readOnly,
    isSensitive: one.isSensitive,
    ...documentation && { documentation: one.documentation ?? null },
    ...synonyms && {
      synonyms: one.synonyms.map(({ name, value, source }) => ({
        name,
        value,
        source: sources[source] ?? "unknown",
      })),
    },
  })).sort((a, b) => a.name < b.name ? -1 : 1);
}

/**
 * The groups that have configs of their own, sorted; null when the brokers cannot list them (KIP-1142). With
 * `onlyVisibleGroups`, Sluice lists those that the user may see, instead of requiring a permission on the cluster.
 */
export async function groupsWithConfigs(
  cluster: Cluster,
  { onlyVisibleGroups = false } = {},
): Promise<string[] | null> {
  await cluster.refresh([]);
  const [brokerId = -1] = cluster.brokers.keys();
  const connection = await cluster.connectionTo(brokerId);
  if ((connection.versionsOf(listConfigResources)?.max ?? 0) < 1) return null;
  const response = await connection.send(listConfigResources, {
    resourceTypes: [ConfigResourceType.GROUP],
    onlyVisibleGroups,
  });
  mustSucceed("cannot list the groups with configs", response);
  return response.configResources.map(({ resourceName }) => resourceName).sort();
}

/**
 * Returns the value of one config for each of `topics`. A topic is omitted, without an error, if it does not exist, has
 * no value, or the user may not read its configs.
 */
export async function topicConfigValues(
  cluster: Cluster,
  topics: readonly string[],
  config: string,
): Promise<Map<string, string>> {
  const values = new Map<string, string>();
  if (topics.length === 0) return values;
  const response = await cluster.sendToAny(describeConfigsApi, {
    resources: topics.map((resourceName) => ({
      resourceType: ConfigResourceType.TOPIC,
      resourceName,
      configurationKeys: [config],
    })),
  });
  for (const { resourceName, configs } of response.results) {
    const value = configs.find((one) => one.name === config)?.value ?? null;
    if (value !== null) values.set(resourceName, value);
  }
  return values;
}

/** Returns those of `topics` whose replication factor nobody has named. Kafka reports none. */
export async function topicsWithAutomaticFactor(
  cluster: Cluster,
  topics: readonly string[],
): Promise<Set<string>> {
  if (topics.length === 0) return new Set();
  const { results } = await cluster.sendToAny(describeConfigsApi, {
    resources: topics.map((resourceName) => ({
      resourceType: ConfigResourceType.TOPIC,
      resourceName,
      configurationKeys: ["min.insync.replicas"],
    })),
  });
  return new Set(results.filter((one) => one.hasAutomaticFactor).map(({ resourceName }) => resourceName));
}

/** Returns the values of some configs on one broker, by topic and name. A topic that it does not describe has none. */
export async function topicConfigsOn(
  cluster: Cluster,
  brokerId: number,
  { topics, names }: { readonly topics: readonly string[]; readonly names: readonly string[] },
): Promise<Map<string, Map<string, string | undefined>>> {
  const configurationKeys = [...names];
  const { results } = await cluster.send(brokerId, describeConfigsApi, {
    resources: topics.map((resourceName) => ({
      resourceType: ConfigResourceType.TOPIC,
      resourceName,
      configurationKeys,
    })),
  });
  return new Map(results.map(({ resourceName, configs }) => [
    resourceName,
    new Map(configs.map(({ name, value }) => [name, value ?? undefined])),
  ]));
}

/** The value of one config of a topic; undefined if the topic is missing, or the user may not read its configs. */
export async function topicConfigValue(
  cluster: Cluster,
  topic: string,
  config: string,
): Promise<string | undefined> {
  return (await topicConfigValues(cluster, [topic], config)).get(topic);
}

/**
 * Reads the value of one config from the broker itself; null if it has no value there, or the broker rejects the
 * request.
 */
export async function brokerConfigValue(
  cluster: Cluster,
  brokerId: number,
  config: string,
): Promise<string | null> {
  const { results } = await cluster.send(brokerId, describeConfigsApi, {
    resources: [{
      resourceType: ConfigResourceType.BROKER,
      resourceName: String(brokerId),
      configurationKeys: [config],
    }],
    isOptional: true,
  });
  return results[0]?.configs.find((one) => one.name === config)?.value ?? null;
}

/**
 * Reads the value of one config from the first broker that responds, beginning with `preferredId`. Returns null if that
 * broker does not tell it, and throws if none responds.
 */
export async function anyBrokerConfigValue(
  cluster: Cluster,
  config: string,
  preferredId?: number,
): Promise<string | null> {
  const brokerIds = [...cluster.brokers.keys()].sort((a, b) =>
    Number(b === preferredId) - Number(a === preferredId)
  );
  for (const brokerId of brokerIds) {
    try {
      return await brokerConfigValue(cluster, brokerId, config);
    } catch (error) {
      if (error instanceof NotServedError) return null;
      if (!isConnectionError(error) || brokerId === brokerIds.at(-1)) throw error;
    }
  }
  return null;
}

export interface ConfigChange {
  readonly name: string;
  /** Null resets the config to its default. */
  readonly value: string | null;
}

const SET = 0;
const DELETE = 1;

/**
 * Changes some configs of a resource and keeps the others (KIP-339). A request about one broker normally goes to that
 * broker. If the broker might be down, set `byController` to send the request to the controller instead.
 */
export async function alterConfigs(
  cluster: Cluster,
  { type, name }: ConfigResource,
  changes: readonly ConfigChange[],
  options: { readonly byController?: boolean; readonly validateOnly?: boolean } = {},
): Promise<Outcome> {
  const configs = changes.map(({ name, value }) => ({
    name,
    value,
    configOperation: value === null ? DELETE : SET,
  }));
  const request = {
    resources: [{ resourceType: type, resourceName: name, configs }],
    validateOnly: options.validateOnly ?? false,
  };
  const response = isOfOneBroker({ type, name }) && options.byController !== true
    ? await cluster.send(Number(name), alterConfigsApi, request)
    : await callController(cluster, alterConfigsApi, request);
  const { errorCode = ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage = null } = response.responses[0] ?? {};
  await mustSupportConfigs(cluster, type, { errorCode });
  return { name, errorCode, errorMessage };
}

/** Explains a refusal by a Kafka that has no group configs. Such a broker only reports an invalid request. */
async function mustSupportConfigs(
  cluster: Cluster,
  type: number,
  { errorCode }: { readonly errorCode: number },
): Promise<void> {
  if (type !== ConfigResourceType.GROUP || errorCode !== ErrorCode.INVALID_REQUEST) return;
  if (await featureLevel(cluster, "group.version") > 0) return;
  throw new BrokerError("cannot use group configs", errorCode, "they need Kafka 4.0 or later");
}
