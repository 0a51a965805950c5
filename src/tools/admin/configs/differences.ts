/**
 * Warns when a described config is not the same on every broker. DescribeConfigs for a topic or for the cluster-wide
 * defaults is handled by one broker, but others may have a per-broker or static value. Other resources are not
 * checked.
 */

import {
  type ConfigEntry,
  type ConfigResource,
  describeConfigs,
  ResourceType,
} from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, isConnectionError } from "../../../client/errors.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { otherBrokers } from "../cluster/brokers.ts";
import { warningsOf } from "../fields.ts";

interface BrokerConfigs {
  readonly id: number;
  /** Null if the broker is down or refuses. */
  readonly entries: readonly ConfigEntry[] | null;
}

/** Adds a warning to each of a resource's `configs` whose value is not in effect on all of its brokers. */
export async function withDifferences(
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
  const isTopic = resource.type === ResourceType.TOPIC;
  if (!isTopic && !(resource.type === ResourceType.BROKER && resource.name === "")) return [];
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
