/**
 * The health of a replica's log as a pure step function. Each step takes the health and an event, and returns the next
 * health. The code uses no clock, disk or promise.
 *
 * A log can have several faults at once, so its health has three parts:
 *
 * | part     | states                                                    | what the replica does                   |
 * | -------- | --------------------------------------------------------- | --------------------------------------- |
 * | `ranges` | suspect or shortened, missing, repaired or lost, accepted | Copies the batches from any replica.    |
 * | `end`    | whole, short, recopying                                   | Does not lead until it has reached it.  |
 * | `stale`  | an offset range, or null                                  | Replaces the segments with the leader's. |
 *
 * `LogIntegrity` holds the current health, and `LogRepair` sends most events and reports them to the operator.
 */

import { assert, unreachable } from "../../../common/core/assert.ts";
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

/** Whether reads of these offsets are refused. */
export function isUnreadable({ kind }: CorruptRange): boolean {
  return kind === "suspect" || kind === "shortened" || kind === "missing";
}

/** Returns whether a corrupt offset range is reported to operators. This applies to unreadable and lost ranges. */
export function isReported(range: CorruptRange): boolean {
  return isUnreadable(range) || range.kind === "lost";
}

/** The offset that a log must reach again. It stays until the event `endReached`, even if the log has grown past it. */
type LogEnd =
  | { readonly name: "whole"; readonly expected: 0 }
  /** The log has lost its last records. */
  | { readonly name: "short"; readonly expected: number }
  /** A follower has removed intact records to copy them again. That is not corruption. */
  | { readonly name: "recopying"; readonly expected: number };

/** The decisions of an operator that apply until the running repair ends. */
interface RepairTerms {
  /** True if the currently missing records may be lost permanently. */
  readonly isLossAccepted: boolean;
  /** Whether lost records are being restored from a segment file that was put back, here or on another replica. */
  readonly isRestoring: boolean;
  /** The accepted ranges that the repair looks for again. They need no second acceptance if they are not found. */
  readonly acceptedBefore: readonly OffsetRange[];
}

/** Only `ranges`, `end` and `stale` are saved. */
export interface Health {
  /** The corrupt ranges, sorted by start offset. Only ranges of different kinds may overlap. */
  readonly ranges: readonly CorruptRange[];
  readonly end: LogEnd;
  readonly stale: OffsetRange | null;
  readonly terms: RepairTerms;
  /**
   * False if the newest records may be missing, which holds for every log that was opened from the disk. The local
   * files cannot show such a loss.
   */
  readonly isEndProven: boolean;
  /**
   * If the log has lost its newest records, the leader epochs that it had before, as far as they are known. They tell
   * the lost records from others at the same offsets.
   */
  readonly formerEpochs: readonly EpochEntry[];
  /** The end of the records that the log had at a clean stop and still has; 0 after a crash. */
  readonly endAtStop: number;
  /**
   * The offset at which this replica began to lead from a log that was restored from a disk snapshot; -1 if it did not.
   */
  readonly restoredAt: number;
  /** Counts the repairs that have changed a segment or the end of the log, and the accepted losses. */
  readonly repairs: number;
}

