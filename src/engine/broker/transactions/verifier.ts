/**
 * Asks a transaction's coordinator whether the transaction may write to a partition (KIP-890).
 * - With transaction version 1, the coordinator checks that the partition is already in the transaction.
 * - With version 2, the coordinator adds the partition to the transaction.
 *
 * The coordinator may be on this broker or on another one. Checks for the same broker are batched into one request per
 * event loop iteration.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { getOrCreate } from "../../../common/core/collections/maps.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  addPartitionsToTxn,
  type AddPartitionsToTxnRequest,
  type AddPartitionsToTxnResponse,
} from "../../../common/protocol/messages/24_add_partitions_to_txn.ts";
import { Outbox } from "../outbox.ts";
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

interface Verification {
  readonly question: Question;
  readonly giveUpMs: number;
  readonly resolve: (errorCode: number) => void;
}

export class Verifier {
  readonly #parts: VerifierParts;
  readonly #outbox: Outbox<Verification>;

  constructor(parts: VerifierParts) {
    this.#parts = parts;
    this.#outbox = new Outbox(parts.timers, {
      // The local coordinator gets one request per transaction, so that no transaction waits for another.
      split: (coordinator, calls) =>
        coordinator === parts.nodeId ? byTransaction(calls) : sharedRequests(calls),
      send: (coordinator, calls) => this.#send(coordinator, calls),
    });
  }

  /**
   * Resolves with NONE when the partition may be written to, otherwise with an error code. While the previous
   * transaction is still ending, a request that adds the partition is retried for at most
   * `add.partitions.to.txn.retry.backoff.max.ms`.
   */
  verify(question: Question): Promise<number> {
    const { config, clock } = this.#parts;
    if (!question.adds && !config.get("transaction.partition.verification.enable")) {
      return Promise.resolve(ErrorCode.NONE);
    }
    const giveUpMs = clock.monotonicMs() + config.get("add.partitions.to.txn.retry.backoff.max.ms");
    return new Promise((resolve) => this.#route({ question, giveUpMs, resolve }));
  }

  #route(call: Verification): void {
    const coordinator = this.#parts.leaderFor(call.question.transactionalId);
    if (coordinator === null) call.resolve(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    else this.#outbox.add(coordinator, call);
  }

  async #send(coordinator: NodeId, calls: readonly Verification[]): Promise<void> {
    const { nodeId, peers, askLocally, logger } = this.#parts;
    const byId = Map.groupBy(calls, ({ question }) => question.transactionalId);
    const transactions = Array.from(byId.values(), toTransaction);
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
    for (const [transactionalId, ofTransaction] of byId) {
      const errors = new Map<string, number>();
      for (const { name, resultsByPartition } of results.get(transactionalId)?.topicResults ?? []) {
        for (const { partitionIndex, partitionErrorCode } of resultsByPartition) {
          errors.set(`${name}-${partitionIndex}`, partitionErrorCode);
        }
      }
      const otherwise = response.errorCode || ErrorCode.UNKNOWN_SERVER_ERROR;
      for (const call of ofTransaction) {
        const { topic, partition } = call.question;
        this.#onResult(call, errors.get(`${topic}-${partition}`) ?? otherwise);
      }
    }
  }

  #onResult(call: Verification, errorCode: number): void {
    const { config, clock, timers } = this.#parts;
    const isBusy = errorCode === ErrorCode.CONCURRENT_TRANSACTIONS && call.question.adds;
    if (!isBusy || clock.monotonicMs() >= call.giveUpMs) return call.resolve(errorCode);
    timers.after(config.get("add.partitions.to.txn.retry.backoff.ms"), () => this.#route(call));
  }
}

/** Groups the verifications that can share one transaction entry of a request. */
function byTransaction(calls: readonly Verification[]): Iterable<Verification[]> {
  return Map.groupBy(
    calls,
    ({ question: { producerId, producerEpoch, adds, transactionalId } }) =>
      `${producerId} ${producerEpoch} ${adds} ${transactionalId}`,
  ).values();
}

/** A request may contain each transactional id only once, because the response identifies transactions by id alone. */
function sharedRequests(calls: readonly Verification[]): Verification[][] {
  const requests: Verification[][] = [];
  const entriesById = new Map<string, number>();
  for (const entry of byTransaction(calls)) {
    const { transactionalId } = entry[0]!.question;
    const index = entriesById.get(transactionalId) ?? 0;
    entriesById.set(transactionalId, index + 1);
    for (const call of entry) (requests[index] ??= []).push(call);
  }
  return requests;
}

function toTransaction(calls: readonly Verification[]): Transaction {
  const { transactionalId, producerId, producerEpoch, adds } = calls[0]!.question;
  const partitions = new Map<string, Set<number>>();
  for (const { question } of calls) {
    getOrCreate(partitions, question.topic, () => new Set()).add(question.partition);
  }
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
