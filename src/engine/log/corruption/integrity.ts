/** Tracks the corrupt offset ranges of a log, and whether the log ends at the expected offset. It does no I/O. */

import type { EpochEntry } from "../files/leader_epoch_cache.ts";
import { type OffsetRange, overlaps } from "../offset_range.ts";

/** The states of a corrupt offset range, in order from detection to resolution. */
export const CORRUPTION_KINDS = [
  /** The range is a whole segment that may be corrupt and is not checked yet. */
  "suspect",
  /** Like "suspect", but the segment's file is shorter than expected or is missing. */
  "shortened",
  /** The check found no valid batch for these offsets. */
  "missing",
  /** The batches are valid again, but the state of producers and transactions is not rebuilt yet. */
  "repaired",
  /** No replica has these records. Readers skip the range. The loss is reported until an operator accepts it. */
  "lost",
  /** The records are lost, and an operator has accepted the loss. */
  "accepted",
] as const;

export type CorruptionKind = (typeof CORRUPTION_KINDS)[number];

export interface CorruptRange extends OffsetRange {
  readonly kind: CorruptionKind;
}

/** The corruption information that is saved to disk and survives a restart. */
export interface SavedCorruption {
  readonly ranges: readonly CorruptRange[];
  /** If the log has lost its last records, the end offset that the log should have. Otherwise 0. */
  readonly expectedEnd: number;
  /** True if a follower has removed those records itself, to copy them again. Earlier releases ignore this field. */
  readonly isRecopying?: boolean;
  /**
   * The offsets whose batches are valid, but must be replaced with the leader's, for example because this replica
   * missed tombstones; null if there are none.
   */
  readonly stale: OffsetRange | null;
}

const NO_CORRUPTION: SavedCorruption = { ranges: [], expectedEnd: 0, stale: null };

/** Whether reads of these offsets are refused. */
export function isUnreadable({ kind }: CorruptRange): boolean {
  return kind === "suspect" || kind === "shortened" || kind === "missing";
}

/** Returns whether a corrupt offset range is reported to operators. This applies to unreadable and lost ranges. */
export function isReported(range: CorruptRange): boolean {
  return isUnreadable(range) || range.kind === "lost";
}

/** The view of a log's integrity without the methods that change it. */
export type KnownIntegrity = Readonly<Omit<LogIntegrity, "add" | "remove" | `on${string}`>>;

export class LogIntegrity implements SavedCorruption {
  expectedEnd: number;
  isRecopying: boolean;
  stale: OffsetRange | null;
  /**
   * False if the newest records may be missing, which holds for every log that was opened from the disk. The local
   * files cannot show such a loss.
   */
  isEndProven = true;
  /**
   * If the log has lost its newest records, the leader epochs that it had before, as far as they are known. They tell
   * the lost records from others at the same offsets.
   */
  formerEpochs: readonly EpochEntry[] = [];
  /** The end of the records that the log had at a clean stop and still has; 0 after a crash. Not saved. */
  endAtStop = 0;
  /** True if an operator has accepted that the currently missing records may be lost permanently. */
  isLossAccepted = false;
  /** The offset at which this replica began to lead from an older copy of the log; -1 if it did not. Not saved. */
  restoredAt = -1;
  /** Counts the repairs that have changed a segment or the end of the log, and the accepted losses. */
  repairs = 0;
  /**
   * Whether lost records are being restored from a segment file that an operator has put back, here or on another
   * replica.
   */
  isRestoring = false;
  /** The corrupt ranges, sorted by start offset. */
  #ranges: readonly CorruptRange[] = NO_CORRUPTION.ranges;
  /** The accepted ranges that the running repair looks for again. Not saved. */
  #acceptedBefore: readonly OffsetRange[] = [];

  constructor({ ranges, expectedEnd, isRecopying = false, stale }: SavedCorruption = NO_CORRUPTION) {
    this.stale = stale;
    this.isRecopying = isRecopying;
    this.expectedEnd = expectedEnd;
    for (const range of ranges) this.add(range);
  }

  get ranges(): readonly CorruptRange[] {
    return this.#ranges;
  }

  /**
   * Whether any offset range of the log still needs repair. That includes "repaired" ranges, which await the rebuild of
   * the producer state.
   */
  get needsRepair(): boolean {
    return this.#ranges.length > 0 &&
      this.#ranges.some((range) => isUnreadable(range) || range.kind === "repaired");
  }

  /** The first unreadable range that ends after `offset`. */
  unreadableFrom(offset: number): CorruptRange | undefined {
    return this.#ranges.find((range) => range.to > offset && isUnreadable(range));
  }

