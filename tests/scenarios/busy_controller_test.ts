/** Controllers that lack CPU time must not mistake their own delays for failures of brokers. */

import assert from "node:assert/strict";
import { sized } from "../harness/sample.ts";
import { DEFAULT_TIMES, LargeCluster } from "./large_cluster.ts";
import { StagedCluster } from "./staged_cluster.ts";

const BROKERS = sized({ gate: 30, long: 100 });
const STARVED_MS = 90_000;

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

/** Stops and resumes nodes for `STARVED_MS`. Each node's cycle begins `shiftMs` after that of the node before it. */
function runRarely(
  staged: StagedCluster,
  ids: readonly number[],
  { stopMs, runMs, shiftMs }: Record<"stopMs" | "runMs" | "shiftMs", number>,
): void {
  const { scheduler } = staged.world;
  ids.forEach((id, at) => {
    for (let startMs = at * shiftMs; startMs < STARVED_MS; startMs += stopMs + runMs) {
      // All resume together. A leader that stayed stopped while the others run would rightly be replaced.
      const pauseMs = Math.min(stopMs, STARVED_MS - startMs);
      scheduler.after(1000 * startMs, "preempt", null, () => staged.pause(id, pauseMs));
    }
  });
}

for (
  const cycle of [
    { stopMs: 2_700, runMs: 300, shiftMs: 0 },
    { stopMs: 2_700, runMs: 300, shiftMs: 1_000 },
    { stopMs: 1_800, runMs: 200, shiftMs: 700 },
    { stopMs: 900, runMs: 100, shiftMs: 330 },
  ]
) {
  Deno.test(`controllers that run for a tenth of the time keep their leader and create a topic: ${JSON.stringify(cycle)}`, async () => {
    const cluster = new LargeCluster(6);
    const { staged } = cluster;
    await cluster.start();
    await cluster.createTopic();
    await staged.wait(10_000);
    const warnings = staged.collectWarnings();
    runRarely(staged, [1, 2, 3], cycle);
    // The first controller stops while the others still run, so they may rightly replace it.
    await staged.wait(20_000);
    const epochs = () => [1, 2, 3].map((id) => staged.node(id).parts!.quorum.leadership.leaderEpoch);
    const before = epochs();
    await staged.createTopic("late", [4, 5]);
    await staged.leaderOf("late");
    await staged.wait(STARVED_MS);
    assert.deepEqual({ epochs: epochs(), warnings }, { epochs: before, warnings: [] });
  });
}

Deno.test("a broker that freezes while the quorum has no majority is fenced soon after the next election", async () => {
  const cluster = new LargeCluster(6);
  const { staged } = cluster;
  await cluster.start();
  await staged.wait(10_000);
  for (const id of [2, 3]) staged.pause(id, 30_000);
  await staged.wait(5_000);
  staged.pause(4, 600_000);
  await staged.wait(25_000);
  await staged.reach(() => staged.cluster.activeController !== undefined);
  await staged.wait(3_000);
  const brokers = [...staged.cluster.newestImage!.brokers.values()];
  assert.deepEqual(brokers.filter(({ fenced }) => fenced).map(({ id }) => id), [4]);
});
