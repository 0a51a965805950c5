/** Reads what a restore point has besides records: the configs of the cluster, topics and groups, ACLs, quotas and users. */

import { ConfigResourceType } from "../../common/protocol/config_resources.ts";
import { isCopiedBy } from "../../common/config/table.ts";
import { ANY_ACL } from "../../tools/admin/access/resource.ts";
import { ownConfigs } from "../../tools/admin/cluster_file/configs.ts";
import { listAcls } from "../../client/admin/access/acls.ts";
import { listQuotas } from "../../client/admin/access/quotas.ts";
import { listUsers } from "../../client/admin/access/users.ts";
import { describeConfigs as describeResource, groupsWithConfigs } from "../../client/admin/configs.ts";
import type { Cluster, TopicMetadata } from "../../client/cluster.ts";
import { BrokerError, mustSucceed, NotServedError } from "../../client/errors.ts";
import { BrokerConfig } from "../../common/config/broker_config.ts";
import { ConfigSource } from "../../common/config/changes/describe.ts";
import { topicDefaultsOf } from "../../common/config/changes/inherited.ts";
import { RestoreConfig } from "../../common/core/backups.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";
import { configsToCopy } from "../importing/topic_configs.ts";
import { AUTOMATIC_REPLICAS, MIN_ISR } from "../../common/metadata/replication_marks.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { describeConfigs } from "../../common/protocol/messages/32_describe_configs.ts";
import { exportCredentials } from "../../common/protocol/own/backups.ts";
import type { Part, SavedClusterConfigs, SavedCredential, SavedSettings, SavedTopic } from "./point.ts";

const TOPICS_PER_REQUEST = 100;

export interface TopicSettings
  extends Pick<SavedTopic, "configs" | "inherited" | "hasAutomaticFactor" | "replicationFactor"> {
  /** Whether a restore has created the topic, and whether that is complete. */
  readonly restore: "none" | "running" | "done";
}

/** Reads the settings of topics, by name. The configs include the broker defaults that decide which records stay. */
export async function readTopicSettings(
  cluster: Cluster,
  topics: readonly TopicMetadata[],
): Promise<Map<string, TopicSettings>> {
  const settings = new Map<string, TopicSettings>();
  const defaults = topicDefaultsOf(BrokerConfig.of({}));
  for (let at = 0; at < topics.length; at += TOPICS_PER_REQUEST) {
    const some = topics.slice(at, at + TOPICS_PER_REQUEST);
    const { results } = await cluster.sendToAny(describeConfigs, {
      resources: some.map(({ name }) => ({
        resourceType: ConfigResourceType.TOPIC,
        resourceName: name,
        configurationKeys: null,
      })),
    });
    for (const { name, partitions } of some) {
      const result = results.find(({ resourceName }) => resourceName === name)!;
      mustSucceed(`cannot read the configs of topic "${name}"`, result);
      // A mirror leaves these to each cluster, but a restored topic gets them back.
      const local = result.configs.filter(({ name, configSource }) =>
        configSource === ConfigSource.topic && isCopiedBy("backup", name) && !isCopiedBy("mirror", name)
      );
      const isSet = (config: string) =>
        result.configs.some(({ name, value }) => name === config && (value === "true" || Number(value) > 0));
      const inherited = configsToCopy(
        result.configs.filter((one) => one.configSource !== ConfigSource.topic),
        defaults,
      );
      settings.set(name, {
        restore: isSet(RestoreConfig.isRunning) ? "running" : isSet(RestoreConfig.timeMs) ? "done" : "none",
        configs: Object.fromEntries([
          ...configsToCopy(result.configs, defaults),
          ...local.map(({ name, value }) => [name, value!] as const),
        ]),
        ...inherited.length > 0 && { inherited: inherited.map(([name]) => name) },
        hasAutomaticFactor: result.hasAutomaticFactor,
        // A partition has more replicas while it is reassigned.
        replicationFactor: partitions.reduce(
          (least, { replicas }) => Math.min(least, replicas.length),
          Infinity,
        ),
      });
    }
  }
  return settings;
}

