/** Trimmed records stay deleted on every replica, and a trim deletes no others. */

import assert from "node:assert/strict";
import { electLeaders } from "../../../src/common/protocol/messages/43_elect_leaders.ts";
import { incrementalAlterConfigs } from "../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { batch } from "../../harness/batches.ts";
import { place } from "../../simulator/disk/copies.ts";
import { SMALL_SEGMENTS, StagedCluster } from "../staged_cluster.ts";
import { fill, reassign, twoReplicas } from "../two_replicas.ts";
import { assertServedByBoth, EPOCHS, logOf, removeSegment, trim } from "./steps.ts";

for (const [added, start] of [[0, 5], [0, 10], [10, 5], [10, 15], [10, 20]] as const) {
  Deno.test(`a former leader restored from an old backup applies a later DeleteRecords up to offset ${start} of ${10 + added} records`, async () => {
    const staged = await twoReplicas();
    await fill(staged, 10);
    await staged.stop(1);
    const backup = staged.backUp(1);
    await staged.start();
    await staged.preferLeaders();
    await fill(staged, added);
    await trim(staged, start);
    await staged.stop(2, 1);
    staged.restore(1, backup);
    await staged.start();
    assert.equal(await staged.write("t", [{ value: "next" }]), 10 + added);
    assert.equal([...(await staged.read("t")).keys()][0], start);
  });
}

Deno.test("a former leader restored from an old backup ignores a DeleteRecords for records that an unclean election discarded", async () => {
  const staged = await twoReplicas({ ...SMALL_SEGMENTS, "unclean.leader.election.enable": "true" });
  await fill(staged, 2);
  await staged.stop(1);
  await fill(staged, 10);
  await trim(staged, 8);
  await staged.stop(2);
  await staged.start(1);
  await fill(staged, 8);
  await staged.stop(1);
  const backup = staged.backUp(1);
  await staged.start(1);
  await staged.stop(1);
  staged.restore(1, backup);
  await staged.start(1);
  await staged.start(2);
  assert.deepEqual([...(await staged.read("t")).keys()], [2, 3, 4, 5, 6, 7, 8, 9]);
});

const TWO_IN_SYNC = { ...SMALL_SEGMENTS, "min.insync.replicas": "2" };

for (const start of [20, 30]) {
  for (const when of ["stopped", "killed", "restarted", "written to"]) {
    Deno.test(`an eligible replica that becomes leader applies a DeleteRecords up to offset ${start} that it missed (${when})`, async () => {
      const staged = await twoReplicas(TWO_IN_SYNC);
      await fill(staged, 30);
      await staged.stop(2);
      await trim(staged, start);
      if (when === "killed") staged.node(1).crash("process");
      else await staged.stop(1);
      await staged.start(2);
      if (when === "restarted") {
        await staged.stop(2);
        await staged.start(2);
      }
      const leader = await staged.leaderOf("t");
      const isWritten = when === "written to";
      if (isWritten) leader.append(batch([{ key: "fill", value: "x", timestamp: 1 }]));
      await staged.start();
      await assertServedByBoth(staged, start, isWritten ? 31 : 30);
    });
  }
}

for (const cause of ["a trim", "retention"]) {
  Deno.test(`an eligible leader replica that is elected serves no record that ${cause} deleted while the replica was offline`, async () => {
    const staged = await twoReplicas(TWO_IN_SYNC);
    await fill(staged, 30);
    await staged.stop(2);
    if (cause === "a trim") await trim(staged, 20);
    else staged.replica(1, "t")!.log.expireTo(20, 0);
    await staged.wait(100);
    await staged.stop(1);
    for (const _ of [1, 2]) {
      await staged.start(2);
      assert.equal((await staged.leaderOf("t")).startOffset, 20);
      await staged.stop(2);
    }
    await staged.start();
    await assertServedByBoth(staged, 20, 30);
  });
}

Deno.test("DeleteRecords stores the new start offset in the metadata, and succeeds without a controller if all replicas apply it", async () => {
  const staged = await twoReplicas();
  await fill(staged, 30);
  await trim(staged, 10);
  const { topicId } = staged.replica(1, "t")!;
  const recorded = () => staged.cluster.partition(topicId, 0)?.logStart?.offset;
  assert.equal(recorded(), 10);
  await staged.stop(3);
  await trim(staged, 20);
  await staged.start(3);
  await staged.reach(() => recorded() === 20);
});

Deno.test("after two unclean elections, an earlier DeleteRecords removes no newer record that reuses its offsets", async () => {
  const staged = await withGivenUpTrim(6, 8);
  await fill(staged, 10);
  for (const id of [2, 1]) {
    await staged.stop(3 - id);
    await staged.start(id);
    await staged.send(id, electLeaders, {
      electionType: 1,
      topicPartitions: [{ topic: "t", partitions: [0] }],
    });
    await staged.leaderOf("t");
    await staged.wait(1000);
  }
  assert.equal((await staged.leaderOf("t")).startOffset, 4);
});

