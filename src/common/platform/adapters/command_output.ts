/** Runs a command that the user has configured, and returns its output. */

import { type ChildProcess, exec, type ExecException, execFile } from "node:child_process";

const TIMEOUT_MS = 60_000;
const LIMITS = { timeout: TIMEOUT_MS, maxBuffer: 1024 * 1024 };

type OnExit = (
  error: Pick<ExecException, "killed" | "signal"> & { code?: unknown } | null,
  stdout: string,
  stderr: string,
) => void;

/** The standard output of a command line in the system's shell. */
export function shellOutput(command: string): Promise<string> {
  return outputOf((onExit) => exec(command, LIMITS, onExit));
}

/** The standard output of a program that runs without a shell. */
export function programOutput(program: string, args: readonly string[]): Promise<string> {
  return outputOf((onExit) => execFile(program, args, LIMITS, onExit));
}

/** On failure, the error includes standard error but not the command, which may contain secrets. */
function outputOf(start: (onExit: OnExit) => ChildProcess): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = start((error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      const end = error.killed
        ? `did not end within ${TIMEOUT_MS} ms`
        : error.code === "ENOENT"
        ? "was not found"
        : `failed with ${error.code ?? error.signal}`;
      reject(new Error([`the command ${end}`, stderr.trim().slice(0, 500)].filter(Boolean).join(": ")));
    });
    child.stdin?.end();
  });
}
