/** A single controller that is restored from a backup, and makes changes before its broker returns. */

import assert from "node:assert/strict";
import { place } from "../simulator/disk/copies.ts";
import type { Directory } from "../simulator/disk/directory.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";

async function withRestoredController(lostEpochs: number, newTopics: number): Promise<StagedCluster> {
  const staged = new StagedCluster([BOTH, ["broker"]]);
  await staged.start();
  await staged.createTopic("old", [2]);
  await staged.write("old", [{ key: "a", value: "1" }]);
  await staged.stop(2, 1);
  const backup = staged.backUp(1);
  for (let count = 0; count < lostEpochs; count++) {
    await staged.start();
    await staged.createTopic(`lost${count}`, [2]);
    await staged.wait(2000);
    await staged.stop(2, 1);
  }
  staged.restore(1, backup);
  await staged.start(1);
  for (let count = 0; count < newTopics; count++) await staged.createTopic(`other${count}`, [1]);
  return staged;
}

for (const lostEpochs of [1, 3]) {
  for (const newTopics of [0, 3, 25]) {
    Deno.test(`a broker stops beside an old controller (${lostEpochs} epochs, ${newTopics} new topics)`, async () => {
      const { world, cluster } = await withRestoredController(lostEpochs, newTopics);
      cluster.node(2)!.start();
      await world.runFor(10e6);
      assert.match(JSON.stringify(world.findings.first), /the active controller is missing metadata records/);
    });
  }

  Deno.test(`a broker that has discarded its metadata follows an old controller (${lostEpochs} epochs)`, async () => {
    const staged = await withRestoredController(lostEpochs, 25);
    const data = staged.node(2).machine.medium.entryAt("/data") as Directory;
    for (const name of ["__cluster_metadata-0", ".sluice_committed"]) place(data, name, null);
    staged.node(2).machine.wasDamaged = true;
    await staged.start(2);
    assert.deepEqual([...(await staged.read("old")).values()], ["a=1"]);
  });
}