export type HealthEvent =
  // The life of the log.
  | {
    readonly type: "opened";
    readonly logStartOffset: number;
    readonly logEndOffset: number;
    readonly isClean: boolean;
  }
  /** `expectedEnd` is the end offset that the log should still reach, or 0. */
  | { readonly type: "truncated"; readonly offset: number; readonly expectedEnd: number }
  /** The records below `offset` were deleted. */
  | { readonly type: "deleted"; readonly offset: number }
  /** This log replaces one in another data directory, which had the health `from`. */
  | { readonly type: "moved"; readonly from: Health }
  // Corrupt ranges.
  | { readonly type: "marked"; readonly range: CorruptRange }
  | { readonly type: "cleared"; readonly span: OffsetRange; readonly kinds: readonly CorruptionKind[] }
  /** No copy of these missing offsets exists. */
  | { readonly type: "lost"; readonly span: OffsetRange }
  /** Another replica knows that the loss of `span` is accepted. */
  | { readonly type: "accepted"; readonly span: OffsetRange }
  /** An operator accepts all losses, including those that the running repair has yet to confirm. */
  | { readonly type: "allAccepted" }
  /** The log's own files have lost records again. */
  | { readonly type: "putBack" }
  /** Another replica has some of the lost offsets of `span` again. */
  | { readonly type: "restored"; readonly span: OffsetRange }
  /** A repair has changed batches or leader epochs, or is about to. */
  | { readonly type: "rewritten" }
  | { readonly type: "repairEnded" }
  // The end of the log.
  /** The log may lack committed records, and must reach `offset` again before it may lead. */
  | { readonly type: "endLost"; readonly offset: number; readonly formerEpochs: readonly EpochEntry[] }
  /** A follower is about to remove its intact records below `offset`, to copy them again. */
  | { readonly type: "recopying"; readonly offset: number; readonly logEndOffset: number }
  /** The log is known to have every committed record. */
  | { readonly type: "endProven"; readonly logEndOffset: number }
  | { readonly type: "endReached"; readonly logEndOffset: number }
  /** The log no longer waits for the records that it lacked. */
  | { readonly type: "endGivenUp" }
  | { readonly type: "ledAfterRestore"; readonly offset: number }
  // Stale segments.
  | { readonly type: "stale"; readonly span: OffsetRange }
  /** The stale segments below `offset` are replaced. */
  | { readonly type: "renewed"; readonly offset: number; readonly logStartOffset: number };

const WHOLE: LogEnd = { name: "whole", expected: 0 };
const ALL: OffsetRange = { from: 0, to: Infinity };

/** The health of a new log. */
export const HEALTHY: Health = {
  ranges: [],
  end: WHOLE,
  stale: null,
  terms: { isLossAccepted: false, isRestoring: false, acceptedBefore: [] },
  isEndProven: true,
  formerEpochs: [],
  endAtStop: 0,
  restoredAt: -1,
  repairs: 0,
};

/** The health of a log before the event `opened`. */
export function savedHealth({ ranges, expectedEnd, isRecopying = false, stale }: SavedCorruption): Health {
  return ranges.reduce(marked, { ...HEALTHY, end: endAt(expectedEnd, isRecopying), stale });
}

export function stepHealth(before: Health, event: HealthEvent): Health {
  const health = react(before, event);
  if (health.ranges !== before.ranges) assertRanges(health.ranges);
  assertTransition(before, event, health);
  return health;
}

/** Includes "repaired" ranges, which await the rebuild of the producer state. */
export function needsRepair({ ranges }: Health): boolean {
  return ranges.length > 0 && ranges.some((range) => isUnreadable(range) || range.kind === "repaired");
}

/** Whether an operator has accepted that the missing offsets of `span` may be lost. */
export function mayLose({ terms }: Health, span: OffsetRange): boolean {
  return terms.isLossAccepted ||
    terms.acceptedBefore.some(({ from, to }) => from <= span.from && span.to <= to);
}