Deno.test("an in-sync follower that refetches its log from below its start offset does not lead until it has those records", async () => {
  const staged = await twoReplicas(TWO_IN_SYNC);
  await fill(staged, 30);
  await staged.wait(1000);
  // Only the follower has applied a trim, and it has no epochs left.
  const { role, log } = staged.replica(2, "t")!;
  void role.pause(() => log.truncateFullyAndStartAt(30));
  await staged.reach(() => log.logStartOffset === 30 && !role.isCutting);
  await staged.reach(() => log.logEndOffset === 0);
  staged.node(1).crash("process");
  await staged.wait(6000);
  assert.equal(staged.replica(2, "t")!.isLeader, false);
  await staged.start();
  await assertServedByBoth(staged, 0, 30);
});

Deno.test("a second DeleteRecords takes effect on offsets that were reused after an unclean election", async () => {
  const staged = await withGivenUpTrim(6, 10);
  await fill(staged, 10);
  await staged.start();
  await staged.reach(() => staged.cluster.isWhole);
  await reassign(staged, [1, 2]);
  await staged.preferLeaders();
  await staged.stop(2);
  await trim(staged, 10);
  await staged.stop(1);
  await staged.start(2);
  await staged.send(2, electLeaders, { electionType: 1, topicPartitions: [{ topic: "t", partitions: [0] }] });
  assert.equal((await staged.leaderOf("t")).startOffset, 10);
});

Deno.test("an eligible leader replica's lost first segment is not mistaken for deleted records: both replicas serve the whole log", async () => {
  const staged = await twoReplicas(TWO_IN_SYNC);
  await fill(staged, 30);
  await staged.stop(2, 1);
  removeSegment(staged, 1, 0);
  place(logOf(staged.node(1).machine.medium.root), ".sluice_inventory", null);
  await staged.start(2);
  await staged.leaderOf("t");
  await staged.start();
  await assertServedByBoth(staged, 0, 30);
});

/** Broker 1 leads after an unclean election with 4 records. Broker 2 is down, and has added and trimmed some. */
async function withGivenUpTrim(added: number, start: number): Promise<StagedCluster> {
  const staged = await twoReplicas({ "unclean.leader.election.enable": "true" });
  await fill(staged, 4);
  await staged.stop(2, 1);
  await staged.start();
  await reassign(staged, [2, 1]);
  await staged.preferLeaders();
  await staged.stop(1);
  for (let count = 0; count < added; count++) await staged.write("t", [{ key: "given", value: "up" }]);
  await trim(staged, start);
  await staged.stop(2);
  await staged.start(1);
  await staged.leaderOf("t");
  const configs = [{ name: "unclean.leader.election.enable", configOperation: 0, value: "false" }];
  await staged.send(1, incrementalAlterConfigs, {
    resources: [{ resourceType: 2, resourceName: "t", configs }],
    validateOnly: false,
  });
  return staged;
}

for (const isRestored of [false, true]) {
  Deno.test(`the stale log start offset of an empty replica without leader epochs does not delete newer records (restored: ${isRestored})`, async () => {
    const staged = await withGivenUpTrim(6, 10);
    const { machine } = staged.node(2);
    machine.wasCorrupt = true;
    place(logOf(machine.medium.root), EPOCHS, null);
    const backup = staged.backUp(2);
    await fill(staged, 10);
    await staged.start();
    if (isRestored) {
      await staged.preferLeaders();
      await staged.stop(1, 2);
      staged.restore(2, backup);
      await staged.start();
    }
    await assertServedByBoth(staged, 4, 14);
  });
}

Deno.test("an empty replica without leader epochs does not join the ISR, although it starts at the leader's log end offset", async () => {
  const staged = await withGivenUpTrim(6, 10);
  const { machine } = staged.node(2);
  machine.wasCorrupt = true;
  place(logOf(machine.medium.root), EPOCHS, null);
  await fill(staged, 6);
  staged.node(2).start();
  await staged.reach(() => staged.replica(2, "t")?.log.logEndOffset === 0);
  for (const link of staged.world.fabric.linksBetween("10.0.0.1", "10.0.0.2")) link.cut = true;
  await staged.wait(1000);
  assert.deepEqual(staged.replica(1, "t")!.state.isr, [1]);
});

for (const [added, start] of [[0, 2], [0, 4], [6, 2], [6, 8], [6, 10]] as const) {
  for (const written of [0, 2, 10]) {
    const sizes = `${start} of ${4 + added}, ${written} new`;
    Deno.test(`a DeleteRecords from before an unclean election applies only up to the offset where the logs diverge (${sizes})`, async () => {
      const staged = await withGivenUpTrim(added, start);
      await fill(staged, written);
      await staged.start();
      await assertServedByBoth(staged, Math.min(start, 4), 4 + written);
    });

    if (added === 0 || written === 0) continue;
    Deno.test(`a DeleteRecords that predates an unclean election and returns with a restored backup removes no newer record (${sizes})`, async () => {
      const staged = await withGivenUpTrim(added, start);
      const backup = staged.backUp(2);
      await staged.start();
      await staged.preferLeaders();
      await fill(staged, written);
      await staged.stop(1, 2);
      staged.restore(2, backup);
      await staged.start();
      await assertServedByBoth(staged, Math.min(start, 4), 4 + written);
    });
  }
}
