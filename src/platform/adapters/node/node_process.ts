/** The process in Bun and Node. */

import * as fs from "node:fs";
import { hostname } from "node:os";
import { resolve } from "node:path";
import { isatty, type ReadStream, type WriteStream } from "node:tty";
import { BrokenPipeError, type InputStream, type OutputStream, type Process } from "../../process.ts";
import { keepCodeResident } from "../process/resident_code.ts";
import { diskError, onDisk } from "../disk/disk_errors.ts";
import { startNodeAgain } from "./node_child.ts";
import { ReadableSource } from "./readable_source.ts";
import { writeOwnFile } from "../disk/own_file.ts";
import { ignoresHangup } from "../process/hangup.ts";
import { showInPager } from "../process/pager.ts";
import { cpuUsed, memoryOf } from "../process/process_usage.ts";
import { runtimeDescription } from "../process/runtime_name.ts";
import { tellReady } from "../process/service_manager.ts";
import { systemTraits } from "../process/system_traits.ts";
import { makeTemporaryDirectory } from "../disk/temporary_directory.ts";
import process from "node:process";

/** The type of Bun's global object. `setJITPolicy` is optional, because older versions of Bun lack it. */
type WithBun = { readonly Bun?: { readonly unsafe: { setJITPolicy?(scale: number): void } } };

/** Standard input. It is opened only at the first read, because an open input keeps the process alive. */
class NodeInput implements InputStream {
  readonly isTerminal: boolean;
  readonly #stream: () => ReadStream;
  #source: ReadableSource | null = null;

  constructor(isTerminal: boolean, stream: () => ReadStream) {
    this.isTerminal = isTerminal;
    this.#stream = stream;
  }

  async read(target: Uint8Array): Promise<number> {
    const source = this.#source ??= onDisk(
      "read",
      "standard input",
      () => new ReadableSource(this.#stream()),
    );
    const length = await source.read(target);
    if (length === -1 && source.failure !== null) throw diskError("read", "standard input", source.failure);
    return Math.max(length, 0);
  }

  setRaw(isRaw: boolean): void {
    this.#stream().setRawMode(isRaw);
  }

  isLost(): boolean {
    return this.isTerminal && !isatty(0);
  }
}

function ignoreError(): void {}

class NodeOutput implements OutputStream {
  readonly isTerminal: boolean;
  readonly #stream: WriteStream;
  readonly #descriptor: number;

  constructor(stream: WriteStream, descriptor: number) {
    this.#stream = stream;
    this.#descriptor = descriptor;
    this.isTerminal = stream.isTTY === true;
    // Ignores the event, because each write reports its own failure. Without a listener, the first error would end the
    // process. All outputs of a stream share one listener, because Node warns of more than ten.
    stream.off("error", ignoreError).on("error", ignoreError);
  }

  columns(): number | null {
    return this.isTerminal ? this.#stream.columns || null : null;
  }

  write(bytes: Uint8Array): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#stream.write(bytes, (error) => error ? reject(writeError(error)) : resolve());
    });
  }

  writeNow(bytes: Uint8Array): void {
    try {
      for (let done = 0; done < bytes.length;) done += fs.writeSync(this.#descriptor, bytes, done);
    } catch {
      // The error cannot be reported, because standard error is closed.
    }
  }
}

function writeError(error: Error): Error {
  const gone = ["EPIPE", "ERR_STREAM_DESTROYED"].includes(String((error as { code?: unknown }).code));
  return gone ? new BrokenPipeError("write: broken pipe") : diskError("write", "the output", error);
}

/** The process implementation for Bun and Node. */
export function nodeProcess(): Process {
  return {
    args: process.argv.slice(2),
    pid: process.pid,
    stdin: new NodeInput(isatty(0), () => process.stdin),
    stdout: new NodeOutput(process.stdout, 1),
    stderr: new NodeOutput(process.stderr, 2),
    env: (name) => process.env[name],
    environment: () => ({ ...process.env as Record<string, string> }),
    tellReady,
    writeOwnFile,
    exit: (code) => process.exit(code),
    outlivesTerminal: ignoresHangup(),
    onSignal(signal, handler) {
      process.on(signal, handler);
      return () => process.off(signal, handler);
    },
    onUncaught(handler) {
      process.on("uncaughtException", handler);
      process.on("unhandledRejection", handler);
    },
    runtime: runtimeDescription(),
    startAgain: startNodeAgain,
    ...systemTraits(),
    showInPager,
    hostName: hostname,
    absolutePath: (path) => resolve(path),
    makeTemporaryDirectory,
    memory: () => memoryOf(process.memoryUsage()),
    cpu: cpuUsed,
    keepCodeResident,
    delayCompilation: (factor) => (globalThis as WithBun).Bun?.unsafe.setJITPolicy?.(factor),
  };
}
