/** The state of one idempotent producer in a log (KIP-98): its epoch and its last batches. */

import { type Long, toNumber } from "../../../common/core/bytes/long.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import type { ProducerSnapshotEntry, ProducerSnapshotWriter } from "./producer_snapshot.ts";

/** The number of batches kept per producer to detect duplicates: as many as a producer may have in flight. */
const BATCHES_KEPT = 5;
/** The number of batches kept from earlier leader epochs: enough for three changes within a request timeout. */
const EARLIER_BATCHES_KEPT = 3 * BATCHES_KEPT;

/** Sequences go from 0 to 2^31-1 and then begin at 0 again. */
const SEQUENCES = 2147483648;

/** A batch that a producer wrote. */
export interface WrittenBatch {
  lastSequence: number;
  lastOffset: number;
  /** The number of records in the batch, minus one. */
  offsetDelta: number;
  timestampMs: number;
}

/** The dummy batch that a snapshot stores for a producer that has written only transaction markers. */
const ONLY_MARKERS: readonly WrittenBatch[] = [
  { lastSequence: -1, lastOffset: -1, offsetDelta: 0, timestampMs: -1 },
];

/** The sequence of the first record of a batch. */
function firstSequenceOf(batch: WrittenBatch): number {
  const first = batch.lastSequence - batch.offsetDelta;
  return first < 0 ? first + SEQUENCES : first;
}

function findOriginal(
  batches: readonly WrittenBatch[],
  { baseSequence, lastSequence }: BatchView,
): WrittenBatch | null {
  for (let index = 0; index < batches.length; index++) {
    const written = batches[index]!;
    if (written.lastSequence === lastSequence && firstSequenceOf(written) === baseSequence) return written;
  }
  return null;
}

export function sequenceAfter(sequence: number): number {
  return (sequence + 1) % SEQUENCES;
}

export class ProducerEntry {
  readonly producerId: Long;
  producerEpoch = -1;
  /** The epoch of the transaction coordinator that last sent a marker; -1 before the first. */
  coordinatorEpoch = -1;
  /** The largest timestamp of the last batch or marker. */
  lastTimestampMs = -1;
  /** The offset at which the open transaction begins; -1 when none is open. */
  currentTxnFirstOffset = -1;
  /** The last batches of the current epoch, oldest first; empty if the epoch has only markers. */
  readonly batches: WrittenBatch[] = [];
  /** The leader epoch of the last batch; -1 if it is unknown. */
  #leaderEpoch = -1;
  /**
   * The last batches of earlier leader epochs. The Java producer limits its requests per connection, so it goes on
   * writing to a new leader while it waits for the old one. It then retries batches that are no longer among the last
   * five, until its delivery timeout. Copies and snapshots omit these batches.
   */
  #earlierBatches: readonly WrittenBatch[] | null = null;

  constructor(producerId: Long) {
    this.producerId = producerId;
  }

  /** The sequence of the last record, -1 when there is none. */
  get lastSequence(): number {
    return this.batches.length === 0 ? -1 : this.batches[this.batches.length - 1]!.lastSequence;
  }

  /** True if `firstSequence` directly follows the last sequence. */
  isNext(firstSequence: number): boolean {
    return firstSequence === sequenceAfter(this.lastSequence);
  }

