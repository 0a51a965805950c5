/**
 * Handles Ctrl-C. The first press asks a command to stop, and the second ends it at once. Closing the terminal also
 * asks the command to stop, but never ends it at once.
 */

import { type CliContext, ExitCode } from "../../context.ts";

/**
 * Signals that arrive within this time count as one signal. The same signal can arrive twice: once through the process
 * group, and once more because `timeout` or npx forwards it.
 */
export const SAME_SIGNAL_MS = 250;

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
 * terminal (SIGHUP). A command under nohup(1) keeps running when its terminal closes. Calls `onForced` just before a
 * second signal exits the process.
 */
export function listenForInterrupts(
  { process, platform: { clock } }: CliContext,
  onAsked: () => void = () => {},
  onForced: () => void = () => {},
): Interrupts {
  let asked = false;
  let askedMs = 0;
  let stopWaiting = () => {};
  const ask = () => {
    if (asked) return;
    asked = true;
    askedMs = clock.monotonicMs();
    stopWaiting();
    onAsked();
  };
  const askOrExit = () => {
    if (!asked) return ask();
    if (clock.monotonicMs() - askedMs < SAME_SIGNAL_MS) return;
    onForced();
    process.exit(ExitCode.INTERRUPTED);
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
    release: () => releases.forEach((release) => release()),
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
