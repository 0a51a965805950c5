/**
 * The transaction coordinator of a broker. It runs one shard for each `__transaction_state` partition that this broker
 * leads.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { TRANSACTIONS_TOPIC } from "../../../common/core/topic_names.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import type { TopicPartitions } from "../../coordinator/transaction/partition_set.ts";
import type { TransactionSummary } from "../../coordinator/transaction/transaction_shard.ts";
import {
  type Producer,
  type TransactionConfig,
  type TransactionRequest,
  type TransactionResponse,
} from "../../coordinator/transaction/types.ts";
import { TRANSACTION_VERSION } from "../../../common/metadata/features.ts";
import type { Random } from "../../../common/platform/platform.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type {
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
} from "../../../common/protocol/messages/24_add_partitions_to_txn.ts";
import type {
  WriteTxnMarkersRequest,
  WriteTxnMarkersResponse,
} from "../../../common/protocol/messages/27_write_txn_markers.ts";
import { possibleReplicas, type TopicToCreate } from "../auto_topics.ts";
import { type CoordinatorParts, LedShards } from "../coordination/led_shards.ts";
import type { WithoutToken } from "../coordination/shard_runner.ts";
import type { Partition } from "../replica/partition.ts";
import type { Peers } from "../peers.ts";
import type { ProducerIds } from "../producer_ids.ts";
import { MarkerSender } from "./marker_sender.ts";
import { TransactionRunner } from "./transaction_runner.ts";
import { type Question, Verifier } from "./verifier.ts";
import { EventLog } from "../../../common/core/event_log.ts";

export interface TransactionCoordinatorParts extends CoordinatorParts {
  readonly producerIds: ProducerIds;
  readonly nodeId: NodeId;
  readonly random: Random;
  readonly markerPeers: Peers;
  readonly verifierPeers: Peers;
  /** This broker's own request handlers, which are called directly when the broker is the destination of a request. */
  readonly local: {
    readonly addPartitions: (request: AddPartitionsToTxnRequest) => Promise<AddPartitionsToTxnResponse>;
    readonly writeMarkers: (request: WriteTxnMarkersRequest) => Promise<WriteTxnMarkersResponse>;
  };
}

export class TransactionCoordinator {
  readonly shards: LedShards<TransactionRunner>;
  /** The number of failed verifications of transactional writes. */
  verificationFailures = 0;
  readonly #parts: TransactionCoordinatorParts;
  readonly #markers: MarkerSender;
  readonly #verifier: Verifier;
  readonly #events: EventLog;

  constructor(parts: TransactionCoordinatorParts) {
    this.#parts = parts;
    this.#events = new EventLog(parts);
    const { addPartitions, writeMarkers } = parts.local;
    this.#markers = new MarkerSender({ ...parts, peers: parts.markerPeers, writeLocally: writeMarkers });
    this.#verifier = new Verifier({
      ...parts,
      peers: parts.verifierPeers,
      leaderFor: (transactionalId) => this.shards.leaderFor(transactionalId),
      askLocally: addPartitions,
    });
    this.shards = new LedShards(TRANSACTIONS_TOPIC, {
      ...parts,
      topic: () => stateTopic(parts),
      start: (partition) => this.#start(partition),
    });
  }

  /** The cluster's `transaction.version`: 2 gives every transaction its own epoch (KIP-890). */
  get transactionVersion(): number {
    return this.#parts.metadata.image.features.get(TRANSACTION_VERSION) ?? 0;
  }

  /**
   * Sends a request to the shard of a transactional id. If this broker does not lead that shard, the request is
   * rejected.
   */
  async ask(request: WithoutToken<TransactionRequest>): Promise<TransactionResponse> {
    const refuse = (errorCode: number) => ({ errorCode, producerId: -1, producerEpoch: -1 });
    if (request.transactionalId === "") return refuse(ErrorCode.INVALID_REQUEST);
    const shard = this.shards.shardOf(request.transactionalId);
    if (shard === undefined) return refuse(ErrorCode.NOT_COORDINATOR);
    const response = await shard.request(request);
    const { producerIds } = this.#parts;
    if (response.errorCode !== ErrorCode.COORDINATOR_LOAD_IN_PROGRESS || !producerIds.isEmpty) {
      return response;
    }
    // The request needed a new producer id, but none was available. The shard is synchronous and cannot wait for the
    // controller. So this method fetches more ids and then retries the request.
    await producerIds.refill();
    return await shard.request(request);
  }

  /** Returns the state of a transactional id, or an error code. */
  find(transactionalId: string): TransactionSummary | number {
    if (transactionalId === "") return ErrorCode.INVALID_REQUEST;
    const runner = this.shards.shardOf(transactionalId);
    if (runner === undefined) return ErrorCode.NOT_COORDINATOR;
    if (!runner.isLoaded) return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    return runner.find(transactionalId) ?? ErrorCode.TRANSACTIONAL_ID_NOT_FOUND;
  }

  /** Checks whether partitions are in the open transaction of a producer; returns an error code for each, in order. */
  look(transactionalId: string, producer: Producer, topics: readonly TopicPartitions[]): readonly number[] {
    const runner = this.shards.shardOf(transactionalId);
    if (runner?.isLoaded === true) return runner.shard.verify(transactionalId, producer, topics);
    const errorCode = runner === undefined
      ? ErrorCode.NOT_COORDINATOR
      : ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    return topics.flatMap(({ partitions }) => partitions.map(() => errorCode));
  }

  /**
   * Asks the transaction's coordinator whether the transaction may write to a partition that this broker leads
   * (KIP-890). The coordinator may be on this broker or on another one. Resolves with an error code.
   */
  async verify(question: Question): Promise<number> {
    const errorCode = await this.#verifier.verify(question);
    if (errorCode !== ErrorCode.NONE) this.verificationFailures++;
    return errorCode;
  }

  #start(partition: Partition): TransactionRunner {
    const { clock, timers, logger, config, producerIds } = this.#parts;
    return new TransactionRunner({
      partition,
      config: transactionConfigOf(config),
      sources: {
        newProducerId: () => producerIds.take(),
        transactionVersion: () => this.transactionVersion,
      },
      markers: this.#markers,
      events: this.#events,
      clock,
      timers,
      logger,
    });
  }
}

function stateTopic({ config, metadata }: TransactionCoordinatorParts): TopicToCreate {
  return {
    name: TRANSACTIONS_TOPIC,
    partitions: config.get("transaction.state.log.num.partitions"),
    replicationFactor: possibleReplicas(
      config.get("transaction.state.log.replication.factor"),
      metadata,
      config,
    ),
    configs: {
      "cleanup.policy": "compact",
      "compression.type": "uncompressed",
      "min.insync.replicas": String(config.get("transaction.state.log.min.isr")),
      "segment.bytes": String(config.get("transaction.state.log.segment.bytes")),
      "unclean.leader.election.enable": "false",
    },
  };
}

const CONFLICT_WAIT_MS = 200;

/** Returns the transaction settings of a shard, read from the broker config. */
export function transactionConfigOf(config: BrokerConfig): TransactionConfig {
  return {
    maxTimeoutMs: config.get("transaction.max.timeout.ms"),
    idExpirationMs: config.get("transactional.id.expiration.ms"),
    abortIntervalMs: config.get("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
    removeIntervalMs: config.get("transaction.remove.expired.transaction.cleanup.interval.ms"),
    appendTimeoutMs: config.get("request.timeout.ms"),
    conflictWaitMs: CONFLICT_WAIT_MS,
  };
}
