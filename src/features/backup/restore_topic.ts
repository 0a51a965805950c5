/**
 * Creates a topic of a restore point in a running Sluice cluster, with the same offsets. The topic
 * takes no records from producers until it is complete.
 */

import { alterConfigs, topicConfigsOn, topicConfigValue } from "../../client/admin/configs.ts";
import { createTopics, defaultsOfNewTopic, deleteTopics, type NewTopic } from "../../client/admin/topics.ts";
import type { Cluster } from "../../client/cluster.ts";
import { mustSucceed } from "../../client/errors.ts";
import { SHARE_PROTOCOL } from "../../client/group/start_offsets.ts";
import { askLeaders } from "../../client/leaders.ts";
import { BrokerConfig } from "../../common/config/broker_config.ts";
import { INHERITED_CONFIGS, topicDefaultsOf } from "../../common/config/changes/inherited.ts";
import { ConfigResourceType } from "../../common/protocol/config_resources.ts";
import { RestoreConfig } from "../../common/core/backups.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { messageOf } from "../../common/core/errors.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { restoreRecords } from "../../common/protocol/own/backups.ts";
import type { Encodable } from "../../common/protocol/schema.ts";
import { BatchCursor } from "../../common/records/batch.ts";
import { restoreGroup, type SavedGroup } from "../../tools/admin/groups/saved_offsets.ts";
import { holdsOwnState } from "../../tools/admin/topics/own_state.ts";
import { retireProducers, type SnapshotPartition } from "../restore/snapshot.ts";
import type { SavedTopic } from "./point.ts";
import { restoredConfigs } from "./restore.ts";
import { type ConfiguredGroup, idleGroups, NO_GROUPS_ADVICE, restoreConfigs } from "./restore_groups.ts";

const PROTECTION = "deletion.protection";
const PARTITIONS = { atOnce: 3 };

const isQueue = ({ type }: SavedGroup) => type === SHARE_PROTOCOL;

export interface RestoredTopic extends Omit<SavedTopic, "id" | "partitions"> {
  readonly partitions: readonly Pick<SnapshotPartition, "startOffset" | "log">[];
  /** The groups that get their offsets in the topic back. */
  readonly groups: readonly ConfiguredGroup[];
}

export interface TopicOptions {
  readonly cluster: Cluster;
  readonly name: string;
  /** Whether only to check that the topic could be created. */
  readonly dryRun: boolean;
  readonly warn: (text: string) => void;
}

export interface TopicOutcome {
  /** The groups that have their offsets back, or would get them. */
  readonly groups: readonly string[];
  /** Why other groups have not, although they had no members when the restore began. */
  readonly problems: readonly string[];
}

/** Deletes the topic again if the restore fails, so that it can be repeated and occupies no space. */
export async function restoreTopic(saved: RestoredTopic, options: TopicOptions): Promise<TopicOutcome> {
  const { cluster, name, warn } = options;
  const topic = await planTopic(saved, options);
  const groups = await idleGroups(cluster, saved.groups, warn);
  if (options.dryRun) return { groups: groups.map(({ group }) => group), problems: [] };
  const [created] = await createTopics(cluster, [topic]);
  mustSucceed(`cannot create topic "${name}"`, created!);
  const { topicId } = created!;
  let problems: (string | null)[];
  try {
    await cluster.topic(name);
    await mapConcurrently(groups, (group) => restoreConfigs(cluster, group));
    // Workers get no jobs during the copy, and one that has joined by its end would keep its queue from being set.
    await mapConcurrently(groups.filter(isQueue), async (queue) => {
      const problem = await restoreGroup(cluster, queue);
      if (problem !== null) throw new CommandError([problem, NO_GROUPS_ADVICE]);
    });
    await copyRecords(cluster, saved, { topic: name, topicId });
    problems = await mapConcurrently(
      groups,
      (group) => isQueue(group) ? Promise.resolve(null) : restoreGroup(cluster, group),
    );
  } catch (error) {
    await deleteIncomplete(topicId, options);
    throw error;
  }
  const outcome = await alterConfigs(cluster, { type: ConfigResourceType.TOPIC, name }, [
    { name: RestoreConfig.isRunning, value: null },
    { name: PROTECTION, value: saved.configs[PROTECTION] ?? null },
    { name: RestoreConfig.timeMs, value: String(cluster.options.clock.wallMs()) },
  ]);
  mustSucceed(`cannot open topic "${name}" for producers`, outcome);
  await untilWritable(cluster, name);
  return {
    groups: groups.filter((_, index) => problems[index] === null).map(({ group }) => group),
    problems: problems.filter((problem) => problem !== null),
  };
}

