/** Controllers that lack CPU time must not mistake their own delays for failures of brokers. */

import assert from "node:assert/strict";
import { sized } from "../harness/sample.ts";
import { DEFAULT_TIMES, LargeCluster } from "./large_cluster.ts";
import { StagedCluster } from "./staged_cluster.ts";

const BROKERS = sized({ gate: 30, long: 100 });

Deno.test(`${BROKERS} brokers keep their partitions and log no warning while the controllers are overloaded`, async () => {
  const cluster = new LargeCluster(BROKERS);
  await cluster.start();
  await cluster.createTopic();
  await cluster.staged.wait(10_000);
  assert.deepEqual((await cluster.costOf(() => cluster.overloadControllers())).warnings, []);
});

Deno.test("a controller with many short pauses does not count them toward the sessions of many late brokers", async () => {
  const ids = [2, 3, 4, 5, 6];
  const staged = new StagedCluster([["controller"], ...ids.map(() => ["broker"] as const)], {
    ...DEFAULT_TIMES,
    "gossip.enable": false,
  });
  await staged.start(1, ...ids);
  const fencedAfter = async (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      staged.pause(1, 950);
      await staged.wait(1_000);
    }
    return [...staged.cluster.newestImage!.brokers.values()].filter(({ fenced }) => fenced).length;
  };
  for (const id of ids) staged.pause(id, 600_000);
  assert.equal(await fencedAfter(20), 0);
  assert.equal(await fencedAfter(60), ids.length);
});
