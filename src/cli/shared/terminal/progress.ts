/** Shows the progress of a long task in one line on standard error. Each update overwrites that line. */

import { every } from "../../../platform/time/repeater.ts";
import { visible } from "../../../core/text/visible.ts";
import { type CliContext, steer, WIPE_LINE } from "../../context.ts";

const EVERY_MS = 500;

export interface Progress {
  /** Stops the updates and clears the progress line. */
  stop(): Promise<void>;
}

/** Shows the result of `describe` twice a second when standard error is a terminal. */
export function showProgress(context: CliContext, describe: () => string): Progress {
  const { stderr } = context.process;
  if (!stderr.isTerminal) return { stop: () => Promise.resolve() };
  let shown = false;
  const timer = every(context.platform, EVERY_MS, () => {
    const width = (stderr.columns() ?? 80) - 1;
    shown = true;
    steer(stderr, WIPE_LINE + visible(describe()).slice(0, width)).catch(() => {});
  });
  return {
    async stop() {
      timer.cancel();
      if (shown) await steer(stderr, WIPE_LINE);
    },
  };
}
