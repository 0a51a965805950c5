/** Bundles the sources of a web page: a program of TypeScript and Preact, and style sheets. */

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import { loadRolldown } from "./user_code/user_bundle.ts";

/** Returns the program of `entry` and of all that it imports, as one minified module. */
export async function bundleScript(entry: URL): Promise<string> {
  const { build } = await loadRolldown();
  const { output: [{ code }] } = await build({
    input: fileURLToPath(entry),
    platform: "browser",
    tsconfig: false,
    transform: {
      jsx: { runtime: "automatic", importSource: "preact" },
      define: { "process.env.NODE_ENV": '"production"' },
    },
    onLog(_, { code, message }) {
      if (code === "UNRESOLVED_IMPORT") throw new Error(message);
    },
    // The package `diff` creates an object for each of its algorithms, which keeps the unused ones in the bundle.
    treeshake: { moduleSideEffects: (id) => !/node_modules[\\/]diff[\\/]/.test(id) },
    write: false,
    output: { format: "esm", codeSplitting: false, minify: true, comments: { annotation: false } },
  });
  return code;
}

/** Returns a style sheet in which each `@import` is replaced by the sheet that it names. */
export function bundleStyle(entry: URL): string {
  const { resolve } = createRequire(entry);
  return readText(entry).replaceAll(
    /^@import "(.*)";$/gm,
    (_, name: string) => bundleStyle(pathToFileURL(resolve(name))),
  );
}

export function readText(file: URL): string {
  return readFileSync(file, "utf8");
}
