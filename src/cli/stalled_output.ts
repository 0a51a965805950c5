/** Keeps a reader that has stopped reading from holding up a command that was asked to stop. */

import type { Timer, Timers } from "../common/platform/platform.ts";
import { BrokenPipeError, type OutputStream, type Process } from "../common/platform/process.ts";

/** How long a stopping process waits for one write to its output, in milliseconds. */
export const STALLED_OUTPUT_MS = 2_000;

/** An output that is treated as a closed pipe if it stalls after {@link hurry}. */
class AbandonableOutput implements OutputStream {
  readonly isTerminal: boolean;
  isAbandoned = false;
  readonly #stream: OutputStream;
  readonly #timers: Timers;
  /** Rejects each unfinished write. */
  readonly #writes = new Set<(error: Error) => void>();
  #isHurried = false;
  #timer: Timer | undefined;

  constructor(stream: OutputStream, timers: Timers) {
    this.isTerminal = stream.isTerminal;
    this.#stream = stream;
    this.#timers = timers;
  }

  columns(): number | null {
    return this.#stream.columns();
  }

  write(bytes: Uint8Array): Promise<void> {
    if (this.isAbandoned) return Promise.reject(stalledError());
    return new Promise((resolve, reject) => {
      this.#writes.add(reject);
      if (this.#writes.size === 1) this.#restartTimer();
      const finish = () => {
        this.#writes.delete(reject);
        this.#restartTimer();
      };
      this.#stream.write(bytes).then(resolve, reject).then(finish, reject);
    });
  }

  writeNow(bytes: Uint8Array): void {
    if (!this.isAbandoned) this.#stream.writeNow(bytes);
  }

  hurry(): void {
    if (this.#isHurried) return;
    this.#isHurried = true;
    this.#restartTimer();
  }

  #restartTimer(): void {
    this.#timer?.cancel();
    if (!this.#isHurried || this.#writes.size === 0) return;
    this.#timer = this.#timers.after(STALLED_OUTPUT_MS, () => {
      this.isAbandoned = true;
      for (const reject of this.#writes) reject(stalledError());
      this.#writes.clear();
    });
  }
}

function stalledError(): Error {
  return new BrokenPipeError("write: the reader has stopped reading");
}

/**
 * Returns a process whose writes fail as on a closed pipe if they stall after SIGINT or SIGTERM. The command can then
 * clean up, for example leave its group without committing what it has not printed.
 */
export function withAbandonableOutput(
  process: Process,
  timers: Timers,
): Process & { readonly stdout: { readonly isAbandoned: boolean } } {
  const stdout = new AbandonableOutput(process.stdout, timers);
  const stderr = new AbandonableOutput(process.stderr, timers);
  const replaced: Pick<Process, "stdout" | "stderr" | "onSignal"> = {
    stdout,
    stderr,
    onSignal: (signal, handler) =>
      process.onSignal(signal, () => {
        if (signal === "SIGINT" || signal === "SIGTERM") {
          for (const output of [stdout, stderr]) output.hurry();
        }
        handler();
      }),
  };
  // `process` may be an instance of a class, whose methods a copy would lack.
  return new Proxy(process, {
    get(target, name) {
      const value = Reflect.get(name in replaced ? replaced : target, name);
      return typeof value === "function" ? value.bind(target) : value;
    },
  }) as Process & { readonly stdout: AbandonableOutput };
}
