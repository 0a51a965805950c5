/**
 * Runs callbacks after Deno has polled the network. Deno polls when its event loop is idle, and otherwise only every 61
 * iterations. The loop stays busy during long work, and while I/O threads keep returning results, for example when
 * thousands of small files are written.
 *
 * To force a poll, this module runs 61 empty iterations, which takes half a millisecond. Waiting for a timer would take
 * four times as long. A timer would also not make the loop idle while I/O results keep arriving.
 */

/** After this many iterations of the event loop, Deno has certainly polled the network. */
const TURNS_PER_POLL = 61;

export class NetworkLook {
  #waiting: (() => void)[] = [];
  #turnsLeft = 0;

  /**
   * Calls `task` after the next network poll. Tasks run in the order of the calls, each in its own iteration of the
   * event loop.
   */
  readonly after = (task: () => void): void => {
    if (this.#waiting.push(task) > 1) return;
    this.#turnsLeft = TURNS_PER_POLL;
    this.#countTurn();
  };

  readonly #countTurn = (): void => {
    if (this.#turnsLeft-- > 0) return void setImmediate(this.#countTurn);
    const tasks = this.#waiting;
    this.#waiting = [];
    for (const task of tasks) setImmediate(task);
  };
}
