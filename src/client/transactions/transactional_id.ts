/**
 * Initializes a transactional id at its coordinator (KIP-98), with a timeout that the coordinator allows.
 *
 * It also has the retry wrapper for all transaction requests, and reads the cluster's transaction settings.
 */

import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { initProducerId } from "../../common/protocol/messages/22_init_producer_id.ts";
import type { Api, Decoded, Encodable } from "../../common/protocol/schema.ts";
import { anyBrokerConfigValue } from "../admin/configs.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError } from "../errors.ts";
import { featureLevel } from "../features.ts";
import { type AskOptions, type CoordinatorClient, errorIn } from "../group/coordinator_client.ts";
import type { ProducerIdentity } from "../producer/queue.ts";

/** The options of a transactional id. */
export interface TransactionOptions {
  /** The transactional id. Initializing it fences any other producer with the same id. */
  readonly transactionalId: string;
  /**
   * The time after which the coordinator aborts the transaction, in milliseconds. It is lowered automatically if it
   * exceeds `transaction.max.timeout.ms`.
   */
  readonly timeoutMs: number;
  /**
   * The previous identity of this producer. If another producer has taken over the transactional id in the meantime,
   * this producer is fenced (KIP-360).
   */
  readonly previous?: ProducerIdentity | undefined;
  /** The version of the transaction protocol: 1 by default; 2 needs `transaction.version` 2 (KIP-890). */
  readonly protocol?: 1 | 2;
  /** Called when the coordinator does not know a partition. If it rejects, the transaction fails instead of waiting. */
  readonly onUnknownPartition?: () => Promise<void>;
}

/** The producer id and epoch of a transactional id. */
export interface TakenId {
  readonly identity: ProducerIdentity;
  /** The timeout that the coordinator has accepted, in milliseconds. */
  readonly timeoutMs: number;
}

/**
 * Initializes a transactional id, which aborts its open transaction. Throws {@link BrokerError} when the request is
 * rejected; `action` is used in the error message.
 */
export async function takeTransactionalId(
  cluster: Cluster,
  coordinator: CoordinatorClient,
  { transactionalId, timeoutMs, previous, action }: TransactionOptions & { readonly action: string },
): Promise<TakenId> {
  for (let wantedMs = timeoutMs;;) {
    const { errorCode, producerId, producerEpoch } = await askForTransaction(coordinator, initProducerId, {
      transactionalId,
      transactionTimeoutMs: wantedMs,
      producerId: previous?.id ?? -1,
      producerEpoch: previous?.epoch ?? -1,
    });
    if (errorCode === ErrorCode.NONE) {
      return { identity: { id: producerId, epoch: producerEpoch }, timeoutMs: wantedMs };
    }
    if (errorCode !== ErrorCode.INVALID_TRANSACTION_TIMEOUT || wantedMs <= 1) {
      throw new BrokerError(`cannot ${action} transaction "${transactionalId}"`, errorCode);
    }
    wantedMs = await shorterTimeoutMs(cluster, coordinator.nodeId, wantedMs);
  }
}

/**
 * Returns the longest transaction timeout that a broker allows. If the user may not read the broker's config, guesses
 * instead: the result is half of the timeout that the broker has rejected.
 */
async function shorterTimeoutMs(cluster: Cluster, brokerId: number, refusedMs: number): Promise<number> {
  const told = await anyBrokerConfigValue(cluster, "transaction.max.timeout.ms", brokerId);
  const maxMs = Number(told);
  return maxMs > 0 && maxMs < refusedMs ? maxMs : Math.floor(refusedMs / 2);
}

/** Sends a request to the coordinator. Retries while the coordinator is still completing the previous transaction. */
export function askForTransaction<A extends Api>(
  coordinator: CoordinatorClient,
  api: A,
  request: Encodable<A["request"]>,
  options: AskOptions<Decoded<A["response"]>> = {},
): Promise<Decoded<A["response"]>> {
  const { errorOf = errorIn } = options;
  return coordinator.ask(api, request, {
    ...options,
    errorOf: (response) => {
      const errorCode = errorOf(response);
      // `ask` retries COORDINATOR_LOAD_IN_PROGRESS. The response itself keeps its error code.
      return errorCode === ErrorCode.CONCURRENT_TRANSACTIONS
        ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
        : errorCode;
    },
  });
}

/** How long the coordinators keep an unused transactional id. If the user may not read that, a short time is assumed. */
export async function expirationMsOf(cluster: Cluster): Promise<number> {
  return Number(await anyBrokerConfigValue(cluster, "transactional.id.expiration.ms") ?? 600_000);
}

/** Returns the newest version of the transaction protocol that a cluster has enabled. */
export async function newestProtocol(cluster: Cluster): Promise<1 | 2> {
  return await featureLevel(cluster, "transaction.version") >= 2 ? 2 : 1;
}
