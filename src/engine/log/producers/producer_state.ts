/**
 * Tracks the idempotent and transactional producers of a partition (KIP-98, KIP-360). Decides whether a batch may be
 * appended, is a duplicate, or is out of sequence. Also tracks the open transactions, which determine the last stable
 * offset.
 *
 * Apart from expiry and pending verifications, the state depends only on the batches in the log, so followers and
 * recovery can rebuild it by replaying them.
 *
 * As in Kafka 4, a producer without state may begin with any sequence, except that a transaction of version 2 must
 * begin at 0. The error UNKNOWN_PRODUCER_ID is never returned, because a producer cannot handle it without risking a
 * duplicate.
 */

import { assert } from "../../../common/core/assert.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import { readControlKey, readEndTxnMarker } from "../../../common/records/control_record.ts";
import { RecordCursor } from "../../../common/records/record.ts";
import type { TxnIndexEntry } from "../inspect/index_entries.ts";
import { ProducerEntry, type WrittenBatch } from "./producer_entry.ts";
import { decodeProducerSnapshot, ProducerSnapshotWriter } from "./producer_snapshot.ts";

/** Why a producer's batch is refused. */
export type ProducerFault =
  | "out-of-order-sequence"
  | "invalid-producer-epoch"
  | "invalid-txn-state"
  | "transaction-coordinator-fenced";

/** A transaction that a marker has ended. */
export interface CompletedTxn {
  readonly producerId: Long;
  readonly firstOffset: number;
  /** The offset of the marker. */
  readonly lastOffset: number;
  readonly aborted: boolean;
}

/**
 * Represents a batch whose transaction is being verified with the coordinator (KIP-890).
 *
 * If the transaction's end marker arrives in the meantime, the guard becomes invalid and the batch is rejected.
 * Otherwise the batch would be appended after the marker, and would open a transaction that never ends.
 */
export interface VerificationGuard {
  readonly producerId: Long;
  readonly producerEpoch: number;
  /**
   * True if the client bumps its epoch with each transaction (KIP-890). Its first batch in this partition must then
   * have sequence 0.
   */
  readonly beginsAtZero: boolean;
  /**
   * The lowest sequence among the batches that wait for the coordinator. The batch with this sequence must be appended
   * first.
   */
  lowestSequence: number;
  /** The time of the last verification request, in wall-clock milliseconds. */
  askedMs: number;
}

/** The details of a transactional batch that are needed to start its verification with the coordinator. */
export interface VerificationOptions {
  /**
   * The client's transaction version; 0 by default. From version 2 on, the producer epoch is bumped with each
   * transaction (KIP-890).
   */
  readonly transactionVersion?: number;
  /** The first sequence of the batch; offset commits have none. */
  readonly baseSequence?: number;
}

/** Details of a transaction marker that are not stored in its batch. */
export interface MarkerOptions {
  /**
   * From version 2 on, the coordinator bumps the epoch with each transaction, so that a late marker can be detected
   * (KIP-1228).
   */
  readonly transactionVersion: number;
}

/** The fields of a transaction marker that affect a producer's state. */
interface EndTxnMarker {
  readonly aborted: boolean;
  readonly coordinatorEpoch: number;
}

/** The marker in a control batch, or null when it is another kind of control batch or cannot be read. */
export function endTxnMarkerOf(batch: BatchView): EndTxnMarker | null {
  try {
    const cursor = new RecordCursor(batch, { maxBytes: 1 << 20 });
    if (!cursor.next()) return null;
    const { type } = readControlKey(cursor.key);
    if (type !== "Abort" && type !== "Commit") return null;
    return { aborted: type === "Abort", coordinatorEpoch: readEndTxnMarker(cursor.value) };
  } catch {
    // Treats an undecodable control batch as "not a marker". This is not disk corruption, because the batch's CRC is
    // correct.
    return null;
  }
}

