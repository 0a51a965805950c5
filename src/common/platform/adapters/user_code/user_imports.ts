/**
 * Handles imports whose names are computed at run time. A bundler cannot follow such an import, so the imported module
 * gets its own bundle when the import runs. The new bundle reuses the user's modules that are already loaded.
 */

import { resolve } from "node:path";
import { decodedMappings, TraceMap } from "@jridgewell/trace-mapping";
import type { UserBundle } from "./user_bundle.ts";
import { hasCommonJsExports, isInstalled } from "./user_modules.ts";

/** The name of the global variable that gives bundled user code access to the {@link Linker}. */
export const LINKER = "__sluiceLinker";

export interface Linker {
  /** Returns an `import()` function that resolves names relative to the file `importer`. */
  import(importer: string): (name: unknown, options?: ImportCallOptions) => Promise<object>;
  require(importer: string): unknown;
  /** The user's modules that have already been executed, keyed by file path. */
  readonly modules: Map<string, { readonly exports: object; readonly isCommonJs?: true }>;
}

/**
 * Matches computed imports in a bundler's output: `import()` and `require()` with a non-literal argument, and
 * `require.resolve()`.
 */
const COMPUTED = /(?<![.\w$#])(?:(?:import|__require)(?=\((?!"[^"]*"[,)]))|__require(?=\.resolve\())/g;
/** Matches the definition of a method named `import`, which must not be mistaken for a dynamic import. */
const METHOD = /^import\(([^()]|\([^()]*\))*\) \{/;
/** The maximum number of lines that are searched for the parameter list of a method named `import`. */
const HEAD_LINES = 50;

/**
 * Rewrites the bundle's computed imports to call the linker. Returns the new code and the files that contain such
 * imports.
 */
export function linked({ code, map, folder }: UserBundle): { code: string; importers: string[] } {
  const importers: string[] = [];
  if (code.search(COMPUTED) < 0) return { code, importers };
  const trace = new TraceMap(map);
  const sourceLines: string[][] = [];
  const linkedLine = (line: string, index: number, lines: readonly string[]) =>
    line.replace(COMPUTED, (found, column: number) => {
      // Skips the match if no source map entry starts at its position. Such a match is inside a string or a comment.
      const [, source, sourceLine = 0, sourceColumn] =
        decodedMappings(trace)[index]?.find(([start]) => start === column) ?? [];
      if (source === undefined) return found;
      // The bundler renames `require` to `__require`, but some pre-bundled packages define their own `__require`. So a
      // call is rewritten only if the original source has `import` or `require` at this position.
      const word = found.replace("__", "");
      sourceLines[source] ??= (trace.sourcesContent?.[source] ?? "").split(/\r\n|[\n\r\u2028\u2029]/);
      if (!sourceLines[source][sourceLine]?.startsWith(word, sourceColumn)) return found;
      if (METHOD.test(lines.slice(index, index + HEAD_LINES).join("\n").slice(column))) return found;
      const importer = resolve(folder, trace.sources[source]!);
      importers.push(importer);
      return `${LINKER}.${word}(${JSON.stringify(importer)})`;
    });
  return { code: code.split("\n").map(linkedLine).join("\n"), importers };
}

const EXPORTS_ENDING = ".sluice-exports.cjs";

/**
 * For each user module that is already loaded, returns a virtual module that re-exports it. The virtual modules use
 * CommonJS, so that an importer sees the new value when an exported variable is reassigned.
 */
export function exportModules({ modules }: Linker): Record<string, string> {
  return Object.fromEntries([...modules.keys()].map((path) => [
    path + EXPORTS_ENDING,
    `module.exports = ${LINKER}.modules.get(${JSON.stringify(path)}).exports;`,
  ]));
}

/**
 * Rewrites a module's source, so that several bundles use one instance of the module.
 * - A module that is not loaded yet gets an extra line, which registers it in `modules`.
 * - A module that is already in `modules` is replaced by a re-export of the loaded instance.
 */
export function sharedText(path: string, text: string, modules: Linker["modules"]): string {
  if (isInstalled(path)) return text;
  const name = JSON.stringify(path);
  const known = modules.get(path);
  if (known !== undefined) {
    const exports = `${LINKER}.modules.get(${name}).exports`;
    if (known.isCommonJs) return `module.exports = ${exports};`;
    const named = `export * from ${JSON.stringify(path + EXPORTS_ENDING)};`;
    return "default" in known.exports ? `${named} export default ${exports}.default;` : named;
  }
  const register = (entry: string) => `${LINKER}.modules.set(${name}, ${entry});`;
  if (/(^|[;}])\s*export\b(?!\s*=)/m.test(text)) {
    return `${text}\n;import * as __sluiceOwn from ${name}; ${register("{ exports: __sluiceOwn }")}`;
  }
  const isCommonJs = hasCommonJsExports(text);
  return `${text}\n;${
    register(isCommonJs ? "Object.assign(module, { isCommonJs: true })" : "{ exports: {} }")
  }`;
}
