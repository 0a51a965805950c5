/**
 * `deno task compile [--with deno|bun] [--target SYSTEM|all] [--output PATH] [--no-trial]`: builds the one executable,
 * dist/sluice. `deno compile` comes first. It needs a runtime base that it downloads, and what it builds must pass the
 * trial of every feature; otherwise Bun's compiler takes its place. `--target all` builds for every system, as
 * dist/sluice-SYSTEM with checksums. Only an executable for this system is tried.
 */

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { messageOf } from "../src/common/core/errors.ts";
import { FLAG, taskArguments, TEXT } from "./arguments.ts";
import { withoutInvalidSignature } from "./build/code_signature.ts";
import { buildDashboard } from "./build/dashboard.ts";
import { BUNDLE_ADDON, BUNDLE_ENTRY, bundleForDeno } from "./build/deno_bundle.ts";
import { buildConstants } from "./build/sources.ts";
import { type Ran, root, runProgram } from "./checks/check.ts";
import { BUN_VERSION, bunPath } from "./runtimes.ts";
import { tryFeatures, tryOneRecord } from "./trial/main.ts";

type Compiler = "deno" | "bun";

/** What each compiler calls the systems that executables are made for. */
const TARGETS = {
  "linux-x64": { deno: "x86_64-unknown-linux-gnu", bun: "bun-linux-x64" },
  "linux-arm64": { deno: "aarch64-unknown-linux-gnu", bun: "bun-linux-arm64" },
  "linux-x64-musl": { deno: null, bun: "bun-linux-x64-musl" },
  "linux-arm64-musl": { deno: null, bun: "bun-linux-arm64-musl" },
  "darwin-x64": { deno: "x86_64-apple-darwin", bun: "bun-darwin-x64" },
  "darwin-arm64": { deno: "aarch64-apple-darwin", bun: "bun-darwin-arm64" },
  "windows-x64": { deno: "x86_64-pc-windows-msvc", bun: "bun-windows-x64" },
  "windows-arm64": { deno: "aarch64-pc-windows-msvc", bun: "bun-windows-arm64" },
} as const;

export type Target = keyof typeof TARGETS;

export const ALL_TARGETS = Object.keys(TARGETS) as readonly Target[];
export const OWN_TARGET = `${Deno.build.os}-${Deno.build.arch === "aarch64" ? "arm64" : "x64"}` as Target;

/** The name of a system's executable in a release. */
export function executableName(target: Target): string {
  return `sluice-${target}${target.startsWith("windows") ? ".exe" : ""}`;
}

const ENDING = Deno.build.os === "windows" ? ".exe" : "";
/** Where the executable for this system goes by default. */
export const OWN_EXECUTABLE = `${root}dist/sluice${ENDING}`;

interface Build {
  readonly output: string;
  /** The system that runs this script when null. */
  readonly target: Target | null;
}

/** The bundle is outside of the repository, where Deno would find package.json and embed all of node_modules. */
async function denoCompile({ output, target }: Build): Promise<Ran> {
  const triple = target === null ? undefined : TARGETS[target].deno;
  if (triple === null) return { success: false, output: `Deno has no runtime for ${target}` };
  const cwd = Deno.makeTempDirSync({ prefix: "sluice-bundle-" });
  try {
    await bundleForDeno(cwd, target);
    const system = triple === undefined ? [] : ["--target", triple];
    // Deno keeps the code cache in the temporary directory and does not check its owner, so another user could supply it.
    const flags = ["--allow-all", "--no-check", "--no-config", "--no-code-cache", ...system];
    const files = ["--include", BUNDLE_ADDON, "--output", output, BUNDLE_ENTRY];
    return await runProgram(Deno.execPath(), ["compile", ...flags, ...files], { cwd });
  } catch (error) {
    return { success: false, output: messageOf(error) };
  } finally {
    Deno.removeSync(cwd, { recursive: true });
  }
}

/** Why a trial has failed; null when it has passed. */
function problemOf(trial: Promise<void>): Promise<string | null> {
  return trial.then(() => null, messageOf);
}

/**
 * Bytecode halves the start-up time. What is imported later (`--splitting`) costs an idle broker no memory. Until a
 * node is ready, functions are compiled to machine code after three times as many calls as by default: most of what is
 * called often while starting is not called after that. A broker must not take settings from a .env or bunfig.toml
 * where it is started. Native addons of stream applications are loaded from their packages, which needs package.json.
 */
async function bunBuild({ output, target }: Build, more: readonly string[] = []): Promise<Ran> {
  await buildDashboard();
  return await runProgram(bunPath(), [
    ...["build", "main.ts", "--compile", "--outfile", output, "--conditions=built"],
    ...Object.entries(await buildConstants()).flatMap(([name, value]) => ["--define", `${name}=${value}`]),
    ...(target === null ? [] : [`--target=${TARGETS[target].bun}`]),
    ...["--minify", "--bytecode", "--format=esm", "--splitting", "--compile-jit-policy=3"],
    ...["--no-compile-autoload-dotenv", "--no-compile-autoload-bunfig", "--compile-autoload-package-json"],
    ...more,
  ]);
}

/** The functions that a broker runs, as the first build has noted them. They are the same for every system. */
let bytecodeOrder: Uint8Array | undefined;

