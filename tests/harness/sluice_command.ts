/** Commands as people run them: processes of their own, from the sources or the executable of SLUICE_BINARY. */

import { fileURLToPath } from "node:url";
import { denoPath } from "../../scripts/runtimes.ts";

const main = fileURLToPath(new URL("../../main.ts", import.meta.url));

export interface SluiceOptions {
  /** What standard input holds; nothing unless told. */
  readonly input?: string | Uint8Array;
  readonly env?: Readonly<Record<string, string>>;
  /** The directory in which it runs; that of the tests unless told. */
  readonly cwd?: string;
}

export interface SluiceResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** The program and the words before a command's own. Deno need not look whether its libraries are installed. */
export function sluiceProgram(): readonly [string, ...string[]] {
  const binary = Deno.env.get("SLUICE_BINARY");
  return binary === undefined ? [denoPath(), "run", "-A", "--node-modules-dir=manual", main] : [binary];
}

/** Commands try for three seconds to reach a broker; one on a busy machine may take longer to answer. */
export function patient(words: readonly string[], env: SluiceOptions["env"] = {}): readonly string[] {
  const isConnecting = words.includes("-b") || words.includes("--bootstrap") || !!env["SLUICE_BOOTSTRAP"];
  return isConnecting && !words.includes("--timeout") ? [...words, "--timeout", "30s"] : words;
}

/** Starts `sluice WORDS...` with all its streams piped. */
export function spawnCommand(
  words: readonly string[],
  env?: SluiceOptions["env"],
  cwd?: string,
): Deno.ChildProcess {
  const [program, ...before] = sluiceProgram();
  return new Deno.Command(program, {
    args: [...before, ...patient(words, env)],
    env: { NO_COLOR: "1", ...env },
    ...(cwd === undefined ? {} : { cwd }),
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
}

/** Runs `sluice WORDS...` until it ends. */
export async function runSluice(
  words: readonly string[],
  options: SluiceOptions = {},
): Promise<SluiceResult> {
  const child = spawnCommand(words, options.env, options.cwd);
  const { input = "" } = options;
  const writer = child.stdin.getWriter();
  const bytes = typeof input === "string" ? new TextEncoder().encode(input) : input;
  const fed = writer.write(bytes).then(() => writer.close()).catch(() => {});
  const { code, stdout, stderr } = await child.output();
  await fed;
  const text = (part: Uint8Array) => new TextDecoder().decode(part);
  return { code, stdout: text(stdout), stderr: text(stderr) };
}
