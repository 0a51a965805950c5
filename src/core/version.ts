/**
 * The version of Sluice, shown by `--version` and sent to brokers. The gate keeps it equal to the version in deno.json.
 */
export const VERSION = "0.1.0";
