/** An idle cluster does little, and is as quick afterwards as before. */

import assert from "node:assert/strict";
import { trimPartitions } from "../../src/client/admin/topics.ts";
import { DEFAULT_TIMES } from "./large_cluster.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";

const RECORD = [{ key: "k", value: "v" }];

async function quietCluster(records: number): Promise<StagedCluster> {
  const staged = new StagedCluster([BOTH, BOTH, BOTH], DEFAULT_TIMES, { lines: 100_000 });
  await staged.start();
  await staged.createTopic("t", [1, 2, 3]);
  for (let count = 0; count < records; count++) await staged.write("t", RECORD);
  await staged.wait(22_000);
  return staged;
}

// A partition is forwarded once it has had records.
for (const [mode, records] of [["fetched", 0], ["forwarded", 5]] as const) {
  Deno.test(`an idle cluster syncs no file, and its followers rarely contact their leader (${mode})`, async () => {
    const staged = await quietCluster(records);
    const count = (pattern: RegExp) => staged.transcript.lines().filter((line) => pattern.test(line)).length;
    const counts = () => ({ syncs: count(/ sync \//), requests: count(/> 10\.0\.0\.1:9092 /) });
    const before = counts();
    await staged.wait(30_000);
    assert.ok(before.syncs > 0);
    assert.deepEqual(counts(), { syncs: before.syncs, requests: before.requests + 8 });
  });

  Deno.test(`the first record after a quiet period is replicated at once, and its high watermark soon (${mode})`, async () => {
    const staged = await quietCluster(records);
    const startUs = staged.world.scheduler.nowUs;
    await staged.write("t", RECORD);
    assert.ok(staged.world.scheduler.nowUs - startUs < 10_000);
    await staged.wait(600);
    assert.deepEqual(
      [1, 2, 3].map((id) => staged.replica(id, "t")!.highWatermark),
      Array(3).fill(records + 1),
    );
  });

  Deno.test(`a follower that was fenced during a quiet period soon rejoins the ISR (${mode})`, async () => {
    const staged = await quietCluster(records);
    const follower = staged.cluster.activeController!.plan.id === 2 ? 3 : 2;
    await staged.wait(1_500);
    staged.pause(follower, 2_000);
    await staged.wait(2_000);
    assert.equal(staged.cluster.isWhole, false);
    await staged.wait(1_000);
    assert.deepEqual(staged.cluster.lagging, []);
  });
}

Deno.test("each replica removes a segment that was trimmed completely before it rolled", async () => {
  const staged = new StagedCluster([BOTH, BOTH, BOTH]);
  await staged.start();
  await staged.createTopic("t", [1, 2, 3], { "segment.ms": "2000" });
  await staged.write("t", RECORD);
  await staged.withClient((client) => trimPartitions(client, [{ topic: "t", partition: 0, offset: 1 }]));
  await staged.wait(5_000);
  assert.deepEqual([1, 2, 3].map((id) => staged.replica(id, "t")!.log.sizeBytes), [0, 0, 0]);
});
