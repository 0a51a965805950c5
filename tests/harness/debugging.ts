/** Loaded before every test file. */

import * as fc from "fast-check";
import { debugging } from "../../src/common/core/debugging.ts";
import { TEST_SEED } from "./sample.ts";

fc.configureGlobal({ seed: TEST_SEED });
debugging.overwritesRequests = true;
// No test, nor a process that it starts, may ask the machine that it runs on for credentials.
Deno.env.set("AWS_EC2_METADATA_DISABLED", "true");
