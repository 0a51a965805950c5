/**
 * The main entry point of the package. It is CommonJS, so that every runtime and Jest can load it, with `import` or
 * `require`.
 *
 * Jest runs the modules of a test in a sandbox (a separate VM context). The sandbox lacks `import()` and has its own
 * copies of the built-in classes. The broker is therefore loaded outside of the sandbox.
 */

const vm = require("node:vm");

const { createRequire } = vm.runInThisContext("process").getBuiltinModule("node:module");

exports.startBroker = createRequire(__filename)("./broker.cjs").startBroker;
