/** A cluster survives the procedures of the manual, and mistakes in them. `deno task long` runs more seeds. */

import { seeds } from "../harness/sample.ts";
import { passes } from "./passes.ts";

Deno.test("an operator who follows the advice after a mistake ends with one healthy cluster and all records", async () => {
  for (const seed of seeds({ gate: 6, long: 30 })) {
    await passes({ seed, seconds: 0, nodes: 3 + seed % 3, operator: true });
  }
});
