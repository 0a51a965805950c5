/** The operations on the configs of topics, groups, one broker and all brokers. */

import { defaultsOfNewTopic } from "../../../client/admin/topics.ts";
import { type ConfigEntry, type ConfigResource, describeConfigs } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, isConnectionError } from "../../../client/errors.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  ClusterPermission,
  GroupPermission,
  type Permission,
  TopicPermission,
} from "../../../common/security/acl/permissions.ts";
import { otherBrokers } from "../cluster/brokers.ts";
import { OperationError } from "../errors.ts";
import {
  brokerId,
  changesOf,
  configChanges,
  configEntry,
  groupId,
  topicName,
  warnings,
  warningsOf,
} from "../fields.ts";
import { changeOperation, operation } from "../operation.ts";
import { planOf } from "../plan.ts";
import { boolean, list, type Shape, type ShapeOf, struct, withDefault } from "../schema.ts";
import { force } from "../topics/own_state.ts";
import { configStep } from "./step.ts";

/**
 * Throws if the resource is a broker that is not in the cluster's metadata. A request about a broker's configs must go
 * to that broker.
 */
async function mustBeRunning(cluster: Cluster, { type, name }: ConfigResource): Promise<void> {
  if (type !== ConfigResourceType.BROKER || name === "") return;
  await cluster.refresh([]);
  if (!cluster.brokers.has(Number(name))) {
    throw new OperationError(
      "missing",
      `broker ${name} is not in the cluster's metadata: it is unknown or stopped`,
    );
  }
}

/** Creates the operations that describe and change the configs of one kind of resource. */
function configOperations<Fields extends Shape>(kind: {
  readonly name: string;
  readonly noun: string;
  readonly path: `/${string}`;
  readonly permissions: Readonly<Record<"DESCRIBE_CONFIGS" | "ALTER_CONFIGS", Permission>>;
  readonly input: Fields;
  resourceOf(input: ShapeOf<Fields>): ConfigResource;
}) {
  const { name, noun, path, permissions } = kind;
  const resourceOf = (input: object) => kind.resourceOf(input as ShapeOf<Fields>);
  const fields = kind.input as Record<never, never>;
  return [
    operation({
      name: `describe${name}Configs`,
      route: `GET ${path}/configs`,
      tag: "Configs",
      summary: `Lists the configs of ${noun}`,
      needs: [permissions.DESCRIBE_CONFIGS],
      input: {
        ...fields,
        documentation: withDefault(boolean({ description: "Include the documentation." }), false),
      },
      output: struct({ configs: list(configEntry), warnings }),
      run: async (cluster, input) => {
        const resource = resourceOf(input);
        await mustBeRunning(cluster, resource);
        return await withDifferences(cluster, resource, await describeConfigs(cluster, resource, input));
      },
    }),
    changeOperation({
      name: `alter${name}Configs`,
      route: `PATCH ${path}/configs`,
      tag: "Configs",
      summary: `Changes configs of ${noun}`,
      needs: [permissions.ALTER_CONFIGS],
      changesAccess: permissions === ClusterPermission,
      input: { ...fields, configs: configChanges, force },
      async plan(cluster, input) {
        const resource = resourceOf(input);
        await mustBeRunning(cluster, resource);
        const configs = changesOf(input.configs);
        return planOf(await configStep(cluster, { resource, configs }, input));
      },
    }),
  ] as const;
}

export const [describeTopicConfigs, alterTopicConfigs] = configOperations({
  name: "Topic",
  noun: "a topic",
  path: "/topics/{topic}",
  permissions: TopicPermission,
  input: { topic: topicName },
  resourceOf: ({ topic }) => ({ type: ConfigResourceType.TOPIC, name: topic }),
});

export const [describeGroupConfigs, alterGroupConfigs] = configOperations({
  name: "Group",
  noun: "a group",
  path: "/consumer-groups/{group}",
  permissions: GroupPermission,
  input: { group: groupId },
  resourceOf: ({ group }) => ({ type: ConfigResourceType.GROUP, name: group }),
});

export const [describeBrokerConfigs, alterBrokerConfigs] = configOperations({
  name: "Broker",
  noun: "a broker",
  path: "/brokers/{broker}",
  permissions: ClusterPermission,
  input: { broker: brokerId },
  resourceOf: ({ broker }) => ({ type: ConfigResourceType.BROKER, name: String(broker) }),
});

