/**
 * `sluice/stream` for `require`, as Jest uses it. It is the same library that stream.js imports, and is loaded outside
 * of Jest's context, as in index.cjs.
 */

const vm = require("node:vm");

const outer = vm.runInThisContext("process");
const load = outer.getBuiltinModule("node:module").createRequire(__filename);

/** `require` cannot wait for the bundle, so another process makes it. */
function bundled() {
  const script = load.resolve("./stream_bundle.js");
  const words = outer.versions.deno === undefined ? [script] : ["run", "-A", script];
  const path = load("node:child_process").execFileSync(outer.execPath, words, { encoding: "utf8" });
  load("./older_node.js");
  return path;
}

module.exports = { ...load(outer.versions.bun === undefined ? bundled() : "../stream/index.ts") };
