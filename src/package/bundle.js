/**
 * Builds and caches a JavaScript bundle of Sluice's TypeScript sources. Removing the types from all sources takes
 * longer than most commands run, so it is done only at the first start. The bundle is stored inside the package if that
 * folder is writable, and in the user's cache folder otherwise.
 */

import { createHash } from "node:crypto";
import fs from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../", import.meta.url));

/**
 * The number of bundles that a cache keeps: about three versions of each entry point. Old bundles are kept because a
 * running broker may still load more files from its bundle.
 */
const KEPT_BUNDLES = 12;

function caches() {
  const { XDG_CACHE_HOME, LOCALAPPDATA } = process.env;
  const ofUser = XDG_CACHE_HOME || LOCALAPPDATA || join(homedir(), ".cache");
  return [join(root, "node_modules/.cache/sluice"), join(ofUser, "sluice/bundles")];
}

/**
 * Returns a cache key for the entry point `source`. The key changes whenever any source file is rewritten. It uses each
 * file's ctime, which only the operating system sets. The mtime is unreliable, because package managers and archives
 * set it to arbitrary values.
 */
function version(source) {
  const seen = [source];
  const look = (path) => {
    const { size, ctimeMs } = fs.statSync(path);
    seen.push(path, size, ctimeMs);
  };
  const lookInto = (folder) => {
    for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
      if (entry.isDirectory()) lookInto(`${folder}/${entry.name}`);
      else look(`${folder}/${entry.name}`);
    }
  };
  look(`${root}package.json`);
  look(`${root}main.ts`);
  lookInto(`${root}src`);
  return createHash("sha256").update(seen.join("\n")).digest("hex").slice(0, 32);
}

/**
 * Returns whether a folder exists and its code is safe to run. The folder's owner must be the current user or the owner
 * of this package.
 */
function isTrusted(folder) {
  try {
    return [process.getuid?.(), fs.statSync(root).uid].includes(fs.statSync(folder).uid);
  } catch {
    return false;
  }
}

function removeOld(cache) {
  const madeMs = (path) => fs.statSync(path).mtimeMs;
  const bundles = fs.readdirSync(cache).map((name) => join(cache, name)).sort((a, b) =>
    madeMs(b) - madeMs(a)
  );
  for (const path of bundles.slice(KEPT_BUNDLES)) fs.rmSync(path, { recursive: true, force: true });
}

/**
 * Builds the bundle of `source` in `folder`. Returns whether the folder holds a usable bundle afterwards. That bundle
 * may come from another process that finished first.
 */
async function make(folder, source) {
  let unfinished = null;
  try {
    fs.mkdirSync(dirname(folder), { recursive: true });
    unfinished = fs.mkdtempSync(`${folder}-`);
    // mkdtemp creates a folder that only its owner can read, but other users need the bundle too.
    fs.chmodSync(unfinished, 0o755);
    // The bundle of the `sluice` command is minified and includes its libraries. That takes time, and tests should not
    // wait for it. The other entry points are therefore not minified. They also leave the libraries out if the bundle
    // is stored inside the package, where imports can find the libraries.
    const minify = source === "main.ts";
    const external = !minify && folder.startsWith(root) ? [/^@?[a-z][\w.-]*(\/|$)/] : [];
    const { build } = await import("rolldown");
    await build({
      cwd: root,
      input: { [source]: join(root, source) },
      external,
      platform: "node",
      tsconfig: false,
      moduleTypes: { ".md": "text" },
      logLevel: "silent",
      output: { dir: unfinished, entryFileNames: "[name].mjs", chunkFileNames: "[hash].mjs", minify },
    });
    fs.renameSync(unfinished, folder);
    removeOld(dirname(folder));
  } catch {
    if (unfinished !== null) fs.rmSync(unfinished, { recursive: true, force: true });
  }
  return isTrusted(folder);
}

/**
 * Returns the folder with the bundle of the entry point `source`, and builds the bundle if needed. The bundled file has
 * the suffix `.mjs`, such as `main.ts.mjs`. Returns null if no bundle can be built or stored.
 */
export async function bundleFolder(source) {
  const name = version(source);
  const folders = caches().map((cache) => join(cache, name));
  for (const folder of folders) if (isTrusted(folder)) return folder;
  for (const folder of folders) if (await make(folder, source)) return folder;
  return null;
}
