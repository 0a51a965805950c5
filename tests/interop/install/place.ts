/** Empty folders in which tests install Sluice as people do. */

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { packClient } from "../../../scripts/build/tarballs.ts";
import { root } from "../../../scripts/checks/check.ts";
import { temporaryDirectory } from "../../harness/broker.ts";

export interface Place {
  /** Where commands run. */
  readonly cwd: string;
  readonly env: Readonly<Record<string, string>>;
}

export async function run([program, ...args]: readonly [string, ...string[]], place: Place): Promise<string> {
  const child = new Deno.Command(program, { args, ...place, stdin: "null" });
  const { success, stdout, stderr } = await child.output();
  const decoder = new TextDecoder();
  assert(success, `${program} ${args.join(" ")}: ${decoder.decode(stdout)}${decoder.decode(stderr)}`);
  return decoder.decode(stdout);
}

/** An empty folder, into which npm and Bun install what they call global. */
export function emptyPlace(): Place {
  const cwd = temporaryDirectory();
  return {
    cwd,
    env: {
      npm_config_audit: "false",
      npm_config_prefer_offline: "true",
      npm_config_prefix: `${cwd}/npm`,
      BUN_INSTALL: `${cwd}/bun`,
      PATH: `${cwd}/npm/bin:${cwd}/bun/bin:${Deno.env.get("PATH") ?? ""}`,
    },
  };
}

/**
 * Like {@link emptyPlace}, but as on a fresh machine: the caches are empty, and the home directory has only the
 * registry settings. With `npmVersion`, that npm is the first on the PATH.
 */
export async function freshPlace(npmVersion?: string): Promise<Place> {
  const place = emptyPlace();
  if (npmVersion !== undefined) {
    await run(["npm", "install", "--global", `npm@${npmVersion}`], place);
    assert.equal(await run(["sh", "-c", "npm --version"], place), `${npmVersion}\n`);
  }
  const home = temporaryDirectory();
  const settings = `${homedir()}/.npmrc`;
  if (existsSync(settings)) Deno.symlinkSync(settings, `${home}/.npmrc`);
  const env = {
    HOME: home,
    XDG_CACHE_HOME: `${home}/.cache`,
    DENO_DIR: `${home}/.cache/deno`,
    npm_config_cache: `${home}/.npm`,
  };
  return { ...place, env: { ...place.env, ...env } };
}

/** One release of each supported major version of npm. */
export const NPM_VERSIONS = ["11.21.3", "12.2.3"] as const;

let packedClient: Promise<string> | undefined;

/** The path of the client's tarball, which is packed once for all tests of this process. */
export function clientTarball(): Promise<string> {
  return packedClient ??= packClient(temporaryDirectory());
}

/** A clone that a test may throw away. */
export async function cloneIn(place: Place): Promise<string> {
  const clone = `${place.cwd}/checkout`;
  await run(["git", "clone", "--quiet", root, clone], place);
  return clone;
}

/** The bytes of all files below a folder. */
export function bytesIn(folder: string): number {
  return Array.from(
    Deno.readDirSync(folder),
    ({ name, isDirectory }) =>
      isDirectory ? bytesIn(`${folder}/${name}`) : Deno.lstatSync(`${folder}/${name}`).size,
  ).reduce((sum, bytes) => sum + bytes, 0);
}
