/** The operating system process, on all runtimes. */

import { hostname } from "node:os";
import { dirname, resolve } from "node:path";
import process from "node:process";
import type { Process } from "../../process.ts";
import { makeTemporaryDirectory } from "../disk/temporary_directory.ts";
import { startAgain } from "./children.ts";
import { exitProcess } from "./endless_calls.ts";
import { keepCodeResident } from "./resident_code.ts";
import { StandardInput, StandardOutput } from "./standard_streams.ts";
import { systemTraits } from "./system_traits.ts";
import { readFileSync } from "node:fs";
import { isatty } from "node:tty";
import { childProcess } from "../builtins.ts";
import * as fs from "node:fs";
import { renameSync } from "../disk/rename.ts";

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
    exit: exitProcess,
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

// Whether the process was started to outlive its terminal.

/**
 * Returns whether the process ignores SIGHUP, as it does under nohup(1). Call this before adding a SIGHUP listener,
 * because the listener overwrites the setting that this function reads.
 */
function ignoresHangup(): boolean {
  // Node resets inherited signal settings, so they may not show that nohup was used. But the shell sets the environment
  // variable `_` to the program that it started, which is then nohup.
  if (/(^|\/)nohup$/.test(process.env["_"] ?? "")) return true;
  try {
    const [, mask] = /^SigIgn:\s*([0-9a-f]+)$/m.exec(readFileSync("/proc/self/status", "utf8"))!;
    return (BigInt(`0x${mask}`) & 1n) === 1n;
  } catch {
    // Only Linux has /proc/self/status. Elsewhere, this assumes nohup if neither standard output nor standard error is
    // a terminal, because nohup redirects both.
    return !isatty(1) && !isatty(2);
  }
}

// The user's pager: the program in `PAGER`, or `less` by default.

/** The exit code of a shell that does not find the program. */
const NOT_FOUND = 127;

/** See `Process.showInPager`. */
function showInPager(text: string): Promise<boolean> {
  const named = process.env["PAGER"];
  if (named === "" || named === "cat") return Promise.resolve(false);
  return new Promise((resolve) => {
    const pager = childProcess().spawn(named ?? "less", {
      // Runs the pager through a shell, because the environment variable may contain options.
      shell: named !== undefined,
      stdio: ["pipe", "inherit", "inherit"],
      // Uses git's default options for `less`: quit if the text fits on the screen, show styles, and do not clear the
      // screen.
      env: { LESS: "FRX", ...process.env },
    });
    // Ignores Ctrl-C, because the pager handles it.
    const ignore = () => {};
    process.on("SIGINT", ignore);
    const finish = (isShown: boolean) => {
      process.off("SIGINT", ignore);
      resolve(isShown);
    };
    pager.on("error", () => finish(false));
    pager.on("exit", (code) => finish(code !== NOT_FOUND));
    // Ignores write errors, because the user may quit the pager before all text is written.
    pager.stdin.on("error", () => {});
    pager.stdin.end(text);
  });
}

// Identifies the JavaScript runtime in which this process runs.

/** See `Process.runtime`. */
function runtimeDescription(): string {
  const { bun, deno, node } = process.versions;
  const runtime = bun !== undefined ? `Bun ${bun}` : deno !== undefined ? `Deno ${deno}` : `Node ${node}`;
  return `${runtime} on ${process.platform}-${process.arch}`;
}

/** Notifies systemd that a service is ready (`Type=notify`), using systemd's own program. */
function tellReady(): void {
  if (process.env["NOTIFY_SOCKET"] === undefined) return;
  // Ignores a failure to start `systemd-notify`. If it is missing, there is no service manager to notify.
  childProcess().spawn("systemd-notify", ["--ready"], { stdio: "ignore" }).on("error", () => {}).unref();
}

/** Writes files that contain secrets, with permissions that let only the owner read them. */
function writeOwnFile(path: string, content: string): void {
  fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const replacement = `${path}.tmp`;
  fs.rmSync(replacement, { force: true });
  fs.writeFileSync(replacement, content, { mode: 0o600 });
  renameSync(replacement, path);
}
