/**
 * `node scripts/build/npm_hooks.js HOOK`: the scripts of package.json. A package manager runs them when it packs a clone
 * or installs a git URL. They are JavaScript, because Node is all that it has.
 */

import { execSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";

const root = fs.realpathSync(fileURLToPath(new URL("../../", import.meta.url)));

/**
 * npm passes its options to scripts in the environment, where npx would apply them to its own installation of Deno.
 * With `--global`, that installation fails, and leaves a cache entry that breaks every later `npx deno`.
 */
const NPX_OPTIONS = [
  "--global=false",
  "--location=project",
  "--dry-run=false",
  "--package-lock-only=false",
  "--bin-links=true",
  "--include=optional",
  "--package=deno@2.9.11",
].join(" ");

function build() {
  // The standard output of `npm pack` is the name of the tarball.
  execSync(`npx -y ${NPX_OPTIONS} deno task --quiet build`, { cwd: root, stdio: ["ignore", 2, 2] });
}

/**
 * Undoes a fault of `npm install --global GIT-URL`. To prepare its temporary clone, npm starts a second npm there. That
 * one inherits `--global`, and replaces the package's folder with a link to the clone. The first npm then unpacks the
 * package through this link, and removes the clone.
 *
 * Dependencies that the first npm unpacks meanwhile would be lost, too. `bundleDependencies` in package.json therefore
 * has a name that no package can have: npm unpacks a package with this field before all others.
 */
function unlinkClone() {
  const { npm_config_global_prefix: prefix, _PACOTE_NO_PREPARE_: isSecondNpm } = process.env;
  if (prefix === undefined || isSecondNpm || !/[/\\]_cacache[/\\]tmp[/\\]git-clone/.test(root)) return;
  const folder = join(prefix, process.platform === "win32" ? "" : "lib", "node_modules/sluice");
  if (!fs.existsSync(folder) || fs.realpathSync(folder) !== root) return;
  fs.rmSync(folder);
  fs.mkdirSync(folder);
}

/**
 * package.json lists the libraries as dependencies, because Bun runs the sources of a git URL. A tarball has them inside
 * its built code. While it is packed they are therefore dependencies for development, which nobody has to install.
 *
 * The tarball of `npm pack` is already built, so it also omits `prepare`, about which npm would warn at installation.
 * An installation from a git URL keeps that script, because it needs `unlinkClone`.
 */
function writeManifest({ areBundled }) {
  const path = join(root, "package.json");
  const { dependencies, devDependencies, ...manifest } = JSON.parse(fs.readFileSync(path, "utf8"));
  manifest.scripts = { prepare: "node scripts/build/npm_hooks.js prepare", ...manifest.scripts };
  if (areBundled && ["pack", "publish"].includes(process.env.npm_command)) delete manifest.scripts.prepare;
  const all = Object.fromEntries(Object.entries({ ...dependencies, ...devDependencies }).sort());
  // The bundler for users' stream programs has native code, so the built code cannot contain it.
  const { rolldown, ...bundled } = all;
  const lists = areBundled ? { dependencies: { rolldown }, devDependencies: bundled } : { dependencies: all };
  const unfinished = join(root, `dist/package.json.${process.pid}`);
  fs.writeFileSync(unfinished, `${JSON.stringify({ ...manifest, ...lists }, null, 2)}\n`);
  fs.renameSync(unfinished, path);
}

const HOOKS = {
  prepare() {
    build();
    unlinkClone();
  },
  prepack() {
    build();
    writeManifest({ areBundled: true });
  },
  postpack: () => writeManifest({ areBundled: false }),
};

HOOKS[process.argv[2]]();