  /** If `batch` is a duplicate of a remembered batch, returns the remembered batch. Otherwise returns null. */
  findDuplicate(batch: BatchView): WrittenBatch | null {
    if (batch.producerEpoch !== this.producerEpoch) return null;
    const recent = findOriginal(this.batches, batch);
    if (recent !== null || this.#earlierBatches === null) return recent;
    const earlier = findOriginal(this.#earlierBatches, batch);
    if (earlier === null) return null;
    // Sequences wrap around, so a very old batch may have the sequences of a new one.
    return this.batches.at(-1)!.lastOffset - earlier.lastOffset < SEQUENCES / 2 ? earlier : null;
  }

  /** Notes a batch of records whose last offset is `lastOffset`. */
  addBatch(batch: BatchView, lastOffset: number): void {
    this.adoptEpoch(batch.producerEpoch);
    if (batch.partitionLeaderEpoch !== this.#leaderEpoch) this.#onLeaderEpoch(batch.partitionLeaderEpoch);
    const written = this.#nextEntry();
    written.lastSequence = batch.lastSequence;
    written.lastOffset = lastOffset;
    written.offsetDelta = batch.lastOffsetDelta;
    written.timestampMs = toNumber(batch.maxTimestamp);
    this.lastTimestampMs = written.timestampMs;
  }

  /** Adds an entry to the end of {@link batches}. It reuses the oldest one, and avoids `shift`, which is slow. */
  #nextEntry(): WrittenBatch {
    const { batches } = this;
    if (batches.length < BATCHES_KEPT) {
      return batches[batches.length] = { lastSequence: 0, lastOffset: 0, offsetDelta: 0, timestampMs: 0 };
    }
    const oldest = batches[0]!;
    for (let index = 1; index < BATCHES_KEPT; index++) batches[index - 1] = batches[index]!;
    return batches[BATCHES_KEPT - 1] = oldest;
  }

  #onLeaderEpoch(leaderEpoch: number): void {
    this.#leaderEpoch = leaderEpoch;
    if (this.batches.length === 0) return;
    const copies = this.batches.map((written) => ({ ...written }));
    this.#earlierBatches = [...this.#earlierBatches ?? [], ...copies].slice(-EARLIER_BATCHES_KEPT);
  }

  /**
   * Switches to the producer epoch `epoch`. A new epoch starts at sequence 0, so the batches of the old epoch are
   * dropped.
   */
  adoptEpoch(epoch: number): void {
    if (epoch === this.producerEpoch) return;
    this.batches.length = 0;
    this.#earlierBatches = null;
    this.producerEpoch = epoch;
  }

  /**
   * Reconstructs the state that the producer had before `offset`.
   *
   * Returns null if the producer has remembered batches, but none of them ends before `offset`. The producer may then
   * have started later.
   */
  before(offset: number): ProducerEntry | null {
    const then = this.copy();
    then.batches.splice(0, Infinity, ...then.batches.filter(({ lastOffset }) => lastOffset < offset));
    if (then.batches.length === 0 && this.batches.length > 0) return null;
    if (then.currentTxnFirstOffset >= offset) then.currentTxnFirstOffset = -1;
    return then;
  }

  copy(): ProducerEntry {
    const copy = new ProducerEntry(this.producerId);
    copy.producerEpoch = this.producerEpoch;
    copy.coordinatorEpoch = this.coordinatorEpoch;
    copy.lastTimestampMs = this.lastTimestampMs;
    copy.currentTxnFirstOffset = this.currentTxnFirstOffset;
    for (const batch of this.batches) copy.batches.push({ ...batch });
    return copy;
  }

  /**
   * Writes the producer to a snapshot, with one entry per remembered batch, oldest first. So even after a restart, a
   * retry of any of these batches is detected as a duplicate.
   *
   * Kafka itself writes only one entry per producer. If it reads this snapshot, it uses each producer's last entry.
   */
  writeTo(snapshot: ProducerSnapshotWriter): void {
    const { producerId, producerEpoch, coordinatorEpoch, currentTxnFirstOffset, lastTimestampMs } = this;
    const batches = this.batches.length === 0 ? ONLY_MARKERS : this.batches;
    const last = batches.at(-1);
    for (const batch of batches) {
      snapshot.add({
        producerId,
        producerEpoch,
        lastSequence: batch.lastSequence,
        lastOffset: batch.lastOffset,
        offsetDelta: batch.offsetDelta,
        timestampMs: batch === last ? lastTimestampMs : batch.timestampMs,
        coordinatorEpoch,
        currentTxnFirstOffset,
      });
    }
  }

  /** Applies one snapshot entry to this producer. A producer can have several entries, oldest first. */
  restore(saved: ProducerSnapshotEntry): void {
    this.adoptEpoch(saved.producerEpoch);
    this.coordinatorEpoch = saved.coordinatorEpoch;
    this.lastTimestampMs = saved.timestampMs;
    this.currentTxnFirstOffset = saved.currentTxnFirstOffset;
    if (saved.lastSequence < 0) return;
    const { lastSequence, lastOffset, offsetDelta, timestampMs } = saved;
    if (this.batches.length === BATCHES_KEPT) this.batches.shift();
    this.batches.push({ lastSequence, lastOffset, offsetDelta, timestampMs });
  }
}
