/** Counts the records that have met one fate, and warns of them without flooding the log. */

import type { ClusterOptions } from "../../client/cluster.ts";

/** The minimum time between two warnings, in milliseconds. */
const INTERVAL_MS = 10_000;

export type TallyParts = Pick<ClusterOptions, "clock" | "logger">;

/** Describes one record: what was done with it, and its place and cause. */
interface Example {
  readonly fate: string;
  readonly reason: string;
}

export class RecordTally {
  /** The number of records since the instance started. A record that is processed again after an error counts again. */
  count = 0;
  readonly #parts: TallyParts;
  readonly #kind: string;
  #toldCount = 0;
  #toldMs = -Infinity;
  /** The first record since the last warning. */
  #example: Example | null = null;

  /** `kind` begins each warning, as in "late records". */
  constructor(parts: TallyParts, kind: string) {
    this.#parts = parts;
    this.#kind = kind;
  }

  /** Counts a record. Calls `describe` only if the next warning will name this record. */
  note(describe: () => Example): void {
    if (this.count++ > this.#toldCount) return;
    this.#example = describe();
    this.tell();
  }

  /** Logs a warning if the count has grown since the last one. Warnings are rate-limited, unless `isLast` is set. */
  tell({ isLast = false }: { readonly isLast?: boolean } = {}): void {
    if (this.count === this.#toldCount) return;
    const nowMs = this.#parts.clock.monotonicMs();
    if (!isLast && nowMs - this.#toldMs < INTERVAL_MS) return;
    const { fate, reason } = this.#example!;
    this.#parts.logger.warn(`${this.#kind} so far: ${this.count}, ${fate}`, { reason });
    this.#toldCount = this.count;
    this.#toldMs = nowMs;
  }
}
