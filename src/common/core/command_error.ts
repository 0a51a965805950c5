/** The error for an expected failure that the user can act on, and the exit codes that it carries. */

import { visible } from "./text/visible.ts";

/** The exit codes of the process. */
export const ExitCode = {
  DONE: 0,
  FAILED: 1,
  WRONG_USAGE: 2,
  UNREACHABLE: 3,
  INTERRUPTED: 130,
} as const;

/** An expected failure of a command. Its message is printed for the user, without a stack trace. */
export class CommandError extends Error {
  override readonly name = "CommandError";
  readonly exitCode: number;

  /**
   * The first of `lines` states the error, and the others give advice. Control characters are escaped, so that a name
   * in the text cannot start a new line.
   */
  constructor(lines: string | readonly string[], exitCode: number = ExitCode.FAILED) {
    super([lines].flat().map(visible).join("\n"));
    this.exitCode = exitCode;
  }
}
