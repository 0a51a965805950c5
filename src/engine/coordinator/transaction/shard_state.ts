/**
 * The state of a transaction shard (the coordinator for one `__transaction_state` partition), and the effects collected
 * by the current step. The steps themselves are separate functions.
 */

import { assert } from "../../../common/core/assert.ts";
import { getOrCreate } from "../../../common/core/collections/maps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  appendErrorToResponse,
  InFlightAppends,
  notify,
  type OnSettled,
  type PendingAppend,
} from "../in_flight.ts";
import type { PartitionSet } from "./partition_set.ts";
import { assertTransition, isEnding } from "./transitions.ts";
import type {
  Markers,
  Moment,
  Producer,
  TransactionAppend,
  TransactionConfig,
  TransactionDecision,
  TransactionEffects,
  TransactionReply,
  TransactionRequest,
  TransactionResponse,
  TransactionSources,
  TransactionState,
} from "./types.ts";

export interface Transaction {
  readonly id: string;
  /** The committed state; null before the first record of the id is committed. */
  state: TransactionState | null;
  /** Whether a state change is in flight to the log. Only one change is in flight at a time. */
  isChanging: boolean;
  /** The partitions that may still lack the transaction's marker. It is null unless the transaction is ending. */
  unmarked: PartitionSet | null;
  /** The requests that wait for the current state change, in arrival order. */
  readonly waiting: Set<Waiting>;
  /** The client that last initialized the id. It is not stored. */
  client?: string | undefined;
}

/**
 * Returns the state of a transaction. Returns null while the transaction is changing state or ending; its requests must
 * wait during that time.
 */
export function settledState({ state, isChanging }: Transaction): TransactionState | null {
  return state === null || isChanging || isEnding(state) ? null : state;
}

/** A request that waits because its transaction is changing state or ending. */
export interface Waiting {
  readonly request: TransactionRequest;
  readonly dueMs: number;
}

interface Change extends PendingAppend {
  readonly transaction: Transaction;
  readonly next: TransactionState | null;
}

/** The maximum number of requests that may wait for one transaction. A client has only one or two in flight. */
const MAX_WAITING = 100;

export class TransactionShardState {
  readonly config: TransactionConfig;
  readonly sources: TransactionSources;
  phase: "loading" | "serving" | "unloaded" = "loading";
  readonly transactions = new Map<string, Transaction>();
  /** The open transactions. The periodic timeout check scans only these. */
  readonly ongoing = new Set<Transaction>();
  now: Moment = { monotonicMs: 0, wallMs: 0 };
  /** The transactions whose completion record could not be written, each with the time of its next retry. */
  readonly incomplete = new Map<Transaction, number>();
  /**
   * The ids that were loaded from a log that may lack later changes, after an unclean election. Their requests get a
   * retriable error until a sweep has removed the ids.
   */
  readonly stale = new Set<Transaction>();
  nextForgetMs = Infinity;
  nextAbortMs = Infinity;
  nextRemovalMs = Infinity;
  readonly #inFlight = new InFlightAppends<Change>();
  /** All requests that wait for a transaction's state change to finish, oldest first. */
  readonly #waiting = new Map<Waiting, Transaction>();
  /** The transactions whose state change has just finished, so that their waiting requests can be retried. */
  readonly #settled = new Set<Transaction>();
  #replies: TransactionReply[] = [];
  #appends: TransactionAppend[] = [];
  #markers: Markers[] = [];
  readonly #decisions: TransactionDecision[] = [];

  constructor(config: TransactionConfig, sources: TransactionSources) {
    this.config = config;
    this.sources = sources;
  }

  /** Returns and clears the effects collected since the last call. */
  takeEffects(): TransactionEffects {
    const effects = {
      replies: this.#replies,
      appends: this.#appends,
      markers: this.#markers,
      decisions: this.#decisions.splice(0),
      nextDeadlineMs: this.#nextDeadlineMs(),
    };
    this.#replies = [];
    this.#appends = [];
    this.#markers = [];
    return effects;
  }

