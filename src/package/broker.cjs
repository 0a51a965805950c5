/** Implements `startBroker`. The broker's code is loaded only at the first call. */

exports.startBroker = async function startBroker(options) {
  const { load } = await import("./load.js");
  const program = await load("src/package/start_broker.ts");
  return await program.startBroker(options);
};
