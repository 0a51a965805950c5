/**
 * The CommonJS entry point of `sluice/stream`, for `require` and Jest. It exports the same library as stream.js. The
 * library is loaded outside of Jest's sandbox; index.cjs explains why.
 */

const vm = require("node:vm");

const outer = vm.runInThisContext("process");
const load = outer.getBuiltinModule("node:module").createRequire(__filename);

/**
 * Returns the path of the bundled library. Bundling is asynchronous and `require` is synchronous, so a child process
 * builds the bundle while this process blocks.
 */
function bundled() {
  const script = load.resolve("./stream_bundle.js");
  const words = outer.versions.deno === undefined ? [script] : ["run", "-A", script];
  const path = load("node:child_process").execFileSync(outer.execPath, words, { encoding: "utf8" });
  load("./older_node.js");
  return path;
}

module.exports = { ...load(outer.versions.bun === undefined ? bundled() : "../stream/index.ts") };
