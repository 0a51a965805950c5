#!/usr/bin/env node
/** The entry point of the `sluice` command in the npm package. */

import module from "node:module";
import { pathToFileURL } from "node:url";
import { pathOf } from "./entry.cjs";

// Keeps the compiled code for the next start. Deno lacks this function.
module.enableCompileCache?.();
await import(pathToFileURL(pathOf("command")));