/**
 * Builds twice. A broker of the first build notes the functions that it runs, and the second build puts their bytecode
 * together: a broker then maps 5 MiB less of the executable.
 */
async function bunCompile(build: Build): Promise<Ran> {
  const folder = Deno.makeTempDirSync({ dir: dirname(build.output), prefix: ".first-build-" });
  const [first, order] = [`${folder}/sluice${ENDING}`, `${folder}/order`];
  try {
    if (bytecodeOrder === undefined) {
      const built = await bunBuild({ output: first, target: null });
      if (!built.success) return built;
      const problem = await problemOf(tryOneRecord([first], { env: { BUN_BYTECODE_ORDER_OUT: order } }));
      if (problem !== null) return { success: false, output: problem };
      bytecodeOrder = Deno.readFileSync(order);
    } else Deno.writeFileSync(order, bytecodeOrder);
    const built = await bunBuild(build, [`--bytecode-order=${order}`]);
    if (built.success && (build.target ?? OWN_TARGET) === "darwin-x64") {
      // For x64, Bun leaves the signature of its own runtime in the file. macOS accepts x64 code without a signature.
      Deno.writeFileSync(build.output, withoutInvalidSignature(readFileSync(build.output)));
    }
    return built;
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
}

const compilers: Readonly<Record<Compiler, (build: Build) => Promise<Ran>>> = {
  deno: denoCompile,
  bun: bunCompile,
};

const names: Readonly<Record<Compiler, string>> = {
  deno: `deno compile (Deno ${Deno.version.deno})`,
  bun: `bun build --compile (Bun ${BUN_VERSION})`,
};

/** The line of a failed compiler's output that says why. */
function reason(output: string): string {
  const lines = output.split("\n").map((line) => line.trim()).filter((line) => line !== "");
  for (const telling of [/error sending/, /error/i]) {
    const line = lines.find((line) => telling.test(line));
    if (line !== undefined) return line;
  }
  return lines.at(-1) ?? "it printed nothing";
}

/** Builds with the first compiler whose result works; whether one did. */
export async function compile(
  chosen: readonly Compiler[],
  build: Build,
  { isTrialWanted = true } = {},
): Promise<boolean> {
  for (const compiler of chosen) {
    const start = performance.now();
    const { success, output: printed } = await compilers[compiler](build);
    const isTried = success && isTrialWanted && (build.target ?? OWN_TARGET) === OWN_TARGET;
    const problem = isTried ? await problemOf(tryFeatures([build.output])) : success ? null : reason(printed);
    if (problem !== null) {
      console.error(`${names[compiler]} did not work: ${problem}`);
      if (success) Deno.removeSync(build.output);
      if (compiler === chosen.at(-1) && !success) console.error(printed);
      continue;
    }
    const seconds = ((performance.now() - start) / 1000).toFixed(1);
    const megabytes = Math.round(Deno.statSync(build.output).size / 1e6);
    console.log(`${build.output}: ${megabytes} MB with ${names[compiler]} in ${seconds} s`);
    return true;
  }
  return false;
}

/** Writes the checksums of some files of a folder, in the form that `sha256sum --check` reads. */
export function writeChecksums(folder: string, names: readonly string[]): void {
  const sumOf = (name: string) =>
    createHash("sha256").update(Deno.readFileSync(`${folder}/${name}`)).digest("hex");
  Deno.writeTextFileSync(`${folder}/SHA256SUMS`, names.map((name) => `${sumOf(name)}  ${name}\n`).join(""));
}

async function compileAll(
  chosen: readonly Compiler[],
  folder: string,
  options: { readonly isTrialWanted: boolean },
): Promise<boolean> {
  const targets = ALL_TARGETS.filter((target) =>
    chosen.some((compiler) => TARGETS[target][compiler] !== null)
  );
  for (const target of targets) {
    if (!await compile(chosen, { output: `${folder}/${executableName(target)}`, target }, options)) {
      return false;
    }
  }
  writeChecksums(folder, targets.map(executableName));
  return true;
}

function isTarget(name: string): name is Target {
  return name in TARGETS;
}

if (import.meta.main) {
  const { values } = taskArguments(import.meta, { with: TEXT, target: TEXT, output: TEXT, "no-trial": FLAG });
  const { with: wanted, target } = values;
  const options = { isTrialWanted: !values["no-trial"] };
  if (wanted !== undefined && wanted !== "deno" && wanted !== "bun") {
    console.error(`--with ${wanted}: wanted deno or bun`);
    Deno.exit(2);
  }
  if (target !== undefined && target !== "all" && !isTarget(target)) {
    console.error(`--target ${target}: wanted all, ${Object.keys(TARGETS).join(", ")}`);
    Deno.exit(2);
  }
  const output = resolve(values.output ?? OWN_EXECUTABLE);
  Deno.mkdirSync(dirname(output), { recursive: true });
  const chosen: readonly Compiler[] = wanted === undefined ? ["deno", "bun"] : [wanted];
  const isBuilt = target === "all"
    ? await compileAll(chosen, dirname(output), options)
    : await compile(chosen, { output, target: target ?? null }, options);
  Deno.exit(isBuilt ? 0 : 1);
}