function react(health: Health, event: HealthEvent): Health {
  const { end, terms } = health;
  switch (event.type) {
    case "opened":
      return openedHealth(health, event);
    case "truncated":
      return truncated(health, event);
    case "deleted":
      return deleted(health, event.offset);
    case "moved": {
      // Moving a log repairs nothing: its newest records may still be missing, and its stale segments are still stale.
      const { end, formerEpochs, isEndProven, stale } = event.from;
      return { ...health, end, formerEpochs, isEndProven, stale };
    }
    case "marked":
      return marked(health, event.range);
    case "cleared":
      return cleared(health, event.span, event.kinds);
    case "lost":
      return changed(health, event.span, ["missing"], mayLose(health, event.span) ? "accepted" : "lost");
    case "accepted":
      return changed(health, event.span, ["lost"], "accepted");
    case "allAccepted":
      return allAccepted(health);
    case "putBack":
      return { ...health, terms: { ...terms, isRestoring: true } };
    case "restored":
      return restored(health, event.span);
    case "rewritten":
      return { ...health, repairs: health.repairs + 1 };
    case "repairEnded":
      return { ...health, terms: HEALTHY.terms };
    case "endLost":
      return { ...unproven(health, event.offset, false), formerEpochs: event.formerEpochs };
    case "recopying":
      // A log that is short already stays so, because that loss must still be reported.
      return unproven(health, event.offset, end.name === "recopying" || end.expected <= event.logEndOffset);
    case "endProven": {
      const expected = Math.min(end.expected, event.logEndOffset);
      return { ...health, isEndProven: true, end: endAt(expected, end.name === "recopying") };
    }
    case "endReached":
    case "endGivenUp":
      return { ...health, end: WHOLE };
    case "ledAfterRestore":
      return { ...health, restoredAt: event.offset };
    case "stale":
      return { ...health, stale: event.span };
    case "renewed":
      return renewed(health, event);
    default:
      return unreachable(event, "health event");
  }
}

type EventOf<Type> = Extract<HealthEvent, { readonly type: Type }>;

function openedHealth(health: Health, { logStartOffset, logEndOffset, isClean }: EventOf<"opened">): Health {
  return {
    ...deleted(cleared(health, { from: logEndOffset, to: Infinity }, CORRUPTION_KINDS), logStartOffset),
    end: health.end.expected <= logEndOffset ? WHOLE : health.end,
    // Even a directory that was closed cleanly may be a restored replica, or its end may have been unverified before
    // that stop.
    isEndProven: false,
    endAtStop: isClean ? logEndOffset : health.endAtStop,
  };
}

function truncated(health: Health, { offset, expectedEnd }: EventOf<"truncated">): Health {
  const { end, stale, endAtStop } = health;
  const keepsStale = stale === null || offset >= stale.to;
  return {
    ...cleared(health, { from: offset, to: Infinity }, CORRUPTION_KINDS),
    end: expectedEnd === end.expected ? end : endAt(expectedEnd, false),
    endAtStop: Math.min(endAtStop, offset),
    stale: keepsStale ? stale : offset > stale.from ? { from: stale.from, to: offset } : null,
  };
}

/** Unreadable ranges below `offset` need no copy, and accepted losses are forgotten. Other losses are still reported. */
function deleted(before: Health, offset: number): Health {
  const health = cleared(before, { from: 0, to: offset }, ["accepted"]);
  return health.ranges.filter((range) => isUnreadable(range) && range.to <= offset)
    .reduce((next, range) => changed(next, range, [range.kind], "repaired"), health);
}

function allAccepted(before: Health): Health {
  const health = before.ranges.filter((range) => range.kind === "lost" && overlaps(range, ALL))
    .reduce((next, range) => changed(next, range, ["lost"], "accepted"), before);
  const isLossAccepted = needsRepair(health) || health.end.name !== "whole";
  return { ...health, terms: { ...health.terms, isLossAccepted }, repairs: health.repairs + 1 };
}

function restored(health: Health, span: OffsetRange): Health {
  const { ranges, terms } = health;
  const accepted = ranges.filter((range) => range.kind === "accepted" && overlaps(range, span));
  return {
    ...changed(health, span, ["lost", "accepted"], "missing"),
    terms: { ...terms, isRestoring: true, acceptedBefore: [...terms.acceptedBefore, ...accepted] },
  };
}

/** After the last stale segment, the producer state must be rebuilt. */
function renewed(before: Health, { offset, logStartOffset }: EventOf<"renewed">): Health {
  if (before.stale === null) return before;
  const { from, to } = before.stale;
  const health = { ...before, repairs: before.repairs + 1 };
  return offset < to
    ? { ...health, stale: { from: Math.max(from, offset), to } }
    : marked({ ...health, stale: null }, { kind: "repaired", from: logStartOffset, to });
}

