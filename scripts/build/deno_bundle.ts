/**
 * The program as `deno compile` gets it: a folder of plain JavaScript that imports no package. It relies only on these
 * abilities of a compiled program:
 *
 * - It has the modules that an `import()` names with a literal, and imports `data:` URLs, as users' programs are.
 * - It loads a native addon that `--include` has embedded, here the bundler for users' programs.
 * - Its threads get their code as text (`eval: true`), so they need no embedded module.
 */

import { createRequire } from "node:module";
import { join } from "node:path";
import { VERSION } from "rolldown";
import { root, runProgram } from "../checks/check.ts";
import { bundle } from "./bundle.ts";

export const BUNDLE_ENTRY = "main.js";
export const BUNDLE_ADDON = "rolldown.node";

/** Rolldown loads its addon from the path in this variable. Addons of users' packages would read it, too. */
const ENTRY = `
import process from "node:process";
import { join } from "node:path";
globalThis[Symbol.for("sluice.loadBundler")] = async () => {
  process.env.NAPI_RS_NATIVE_LIBRARY_PATH = join(import.meta.dirname, "${BUNDLE_ADDON}");
  const rolldown = await import("rolldown");
  delete process.env.NAPI_RS_NATIVE_LIBRARY_PATH;
  return rolldown;
};
await import("./main.ts");
`;

/** The package with Rolldown's addon for a system such as `linux-x64`. */
function addonOf(system: string): { readonly name: string; readonly file: string } {
  const variant = system.replace(/^linux-.*/, "$&-gnu").replace(/^windows(-.*)/, "win32$1-msvc");
  return { name: `@rolldown/binding-${variant}`, file: `rolldown-binding.${variant}.node` };
}

/** Copies the addon of this system from node_modules, and that of another one from npm. */
async function copyAddon(folder: string, system: string | null): Promise<void> {
  const { name, file } = addonOf(
    system ?? `${Deno.build.os}-${Deno.build.arch === "aarch64" ? "arm64" : "x64"}`,
  );
  if (system === null) {
    const rolldown = Deno.realPathSync(join(root, "node_modules/rolldown/package.json"));
    return Deno.copyFileSync(createRequire(rolldown).resolve(name), join(folder, BUNDLE_ADDON));
  }
  const place = Deno.makeTempDirSync();
  try {
    const flags = ["--force", "--ignore-scripts", "--no-audit", "--prefix", place];
    const { success, output } = await runProgram("npm", ["install", ...flags, `${name}@${VERSION}`]);
    if (!success) throw new Error(`cannot install ${name}: ${output}`);
    Deno.copyFileSync(join(place, "node_modules", name, file), join(folder, BUNDLE_ADDON));
  } finally {
    Deno.removeSync(place, { recursive: true });
  }
}

/** Writes the bundle into `folder`, for `system` or else for this one. Throws when an import cannot be resolved. */
export async function bundleForDeno(folder: string, system: string | null = null): Promise<void> {
  await bundle({ main: ENTRY }, { folder, isWholeProgram: true });
  await copyAddon(folder, system);
}
