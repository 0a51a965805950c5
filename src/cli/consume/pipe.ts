/** The output of `sluice consume --group -- COMMAND`: the standard input of a user's command. */

import { CommandError } from "../../common/core/command_error.ts";
import { UsageError } from "../../common/core/errors.ts";
import { PipedCommand, whyNotPipeable } from "../../common/platform/adapters/commands/piped_command.ts";

export class RecordPipe {
  readonly isTerminal = false;
  /** Whether {@link finish} is certain to fail, so that further records are of no use. */
  hasFailed = false;
  onFailure = () => {};
  #hasExited = false;
  readonly #words: readonly string[];
  #command: PipedCommand | null = null;
  #isAborted = false;

  /** Throws {@link UsageError} if the command cannot be started. */
  constructor(words: readonly string[]) {
    const reason = whyNotPipeable(words[0]!);
    if (reason !== null) throw new UsageError(`cannot start "${words[0]}": ${reason}`);
    this.#words = words;
  }

  /** The command starts with its first input, so that it does not run at all if the group cannot be joined. */
  get isStarted(): boolean {
    return this.#command !== null;
  }

  async write(bytes: Uint8Array): Promise<void> {
    this.hasFailed ||= this.#hasExited;
    if (!this.#isAborted) await this.#started().write(bytes);
  }

  /** Ends the input. Throws {@link CommandError} unless the command reads all of it and exits with 0. */
  async finish(): Promise<void> {
    const { code, hasReadAll } = await this.#started().end();
    if (code === 0 && hasReadAll && !this.#isAborted) return;
    const outcome = code === null || this.#isAborted
      ? "was terminated"
      : `exited with ${code}${code === 0 ? " before it had read all records" : ""}`;
    throw new CommandError(`"${this.#words[0]}" ${outcome}; nothing was committed`);
  }

  /** Terminates the command if it still runs, and waits for it. */
  async abort(): Promise<void> {
    this.#isAborted = true;
    await this.#command?.terminate();
  }

  #started(): PipedCommand {
    if (this.#command !== null) return this.#command;
    this.#command = new PipedCommand(this.#words);
    void this.#command.exited.then((code) => {
      this.#hasExited = true;
      this.hasFailed = code !== 0;
      if (this.hasFailed) this.onFailure();
    });
    return this.#command;
  }
}