function unproven(health: Health, offset: number, isRecopying: boolean): Health {
  return { ...health, isEndProven: false, end: endAt(Math.max(health.end.expected, offset), isRecopying) };
}

function endAt(expected: number, isRecopying: boolean): LogEnd {
  return expected === 0 ? WHOLE : { name: isRecopying ? "recopying" : "short", expected };
}

/** Gives the offsets of `span` the state `kind` in place of the states `before`. */
function changed(
  health: Health,
  { from, to }: OffsetRange,
  before: readonly CorruptionKind[],
  kind: CorruptionKind,
): Health {
  return marked(cleared(health, { from, to }, before), { kind, from, to });
}

/** Missing and lost ranges are joined with their neighbours of the same kind. */
function marked(health: Health, { kind, from, to }: CorruptRange): Health {
  if (from >= to) return health;
  const { ranges } = cleared(health, { from, to }, [kind]);
  const joins = (other: CorruptRange) =>
    other.kind === kind && (kind === "missing" || kind === "lost") &&
    (other.to === from || other.from === to);
  const neighbours = ranges.filter(joins);
  const joined = {
    kind,
    from: Math.min(from, ...neighbours.map((one) => one.from)),
    to: Math.max(to, ...neighbours.map((one) => one.to)),
  };
  return { ...health, ranges: [...ranges.filter((one) => !joins(one)), joined].sort(byStart) };
}

/** Ranges that `span` does not touch keep their identity, by which a search notices that they are unchanged. */
function cleared(health: Health, span: OffsetRange, kinds: readonly CorruptionKind[]): Health {
  if (health.ranges.length === 0) return health;
  const ranges = health.ranges.flatMap((range) =>
    kinds.includes(range.kind) && overlaps(range, span)
      ? [{ ...range, to: span.from }, { ...range, from: span.to }].filter(({ from, to }) => from < to)
      : [range]
  );
  return { ...health, ranges: ranges.sort(byStart) };
}

function byStart(one: OffsetRange, other: OffsetRange): number {
  return one.from - other.from;
}

function assertRanges(ranges: readonly CorruptRange[]): void {
  for (const [index, { from, to }] of ranges.entries()) {
    assert(from < to, "a corrupt range has offsets");
    assert(index === 0 || ranges[index - 1]!.from <= from, "corrupt ranges are sorted");
  }
}

function assertTransition(before: Health, event: HealthEvent, after: Health): void {
  const isOneOf = (...types: HealthEvent["type"][]) => types.includes(event.type);
  assert(
    after.end.expected >= before.end.expected ||
      isOneOf("opened", "truncated", "moved", "endProven", "endReached", "endGivenUp"),
    "a log stops waiting for its last records only by a decision about its end",
  );
  assert(
    before.isEndProven || !after.isEndProven || isOneOf("endProven", "moved"),
    "the end of a log is trusted only after a proof",
  );
  assert(
    before.terms.isLossAccepted || !after.terms.isLossAccepted || isOneOf("allAccepted"),
    "only an operator accepts a loss in advance",
  );
  switch (event.type) {
    case "endReached":
      return assert(before.end.expected <= event.logEndOffset, "a short log has not reached its end");
    case "endProven":
      return assert(after.end.expected <= event.logEndOffset, "a log with a proven end is not short");
    case "truncated":
      return assert(after.ranges.every(({ to }) => to <= event.offset), "removed offsets are not corrupt");
    case "deleted":
      return assert(
        after.ranges.every((range) => range.to > event.offset || !isUnreadable(range)),
        "deleted records need no copy",
      );
    case "allAccepted":
      return assert(
        after.ranges.every(({ kind, to }) => kind !== "lost" || to <= 0),
        "no loss stays unaccepted",
      );
  }
}
