/**
 * Records how long event loop turns took, and which work ran in them. There is only one thread, so a long turn delays
 * everything else.
 */

/** Only turns of at least this many milliseconds are recorded under the name of their work. */
export const LONG_TURN_MS = 5;
/** Shorter work does not count for {@link Turns.spentMs}, in milliseconds. */
const MIN_RECORDED_MS = 0.25;
/** The minimum time that a turn is remembered, in milliseconds; the maximum is twice as long. */
const PERIOD_MS = 5 * 60_000;
/** How many long turns are kept until {@link Turns.explain} needs them. */
const MAX_RECENT = 128;
/** The name for delays that no recorded turn explains: unrecorded work, or other processes. */
const UNKNOWN = "unknown";

/** A turn in monotonic milliseconds. */
interface Turn {
  readonly startMs: number;
  readonly endMs: number;
}

/** The longest turns of the last minutes, by kind of work: the name of an API, an HTTP path, or a task of the node. */
export class Turns {
  #periodStartMs = 0;
  #before = new Map<string, number>();
  #now = new Map<string, number>();
  /** The long turns since the last call of {@link explain}. */
  #recent: Turn[] = [];
  readonly #nextTurn: ((task: () => void) => void) | null;
  #spentMs = 0;

  /**
   * `nextTurn` schedules a task for the end of the current event loop turn. Without it, this class cannot tell one turn
   * from the next.
   */
  constructor(nextTurn: ((task: () => void) => void) | null = null) {
    this.#nextTurn = nextTurn;
  }

  /** How much recorded work this turn has done already, in milliseconds. */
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
   * Accounts for the delay of a timer that was due at `dueMs` and fired at `nowMs`. The longest period without recorded
   * work is recorded as unknown. Must be called at regular intervals.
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

  /** The longest turn for each kind of work in the last five to ten minutes, in milliseconds. */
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
