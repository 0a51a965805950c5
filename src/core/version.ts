/**
 * The version of Sluice, shown by `--version` and sent to brokers. An automated check ensures that it equals the
 * version in deno.json.
 */
export const VERSION = "0.1.0";
