/**
 * The entry point of `sluice/client`, for `import` and `require`. The client is loaded outside of Jest's sandbox;
 * ../index.cjs explains why.
 */

const vm = require("node:vm");

const { createRequire } = vm.runInThisContext("process").getBuiltinModule("node:module");

exports.connect = createRequire(__filename)("./loader.cjs").connect;

/**
 * Checks the error's name instead of using `instanceof`, because Jest's sandbox and the client do not share their
 * classes.
 */
exports.isKafkaError = (error) => error?.name === "KafkaError";
