/**
 * `deno task release TAG [URL]`: puts exactly the files of a release into dist/release, so that a workflow only uploads
 * them. URL is the folder from which they will be downloaded, for the install script. It defaults to the release
 * page of the repository in package.json. Needs Linux, dpkg-deb and Python 3.
 */

import { readFileSync, rmSync } from "node:fs";
import deno from "../deno.json" with { type: "json" };
import npm from "../package.json" with { type: "json" };
import { VERSION } from "../src/common/core/version.ts";
import { taskArguments } from "./arguments.ts";
import { signatureState } from "./build/code_signature.ts";
import { buildWheel, wheelName } from "./build/wheel.ts";
import { root, runProgram } from "./checks/check.ts";
import { ALL_TARGETS, compile, executableName, type Target, writeChecksums } from "./compile.ts";
import { buildDeb } from "./package_deb.ts";
import { repositoryUrl } from "./repository.ts";
import { BUN_VERSION } from "./runtimes.ts";

/** Debian's names for the processors that get a package. */
const DEBIAN = { amd64: "linux-x64", arm64: "linux-arm64" } as const;
const FOR_NPM = [`sluice-${VERSION}.tgz`, `sluice-client-${VERSION}.tgz`];
const CHART = `sluice-chart-${VERSION}.tgz`;

/** The files of a release, without their checksums. */
export const RELEASE_FILES: readonly string[] = [
  ...ALL_TARGETS.map(executableName),
  ...ALL_TARGETS.map((target) => wheelName(target)),
  ...Object.keys(DEBIAN).map((architecture) => `sluice_${VERSION}_${architecture}.deb`),
  ...FOR_NPM,
  CHART,
  "install.sh",
].sort();

/** Says why a tag cannot name this release; null if it can. */
export function tagProblem(tag: string | undefined): string | null {
  if (tag !== `v${VERSION}`) {
    return `invalid tag "${tag ?? ""}"; expected v${VERSION}, the version of the sources`;
  }
  const other = Object.entries({ "package.json": npm, "deno.json": deno }).find(([, one]) =>
    one.version !== VERSION
  );
  return other === undefined ? null : `${other[0]} has version ${other[1].version}; expected ${VERSION}`;
}

/** Throws if macOS would refuse an executable. Only Apple silicon requires a signature. */
function checkSignature(path: string, target: Target): void {
  const state = signatureState(readFileSync(path));
  if (state === "valid" || (state === "missing" && target === "darwin-x64")) return;
  throw new Error(`the code signature of ${path} is ${state}`);
}

/** Makes `folder` anew, with the files of the release and SHA256SUMS. */
export async function buildRelease(folder: string, url = ""): Promise<void> {
  rmSync(folder, { recursive: true, force: true });
  Deno.mkdirSync(folder, { recursive: true });
  for (const target of ALL_TARGETS) {
    const build = { output: `${folder}/${executableName(target)}`, target };
    if (!await compile(["bun"], build, { isTrialWanted: false })) {
      throw new Error(`cannot compile for ${target}`);
    }
    if (target.startsWith("darwin")) checkSignature(build.output, target);
    await buildWheel(build.output, folder, target);
  }
  for (const [architecture, target] of Object.entries(DEBIAN)) {
    const executable = `${folder}/${executableName(target)}`;
    await buildDeb({ executable, architecture, runtime: `Bun ${BUN_VERSION}` }, folder);
  }
  const packed = await runProgram(Deno.execPath(), ["task", "package"]);
  if (!packed.success) throw new Error(`cannot pack for npm: ${packed.output}`);
  for (const name of FOR_NPM) Deno.copyFileSync(`${root}dist/${name}`, `${folder}/${name}`);
  const chart = await runProgram("tar", [
    "-czf",
    `${folder}/${CHART}`,
    "-C",
    "scripts/deploy/helm",
    "sluice",
  ]);
  if (!chart.success) throw new Error(`cannot pack the chart: ${chart.output}`);
  const script = Deno.readTextFileSync(`${root}scripts/install.sh`);
  const quoted = `'${url.replaceAll("'", "%27")}'`;
  Deno.writeTextFileSync(
    `${folder}/install.sh`,
    script.replace(/^release_url=.*/m, () => `release_url=${quoted}`),
  );

  const found = Array.from(Deno.readDirSync(folder), ({ name }) => name).sort();
  if (found.join() !== RELEASE_FILES.join()) {
    throw new Error(`${folder} has ${found.join(", ")}; expected ${RELEASE_FILES.join(", ")}`);
  }
  writeChecksums(folder, RELEASE_FILES);
}

if (import.meta.main) {
  const [tag, url] = taskArguments(import.meta, {}, { maxPositionals: 2 }).positionals;
  const problem = tagProblem(tag);
  if (problem !== null) {
    console.error(problem);
    Deno.exit(2);
  }
  const repository = repositoryUrl();
  await buildRelease(`${root}dist/release`, url ?? (repository && `${repository}/releases/download/${tag}`));
  console.log(`dist/release: ${RELEASE_FILES.length} files and their checksums`);
}
