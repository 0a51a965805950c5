/**
 * Reads the configs that are in effect on a resource, so that a plan can show old values and predict data loss. Brokers
 * may have their own defaults, so the effective value can differ from broker to broker.
 */

import {
  type ConfigChange,
  type ConfigEntry,
  type ConfigResource,
  describeConfigs,
} from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, isConnectionError } from "../../../client/errors.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { otherBrokers } from "../cluster/brokers.ts";
import { decidesLoss } from "../../../common/config/changes/losses.ts";

export interface KnownConfigs {
  /** The DescribeConfigs result for the resource; null if the broker refused the request. */
  readonly now: readonly ConfigEntry[] | null;
  /**
   * One list of effective configs for each of `askedIds`, empty if that broker did not return them. If no broker had to
   * be queried, the only list is that of `now`.
   */
  readonly effective: readonly (readonly ConfigEntry[])[];
  /** The brokers that were asked, in the order of `effective`. */
  readonly askedIds: readonly number[];
  /** The brokers that would have been queried, but are down. */
  readonly downIds: readonly number[];
}

const broker = (id: number): ConfigResource => ({ type: ConfigResourceType.BROKER, name: String(id) });

/** Reads what a plan of these changes needs to know. For a topic, the caller has fetched its metadata. */
export async function knownConfigs(
  cluster: Cluster,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
): Promise<KnownConfigs> {
  if (cluster.brokers.size === 0) await cluster.refresh([]);
  const now = await readableConfigs(cluster, resource);
  const brokerIds = await brokersToAsk(cluster, resource, { now, changes });
  const downIds = brokerIds.filter((id) => !cluster.brokers.has(id));
  const askedIds = brokerIds.filter((id) => !downIds.includes(id));
  const views = await Promise.all(askedIds.map((id) => configsOn(cluster, resource, id)));
  return {
    now,
    askedIds,
    downIds,
    effective: views.length > 0 ? views : [withCoarseRetention(now ?? [], now ?? [])],
  };
}

/** The configs in effect on one broker: those of a topic, or else its own. Empty if they cannot be read. */
export async function configsOn(
  cluster: Cluster,
  resource: ConfigResource,
  brokerId: number,
): Promise<ConfigEntry[]> {
  const ofBroker = await readableConfigs(cluster, broker(brokerId), brokerId) ?? [];
  const isTopic = resource.type === ConfigResourceType.TOPIC;
  const entries = isTopic ? await readableConfigs(cluster, resource, brokerId) ?? [] : ofBroker;
  return withCoarseRetention(entries, ofBroker);
}

/**
 * The resource "all brokers" shows only what is set for all, so each broker is asked. The replicas of a topic are asked
 * if it inherits, before or after the change, a value that decides which records it keeps.
 */
async function brokersToAsk(
  cluster: Cluster,
  { type, name }: ConfigResource,
  { now, changes }: Pick<KnownConfigs, "now"> & { readonly changes: readonly ConfigChange[] },
): Promise<number[]> {
  if (type === ConfigResourceType.BROKER && name === "") {
    const running = [...cluster.brokers.keys()];
    return [...running, ...changes.length > 0 ? await otherBrokers(cluster, running) : []];
  }
  if (type !== ConfigResourceType.TOPIC || now === null) return [];
  const inherits = ({ name, value }: ConfigChange) =>
    decidesLoss(name) && (value === null || now.find((one) => one.name === name)?.source !== "topic");
  if (!changes.some(inherits)) return [];
  return [...new Set(cluster.known(name)?.partitions.flatMap(({ replicas }) => replicas))].sort((a, b) =>
    a - b
  );
}

/** Adds a broker's retention in minutes and hours to the synonyms of the retention, which Kafka lists without them. */
function withCoarseRetention(
  entries: readonly ConfigEntry[],
  ofBroker: readonly ConfigEntry[],
): ConfigEntry[] {
  const coarse = ["log.retention.minutes", "log.retention.hours"]
    .flatMap((wanted) => ofBroker.filter(({ name }) => name === wanted));
  return entries.map((one) =>
    /^(log\.)?retention\.ms$/.test(one.name) ? { ...one, synonyms: [...one.synonyms ?? [], ...coarse] } : one
  );
}

/**
 * The configs of a resource; null if the broker refuses to describe them, or if the one with `brokerId` is down. The
 * change may succeed anyway, for example on a new topic that this broker has not heard of.
 */
export async function readableConfigs(
  cluster: Cluster,
  resource: ConfigResource,
  brokerId?: number,
): Promise<ConfigEntry[] | null> {
  try {
    return await describeConfigs(cluster, resource, { synonyms: true, brokerId, isOptional: true });
  } catch (error) {
    if (error instanceof BrokerError || (brokerId !== undefined && isConnectionError(error))) return null;
    throw error;
  }
}
