/**
 * Makes Node.js and Deno load the parts of a bundle with `require` instead of `import()`. They remember a failed `import()`
 * for good, so a part that was first needed while the process had no file descriptor left would never work. `require`
 * remembers no failure, and needs only one descriptor at a time.
 */

import type { Plugin } from "rolldown";

/** The first `await` lets the calling module finish its evaluation, as `import()` does. */
const LOADER = `
async function __loadPart(path) {
  const { process } = globalThis;
  if ("Bun" in globalThis) return await import(path);
  await null;
  return process.getBuiltinModule("node:module").createRequire(import.meta.url)(path);
}
`;

export const lateModules: Plugin = {
  name: "late modules",
  generateBundle(_, files) {
    for (const chunk of Object.values(files)) {
      if (chunk.type !== "chunk") continue;
      const code = chunk.dynamicImports.filter((name) => name in files).reduce(
        (text, name) => text.replaceAll(`import("./${name}")`, `__loadPart("./${name}")`),
        chunk.code,
      );
      if (code !== chunk.code) chunk.code = code + LOADER;
    }
  },
};
