/**
 * Empties a test broker while its clients may still be running. Each step can be repeated, so the brokers of a cluster
 * run the same steps in turn, and the first one deletes what they share.
 *
 * Topics are deleted before groups. A member that joins again at once then finds no old offsets, and cannot commit any.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import type { TransactionSummary } from "../../engine/coordinator/transaction/transaction_shard.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import {
  applicationsAmong,
  INTERNAL_TOPICS,
  isInternalTopic,
  SCHEMAS_TOPIC,
} from "../../common/core/topic_names.ts";
import { isAlive, type TopicImage } from "../../common/metadata/image.ts";
import { NetworkError } from "../../common/platform/network/network.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { within } from "../../common/platform/time/within.ts";
import { ErrorCode, errorInfo } from "../../common/protocol/error_codes.ts";
import { deleteTopics } from "../../common/protocol/messages/20_delete_topics.ts";
import { alterPartition } from "../../common/protocol/messages/56_alter_partition.ts";
import type { ResetContents, ResetScope } from "../../common/protocol/own/test_controls.ts";
import { APPLICATIONS_TOPIC } from "../../common/protocol/records/stream_applications.ts";
import type { RegisteredSchemas } from "../../common/schemas/registered.ts";
import type { ControllerChannel } from "../../engine/broker/controller_link/controller_channel.ts";
import type { FaultRules } from "./faults/fault_rules.ts";
import { deleteGroup, type GroupDeletionParts } from "../../engine/broker/groups/delete_group.ts";
import type { MetadataCache } from "../../engine/broker/metadata/metadata_cache.ts";
import type { Partition } from "../../engine/broker/replica/partition.ts";
import type { ReplicaManager } from "../../engine/broker/replica/replica_manager.ts";
import { trimPartition } from "../../engine/broker/replica/trim.ts";
import type { TransactionCoordinator } from "../../engine/broker/transactions/transaction_coordinator.ts";
import type { TransactionRunner } from "../../engine/broker/transactions/transaction_runner.ts";

interface ResetParts extends GroupDeletionParts {
  readonly platform: Platform;
  readonly logger: Logger;
  readonly config: BrokerConfig;
  readonly replicas: ReplicaManager;
  readonly faults: FaultRules;
  readonly metadata: MetadataCache;
  readonly channel: ControllerChannel;
  readonly transactions: TransactionCoordinator;
  readonly schemas: () => Promise<RegisteredSchemas>;
}

/** A step of the reset has failed. `code` is a Kafka error code. */
export class ResetFailure extends Error {
  override readonly name = "ResetFailure";
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

const REASON = "the cluster was reset";
/** How long a step waits for the controller or for a transaction. The client repeats the request after that. */
const TIMEOUT_MS = 10_000;

/** Checks that a reset can succeed, and lists what it would remove. Throws {@link ResetFailure}. */
export async function contentsOf(broker: ResetParts, scope: ResetScope): Promise<Partial<ResetContents>> {
  await checkPreconditions(broker, scope);
  const topics = scope === "all" ? topicsOf(broker) : topicsToEmpty(broker);
  const contents = {
    faults: broker.faults.list().map(({ id }) => id),
    topics: topics.map(({ name }) => name),
    transactions: transactionsOf(broker).map(({ summary }) => summary.transactionalId),
  };
  if (scope === "all") {
    return {
      ...contents,
      groups: groupsOf(broker),
      subjects: await resetSchemas(broker, { validateOnly: true }),
    };
  }
  return {
    ...contents,
    partitions: topics.flatMap(({ name, partitions }) => partitions.map((_, index) => `${name}-${index}`)),
  };
}

/** Returns what was removed. Throws {@link ResetFailure}. */
export async function reset(broker: ResetParts, scope: ResetScope): Promise<Partial<ResetContents>> {
  if (scope === "records") return { partitions: await emptyPartitions(broker) };
  if (scope === "faults") return { faults: clearFaults(broker) };
  broker.logger.info("resetting the cluster at the request of a client");
  const deleted = scope === "all" ? await deleteResources(broker) : {};
  // The registry writes in a transaction, so transactions come last.
  const found = transactionsOf(broker);
  await Promise.all(found.map(({ runner, summary }) => endTransaction(broker, runner, summary)));
  return { ...deleted, transactions: found.map(({ summary }) => summary.transactionalId) };
}

async function checkPreconditions(broker: ResetParts, scope: ResetScope): Promise<void> {
  const { metadata, config } = broker;
  if (topicsOf(broker).length > 0) {
    if (scope === "all" && !config.get("delete.topic.enable")) {
      throw new ResetFailure(
        ErrorCode.TOPIC_DELETION_DISABLED,
        "delete.topic.enable is false; a reset that keeps the topics is still possible",
      );
    }
    // The empty request shows that a controller is active.
    await requestDeletion(broker, []);
  }
  const internal = [...INTERNAL_TOPICS, SCHEMAS_TOPIC].flatMap((name) => metadata.topic(name) ?? []);
  for (const { name, partitions } of scope === "all" ? internal : [...internal, ...topicsToEmpty(broker)]) {
    for (const [index, { leader }] of partitions.entries()) {
      if (leader === null || !isAlive(metadata.image, leader)) {
        throw new ResetFailure(
          ErrorCode.LEADER_NOT_AVAILABLE,
          `${name}-${index} has no leader; start its brokers`,
        );
      }
      const replica = broker.replicas.find(name, index);
      const needsReplicas = replica?.isLeader &&
        (isInternalTopic(name) || replica.highWatermark < replica.log.logEndOffset);
      if (needsReplicas && !replica.hasEnoughInSync) {
        throw new ResetFailure(
          ErrorCode.NOT_ENOUGH_REPLICAS,
          `${name}-${index} has too few in-sync replicas; start its brokers`,
        );
      }
    }
  }
}

function clearFaults({ faults }: ResetParts): string[] {
  return faults.clear().map(({ id }) => id);
}

async function deleteResources(broker: ResetParts): Promise<Partial<ResetContents>> {
  const faults = clearFaults(broker);
  const topics = await deleteAllTopics(broker);
  const groups = groupsOf(broker);
  await Promise.all(groups.map((groupId) => deleteGroupWithMembers(broker, groupId)));
  return { faults, topics, groups, subjects: await resetSchemas(broker, { validateOnly: false }) };
}

/** A running stream application still needs the topic that describes it. */
function topicsToEmpty(broker: ResetParts): TopicImage[] {
  return topicsOf(broker).filter(({ name }) => applicationsAmong([name]).length === 0);
}

/** Trims each partition that this broker leads to its end, even a compacted one. Returns their names. */
async function emptyPartitions(broker: ResetParts): Promise<string[]> {
  const { replicas } = broker;
  const all = topicsToEmpty(broker).flatMap(({ name, partitions }) =>
    partitions.flatMap((_, index) => replicas.find(name, index) ?? [])
  );
  const led = all.filter(({ isLeader }) => isLeader);
  const ends = new Map(led.map((partition) => [partition, partition.log.logEndOffset]));
  await recordReset(broker, ends);
  await Promise.all(Array.from(ends, ([partition, offset]) => emptyPartition(broker, partition, offset)));
  if (!await replicas.saveLogStartOffsets(led)) {
    throw new ResetFailure(ErrorCode.KAFKA_STORAGE_ERROR, "the new start offsets were not saved");
  }
  return led.map(({ topic, index }) => `${topic}-${index}`);
}

/** Stores the offsets in the metadata, so that every later leader can tell the reset from a loss of records. */
async function recordReset(broker: ResetParts, ends: ReadonlyMap<Partition, number>): Promise<void> {
  const changed = [...ends.keys()].filter((one) =>
    ends.get(one)! > 0 && ends.get(one) !== one.state.resetOffset
  );
  if (changed.length === 0) return;
  const brokerId = changed[0]!.localId;
  const topics = Array.from(Map.groupBy(changed, ({ topicId }) => topicId), ([topicId, ofTopic]) => ({
    topicId,
    partitions: ofTopic.map((partition) => {
      const { leaderEpoch, partitionEpoch, leaderRecoveryState, isr } = partition.state;
      return {
        partitionIndex: partition.index,
        leaderEpoch,
        partitionEpoch,
        leaderRecoveryState,
        newIsr: [...isr],
        newIsrWithEpochs: isr.map((brokerId) => ({ brokerId, brokerEpoch: -1 })),
        resetOffset: ends.get(partition)!,
      };
    }),
  }));
  const request = { brokerId, brokerEpoch: broker.metadata.image.brokers.get(brokerId)?.epoch ?? -1, topics };
  const response = await broker.channel.send(alterPartition, request, { timeoutMs: TIMEOUT_MS }).catch(
    throwUnreachable,
  );
  const results = response.topics.flatMap(({ topicId, partitions }) =>
    partitions.map((one) => ({ ...one, topicId }))
  );
  const refusal = [response, ...results].find(({ errorCode }) => errorCode !== ErrorCode.NONE);
  // A partition has changed meanwhile. This error code makes the client repeat the step.
  if (refusal !== undefined) {
    const reason = `the controller has not recorded the reset: ${errorInfo(refusal.errorCode).name}`;
    throw new ResetFailure(ErrorCode.REQUEST_TIMED_OUT, reason);
  }
  const isApplied = () =>
    results.every(({ topicId, partitionIndex, partitionEpoch }) =>
      (broker.replicas.findById(topicId, partitionIndex)?.state.partitionEpoch ?? Infinity) >= partitionEpoch
    );
  const retries = new Retries(broker.platform, { timeoutMs: TIMEOUT_MS, backoffMs: 2, maxBackoffMs: 50 });
  while (!isApplied()) {
    if (!await retries.next()) {
      throw new ResetFailure(ErrorCode.REQUEST_TIMED_OUT, "the broker's metadata lacks the reset");
    }
  }
}

function throwUnreachable(error: unknown): never {
  if (!(error instanceof NetworkError)) throw error;
  throw new ResetFailure(ErrorCode.REQUEST_TIMED_OUT, `no controller has responded: ${messageOf(error)}`);
}

async function emptyPartition(
  { platform: { timers } }: ResetParts,
  partition: Partition,
  offset: number,
): Promise<void> {
  const { topic, index } = partition;
  const replicated = partition.replicated(offset);
  const errorCode = replicated === true || await within(timers, TIMEOUT_MS, replicated)
    ? await trimPartition(partition, { offset, timeoutMs: TIMEOUT_MS, timers })
    : ErrorCode.REQUEST_TIMED_OUT;
  if (errorCode !== ErrorCode.NONE) throw new ResetFailure(errorCode, `${topic}-${index} was not emptied`);
}

function topicsOf({ metadata }: ResetParts): TopicImage[] {
  return [...metadata.image.topics.byName.values()]
    .filter(({ name }) => !isInternalTopic(name) && name !== SCHEMAS_TOPIC && name !== APPLICATIONS_TOPIC);
}

async function requestDeletion(broker: ResetParts, topics: readonly TopicImage[]): Promise<void> {
  const request = { topics: topics.map(({ id }) => ({ name: null, topicId: id })), timeoutMs: TIMEOUT_MS };
  const { responses } = await broker.channel.send(deleteTopics, request, { timeoutMs: TIMEOUT_MS }).catch(
    throwUnreachable,
  );
  for (const { errorCode, errorMessage } of responses) {
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.UNKNOWN_TOPIC_ID) continue;
    throw new ResetFailure(errorCode, errorMessage || "the controller has refused to delete a topic");
  }
}

