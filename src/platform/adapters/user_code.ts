/**
 * Imports a user's file into the running process. Every runtime gets a bundle of it: executables resolve no packages by
 * themselves, and a program then runs as it does when it is deployed.
 */

import { Buffer } from "node:buffer";
import { resolve } from "node:path";
import { originalPositionFor, TraceMap } from "@jridgewell/trace-mapping";
import { bundleUserCode, type UserBundle } from "./user_bundle.ts";
import { metaOf } from "./user_modules.ts";

/** A module that Sluice provides, and that its users' files import by name. */
export interface ProvidedModule {
  readonly name: string;
  readonly exports: object;
}

/** The name of the bundle in the stack traces of Node. Deno shows a `data:` URL, and Bun a `blob:` URL. */
const SOURCE_NAME = "sluice-program";
const FRAME = new RegExp(
  `^\\s+at (?:(.*?) \\()?(?:async )?(?:data:|blob:|${SOURCE_NAME}).*:(\\d+):(\\d+)\\)?$`,
);

/** The bundle that was imported last. A command runs one program. */
let imported: UserBundle | null = null;

/** Bundles the file at an absolute path; the returned function runs it. Throws `UsageError` when it cannot be bundled. */
export async function compileUserCode(
  path: string,
  provided: ProvidedModule,
): Promise<() => Promise<object>> {
  const key = `sluice.provided.${provided.name}`;
  Object.assign(globalThis, { [Symbol.for(key)]: provided.exports });
  const providedText = `export const { ${
    Object.keys(provided.exports)
  } } = globalThis[Symbol.for("${key}")];`;
  const bundle = await bundleUserCode(path, { provided: provided.name, providedText });
  // The bundlers make their `require` from import.meta.url.
  const meta = JSON.stringify(metaOf(path));
  const head = `Object.defineProperties(import.meta, Object.getOwnPropertyDescriptors(${meta}));`;
  const text = `${head}\n${bundle.code.replace(/^#!/, "//")}\n//# sourceURL=${SOURCE_NAME}`;
  return () => {
    imported = bundle;
    return import(moduleUrl(text));
  };
}

/** A URL that holds the module itself, so that nothing has to be written. Node has no `blob:` imports. */
function moduleUrl(text: string): string {
  const type = "text/javascript";
  if ("Bun" in globalThis) return URL.createObjectURL(new Blob([text], { type }));
  return `data:${type};base64,${Buffer.from(text).toString("base64")}`;
}

/** The calls of a stack trace that are in the user's files, innermost first, as `at name (FILE:LINE:COLUMN)`. */
export function userCalls(stack: string): string[] {
  const frames = stack.split("\n").map((line) => FRAME.exec(line)).filter((frame) => frame !== null);
  if (imported === null || frames.length === 0) return [];
  const { folder } = imported;
  const map = new TraceMap(imported.map);
  return frames.flatMap(([, name, line, column]) => {
    // The first line of the module is not a part of the bundle.
    const found = originalPositionFor(map, {
      line: Math.max(Number(line) - 1, 1),
      column: Number(column) - 1,
    });
    if (found.source === null) return [];
    const place = `${resolve(folder, found.source)}:${found.line}:${found.column + 1}`;
    // Rolldown numbers the names that several modules have.
    return name === undefined ? `at ${place}` : `at ${name.replace(/\$\d+$/, "")} (${place})`;
  });
}
