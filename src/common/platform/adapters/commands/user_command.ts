/** Runs a user's command for a job of `sluice work`. No shell interprets its arguments. */

import { hasProcessGroups } from "../process/child_signals.ts";
import { withInterpreter } from "./executables.ts";
import { type CommandOptions, spawnCommand } from "./spawn.ts";
import fs from "node:fs";
import process from "node:process";

export interface RunningCommand {
  /**
   * Resolves with the command's exit code, or with the name of the signal that ended it. On Node and Deno under Linux,
   * a signal usually appears as the code 128 plus its number. Rejects if the command cannot be started.
   */
  readonly ended: Promise<number | string>;
  /** Sends a signal to the command, and also to its children if the system has process groups. */
  signal(signal: "SIGTERM" | "SIGKILL"): void;
  /** Whether the command runs, or a child that {@link signal} reaches. */
  hasProcesses(): boolean;
  /** Whether every process has closed the command's standard error. A daemon that no signal reaches may hold it. */
  isDrained(): Promise<boolean>;
}

/** How long to wait for standard error to close after the command has exited. A background process may keep it open. */
const STDERR_WAIT_MS = 200;

/** Starts a command. Throws, or rejects `ended`, if it cannot be started. */
export function startCommand(command: readonly string[], options: CommandOptions): RunningCommand {
  const child = spawnCommand(withInterpreter(command), options);
  let hasExited = false;
  let known: Family | undefined;
  const family = () =>
    known ??= hasProcessGroups && child.pid !== undefined ? new Family(child.pid) : undefined;
  async function isDrained(): Promise<boolean> {
    const late = Promise.withResolvers<boolean>();
    const timer = setTimeout(() => late.resolve(false), STDERR_WAIT_MS);
    return await Promise.race([child.drained.then(() => true), late.promise]).finally(() =>
      clearTimeout(timer)
    );
  }
  return {
    ended: child.exited.finally(() => hasExited = true).then(async (end) => {
      await isDrained();
      return end;
    }),
    signal: (signal) => hasProcessGroups ? family()?.signal(signal) : child.kill(signal),
    hasProcesses: () => !hasExited || (family()?.hasProcesses ?? false),
    isDrained,
  };
}

interface Member {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
}

/**
 * Finds and signals all processes of a user's command, which was started as a session leader (setsid). On Linux these
 * are the members of that session, and of the sessions that their children have created. Without /proc, this reaches
 * only the command's process group.
 */
class Family {
  readonly #leader: number;
  readonly #sessions: Set<number>;
  #members: readonly Member[] = [];

  constructor(leader: number) {
    this.#leader = leader;
    this.#sessions = new Set([leader]);
  }

  /** Sends a signal to whole process groups, so that it also reaches a child that was started a moment ago. */
  signal(signal: "SIGTERM" | "SIGKILL"): void {
    const groups = this.#find()?.map(({ group }) => group) ?? [this.#leader];
    for (const group of new Set(groups)) signalGroup(group, signal);
  }

  get hasProcesses(): boolean {
    // Asks about the known members first, because a search reads a file for each process of the machine.
    if (this.#members.some(({ pid, session }) => memberOf(pid)?.session === session)) return true;
    const members = this.#find();
    return members === null ? signalGroup(this.#leader, 0) : members.length > 0;
  }

  #find(): readonly Member[] | null {
    const all = allProcesses();
    if (all === null) return null;
    for (let known = 0; known < this.#sessions.size;) {
      known = this.#sessions.size;
      this.#members = all.filter(({ session }) => this.#sessions.has(session));
      const pids = new Set(this.#members.map(({ pid }) => pid));
      for (const { parent, session } of all) if (pids.has(parent)) this.#sessions.add(session);
    }
    return this.#members;
  }
}

function signalGroup(group: number, signal: "SIGTERM" | "SIGKILL" | 0): boolean {
  try {
    return process.kill(-group, signal);
  } catch {
    // The group is empty, or belongs to another user.
    return false;
  }
}

/** Commands that are killed together share one search. */
let found: readonly Member[] | undefined;

/** The processes of the machine; null if it has no /proc like that of Linux. */
function allProcesses(): readonly Member[] | null {
  if (found !== undefined) return found;
  if (memberOf(process.pid) === null) return null;
  queueMicrotask(() => found = undefined);
  return found = fs.readdirSync("/proc").flatMap((name) => Number(name) > 0 && memberOf(Number(name)) || []);
}

/** Reads the file that proc_pid_stat(5) describes. Returns null for a process that has ended. */
function memberOf(pid: number): Member | null {
  let stat;
  try {
    stat = fs.readFileSync(`/proc/${pid}/stat`, "latin1");
  } catch {
    return null;
  }
  const [state, parent, group, session] = stat.slice(stat.lastIndexOf(")") + 2).split(" ", 4);
  return state === "Z"
    ? null
    : { pid, parent: Number(parent), group: Number(group), session: Number(session) };
}
