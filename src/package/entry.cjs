/**
 * Finds and loads the package's code. An installed package has it built, in dist/package. The exception is a git URL
 * whose installer has not run the build script. Bun then runs the sources.
 *
 * This file is CommonJS, so that every runtime and Jest can load it, with `import` or `require`.
 */

const { existsSync } = require("node:fs");
const { join } = require("node:path");
const vm = require("node:vm");

/** The source file of each entry point. */
const SOURCES = {
  command: "main.ts",
  broker: "src/package/start_broker.ts",
  stream: "src/package/stream_library.ts",
  client: "src/package/client/client.ts",
};

const root = join(__dirname, "../..");

/** Returns the path of the file that has the code of an entry point. Throws if this runtime can run none. */
function pathOf(name) {
  const built = join(root, "dist/package", name === "client" ? "client" : "sluice", `${name}.js`);
  if (existsSync(built)) return built;
  if (process.versions.bun !== undefined) return join(root, SOURCES[name]);
  throw new Error(
    `the package in ${root} is not built, because its installer has not run the script "prepare"; ` +
      "allow that script, install the tarball of a release, or run the program with Bun",
  );
}

/**
 * Returns the exports of an entry point.
 *
 * Jest runs the modules of a test in a sandbox (a separate VM context). The sandbox lacks `import()` and has its own
 * copies of the built-in classes. The code is therefore loaded outside of the sandbox.
 */
function load(name) {
  const { createRequire } = vm.runInThisContext("process").getBuiltinModule("node:module");
  return createRequire(__filename)(pathOf(name));
}

module.exports = { SOURCES, load, pathOf };