/** Reads all parts that are not excluded. Throws if one is denied, and names the flag that excludes it. */
export async function readSettings(
  cluster: Cluster,
  excluded: readonly Part[],
): Promise<SavedSettings & { readonly hasHiddenUsers: boolean }> {
  const read = async <T>(part: Part, from: (cluster: Cluster) => Promise<T>): Promise<T | undefined> => {
    if (excluded.includes(part)) return undefined;
    return await from(cluster).catch((error) => {
      throw error instanceof BrokerError || error instanceof NotServedError
        ? unreadable(part, error.message)
        : error;
    });
  };
  const users = await read("users", readUsers);
  const settings = {
    groups: await read("groups", readGroupConfigs) ?? [],
    acls: await read("acls", readAcls) ?? [],
    quotas: await read("quotas", (cluster) => listQuotas(cluster, [])) ?? [],
    users: users ?? [],
    hasHiddenUsers: users === null,
  };
  const clusterConfigs = await read("cluster-configs", readClusterConfigs);
  return clusterConfigs === undefined ? settings : { ...settings, clusterConfigs };
}

export function unreadable(part: Part, reason: string): CommandError {
  return new CommandError(`cannot back up the ${part}: ${reason}; to leave them out, pass --exclude ${part}`);
}

async function readClusterConfigs(cluster: Cluster): Promise<SavedClusterConfigs> {
  const entries = (await ownConfigs(cluster, { type: ConfigResourceType.BROKER, name: "" }))
    .filter(({ name }) => isCopiedBy("clone", name));
  const configs = Object.fromEntries(
    entries.flatMap(({ name, value }) => value === null ? [] : [[name, value]]),
  );
  return {
    configs,
    inherited: MIN_ISR in configs && await isMinIsrInherited(cluster) ? [MIN_ISR] : [],
    hidden: entries.filter(({ value }) => value === null).map(({ name }) => name),
  };
}

/** The controller stores a cluster-wide `min.insync.replicas` also if no user has set one (KIP-966). */
async function isMinIsrInherited(cluster: Cluster): Promise<boolean> {
  await cluster.refresh([]);
  const [brokerId = -1] = cluster.brokers.keys();
  const entries = await describeResource(
    cluster,
    { type: ConfigResourceType.BROKER, name: String(brokerId) },
    { synonyms: true },
  );
  const entryOf = (config: string) => entries.find(({ name }) => name === config);
  const { source, value, synonyms = [] } = entryOf(MIN_ISR) ?? {};
  if (source !== "cluster") return true;
  const inFile = synonyms.find(({ source }) => source === "file");
  if (inFile !== undefined) return value === inFile.value;
  // Here the broker would show the automatic value as a default, unless a user had set this one.
  const wouldBeAutomatic = entryOf("default.replication.automatic")?.value === "true" &&
    Number(entryOf("default.replication.factor")?.value) >= AUTOMATIC_REPLICAS;
  return value === "1" && !wouldBeAutomatic;
}

async function readGroupConfigs(cluster: Cluster): Promise<SavedSettings["groups"]> {
  // Brokers that cannot list these groups are older than share groups, whose configs matter here.
  return await mapConcurrently(await groupsWithConfigs(cluster) ?? [], async (name) => {
    const entries = await ownConfigs(cluster, { type: ConfigResourceType.GROUP, name });
    return { name, configs: Object.fromEntries(entries.map(({ name, value }) => [name, value ?? ""])) };
  });
}

function readAcls(cluster: Cluster): Promise<SavedSettings["acls"]> {
  return listAcls(cluster, ANY_ACL).catch((error) => {
    if (error instanceof BrokerError && error.code === ErrorCode.SECURITY_DISABLED) return [];
    throw error;
  });
}

/** Returns null if the cluster has users, but its brokers never reveal their credentials. */
async function readUsers(cluster: Cluster): Promise<SavedCredential[] | null> {
  if ((await listUsers(cluster)).length === 0) return [];
  const response = await cluster.sendToAny(exportCredentials, {}).catch((error) => {
    if (error instanceof NotServedError) return null;
    throw error;
  });
  if (response === null) return null;
  mustSucceed("cannot read their credentials", response);
  return response.credentials.map(({ name, mechanism, iterations, salt, storedKey, serverKey }) => ({
    name,
    mechanism,
    iterations,
    salt: salt.toBase64(),
    storedKey: storedKey.toBase64(),
    serverKey: serverKey.toBase64(),
  }));
}
