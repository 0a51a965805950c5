/** What the simulator takes for lost: no second node may lose anything meanwhile. */

import assert from "node:assert/strict";
import { findCoordinator } from "../../src/common/protocol/messages/10_find_coordinator.ts";
import { soundDisk } from "../simulator/disk/disk_faults.ts";
import { SmallCluster } from "./small_cluster.ts";
import { batch } from "../harness/batches.ts";

Deno.test("the simulator cuts no other replica's power until a node whose disk failed during shutdown is back in sync (seed 510169)", async () => {
  const small = new SmallCluster();
  const { cluster } = small;
  const [, other, stopped] = cluster.nodes;
  await small.createTopic(await small.start(), "t");
  await small.reach(() => cluster.isWhole);
  assert(cluster.mayEnd(other!, "power"));

  // A node loses its proof only if the sync of a partition fails before that of the metadata log has ended the process.
  await small.world.runFor(100_000);
  const [replica] = stopped!.partitions;
  assert.equal(replica!.append(batch([{ value: "v" }]), { origin: "coordinator" }).error, null);
  stopped!.machine.faults.conduct = { ...soundDisk, syncErrorChance: 1 };
  assert.equal(await small.until(replica!.log.flush()), false);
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

Deno.test("the simulator does not cut the power of the only replica of __consumer_offsets until a second replica is in sync", async () => {
  const small = new SmallCluster();
  const { cluster } = small;
  const [, late, first] = cluster.nodes;
  const client = await small.start();
  late!.stop();
  await small.reach(() => late!.state === "down");
  await small.until(client.send(findCoordinator, { key: "group", keyType: 0, coordinatorKeys: ["group"] }));
  const partitions = () => cluster.newestImage!.topics.byName.get("__consumer_offsets")?.partitions;
  await small.reach(() => partitions() !== undefined);
  assert.deepEqual(partitions()![0]!.replicas, [first!.plan.id]);
  assert(!cluster.mayEnd(first!, "power"));

  late!.start();
  await small.reach(() => partitions()!.every(({ isr }) => isr.length === 2));
  assert(cluster.mayEnd(first!, "power"));
});
