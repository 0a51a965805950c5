/**
 * Sends the requests of a transactional producer to transaction coordinators and leaders. It either adds partitions
 * itself (KIP-98), or uses a new epoch for each transaction (KIP-890).
 */

import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { produce } from "../../../../src/common/protocol/messages/00_produce.ts";
import { initProducerId } from "../../../../src/common/protocol/messages/22_init_producer_id.ts";
import { addPartitionsToTxn } from "../../../../src/common/protocol/messages/24_add_partitions_to_txn.ts";
import { addOffsetsToTxn } from "../../../../src/common/protocol/messages/25_add_offsets_to_txn.ts";
import { endTxn } from "../../../../src/common/protocol/messages/26_end_txn.ts";
import { txnOffsetCommit } from "../../../../src/common/protocol/messages/28_txn_offset_commit.ts";
import type { Api, Decoded, Encodable } from "../../../../src/common/protocol/schema.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import { batchOfValues } from "../batches.ts";
import type { ClientOptions } from "../client_context.ts";
import { Session } from "../session.ts";

/** The result of a request after all retries. */
export type Outcome = "done" | "refused" | "unknown";

/** A position to commit. */
export interface Position {
  readonly topic: KnownTopic;
  readonly partition: number;
  readonly offset: number;
}

/** Temporary errors, after which the result is still unknown. */
const TEMPORARY_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.KAFKA_STORAGE_ERROR,
  ErrorCode.NETWORK_EXCEPTION,
]);

export class TxnClient {
  readonly transactionalId: string;
  readonly #options: ClientOptions;
  /** To leaders. */
  readonly #session: Session;
  readonly #coordinator: Session;
  readonly #groups: Session;
  /** Raises its epoch with each transaction (KIP-890). */
  readonly #raisesEpoch: boolean;
  producerId = -1;
  producerEpoch = -1;
  readonly #sequences = new Map<string, number>();
  /** Partitions and groups that are in the transaction. */
  readonly #added = new Set<string>();

  constructor(options: ClientOptions, transactionalId: string) {
    this.transactionalId = transactionalId;
    this.#options = options;
    this.#session = new Session(options);
    this.#coordinator = new Session(options);
    this.#coordinator.coordinates = "transactions";
    this.#groups = new Session(options);
    this.#raisesEpoch = options.prng.chance(0.5);
  }

  /** Initializes the transactional id: its open transaction is aborted, and its previous producer is fenced. */
  async init(transactionTimeoutMs: number): Promise<boolean> {
    const response = await this.#coordinator.sendToCoordinator(
      this.transactionalId,
      initProducerId,
      { transactionalId: this.transactionalId, transactionTimeoutMs },
      { version: this.#raisesEpoch ? 5 : 4 },
    );
    this.#note("init", response?.errorCode ?? -1, response?.producerEpoch ?? -1);
    if (response?.errorCode !== ErrorCode.NONE) {
      this.#coordinator.forgetCoordinator();
      return false;
    }
    this.#begin({ ...response, producerId: Number(response.producerId) });
    return true;
  }

