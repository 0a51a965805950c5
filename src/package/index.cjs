/** The main entry point of the package. The broker's code is loaded only at the first call. */

const { load } = require("./entry.cjs");

exports.startBroker = async function startBroker(options) {
  return await load("broker").startBroker(options);
};
