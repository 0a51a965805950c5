/** The entry point of `sluice/stream` for `require` and Jest. */

module.exports = { ...require("./entry.cjs").load("stream") };
