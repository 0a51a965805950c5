// The libraries that the program needs are in package.json, where Deno, npm and Bun find them.

import assert from "node:assert/strict";
import { VERSION } from "../../../src/common/core/version.ts";
import deno from "../../../deno.json" with { type: "json" };
import npm from "../../../package.json" with { type: "json" };

const source = new URL("../../../src/", import.meta.url);
/** Bundled into the program by scripts/generate/dashboard.ts. */
const BUNDLED = "http/dashboard/client";

function* sourceFiles(folder: URL): Generator<URL> {
  for (const entry of Deno.readDirSync(folder)) {
    const url = new URL(`${entry.name}${entry.isDirectory ? "/" : ""}`, folder);
    if (url.href.includes(BUNDLED)) continue;
    if (entry.isDirectory) yield* sourceFiles(url);
    else if (/(?<!\.d)\.(ts|js)$/.test(entry.name)) yield url;
  }
}

Deno.test("no library that the executable imports is listed as a development dependency", () => {
  const program = [...sourceFiles(source)].map((url) => Deno.readTextFileSync(url)).join("\n");
  const misplaced = Object.keys(deno.imports).filter((name) =>
    new RegExp(`^import (.* from )?"${name}["/]|import\\("${name}["/]`, "m").test(program)
  );
  assert.deepEqual(misplaced, []);
});

Deno.test("the npm package and deno.json have the same version number as the executable", () => {
  assert.deepEqual([npm.version, deno.version], [VERSION, VERSION]);
});