/** A read-only view of the producer state. Only the log itself changes that state. */
export type KnownProducers = Pick<
  ProducerState,
  | "size"
  | "entries"
  | "find"
  | "hasOngoingTxn"
  | "ongoingTxns"
  | "hasEndedTxns"
  | "firstUndecided"
  | "firstUnstableOffset"
  | "encodeBefore"
>;

export class ProducerState {
  readonly #producers = new Map<Long, ProducerEntry>();
  /**
   * The first offsets of open transactions, by producer id. They are in ascending order, because each transaction
   * begins at the end of the log.
   */
  readonly #ongoing = new Map<Long, number>();
  /** The ended transactions whose markers are not yet below the high watermark, in marker order. */
  #unreplicated: CompletedTxn[] = [];
  /** The cached first unstable offset: -1 if there is none, -2 if it must be recomputed. */
  #firstUnstable = -1;
  /** The pending transaction verifications, by producer id. */
  readonly #guards = new Map<Long, VerificationGuard>();

  get size(): number {
    return this.#producers.size;
  }

  /** The producers that are known, for DescribeProducers. */
  entries(): Iterable<ProducerEntry> {
    return this.#producers.values();
  }

  /** The state of a producer. */
  find(producerId: Long): ProducerEntry | undefined {
    return this.#producers.get(producerId);
  }