async function deleteAllTopics(broker: ResetParts): Promise<string[]> {
  const topics = topicsOf(broker);
  if (topics.length === 0) return [];
  await requestDeletion(broker, topics);
  const areGone = () => topics.every(({ id }) => broker.metadata.topicById(id) === undefined);
  if (!await broker.metadata.waitFor(areGone, TIMEOUT_MS)) {
    throw new ResetFailure(ErrorCode.REQUEST_TIMED_OUT, "the broker's metadata still has the deleted topics");
  }
  return topics.map(({ name }) => name);
}

/** Returns the shards of a coordinator, once all of them are loaded. */
function loaded<Runner extends { readonly isLoaded: boolean }>(
  shards: Iterable<Runner> & { readonly isIncomplete: boolean },
): Runner[] {
  const runners = [...shards];
  if (!shards.isIncomplete && runners.every(({ isLoaded }) => isLoaded)) return runners;
  throw new ResetFailure(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "a coordinator is still loading");
}

function groupsOf({ groups }: ResetParts): string[] {
  return loaded(groups.shards).flatMap(({ shard }) =>
    Array.from(shard.summaries(), ({ group }) => group.groupId)
  );
}

/** If a group is not empty after its members were removed, a running client has already created it anew. */
const GROUP_IS_GONE: readonly number[] = [
  ErrorCode.NONE,
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.NON_EMPTY_GROUP,
];

