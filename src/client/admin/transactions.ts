/** Lists, describes and aborts transactions, including hanging ones, which no coordinator knows (KIP-664). */

import type { Long } from "../../common/core/bytes/long.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { writeTxnMarkers } from "../../common/protocol/messages/27_write_txn_markers.ts";
import { describeProducers } from "../../common/protocol/messages/61_describe_producers.ts";
import { describeTransactions } from "../../common/protocol/messages/65_describe_transactions.ts";
import { listTransactions as listTransactionsApi } from "../../common/protocol/messages/66_list_transactions.ts";
import type { Cluster } from "../cluster.ts";
import { mustSucceed } from "../errors.ts";
import { CoordinatorClient } from "../group/coordinator_client.ts";
import { requestTopics, type TopicPartition } from "../leaders.ts";
import { takeTransactionalId } from "../transactions/transactional_id.ts";
import { askUntilServed } from "./call.ts";
import { mapConcurrently, OWN_CONNECTIONS } from "../../common/core/work/concurrently.ts";

/** One entry in the result of ListTransactions. */
export interface TransactionListing {
  readonly transactionalId: string;
  readonly state: string;
  readonly producerId: Long;
  /** The id of the broker that coordinates this transactional id. */
  readonly coordinator: number;
}

export interface TransactionDescription extends TransactionListing {
  readonly producerEpoch: number;
  readonly timeoutMs: number;
  /** The time at which the last transaction began, in milliseconds since 1970; null if there was none. */
  readonly startMs: number | null;
  readonly partitions: readonly TopicPartition[];
}

/** A hanging transaction: open in a partition but unknown to its coordinator, so that nothing will end it. */
export interface HangingTransaction extends TopicPartition {
  readonly producerId: Long;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
  readonly startOffset: number;
  /** The time at which the transaction's producer last wrote to the partition, in milliseconds since 1970. */
  readonly lastWriteMs: number;
}

/** The states in which a transaction is open. */
const OPEN: ReadonlySet<string> = new Set(["Ongoing", "PrepareCommit", "PrepareAbort"]);

/** Whether a transactional id has an open transaction. */
export function isOpen({ state }: { readonly state: string }): boolean {
  return OPEN.has(state);
}

/**
 * Lists the transactional ids on all brokers, sorted by name. The options filter the list:
 *
 * - `openForMs`: only transactions that began more than this many milliseconds ago.
 * - `states`: only transactions in these states.
 *
 * With `openForMs` but without `states`, only open transactions are listed.
 */
export async function listTransactions(
  cluster: Cluster,
  options: {
    readonly states?: readonly string[];
    readonly openForMs?: number | undefined;
    readonly producerIds?: readonly number[];
  } = {},
): Promise<TransactionListing[]> {
  const { states = [], openForMs, producerIds = [] } = options;
  const minAgeMs = openForMs ?? -1;
  const stateFilters = states.length === 0 && openForMs !== undefined ? [...OPEN] : [...states];
  await cluster.refresh([]);
  const found = await Promise.all(
    [...cluster.brokers.keys()].map((coordinator) =>
      askUntilServed(cluster, async () => {
        const filtersHere = minAgeMs >= 0 &&
          (await cluster.connectionTo(coordinator)).versionsOf(listTransactionsApi)?.max === 0;
        const response = await cluster.send(coordinator, listTransactionsApi, {
          stateFilters,
          producerIdFilters: [...producerIds],
          durationFilter: filtersHere ? -1 : minAgeMs,
        });
        mustSucceed(`cannot list the transactions of broker ${coordinator}`, response);
        const listed = response.transactionStates.map((
          { transactionalId, producerId, transactionState },
        ) => ({
          transactionalId,
          state: transactionState,
          producerId,
          coordinator,
        }));
        return filtersHere ? await olderThan(cluster, listed, minAgeMs) : listed;
      })
    ),
  );
  // In kfake, every broker lists all transactions of the cluster.
  const byId = new Map(found.flat().map((one) => [one.transactionalId, one]));
  return [...byId.values()].sort((a, b) => a.transactionalId < b.transactionalId ? -1 : 1);
}

/** Filters transactions by their age, which brokers before Kafka 3.8 cannot do (KIP-994). */
async function olderThan(
  cluster: Cluster,
  listed: readonly TransactionListing[],
  ageMs: number,
): Promise<TransactionListing[]> {
  const described = await Promise.all(listed.map((one) => describeTransaction(cluster, one.transactionalId)));
  const beforeMs = cluster.brokerWallMs() - ageMs;
  return listed.filter((_, index) => (described[index]?.startMs ?? Infinity) < beforeMs);
}

/** Describes a transactional id. Returns null if it is unknown, and throws {@link BrokerError} for other errors. */
export async function describeTransaction(
  cluster: Cluster,
  transactionalId: string,
): Promise<TransactionDescription | null> {
  const coordinator = new CoordinatorClient(cluster, transactionalId, { shared: true, kind: "transaction" });
  const { transactionStates } = await coordinator.ask(describeTransactions, {
    transactionalIds: [transactionalId],
  });
  const found = transactionStates[0];
  if (found === undefined || found.errorCode === ErrorCode.TRANSACTIONAL_ID_NOT_FOUND) return null;
  mustSucceed(`cannot describe transaction "${transactionalId}"`, found);
  return {
    transactionalId,
    state: found.transactionState,
    producerId: found.producerId,
    producerEpoch: found.producerEpoch,
    coordinator: coordinator.nodeId,
    timeoutMs: found.transactionTimeoutMs,
    startMs: found.transactionStartTimeMs < 0 ? null : found.transactionStartTimeMs,
    partitions: found.topics.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => ({ topic, partition }))
    ),
  };
}

