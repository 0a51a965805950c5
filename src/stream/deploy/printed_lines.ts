/** Limits the stored output of an application: the length of a line, and the number of lines. */

import type { Platform, Timer } from "../../common/platform/platform.ts";

const MAX_LINE_CHARACTERS = 4_096;
/** A burst of this many lines is stored whole. The allowance grows back by `LINES_PER_SECOND`. */
const BURST_LINES = 1_000;
const LINES_PER_SECOND = 50;

/** Beyond the limit, the last lines of each second are kept, because the cause of a crash is printed last. */
export class PrintedLines {
  readonly #platform: Pick<Platform, "clock" | "timers">;
  readonly #store: (line: string) => void;
  #allowance = BURST_LINES;
  #lastLineMs: number;
  #waiting: string[] = [];
  #dropped = 0;
  #timer: Timer | null = null;

  constructor(platform: Pick<Platform, "clock" | "timers">, store: (line: string) => void) {
    this.#platform = platform;
    this.#store = store;
    this.#lastLineMs = platform.clock.monotonicMs();
  }

  take(line: string): void {
    const nowMs = this.#platform.clock.monotonicMs();
    this.#allowance = Math.min(
      BURST_LINES,
      this.#allowance + (nowMs - this.#lastLineMs) * LINES_PER_SECOND / 1_000,
    );
    this.#lastLineMs = nowMs;
    const cut = line.length - MAX_LINE_CHARACTERS;
    this.#waiting.push(
      cut > 0 ? `${line.slice(0, MAX_LINE_CHARACTERS)} [${cut} characters were dropped]` : line,
    );
    if (this.#timer === null && this.#allowance >= 1) return this.flush();
    this.#timer ??= this.#platform.timers.after(1_000, () => this.flush());
    if (this.#waiting.length <= LINES_PER_SECOND) return;
    this.#waiting.shift();
    this.#dropped++;
  }

  /** Stores the lines that are waiting, after a note about those that were dropped. */
  flush(): void {
    this.#timer?.cancel();
    this.#timer = null;
    if (this.#dropped > 0) this.#store(`${this.#dropped} lines were dropped`);
    this.#dropped = 0;
    this.#allowance = Math.max(0, this.#allowance - this.#waiting.length);
    for (const line of this.#waiting.splice(0)) this.#store(line);
  }
}
