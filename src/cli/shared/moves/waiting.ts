/** Waits for moves to finish, and shows their progress. */

import { type CliContext, ExitCode, say } from "../../context.ts";
import { listenForInterrupts } from "../terminal/interrupt.ts";
import { showProgress } from "../terminal/progress.ts";
import { counted } from "../../../common/core/text/amounts.ts";

/** How often the progress is requested, in milliseconds. */
const POLL_INTERVAL_MS = 500;

interface RunningMoves {
  /** The noun that progress messages use for the things being moved, such as "partition". */
  readonly what: string;
  /** Fetches the number of items that are still moving, and a text that describes their progress. */
  look(): Promise<{ readonly count: number; readonly progress: string }>;
  /** Called when all moves have finished, to end the throttle. Resolves with the exit code. */
  finish(): Promise<number>;
  /** Advice to print if the user stops waiting with Ctrl-C. */
  readonly hint?: string;
}

/**
 * Waits until the moves finish, and shows their progress. Ctrl-C stops only the waiting, not the moves. Resolves with
 * the exit code.
 */
export async function waitForEnd(
  { what, look, finish, hint = "" }: RunningMoves,
  context: CliContext,
): Promise<number> {
  const interrupts = listenForInterrupts(context);
  let line = "";
  const progress = showProgress(context, () => line);
  try {
    for (let open = await look(); open.count > 0; open = await look()) {
      line = `moving ${counted(open.count, what)}: ${open.progress}`;
      await interrupts.unlessInterrupted(context.platform.timers.sleep(POLL_INTERVAL_MS));
      if (!interrupts.asked) continue;
      await progress.stop();
      await say(
        context,
        `${counted(open.count, what)} still in progress; the reassignments continue.\n${hint}`,
      );
      return ExitCode.INTERRUPTED;
    }
    await progress.stop();
    return await finish();
  } finally {
    await progress.stop();
    interrupts.release();
  }
}