/**
 * Aborts the open transaction of a transactional id, and fences its producer. The id's transaction timeout stays
 * unchanged. Throws {@link BrokerError}.
 */
export async function abortTransaction(
  cluster: Cluster,
  { transactionalId, timeoutMs }: Pick<TransactionDescription, "transactionalId" | "timeoutMs">,
): Promise<void> {
  const coordinator = new CoordinatorClient(cluster, transactionalId, { shared: true, kind: "transaction" });
  await takeTransactionalId(cluster, coordinator, { transactionalId, timeoutMs, action: "abort" });
}

/**
 * Finds the hanging transactions in `topics` (null for all topics). Considers only transactions whose producer has not
 * written since `beforeMs`.
 */
export async function findHanging(
  cluster: Cluster,
  topics: readonly string[] | null,
  beforeMs: number,
  onUnread?: OnUnread,
): Promise<HangingTransaction[]> {
  const response = await cluster.refresh(topics);
  const known = response.topics.flatMap(({ name }) => cluster.known(name ?? "") ?? []);
  const places = known.flatMap(({ name, partitions }) =>
    partitions.map(({ index, leaderId }) => ({ topic: name, partition: index, leaderId }))
  );
  const open = (await openIn(cluster, places, onUnread)).filter(({ lastWriteMs }) => lastWriteMs <= beforeMs);
  if (open.length === 0) return [];
  const listed = await listTransactions(cluster);
  const byProducer = new Map<Long, TransactionListing>(listed.map((one) => [one.producerId, one]));
  const isKnown = await mapConcurrently(open, async (one) => {
    const owner = byProducer.get(one.producerId);
    const described = owner === undefined ? null : await describeTransaction(cluster, owner.transactionalId);
    return described !== null && isOpen(described) &&
      described.partitions.some(({ topic, partition }) => topic === one.topic && partition === one.partition);
  }, OWN_CONNECTIONS);
  const hanging = open.filter((_, index) => !isKnown[index]);
  if (hanging.length === 0) return [];
  // A transaction that ended normally between the request to its leader and the request to its coordinator looks like a
  // hanging one. Asking the leaders again rules out such transactions.
  const still = new Set((await openIn(cluster, places)).map(nameOfOpen));
  return hanging.filter((one) => still.has(nameOfOpen(one)));
}

function nameOfOpen(
  { topic, partition, producerId, producerEpoch, startOffset }: HangingTransaction,
): string {
  return [topic, partition, producerId, producerEpoch, startOffset].join(" ");
}

/** Called for each partition that is skipped, because it has no leader or its leader returns an error. */
type OnUnread = (place: TopicPartition, errorCode: number) => void;

/**
 * Requests the open transactions of the given partitions from their leaders. Despite its type, the result includes
 * healthy transactions.
 */
export async function openIn(
  cluster: Cluster,
  places: readonly (TopicPartition & { readonly leaderId: number })[],
  onUnread: OnUnread = () => {},
): Promise<HangingTransaction[]> {
  const byLeader = Map.groupBy(places, ({ leaderId }) => leaderId);
  for (const place of byLeader.get(-1) ?? []) onUnread(place, ErrorCode.LEADER_NOT_AVAILABLE);
  byLeader.delete(-1);
  const responses = await Promise.all([...byLeader].map(([leaderId, led]) => {
    const topics = requestTopics(led, ({ partition }) => partition)
      .map(({ name, partitions }) => ({ name, partitionIndexes: partitions }));
    return cluster.send(leaderId, describeProducers, { topics });
  }));
  const described = responses.flatMap(({ topics }) => topics);
  for (const { name: topic, partitions } of described) {
    for (const { partitionIndex: partition, errorCode } of partitions) {
      if (errorCode) onUnread({ topic, partition }, errorCode);
    }
  }
  return described.flatMap(({ name: topic, partitions }) =>
    partitions.flatMap(({ partitionIndex: partition, activeProducers }) =>
      activeProducers.filter((one) => one.currentTxnStartOffset >= 0).map((one) => ({
        topic,
        partition,
        producerId: one.producerId,
        producerEpoch: one.producerEpoch,
        coordinatorEpoch: one.coordinatorEpoch,
        startOffset: one.currentTxnStartOffset,
        lastWriteMs: one.lastTimestamp,
      }))
    )
  );
}

/** Aborts a hanging transaction in a partition. Throws {@link BrokerError}. */
export async function abortHanging(cluster: Cluster, hanging: HangingTransaction): Promise<void> {
  const { topic, partition, producerId, producerEpoch, coordinatorEpoch } = hanging;
  const leaderId = (await cluster.topic(topic)).partitions[partition]?.leaderId ?? -1;
  const { markers } = await cluster.send(leaderId, writeTxnMarkers, {
    markers: [{
      producerId,
      producerEpoch,
      // Sends 0 if the partition does not know the coordinator epoch. That is the case until the partition has received
      // its first transaction marker for this producer.
      coordinatorEpoch: Math.max(0, coordinatorEpoch),
      transactionResult: false,
      topics: [{ name: topic, partitionIndexes: [partition] }],
    }],
  });
  const errorCode = markers[0]?.topics[0]?.partitions[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
  mustSucceed(`cannot abort the hanging transaction in ${topic}-${partition}`, { errorCode });
}
