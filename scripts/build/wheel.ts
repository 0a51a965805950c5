/**
 * `deno task wheel`: compiles dist/sluice, and packs it with the pytest plugin of scripts/python into a wheel for this
 * system, in dist. Needs Python 3.15.
 */

import type { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import { VERSION } from "../../src/common/core/version.ts";
import { taskArguments } from "../arguments.ts";
import { root, runProgram } from "../checks/check.ts";
import { compile, OWN_EXECUTABLE, OWN_TARGET, type Target } from "../compile.ts";
import { runs } from "../runtimes.ts";

/** The platform tags name the oldest systems on which the executables of a release run. */
const PLATFORM_TAGS: Readonly<Record<Target, string>> = {
  "linux-x64": "manylinux_2_17_x86_64",
  "linux-arm64": "manylinux_2_17_aarch64",
  "linux-x64-musl": "musllinux_1_2_x86_64",
  "linux-arm64-musl": "musllinux_1_2_aarch64",
  "darwin-x64": "macosx_13_0_x86_64",
  "darwin-arm64": "macosx_13_0_arm64",
  "windows-x64": "win_amd64",
  "windows-arm64": "win_arm64",
};

/** Returns the platform tag of an executable. The one that Deno compiles needs a newer glibc than the Bun build. */
export function platformTag(executable: Buffer, target: Target): string {
  const tag = PLATFORM_TAGS[target];
  if (!tag.startsWith("manylinux")) return tag;
  // The string table of an ELF file names each symbol version that the file needs.
  const versions = executable.toString("latin1").matchAll(/\0GLIBC_2\.(\d+)[.\d]*(?=\0)/g);
  const minors = Array.from(versions, ([, minor]) => Number(minor));
  if (minors.length === 0) throw new Error(`the executable for ${target} names no version of glibc`);
  return tag.replace(/(?<=manylinux_2_)\d+/, (oldest) => String(Math.max(Number(oldest), ...minors)));
}

export function wheelName(target: Target, tag = PLATFORM_TAGS[target]): string {
  return `sluice_broker-${VERSION}-py3-none-${tag}.whl`;
}

function findPython(): string {
  const names = ["python3", "python", "py"];
  const found = names.find((name) => runs(name, ["-c", "import sys; sys.exit(sys.version_info < (3, 15))"]));
  if (found === undefined) {
    throw new Error(`cannot find Python 3.15 or later; expected one of ${names.join(", ")} on the PATH`);
  }
  return found;
}

/** Writes the wheel of an executable into `folder`, and returns its path. */
export async function buildWheel(executable: string, folder: string, target = OWN_TARGET): Promise<string> {
  const wheel = `${folder}/${wheelName(target, platformTag(readFileSync(executable), target))}`;
  const { success, output } = await runProgram(findPython(), [
    `${root}scripts/python/build_wheel.py`,
    executable,
    wheel,
  ]);
  if (!success) throw new Error(`cannot build the wheel for ${target}: ${output}`);
  return wheel;
}

if (import.meta.main) {
  taskArguments(import.meta, {});
  Deno.mkdirSync(`${root}dist`, { recursive: true });
  if (!await compile(["deno", "bun"], { output: OWN_EXECUTABLE, target: null })) Deno.exit(1);
  console.log(await buildWheel(OWN_EXECUTABLE, `${root}dist`));
}
