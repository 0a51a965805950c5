/**
 * The clock that retention uses. If the wall clock is set ahead by mistake, as on a machine without a battery, all
 * records would look old. So a forward jump applies to records from before the jump only after a day, which leaves time
 * to correct the clock. A backward jump applies at once, because it only keeps records longer.
 */

import type { Clock } from "../../platform/platform.ts";

/** Smaller corrections of the clock are normal. */
const JUMP_MS = 15 * 60_000;
/** How long a jump does not count, by the monotonic clock. */
const DOUBT_MS = 24 * 3_600_000;

/** Time that does not count yet. */
export interface DoubtfulTime {
  /** The time at which the clock has jumped. */
  readonly fromMs: number;
  readonly byMs: number;
  /** The remaining time until the jump counts. */
  readonly leftMs: number;
}

export interface LastUse {
  /** The time of the node's last use, according to its clock at that time; null if it was never used. */
  readonly atMs: number | null;
  readonly doubtful: readonly DoubtfulTime[];
}

interface Jump {
  readonly fromMs: number;
  byMs: number;
  /** By the monotonic clock. */
  readonly untilMs: number;
}

export class RetentionClock {
  readonly #clock: Clock;
  readonly #onJump: (byMs: number) => void;
  /** How far the wall clock was ahead of the monotonic clock at the last check. */
  #aheadMs: number;
  /** The jumps ahead that do not count yet, the oldest first. */
  #jumps: Jump[];

  constructor(
    clock: Clock,
    { atMs, doubtful }: LastUse = { atMs: null, doubtful: [] },
    onJump: (byMs: number) => void = () => {},
  ) {
    this.#clock = clock;
    this.#onJump = onJump;
    const monotonicMs = clock.monotonicMs();
    this.#aheadMs = (atMs ?? clock.wallMs()) - monotonicMs;
    this.#jumps = doubtful.map(({ leftMs, ...jump }) => ({ ...jump, untilMs: monotonicMs + leftMs }));
  }

  /** The expiry cutoff for `retentionMs`, in Unix milliseconds. Records from before this time have expired. */
  limitMs(retentionMs: number): number {
    let limitMs = this.look() - retentionMs;
    for (const { fromMs, byMs } of this.#jumps) if (limitMs >= fromMs) limitMs += byMs;
    return limitMs;
  }

  /** Records jumps of the clock. Returns the time in Unix milliseconds, without the jumps that do not count yet. */
  look(): number {
    const [wallMs, monotonicMs] = [this.#clock.wallMs(), this.#clock.monotonicMs()];
    const byMs = wallMs - monotonicMs - this.#aheadMs;
    this.#aheadMs += byMs;
    if (byMs < 0) this.#takeBack(-byMs);
    this.#jumps = this.#jumps.filter((jump) => jump.byMs >= JUMP_MS && monotonicMs < jump.untilMs);
    if (byMs >= JUMP_MS) {
      this.#jumps.push({ fromMs: wallMs - byMs, byMs, untilMs: monotonicMs + DOUBT_MS });
      this.#onJump(byMs);
    }
    return wallMs - this.#jumps.reduce((sum, jump) => sum + jump.byMs, 0);
  }

  /** The jumps that the next process must know. */
  get doubtful(): readonly DoubtfulTime[] {
    const monotonicMs = this.#clock.monotonicMs();
    return this.#jumps.map(({ untilMs, ...jump }) => ({ ...jump, leftMs: untilMs - monotonicMs }));
  }

  /** Setting the clock back cancels the most recent jumps. */
  #takeBack(byMs: number): void {
    let leftMs = byMs;
    for (const jump of this.#jumps.toReversed()) {
      const takenMs = Math.min(leftMs, jump.byMs);
      jump.byMs -= takenMs;
      leftMs -= takenMs;
    }
  }
}
