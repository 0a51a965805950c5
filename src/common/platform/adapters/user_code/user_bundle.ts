/**
 * Bundles a user's file and its imports into one JavaScript module. Imports resolve as in an editor. Packages are found
 * through `main` or `exports`, file extensions may be omitted, and the `paths` of tsconfig.json apply. Bun has its own
 * bundler; Deno and Node use Rolldown.
 */

import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, resolve } from "node:path";
import process from "node:process";
import { stripVTControlCharacters } from "node:util";
import type * as Rolldown from "rolldown";
import { messageOf, UsageError } from "../../../core/errors.ts";
import { savedText } from "../../../core/text/text_file.ts";
import { CODE_FILE, moduleText, runtimeName, withModuleMark } from "./user_modules.ts";

export interface BundleOptions {
  /** The import name of the library module that Sluice supplies to the user's code. */
  readonly provided: string;
  /**
   * The source text of the module named in `provided`. Pass null if the bundle will run on other machines. With null,
   * the module is left out of the bundle and imported at run time.
   */
  readonly providedText: string | null;
  /** The source texts of virtual modules, keyed by absolute path. */
  readonly files?: Readonly<Record<string, string>>;
  /** Transforms the source of each module that is read from a file. */
  readonly adapt?: (path: string, text: string) => string;
}

export interface UserBundle {
  readonly code: string;
  /** The source map, as JSON. */
  readonly map: string;
  /** The folder that the source map's paths are relative to. */
  readonly folder: string;
}

/**
 * Bundles the file at `path` with its imports. Throws {@link UsageError} with the location of a syntax error or an
 * unresolved import.
 */
export function bundleUserCode(path: string, options: BundleOptions): Promise<UserBundle> {
  const { Bun: bun } = globalThis as { readonly Bun?: BunBundler };
  return bun === undefined ? bundleByRolldown(path, options) : bundleByBun(bun, path, options);
}

function sourceOf(path: string, { providedText, files, adapt }: BundleOptions): string {
  const given = files?.[path];
  if (given !== undefined) return given;
  const text = moduleText(path, { isPortable: providedText === null });
  return adapt?.(path, text) ?? text;
}

