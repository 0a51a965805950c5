/**
 * Modules of the runtime that a single node seldom needs. An import would load them at every start, and they would stay
 * in memory.
 */

import process from "node:process";
import { lazily } from "../../core/work/lazily.ts";

export const childProcess = lazily(() => process.getBuiltinModule("node:child_process"));
export const net = lazily(() => process.getBuiltinModule("node:net"));
export const workerThreads = lazily(() => process.getBuiltinModule("node:worker_threads"));
