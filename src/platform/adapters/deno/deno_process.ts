/** The process in Deno. */

import { resolve } from "node:path";
import { assert } from "../../../core/assert.ts";
import { BrokenPipeError, type InputStream, type OutputStream, type Process } from "../../process.ts";
import { startDenoAgain } from "./deno_child.ts";
import { diskError } from "../disk/disk_errors.ts";
import { writeOwnFile } from "../disk/own_file.ts";
import { ignoresHangup } from "../process/hangup.ts";
import { showInPager } from "../process/pager.ts";
import { cpuUsed, memoryOf } from "../process/process_usage.ts";
import { runtimeDescription } from "../process/runtime_name.ts";
import { tellReady } from "../process/service_manager.ts";
import { systemTraits } from "../process/system_traits.ts";
import { makeTemporaryDirectory } from "../disk/temporary_directory.ts";

const isStdinTerminal = Deno.stdin.isTerminal();

const stdin: InputStream = {
  isTerminal: isStdinTerminal,
  async read(target) {
    assert(target.length > 0, "a read needs room for at least one byte");
    try {
      return await Deno.stdin.read(target) ?? 0;
    } catch (error) {
      throw diskError("read", "standard input", error);
    }
  },
  setRaw: (isRaw) => Deno.stdin.setRaw(isRaw),
  isLost: () => isStdinTerminal && !Deno.stdin.isTerminal(),
};

/** Writes to one of the process's streams, one call after the other. */
class DenoOutput implements OutputStream {
  readonly isTerminal: boolean;
  readonly #stream: typeof Deno.stdout;
  #last: Promise<void> = Promise.resolve();

  constructor(stream: typeof Deno.stdout) {
    this.#stream = stream;
    this.isTerminal = stream.isTerminal();
  }

  columns(): number | null {
    try {
      return this.isTerminal ? Deno.consoleSize().columns || null : null;
    } catch {
      return null;
    }
  }

  write(bytes: Uint8Array): Promise<void> {
    const mine = this.#last.then(() => this.#writeAll(bytes));
    this.#last = mine.catch(() => {});
    return mine;
  }

  async #writeAll(bytes: Uint8Array): Promise<void> {
    try {
      for (let done = 0; done < bytes.length;) done += await this.#stream.write(bytes.subarray(done));
    } catch (error) {
      if (error instanceof Deno.errors.BrokenPipe) throw new BrokenPipeError("write: broken pipe");
      throw diskError("write", "the output", error);
    }
  }

  writeNow(bytes: Uint8Array): void {
    try {
      for (let done = 0; done < bytes.length;) done += this.#stream.writeSync(bytes.subarray(done));
    } catch {
      // The error cannot be reported, because standard error is closed.
    }
  }
}

function onUncaught(handler: (error: unknown) => void): void {
  addEventListener("error", (event) => {
    event.preventDefault();
    handler(event.error);
  });
  addEventListener("unhandledrejection", (event) => {
    event.preventDefault();
    handler(event.reason);
  });
}

/** The process implementation for Deno. */
export function denoProcess(): Process {
  return {
    args: Deno.args,
    pid: Deno.pid,
    stdin,
    stdout: new DenoOutput(Deno.stdout),
    stderr: new DenoOutput(Deno.stderr),
    env: (name) => Deno.env.get(name),
    environment: () => Deno.env.toObject(),
    tellReady,
    writeOwnFile,
    exit: (code) => Deno.exit(code),
    outlivesTerminal: ignoresHangup(),
    onSignal(signal, handler) {
      // Windows lacks these two, and Deno would throw.
      if (Deno.build.os === "windows" && (signal === "SIGUSR2" || signal === "SIGCONT")) return () => {};
      Deno.addSignalListener(signal, handler);
      return () => Deno.removeSignalListener(signal, handler);
    },
    onUncaught,
    runtime: runtimeDescription(),
    startAgain: startDenoAgain,
    ...systemTraits(),
    showInPager,
    hostName: () => Deno.hostname(),
    absolutePath: (path) => resolve(path),
    makeTemporaryDirectory,
    memory: () => memoryOf(Deno.memoryUsage()),
    cpu: cpuUsed,
  };
}
