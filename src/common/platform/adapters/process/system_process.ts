/** The operating system process, on all runtimes. */

import { hostname } from "node:os";
import { resolve } from "node:path";
import process from "node:process";
import type { Process } from "../../process.ts";
import { writeOwnFile } from "../disk/own_file.ts";
import { makeTemporaryDirectory } from "../disk/temporary_directory.ts";
import { startAgain } from "./children.ts";
import { ignoresHangup } from "./hangup.ts";
import { showInPager } from "./pager.ts";
import { keepCodeResident } from "./resident_code.ts";
import { runtimeDescription } from "./runtime_name.ts";
import { tellReady } from "./service_manager.ts";
import { StandardInput, StandardOutput } from "./standard_streams.ts";
import { systemTraits } from "./system_traits.ts";

/** The type of Bun's global object. `setJITPolicy` is optional, because older versions of Bun lack it. */
type WithBun = { readonly Bun?: { readonly unsafe: { setJITPolicy?(scale: number): void } } };

export function systemProcess(): Process {
  return {
    args: process.argv.slice(2),
    pid: process.pid,
    stdin: new StandardInput(),
    stdout: new StandardOutput(1),
    stderr: new StandardOutput(2),
    env: (name) => process.env[name],
    environment: () => ({ ...process.env as Record<string, string> }),
    tellReady,
    writeOwnFile,
    exit: (code) => process.exit(code),
    outlivesTerminal: ignoresHangup(),
    onSignal(signal, handler) {
      // Windows lacks these two, and Deno would throw.
      if (process.platform === "win32" && (signal === "SIGUSR2" || signal === "SIGCONT")) return () => {};
      process.on(signal, handler);
      return () => process.off(signal, handler);
    },
    onUncaught(handler) {
      process.on("uncaughtException", handler);
      process.on("unhandledRejection", handler);
    },
    runtime: runtimeDescription(),
    startAgain,
    ...systemTraits(),
    showInPager,
    hostName: hostname,
    absolutePath: (path) => resolve(path),
    makeTemporaryDirectory,
    memory() {
      const { rss, heapUsed, heapTotal, external } = process.memoryUsage();
      return {
        residentBytes: rss,
        heapUsedBytes: heapUsed,
        heapTotalBytes: heapTotal,
        externalBytes: external,
      };
    },
    cpu() {
      const { user, system } = process.cpuUsage();
      return { userMs: user / 1000, systemMs: system / 1000 };
    },
    ...!("Deno" in globalThis) && { keepCodeResident },
    delayCompilation: (factor) => (globalThis as WithBun).Bun?.unsafe.setJITPolicy?.(factor),
  };
}
