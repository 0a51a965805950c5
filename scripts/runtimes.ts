/**
 * The runtimes that tests and scripts start. `npx -y deno@... task test` runs on a machine where no `deno` is on the
 * PATH, so the one that runs this program is used.
 */

/** The path of the Deno executable that runs this program. */
export function denoPath(): string {
  return Deno.execPath();
}

/**
 * The Bun version that everything is tested and compiled with. Bun 1.5.0 never finds the source files of a directory
 * that it first read without a free file descriptor, and makes the executable 52 MB larger.
 */
export const BUN_VERSION = "1.4.5";

/** Whether a command exists and succeeds. */
export function runs(command: string, args: readonly string[]): boolean {
  try {
    return new Deno.Command(command, { args: [...args], stdout: "null", stderr: "null" }).outputSync()
      .success;
  } catch {
    return false;
  }
}

const PRINT_PATH = ["--print", "process.execPath"];
/** On Windows, npx is a batch file, which only the shell can start. */
const NPX: readonly [string, ...string[]] = Deno.build.os === "windows"
  ? ["cmd", "/d", "/c", "npx"]
  : ["npx"];

function findBun(): string {
  // The last line counts, because a batch file may echo its first one.
  const printed = (command: string, ...args: string[]) =>
    new TextDecoder().decode(new Deno.Command(command, { args, stderr: "inherit" }).outputSync().stdout)
      .trim().split("\n").at(-1)!;
  const isOnPath = runs("bun", ["--version"]) && printed("bun", "--version") === BUN_VERSION;
  const path = isOnPath
    ? printed("bun", ...PRINT_PATH)
    : printed(...NPX, "-y", `bun@${BUN_VERSION}`, ...PRINT_PATH);
  if (path === "") throw new Error(`cannot get Bun ${BUN_VERSION} from the PATH or from npm`);
  return path;
}

/**
 * The path of the pinned Bun: that of the PATH if it has this version, and otherwise npm's. Child processes find the
 * result in a variable, because npx takes a second.
 */
export function bunPath(): string {
  const variable = `BUN_${BUN_VERSION.replaceAll(".", "_")}`;
  const path = Deno.env.get(variable) ?? findBun();
  Deno.env.set(variable, path);
  return path;
}
