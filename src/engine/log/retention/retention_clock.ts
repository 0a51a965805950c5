/**
 * The clock that retention uses.
 *
 * The wall clock may be set ahead by mistake, for example on a machine without a clock battery. All records would then
 * look old. So retention ignores a forward jump for one day, which leaves time to correct the clock. Downtime of 15
 * minutes or more counts as a jump too, because a starting node cannot tell the two apart.
 *
 * A backward jump takes effect immediately. It is harmless, because it only makes retention keep records longer.
 */

import type { Clock } from "../../../common/platform/platform.ts";

/** The smallest forward change of the wall clock that counts as a jump. Smaller corrections are normal. */
const JUMP_MS = 15 * 60_000;
/** How long retention ignores a clock jump, measured on the monotonic clock. */
const IGNORE_JUMP_MS = 24 * 3_600_000;

/** A recent forward jump of the wall clock. Retention ignores it for one day, in case the clock was set by mistake. */
export interface SuspectJump {
  /** The wall-clock time just before the jump. */
  readonly fromMs: number;
  readonly byMs: number;
  /** The remaining time for which retention ignores this clock jump, in milliseconds. */
  readonly leftMs: number;
}

export interface LastUse {
  /** The wall-clock time at which the node last ran, in Unix milliseconds; null if it has never run. */
  readonly atMs: number | null;
  readonly suspectJumps: readonly SuspectJump[];
}

interface Jump {
  readonly fromMs: number;
  byMs: number;
  /** The time until which retention ignores the jump, on the monotonic clock. */
  readonly untilMs: number;
}

export class RetentionClock {
  readonly #clock: Clock;
  readonly #onJump: (byMs: number) => void;
  /** How far the wall clock was ahead of the monotonic clock at the last check. */
  #aheadMs: number;
  /** The recent forward jumps of the wall clock, oldest first. Retention ignores each jump for one day. */
  #jumps: Jump[];

  constructor(
    clock: Clock,
    { atMs, suspectJumps }: LastUse = { atMs: null, suspectJumps: [] },
    onJump: (byMs: number) => void = () => {},
  ) {
    this.#clock = clock;
    this.#onJump = onJump;
    const monotonicMs = clock.monotonicMs();
    this.#aheadMs = (atMs ?? clock.wallMs()) - monotonicMs;
    this.#jumps = suspectJumps.map(({ leftMs, ...jump }) => ({ ...jump, untilMs: monotonicMs + leftMs }));
  }

  /**
   * The expiry cutoff for `retentionMs`, in Unix milliseconds. Records from before this time have expired. A record's
   * age excludes the ignored jumps since it was written, so records from after a jump expire normally.
   */
  limitMs(retentionMs: number): number {
    let limitMs = this.look() - retentionMs;
    for (const { fromMs, byMs } of this.#jumps) if (limitMs >= fromMs) limitMs += byMs;
    return limitMs;
  }

  /**
   * Returns the current time for retention, in Unix milliseconds, and detects new jumps of the wall clock.
   *
   * Normally the result is the wall-clock time. After the clock jumps forward, the jump is subtracted for one day. For
   * example, if the clock is set ahead by a year, the result is a year behind the clock during the next 24 hours.
   */
  look(): number {
    const wallMs = this.#clock.wallMs();
    const monotonicMs = this.#clock.monotonicMs();
    const byMs = wallMs - monotonicMs - this.#aheadMs;
    this.#aheadMs += byMs;
    if (byMs < 0) this.#takeBack(-byMs);
    this.#jumps = this.#jumps.filter((jump) => jump.byMs >= JUMP_MS && monotonicMs < jump.untilMs);
    if (byMs >= JUMP_MS) {
      this.#jumps.push({ fromMs: wallMs - byMs, byMs, untilMs: monotonicMs + IGNORE_JUMP_MS });
      this.#onJump(byMs);
    }
    return wallMs - this.#jumps.reduce((sum, jump) => sum + jump.byMs, 0);
  }

  /**
   * The forward jumps of the wall clock in the last 24 hours. Retention ignores each jump for one day. The list is
   * saved, so that it survives a restart.
   */
  get suspectJumps(): readonly SuspectJump[] {
    const monotonicMs = this.#clock.monotonicMs();
    return this.#jumps.map(({ untilMs, ...jump }) => ({ ...jump, leftMs: untilMs - monotonicMs }));
  }

  /**
   * Handles a backward jump of the wall clock by `byMs`. The jump is assumed to correct earlier forward jumps. So
   * `byMs` is subtracted from the recorded forward jumps, starting with the newest.
   */
  #takeBack(byMs: number): void {
    let leftMs = byMs;
    for (const jump of this.#jumps.toReversed()) {
      const takenMs = Math.min(leftMs, jump.byMs);
      jump.byMs -= takenMs;
      leftMs -= takenMs;
    }
  }
}
