/** Bundles Sluice's sources and libraries into a folder of JavaScript modules. */

import { builtinModules } from "node:module";
import { join } from "node:path";
import { build, type Plugin } from "rolldown";
import { esmExternalRequirePlugin } from "rolldown/plugins";
import { root } from "../checks/check.ts";
import { buildDashboard } from "./dashboard.ts";
import { buildConstants } from "./sources.ts";

/** A plugin that supplies modules which are not files. `modules` has their texts by name. */
function supplying(modules: Readonly<Record<string, string>>): Plugin {
  const pathOf = (name: string) => join(root, `${name.replaceAll(/\W/g, "_")}.supplied.js`);
  const texts = new Map(Object.entries(modules).map(([name, text]) => [pathOf(name), text]));
  const names = new RegExp(`^(${Object.keys(modules).map(RegExp.escape).join("|")})$`);
  return {
    name: "supplied modules",
    resolveId: { filter: { id: names }, handler: pathOf },
    load: { filter: { id: /\.supplied\.js$/ }, handler: (path) => texts.get(path) },
  };
}

/**
 * Nearly every command loads much of these two layers, which would otherwise be a hundred small files. The module that
 * imports a JSON parser stays apart.
 */
const SHARED_FILES = [
  { name: "core", test: /common[\\/]core[\\/](?!.*json_syntax)/ },
  { name: "protocol", test: /common[\\/]protocol[\\/]/ },
];

interface BundleOptions {
  readonly folder: string;
  readonly plugins?: readonly Plugin[];
  /** The packages that stay outside. */
  readonly external?: readonly string[];
  /** More constants, as JavaScript by name. */
  readonly define?: Readonly<Record<string, string>>;
  /** Whether it has the broker and the commands. Otherwise modules share a file only if they always load together. */
  readonly isWholeProgram?: boolean;
}

/**
 * Writes `NAME.js` into `folder` for each entry point, and beside them what they load later. An entry point is the text
 * of a module in the root of the repository. Throws when an import cannot be resolved.
 */
export async function bundle(
  entries: Readonly<Record<string, string>>,
  { folder, plugins = [], define, external = [], isWholeProgram = false }: BundleOptions,
): Promise<void> {
  await buildDashboard();
  const names = Object.keys(entries);
  await build({
    cwd: root,
    input: Object.fromEntries(names.map((name) => [name, `sluice:${name}`])),
    // For "node", the output would call `createRequire(import.meta.url)`, which fails in a user's CommonJS bundle.
    platform: "neutral",
    resolve: {
      conditionNames: ["built", "module", "node", "import", "default"],
      mainFields: ["module", "main"],
    },
    external: [...external],
    tsconfig: false,
    moduleTypes: { ".md": "text" },
    transform: { define: { ...await buildConstants(), ...define } },
    plugins: [
      esmExternalRequirePlugin({ external: [/^(node|bun):/, ...builtinModules] }),
      supplying(Object.fromEntries(names.map((name) => [`sluice:${name}`, entries[name]!]))),
      // The script for zsh has no extension, so `moduleTypes` cannot name it.
      {
        name: "completions",
        load: (id) =>
          id.startsWith(`${root}completions/`)
            ? { code: Deno.readTextFileSync(id), moduleType: "text" }
            : null,
      },
      ...plugins,
    ],
    onLog(_, { code, message }) {
      if (code === "UNRESOLVED_IMPORT") throw new Error(message);
    },
    output: {
      dir: folder,
      // Deno needs the prefix.
      paths: (name) => builtinModules.includes(name) ? name.replace(/^(node:)?/, "node:") : name,
      entryFileNames: "[name].js",
      chunkFileNames: "[hash].js",
      codeSplitting: isWholeProgram ? { groups: SHARED_FILES } : true,
      // Node prints the source line of an uncaught error, and stack traces need the real names.
      minify: "dce-only",
      comments: { legal: true, annotation: true, jsdoc: false },
    },
  });
}
