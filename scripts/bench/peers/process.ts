/** What /proc says of a process: the processor time of all its threads and the memory it uses. */

import { endWithUs } from "./peer.ts";

/** Clock ticks a second, which Linux has fixed at 100 for what it shows in /proc. */
const TICKS_PER_SECOND = 100;
/** What part of the processors' time may be stolen in a run whose tail counts. */
const STOLEN_SHARE = 0.002;
/** How often such a run is made at most. */
const MOST_TRIES = 3;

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

/** Returns a function that tells what share of the processes' CPU time a JVM's compilers have used since this call. */
export function watchCompilerShare(pids: readonly number[]): () => number {
  const threads = pids.flatMap((pid) =>
    Array.from(Deno.readDirSync(`/proc/${pid}/task`), ({ name }) => `${pid}/task/${name}`)
  ).filter((thread) => /^C\d Compiler/.test(nameOf(thread)));
  const [compiling, all] = [cpuSeconds(threads), cpuSeconds(pids)];
  return () => (cpuSeconds(threads) - compiling) / (cpuSeconds(pids) - all);
}

/** Empty if the thread has exited. */
function nameOf(thread: string): string {
  try {
    return Deno.readTextFileSync(`/proc/${thread}/comm`);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return "";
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
export class ClientFailure extends Error {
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

/** For how long the host of this virtual machine has kept its processors from work that was there, in seconds. */
export function stolenSeconds(): number {
  const all = Deno.readTextFileSync("/proc/stat").split("\n", 1)[0]!.split(/ +/);
  return Number(all[8] ?? 0) / TICKS_PER_SECOND;
}

/** Returns a function that tells what part of the processors' time the host has taken since this call. */
export function watchStolenShare(): () => number {
  const [startMs, before] = [performance.now(), stolenSeconds()];
  return () =>
    (stolenSeconds() - before) / ((performance.now() - startMs) / 1000 * navigator.hardwareConcurrency);
}

/**
 * Makes a run anew when the machine's host disturbed it: a processor that is taken away for some milliseconds is the
 * tail of any broker. Returns what the least disturbed run found, whatever that was.
 */
export async function undisturbed<T>(run: () => Promise<T>): Promise<T> {
  let best: { readonly result: T; readonly share: number } | null = null;
  for (let tries = 0; tries < MOST_TRIES && (best === null || best.share > STOLEN_SHARE); tries++) {
    const stolenShare = watchStolenShare();
    const result = await run();
    const share = stolenShare();
    if (best === null || share < best.share) best = { result, share };
  }
  return best!.result;
}
