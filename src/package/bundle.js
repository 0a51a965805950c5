/**
 * The program as a bundle in JavaScript. Stripping the types of all sources takes longer than most commands, so the
 * first start does it once and keeps the result: within the package where that can be written, else in the user's cache.
 */

import { createHash } from "node:crypto";
import fs from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../", import.meta.url));

/** How many bundles stay in a cache: three of each entry. A broker that still runs may load more of an older one. */
const KEPT_BUNDLES = 12;

function caches() {
  const { XDG_CACHE_HOME, LOCALAPPDATA } = process.env;
  const ofUser = XDG_CACHE_HOME || LOCALAPPDATA || join(homedir(), ".cache");
  return [join(root, "node_modules/.cache/sluice"), join(ofUser, "sluice/bundles")];
}

/**
 * Differs when any source was written anew. Package managers and archives set times of modification as they like, so
 * the time of change counts, which only the system sets.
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

/** Whether a folder exists and belongs to somebody whose code this process runs anyway. */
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

/** Makes a bundle, unless another process is faster; whether there is one then. */
async function make(folder, source) {
  let unfinished = null;
  try {
    fs.mkdirSync(dirname(folder), { recursive: true });
    unfinished = fs.mkdtempSync(`${folder}-`);
    // mkdtemp lets only its own user in.
    fs.chmodSync(unfinished, 0o755);
    // The command is worth a small bundle with its libraries. A test would wait for that, so the other entries import
    // their libraries where they can find them: within the package.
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

/** The folder of the bundle of one entry, in which `main.ts` is `main.ts.mjs`; null where none can be made or kept. */
export async function bundleFolder(source) {
  const name = version(source);
  const folders = caches().map((cache) => join(cache, name));
  for (const folder of folders) if (isTrusted(folder)) return folder;
  for (const folder of folders) if (await make(folder, source)) return folder;
  return null;
}