  /**
   * Returns true if the producer has an open transaction. If `producerEpoch` is given, the transaction must have that
   * epoch.
   */
  hasOngoingTxn(producerId: Long, producerEpoch?: number): boolean {
    return this.#ongoing.has(producerId) &&
      (producerEpoch === undefined || this.#producers.get(producerId)!.producerEpoch === producerEpoch);
  }

  /** The number of open transactions. */
  get ongoingTxns(): number {
    return this.#ongoing.size;
  }

  /** Whether a producer that has not expired has committed or aborted a transaction. */
  get hasEndedTxns(): boolean {
    for (const { coordinatorEpoch } of this.#producers.values()) if (coordinatorEpoch >= 0) return true;
    return false;
  }

  /** The first offset of the oldest open transaction; -1 if no transaction is open. */
  get firstUndecidedOffset(): number {
    for (const offset of this.#ongoing.values()) return offset;
    return -1;
  }

  /** The producer of the oldest open transaction, which determines the last stable offset. */
  get firstUndecided(): ProducerEntry | undefined {
    for (const producerId of this.#ongoing.keys()) return this.#producers.get(producerId);
    return undefined;
  }

  /**
   * The first offset of the earliest unstable transaction, or -1. A transaction is unstable while it is open or its
   * marker is not replicated.
   */
  get firstUnstableOffset(): number {
    if (this.#firstUnstable === NOT_SEARCHED) this.#firstUnstable = this.#findFirstUnstable();
    return this.#firstUnstable;
  }

  #findFirstUnstable(): number {
    let first = this.firstUndecidedOffset;
    for (const { firstOffset } of this.#unreplicated) {
      if (first < 0 || firstOffset < first) first = firstOffset;
    }
    return first;
  }

  /** Forgets the completed transactions whose markers lie below the high watermark. */
  onHighWatermark(highWatermark: number): void {
    const first = this.#unreplicated[0];
    if (first === undefined || first.lastOffset >= highWatermark) return;
    this.#unreplicated = this.#unreplicated.filter((txn) => txn.lastOffset >= highWatermark);
    this.#firstUnstable = NOT_SEARCHED;
  }

  /** The aborted-transaction index entry for a transaction that has just ended. */
  toIndexEntry({ producerId, firstOffset, lastOffset }: CompletedTxn): TxnIndexEntry {
    const undecided = this.firstUndecidedOffset;
    return {
      producerId,
      firstOffset,
      lastOffset,
      lastStableOffset: undecided < 0 ? lastOffset + 1 : undecided,
    };
  }

  /**
   * Starts the verification of a batch's transaction with the coordinator. Returns a guard, which the caller passes to
   * {@link checkVerified} after the coordinator has responded. Batches with the same producer id and epoch share one
   * guard.
   *
   * Returns null if no verification is needed, because the transaction is already open in this log.
   */
  startVerification(
    producerId: Long,
    producerEpoch: number,
    options: VerificationOptions & { readonly nowMs: number },
  ): VerificationGuard | null {
    if (this.hasOngoingTxn(producerId, producerEpoch)) return null;
    const { nowMs, transactionVersion = 0, baseSequence = -1 } = options;
    let guard = this.#guards.get(producerId);
    if (guard?.producerEpoch !== producerEpoch) {
      const isLatest = guard === undefined || guard.producerEpoch < producerEpoch;
      const beginsAtZero = transactionVersion >= 2;
      guard = { producerId, producerEpoch, beginsAtZero, lowestSequence: baseSequence, askedMs: nowMs };
      if (isLatest) this.#guards.set(producerId, guard);
    }
    guard.lowestSequence = Math.min(guard.lowestSequence, baseSequence);
    guard.askedMs = nowMs;
    return guard;
  }

  /**
   * Checks a transactional batch after the coordinator has verified its transaction. Returns the error, or null if the
   * batch may be appended. `guard` is the result of {@link startVerification}.
   */
  checkVerified(batch: BatchView, guard: VerificationGuard | null): ProducerFault | null {
    const { producerId, producerEpoch, baseSequence } = batch;
    if (this.hasOngoingTxn(producerId, producerEpoch)) return null;
    if (this.isStaleEpoch(batch)) return "invalid-producer-epoch";
    if (guard?.producerEpoch !== producerEpoch || this.#guards.get(producerId) !== guard) {
      return "invalid-txn-state";
    }
    // Rejects the batch if an earlier batch of this producer is still waiting for verification.
    if (baseSequence > guard.lowestSequence && guard.lowestSequence >= 0) return "out-of-order-sequence";
    const isFirstMissing = guard.beginsAtZero && baseSequence > 0 && !this.#producers.has(producerId);
    return isFirstMissing ? "out-of-order-sequence" : null;
  }

  /** Finds the original of a duplicate `batch` among its producer's remembered batches; null if `batch` is new. */
  findDuplicate(batch: BatchView): WrittenBatch | null {
    return this.#producers.get(batch.producerId)?.findDuplicate(batch) ?? null;
  }

  /** Checks a client's batch that has a producer id. Returns the reason to reject it, or null if it may be appended. */
  check(batch: BatchView): ProducerFault | null {
    return checkBatch(this.#producers.get(batch.producerId), batch);
  }

  /** True when a later epoch of the batch's producer is known. */
  isStaleEpoch(batch: BatchView): boolean {
    const entry = this.#producers.get(batch.producerId);
    return entry !== undefined && batch.producerEpoch < entry.producerEpoch;
  }

  /** Checks a coordinator's marker. Returns the reason to reject it, or null if it may be appended. */
  checkMarker(batch: BatchView, options?: MarkerOptions): ProducerFault | null {
    const entry = this.#producers.get(batch.producerId);
    if (entry === undefined) return null;
    const { producerEpoch } = batch;
    if (producerEpoch < entry.producerEpoch) return "invalid-producer-epoch";
    const raisesEpoch = (options?.transactionVersion ?? 0) >= 2;
    if (raisesEpoch && producerEpoch === entry.producerEpoch && isOfLaterTxn(entry)) {
      return "invalid-producer-epoch";
    }
    const marker = endTxnMarkerOf(batch);
    if (marker !== null && marker.coordinatorEpoch < entry.coordinatorEpoch) {
      return "transaction-coordinator-fenced";
    }
    return null;
  }

  /**
   * Returns a copy of a producer's state. Several batches of one append are checked against the copy, without changing
   * the real state.
   */
  stage(producerId: Long): ProducerEntry {
    return this.#producers.get(producerId)?.copy() ?? new ProducerEntry(producerId);
  }

  /**
   * Updates the state with a batch that is in the log from `firstOffset` to `lastOffset`. Ignores a batch without a
   * producer id. Returns the transaction that the batch ended, if any.
   */
  apply(batch: BatchView, firstOffset: number, lastOffset: number): CompletedTxn | null {
    const { producerId } = batch;
    if (producerId < 0) return null;
    const entry = this.#entryOf(producerId);
    if (batch.isControl) return this.#applyMarker(entry, batch, lastOffset);
    entry.addBatch(batch, lastOffset);
    if (!batch.isTransactional) return null;
    if (this.#guards.size > 0) this.#guards.delete(producerId);
    // An empty batch does not open a transaction. Compaction in earlier releases could keep such a batch but remove its
    // end marker, and the transaction would then stay open forever.
    if (entry.currentTxnFirstOffset < 0 && batch.recordsCount > 0) {
      this.#assertListed(entry);
      entry.currentTxnFirstOffset = firstOffset;
      this.#ongoing.set(producerId, firstOffset);
      this.#firstUnstable = NOT_SEARCHED;
    }
    return null;
  }

  /** The last stable offset comes from `#ongoing`, and snapshots come from the entries, so the two must agree. */
  #assertListed({ producerId, currentTxnFirstOffset }: ProducerEntry): void {
    const listed = this.#ongoing.get(producerId) ?? -1;
    assert(
      currentTxnFirstOffset < 0 ? listed < 0 : listed === currentTxnFirstOffset,
      "the list of open transactions agrees with the producer's entry",
    );
  }

  #entryOf(producerId: Long): ProducerEntry {
    let entry = this.#producers.get(producerId);
    if (entry === undefined) {
      entry = new ProducerEntry(producerId);
      this.#producers.set(producerId, entry);
    }
    return entry;
  }

  #applyMarker(entry: ProducerEntry, batch: BatchView, lastOffset: number): CompletedTxn | null {
    const marker = endTxnMarkerOf(batch);
    if (marker === null) return null;
    entry.adoptEpoch(batch.producerEpoch);
    entry.coordinatorEpoch = marker.coordinatorEpoch;
    entry.lastTimestampMs = Number(batch.maxTimestamp);
    this.#assertListed(entry);
    const firstOffset = entry.currentTxnFirstOffset;
    entry.currentTxnFirstOffset = -1;
    this.#ongoing.delete(entry.producerId);
    this.#guards.delete(entry.producerId);
    // The transaction wrote no records to this partition, so its marker has nothing to end.
    if (firstOffset < 0) return null;
    const completed = { producerId: entry.producerId, firstOffset, lastOffset, aborted: marker.aborted };
    this.#unreplicated.push(completed);
    this.#firstUnstable = NOT_SEARCHED;
    return completed;
  }

  /**
   * Forgets producers that have written nothing for at least `expirationMs`. Producers with an open transaction are
   * kept.
   */
  expire(nowMs: number, expirationMs: number): void {
    for (const entry of this.#producers.values()) {
      const isIdle = entry.currentTxnFirstOffset < 0 && nowMs - entry.lastTimestampMs >= expirationMs;
      this.#assertListed(entry);
      if (isIdle) this.#producers.delete(entry.producerId);
    }
    for (const { producerId, askedMs } of this.#guards.values()) {
      if (nowMs - askedMs >= expirationMs) this.#guards.delete(producerId);
    }
  }

  clear(): void {
    this.#producers.clear();
    this.#ongoing.clear();
    this.#unreplicated = [];
    this.#guards.clear();
    this.#firstUnstable = -1;
  }

  /**
   * Replaces this state with the state of `other`. `other` must not change afterwards, because the entries are shared.
   */
  takeOverFrom(other: ProducerState): void {
    this.clear();
    for (const [id, entry] of other.#producers) this.#producers.set(id, entry);
    for (const [id, offset] of other.#ongoing) this.#ongoing.set(id, offset);
    for (const [id, guard] of other.#guards) this.#guards.set(id, guard);
    this.#unreplicated = other.#unreplicated;
    this.#firstUnstable = NOT_SEARCHED;
  }

  /** Encodes the state as the content of a snapshot file. */
  encode(): Uint8Array {
    return snapshotOf(this.#producers.values(), this.#producers.size);
  }

  /**
   * Encodes the producer state as it was before `offset`. Returns an empty array if no producer wrote before `offset`.
   *
   * A replica whose log starts at `offset` needs this state to detect duplicates of earlier batches.
   */
  encodeBefore(offset: number): Uint8Array {
    const earlier = [...this.#producers.values()].flatMap((entry) => entry.before(offset) ?? []);
    return earlier.length === 0 ? new Uint8Array(0) : snapshotOf(earlier, earlier.length);
  }

  /** Loads the state from a snapshot file, without expired producers. Throws DecodeError when the file is corrupt. */
  load(bytes: Uint8Array, nowMs: number, expirationMs: number): void {
    const saved = decodeProducerSnapshot(bytes);
    this.clear();
    for (const each of saved) this.#entryOf(each.producerId).restore(each);
    this.#listOngoing();
    this.expire(nowMs, expirationMs);
  }

  /** Takes these entries in place of those of the same producers. */
  adopt(entries: Iterable<ProducerEntry>): void {
    for (const entry of entries) this.#producers.set(entry.producerId, entry);
    this.#listOngoing();
  }

  #listOngoing(): void {
    this.#ongoing.clear();
    const open = [...this.#producers.values()].filter((entry) => entry.currentTxnFirstOffset >= 0);
    open.sort((a, b) => a.currentTxnFirstOffset - b.currentTxnFirstOffset);
    for (const entry of open) this.#ongoing.set(entry.producerId, entry.currentTxnFirstOffset);
    this.#firstUnstable = NOT_SEARCHED;
  }
}

function snapshotOf(entries: Iterable<ProducerEntry>, count: number): Uint8Array {
  const snapshot = new ProducerSnapshotWriter(count);
  for (const entry of entries) entry.writeTo(snapshot);
  return snapshot.toBytes();
}

const NOT_SEARCHED = -2;

/** The highest producer epoch. It cannot be bumped. */
const LAST_EPOCH = 32767;

/**
 * Returns true if a delayed marker would end the wrong transaction. Call this only if the marker's epoch equals the
 * producer's current epoch.
 *
 * In transaction version 2, a marker's epoch is higher than the epoch of its transaction. So there are two cases:
 * - A transaction is open. It has the marker's epoch, so it began after the marker's own transaction.
 * - No transaction is open. The marker is just a retry.
 */
function isOfLaterTxn(entry: ProducerEntry): boolean {
  return entry.currentTxnFirstOffset >= 0 && entry.producerEpoch < LAST_EPOCH;
}

/** Checks a client's batch against its producer's known batches. Returns the reason to reject it, or null. */
export function checkBatch(entry: ProducerEntry | undefined, batch: BatchView): ProducerFault | null {
  // The producer is unknown, perhaps because it expired or its records were deleted: any sequence is accepted.
  if (entry === undefined || entry.producerEpoch < 0) return null;
  const { producerEpoch } = batch;
  if (producerEpoch < entry.producerEpoch) return "invalid-producer-epoch";
  // The first batch of each epoch must have sequence 0. `entry.isNext` applies this rule too if the current epoch has
  // only markers so far.
  const isNext = producerEpoch > entry.producerEpoch
    ? batch.baseSequence === 0
    : entry.isNext(batch.baseSequence);
  if (!isNext) return "out-of-order-sequence";
  if (entry.currentTxnFirstOffset >= 0 && !batch.isTransactional) return "invalid-txn-state";
  return null;
}