function unresolved(specifier: string): string {
  const advice = /^[./#]/.test(specifier) ? "" : "; is the package installed?";
  return `Could not resolve "${specifier}"${advice}`;
}

interface BunBundler {
  build(options: object): Promise<{
    readonly success: boolean;
    readonly logs: readonly BunMessage[];
    readonly outputs: readonly { readonly kind: string; readonly path: string; text(): Promise<string> }[];
  }>;
}

interface BunMessage {
  readonly level: string;
  readonly message: string;
  readonly specifier?: string;
  readonly position: { readonly file: string; readonly line: number; readonly column: number } | null;
}

type BunHook = (filter: object, handle: (module: { readonly path: string }) => object | undefined) => void;

async function bundleByBun(bun: BunBundler, path: string, options: BundleOptions): Promise<UserBundle> {
  const { provided, providedText } = options;
  const isPortable = providedText === null;
  const setup = (build: { readonly onResolve: BunHook; readonly onLoad: BunHook }) => {
    build.onResolve({ filter: new RegExp(`^(${provided}$|(npm|jsr):)`) }, ({ path }) => {
      return path === provided && !isPortable ? { path, namespace: "provided" } : { path, external: true };
    });
    build.onLoad({ filter: /./, namespace: "provided" }, () => ({ contents: providedText, loader: "js" }));
    build.onLoad({ filter: CODE_FILE, namespace: "file" }, ({ path }) => {
      return { contents: sourceOf(path, options), ...(path.endsWith(".node") && { loader: "js" }) };
    });
  };
  const { success, logs, outputs } = await bun.build({
    entrypoints: [path],
    ...(options.files && { files: options.files }),
    target: "node",
    format: "esm",
    sourcemap: "external",
    plugins: [{ name: "sluice", setup }],
    throw: false,
  });
  if (!success) {
    const { position, specifier, message } = logs.find(({ level }) => level === "error")!;
    const place = position === null || position.line < 1
      ? path
      : `${position.file}:${position.line}:${position.column}`;
    throw new UsageError(`${place}: ${specifier === undefined ? message : unresolved(specifier)}`);
  }
  const asset = outputs.find(({ kind }) => kind === "asset");
  if (asset !== undefined) {
    throw new UsageError(
      `${path}: cannot import ${asset.path}; expected JavaScript, TypeScript, JSON or text`,
    );
  }
  const text = (wanted: string) => outputs.find(({ kind }) => kind === wanted)!.text();
  return { code: await text("entry-point"), map: await text("sourcemap"), folder: process.cwd() };
}

/**
 * The key of a global function that loads Rolldown. Deno's executable defines this function, because only it knows
 * where its copy of Rolldown is.
 */
const loader = Symbol.for("sluice.loadBundler");

export function loadRolldown(): Promise<typeof Rolldown> {
  const { [loader]: load } = globalThis as { readonly [loader]?: () => Promise<typeof Rolldown> };
  // The module name is in a variable, so that Bun's compiler does not include Rolldown in the executable.
  const name = "rolldown";
  if (load === undefined) return import(name);
  return load().catch((error) => {
    throw unloadableBundler(error);
  });
}

/**
 * Deno's executable copies Rolldown's native addon to the temporary directory, and loads it from there. Rolldown's own
 * message blames npm, and has the system's reason as its innermost cause.
 */
function unloadableBundler(error: unknown): UsageError {
  while (error instanceof Error && error.cause instanceof Error) error = error.cause;
  return new UsageError(
    `cannot load the bundler from the temporary directory ${tmpdir()}: ${messageOf(error).split("\n")[0]}. ` +
      "If that directory is read-only or mounted noexec, set TMPDIR (TMP on Windows) to another one",
  );
}

function rolldownPlugin(options: BundleOptions): Rolldown.Plugin {
  const { provided, providedText, files = {} } = options;
  const isPortable = providedText === null;
  return {
    name: "sluice",
    resolveId(specifier) {
      if (specifier === provided) return { id: provided, external: isPortable };
      if (Object.hasOwn(files, specifier)) return specifier;
      const id = runtimeName(specifier);
      return id === null ? null : { id, external: true };
    },
    load(id) {
      if (id === provided) return providedText;
      if (id.startsWith("\0") || id.endsWith(".json")) return null;
      if (!CODE_FILE.test(id)) {
        return { code: savedText(id, new Uint8Array(readFileSync(id))), moduleType: "text" };
      }
      return {
        code: withModuleMark(sourceOf(id, options), id),
        ...(id.endsWith(".node") && { moduleType: "js" }),
      };
    },
  };
}

/**
 * Converts a Rolldown error to a UsageError with its location and first line. The other lines only show an excerpt of
 * the source.
 */
function rolldownError({ code, id, loc, exporter, message }: Rolldown.RolldownLog, path: string): UsageError {
  const file = resolve(dirname(path), id ?? path);
  const place = loc === undefined ? file : `${file}:${loc.line}:${loc.column + 1}`;
  const reason = stripVTControlCharacters(message).split("\n")[0]!.replace(/^\[\w+\] (Error: )?/, "");
  return new UsageError(
    `${place}: ${code === "UNRESOLVED_IMPORT" && exporter ? unresolved(exporter) : reason}`,
  );
}

async function bundleByRolldown(path: string, options: BundleOptions): Promise<UserBundle> {
  const { build } = await loadRolldown();
  const folder = dirname(path);
  const missing: Rolldown.RolldownLog[] = [];
  const { output: [{ code, map, imports }] } = await build({
    input: path,
    cwd: folder,
    platform: "node",
    tsconfig: true,
    plugins: [rolldownPlugin(options)],
    onLog: (_, log) => void (log.code === "UNRESOLVED_IMPORT" && missing.push(log)),
    write: false,
    output: { dir: folder, format: "esm", codeSplitting: false, sourcemap: "hidden" },
  }).catch((error: { readonly errors?: readonly Rolldown.RolldownLog[] }) => {
    throw rolldownError(error.errors?.[0] ?? { message: messageOf(error) }, path);
  });
  // Many packages try to load optional dependencies that are not installed. So a missing package is an error only if
  // the finished bundle still imports it.
  const needed = missing.find(({ exporter }) => imports.includes(exporter ?? ""));
  if (needed !== undefined) throw rolldownError(needed, path);
  return { code, map: map?.toString() ?? EMPTY_MAP, folder };
}

/** The source map of a file without code, for which Rolldown makes none. */
const EMPTY_MAP = JSON.stringify({ version: 3, sources: [], names: [], mappings: "" });
