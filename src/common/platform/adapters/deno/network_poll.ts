/**
 * Runs callbacks after Deno has polled the network.
 *
 * A busy Deno event loop polls only once in 61 iterations. The loop is busy during long computations, and while I/O
 * results keep arriving, for example when thousands of small files are written.
 *
 * This module forces a poll by running 61 empty iterations, which takes half a millisecond. A timer would take four
 * times as long, and would not guarantee a poll while I/O results keep arriving.
 */

/** After this many iterations of the event loop, Deno has certainly polled the network. */
const TURNS_PER_POLL = 61;

export class NetworkPoll {
  #waiting: (() => void)[] = [];
  #turnsLeft = 0;

  /**
   * Calls `task` when the current countdown ends, and starts one if none is running. The network is polled at least
   * once per countdown. Tasks run in the order of the calls, each in its own `setImmediate` callback.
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
