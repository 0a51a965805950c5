/**
 * Asks a transaction's coordinator whether the transaction may write to a partition (KIP-890).
 * - With transaction version 1, the coordinator checks that the partition is already in the transaction.
 * - With version 2, the coordinator adds the partition to the transaction.
 *
 * The coordinator may be on this broker or on another one. Checks for the same broker are batched into one request per
 * event loop iteration.
 */

import type { Long } from "../../../common/core/bytes/long.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  addPartitionsToTxn,
  type AddPartitionsToTxnRequest,
  type AddPartitionsToTxnResponse,
} from "../../../common/protocol/messages/24_add_partitions_to_txn.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { Peers } from "../peers.ts";

/** A request to verify that a transaction may write to one partition. */
export interface Question {
  readonly transactionalId: string;
  readonly producerId: Long;
  readonly producerEpoch: number;
  readonly topic: string;
  readonly partition: number;
  /** True to add the partition to the transaction; false if it must already be in the transaction. */
  readonly adds: boolean;
}

export interface VerifierParts extends Pick<Platform, "clock" | "timers"> {
  readonly nodeId: NodeId;
  readonly config: BrokerConfig;
  readonly logger: Logger;
  readonly peers: Peers;
  /** The broker that coordinates a transactional id; null when there is none now. */
  readonly leaderFor: (transactionalId: string) => NodeId | null;
  /** Sends the request to the coordinator on this broker. */
  readonly askLocally: (request: AddPartitionsToTxnRequest) => Promise<AddPartitionsToTxnResponse>;
}

type Transaction = NonNullable<AddPartitionsToTxnRequest["transactions"]>[number];

/** Verification requests batched for one transaction. */
interface Bundle {
  readonly question: Question;
  readonly partitions: Map<string, Set<number>>;
  readonly callbacks: ((errorOf: (topic: string, partition: number) => number) => void)[];
}

export class Verifier {
  readonly #parts: VerifierParts;
  /** The verifications to send at the end of this iteration of the event loop, by coordinator. */
  #outgoing = new Map<NodeId, Map<string, Bundle>>();

  constructor(parts: VerifierParts) {
    this.#parts = parts;
  }

  /**
   * Resolves with NONE when the partition may be written to, otherwise with an error code. While the previous
   * transaction is still ending, a request that adds the partition is retried for at most
   * `add.partitions.to.txn.retry.backoff.max.ms`.
   */
  async verify(question: Question): Promise<number> {
    const { config, clock, timers } = this.#parts;
    if (!question.adds && !config.get("transaction.partition.verification.enable")) return ErrorCode.NONE;
    const giveUpMs = clock.monotonicMs() + config.get("add.partitions.to.txn.retry.backoff.max.ms");
    for (;;) {
      const errorCode = await this.#ask(question);
      const isBusy = errorCode === ErrorCode.CONCURRENT_TRANSACTIONS && question.adds;
      if (!isBusy || clock.monotonicMs() >= giveUpMs) return errorCode;
      await timers.sleep(config.get("add.partitions.to.txn.retry.backoff.ms"));
    }
  }

  #ask(question: Question): Promise<number> {
    const { transactionalId, producerId, producerEpoch, topic, partition, adds } = question;
    const coordinator = this.#parts.leaderFor(transactionalId);
    if (coordinator === null) return Promise.resolve(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    if (this.#outgoing.size === 0) void this.#parts.timers.yield().then(() => this.#flush());
    let bundles = this.#outgoing.get(coordinator);
    if (bundles === undefined) this.#outgoing.set(coordinator, bundles = new Map());
    const key = `${producerId} ${producerEpoch} ${adds} ${transactionalId}`;
    let bundle = bundles.get(key);
    if (bundle === undefined) bundles.set(key, bundle = { question, partitions: new Map(), callbacks: [] });
    const { partitions, callbacks } = bundle;
    const ofTopic = partitions.get(topic);
    if (ofTopic === undefined) partitions.set(topic, new Set([partition]));
    else ofTopic.add(partition);
    return new Promise((resolve) => callbacks.push((errorOf) => resolve(errorOf(topic, partition))));
  }

  #flush(): void {
    const outgoing = this.#outgoing;
    this.#outgoing = new Map();
    for (const [coordinator, bundles] of outgoing) {
      // A request may contain each transactional id only once, because the response identifies transactions by id
      // alone.
      const requests: Map<string, Bundle>[] = [];
      for (const bundle of bundles.values()) {
        const { transactionalId } = bundle.question;
        // The local coordinator gets one request per transaction, so that no transaction waits for another.
        const request = coordinator === this.#parts.nodeId
          ? undefined
          : requests.find((one) => !one.has(transactionalId));
        if (request === undefined) requests.push(new Map([[transactionalId, bundle]]));
        else request.set(transactionalId, bundle);
      }
      for (const request of requests) void this.#send(coordinator, request);
    }
  }

  async #send(coordinator: NodeId, bundles: ReadonlyMap<string, Bundle>): Promise<void> {
    const { nodeId, peers, askLocally, logger } = this.#parts;
    const transactions = [...bundles.values()].map(toTransaction);
    let response: AddPartitionsToTxnResponse;
    try {
      response = coordinator === nodeId
        ? await askLocally(toRequest(transactions))
        : await peers.send(coordinator, addPartitionsToTxn, { transactions });
    } catch (error) {
      logger.debug("failed to verify a transaction with its coordinator", {
        coordinator,
        reason: messageOf(error),
      });
      response = { errorCode: ErrorCode.NETWORK_EXCEPTION };
    }
    const results = new Map((response.resultsByTransaction ?? []).map((one) => [one.transactionalId, one]));
    for (const [transactionalId, { callbacks }] of bundles) {
      const errors = new Map<string, number>();
      for (const { name, resultsByPartition } of results.get(transactionalId)?.topicResults ?? []) {
        for (const { partitionIndex, partitionErrorCode } of resultsByPartition) {
          errors.set(`${name}-${partitionIndex}`, partitionErrorCode);
        }
      }
      const otherwise = response.errorCode || ErrorCode.UNKNOWN_SERVER_ERROR;
      for (const callback of callbacks) {
        callback((topic, partition) => errors.get(`${topic}-${partition}`) ?? otherwise);
      }
    }
  }
}

function toTransaction({ question, partitions }: Bundle): Transaction {
  const { transactionalId, producerId, producerEpoch, adds } = question;
  return {
    transactionalId,
    // Converting the producer id to a number may round it. That is harmless, because coordinators assign only safe
    // integers.
    producerId: Number(producerId),
    producerEpoch,
    verifyOnly: !adds,
    topics: [...partitions].map(([name, indexes]) => ({ name, partitions: [...indexes] })),
  };
}

/** Builds a request in the decoded form that a handler expects, including the fields of older versions. */
function toRequest(transactions: Transaction[]): AddPartitionsToTxnRequest {
  return {
    transactions,
    v3AndBelowTransactionalId: "",
    v3AndBelowProducerId: 0,
    v3AndBelowProducerEpoch: 0,
    v3AndBelowTopics: [],
  };
}
