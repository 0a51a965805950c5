/** `sluice/client` for `import` and `require`. The client is loaded outside of Jest's context, as in ../index.cjs. */

const vm = require("node:vm");

const { createRequire } = vm.runInThisContext("process").getBuiltinModule("node:module");

exports.connect = createRequire(__filename)("./loader.cjs").connect;

/** By name, because Jest has other classes than the client. */
exports.isKafkaError = (error) => error?.name === "KafkaError";
