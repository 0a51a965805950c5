/** Implements `connect`. The client's code is loaded only at the first call. */

let loaded;

exports.connect = async function connect(bootstrap, options) {
  loaded ??= import("../load.js").then(({ load }) => load("src/package/client/client.ts"));
  return await (await loaded).connect(bootstrap, options);
};