  /** Returns the corrupt offset ranges that overlap `span` and have one of the given `kinds`. */
  within(span: OffsetRange, ...kinds: readonly CorruptionKind[]): CorruptRange[] {
    return this.#ranges.filter((range) => kinds.includes(range.kind) && overlaps(range, span));
  }

  /** Returns whether any records within `span` were declared lost. A gap is then expected there. */
  hasGivenUp(span: OffsetRange): boolean {
    return this.#ranges.length > 0 && this.within(span, "lost", "accepted").length > 0;
  }

  /** Returns the first offset at or after `offset` whose record was not declared lost. */
  givenUpTo(offset: number): number {
    let end = offset;
    for (const { kind, from, to } of this.#ranges) {
      if ((kind === "lost" || kind === "accepted") && from <= end) end = Math.max(end, to);
    }
    return end;
  }

  /** Whether an operator has accepted that the missing offsets of `span` may be lost. */
  mayLose(span: OffsetRange): boolean {
    return this.isLossAccepted ||
      this.#acceptedBefore.some(({ from, to }) => from <= span.from && span.to <= to);
  }

  /**
   * Counts lost offsets as missing again, because another replica has some of them. Offsets whose loss was accepted
   * need no second acceptance if they are not found.
   */
  onRestored(span: OffsetRange): void {
    this.isRestoring = true;
    this.#acceptedBefore = [...this.#acceptedBefore, ...this.within(span, "accepted")];
    this.remove(span, "lost", "accepted");
    this.add({ ...span, kind: "missing" });
  }

  /** Called when the stale segments below `offset` are replaced. After the last, the producer state must be rebuilt. */
  onRenewed(offset: number, logStartOffset: number): void {
    if (this.stale === null) return;
    const { from, to } = this.stale;
    this.repairs++;
    this.stale = offset < to ? { from: Math.max(from, offset), to } : null;
    if (this.stale === null) this.add({ kind: "repaired", from: logStartOffset, to });
  }

  /** Called when nothing is left to repair. */
  onRepairEnded(): void {
    this.isLossAccepted = this.isRestoring = false;
    this.#acceptedBefore = [];
  }

  /** Adds a range. Missing and lost ranges are joined with their neighbours of the same kind. */
  add({ kind, from, to }: CorruptRange): void {
    if (from >= to) return;
    this.remove({ from, to }, kind);
    const joins = (other: CorruptRange) =>
      other.kind === kind && (kind === "missing" || kind === "lost") &&
      (other.to === from || other.from === to);
    const neighbours = this.#ranges.filter(joins);
    const joined = {
      kind,
      from: Math.min(from, ...neighbours.map((one) => one.from)),
      to: Math.max(to, ...neighbours.map((one) => one.to)),
    };
    this.#ranges = [...this.#ranges.filter((one) => !joins(one)), joined].sort((a, b) => a.from - b.from);
  }

  /** Removes the offsets of `span` from all ranges of the given `kinds`. */
  remove(span: OffsetRange, ...kinds: readonly CorruptionKind[]): void {
    if (this.#ranges.length === 0) return;
    this.#ranges = this.#ranges.flatMap((range) =>
      kinds.includes(range.kind) && overlaps(range, span)
        ? [{ ...range, to: span.from }, { ...range, from: span.to }].filter(({ from, to }) => from < to)
        : [range]
    ).sort((a, b) => a.from - b.from);
  }

  /**
   * Called when the log was truncated at `offset`. `expectedEnd` is the end offset that the log should
   * still reach, or 0.
   */
  onTruncated(offset: number, expectedEnd: number): void {
    this.remove({ from: offset, to: Infinity }, ...CORRUPTION_KINDS);
    this.isRecopying &&= expectedEnd === this.expectedEnd;
    this.expectedEnd = expectedEnd;
    this.endAtStop = Math.min(this.endAtStop, offset);
    if (this.stale !== null && offset < this.stale.to) {
      this.stale = offset > this.stale.from ? { ...this.stale, to: offset } : null;
    }
  }

  /**
   * Called when the records below `offset` were deleted. Unreadable ranges below it become "repaired", and accepted
   * losses are forgotten. Unaccepted losses are still reported.
   */
  onDeleted(offset: number): void {
    this.remove({ from: 0, to: offset }, "accepted");
    for (const range of this.#ranges) {
      if (!isUnreadable(range) || range.to > offset) continue;
      this.remove(range, range.kind);
      this.add({ ...range, kind: "repaired" });
    }
  }
}
