/** What the simulator takes for lost: no second node may lose anything meanwhile. */

import assert from "node:assert/strict";
import { soundDisk } from "../simulator/disk/disk_faults.ts";
import { SmallCluster } from "./small_cluster.ts";

Deno.test("a node whose disk fails while it stops counts as one that lacks something until it is in sync (seed 510169)", async () => {
  const small = new SmallCluster();
  const { cluster } = small;
  const [, other, stopped] = cluster.nodes;
  await small.createTopic(await small.start(), "t");
  await small.reach(() => cluster.isWhole);
  assert(cluster.mayEnd(other!, "power"));

  stopped!.machine.faults.conduct = { ...soundDisk, syncErrorChance: 1 };
  stopped!.stop();
  await small.reach(() => stopped!.state === "down");
  stopped!.machine.faults.conduct = soundDisk;
  assert(!cluster.mayEnd(other!, "power"));

  small.setLinkCut(other!.machine.host, stopped!.machine.host, true);
  stopped!.start();
  await small.reach(() => stopped!.state === "up" && cluster.isRegistered(stopped!));
  assert(!cluster.mayEnd(other!, "power"), "what the new process can prove says nothing of the last one");

  small.setLinkCut(other!.machine.host, stopped!.machine.host, false);
  await small.reach(() => cluster.isWhole);
  assert(cluster.mayEnd(other!, "power"));
});
