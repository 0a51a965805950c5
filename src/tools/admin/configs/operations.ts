/** The operations on the configs of topics, groups, one broker and all brokers. */

import { type ConfigResource, describeConfigs, ResourceType } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import {
  ClusterPermission,
  GroupPermission,
  type Permission,
  TopicPermission,
} from "../../../common/security/acl/permissions.ts";
import { brokerId, changesOf, configChanges, configEntry, groupId, topicName, warnings } from "../fields.ts";
import { changeOperation, operation } from "../operation.ts";
import { OperationError } from "../errors.ts";
import { boolean, list, type Shape, type ShapeOf, struct, withDefault } from "../schema.ts";
import { planOf } from "../plan.ts";
import { withDifferences } from "./differences.ts";
import { configStep } from "./step.ts";
import { force } from "../topics/own_state.ts";

/**
 * Throws if the resource is a broker that is not in the cluster's metadata. A request about a broker's configs must go
 * to that broker.
 */
async function mustBeRunning(cluster: Cluster, { type, name }: ConfigResource): Promise<void> {
  if (type !== ResourceType.BROKER || name === "") return;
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
  resourceOf: ({ topic }) => ({ type: ResourceType.TOPIC, name: topic }),
});

export const [describeGroupConfigs, alterGroupConfigs] = configOperations({
  name: "Group",
  noun: "a group",
  path: "/consumer-groups/{group}",
  permissions: GroupPermission,
  input: { group: groupId },
  resourceOf: ({ group }) => ({ type: ResourceType.GROUP, name: group }),
});

export const [describeBrokerConfigs, alterBrokerConfigs] = configOperations({
  name: "Broker",
  noun: "a broker",
  path: "/brokers/{broker}",
  permissions: ClusterPermission,
  input: { broker: brokerId },
  resourceOf: ({ broker }) => ({ type: ResourceType.BROKER, name: String(broker) }),
});

export const [describeClusterConfigs, alterClusterConfigs] = configOperations({
  name: "Cluster",
  noun: "all brokers",
  path: "/cluster",
  permissions: ClusterPermission,
  input: {},
  resourceOf: () => ({ type: ResourceType.BROKER, name: "" }),
});

/** The config values of a topic by name; empty if the cluster does not show them, for whatever reason. */
export async function readableTopicConfigs(
  cluster: Cluster,
  topic: string,
): Promise<Map<string, string | null>> {
  const configs = await describeConfigs(cluster, { type: ResourceType.TOPIC, name: topic }).catch(() => []);
  return new Map(configs.map(({ name, value }) => [name, value]));
}
