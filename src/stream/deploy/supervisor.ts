/** Runs one deployed application on this broker under a supervisor, and reports its status. */

import { messageOf } from "../../common/core/errors.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { type ChildEnd, type SupervisedChild, Supervisor } from "../../common/platform/supervisor.ts";
import type { Application, InstanceStatus } from "../../client/stream_applications.ts";
import { PrintedLines } from "./printed_lines.ts";

/** The back-off before a restart, in milliseconds. */
const BACKOFF = { firstMs: 1_000, maxMs: 60_000 };
/** How long an application may take to stop before it is killed, in milliseconds. */
const STOP_TIMEOUT_MS = 4_000;

/**
 * The prefix that marks an output line of an application as a status message ({@link ApplicationWord}) for its broker.
 */
export const WORD_MARK = "\x1e";

export type ApplicationWord =
  /** The tasks that the application is currently running. */
  | { readonly tasks: readonly string[] }
  | { readonly warning: string }
  /** The error that makes the application exit. */
  | { readonly failure: string };

export interface ApplicationSupervisorParts {
  readonly platform: Pick<Platform, "clock" | "timers" | "random">;
  /** Starts the application's process. Throws if this broker cannot run the application. */
  start(application: Application, onLine: (line: string) => void): Promise<SupervisedChild>;
  onStatus(status: InstanceStatus): void;
  /** Called with the lines that the application prints, Sluice's warnings about it, and the reason why it has ended. */
  onLine(line: string): void;
}

export class ApplicationSupervisor {
  readonly program: Application;
  readonly #parts: ApplicationSupervisorParts;
  readonly #supervisor: Supervisor;
  /** Each has a limit of its own, so that an application that prints much loses no warning. */
  readonly #output: PrintedLines;
  readonly #warnings: PrintedLines;
  #tasks: readonly string[] = [];
  #failure: string | null = null;
  #lastError: string | null = null;

  constructor(application: Application, parts: ApplicationSupervisorParts) {
    this.program = application;
    this.#parts = parts;
    this.#output = new PrintedLines(parts.platform, parts.onLine);
    this.#warnings = new PrintedLines(parts.platform, parts.onLine);
    this.#reportStatus("starting");
    this.#supervisor = new Supervisor({
      platform: parts.platform,
      backoff: BACKOFF,
      stopTimeoutMs: STOP_TIMEOUT_MS,
      start: () => parts.start(application, (line) => this.#onOutputLine(line)),
      onEnded: (end) => this.#onEnded(end),
    });
  }

  /** Stops the application and resolves when its process has exited. The process is killed after a timeout. */
  async stop(): Promise<void> {
    await this.#supervisor.stop();
    this.#output.flush();
    this.#warnings.flush();
  }

  #onEnded({ code, error, attempt }: ChildEnd): "now" | "later" {
    this.#output.flush();
    const exit = code === 0 ? null : `it exited with code ${code}`;
    const reason = code === null ? messageOf(error) : this.#failure ?? exit;
    this.#failure = null;
    this.#tasks = [];
    // An application asks for an immediate restart by exiting without an error. If it exits again soon afterwards, the
    // exit counts as a failure.
    if (reason === null && attempt === 1) return "now";
    this.#lastError = reason ?? "it exited";
    this.#reportStatus("failing", this.#lastError);
    this.#warnings.take(`error: ${this.program.name}: ${this.#lastError}`);
    return "later";
  }

  #onOutputLine(line: string): void {
    if (!line.startsWith(WORD_MARK)) {
      if (line !== "") this.#output.take(line);
      return;
    }
    const word = parseStatusMessage(line);
    if (word === null) return;
    if ("failure" in word) this.#failure = String(word.failure);
    else if ("warning" in word) this.#warnings.take(word.warning);
    else {
      this.#tasks = word.tasks;
      this.#reportStatus("running");
    }
  }

  #reportStatus(state: InstanceStatus["state"], reason: string | null = null): void {
    const { version } = this.program;
    this.#parts.onStatus({ state, reason, lastError: this.#lastError, tasks: this.#tasks, version });
  }
}

/** Parses a status message from an application. Returns null if the line is not a valid message. */
function parseStatusMessage(line: string): ApplicationWord | null {
  try {
    const word = JSON.parse(line.slice(WORD_MARK.length)) as Partial<
      Record<"tasks" | "failure" | "warning", unknown>
    >;
    if (typeof word.failure === "string") return { failure: word.failure };
    if (typeof word.warning === "string") return { warning: word.warning };
    return Array.isArray(word.tasks) ? { tasks: word.tasks.map(String) } : null;
  } catch {
    return null;
  }
}