async function copyRecords(
  cluster: Cluster,
  { partitions }: RestoredTopic,
  target: { readonly topic: string; readonly topicId: string },
): Promise<void> {
  await mapConcurrently(partitions.entries(), async ([partition, { startOffset, log }]) => {
    const place = { ...target, partition };
    let offset = startOffset;
    for await (const records of log()) {
      retireProducers(records);
      await append(cluster, { ...place, startOffset, offset, records, isLast: false });
      for (const batch = new BatchCursor(records); batch.next();) offset = batch.nextOffset;
    }
    await append(cluster, { ...place, startOffset, offset, records: new Uint8Array(0), isLast: true });
  }, PARTITIONS);
}

/** A failure is only a warning here, because the caller reports the error that has ended the restore. */
async function deleteIncomplete(topicId: string, { cluster, name, warn }: TopicOptions): Promise<void> {
  try {
    mustSucceed("the deletion was refused", (await deleteTopics(cluster, [name], [topicId]))[0]!);
  } catch (error) {
    warn(`topic "${name}" is incomplete; delete it before you try again (${messageOf(error)})`);
  }
}

/** Returns the topic to create. Throws if it exists, or if the cluster would refuse it. */
async function planTopic(saved: RestoredTopic, { cluster, name, warn }: TopicOptions): Promise<NewTopic> {
  if (holdsOwnState(name) && name !== saved.name) {
    throw new CommandError(
      `topic "${name}" is internal, and cannot get the records of topic "${saved.name}"`,
    );
  }
  await cluster.refresh([]);
  for (const brokerId of cluster.brokers.keys()) {
    if ((await cluster.connectionTo(brokerId)).versionsOf(restoreRecords)) continue;
    throw new CommandError(
      `broker ${brokerId} cannot store records at given offsets, because it is Apache Kafka or an older Sluice; ` +
        "restore into a new data directory with --data-dir",
    );
  }
  const configs = restoredConfigs(saved, { nowMs: cluster.options.clock.wallMs(), warn });
  // An incomplete topic must stay deletable, so its protection is set at the end.
  configs.delete(PROTECTION);
  // The topic goes on following the brokers wherever they give it the value that it had inherited. A point leaves out
  // the values that are built in, which these brokers may have changed.
  const defaults = holdsOwnState(name) ? null : await defaultsOfNewTopic(cluster, name);
  const builtIn = topicDefaultsOf(BrokerConfig.of({}));
  for (const config of defaults === null ? [] : INHERITED_CONFIGS) {
    if (config in saved.configs && !saved.inherited?.includes(config)) continue;
    const value = configs.get(config) ?? builtIn.get(config)!;
    if (defaults!.configs.get(config) === value) configs.delete(config);
    else configs.set(config, value);
  }
  configs.set(RestoreConfig.isRunning, "true");
  const validate = async (replicationFactor: number) => {
    const topic = { name, partitions: saved.partitions.length, replicationFactor, configs: [...configs] };
    return { topic, ...(await createTopics(cluster, [topic], { validateOnly: true }))[0]! };
  };
  let checked = await validate(saved.hasAutomaticFactor ? -1 : saved.replicationFactor);
  if (checked.errorCode === ErrorCode.INVALID_REPLICATION_FACTOR && !saved.hasAutomaticFactor) {
    warn(
      `the cluster has fewer than ${saved.replicationFactor} brokers, so the topic gets the default number of replicas`,
    );
    checked = await validate(-1);
  }
  if (checked.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) {
    throw new CommandError(
      await topicConfigValue(cluster, name, RestoreConfig.isRunning) === "true"
        ? `topic "${name}" is being restored; if that restore has ended, delete the topic and try again`
        : `topic "${name}" exists, and is never overwritten; choose another name with --as`,
    );
  }
  mustSucceed(`cannot create topic "${name}"`, checked);
  return checked.topic;
}

async function append(
  cluster: Cluster,
  { topic, ...request }: Encodable<typeof restoreRecords.request> & { readonly topic: string },
): Promise<void> {
  await askLeaders(cluster, [{ topic, partition: request.partition }], {
    action: "restore the records",
    timeoutMs: cluster.options.requestTimeoutMs,
    async ask(brokerId) {
      const { errorCode } = await cluster.send(brokerId, restoreRecords, request);
      return [{ errorCode, result: null }];
    },
  });
}

/** Waits until each leader has learned that the restore is over, because producers do not retry its refusal. */
async function untilWritable(cluster: Cluster, topic: string): Promise<void> {
  const places = (await cluster.topic(topic)).partitions.map(({ index }) => ({ topic, partition: index }));
  await askLeaders(cluster, places, {
    action: "open the topic for producers",
    timeoutMs: cluster.options.requestTimeoutMs,
    async ask(brokerId, led) {
      const configs = await topicConfigsOn(cluster, brokerId, {
        topics: [topic],
        names: [RestoreConfig.isRunning],
      });
      const isRunning = configs.get(topic)?.get(RestoreConfig.isRunning) === "true";
      return led.map(() => ({
        errorCode: isRunning ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.NONE,
        result: null,
      }));
    },
  });
}
