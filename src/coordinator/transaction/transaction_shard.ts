/**
 * All transactional ids of one `__transaction_state` partition, as a step function: events and a time go in, replies,
 * appends, markers to write and the next deadline come out. How to drive one:
 *
 * 1. When this broker becomes leader of the partition, make a TransactionShard. {@link TransactionShard.replay} every
 *    record of the log, in order, and step "loaded" when all of them are committed. Until then requests are answered
 *    COORDINATOR_LOAD_IN_PROGRESS.
 * 2. Requests, appends, "tick" and "unload" are as with a group shard; see group_shard.ts.
 * 3. `markers` are for the leaders of their partitions, wherever these are, with this leader's epoch as the
 *    coordinator's. Send them until each partition has its marker or is gone for good, and step "markersWritten" with
 *    what is done, in one event or several. After a change of the leader the new one finds what is left to do.
 *
 * The answers are those of Kafka 4.4, except that
 * - a request that finds its transaction busy waits for a moment, where Kafka answers CONCURRENT_TRANSACTIONS at once;
 * - a transactional id whose first record the log refuses leaves no trace;
 * - a client that was replaced does not abort the transaction of its successor before it is refused;
 * - a change whose fate is open when the client is sent away stays under way, and is not taken for failed.
 */

import { assert } from "../../core/assert.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { stepAddPartitions, verifyPartitions } from "./add_partitions.ts";
import { completeOverdue, onCommitted, stepMarkersWritten } from "./complete.ts";
import { stepEndTransaction } from "./end_transaction.ts";
import { stepInitProducerId } from "./init_producer_id.ts";
import type { TopicPartitions } from "./partition_set.ts";
import { TransactionShardState } from "./shard_state.ts";
import { abortOverdue, removeExpired } from "./sweeps.ts";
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

/** A human-readable summary of a transactional id. */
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

  /** Replays a record from the log; only before "loaded". */
  replay({ transactionalId, state }: TransactionRecord): void {
    assert(this.#state.phase === "loading", "records are replayed before a shard is loaded");
    this.#state.adopt(this.#state.open(transactionalId), state);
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

  /** Yields all transactional ids. The caller must not run a step of the shard during the iteration. */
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
    case "tick":
      state.giveUp();
      completeOverdue(state);
      abortOverdue(state);
      removeExpired(state);
  }
}

function onLoaded(state: TransactionShardState): void {
  assert(state.phase === "loading", "a shard is loaded once");
  state.phase = "serving";
  const { monotonicMs } = state.now;
  state.nextAbortMs = monotonicMs + state.config.abortIntervalMs;
  state.nextRemovalMs = monotonicMs + state.config.removeIntervalMs;
  for (const transaction of state.transactions.values()) onCommitted(state, transaction);
}
