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
import { appendErrorToResponse, type OnSettled } from "../in_flight.ts";
import { PartitionSet, type TopicPartitions } from "./partition_set.ts";
import { settledState, type Transaction, TransactionShardState } from "./shard_state.ts";
import {
  completed,
  created,
  decided,
  extended,
  fenced,
  hasOwnEpoch,
  isEnding,
  isExhausted,
  renewed,
} from "./transitions.ts";
import type {
  AddPartitionsRequest,
  EndTransactionRequest,
  InitProducerIdRequest,
  MarkersWritten,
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

// Handles InitProducerId with a transactional id. Aborts the open transaction of that id, and returns a producer id and
// epoch that fence all earlier producers.
//
// A client that recovers from an error sends its previous producer id and epoch (KIP-360). Its request succeeds only if
// no other producer has taken over the transactional id in the meantime.
//
// If a transaction is open, the request waits for the abort and is then processed again. If that takes too long, the
// client gets CONCURRENT_TRANSACTIONS and retries.

function stepInitProducerId(state: TransactionShardState, request: InitProducerIdRequest): void {
  const { transactionalId, timeoutMs, expected } = request;
  if (timeoutMs <= 0 || timeoutMs > state.config.maxTimeoutMs) {
    return state.refuse(request, ErrorCode.INVALID_TRANSACTION_TIMEOUT);
  }
  const transaction = state.open(transactionalId);
  if (transaction.state === null && !transaction.isChanging) return create(state, transaction, request);
  const current = settledState(transaction);
  if (current === null) return state.wait(transaction, request);
  if (expected !== null && !isKnown(expected, current)) {
    return state.refuse(request, ErrorCode.PRODUCER_FENCED);
  }
  if (current.status === "Ongoing") {
    const report = state.reporting(transaction, { kind: "aborted", reason: takeoverReason(request) });
    const errorCode = abort(state, transaction, current, (errorCode) => {
      report(errorCode);
      // If the abort could not be written, fails the waiting request, because an immediate retry would fail too.
      if (errorCode !== ErrorCode.NONE) {
        state.refuseWaiting(transaction, request, appendErrorToResponse(errorCode));
      }
    });
    return errorCode === ErrorCode.NONE ? state.wait(transaction, request) : state.refuse(request, errorCode);
  }
  const next = successor(state, current, request);
  if (typeof next === "number") return state.refuse(request, next);
  const report = state.reporting(transaction, { kind: "fenced", reason: takeoverReason(request) });
  const onSettled = (errorCode: number) => {
    // A producer that sends its own id recovers from an error, and fences no other producer.
    if (expected === null) report(errorCode);
    if (errorCode === ErrorCode.NONE) transaction.client = request.client;
  };
  state.changeFor(request, transaction, next, { onSettled });
}

function takeoverReason({ client = "a client", expected }: InitProducerIdRequest): string {
  return expected === null
    ? `${client} initialized this transactional.id`
    : `${client} recovers from an error`;
}

function create(
  state: TransactionShardState,
  transaction: Transaction,
  request: InitProducerIdRequest,
): void {
  const producerId = state.sources.newProducerId();
  if (producerId === null) {
    state.transactions.delete(transaction.id);
    return state.refuse(request, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
  }
  transaction.client = request.client;
  state.changeFor(request, transaction, created(producerId, request.timeoutMs, state.now.wallMs));
}

/**
 * Returns whether the producer id that the client sent (`expected`) is valid. Two ids are valid:
 * - the current producer id of the transactional id;
 * - the previous producer id, if it was replaced because it reached its maximum epoch.
 *
 * The epoch is normally checked later, by the function `successor`. If a transaction is open, the epoch is checked
 * here, because only the current producer may abort that transaction.
 */
function isKnown(expected: Producer, current: TransactionState): boolean {
  if (current.status === "Ongoing" && expected.producerEpoch !== current.producerEpoch) return false;
  return expected.producerId === current.producerId ||
    expected.producerId === current.previousProducerId && isExhausted(expected.producerEpoch);
}

/** Computes the state of the transactional id after InitProducerId, or returns an error code. */
function successor(
  { sources, now }: TransactionShardState,
  current: TransactionState,
  { expected, timeoutMs }: InitProducerIdRequest,
): TransactionState | number {
  const { producerId, producerEpoch, lastProducerEpoch } = current;
  if (expected !== null && expected.producerEpoch !== producerEpoch) {
    // The client did not send the current epoch. If it sent the previous epoch, it is retrying after a lost response,
    // and gets that response again. Any other epoch is rejected.
    if (expected.producerEpoch !== lastProducerEpoch) return ErrorCode.PRODUCER_FENCED;
    return renewed(current, { producerId, producerEpoch, lastProducerEpoch, timeoutMs }, now.wallMs);
  }
  const next = isExhausted(producerEpoch)
    ? { producerId: sources.newProducerId(), producerEpoch: 0 }
    : { producerId, producerEpoch: producerEpoch + 1 };
  if (next.producerId === null) return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
  const last = expected === null ? -1 : producerEpoch;
  const producer = { ...next, producerId: next.producerId, lastProducerEpoch: last, timeoutMs };
  return renewed(current, producer, now.wallMs);
}

// AddPartitionsToTxn and AddOffsetsToTxn: record a partition in the coordinator's log before the transaction writes to
// it. This ensures that every partition gets a marker when the transaction ends. Adding the first partition begins the
// transaction.

function stepAddPartitions(state: TransactionShardState, request: AddPartitionsRequest): void {
  const transaction = state.transactions.get(request.transactionalId);
  if (transaction === undefined) return state.refuse(request, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  const current = settledState(transaction);
  if (current === null) return state.wait(transaction, request);
  const problem = checkProducer(current, request);
  if (problem !== ErrorCode.NONE) return state.refuse(request, problem);
  const { producerId, producerEpoch, partitions, transactionVersion } = request;
  if (current.status === "Ongoing" && current.partitions.hasAll(partitions)) {
    return state.reply(request, { errorCode: ErrorCode.NONE, producerId, producerEpoch });
  }
  const next = extended(current, partitions, { transactionVersion, nowMs: state.now.wallMs });
  state.changeFor(request, transaction, next);
}

/** Returns NONE if `producer` is the current producer of the transactional id; otherwise the error code. */
export function checkProducer(current: TransactionState, producer: Producer): number {
  if (current.producerId !== producer.producerId) return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
  return current.producerEpoch === producer.producerEpoch ? ErrorCode.NONE : ErrorCode.PRODUCER_FENCED;
}

/**
 * Checks whether partitions are in the open transaction of a producer (KIP-890): a transaction may write only to
 * partitions that will get its marker. Returns an error code for each partition, in order.
 */
function verifyPartitions(
  current: TransactionState | null,
  producer: Producer,
  topics: readonly TopicPartitions[],
): readonly number[] {
  const all = (errorCode: number) => topics.flatMap(({ partitions }) => partitions.map(() => errorCode));
  if (current === null) return all(ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  const problem = checkProducer(current, producer);
  if (problem !== ErrorCode.NONE) return all(problem);
  if (isEnding(current)) return all(ErrorCode.CONCURRENT_TRANSACTIONS);
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map((partition) =>
      current.partitions.has(topic, partition) ? ErrorCode.NONE : ErrorCode.TRANSACTION_ABORTABLE
    )
  );
}

// EndTxn: commits or aborts a transaction at the client's request. This section also has the aborts that the coordinator
// starts itself.
//
// The response is sent once the decision is committed to the transaction log, before the partitions get their markers.
// With transaction version 2 (KIP-890), the response contains the producer epoch for the next transaction.

/**
 * The value "end" means that the transaction must be ended now. Any other value is an error code. The code is NONE if
 * the transaction has already ended with the same outcome.
 */
type Verdict = number | "end";

function stepEndTransaction(state: TransactionShardState, request: EndTransactionRequest): void {
  const transaction = state.transactions.get(request.transactionalId);
  if (transaction === undefined) return state.refuse(request, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  const current = settledState(transaction);
  if (current === null) return state.wait(transaction, request);
  const bumpsEpoch = hasOwnEpoch(request.transactionVersion);
  const verdict = bumpsEpoch ? validateWithEpochs(current, request) : validate(current, request);
  if (verdict === ErrorCode.NONE) {
    const { producerId, producerEpoch } = bumpsEpoch ? current : { producerId: -1, producerEpoch: -1 };
    return state.reply(request, { errorCode: verdict, producerId, producerEpoch });
  }
  if (verdict !== "end") return state.refuse(request, verdict);
  end(state, transaction, current, request);
}

/**
 * Validates an EndTxn request of the protocol before KIP-890. In that protocol, all transactions of a producer have the
 * same epoch.
 */
function validate(current: TransactionState, request: EndTransactionRequest): Verdict {
  const problem = checkProducer(current, request);
  if (problem !== ErrorCode.NONE) return problem;
  if (current.status === "Ongoing") return "end";
  const isRepeated = current.status !== "Empty" && isCommitted(current) === request.isCommit;
  return isRepeated ? ErrorCode.NONE : ErrorCode.INVALID_TXN_STATE;
}

/**
 * Validates an EndTxn request under transaction version 2 (KIP-890). Each transaction has its own producer epoch, so
 * the epoch shows whether the request is a retry for the previous transaction.
 */
function validateWithEpochs(current: TransactionState, request: EndTransactionRequest): Verdict {
  const { producerId, producerEpoch, isCommit } = request;
  // Detects a retried EndTxn whose first attempt used up the last producer epoch. That attempt ended the transaction
  // and assigned a new producer id, but the client did not get the response.
  const isAfterLastEpoch = current.previousProducerId === producerId && isExhausted(producerEpoch) &&
    current.producerEpoch === 0;
  if (current.producerId !== producerId && !isAfterLastEpoch) return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
  const isRepeated = current.producerEpoch === producerEpoch + 1 || isAfterLastEpoch;
  const isCurrent = current.producerEpoch === producerEpoch && current.producerId === producerId;
  if (current.status === "Ongoing") return isCurrent ? "end" : ErrorCode.PRODUCER_FENCED;
  if (isRepeated && current.status !== "Empty") {
    if (isCommitted(current) === isCommit) return ErrorCode.NONE;
    // A commit finds its transaction aborted if the coordinator was first, as after a timeout. Clients recover from
    // PRODUCER_FENCED, but INVALID_TXN_STATE is fatal for them (KAFKA-20785).
    return isCommit ? ErrorCode.PRODUCER_FENCED : ErrorCode.INVALID_TXN_STATE;
  }
  if (!isCurrent) return ErrorCode.PRODUCER_FENCED;
  // No transaction is open. An abort is still allowed, because the client may not know whether its last requests opened
  // a transaction. Like any abort, it gives the client a new producer epoch.
  return isCommit ? ErrorCode.INVALID_TXN_STATE : "end";
}

function isCommitted({ status }: TransactionState): boolean {
  return status === "CompleteCommit";
}

function end(
  state: TransactionShardState,
  transaction: Transaction,
  current: TransactionState,
  request: EndTransactionRequest,
): void {
  const { isCommit, transactionVersion } = request;
  const nextProducerId = successorId(state, current, transactionVersion);
  if (nextProducerId === null) return state.refuse(request, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
  const { wallMs } = state.now;
  const next = decided(current, { isCommit, transactionVersion, nextProducerId }, wallMs);
  const reason =
    "its producer requested that; only consumers with isolation.level=read_committed skip its records";
  const report = !isCommit && current.status === "Ongoing" &&
    { onSettled: state.reporting(transaction, { kind: "aborted", reason }) };
  state.changeFor(request, transaction, next, { producer: completed(next, wallMs), ...report });
}

/**
 * Aborts an open transaction whose client is gone or has been replaced. Returns an error code if the abort cannot
 * start. If it starts, `onSettled` later gets the error code of the log append.
 */
function abort(
  state: TransactionShardState,
  transaction: Transaction,
  current: TransactionState,
  onSettled: OnSettled = () => {},
): number {
  const ofCluster = state.sources.transactionVersion();
  const transactionVersion = hasOwnEpoch(ofCluster) ? ofCluster : 0;
  const nextProducerId = successorId(state, current, transactionVersion);
  if (nextProducerId === null) return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
  const next = fenced(current, { transactionVersion, nextProducerId }, state.now.wallMs);
  state.change(transaction, next, onSettled);
  return ErrorCode.NONE;
}

/**
 * Returns a new producer id if the current one has exhausted its epochs. Returns -1 if no new id is needed, and null if
 * none is available.
 */
function successorId(
  { sources }: TransactionShardState,
  current: TransactionState,
  transactionVersion: number,
): number | null {
  return hasOwnEpoch(transactionVersion) && isExhausted(current.producerEpoch) ? sources.newProducerId() : -1;
}

// Completes a decided transaction: has the broker send commit or abort markers to its partitions, and appends
// CompleteCommit or CompleteAbort once all markers are reported as written.

/** How long to wait before appending a transaction's completion record again, after the log has rejected the record. */
const RETRY_MS = 1_000;

/**
 * Called when a transaction's state was committed or loaded from the log. Sends the markers if the state is
 * PrepareCommit or PrepareAbort.
 */
function onCommitted(state: TransactionShardState, transaction: Transaction): void {
  const { state: current, id: transactionalId } = transaction;
  transaction.unmarked = null;
  if (current === null || !isEnding(current)) return;
  if (current.partitions.size === 0) return complete(state, transaction);
  transaction.unmarked = new PartitionSet(current.partitions.byTopic());
  const { producerId, producerEpoch, status, transactionVersion } = current;
  state.sendMarkers({
    transactionalId,
    producer: { producerId, producerEpoch },
    isCommit: status === "PrepareCommit",
    partitions: [...current.partitions],
    transactionVersion,
    isStale: state.stale.has(transaction),
  });
}

function stepMarkersWritten(state: TransactionShardState, event: MarkersWritten): void {
  const transaction = state.transactions.get(event.transactionalId);
  const unmarked = transaction?.unmarked;
  if (transaction === undefined || !unmarked) return;
  const { producerId, producerEpoch } = event.producer;
  if (transaction.state?.producerId !== producerId || transaction.state.producerEpoch !== producerEpoch) {
    return;
  }
  for (const partition of event.partitions) unmarked.delete(partition);
  if (unmarked.size === 0) complete(state, transaction);
}

/** Retries the completion of each transaction whose completion record was rejected by the log. */
function completeOverdue(state: TransactionShardState): void {
  for (const [transaction, dueMs] of state.incomplete) {
    if (dueMs > state.now.monotonicMs) return;
    state.incomplete.delete(transaction);
    complete(state, transaction);
  }
}

function complete(state: TransactionShardState, transaction: Transaction): void {
  const current = transaction.state;
  if (current === null || transaction.isChanging || !isEnding(current)) return;
  assert(
    (transaction.unmarked?.size ?? 0) === 0,
    "a transaction is complete only when all markers are written",
  );
  state.incomplete.delete(transaction);
  state.change(transaction, completed(current, state.now.wallMs), (errorCode) => {
    // Does not retry after a timeout, because the completion record is still being replicated and may yet be committed.
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.REQUEST_TIMED_OUT) return;
    state.incomplete.set(transaction, state.now.monotonicMs + RETRY_MS);
  });
}

// The periodic work of the transaction coordinator: aborts transactions that exceed their timeout, and removes unused
// and stale transactional ids. An id is stale if an unclean election of its `__transaction_state` partition may have
// lost its latest records. Each function is called at every tick, and checks its own interval.

/** The maximum number of expired transactional ids removed in one step. The rest are removed after a short pause. */
const MAX_REMOVED = 1_000;
const PAUSE_MS = 50;
const FORGET_INTERVAL_MS = 200;

/** Aborts the transactions that have exceeded the timeout requested by their clients. */
function abortOverdue(state: TransactionShardState): void {
  const { monotonicMs, wallMs } = state.now;
  if (monotonicMs < state.nextAbortMs) return;
  state.nextAbortMs = monotonicMs + state.config.abortIntervalMs;
  for (const transaction of state.ongoing) {
    const current = settledState(transaction);
    if (current === null || current.startMs + current.timeoutMs >= wallMs) continue;
    const report = state.reporting(transaction, {
      kind: "aborted",
      reason: `it timed out after ${
        Math.round(wallMs - current.startMs)
      } ms, with transaction.timeout.ms=${current.timeoutMs}`,
    });
    // The abort can fail if it needs a new producer id and none is available. The next periodic check then tries again.
    if (abort(state, transaction, current, report) !== ErrorCode.NONE) return;
  }
}

/** Aborts an open transaction before its timeout. The caller repeats this until the transaction has ended. */
function abortNow(
  state: TransactionShardState,
  { transactionalId, reason }: { readonly transactionalId: string; readonly reason: string },
): void {
  const transaction = state.transactions.get(transactionalId);
  const current = transaction && settledState(transaction);
  if (current?.status !== "Ongoing") return;
  abort(state, transaction!, current, state.reporting(transaction!, { kind: "aborted", reason }));
}

/**
 * Aborts the transactions of stale ids, and then removes the ids. Their producers may have used later epochs and added
 * more partitions, so only a new producer id is safe.
 */
function forgetStale(state: TransactionShardState): void {
  const { monotonicMs } = state.now;
  if (monotonicMs < state.nextForgetMs) return;
  state.nextForgetMs = monotonicMs + FORGET_INTERVAL_MS;
  let left = MAX_REMOVED;
  for (const transaction of state.stale) {
    const current = settledState(transaction);
    if (current === null) continue;
    if (left-- === 0) return;
    // The next sweep repeats a change that fails.
    if (current.status === "Ongoing") abort(state, transaction, current);
    else state.change(transaction, null, () => {});
  }
}

/** Removes an id, unless it is in use. */
function expireNow(
  state: TransactionShardState,
  { transactionalId, reason }: { readonly transactionalId: string; readonly reason: string },
): void {
  const transaction = state.transactions.get(transactionalId);
  const current = transaction && settledState(transaction);
  if (!current || current.status === "Ongoing") return;
  state.change(transaction, null, state.reporting(transaction, { kind: "expired", reason }));
}

/** Removes ids that have been idle for `transactional.id.expiration.ms`. */
function removeExpired(state: TransactionShardState): void {
  const { monotonicMs, wallMs } = state.now;
  if (monotonicMs < state.nextRemovalMs) return;
  const expiredMs = wallMs - state.config.idExpirationMs;
  let left = MAX_REMOVED;
  for (const transaction of state.transactions.values()) {
    const current = settledState(transaction);
    if (current === null || current.status === "Ongoing" || current.updatedMs > expiredMs) continue;
    if (left-- === 0) break;
    const reason = `it was unused for transactional.id.expiration.ms=${state.config.idExpirationMs}`;
    expireNow(state, { transactionalId: transaction.id, reason });
  }
  state.nextRemovalMs = monotonicMs + (left < 0 ? PAUSE_MS : state.config.removeIntervalMs);
}
