/** What /proc says of a process: the processor time of all its threads and the memory it uses. */

import { endWithUs } from "./peer.ts";

/** Clock ticks a second, which Linux has fixed at 100 for what it shows in /proc. */
const TICKS_PER_SECOND = 100;

/** The fields of /proc/PID/stat behind the name, which is in parentheses and may hold anything. */
function statFields(pid: number | string): string[] {
  const text = Deno.readTextFileSync(`/proc/${pid}/stat`);
  return text.slice(text.lastIndexOf(")") + 2).split(" ");
}

/** The processor seconds, user and system, that all threads of these processes have used so far. */
export function cpuSeconds(pids: readonly (number | string)[]): number {
  let ticks = 0;
  for (const fields of pids.map(statFields)) ticks += Number(fields[11]) + Number(fields[12]);
  return ticks / TICKS_PER_SECOND;
}

/** A JVM is warm when its JIT compiler threads use less than this share of its CPU time. */
export const WARM_COMPILER_SHARE = 0.05;

const JVM_COMPILERS = /^C\d Compiler/;
/** The compiler threads of HotSpot and of JavaScriptCore. */
export const COMPILERS = new RegExp(`${JVM_COMPILERS.source}|^JITWorker`);

/** Returns a function that tells what share of the processes' CPU time the compiler threads have used since this call. */
export function watchCompilerShare(pids: readonly number[], threads = JVM_COMPILERS): () => number {
  const [before, threadsSince] = [cpuSeconds(pids), watchThreads(pids)];
  return () => {
    const compilers = threadsSince().filter(({ name }) => threads.test(name));
    return compilers.reduce((sum, { seconds }) => sum + seconds, 0) / (cpuSeconds(pids) - before);
  };
}

export interface ThreadTime {
  readonly name: string;
  readonly seconds: number;
}

/** Returns a function that tells the CPU time of each thread since this call. Threads that have exited are missing. */
export function watchThreads(pids: readonly number[]): () => ThreadTime[] {
  const before = threadTimes(pids);
  return () =>
    Array.from(threadTimes(pids), ([id, { name, seconds }]) => ({
      name,
      seconds: seconds - (before.get(id)?.seconds ?? 0),
    }));
}

function threadTimes(pids: readonly number[]): Map<string, ThreadTime> {
  const times = new Map<string, ThreadTime>();
  for (const pid of pids) {
    for (const entry of Deno.readDirSync(`/proc/${pid}/task`)) {
      const id = `${pid}/task/${entry.name}`;
      unlessGone(() =>
        times.set(id, { name: Deno.readTextFileSync(`/proc/${id}/comm`), seconds: cpuSeconds([id]) })
      );
    }
  }
  return times;
}

/** Returns undefined if the file or thread that `read` reads has disappeared. */
export function unlessGone<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof Deno.errors.NotFound || (error as { code?: string }).code === "ESRCH") {
      return undefined;
    }
    throw error;
  }
}

/** A process and those that it has started. */
export function withChildren(parent: number): number[] {
  const isChild = (pid: number) => {
    try {
      return Number(statFields(pid)[1]) === parent;
    } catch {
      // It has ended meanwhile.
      return false;
    }
  };
  const all = [...Deno.readDirSync("/proc")].map(({ name }) => Number(name)).filter(Number.isInteger);
  return [parent, ...all.filter(isChild)];
}

function statusBytes(pids: readonly number[], field: string): number {
  return statusTotal(pids, field) * 1024;
}

function statusTotal(pids: readonly number[], field: string): number {
  let total = 0;
  for (const pid of pids) {
    const text = Deno.readTextFileSync(`/proc/${pid}/status`);
    total += Number(new RegExp(`^${field}:\\s+(\\d+)`, "m").exec(text)?.[1] ?? 0);
  }
  return total;
}

/** How long the main threads of a process and of this one have waited for a CPU, in milliseconds. */
export function waitedMs(pid: number): number {
  const waits = [pid, Deno.pid].map((id) =>
    Deno.readTextFileSync(`/proc/${id}/task/${id}/schedstat`).split(" ")[1]
  );
  return waits.reduce((sum, ns) => sum + Number(ns) / 1e6, 0);
}

/** How often the main threads of these processes have slept. */
export function wakeUps(pids: readonly number[]): number {
  return statusTotal(pids, "voluntary_ctxt_switches");
}

/** The physical memory that these processes use now, in bytes. */
export function residentBytes(pids: readonly number[]): number {
  return statusBytes(pids, "VmRSS");
}

/** The part of {@link residentBytes} that no file backs, and that the system therefore cannot evict or share. */
export function anonymousBytes(pids: readonly number[]): number {
  return statusBytes(pids, "RssAnon");
}

/** The most they have used since {@link resetPeak}, in bytes. */
export function peakBytes(pids: readonly number[]): number {
  return statusBytes(pids, "VmHWM");
}

/** Lets the peak begin anew; where that is not allowed it goes on counting from the start of the process. */
export function resetPeak(pids: readonly number[]): void {
  for (const pid of pids) {
    try {
      Deno.writeTextFileSync(`/proc/${pid}/clear_refs`, "5");
    } catch {
      // Another user's process, or a kernel without it.
    }
  }
}

/** A client did not do its work. */
class ClientFailure extends Error {
  override readonly name = "ClientFailure";
}

/** Runs a client to its end, at most `timeoutMs`; resolves with what it printed. Throws {@link ClientFailure}. */
export async function runClient(
  command: string,
  args: readonly string[],
  options: { readonly timeoutMs: number },
): Promise<string> {
  const child = new Deno.Command(command, { args: [...args], stdout: "piped", stderr: "piped" }).spawn();
  endWithUs(child);
  let late = false;
  const timer = setTimeout(() => {
    late = true;
    child.kill("SIGKILL");
  }, options.timeoutMs);
  const { success, stdout, stderr } = await child.output();
  clearTimeout(timer);
  const printed = new TextDecoder().decode(stdout);
  if (!success) {
    const said = new TextDecoder().decode(stderr);
    const why = late ? `did not end within ${options.timeoutMs / 1000} s` : "failed";
    throw new ClientFailure(
      `${command} ${args.slice(-4).join(" ")} ${why}:\n${said.slice(-2000)}${printed.slice(-500)}`,
    );
  }
  return printed;
}

/** Resolves after `ms`. */
export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** The number of CPUs, and the seconds for which they have been idle. `ioWait` is the part of that with pending disk I/O. */
export function machineSeconds(): { cores: number; idle: number; ioWait: number } {
  const text = Deno.readTextFileSync("/proc/stat");
  const [idle = 0, ioWait = 0] = text.split(/ +/, 6).slice(4).map((ticks) =>
    Number(ticks) / TICKS_PER_SECOND
  );
  return { cores: text.match(/^cpu\d/gm)!.length, idle: idle + ioWait, ioWait };
}
