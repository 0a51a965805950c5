/** The shipped client, in clusters that fail. */

import { seeds } from "../harness/sample.ts";
import { passes } from "./passes.ts";

Deno.test("simulated applications that produce, consume and copy records with sluice/client violate no delivery guarantee", async () => {
  for (const seed of seeds({ gate: 2, long: 6 })) {
    await passes({ seed, seconds: 10, nodes: 1 + 2 * (seed % 2), clients: "library" });
  }
});

Deno.test("an aborted record is dropped although its batch was split before it left", () =>
  passes({ seed: 35, seconds: 10, clients: "library", exactly: ["partition", "pause"] }));

Deno.test("after the faults of a seed, producers, consumers and a follower move their backlogs over slow links in time", async () => {
  for (const seed of seeds({ gate: 1, long: 6 })) {
    await passes({ seed, seconds: 2, nodes: 3, backlogs: true });
  }
});
