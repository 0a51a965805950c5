/**
 * `deno task build`: writes what the npm package has beside its entry points: JavaScript into dist/package, and the
 * declarations. It does nothing if they are up to date. npm runs it when it packs a clone or installs a git URL.
 */

import { createRequire } from "node:module";
import { taskArguments } from "../arguments.ts";
import { exists, root } from "../checks/check.ts";
import { formatted } from "../generate/generated_files.ts";
import { withoutDescriptions } from "./descriptions.ts";
import { lateModules } from "./late_modules.ts";
import { rareParts } from "./rare_parts.ts";
import { DECLARATIONS, fingerprint } from "./sources.ts";

const FOLDER = "dist/package";
/** Has the fingerprint of the sources of the last complete build. */
const STAMP = "dist/package.stamp";

/** The text of an entry point that exports what a source file does. */
export function entryOf(source: string): string {
  return `export * from "./${source}";`;
}

async function writeCode(): Promise<void> {
  const { bundle } = await import("./bundle.ts");
  const { SOURCES } = createRequire(import.meta.url)("../../src/package/entry.cjs");
  const { client, ...others } = Object.fromEntries(
    Object.entries<string>(SOURCES).map(([name, source]) => [name, entryOf(source)]),
  );
  if (exists(FOLDER)) Deno.removeSync(root + FOLDER, { recursive: true });
  // The client shares no file with the rest, so that it can be packed and bundled alone.
  await bundle(
    { client: client! },
    {
      folder: `${root}${FOLDER}/client`,
      plugins: [rareParts, withoutDescriptions],
      // It only finds the command, which the client never starts. Users' bundlers would warn about it.
      define: { "import.meta.url": '""' },
    },
  );
  await bundle(others, {
    folder: `${root}${FOLDER}/sluice`,
    external: ["rolldown"],
    plugins: [lateModules],
    isWholeProgram: true,
  });
}

async function writeDeclarations(): Promise<void> {
  const { adminTypes } = await import("./admin_types.ts");
  const { streamTypes } = await import("./stream_types.ts");
  const files = new Map([[DECLARATIONS.admin, adminTypes()], [DECLARATIONS.stream, streamTypes()]]);
  for (const [path, text] of await formatted(files)) Deno.writeTextFileSync(root + path, text);
}

/** Builds the package's code and declarations, unless the sources are those of the last build. */
export async function buildPackage(): Promise<void> {
  Deno.mkdirSync(`${root}dist`, { recursive: true });
  // The lock has a file of its own, because Windows does not let a locked file be read.
  using lock = Deno.openSync(`${root}dist/package.lock`, { create: true, write: true });
  await lock.lock(true);
  const sources = await fingerprint();
  const isWhole = [FOLDER, STAMP, ...Object.values(DECLARATIONS)].every(exists);
  if (isWhole && Deno.readTextFileSync(root + STAMP) === sources) return;
  Deno.writeTextFileSync(root + STAMP, "");
  await writeCode();
  await writeDeclarations();
  Deno.writeTextFileSync(root + STAMP, sources);
}

if (import.meta.main) {
  taskArguments(import.meta, {});
  await buildPackage();
}
