/**
 * The transaction coordinator for one `__transaction_state` partition.
 *
 * It is a state machine without I/O. Each step takes an event and the time. It returns replies, log appends,
 * transaction markers to write, and the next deadline. Requests, appends and the events "tick" and "unload" work as
 * described in group_shard.ts.
 *
 * When this broker becomes the partition's leader, the caller must:
 * - Create a TransactionShard, and pass every record of the log to {@link TransactionShard.replay}, in order.
 * - Send the event "loaded" when all these records are committed. Until then, requests get
 *   COORDINATOR_LOAD_IN_PROGRESS.
 *
 * When a step returns `markers`, the caller must:
 * - Send the markers to the leaders of the transaction's partitions. The coordinator epoch is the leader epoch of the
 *   `__transaction_state` partition.
 * - Retry until each partition has its marker or no longer exists.
 * - Report the finished partitions in one or more "markersWritten" events.
 *
 * After a failover, the new coordinator sends the markers of the unfinished transactions.
 *
 * The responses match those of Kafka 4.4, with these differences:
 * - A request waits briefly if its transaction is changing state. Kafka returns CONCURRENT_TRANSACTIONS at once.
 * - A new transactional id is forgotten if the log rejects the id's first record.
 * - A request from a fenced producer is rejected without aborting the transaction of the newer producer.
 * - After an unclean election, all transactional ids are forgotten. Kafka gives out their last epochs again.
 * - If a request times out while its record is being replicated, the state change stays pending instead of failing.
 */

import { assert } from "../../../common/core/assert.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { stepAddPartitions, verifyPartitions } from "./add_partitions.ts";
import { completeOverdue, onCommitted, stepMarkersWritten } from "./complete.ts";
import { stepEndTransaction } from "./end_transaction.ts";
import { stepInitProducerId } from "./init_producer_id.ts";
import type { TopicPartitions } from "./partition_set.ts";
import { TransactionShardState } from "./shard_state.ts";
import { abortNow, abortOverdue, expireNow, forgetStale, removeExpired } from "./sweeps.ts";
import type {
  Moment,
  Producer,
  TransactionConfig,
  TransactionEffects,
  TransactionEvent,
  TransactionRecord,
  TransactionRequest,
  TransactionSources,
  TransactionState,
} from "./types.ts";

/** The committed state of a transactional id, for listing and describing transactions. */
export interface TransactionSummary {
  readonly transactionalId: string;
  readonly state: TransactionState;
  /**
   * For a transaction that is ending, the partitions that still need their markers. For an open transaction, the
   * partitions that were added so far.
   */
  readonly partitions: Iterable<TopicPartitions>;
}

export class TransactionShard {
  readonly #state: TransactionShardState;

  constructor(config: TransactionConfig, sources: TransactionSources) {
    this.#state = new TransactionShardState(config, sources);
  }

  /** Applies a record that was read from the log. Call it only while the shard is loading. */
  replay({ transactionalId, state }: TransactionRecord): void {
    assert(this.#state.phase === "loading", "records are replayed before a shard is loaded");
    this.#state.adopt(this.#state.open(transactionalId), state);
  }

  /**
   * Notes that the log may lack committed records at this point of the replay. Called for an unclean election. After
   * loading, the open transactions of all ids so far are aborted, and the ids are removed.
   */
  replayGap(): void {
    assert(this.#state.phase === "loading", "records are replayed before a shard is loaded");
    for (const transaction of this.#state.transactions.values()) this.#state.stale.add(transaction);
  }

  /** The number of ids that are still to be forgotten. */
  get staleCount(): number {
    return this.#state.stale.size;
  }

  /** Processes `event` at the time `now`. */
  step(event: TransactionEvent, now: Moment): TransactionEffects {
    const state = this.#state;
    state.now = now;
    if ("token" in event) stepRequest(state, event);
    else stepNotice(state, event);
    for (const request of state.takeSettled()) stepRequest(state, request);
    return state.takeEffects();
  }

  get size(): number {
    return this.#state.transactions.size;
  }

  /**
   * Checks that each partition is in the producer's open transaction (KIP-890). Returns one error code per partition,
   * in request order.
   */
  verify(transactionalId: string, producer: Producer, topics: readonly TopicPartitions[]): readonly number[] {
    return verifyPartitions(this.#state.transactions.get(transactionalId)?.state ?? null, producer, topics);
  }

  /** Returns the summary of a transactional id; undefined if the id is unknown. */
  find(transactionalId: string): TransactionSummary | undefined {
    const transaction = this.#state.transactions.get(transactionalId);
    if (transaction === undefined || transaction.state === null) return undefined;
    const { state, unmarked } = transaction;
    return { transactionalId, state, partitions: (unmarked ?? state.partitions).byTopic() };
  }

  /** Yields a summary of each transactional id. The caller must not pass events to this shard during the iteration. */
  *summaries(): Generator<TransactionSummary> {
    for (const id of this.#state.transactions.keys()) {
      const summary = this.find(id);
      if (summary !== undefined) yield summary;
    }
  }
}

function stepRequest(state: TransactionShardState, request: TransactionRequest): void {
  if (state.phase !== "serving") {
    const errorCode = state.phase === "loading"
      ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
      : ErrorCode.NOT_COORDINATOR;
    return state.refuse(request, errorCode);
  }
  const transaction = state.transactions.get(request.transactionalId);
  if (transaction !== undefined && state.stale.has(transaction)) {
    return state.refuse(request, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
  }
  switch (request.type) {
    case "initProducerId":
      return stepInitProducerId(state, request);
    case "addPartitions":
      return stepAddPartitions(state, request);
    case "endTransaction":
      return stepEndTransaction(state, request);
  }
}

function stepNotice(
  state: TransactionShardState,
  event: Exclude<TransactionEvent, TransactionRequest>,
): void {
  if (event.type === "loaded") return onLoaded(state);
  if (event.type === "unload") return state.unload();
  if (state.phase !== "serving") return;
  switch (event.type) {
    case "appended":
      for (const transaction of state.onAppended(event.appendId)) onCommitted(state, transaction);
      return;
    case "appendFailed":
      return state.onAppendFailed(event.appendId, event.errorCode);
    case "markersWritten":
      return stepMarkersWritten(state, event);
    case "abort":
      return abortNow(state, event);
    case "expire":
      return expireNow(state, event);
    case "tick":
      state.giveUp();
      completeOverdue(state);
      abortOverdue(state);
      removeExpired(state);
      forgetStale(state);
  }
}

function onLoaded(state: TransactionShardState): void {
  assert(state.phase === "loading", "a shard is loaded once");
  state.phase = "serving";
  const { monotonicMs } = state.now;
  state.nextForgetMs = monotonicMs;
  state.nextAbortMs = monotonicMs + state.config.abortIntervalMs;
  state.nextRemovalMs = monotonicMs + state.config.removeIntervalMs;
  for (const transaction of state.transactions.values()) onCommitted(state, transaction);
}