async function deleteGroupWithMembers(broker: ResetParts, groupId: string): Promise<void> {
  const request = { type: "removeAllMembers", groupId, reason: REASON } as const;
  const removal = await broker.groups.ask(groupId, request, (errorCode) => ({ errorCode }));
  const { errorCode } = removal.errorCode === ErrorCode.NONE ? await deleteGroup(broker, groupId) : removal;
  if (!GROUP_IS_GONE.includes(errorCode)) {
    throw new ResetFailure(errorCode, `group "${groupId}" was not deleted`);
  }
}

async function resetSchemas(
  { metadata, schemas }: ResetParts,
  options: { readonly validateOnly: boolean },
): Promise<string[]> {
  // Most tests use no schemas, and need not wait for the registry's code to load.
  return metadata.topic(SCHEMAS_TOPIC) === undefined ? [] : await (await schemas()).reset(options);
}

function transactionsOf({ transactions }: ResetParts) {
  return loaded(transactions.shards).flatMap((runner) =>
    runner.summaries().map((summary) => ({ runner, summary }))
  );
}

/** Aborts a transaction if it is open, waits for its markers, and hides its id. */
async function endTransaction(
  { platform }: ResetParts,
  runner: TransactionRunner,
  { transactionalId, state: { startMs } }: TransactionSummary,
): Promise<void> {
  const retries = new Retries(platform, { timeoutMs: TIMEOUT_MS, backoffMs: 2, maxBackoffMs: 50 });
  do {
    const summary = runner.find(transactionalId);
    if (summary === undefined) return;
    const { status } = summary.state;
    if (status !== "Ongoing" && !status.startsWith("Prepare")) return runner.hide(summary);
    // A running producer has begun its next transaction.
    if (summary.state.startMs !== startMs) return;
    runner.abort(transactionalId, REASON);
  } while (await retries.next());
  throw new ResetFailure(ErrorCode.REQUEST_TIMED_OUT, `transaction "${transactionalId}" has not ended`);
}
