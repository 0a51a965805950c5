/**
 * Records how long each kind of work blocks the event loop in one turn (one iteration). There is only one thread, so a
 * long turn delays everything else.
 */

/** Work is recorded by name only if it blocks the event loop for at least this many milliseconds. */
export const LONG_TURN_MS = 5;
/** Work that takes less than this many milliseconds is not added to {@link Turns.spentMs}. */
const MIN_RECORDED_MS = 0.25;
/** The length of one statistics period, in milliseconds. A recorded duration is kept for one to two periods. */
const PERIOD_MS = 5 * 60_000;
/** The maximum number of long event loop iterations that are remembered between two calls of {@link Turns.explain}. */
const MAX_RECENT = 128;
/** The label for event loop delays without a recorded cause. They come from unrecorded work or from other processes. */
const UNKNOWN = "unknown";

/** A period in which work blocked the event loop, in monotonic milliseconds. */
interface Turn {
  readonly startMs: number;
  readonly endMs: number;
}

/**
 * Tracks the longest time for which each kind of work has blocked the event loop in the last minutes. A kind of work is
 * an API name, an HTTP path, or a background task.
 */
export class Turns {
  /**
   * How long an iteration may serve large writes to compacted topics, so that compaction can catch up. At 0, it
   * serves none.
   */
  bulkLimitMs = Infinity;
  #periodStartMs = 0;
  #before = new Map<string, number>();
  #now = new Map<string, number>();
  /** The long periods of a blocked event loop that were recorded since the last call of {@link explain}. */
  #recent: Turn[] = [];
  readonly #nextTurn: ((task: () => void) => void) | null;
  #spentMs = 0;

  /**
   * `nextTurn` must schedule a callback for the end of the current event loop iteration. If `nextTurn` is null, {@link
   * spentMs} is always 0.
   */
  constructor(nextTurn: ((task: () => void) => void) | null = null) {
    this.#nextTurn = nextTurn;
  }

  /** The time that recorded work has already used in the current event loop iteration, in milliseconds. */
  get spentMs(): number {
    return this.#spentMs;
  }

  /** Records that `what` blocked the event loop for `tookMs`, until `nowMs` on the monotonic clock. */
  note(what: string, tookMs: number, nowMs: number): void {
    if (tookMs >= MIN_RECORDED_MS) this.#spend(tookMs);
    if (tookMs < LONG_TURN_MS) return;
    this.#forgetOld(nowMs);
    if (tookMs > (this.#now.get(what) ?? 0)) this.#now.set(what, tookMs);
    if (this.#recent.length === MAX_RECENT) this.#recent.shift();
    this.#recent.push({ startMs: nowMs - tookMs, endMs: nowMs });
  }

  /**
   * Detects that unrecorded work has blocked the event loop. A periodic timer must call this method. `dueMs` is when
   * the timer should have fired, and `nowMs` is when it did fire.
   *
   * The method finds the longest part of that delay in which no recorded work ran, and records it under the name
   * "unknown".
   */
  explain(dueMs: number, nowMs: number): void {
    let explainedToMs = dueMs;
    let unknownMs = 0;
    const inOrder = this.#recent.sort((a, b) => a.startMs - b.startMs);
    for (const { startMs, endMs } of [...inOrder, { startMs: nowMs, endMs: nowMs }]) {
      unknownMs = Math.max(unknownMs, startMs - explainedToMs);
      explainedToMs = Math.max(explainedToMs, endMs);
    }
    this.note(UNKNOWN, unknownMs, nowMs);
    this.#recent = [];
  }

  /**
   * For each kind of work, the longest time that it blocked the event loop in the last five to ten minutes, in
   * milliseconds.
   */
  longest(nowMs: number): ReadonlyMap<string, number> {
    this.#forgetOld(nowMs);
    const longest = new Map(this.#before);
    for (const [what, tookMs] of this.#now) longest.set(what, Math.max(tookMs, longest.get(what) ?? 0));
    return longest;
  }

  #spend(tookMs: number): void {
    if (this.#nextTurn === null) return;
    if (this.#spentMs === 0) this.#nextTurn(this.#beginTurn);
    this.#spentMs += tookMs;
  }

  readonly #beginTurn = (): void => void (this.#spentMs = 0);

  #forgetOld(nowMs: number): void {
    const periods = Math.floor((nowMs - this.#periodStartMs) / PERIOD_MS);
    if (periods < 1) return;
    this.#before = periods === 1 ? this.#now : new Map();
    this.#now = new Map();
    this.#periodStartMs += periods * PERIOD_MS;
  }
}
