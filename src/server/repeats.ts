/** Limits how often the same message is logged, for clients that repeat a mistake. */

/** The shortest time between two messages of the same kind, in milliseconds. */
const QUIET_MS = 10_000;
/** The maximum number of distinct messages that are tracked. */
const MAX_KINDS = 1_000;

interface Logged {
  readonly atMs: number;
  suppressed: number;
}

export class Repeats {
  readonly #logged = new Map<string, Logged>();

  /**
   * Returns null if the message must be suppressed. Otherwise returns how many messages of this kind were suppressed
   * since the last one was logged.
   */
  next(kind: string, nowMs: number): number | null {
    const last = this.#logged.get(kind);
    if (last !== undefined && nowMs - last.atMs < QUIET_MS) {
      last.suppressed++;
      return null;
    }
    this.#logged.delete(kind);
    if (this.#logged.size >= MAX_KINDS) this.#logged.delete(this.#logged.keys().next().value!);
    this.#logged.set(kind, { atMs: nowMs, suppressed: 0 });
    return last?.suppressed ?? 0;
  }
}
