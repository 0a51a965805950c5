/**
 * Imports a user's file into the running process. On every runtime, the file is bundled first, for two reasons.
 * Compiled executables cannot resolve packages. Also, a bundled program behaves the same as when it is deployed.
 */

import { Buffer } from "node:buffer";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { originalPositionFor, TraceMap } from "@jridgewell/trace-mapping";
import { messageOf } from "../../../core/errors.ts";
import { type BundleOptions, bundleUserCode, type UserBundle } from "./user_bundle.ts";
import { exportModules, linked, LINKER, type Linker, sharedText } from "./user_imports.ts";
import { isInstalled, metaOf, runtimeName } from "./user_modules.ts";

/** A module that Sluice provides. Users' files import it by name. */
export interface ProvidedModule {
  readonly name: string;
  readonly exports: object;
}

/** The name of the bundle in the stack traces of Node. Deno shows a `data:` URL, and Bun a `blob:` URL. */
const SOURCE_NAME = "sluice-program";
const FRAME = new RegExp(
  `^\\s+at (?:(.*?) \\()?(?:async )?(?:data:|blob:|${SOURCE_NAME}).*:(\\d+):(\\d+)\\)?$`,
);

/**
 * The imported bundles. Each bundle's line numbers start after the last line of the previous bundle, so a line number
 * in a stack trace identifies the bundle.
 */
const imported: { readonly bundle: UserBundle; readonly headLine: number }[] = [];
let usedLines = 0;

/**
 * Bundles the file at an absolute path, and returns a function that runs the bundle. Throws `UsageError` if the file
 * cannot be bundled.
 */
export async function compileUserCode(
  path: string,
  provided: ProvidedModule,
): Promise<() => Promise<object>> {
  const key = `sluice.provided.${provided.name}`;
  const providedText = `export const { ${
    Object.keys(provided.exports)
  } } = globalThis[Symbol.for("${key}")];`;
  const options = { provided: provided.name, providedText };
  const linker = createLinker(options);
  Object.assign(globalThis, { [Symbol.for(key)]: provided.exports, [LINKER]: linker });
  const plain = await bundleUserCode(path, options);
  const bundle = linked(plain).importers.every(isInstalled) ? plain : await bundleUserCode(path, {
    ...options,
    adapt: (path, text) => sharedText(path, text, linker.modules),
  });
  return () => importBundle(bundle, path);
}

function createLinker(options: BundleOptions): Linker {
  const imports = new Map<string, Promise<object>>();
  const bundleAndImport = async (importer: string, statement: string) => {
    const entry = `${importer}.sluice-import.mjs`;
    const modules = new Map(linker.modules);
    const bundle = await bundleUserCode(entry, {
      ...options,
      files: { ...exportModules(linker), [entry]: `${statement}; export { namespace };` },
      adapt: (path, text) => sharedText(path, text, modules),
    }).catch((error) => {
      throw new Error(messageOf(error).replace(/\.sluice-import\.mjs(:\d+)*/, ""));
    });
    return (await importBundle(bundle, importer) as { namespace: object }).namespace;
  };
  const linker: Linker = {
    modules: new Map(),
    require: createRequire,
    import: (importer) => async (value, attributes) => {
      const name = String(value);
      if (runtimeName(name) !== null || /^(data|blob):/.test(name)) return await import(name, attributes);
      const specifier = JSON.stringify(name.startsWith("file:") ? fileURLToPath(name) : name);
      const clause = attributes?.with === undefined ? "" : ` with ${JSON.stringify(attributes.with)}`;
      const statement = `import * as namespace from ${specifier}${clause}`;
      const key = `${importer}\n${statement}`;
      if (!imports.has(key)) imports.set(key, bundleAndImport(importer, statement));
      return await imports.get(key)!.catch((error) => {
        imports.delete(key);
        throw error;
      });
    },
  };
  return linker;
}

function importBundle(bundle: UserBundle, path: string): Promise<object> {
  // Makes `import.meta` describe the user's file, because the bundlers build their `require` from `import.meta.url`.
  const meta = JSON.stringify(metaOf(path));
  const head = `Object.defineProperties(import.meta, Object.getOwnPropertyDescriptors(${meta}));`;
  const code = linked(bundle).code.replace(/^#!/, "//");
  const text = `${"\n".repeat(usedLines)}${head}\n${code}\n//# sourceURL=${SOURCE_NAME}`;
  imported.push({ bundle, headLine: usedLines + 1 });
  usedLines = text.split("\n").length;
  return import(moduleUrl(text));
}

/** A URL that contains the module's text, so that no file has to be written. Node cannot import `blob:` URLs. */
function moduleUrl(text: string): string {
  const type = "text/javascript";
  if ("Bun" in globalThis) return URL.createObjectURL(new Blob([text], { type }));
  return `data:${type};base64,${Buffer.from(text).toString("base64")}`;
}

/** Returns the stack frames that are in the user's files, innermost first, as `at name (FILE:LINE:COLUMN)`. */
export function userCalls(stack: string): string[] {
  const frames = stack.split("\n").map((line) => FRAME.exec(line)).filter((frame) => frame !== null);
  return frames.flatMap(([, name, line, column]) => {
    const { bundle, headLine = 0 } = imported.findLast(({ headLine }) => headLine <= Number(line)) ?? {};
    if (bundle === undefined) return [];
    const found = originalPositionFor(new TraceMap(bundle.map), {
      line: Math.max(Number(line) - headLine, 1),
      column: Number(column) - 1,
    });
    if (found.source === null) return [];
    const place = `${resolve(bundle.folder, found.source)}:${found.line}:${found.column + 1}`;
    // Strips the `$N` suffix that Rolldown adds to names that occur in several modules.
    return name === undefined ? `at ${place}` : `at ${name.replace(/\$\d+$/, "")} (${place})`;
  });
}
