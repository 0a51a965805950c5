/** Shows the progress of a long task in one line on standard error. Each update overwrites that line. */

import { every } from "../../../common/platform/time/repeater.ts";
import { visible } from "../../../common/core/text/visible.ts";
import { type CliContext, steer, WIPE_LINE } from "../../context.ts";

const EVERY_MS = 500;

export interface Progress {
  /** Runs a task that may write to the same terminal, and shows the line again afterwards. */
  hiddenDuring(task: () => Promise<void>): Promise<void>;
  /** Stops the updates and clears the progress line. */
  stop(): Promise<void>;
}

/** Shows the result of `describe` twice a second when standard error is a terminal. */
export function showProgress(context: CliContext, describe: () => string): Progress {
  const { stderr } = context.process;
  if (!stderr.isTerminal) return { hiddenDuring: (task) => task(), stop: () => Promise.resolve() };
  let line: string | null = null;
  let isHidden = false;
  const draw = () => {
    if (line !== null && !isHidden) steer(stderr, WIPE_LINE + line).catch(() => {});
  };
  const timer = every(context.platform, EVERY_MS, () => {
    line = visible(describe()).slice(0, (stderr.columns() ?? 80) - 1);
    draw();
  });
  return {
    async hiddenDuring(task) {
      isHidden = true;
      if (line !== null) await steer(stderr, WIPE_LINE);
      await task();
      isHidden = false;
      draw();
    },
    async stop() {
      timer.cancel();
      if (line !== null) await steer(stderr, WIPE_LINE);
    },
  };
}
