#!/usr/bin/env node
/** The entry point of the `sluice` command in the npm package. */

import { pathToFileURL } from "node:url";
import { pathOf } from "./entry.cjs";

await import(pathToFileURL(pathOf("command")));
