/** A leader that stops or is moved away gives up no record that its successor lacks. */

import assert from "node:assert/strict";
import { reportedMissing } from "../../../src/engine/broker/repair/corrupt_replicas.ts";
import { alterPartitionReassignments } from "../../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import { batch } from "../../harness/batches.ts";
import { place } from "../../simulator/disk/copies.ts";
import { BOTH, SMALL_SEGMENTS, StagedCluster, tableOf } from "../staged_cluster.ts";
import { fill, hasLog, reassign, twoReplicas } from "../two_replicas.ts";
import { harmRunning, logOf, removeSegment, withLostSegment } from "./steps.ts";

for (const isFull of [false, true]) {
  Deno.test(`expired segments are not reported as lost after a crash${isFull ? " on a full disk" : ""}, without a saved segment list`, async () => {
    const staged = new StagedCluster([BOTH]);
    await staged.start();
    await staged.createTopic("t", [1], SMALL_SEGMENTS);
    await fill(staged, 30);
    await staged.wait(6000);
    const { log } = await staged.leaderOf("t");
    const { medium } = staged.node(1).machine;
    const { capacityBytes } = medium;
    if (isFull) medium.capacityBytes = 0;
    log.expireTo(log.segments.list[2]!.baseOffset, 0);
    await staged.wait(100);
    staged.node(1).crash("process");
    medium.capacityBytes = capacityBytes;
    place(logOf(medium.root), ".sluice_inventory", null);
    await staged.start();
    const next = await staged.leaderOf("t");
    assert.deepEqual([next.log.logStartOffset, reportedMissing(next)], [log.logStartOffset, []]);
  });
}

Deno.test("a stopping leader does not hand leadership to a replica that has just lost power, so no acknowledged offset is reused", async () => {
  const staged = await twoReplicas({});
  await staged.wait(2000);
  const flushed = staged.backUp(2);
  await fill(staged, 5);
  staged.node(2).crash("power");
  staged.restore(2, flushed);
  staged.node(1).stop();
  await staged.wait(100);
  await staged.start(2);
  await staged.reach(() => staged.node(1).state === "down");
  await staged.wait(1000);
  staged.node(1).start();
  assert.equal(await staged.write("t", [{ value: "next" }]), 5);
});

for (const isWiped of [true, false]) {
  Deno.test(`a broker that returns ${isWiped ? "empty" : "behind"} after a power failure reports its replica as catching up until it is in sync`, async () => {
    const staged = await twoReplicas();
    await fill(staged, 5);
    staged.node(2).crash("power");
    if (isWiped) staged.node(2).wipe();
    await fill(staged, 5);
    const links = staged.world.fabric.linksBetween("10.0.0.1", "10.0.0.2");
    for (const link of links) link.cut = true;
    await staged.start();
    await staged.wait(1000);
    assert(staged.replica(2, "t")!.isCatchingUp);
    for (const link of links) link.cut = false;
    await staged.reach(() => !staged.replica(2, "t")!.isCatchingUp);
    assert.equal(staged.replica(2, "t")!.log.logEndOffset, 10);
  });
}

Deno.test("a leader that is reassigned away keeps its log until its successor has the last record", async () => {
  const staged = await twoReplicas();
  await staged.createTopic("moved", [1]);
  const old = await staged.leaderOf("moved");
  const links = staged.world.fabric.linksBetween("10.0.0.1", "10.0.0.2");
  const setCut = (cut: boolean) => links.forEach((link) => link.cut = cut);
  setCut(true);
  const topics = [{ name: "moved", partitions: [{ partitionIndex: 0, replicas: [2] }] }];
  await staged.send(1, alterPartitionReassignments, { timeoutMs: 5000, topics });
  setCut(false);
  await staged.reach(() => staged.cluster.partition(old.topicId, 0)?.leader === 2);
  setCut(true);
  assert.equal(old.append(batch([{ key: "last", value: "v", timestamp: 1 }])).error, null);
  await staged.wait(300);
  setCut(false);
  assert.deepEqual(tableOf(await staged.read("moved")), ["last=v"]);
});

async function assertAllOn(staged: StagedCluster, id: number): Promise<void> {
  await staged.reach(() => !hasLog(staged, 3 - id));
  await staged.stop(id);
  await staged.start();
  assert.equal((await staged.read("t")).size, 30);
}

for (const stays of [1, 2]) {
  for (
    const [what, index, isCut] of [["removed", 1, false], ["cut", 1, true], ["active", -1, false]] as const
  ) {
    Deno.test(`after a reassignment, broker ${stays} recovers a segment (${what}) that it had just lost from the replica being removed`, async () => {
      const staged = await twoReplicas();
      await fill(staged, 30);
      await staged.wait(2000);
      harmRunning(staged, stays, index, isCut);
      await reassign(staged, [stays]);
      await assertAllOn(staged, stays);
    });
  }
}

for (const movesBack of [false, true]) {
  Deno.test(`a replica being reassigned away keeps its log while another replica is down${movesBack ? ", and is moved back" : ""}`, async () => {
    const staged = await twoReplicas();
    await fill(staged, 30);
    await staged.wait(2000);
    const links = staged.world.fabric.linksBetween("10.0.0.1", "10.0.0.2");
    for (const link of links) link.cut = true;
    await reassign(staged, [1]);
    await staged.stop(1);
    removeSegment(staged, 1, 1);
    for (const link of links) link.cut = false;
    await staged.wait(10_000);
    if (movesBack) await reassign(staged, [1, 2], 2);
    await staged.start();
    if (movesBack) {
      await staged.preferLeaders();
      await reassign(staged, [1]);
    }
    await assertAllOn(staged, 1);
  });
}

Deno.test("a replica that is reassigned away keeps its log until an operator accepts the loss of a segment that both replicas lack", async () => {
  const { staged } = await withLostSegment();
  await reassign(staged, [1]);
  await staged.wait(10_000);
  assert(hasLog(staged, 2));
  staged.replica(1, "t")!.log.repair.acceptLoss();
  await staged.reach(() => !hasLog(staged, 2));
});
