/**
 * Produces to one partition with a producer id and sequence numbers, several requests at a time, and retries batches
 * without an acknowledgement: each record must be in the log once and in order (KIP-98).
 */

import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { initProducerId } from "../../../src/common/protocol/messages/22_init_producer_id.ts";
import type { Moment, PartitionHistory } from "../model/partition_history.ts";
import { makeValue, nameOfValue } from "../model/record_values.ts";
import { isAcks1Enough, type KnownTopic } from "../model/topic_catalog.ts";
import { batchOfValues } from "./batches.ts";
import type { ClientOptions } from "./client_context.ts";
import type { LeaderPlace } from "./session.ts";
import { SessionClient } from "./client.ts";

/** A batch that is not acknowledged yet. */
interface Pending {
  readonly values: readonly string[];
  readonly names: readonly string[];
  readonly sequence: number;
  readonly wallMs: number;
  isSent: boolean;
}

/** The producer's conclusion from a response. */
type Verdict = "acked" | "again" | "lost";

/** The broker remembers this many batches of a producer, over a restart too. */
const MAX_IN_FLIGHT = 5;

/** Errors after which the broker no longer knows the producer's state. */
const LOST: ReadonlySet<number> = new Set([
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.INVALID_PRODUCER_EPOCH,
]);

export class IdempotentProducer extends SessionClient {
  readonly #topic: KnownTopic;
  readonly #partition: number;
  readonly #history: PartitionHistory;
  readonly #maxInFlight: number;
  #producerId = -1;
  #producerEpoch = -1;
  #sequence = 0;
  #next = 0;
  #pending: Pending[] = [];
  /** The count of power cuts when the broker last confirmed its state of this producer. */
  #confirmed: Moment;

  constructor(options: ClientOptions, topic: KnownTopic, partition: number) {
    super(options);
    this.#topic = topic;
    this.#partition = partition;
    this.#history = options.context.history(topic, partition);
    this.#confirmed = options.context.now();
    this.#maxInFlight = options.prng.pick([1, MAX_IN_FLIGHT]);
  }

  get isSettled(): boolean {
    return this.options.context.phase === "healed" ? this.hasProgressed : this.#pending.length === 0;
  }

