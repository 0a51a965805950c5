/** The loggers of commands, which show only warnings and errors. */

import type { Logger } from "../../common/core/logger.ts";
import { type Caller, sayLine, steer, WIPE_LINE } from "./caller.ts";

/** Creates a logger that prints warnings and errors on standard error, and skips immediate repetitions. */
export function stderrLogger(context: Caller, prefix = ""): Logger {
  let last = "";
  return warningLogger((text) => {
    if (text === last) return;
    last = text;
    // Clears the line first, because it may contain progress output.
    steer(context.process.stderr, WIPE_LINE).then(() => sayLine(context, prefix + text)).catch(() => {});
  });
}

/** Creates a logger that passes each warning and error to `onLine`, as one line with its reason. */
export function warningLogger(onLine: (text: string) => void): Logger {
  const warn: Logger["warn"] = (message, fields = {}) =>
    onLine([message, fields["reason"]].filter((part) => part !== undefined).join(": "));
  const logger: Logger = { debug() {}, info() {}, warn, error: warn, with: () => logger };
  return logger;
}