  #begin(
    { producerId, producerEpoch }: { readonly producerId: number; readonly producerEpoch: number },
  ): void {
    this.producerId = producerId;
    this.producerEpoch = producerEpoch;
    this.#sequences.clear();
    this.#added.clear();
  }

  /** Appends records in the transaction. */
  async send(topic: KnownTopic, partition: number, values: readonly string[]): Promise<Outcome> {
    const key = `${topic.name}-${partition}`;
    if (!this.#raisesEpoch && !this.#added.has(key)) {
      const added = await this.#addPartition(topic, partition);
      if (added !== "done") return added;
      this.#added.add(key);
    }
    const { producerId, producerEpoch } = this;
    const baseSequence = this.#sequences.get(key) ?? 0;
    const wallMs = this.#options.platform.clock.wallMs();
    const options = { producerId, producerEpoch, baseSequence, isTransactional: true };
    const records = batchOfValues(values, wallMs, options);
    const outcome = await this.#persist(`produce ${key}`, async () => {
      const place = await this.#session.leader(topic, partition);
      if (place === null) return null;
      const { transactionalId } = this;
      const topicData = [{
        name: topic.name,
        topicId: topic.id,
        partitionData: [{ index: partition, records }],
      }];
      const request = { transactionalId, acks: -1, timeoutMs: 3000, topicData };
      const version = this.#raisesEpoch ? 12 : 11;
      const response = await this.#session.sendOn(place.connection, produce, request, { version });
      const code = response?.responses[0]?.partitionResponses[0]?.errorCode ?? null;
      if (code !== ErrorCode.NONE) await this.#session.onLeaderTrouble(topic, partition);
      return code === ErrorCode.DUPLICATE_SEQUENCE_NUMBER ? ErrorCode.NONE : code;
    });
    if (outcome === "done") this.#sequences.set(key, baseSequence + values.length);
    return outcome;
  }

  #addPartition(topic: KnownTopic, partition: number): Promise<Outcome> {
    return this.#ask("add partition", addPartitionsToTxn, {
      v3AndBelowTransactionalId: this.transactionalId,
      v3AndBelowProducerId: this.producerId,
      v3AndBelowProducerEpoch: this.producerEpoch,
      v3AndBelowTopics: [{ name: topic.name, partitions: [partition] }],
    }, {
      version: 3,
      errorOf: ({ resultsByTopicV3AndBelow: topics }) =>
        topics?.[0]?.resultsByPartition[0]?.partitionErrorCode ?? -1,
    });
  }

  /** Commits a position of a group with the transaction. */
  async sendPosition(groupId: string, { topic, partition, offset }: Position): Promise<Outcome> {
    const { transactionalId, producerId, producerEpoch } = this;
    const identity = { transactionalId, groupId, producerId, producerEpoch };
    if (!this.#raisesEpoch && !this.#added.has(groupId)) {
      const errorOf = ({ errorCode }: { readonly errorCode: number }) => errorCode;
      const added = await this.#ask("add offsets", addOffsetsToTxn, identity, { version: 4, errorOf });
      if (added !== "done") return added;
      this.#added.add(groupId);
    }
    const partitions = [{ partitionIndex: partition, committedOffset: offset, committedMetadata: "" }];
    const topics = [{ name: topic.name, topicId: topic.id, partitions }];
    return await this.#persist("commit offset", async () => {
      const version = this.#raisesEpoch ? 5 : 4;
      const response = await this.#groups.sendToCoordinator(
        groupId,
        txnOffsetCommit,
        { ...identity, topics },
        { version },
      );
      const code = response?.topics[0]?.partitions[0]?.errorCode ?? null;
      if (code !== ErrorCode.NONE) this.#groups.forgetCoordinator();
      return code;
    });
  }

  /** Ends the transaction. */
  async end(committed: boolean): Promise<Outcome> {
    const { transactionalId, producerId, producerEpoch } = this;
    let next: Decoded<typeof endTxn["response"]> | undefined;
    const outcome = await this.#ask(
      "end",
      endTxn,
      { transactionalId, producerId, producerEpoch, committed },
      {
        version: this.#raisesEpoch ? 5 : 4,
        errorOf: (response) => (next = response).errorCode,
      },
    );
    this.#added.clear();
    if (outcome === "done" && this.#raisesEpoch && next !== undefined) {
      this.#begin({ ...next, producerId: Number(next.producerId) });
    }
    return outcome;
  }

  #ask<A extends Api>(
    what: string,
    api: A,
    request: Encodable<A["request"]>,
    { version, errorOf }: {
      readonly version: number;
      readonly errorOf: (response: Decoded<A["response"]>) => number;
    },
  ): Promise<Outcome> {
    return this.#persist(what, async () => {
      const response = await this.#coordinator.sendToCoordinator(this.transactionalId, api, request, {
        version,
      });
      const code = response === null ? null : errorOf(response);
      if (code !== ErrorCode.NONE) this.#coordinator.forgetCoordinator();
      return code;
    });
  }

  /** Retries while the result is unknown, as real producers do until `delivery.timeout.ms`. */
  async #persist(what: string, attempt: () => Promise<number | null>): Promise<Outcome> {
    const { platform: { timers }, prng } = this.#options;
    for (let left = 4 + prng.below(20); left > 0; left--) {
      const code = await attempt();
      this.#note(what, code ?? "no answer");
      if (code === ErrorCode.NONE) return "done";
      if (code !== null && !TEMPORARY_ERRORS.has(code)) return "refused";
      await timers.sleep(20 + prng.below(400));
    }
    return "unknown";
  }

  #note(...parts: (string | number)[]): void {
    const { context, name } = this.#options;
    context.note(name, this.producerId, this.producerEpoch, ...parts);
  }

  close(): void {
    for (const session of [this.#session, this.#coordinator, this.#groups]) session.close();
  }
}
