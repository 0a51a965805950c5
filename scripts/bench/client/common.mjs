/** The common parts of the programs that main.ts runs on Node, because Confluent's client loads only there. */

import { createRequire } from "node:module";
import process from "node:process";

/** Finds the packages of this repository, and those in NODE_PATH. */
export const requirePackage = createRequire(import.meta.url);
export const { connect } = requirePackage("../../../src/package/client/index.cjs");
export const VALUE = "v".repeat(100);
const PER_CALL = 500;

/** The microseconds of this process, with all its threads, for each of `count` records. */
export async function processorUs(count, run) {
  const before = process.cpuUsage();
  await run();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / count;
}

/** Calls `send` with lists of records, until it has got `count` of them. */
export async function fill(count, send) {
  for (let sent = 0; sent < count; sent += PER_CALL) {
    const length = Math.min(PER_CALL, count - sent);
    await send(Array.from({ length }, (_, index) => ({ key: `k${sent + index}`, value: VALUE })));
  }
}
