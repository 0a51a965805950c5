/**
 * Computes what a change of one committed offset does to a group. A queue (share group) has finished some jobs beyond
 * its start offset, and any change of that offset forgets which ones, even a change to the same value.
 */

import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import type { Bounds, BoundsAt } from "../../../client/group/lag.ts";
import { type Long, subtractLongs } from "../../../common/core/bytes/long.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { NO_CHANGE } from "../change.ts";
import { type Effect, effect } from "../effects.ts";

interface Move {
  readonly before: CommittedOffset | undefined;
  /** Undefined if the leader does not respond. */
  readonly bounds: Bounds | undefined;
  readonly isQueue: boolean;
  /** False if the move is known to pass only markers and aborted records. */
  readonly passesRecords: boolean;
  /** The offsets of all unfinished jobs, if they are known. The lag alone does not tell which of them are skipped. */
  readonly unfinished?: readonly number[] | undefined;
}

/** Upper bounds; Infinity if unknown. */
interface Counts {
  /** The processed records or finished jobs that are delivered again. */
  readonly again: number;
  readonly skipped: number;
  /** The finished jobs among `again` that are beyond the old start offset. */
  readonly forgotten: number;
  /** The unfinished jobs that stay in the queue. */
  readonly restarted: number;
}

function countsOf(offset: Long, { before, bounds, isQueue, passesRecords, unfinished }: Move): Counts {
  const { start = 0, end = Infinity } = bounds ?? {};
  const clamped = (value: Long) => value < start ? start : value > end ? end : value;
  // Without a commit, all records count as unread, as they do in the lag.
  const [from, to] = [clamped(before?.offset ?? start), clamped(offset)];
  const distance = Number(subtractLongs(to, from));
  const back = Math.max(0, -distance);
  const forward = passesRecords ? Math.max(0, distance) : 0;
  if (!isQueue || before === undefined) return { again: back, skipped: forward, forgotten: 0, restarted: 0 };
  const { lag } = before;
  const rest = end - Math.max(Number(from), Number(to));
  const staying = unfinished?.filter((one) => one >= to).length;
  const passed = unfinished?.filter((one) => one < to).length;
  const forgotten = Math.max(0, Math.min(rest - (staying ?? 0), end - Number(before.offset) - (lag ?? 0)));
  return {
    again: back + forgotten,
    skipped: Math.min(forward, passed ?? lag ?? Infinity),
    forgotten,
    restarted: Math.min(rest, staying ?? lag ?? Infinity),
  };
}

const againKind = (isQueue: boolean) => isQueue ? "jobs-run-again" : "records-read-again";
const skippedKind = (isQueue: boolean) => isQueue ? "jobs-skipped" : "records-skipped";

interface MoveOutcome {
  readonly effects: Effect[];
  /** The main effect in a few words. It is part of the plan's id, so it does not depend on the end of the partition. */
  readonly meaning: string;
  readonly skips: boolean;
  readonly warning: string | undefined;
}

/** Describes what happens if a group gets `offset` in a partition. */
export function moveOutcome(offset: Long, move: Move): MoveOutcome {
  const { again, skipped, forgotten, restarted } = countsOf(offset, move);
  const meanings: readonly (readonly [applies: boolean, text: string])[] = [
    [skipped > 0, `${skipped} skipped`],
    [again > forgotten, `${again - forgotten} read again`],
    [forgotten > 0, "finished jobs run again"],
    [restarted > 0, "delivery counts start again"],
    [move.before?.offset !== offset, "no records between them"],
  ];
  return {
    effects: [
      ...effect(againKind(move.isQueue), again),
      ...effect(skippedKind(move.isQueue), skipped),
      ...effect("jobs-restarted", restarted),
    ],
    meaning: meanings.find(([applies]) => applies)?.[1] ?? NO_CHANGE,
    // An offset beyond the end may skip records that have yet to be written.
    skips: skipped > 0 ||
      (offset > (move.bounds?.end ?? Infinity) && offset > (move.before?.offset ?? Infinity)),
    warning: forgotten > 0
      ? `jobs from offset ${offset} on that are finished or cancelled will run again`
      : undefined,
  };
}

/** Returns the effects of deleting offsets, after which the group starts at the start or the end of each partition. */
export function deletionEffects(
  offsets: readonly CommittedOffset[],
  { boundsAt, isQueue }: { readonly boundsAt: BoundsAt; readonly isQueue: boolean },
): Effect[] {
  const total = (count: "again" | "skipped", target: keyof Bounds) =>
    sum(offsets.map((before) => {
      const bounds = boundsAt(before);
      if (bounds === undefined) return Infinity;
      return countsOf(bounds[target], { before, bounds, isQueue, passesRecords: true })[count];
    }));
  return [
    ...effect(againKind(isQueue), total("again", "start")).map((one) => ({
      ...one,
      ifStartsAt: "earliest" as const,
    })),
    ...effect(skippedKind(isQueue), total("skipped", "end")).map((one) => ({
      ...one,
      ifStartsAt: "latest" as const,
    })),
  ];
}
