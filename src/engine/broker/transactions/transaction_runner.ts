/**
 * Runs the transaction shard of one `__transaction_state` partition that this broker leads. The shard is the state
 * machine of the partition's transactional ids, and `ShardRunner` loads it and writes its records. This subclass adds
 * the record format, sends transaction markers, and tells the shard of unclean elections in the log.
 */

import {
  TransactionShard,
  type TransactionSummary,
} from "../../coordinator/transaction/transaction_shard.ts";
import type {
  Markers,
  Moment,
  TransactionConfig,
  TransactionDecision,
  TransactionEffects,
  TransactionEvent,
  TransactionRecord,
  TransactionRequest,
  TransactionResponse,
  TransactionSources,
  TransactionState,
} from "../../coordinator/transaction/types.ts";
import type { BatchCursor } from "../../../common/records/batch.ts";
import { visitRecords } from "../coordination/log_replay.ts";
import { ShardRunner } from "../coordination/shard_runner.ts";
import type { KeyValue, RunnerParts } from "../coordination/shard_writer.ts";
import { isUncleanMark } from "../replica/unclean_election.ts";
import type { MarkerSender } from "./marker_sender.ts";
import { decodeTransactionRecord, encodeTransactionRecord } from "./transaction_records.ts";
import type { EventLog } from "../../../common/core/event_log.ts";

export interface TransactionRunnerParts extends RunnerParts {
  readonly config: TransactionConfig;
  readonly sources: TransactionSources;
  readonly markers: MarkerSender;
  readonly events: EventLog;
}

const DECISION_MESSAGES: Readonly<Record<TransactionDecision["kind"], string>> = {
  aborted: "aborted a transaction",
  fenced: "started a new epoch of a transactional id",
  expired: "a transactional id expired",
};

export class TransactionRunner
  extends ShardRunner<TransactionEvent, TransactionRequest, TransactionRecord, TransactionResponse> {
  shard: TransactionShard;
  readonly #parts: TransactionRunnerParts;
  /** The states of the ids that a reset has hidden. Every change of an id replaces its state. */
  readonly #hidden = new WeakSet<TransactionState>();

  constructor(parts: TransactionRunnerParts) {
    super(parts);
    this.#parts = parts;
    this.shard = new TransactionShard(parts.config, parts.sources);
  }

  /** Each attempt begins with an empty shard, because the mark of an unclean election applies to the ids before it. */
  override load(): Promise<void> {
    this.shard = new TransactionShard(this.#parts.config, this.#parts.sources);
    return super.load();
  }

  /** Returns a transactional id as administrators see it; undefined if it is unknown or hidden. */
  find(transactionalId: string): TransactionSummary | undefined {
    const summary = this.shard.find(transactionalId);
    return summary && !this.#hidden.has(summary.state) ? summary : undefined;
  }

  /** The transactional ids that administrators see. */
  summaries(): TransactionSummary[] {
    return [...this.shard.summaries()].filter(({ state }) => !this.#hidden.has(state));
  }

  /** Begins to abort the open transaction of an id. */
  abort(transactionalId: string, reason: string): void {
    this.notice({ type: "abort", transactionalId, reason });
  }

  /** Begins to remove an id that has no open transaction. */
  expire(transactionalId: string, reason: string): void {
    this.notice({ type: "expire", transactionalId, reason });
  }

  /**
   * Hides an id until its state changes. A reset cannot remove the id, because its producer would then fail with
   * INVALID_PRODUCER_ID_MAPPING, which is fatal for some clients.
   */
  hide({ state }: TransactionSummary): void {
    this.#hidden.add(state);
  }

  protected override stepShard(event: TransactionEvent, now: Moment): TransactionEffects {
    if (event.type === "loaded" && this.shard.staleCount > 0) {
      this.#parts.logger.warn(
        "forgetting transactional ids after an unclean election; transactions from before it may hang, or be " +
          "committed in only some of their partitions",
        {
          partition: this.partition.log.name,
          ids: this.shard.staleCount,
          help: 'restart their producers, and run "sluice transaction list --hanging"',
        },
      );
    }
    const effects = this.shard.step(event, now);
    for (const markers of effects.markers) this.#write(markers);
    for (const decision of effects.decisions) this.#log(decision);
    return effects;
  }

  #log(
    { kind, transactionalId, state: { producerId, producerEpoch }, client, reason }: TransactionDecision,
  ): void {
    const fields = { transactionalId, client, producerId, producerEpoch, reason };
    this.#parts.events.info(DECISION_MESSAGES[kind], fields, { subject: transactionalId });
  }

  #write(markers: Markers): void {
    const { partition } = this.#parts;
    const { transactionalId, producer } = markers;
    this.#parts.markers.send({
      markers,
      coordinatorEpoch: () => this.isLoaded && partition.isLeader ? partition.leaderEpoch : null,
      onWritten: (partitions) =>
        this.notice({ type: "markersWritten", transactionalId, producer, partitions }),
    });
  }

  /** Replays one batch during loading. Returns the number of its records, or 0 for a control batch. */
  protected override replay(batch: BatchCursor): number {
    if (isUncleanMark(batch)) this.shard.replayGap();
    if (batch.isControl) return 0;
    return visitRecords(batch, (key, value) => {
      const record = decodeTransactionRecord(key, value);
      if (record !== null) this.shard.replay(record);
    }, this.#parts.logger);
  }

  protected override encode(record: TransactionRecord): KeyValue {
    return encodeTransactionRecord(record, this.#parts.sources.transactionVersion());
  }

  /** The transactional id to name when an error about this record or event is logged. */
  protected override ownerOf(what: TransactionRecord | TransactionEvent): string | undefined {
    return "transactionalId" in what ? what.transactionalId : undefined;
  }

  protected override refuse(_request: TransactionRequest, errorCode: number): TransactionResponse {
    return { errorCode, producerId: -1, producerEpoch: -1 };
  }

  protected override describe(): { readonly [what: string]: number } {
    return { transactionalIds: this.shard.size };
  }
}
