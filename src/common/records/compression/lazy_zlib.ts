/** Loads node:zlib at its first use. On Bun it touches 3 MiB, and most commands and many brokers compress nothing. */

import process from "node:process";
import { lazily } from "../../core/work/lazily.ts";

export const zlib = lazily(() => process.getBuiltinModule("node:zlib"));
