#!/usr/bin/env node
/** The command `sluice` of the package. */

import { load } from "./load.js";

/** The program calls it before it bundles a file of its user. Its own bundle may be where it finds no package. */
globalThis[Symbol.for("sluice.loadBundler")] = () => import("rolldown");

await load("main.ts");
