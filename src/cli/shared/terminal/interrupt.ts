/**
 * Handles Ctrl-C. The first press asks a command to stop, and the second ends it at once. Closing the terminal also
 * asks the command to stop, but never ends it at once. A command that cannot finish, as when a broker is frozen, ends a
 * few seconds after it was asked to.
 */

import type { Timer } from "../../../common/platform/platform.ts";
import { type CliContext, ExitCode, sayLine } from "../../context.ts";

/**
 * Signals that arrive within this time count as one signal. The same signal can arrive twice: once through the process
 * group, and once more because `timeout` or npx forwards it.
 */
export const SAME_SIGNAL_MS = 250;

/** How long a stopping command may wait for others. Docker kills a container after 10 seconds. */
const STOP_TIMEOUT_SECONDS = 8;

interface StopOptions {
  /** Called just before the process exits without waiting for the command. */
  onForced?(): void;
  /** Whether the command is finishing work of the user, for which there is no time limit. */
  isBusy?(): boolean;
}

export interface Interrupts {
  /** Whether the command was asked to stop. */
  readonly asked: boolean;
  /**
   * Resolves with the result of `work`, or with undefined as soon as the command is asked to stop. `work` is not
   * cancelled. Only one call may be pending at a time.
   */
  unlessInterrupted<T>(work: Promise<T>): Promise<T | undefined>;
  /** Asks the command to stop, as a first signal does. */
  ask(): void;
  /** Removes the signal handlers. */
  release(): void;
}

/**
 * Calls `onAsked` when the command is asked to stop: by the user (SIGINT), by the system (SIGTERM), or by a closed
 * terminal (SIGHUP). A command under nohup(1) keeps running when its terminal closes.
 */
export function listenForInterrupts(
  context: CliContext,
  onAsked: () => void = () => {},
  { onForced, isBusy }: StopOptions = {},
): Interrupts {
  const { process, platform: { clock, timers } } = context;
  let timer: Timer | undefined;
  const exit = () => {
    onForced?.();
    process.exit(ExitCode.INTERRUPTED);
  };
  const countDown = (seconds: number) => {
    if (seconds > 0) {
      timer = timers.after(1_000, () => countDown(isBusy?.() ? STOP_TIMEOUT_SECONDS : seconds - 1));
      return;
    }
    const reason =
      `could not stop cleanly within ${STOP_TIMEOUT_SECONDS} s; the result of its last requests is unknown`;
    void sayLine(context, `${context.command}: ${reason}`).then(exit, exit);
  };
  let asked = false;
  let askedMs = 0;
  let stopWaiting = () => {};
  const ask = () => {
    if (asked) return;
    asked = true;
    askedMs = clock.monotonicMs();
    countDown(STOP_TIMEOUT_SECONDS);
    stopWaiting();
    onAsked();
  };
  const askOrExit = () => {
    if (!asked) return ask();
    if (clock.monotonicMs() - askedMs >= SAME_SIGNAL_MS) exit();
  };
  const releases = [process.onSignal("SIGINT", askOrExit), process.onSignal("SIGTERM", askOrExit)];
  // SIGHUP may come from both the terminal and the shell, so a second SIGHUP does not force an exit.
  // It needs a handler under nohup(1) too, because Deno and Node do not keep the signal ignored.
  releases.push(process.onSignal("SIGHUP", () => process.outlivesTerminal || ask()));
  return {
    get asked() {
      return asked;
    },
    unlessInterrupted<T>(work: Promise<T>) {
      return new Promise<T | undefined>((resolve, reject) => {
        if (asked) resolve(undefined);
        stopWaiting = () => resolve(undefined);
        work.then(resolve, reject);
      });
    },
    ask,
    release() {
      timer?.cancel();
      for (const release of releases) release();
    },
  };
}

/** Listens for interrupts for the duration of `use`. */
export async function withInterrupts<T>(
  context: CliContext,
  use: (interrupts: Interrupts) => Promise<T>,
): Promise<T> {
  const interrupts = listenForInterrupts(context);
  try {
    return await use(interrupts);
  } finally {
    interrupts.release();
  }
}
