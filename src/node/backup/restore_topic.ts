/**
 * Creates a topic of a restore point, or a deleted one, in a running Sluice cluster, with the same offsets. The topic
 * takes no records from producers until it is complete.
 */

import { alterConfigs, ResourceType, topicConfigsOn, topicConfigValue } from "../../client/admin/configs.ts";
import { createTopics, deleteTopics } from "../../client/admin/topics.ts";
import type { Cluster, TopicMetadata } from "../../client/cluster.ts";
import { mustSucceed } from "../../client/errors.ts";
import { askLeaders } from "../../client/leaders.ts";
import { RestoreConfig } from "../../common/core/backups.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { messageOf } from "../../common/core/errors.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { restoreRecords } from "../../common/protocol/own/backups.ts";
import type { Encodable } from "../../common/protocol/schema.ts";
import { BatchCursor, NO_PRODUCER_ID, setProducer } from "../../common/records/batch.ts";
import { holdsOwnState } from "../../tools/admin/topics/own_state.ts";
import type { SavedTopic } from "./point.ts";
import { restoredConfigs } from "./restore.ts";

const PROTECTION = "deletion.protection";
const PARTITIONS = { atOnce: 3 };
/** No cluster assigns the highest 2^50 producer ids that JavaScript can hold. */
const RETIRED_IDS = 2n ** 50n;
const FIRST_RETIRED_ID = 2n ** 53n - RETIRED_IDS;

export interface RestoredTopic extends Omit<SavedTopic, "id" | "partitions"> {
  readonly partitions: readonly {
    readonly startOffset: number;
    readonly log: () => AsyncIterable<Uint8Array>;
  }[];
}

export interface TopicOptions {
  readonly cluster: Cluster;
  readonly name: string;
  /** Whether only to check that the topic could be created. */
  readonly dryRun: boolean;
  readonly warn: (text: string) => void;
}

/** What a caller does while the topic is incomplete. */
export interface RestoreSteps {
  /** May throw to give up a topic that has been created. */
  beforeCopy?(topic: TopicMetadata): void;
  afterCopy?(): Promise<void>;
}

/** Deletes the topic again if the restore fails, so that it can be repeated and occupies no space. */
export async function restoreTopic(
  saved: RestoredTopic,
  options: TopicOptions,
  steps: RestoreSteps = {},
): Promise<void> {
  const { cluster, name } = options;
  const topicId = await createRestoring(saved, options);
  if (options.dryRun) return;
  try {
    const topic = await cluster.topic(name);
    steps.beforeCopy?.(topic);
    await copyRecords(cluster, saved, { topic: name, topicId });
    await steps.afterCopy?.();
  } catch (error) {
    await deleteIncomplete(topicId, options);
    throw error;
  }
  const outcome = await alterConfigs(cluster, { type: ResourceType.TOPIC, name }, [
    { name: RestoreConfig.isRunning, value: null },
    { name: PROTECTION, value: saved.configs[PROTECTION] ?? null },
    { name: RestoreConfig.timeMs, value: String(cluster.options.clock.wallMs()) },
  ]);
  mustSucceed(`cannot open topic "${name}" for producers`, outcome);
  await untilWritable(cluster, name);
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
      const nextOffset = retireProducers(records);
      await append(cluster, { ...place, startOffset, offset, records, isLast: false });
      offset = nextOffset;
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

/** Creates the topic, and returns its id. Throws if it exists. */
async function createRestoring(
  saved: RestoredTopic,
  { cluster, name, dryRun, warn }: TopicOptions,
): Promise<string> {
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
  const create = async (replicationFactor: number) =>
    (await createTopics(cluster, [{
      name,
      partitions: saved.partitions.length,
      replicationFactor,
      configs: [...configs, [RestoreConfig.isRunning, "true"]],
    }], { validateOnly: dryRun }))[0]!;
  let created = await create(saved.hasAutomaticFactor ? -1 : saved.replicationFactor);
  if (created.errorCode === ErrorCode.INVALID_REPLICATION_FACTOR && !saved.hasAutomaticFactor) {
    warn(
      `the cluster has fewer than ${saved.replicationFactor} brokers, so the topic gets the default number of replicas`,
    );
    created = await create(-1);
  }
  if (created.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) {
    throw new CommandError(
      await topicConfigValue(cluster, name, RestoreConfig.isRunning) === "true"
        ? `topic "${name}" is being restored; if that restore has ended, delete the topic and try again`
        : `topic "${name}" exists, and is never overwritten; choose another name with --as`,
    );
  }
  mustSucceed(`cannot create topic "${name}"`, created);
  return created.topicId;
}

/**
 * Gives the batches producer ids that no running producer has. Otherwise the topic could discard that producer's first
 * records as duplicates. Returns the offset after the last batch.
 */
function retireProducers(records: Uint8Array): number {
  let nextOffset = -1;
  for (const batch = new BatchCursor(records); batch.next();) {
    const { producerId, producerEpoch: epoch, baseSequence } = batch;
    nextOffset = batch.nextOffset;
    if (producerId === NO_PRODUCER_ID) continue;
    setProducer(records, batch.at, {
      id: Number(FIRST_RETIRED_ID + BigInt(producerId) % RETIRED_IDS),
      epoch,
      baseSequence,
    });
  }
  return nextOffset;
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