  #nextDeadlineMs(): number {
    if (this.phase !== "serving") return Infinity;
    const [waiting] = this.#waiting.keys();
    const [retryMs = Infinity] = this.incomplete.values();
    const nextAbortMs = this.ongoing.size > 0 ? this.nextAbortMs : Infinity;
    return Math.min(
      waiting?.dueMs ?? Infinity,
      this.#inFlight.nextDueMs,
      retryMs,
      nextAbortMs,
      this.nextRemovalMs,
      this.stale.size > 0 ? this.nextForgetMs : Infinity,
    );
  }

  reply({ token }: TransactionRequest, response: TransactionResponse): void {
    this.#replies.push({ token, response });
  }

  refuse(request: TransactionRequest, errorCode: number): void {
    this.reply(request, { errorCode, producerId: -1, producerEpoch: -1 });
  }

  /** Returns the callback for a change, which reports the decision if the change is committed. */
  reporting(
    { id, state, client }: Transaction,
    decision: Pick<TransactionDecision, "kind" | "reason">,
  ): OnSettled {
    return (errorCode) => {
      if (errorCode !== ErrorCode.NONE || state === null) return;
      this.#decisions.push({ ...decision, transactionalId: id, state, client });
    };
  }

  sendMarkers(markers: Markers): void {
    this.#markers.push(markers);
  }

  /** Returns the entry for a transactional id, and creates the entry if it is missing. */
  open(id: string): Transaction {
    return getOrCreate(
      this.transactions,
      id,
      () => ({ id, state: null, isChanging: false, unmarked: null, waiting: new Set() }),
    );
  }

  /**
   * Writes the next state of a transaction. A null state removes the transactional id. The change takes effect once it
   * is committed.
   */
  change(transaction: Transaction, next: TransactionState | null, onSettled: OnSettled): void {
    assert(!transaction.isChanging, "a transaction changes one step at a time");
    assertTransition(transaction.state, next);
    transaction.isChanging = true;
    const dueMs = this.now.monotonicMs + this.config.appendTimeoutMs;
    const appendId = this.#inFlight.add({ transaction, next, dueMs, waiters: [onSettled] });
    this.#appends.push({ appendId, records: [{ transactionalId: transaction.id, state: next }] });
  }

  /**
   * Writes the next state of a transaction, and responds to `request` when the write ends. On success the response has
   * the producer id and epoch.
   */
  changeFor(
    request: TransactionRequest,
    transaction: Transaction,
    next: TransactionState,
    { producer: { producerId, producerEpoch } = next, onSettled }: {
      readonly producer?: Producer;
      readonly onSettled?: OnSettled;
    } = {},
  ): void {
    this.change(transaction, next, (errorCode) => {
      onSettled?.(errorCode);
      if (errorCode === ErrorCode.NONE) this.reply(request, { errorCode, producerId, producerEpoch });
      else this.refuse(request, appendErrorToResponse(errorCode));
    });
  }

  /** Called when all appends up to `appendId` are committed. Returns the transactions whose state has changed. */
  onAppended(appendId: number): Transaction[] {
    const changed: Transaction[] = [];
    for (let append; (append = this.#inFlight.takeUpTo(appendId)) !== undefined;) {
      this.adopt(append.transaction, append.next);
      this.#settle(append, ErrorCode.NONE);
      changed.push(append.transaction);
    }
    return changed;
  }

  /** Handles an append that the log has rejected. The transaction keeps its previous state. */
  onAppendFailed(appendId: number, errorCode: number): void {
    const append = this.#inFlight.take(appendId);
    if (append === undefined) return;
    if (append.transaction.state === null) this.transactions.delete(append.transaction.id);
    this.#settle(append, errorCode);
  }

  #settle(append: Change, errorCode: number): void {
    append.transaction.isChanging = false;
    notify(append, errorCode);
    this.#settled.add(append.transaction);
  }

  /** Applies a committed state. */
  adopt(transaction: Transaction, state: TransactionState | null): void {
    transaction.state = state;
    if (state === null) {
      this.transactions.delete(transaction.id);
      this.stale.delete(transaction);
    }
    if (state?.status === "Ongoing") this.ongoing.add(transaction);
    else this.ongoing.delete(transaction);
  }

  /** Parks a request until its transaction is no longer busy, with a short timeout. */
  wait(transaction: Transaction, request: TransactionRequest): void {
    if (transaction.waiting.size >= MAX_WAITING) {
      return this.refuse(request, ErrorCode.CONCURRENT_TRANSACTIONS);
    }
    const waiting = { request, dueMs: this.now.monotonicMs + this.config.conflictWaitMs };
    this.#waiting.set(waiting, transaction);
    transaction.waiting.add(waiting);
  }

  /** Rejects a request that waits for a transaction, unless it has already received a response. */
  refuseWaiting(transaction: Transaction, request: TransactionRequest, errorCode: number): void {
    for (const waiting of transaction.waiting) {
      if (waiting.request !== request) continue;
      this.#waiting.delete(waiting);
      transaction.waiting.delete(waiting);
      this.refuse(request, errorCode);
    }
  }

  /**
   * Removes and returns the requests that were waiting for a state change that has now finished. A retried request may
   * have to wait again.
   */
  takeSettled(): TransactionRequest[] {
    const requests: TransactionRequest[] = [];
    for (const transaction of this.#settled) {
      for (const waiting of transaction.waiting) {
        this.#waiting.delete(waiting);
        requests.push(waiting.request);
      }
      transaction.waiting.clear();
    }
    this.#settled.clear();
    return requests;
  }

  /** Rejects requests that have waited too long for a transaction or for the log. Their appends are not cancelled. */
  giveUp(): void {
    const { monotonicMs } = this.now;
    for (const [waiting, transaction] of this.#waiting) {
      if (waiting.dueMs > monotonicMs) break;
      this.#waiting.delete(waiting);
      transaction.waiting.delete(waiting);
      this.refuse(waiting.request, ErrorCode.CONCURRENT_TRANSACTIONS);
    }
    this.#inFlight.giveUp(monotonicMs);
  }

  /** Fails all waiting requests with NOT_COORDINATOR, and clears the state. */
  unload(): void {
    this.phase = "unloaded";
    for (const append of this.#inFlight) notify(append, ErrorCode.NOT_COORDINATOR);
    for (const { request } of this.#waiting.keys()) this.refuse(request, ErrorCode.NOT_COORDINATOR);
    this.#inFlight.clear();
    this.#waiting.clear();
    this.transactions.clear();
    this.ongoing.clear();
    this.stale.clear();
    this.incomplete.clear();
  }
}
