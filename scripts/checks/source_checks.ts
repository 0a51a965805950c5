/**
 * The checks that share the syntax trees of the sources. They compute for about a minute without yielding, so they run
 * on a worker thread. On the main thread they would keep other checks and tests from starting.
 */

import { on, once } from "node:events";
import { parentPort, Worker } from "node:worker_threads";
import { bannedApiCheck } from "./banned_apis.ts";
import type { Check, Outcome } from "./check.ts";
import { configUseCheck } from "./config_use.ts";
import { exportCheck } from "./exports.ts";
import { floatingPromiseCheck } from "./floating_promises.ts";
import { layerCheck } from "./layers.ts";
import { terminologyCheck } from "./terminology.ts";

const CHECKS: readonly Check[] = [
  layerCheck,
  exportCheck,
  bannedApiCheck,
  configUseCheck,
  floatingPromiseCheck,
  terminologyCheck,
];

let worker: Worker | undefined;

async function runOnWorker(index: number): Promise<Outcome> {
  worker ??= new Worker(new URL(import.meta.url));
  worker.postMessage(index);
  const [outcome] = await once(worker, "message");
  return outcome;
}

/** Run these checks one after the other. Their thread lives until `Deno.exit`. */
export const sourceChecks: readonly Check[] = CHECKS.map((check, index) => ({
  ...check,
  run: () => runOnWorker(index),
}));

if (parentPort !== null) {
  for await (const [index] of on(parentPort, "message")) parentPort.postMessage(await CHECKS[index]!.run());
}
