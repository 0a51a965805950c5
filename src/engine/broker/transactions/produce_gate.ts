/**
 * Checks transactional records before they are appended to a partition (KIP-890).
 *
 * The transaction must be open, and its coordinator must know that the transaction includes the partition. Otherwise
 * the coordinator would never write the commit or abort marker to the partition.
 *
 * The broker asks the coordinator when a transaction sends its first batch to a partition. Later requests on the same
 * connection wait until the coordinator responds.
 */

import type { Steps } from "../../../common/core/work/steps.ts";
import type { VerificationGuard } from "../../log/producers/producer_state.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { ProduceRequest } from "../../../common/protocol/messages/00_produce.ts";
import { BatchCursor } from "../../../common/records/batch.ts";
import type { Access } from "../../server/access/access.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import { type Admissions, PRODUCE_PERMISSIONS } from "../produce/admission.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import type { TransactionCoordinator } from "./transaction_coordinator.ts";

interface GateParts {
  readonly access: Access;
  readonly metadata: MetadataCache;
  readonly replicas: ReplicaManager;
  readonly transactions: TransactionCoordinator;
}

type TopicData = ProduceRequest["topicData"][number];
type PartitionData = TopicData["partitionData"][number];

/** The first Produce version that identifies topics by id (KIP-516). */
const FIRST_TOPIC_ID_VERSION = 13;
/** The first Produce version for which the broker, not the client, adds the partitions to the transaction. */
const FIRST_ADDING_VERSION = 12;
/** The first version whose clients know TRANSACTION_ABORTABLE (KIP-1050). */
const FIRST_ABORTABLE_VERSION = 11;

/** A partition for which the broker must ask the coordinator whether it is part of the transaction. */
interface Question {
  readonly topic: string;
  /** The verification guard that is passed to the append if the coordinator agrees. */
  readonly guard: VerificationGuard;
  /**
   * Returns the partition's current verification guard, or null if the transaction is already open in the partition.
   * The guard changes when a commit or abort marker is written.
   */
  readonly start: () => VerificationGuard | null;
}

/**
 * Returns the name of a topic in a Produce request; undefined if the request uses a topic id that this broker does not
 * know.
 */
export function topicNameIn(
  { name, topicId }: TopicData,
  { metadata }: GateParts,
  { apiVersion }: RequestContext,
): string | undefined {
  return apiVersion >= FIRST_TOPIC_ID_VERSION ? metadata.topicById(topicId)?.name : name;
}

/**
 * Asks the coordinator to verify the partitions of a transactional Produce request. Skips partitions that are already
 * known to be part of the transaction.
 *
 * A partition that this broker does not lead gets an error code immediately. If that error were left to the append, the
 * broker could become the leader in between and append unverified records.
 */
export function* admitTransaction(
  broker: GateParts,
  request: ProduceRequest,
  context: RequestContext,
): Steps<Admissions> {
  const admissions = new Map<PartitionData, VerificationGuard | number>();
  const questions = [...questionsOf(broker, request, { context, admissions })];
  if (questions.length === 0) return admissions;
  yield Promise.all(questions.map(async ([data, { topic, guard, start }]) => {
    const question = {
      transactionalId: request.transactionalId!,
      producerId: guard.producerId,
      producerEpoch: guard.producerEpoch,
      topic,
      partition: data.index,
      adds: context.apiVersion >= FIRST_ADDING_VERSION,
    };
    const result = await admission(guard, start, () => broker.transactions.verify(question));
    admissions.set(data, typeof result === "number" ? toProducer(result, context.apiVersion) : result);
  }));
  return admissions;
}

/**
 * Returns the partitions for which the broker must ask the coordinator whether they are part of the transaction. For
 * each partition that this broker does not lead, stores an error code in `admissions` instead.
 */
function questionsOf(
  broker: GateParts,
  { topicData }: ProduceRequest,
  { context, admissions }: {
    readonly context: RequestContext;
    readonly admissions: Map<PartitionData, VerificationGuard | number>;
  },
): Map<PartitionData, Question> {
  const transactionVersion = context.apiVersion >= FIRST_ADDING_VERSION ? 2 : 0;
  const questions = new Map<PartitionData, Question>();
  for (const requested of topicData) {
    const topic = topicNameIn(requested, broker, context);
    if (topic !== undefined && !broker.access.has(context, PRODUCE_PERMISSIONS.topic, topic)) continue;
    for (const data of requested.partitionData) {
      const partition = topic === undefined
        ? ErrorCode.UNKNOWN_TOPIC_ID
        : broker.replicas.leaderOf(topic, data.index);
      if (typeof partition === "number") admissions.set(data, partition);
      if (typeof partition === "number" || data.records === null) continue;
      const batch = new BatchCursor(data.records);
      if (!batch.next() || !batch.isTransactional) continue;
      const { producerId, producerEpoch, baseSequence } = batch;
      const options = { transactionVersion, baseSequence };
      const start = () => partition.log.startVerification(producerId, producerEpoch, options);
      const guard = start();
      if (guard !== null) questions.set(data, { topic: partition.topic, guard, start });
    }
  }
  return questions;
}

/**
 * Maps the coordinator's error code to a code for the Produce response. Old producers would treat some retriable
 * coordinator errors as fatal.
 */
function toProducer(errorCode: number, apiVersion: number): number {
  switch (errorCode) {
    case ErrorCode.PRODUCER_FENCED:
      return ErrorCode.INVALID_PRODUCER_EPOCH;
    case ErrorCode.TRANSACTION_ABORTABLE:
      return apiVersion >= FIRST_ABORTABLE_VERSION ? errorCode : ErrorCode.INVALID_TXN_STATE;
    case ErrorCode.CONCURRENT_TRANSACTIONS:
      return apiVersion >= FIRST_ADDING_VERSION ? errorCode : ErrorCode.NOT_ENOUGH_REPLICAS;
    // OPERATION_NOT_ATTEMPTED means that the coordinator has rejected another partition of the same request. The
    // rejected partition belongs to a topic that the coordinator does not know yet, so the error is temporary.
    case ErrorCode.OPERATION_NOT_ATTEMPTED:
    case ErrorCode.NETWORK_EXCEPTION:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.NOT_COORDINATOR:
      return ErrorCode.NOT_ENOUGH_REPLICAS;
    default:
      return errorCode;
  }
}

// Asks a transaction's coordinator whether the producer may write to a partition. Asks again if a transaction marker is
// appended to the partition in the meantime.

/** The maximum number of coordinator requests for one batch. */
const MAX_ATTEMPTS = 5;

/**
 * Verifies a write with the transaction coordinator, by calling `ask`. Resolves with the coordinator's error code, or
 * on success with the verification guard. The guard is a token that the log requires for the append.
 *
 * The partition gets a new guard with each transaction marker. If that happens while `ask` runs, the response may refer
 * to the previous transaction, so `ask` is called again.
 *
 * `start` returns the partition's current guard, or null if the transaction is already open in the partition.
 */
export async function admission(
  first: VerificationGuard,
  start: () => VerificationGuard | null,
  ask: () => Promise<number>,
): Promise<VerificationGuard | number> {
  let guard = first;
  for (let attempt = 1;; attempt++) {
    const errorCode = await ask();
    if (errorCode !== ErrorCode.NONE) return errorCode;
    const now = start();
    if (now === null || now === guard || attempt === MAX_ATTEMPTS) return guard;
    guard = now;
  }
}
