/**
 * AddPartitionsToTxn (24): adds partitions to a transaction before they are written to (KIP-98). v4+ is for brokers: it
 * verifies or adds partitions for several transactions at once (KIP-890).
 */

import { isInternalTopic } from "../../../common/core/topic_names.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import {
  addPartitionsToTxn,
  type AddPartitionsToTxnRequest,
  type AddPartitionsToTxnResponse,
} from "../../../common/protocol/messages/24_add_partitions_to_txn.ts";
import {
  ClusterPermission,
  TopicPermission,
  TransactionPermission,
} from "../../../common/security/acl/permissions.ts";
import type { BrokerContext } from "../context.ts";
import { fencedErrorCode } from "../transactions/errors.ts";
import { brokerApi } from "./declaration.ts";

const FIRST_BROKER_VERSION = 4;
/** The first version whose clients know PRODUCER_FENCED (KIP-588). */
const FIRST_FENCED_VERSION = 2;
/** At this `transaction.version` and above, brokers add partitions to a transaction on behalf of the client. */
const ADDED_BY_BROKERS = 2;

const PERMISSIONS = { transactionalId: TransactionPermission.WRITE, topic: TopicPermission.WRITE };

export const addPartitionsToTxnApi = brokerApi(addPartitionsToTxn, {
  overlap: "same",
  needs({ access }) {
    const isBroker = access.onCluster(ClusterPermission.CLUSTER_ACTION);
    return (context) => context.apiVersion >= FIRST_BROKER_VERSION ? isBroker(context) : null;
  },
  refusal: ({ v3AndBelowTopics }, error) => ({
    ...error,
    resultsByTopicV3AndBelow: v3AndBelowTopics.map(({ name, partitions }) => ({
      name,
      resultsByPartition: partitions.map((partitionIndex) => ({
        partitionIndex,
        partitionErrorCode: error.errorCode,
      })),
    })),
  }),
  permissions: PERMISSIONS,
  serve: (broker) => async (request, context) => {
    const { apiVersion } = context;
    if (apiVersion >= FIRST_BROKER_VERSION) return await addPartitionsOfBroker(broker, request);
    const transaction = {
      transactionalId: request.v3AndBelowTransactionalId,
      producerId: request.v3AndBelowProducerId,
      producerEpoch: request.v3AndBelowProducerEpoch,
      verifyOnly: false,
      topics: request.v3AndBelowTopics ?? [],
    };
    const { access } = broker;
    const respond = (errorOf: (topic: string) => number) => ({
      resultsByTopicV3AndBelow: resultOf(transaction, errorOf).topicResults,
    });
    if (!access.allows(context, PERMISSIONS.transactionalId, transaction.transactionalId)) {
      return respond(() => ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    }
    const refused = new Set(
      transaction.topics.map(({ name }) => name)
        .filter((name) => isInternalTopic(name) || !access.allows(context, PERMISSIONS.topic, name)),
    );
    if (refused.size > 0) {
      return respond((topic) =>
        refused.has(topic) ? ErrorCode.TOPIC_AUTHORIZATION_FAILED : ErrorCode.OPERATION_NOT_ATTEMPTED
      );
    }
    const { topicResults } = await addPartitions(broker, transaction, 0);
    return {
      resultsByTopicV3AndBelow: topicResults.map(({ name, resultsByPartition }) => ({
        name,
        resultsByPartition: resultsByPartition.map(({ partitionIndex, partitionErrorCode }) => ({
          partitionIndex,
          partitionErrorCode: fencedErrorCode(partitionErrorCode, apiVersion >= FIRST_FENCED_VERSION),
        })),
      })),
    };
  },
});

/**
 * Handles an AddPartitionsToTxn request from a broker that has received transactional records. If that broker is also
 * the transaction's coordinator, it calls this function directly.
 */
export async function addPartitionsOfBroker(
  broker: BrokerContext,
  { transactions = [] }: AddPartitionsToTxnRequest,
): Promise<AddPartitionsToTxnResponse> {
  const results = transactions.map((one) => addPartitions(broker, one, ADDED_BY_BROKERS));
  return { resultsByTransaction: await Promise.all(results) };
}

// Handles AddPartitionsToTxn for one transaction. The request comes from a client, or from a broker that receives the
// transaction's records.

type Transaction = NonNullable<AddPartitionsToTxnRequest["transactions"]>[number];
type Result = NonNullable<AddPartitionsToTxnResponse["resultsByTransaction"]>[number];

/** Gives the error code of a partition. */
type ErrorOf = (topic: string, partition: number) => number;

/**
 * Adds partitions to a transaction, or checks whether they are in it. `transactionVersion` is the client's
 * `transaction.version`. All partitions are added, or none.
 */
async function addPartitions(
  broker: BrokerContext,
  transaction: Transaction,
  transactionVersion: number,
): Promise<Result> {
  const exists: ErrorOf = (topic, partition) =>
    broker.metadata.topic(topic)?.partitions[partition] === undefined
      ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      : ErrorCode.NONE;
  const hasUnknown = transaction.topics.some(({ name, partitions }) =>
    partitions.some((partition) => exists(name, partition) !== ErrorCode.NONE)
  );
  if (hasUnknown) {
    return resultOf(
      transaction,
      (topic, partition) => exists(topic, partition) || ErrorCode.OPERATION_NOT_ATTEMPTED,
    );
  }
  const { transactionalId, producerEpoch, verifyOnly } = transaction;
  const producerId = Number(transaction.producerId);
  const partitions = transaction.topics.map(({ name, partitions }) => ({ topic: name, partitions }));
  if (verifyOnly) {
    const codes = broker.transactions.look(transactionalId, { producerId, producerEpoch }, partitions);
    let next = 0;
    return resultOf(transaction, () => unlessStale(broker, codes[next++]!));
  }
  const { errorCode } = await broker.transactions.ask({
    type: "addPartitions",
    transactionalId,
    producerId,
    producerEpoch,
    partitions,
    transactionVersion,
  });
  return resultOf(transaction, () => errorCode);
}

/**
 * A coordinator that has been replaced does not know what the producer has told its successor. Its refusal would be
 * fatal for the producer, so without a lease it gives a retriable error instead.
 */
function unlessStale({ hasLease }: BrokerContext, errorCode: number): number {
  const isFinal = errorCode !== ErrorCode.NONE && !errorInfo(errorCode).retriable;
  return isFinal && !hasLease() ? ErrorCode.COORDINATOR_NOT_AVAILABLE : errorCode;
}

/** Builds the result for one transaction: an error code for each partition, in the order of the request. */
function resultOf({ transactionalId, topics }: Transaction, errorOf: ErrorOf): Result {
  return {
    transactionalId,
    topicResults: topics.map(({ name, partitions }) => ({
      name,
      resultsByPartition: partitions.map((partitionIndex) => ({
        partitionIndex,
        partitionErrorCode: errorOf(name, partitionIndex),
      })),
    })),
  };
}
