#!/usr/bin/env node
/** The entry point of the `sluice` command in the npm package. */

import { load } from "./load.js";

/**
 * Sluice calls this function to load the bundler before it bundles a user's file. The import must be in this file,
 * because Sluice's own bundle may be in a cache folder from which `rolldown` cannot be resolved.
 */
globalThis[Symbol.for("sluice.loadBundler")] = () => import("rolldown");

await load("main.ts");
