/** Runs the program on each runtime: from its bundle, or from its sources where there can be none. */

import "./older_node.js";
import module from "node:module";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { bundleFolder } from "./bundle.js";

/** Helper processes start as this command, also when a broker runs inside another program. */
globalThis[Symbol.for("sluice.command")] = fileURLToPath(new URL("./sluice.js", import.meta.url));

let isHooked = false;

/** Makes Node take TypeScript anywhere. */
async function hookModules() {
  if (isHooked || "Deno" in globalThis) return;
  isHooked = true;
  // Node 20 has only hooks that run in a thread of their own.
  if (module.registerHooks === undefined) module.register("./strip_types.js", import.meta.url);
  else module.registerHooks(await import("./strip_types.js"));
}

/** Imports an entry of the sources by its path in the package. */
export async function load(source) {
  if ("Bun" in globalThis) return import(`../../${source}`);
  const folder = await bundleFolder(source);
  if (folder !== null) return import(pathToFileURL(join(folder, `${source}.mjs`)));
  // Node takes no TypeScript below `node_modules`.
  await hookModules();
  return import(`../../${source}`);
}