  protected override get isBusy(): boolean {
    return super.isBusy && (this.options.context.isProducing || this.#pending.length > 0);
  }

  protected async act(): Promise<number> {
    const { context, prng } = this.options;
    if (this.#producerId < 0) await this.#init();
    else await this.#sendPending();
    return context.pace * prng.below(prng.chance(0.05) ? 1500 : 250);
  }

  async #init(): Promise<void> {
    const since = this.options.context.now();
    const answer = await this.session.send(initProducerId, {
      transactionalId: null,
      transactionTimeoutMs: 60_000,
    });
    if (answer === null || answer.errorCode !== ErrorCode.NONE) return;
    this.#producerId = Number(answer.producerId);
    this.options.context.onProducerId(this.#producerId);
    this.#producerEpoch = answer.producerEpoch;
    this.#sequence = 0;
    this.#confirmed = since;
  }

  /** Sends as many batches as may be in flight, in order, and handles the responses in order. */
  async #sendPending(): Promise<void> {
    const { context, prng, platform } = this.options;
    const inFlight = 1 + prng.below(this.#maxInFlight);
    while (context.isProducing && this.#pending.length < inFlight) {
      const values = Array.from(
        { length: 1 + prng.below(4) },
        () => makeValue(this.name, this.#next++, prng),
      );
      const names = values.map((value) => nameOfValue(value));
      const wallMs = platform.clock.wallMs();
      this.#history.onSent(names, wallMs);
      this.#pending.push({ values, names, sequence: this.#sequence, wallMs, isSent: false });
      this.#sequence += values.length;
    }
    if (this.#pending.length === 0) return;
    const place = await this.session.leader(this.#topic, this.#partition);
    if (place === null) return;
    const { connection } = place;
    const sent = [...this.#pending];
    for (const batch of sent) {
      if (batch.isSent) this.#history.onSentAgain(batch.names);
      batch.isSent = true;
    }
    const confirmed = this.#confirmed;
    // Records that only the leader has may be lost with it, and then the next sequence is out of order.
    const acks = prng.pick([
      -1,
      -1,
      this.#topic.replicationFactor === 1 && isAcks1Enough(this.#topic) ? 1 : -1,
    ]);
    const verdicts = await Promise.all(sent.map((batch) => this.#sendOne(place, batch, acks)));
    // When a batch must be retried, all later batches must be retried, too.
    const failed = verdicts.findIndex((verdict) => verdict !== "acked");
    this.#pending = failed < 0 ? [] : this.#pending.slice(failed);
    if (failed < 0) return;
    if (verdicts[failed] === "lost") return this.#onLost(confirmed, verdicts.includes("acked", failed));
    connection.close();
    await this.session.onLeaderTrouble(this.#topic, this.#partition);
  }

  async #sendOne({ connection, nodeId }: LeaderPlace, batch: Pending, acks: number): Promise<Verdict> {
    const { context } = this.options;
    const since = context.now();
    const leadsSince = this.#epochLedBy(nodeId);
    const records = batchOfValues(batch.values, batch.wallMs, {
      producerId: this.#producerId,
      producerEpoch: this.#producerEpoch,
      baseSequence: batch.sequence,
    });
    const { name, id } = this.#topic;
    const response = await this.session.sendOn(connection, produce, {
      acks,
      timeoutMs: 3000,
      topicData: [{ name, topicId: id, partitionData: [{ index: this.#partition, records }] }],
    });
    const answer = response?.responses[0]?.partitionResponses[0];
    if (answer === undefined) return "again";
    const { errorCode, baseOffset } = answer;
    context.note(this.name, "produced", this.#history.label, batch.sequence, errorCode, baseOffset);
    if (errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) return "acked";
    if (errorCode !== ErrorCode.NONE) {
      const isLeader = leadsSince !== null && leadsSince === this.#epochLedBy(nodeId);
      return LOST.has(errorCode) && isLeader ? "lost" : "again";
    }
    this.#history.onAcked(batch.names, baseOffset, since);
    this.#confirmed = since;
    context.world.onTold("produced");
    this.onProgress();
    return "acked";
  }

  /**
   * The epoch in which a node leads the partition; null when it does not. A produce request has no leader epoch, so a
   * deposed leader that still believes that it leads looks for the sequence in a log that lacks the records that its
   * successor has acknowledged.
   */
  #epochLedBy(nodeId: number): number | null {
    const state = this.options.context.cluster.partition(this.#topic.id, this.#partition);
    return state?.leader === nodeId ? state.leaderEpoch : null;
  }

  /**
   * The broker has forgotten batches that it acknowledged. Only a power cut without a durability guarantee may cause
   * that, with these exceptions. If the broker knows later batches, compaction or retention may have removed the
   * earlier ones, and a new replica has never seen them, as in Kafka. Also, a replica that was cut off while records
   * arrived and expired remembers the state from before them, if its log ends where the other logs begin.
   */
  #onLost(confirmed: Moment, isPassed: boolean): void {
    const { context } = this.options;
    const { isDurable, compacts, expires, replicationFactor } = this.#topic;
    const mayForget = (!isDurable && confirmed.powerCuts < context.now().powerCuts) ||
      (replicationFactor > 1 && (expires || (isPassed && compacts)));
    context.world.findings.require(
      mayForget || this.#history.closed,
      "a producer that was acknowledged is known",
      () => `${this.name} in ${this.#history.label}: sequence ${this.#pending[0]?.sequence} is refused`,
    );
    for (const { names } of this.#pending) this.#history.onFate(names, "unknown");
    this.#pending = [];
    this.#producerId = -1;
  }
}
