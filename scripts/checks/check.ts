/** What the gate runs: a check finds problems; each problem says where, and the check says how to fix them. */

import { relative, sep } from "node:path";
import { fileURLToPath } from "node:url";

/** Something that the gate refuses. */
export interface Problem {
  /** `path:line`, or a path, or nothing when it is about the whole tree. */
  readonly at?: string;
  readonly message: string;
}

/** What a check found. `skipped` says why it did not run. */
export interface Outcome {
  readonly problems: readonly Problem[];
  readonly skipped?: string;
}

/** One check of the gate. */
export interface Check {
  readonly name: string;
  /** How to fix what it finds, in one sentence. */
  readonly hint: string;
  run(): Promise<Outcome> | Outcome;
}

/** The root of the repository, with a slash at the end. It has forward slashes on Windows too. */
export const root = fileURLToPath(new URL("../../", import.meta.url)).replaceAll(sep, "/");

/** Converts an absolute path to one from the root of the repository, with forward slashes. */
export function pathFromRoot(path: string): string {
  return relative(root, path).replaceAll(sep, "/");
}

/** What a program printed, both streams together, and whether it ended well. */
export interface Ran {
  readonly success: boolean;
  readonly output: string;
}

/** Runs a program in the root of the repository, unless told, and gathers what it prints. */
export async function runProgram(
  command: string,
  args: readonly string[],
  { cwd = root } = {},
): Promise<Ran> {
  const child = new Deno.Command(command, {
    args: [...args],
    cwd,
    stdout: "piped",
    stderr: "piped",
    env: { NO_COLOR: "1" },
  });
  const { success, stdout, stderr } = await child.output();
  const decoder = new TextDecoder();
  return { success, output: (decoder.decode(stdout) + decoder.decode(stderr)).trim() };
}

/** A check that is a program: what it prints when it fails is the problem. */
export function programCheck(name: string, hint: string, args: readonly string[]): Check {
  return {
    name,
    hint,
    async run() {
      const { success, output } = await runProgram(Deno.execPath(), args);
      return { problems: success ? [] : [{ message: output }] };
    },
  };
}

/** Whether a file or directory of the repository is there. */
export function exists(path: string): boolean {
  try {
    Deno.statSync(root + path);
    return true;
  } catch {
    return false;
  }
}

const folders = ["src", "scripts", "tests"];

function* typeScriptFiles(directory: string): Generator<string> {
  for (const entry of Deno.readDirSync(directory)) {
    const path = `${directory}/${entry.name}`;
    if (entry.isDirectory) yield* typeScriptFiles(path);
    else if (/\.tsx?$/.test(entry.name)) yield path;
  }
}

/** The paths of all TypeScript files of the repository, from its root. */
export function sourcePaths(): string[] {
  const paths = folders.flatMap((folder) => [...typeScriptFiles(root + folder)]);
  return ["main.ts", ...paths.map(pathFromRoot)].toSorted();
}
