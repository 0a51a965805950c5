/** Finds the file of a user's command, and its interpreter. */

import fs from "node:fs";
import { delimiter, join } from "node:path";
import process from "node:process";

/** The maximum number of bytes that Linux reads from a `#!` line. */
const SHEBANG_BYTES = 256;

/**
 * Returns the reason why `program` cannot be started, or null if no reason is known. `program` is a path, or a name in
 * PATH. Nothing is checked on Windows, which has different rules.
 */
export function whyNotRunnable(program: string): string | null {
  if (process.platform === "win32") return null;
  const path = findExecutable(program);
  if (path === undefined) return "no such executable file";
  const missing = interpretersOf(path).find((one) => findExecutable(one) === undefined);
  if (missing === undefined) return null;
  const hint = missing.endsWith("\r") ? "; the script has Windows line endings" : "";
  return `its interpreter ${JSON.stringify(missing)} is not an executable file${hint}`;
}

/** Prepends the shell to a script without a `#!` line, as execvp(3) does. */
export function withInterpreter(command: readonly string[]): readonly string[] {
  const path = process.platform === "win32" ? undefined : findExecutable(command[0]!);
  const start = path === undefined ? null : startOf(path);
  const isPlainScript = start !== null && !start.startsWith("#!") && !start.split("\n")[0]!.includes("\0");
  return isPlainScript ? ["/bin/sh", path!, ...command.slice(1)] : command;
}

/** The first bytes of a file; null if it cannot be read. */
function startOf(path: string): string | null {
  const start = new Uint8Array(SHEBANG_BYTES);
  try {
    const file = fs.openSync(path, "r");
    try {
      return new TextDecoder().decode(start.subarray(0, fs.readSync(file, start)));
    } finally {
      fs.closeSync(file);
    }
  } catch {
    // Ignores the read error, because a program can be executable without being readable.
    return null;
  }
}

/** Returns the interpreter in a script's `#!` line. If that is `env`, also returns the program that `env` starts. */
function interpretersOf(path: string): string[] {
  const line = /^#!([^\n]*)\n/.exec(startOf(path) ?? "")?.[1] ?? "";
  const [first, second] = line.match(/[^ \t]+/g) ?? [];
  if (first === undefined) return [];
  return first.endsWith("/env") && second !== undefined && !/^-|=/.test(second) ? [first, second] : [first];
}

export function findExecutable(program: string): string | undefined {
  const folders = (process.env["PATH"] ?? "/usr/bin:/bin").split(delimiter);
  const paths = program.includes("/") ? [program] : folders.map((folder) => join(folder, program));
  return paths.find((path) => {
    try {
      fs.accessSync(path, fs.constants.X_OK);
      return fs.statSync(path).isFile();
    } catch {
      return false;
    }
  });
}
