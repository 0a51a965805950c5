/**
 * Loads Sluice's code on Node, Deno or Bun. Node and Deno use a cached bundle, and fall back to the TypeScript sources
 * if no bundle can be built. Bun always uses the sources.
 */

import "./older_node.js";
import module from "node:module";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { bundleFolder } from "./bundle.js";

/**
 * The script with which Sluice starts its helper processes. It is set explicitly, because the main script may belong to
 * another program that embeds a broker.
 */
globalThis[Symbol.for("sluice.command")] = fileURLToPath(new URL("./sluice.js", import.meta.url));

let isHooked = false;

/** Registers module hooks that let Node import TypeScript files from any folder, including `node_modules`. */
async function hookModules() {
  if (isHooked || "Deno" in globalThis) return;
  isHooked = true;
  // Node 20 lacks `registerHooks`. It only has `register`, which runs the hooks in a separate thread.
  if (module.registerHooks === undefined) module.register("./strip_types.js", import.meta.url);
  else module.registerHooks(await import("./strip_types.js"));
}

/** Imports an entry point of Sluice. `source` is the path of its TypeScript file, relative to the package root. */
export async function load(source) {
  if ("Bun" in globalThis) return import(`../../${source}`);
  const folder = await bundleFolder(source);
  if (folder !== null) return import(pathToFileURL(join(folder, `${source}.mjs`)));
  // Without hooks, Node refuses to import TypeScript files inside `node_modules`.
  await hookModules();
  return import(`../../${source}`);
}