export const [describeClusterConfigs, alterClusterConfigs] = configOperations({
  name: "Cluster",
  noun: "all brokers",
  path: "/cluster",
  permissions: ClusterPermission,
  input: {},
  resourceOf: () => ({ type: ConfigResourceType.BROKER, name: "" }),
});

/** The config values of a topic by name; empty if the cluster does not show them, for whatever reason. */
export async function readableTopicConfigs(
  cluster: Cluster,
  topic: string,
): Promise<Map<string, string | null>> {
  const configs = await describeConfigs(cluster, { type: ConfigResourceType.TOPIC, name: topic }).catch(
    () => [],
  );
  return new Map(configs.map(({ name, value }) => [name, value]));
}

/** What a missing topic would get at its creation; null if the brokers refuse it, or are too old to tell. */
export function newTopicDefaults(cluster: Cluster, topic: string): ReturnType<typeof defaultsOfNewTopic> {
  return defaultsOfNewTopic(cluster, topic).catch(() => null);
}

// Warns when a described config is not the same on every broker. DescribeConfigs for a topic or for the cluster-wide
// defaults is handled by one broker, but others may have a per-broker or static value. Other resources are not
// checked.

interface BrokerConfigs {
  readonly id: number;
  /** Null if the broker is down or refuses. */
  readonly entries: readonly ConfigEntry[] | null;
}

/** Adds a warning to each of a resource's `configs` whose value is not in effect on all of its brokers. */
async function withDifferences(
  cluster: Cluster,
  resource: ConfigResource,
  configs: readonly ConfigEntry[],
): Promise<{ configs: (ConfigEntry & { warning?: string })[]; warnings?: string[] }> {
  const views = await viewsOf(cluster, resource);
  const silent = views.filter(({ entries }) => entries === null).map(({ id }) => id);
  return {
    configs: configs.map((one) => ({ ...one, ...differenceOf(one, views) })),
    ...warningsOf([
      silent.length === 0
        ? undefined
        : `not checked: whether broker ${
          silent.join(", ")
        } has other values; it is down or does not show them`,
    ]),
  };
}

async function viewsOf(cluster: Cluster, resource: ConfigResource): Promise<BrokerConfigs[]> {
  const isTopic = resource.type === ConfigResourceType.TOPIC;
  if (!isTopic && !(resource.type === ConfigResourceType.BROKER && resource.name === "")) return [];
  await cluster.refresh(isTopic ? [resource.name] : []);
  const topic = isTopic ? cluster.known(resource.name) : undefined;
  const running = [...cluster.brokers.keys()];
  const ids = new Set(
    topic?.partitions.flatMap(({ replicas }) => replicas) ??
      [...running, ...await otherBrokers(cluster, running)],
  );
  const entriesOn = (brokerId: number) =>
    describeConfigs(cluster, isTopic ? resource : { ...resource, name: String(brokerId) }, { brokerId })
      .catch((error) => {
        if (!(error instanceof BrokerError) && !isConnectionError(error)) throw error;
        // A broker that has not heard of a new topic has none of its records.
        return error instanceof BrokerError && error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
          ? []
          : null;
      });
  return await Promise.all(
    [...ids].sort((a, b) => a - b).map(async (id) => ({
      id,
      entries: cluster.brokers.has(id) ? await entriesOn(id) : null,
    })),
  );
}

/** Returns a warning only if a per-broker or static value explains the difference. Secrets are not compared. */
function differenceOf(
  shown: ConfigEntry,
  views: readonly BrokerConfigs[],
): { readonly warning: string } | null {
  const found = views.flatMap(({ id, entries }) =>
    entries?.filter(({ name }) => name === shown.name).map((one) => ({ ...one, id })) ?? []
  );
  if (shown.isSensitive || found.every(({ value }) => value === shown.value)) return null;
  // Values that all brokers share differ only until each broker has heard of the last change.
  const sources = [shown, ...found].map(({ source }) => source);
  const isOfOneBroker = sources.includes("broker") ||
    (sources.includes("file") && !sources.includes("cluster"));
  if (!isOfOneBroker || sources.includes("topic")) return null;
  const values = [...Map.groupBy(found, ({ value }) => value)].map(([value, same]) =>
    `${value ?? "no value"} on broker ${same.map(({ id }) => id).join(", ")}`
  );
  return { warning: `${shown.name} depends on the broker: ${values.join("; ")}` };
}
