/**
 * `deno task package`: packs two tarballs into dist. `sluice` is the whole package. `sluice-client` is `sluice/client`
 * alone, without dependencies.
 */

import { cpSync } from "node:fs";
import npm from "../../package.json" with { type: "json" };
import { taskArguments } from "../arguments.ts";
import { root, runProgram } from "../checks/check.ts";
import { buildPackage } from "./package.ts";
import { DECLARATIONS } from "./sources.ts";

const CLIENT_FILES = [
  "LICENSE",
  "dist/package/client",
  "src/package/entry.cjs",
  "src/package/client/index.cjs",
  "src/package/client/index.d.cts",
  "src/package/client/realm.cjs",
  DECLARATIONS.admin,
];

/** Packs the package in `cwd`, and returns the path of the tarball. */
async function pack(cwd: string, destination: string): Promise<string> {
  const args = ["pack", "--loglevel=error", "--pack-destination", destination];
  const { success, output } = await runProgram("npm", args, { cwd });
  if (!success) throw new Error(`npm pack has failed: ${output}`);
  return `${destination}/${/^\S+\.tgz$/m.exec(output)![0]}`;
}

/** Packs the client alone into the folder `destination`, and returns the path of the tarball. */
export async function packClient(destination: string): Promise<string> {
  await buildPackage();
  const folder = Deno.makeTempDirSync({ prefix: "sluice-client-" });
  try {
    for (const path of CLIENT_FILES) cpSync(root + path, `${folder}/${path}`, { recursive: true });
    cpSync(`${root}src/manual/typescript.md`, `${folder}/README.md`);
    const { version, license, type, engines, exports: { "./client": entry } } = npm;
    const manifest = {
      name: "sluice-client",
      description: "A client for Sluice and Apache Kafka, on Node, Bun and Deno",
      version,
      license,
      type,
      engines,
      // Trusted publishing compares this field with the repository of the workflow.
      ..."repository" in npm && { repository: npm.repository },
      main: entry.default,
      types: entry.types,
      // With the second name, a program imports `sluice/client` if the tarball is installed as `sluice`.
      exports: { ".": entry, "./client": entry },
    };
    Deno.writeTextFileSync(`${folder}/package.json`, JSON.stringify(manifest, null, 2));
    return await pack(folder, destination);
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
}

if (import.meta.main) {
  taskArguments(import.meta, {});
  console.log(await packClient(`${root}dist`));
  console.log(await pack(root, `${root}dist`));
}
