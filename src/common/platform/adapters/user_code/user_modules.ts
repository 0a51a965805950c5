/** Prepares the modules of a user's program for every bundler, so that a program behaves the same on every runtime. */

import { existsSync, readFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { dirname } from "node:path";
import { pathToFileURL } from "node:url";
import { UsageError } from "../../../core/errors.ts";
import { savedText } from "../../../core/text/text_file.ts";

/** The extensions of the files that {@link moduleText} reads. */
export const CODE_FILE = /\.([cm]?[jt]sx?|node)$/;

/**
 * For an import that the runtime resolves itself, such as a built-in module, returns the name to import. Returns null
 * if the import must be bundled.
 */
export function runtimeName(specifier: string): string | null {
  if (/^(node|bun|npm|jsr|https?):/.test(specifier)) return specifier;
  return isBuiltin(specifier) ? `node:${specifier}` : null;
}

/**
 * Matches `import.meta.NAME`. Comments and quoted strings are matched as a whole, so that an `import.meta` inside them
 * is not replaced.
 */
const META = /\/\/.*|\/\*[^]*?\*\/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|\bimport\.meta\.(\w+)/g;

/** Returns the properties of `import.meta` for a file. Includes the property names of Node, Deno and Bun. */
export function metaOf(path: string): Readonly<Record<string, string | boolean>> {
  const folder = dirname(path);
  return { url: pathToFileURL(path).href, filename: path, path, dirname: folder, dir: folder, main: false };
}

/**
 * Replaces `import.meta` properties with the values for the module's own file. The module can then find neighbouring
 * files although it runs inside a bundle.
 */
function withOwnMeta(text: string, path: string): string {
  if (!text.includes("import.meta.")) return text;
  const meta = metaOf(path);
  return text.replace(
    META,
    (found, name = "") => Object.hasOwn(meta, name) ? JSON.stringify(meta[name]) : found,
  );
}

/**
 * Defines `__dirname` and `__filename` for a module that uses them. They go on the first line, so that line numbers do
 * not change.
 */
function withOwnVariables(text: string, path: string): string {
  const variables = Object.entries({ __dirname: dirname(path), __filename: path })
    .filter(([name]) =>
      text.includes(name) && !new RegExp(`\\b${name}\\s*(=[^=]|:)|[{,]\\s*${name}\\s*}`).test(text)
    )
    .map(([name, value]) => `var ${name} = ${JSON.stringify(value)};`);
  return variables.length === 0 ? text : variables.join("") + text.replace(/^#!/, "//");
}

export function isInstalled(path: string): boolean {
  return /[/\\]node_modules[/\\]/.test(path);
}

/** Returns true if a module's source appears to use CommonJS exports. */
export function hasCommonJsExports(text: string): boolean {
  return /\bmodule\.exports\b|\bexports\.\w+\s*=|^\s*export\s*=/m.test(text);
}

/**
 * Appends `export {}` to a user's file that has `import` statements, so that Rolldown treats it as an ES module.
 *
 * Without an export, Rolldown treats the file as CommonJS if package.json has `"type": "commonjs"`, which `npm init`
 * writes. The bundle would then not wait for the file's top-level `await`.
 */
export function withModuleMark(text: string, path: string): string {
  const hasImports = /^\s*import\s*(["'{*]|\s[\w$]+\s*(,|from\b))/m.test(text);
  return hasImports && !isInstalled(path) && !hasCommonJsExports(text) ? `${text}\n;export {};` : text;
}

/**
 * Returns true for a native addon, and for the files of a package that builds a native addon. Such code cannot be
 * bundled, because it looks for its files at run time.
 */
function isNative(path: string): boolean {
  if (path.endsWith(".node")) return true;
  const folder = /^.*[/\\]node_modules[/\\](@[^/\\]+[/\\])?[^/\\]+/.exec(path)?.[0];
  return folder !== undefined && existsSync(`${folder}/binding.gyp`);
}

/**
 * Returns the source text to bundle for the module at `path`. Throws {@link UsageError} if the file cannot be bundled.
 *
 * `isPortable` means that the bundle will run on other machines, and so must not load files from this machine.
 */
export function moduleText(path: string, { isPortable }: { readonly isPortable: boolean }): string {
  if (isNative(path)) {
    if (isPortable) throw new UsageError(`${path} needs a native addon, which cannot be deployed`);
    const name = JSON.stringify(path);
    return `module.exports = require("node:module").createRequire(${name})(${name});`;
  }
  const bytes = readFileSync(path);
  const text = withOwnVariables(
    isInstalled(path) ? bytes.toString() : savedText(path, new Uint8Array(bytes)),
    path,
  );
  return isPortable ? text : withOwnMeta(text, path);
}
