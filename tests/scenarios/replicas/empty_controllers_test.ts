/** Controllers that lost their metadata get it from the others. */

import assert from "node:assert/strict";
import { place } from "../../simulator/disk/copies.ts";
import type { Directory } from "../../simulator/disk/directory.ts";
import { BOTH, StagedCluster } from "../staged_cluster.ts";
import { fill } from "../two_replicas.ts";

Deno.test("two controllers with wiped disks do not form a new cluster while the third controller still has the metadata", async () => {
  const staged = new StagedCluster([BOTH, BOTH, BOTH]);
  await staged.start();
  await staged.createTopic("t", [1, 2, 3]);
  await fill(staged, 1);
  await staged.wait(2000);
  for (const node of [staged.node(1), staged.node(2)]) {
    node.crash("power");
    node.wipe();
    node.start();
  }
  await staged.wait(30_000);
  assert.equal(staged.node(3).state, "up");
  for (const { state, image } of staged.cluster.nodes) {
    assert(state !== "up" || image!.topics.byName.has("t"));
  }
});

Deno.test("two empty controllers elect no leader until the third voter runs", async () => {
  const staged = new StagedCluster([BOTH, BOTH, BOTH]);
  for (const id of [1, 2]) staged.node(id).start();
  await staged.wait(120_000);
  assert.equal(staged.cluster.activeController, undefined);
  await staged.start();
  assert.notEqual(staged.cluster.activeController, undefined);
});

Deno.test("a controller that has lost all its metadata snapshots recovers the metadata from the other controllers", async () => {
  const staged = new StagedCluster([BOTH, BOTH, BOTH], {
    "metadata.log.max.record.bytes.between.snapshots": 500,
    "internal.metadata.log.segment.bytes": 2000,
  });
  await staged.start();
  for (let count = 0; staged.node(1).parts!.quorum.logStartOffset < 60; count++) {
    await staged.createTopic(`t${count}`, [1, 2, 3]);
  }
  await staged.stop(1);
  const directory = staged.node(1).machine.medium.entryAt("/data/__cluster_metadata-0") as Directory;
  for (const [name] of directory.entries()) if (name.endsWith(".checkpoint")) place(directory, name, null);
  await staged.start();
  await staged.preferLeaders();
  assert(staged.node(1).image!.topics.byName.has("t0"));
});
