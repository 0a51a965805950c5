/**
 * Predicts whether a reassignment, a leader election or a move between disks deletes records. Sluice brokers can limit
 * retention to a percentage of the disk, so a partition may keep less on its destination. Plans show the results as
 * warnings.
 */

import { describeLogDirs, type LogDirDescription } from "../../../client/admin/cluster.ts";
import { brokerConfigValue, topicConfigsOn } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import {
  addLog,
  BROKER_PERCENT,
  type BrokerDisks,
  DISK_CONFIGS,
  diskLoss,
  hasDiskLimit,
  type SizedLog,
} from "../../../common/config/changes/disk_losses.ts";
import { isConnectionError } from "../../../client/errors.ts";

/** A partition that a broker gets or begins to lead, or with `directory` one that it moves to another disk. */
export interface Arrival extends TopicPartition {
  readonly brokerId: number;
  /** The broker from whose replica the partition's size is read. */
  readonly sourceId: number;
  readonly directory?: string;
}

export interface DiskLosses {
  /** A sentence for each arrival that deletes records. */
  readonly losses: ReadonlyMap<Arrival, string>;
  /** The brokers that did not report their limits or sizes. An id may repeat. */
  readonly unchecked: readonly number[];
}

/**
 * Checks the arrivals in their order, so that each counts the earlier ones. Destinations that are down or have no such
 * limit are skipped, and do not appear in `unchecked`.
 */
export async function diskLosses(cluster: Cluster, arrivals: readonly Arrival[]): Promise<DiskLosses> {
  const losses = new Map<Arrival, string>();
  const unchecked: number[] = [];
  let directories: LogDirDescription[] | undefined;
  let logs: ReadonlyMap<string, SizedLog> | undefined;
  for (const [id, some] of Map.groupBy(arrivals, ({ brokerId }) => brokerId)) {
    if (!cluster.brokers.has(id)) continue;
    try {
      // Apache Kafka has no such limits.
      const percent = await brokerConfigValue(cluster, id, BROKER_PERCENT);
      if (percent === null) continue;
      const read = (logs: readonly TopicPartition[], disks: BrokerDisks["disks"]) =>
        brokerDisks(cluster, id, { percent: Number(percent), disks, topics: logs.map(({ topic }) => topic) });
      const limits = await read(some, []);
      const limited = some.filter(({ topic }) => hasDiskLimit(limits, topic));
      if (limited.length === 0) continue;
      directories ??= await describeLogDirs(cluster);
      logs ??= new Map(
        directories.flatMap(({ replicas }) => replicas).map((
          one,
        ) => [`${one.brokerId} ${keyOf(one)}`, sized(one)]),
      );
      const own = directories.filter((one) => one.brokerId === id && !one.isOffline);
      if (own.length === 0) unchecked.push(id);
      const broker = await read([...limited, ...own.flatMap(({ replicas }) => replicas)], own.map(usedDisk));
      for (const one of limited) {
        const log = logs.get(`${one.sourceId} ${keyOf(one)}`);
        if (log === undefined && one.directory === undefined) unchecked.push(one.sourceId);
        if (log === undefined) continue;
        const loss = diskLoss(broker, log, one.directory);
        if (loss !== null) losses.set(one, `on broker ${id}, ${loss}`);
        addLog(broker, log, one.directory);
      }
    } catch (error) {
      if (!isConnectionError(error)) throw error;
      unchecked.push(id);
    }
  }
  return { losses, unchecked };
}

async function brokerDisks(
  cluster: Cluster,
  brokerId: number,
  { topics, ...facts }: Omit<BrokerDisks, "configOf"> & { readonly topics: readonly string[] },
): Promise<BrokerDisks> {
  const configs = await topicConfigsOn(cluster, brokerId, {
    topics: [...new Set(topics)],
    names: DISK_CONFIGS,
  });
  return { ...facts, configOf: (topic, name) => configs.get(topic)?.get(name) };
}

function usedDisk({ path, totalBytes, isCordoned, replicas }: LogDirDescription) {
  return { id: path, totalBytes, isCordoned, logs: new Map(replicas.map((one) => [keyOf(one), sized(one)])) };
}

function sized(replica: TopicPartition & { readonly sizeBytes: number }): SizedLog {
  return { name: keyOf(replica), topic: replica.topic, sizeBytes: replica.sizeBytes };
}
