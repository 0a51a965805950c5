/** Crashes: what was flushed survives, and what comes back is a prefix of what was written. */

import { runHistory } from "../../../harness/log_history.ts";
import { seeds } from "../../../harness/sample.ts";

Deno.test("random sequences of log operations and crashes lose no flushed record", async () => {
  for (const seed of seeds({ gate: 50, long: 150 })) await runHistory(seed);
});
