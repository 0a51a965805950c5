/**
 * Imports whose names are computed at run time. A bundler cannot follow them, so each gets its own bundle when it runs.
 * That bundle shares the user's modules that have already run.
 */

import { resolve } from "node:path";
import { decodedMappings, TraceMap } from "@jridgewell/trace-mapping";
import type { UserBundle } from "./user_bundle.ts";
import { hasCommonJsExports, isInstalled } from "./user_modules.ts";

/** The global through which bundles reach their {@link Linker}. */
export const LINKER = "__sluiceLinker";

export interface Linker {
  /** `import()` as seen from the file at `importer`. */
  import(importer: string): (name: unknown, options?: ImportCallOptions) => Promise<object>;
  require(importer: string): unknown;
  /** The user's modules that have run, by path. */
  readonly modules: Map<string, { readonly exports: object; readonly isCommonJs?: true }>;
}

/** In a bundler's output: `import()` and `require()` of anything but a literal, and `require.resolve()`. */
const COMPUTED = /(?<![.\w$#])(?:(?:import|__require)(?=\((?!"[^"]*"[,)]))|__require(?=\.resolve\())/g;
/** The start of a method with that name. */
const METHOD = /^import\(([^()]|\([^()]*\))*\) \{/;
/** How many lines the parameters of such a method may take. */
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
      // Matches inside strings and comments can be recognized because they have no source map entry of their own.
      const [, source, sourceLine = 0, sourceColumn] = decodedMappings(trace)[index]?.find(([start]) =>
        start === column
      ) ?? [];
      if (source === undefined) return found;
      // A package that was bundled itself has its own functions named __require.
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

/** Virtual modules with the exports of the modules that have already run. CommonJS keeps their bindings live. */
export function exportModules({ modules }: Linker): Record<string, string> {
  return Object.fromEntries([...modules.keys()].map((path) => [
    path + EXPORTS_ENDING,
    `module.exports = ${LINKER}.modules.get(${JSON.stringify(path)}).exports;`,
  ]));
}

/**
 * Appends a line to a module's text that registers the module. If the module is already in `modules`, returns a text
 * that refers to it instead.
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
