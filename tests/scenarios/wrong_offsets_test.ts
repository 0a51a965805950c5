/** Batches with wrong offsets stay in their file. Their loss is reported and ended like one that has a placeholder. */

import assert from "node:assert/strict";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { reportedMissing } from "../../src/engine/broker/repair/corrupt_replicas.ts";
import { incrementalAlterConfigs } from "../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { alterPartitionReassignments } from "../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import { place } from "../simulator/disk/copies.ts";
import type { Directory } from "../simulator/disk/directory.ts";
import { type SegmentFile, segmentFiles } from "../simulator/disk/segment_files.ts";
import { SMALL_SEGMENTS, StagedCluster } from "./staged_cluster.ts";

const RECORDS = 40;

/** Adds 256 to the base offset of a batch. */
function flip({ content, batches }: SegmentFile, index: number): void {
  content.view()[batches.at(index)!.position + 6]! ^= 1;
}

const HARMS: Record<string, (files: SegmentFile[], log: Directory) => void> = {
  "a flipped offset in a first batch": (files) => flip(files[1]!, 0),
  "a flipped offset in a middle batch": (files) => flip(files[1]!, 2),
  "a flipped offset in a last batch": (files) => flip(files[1]!, -1),
  "an earlier segment in place of another": (files, log) => place(log, files[2]!.name, files[1]!.content),
  "two swapped segments": (files, log) => {
    place(log, files[2]!.name, files[1]!.content);
    place(log, files[1]!.name, files[2]!.content);
  },
};

/** Broker 1 has the only replica of "t", and has reported the loss that `harm` causes. */
async function withLoss(harm: (typeof HARMS)[string]) {
  const staged = new StagedCluster([["broker"], ["broker"], ["controller"]]);
  await staged.start();
  await staged.createTopic("t", [1], SMALL_SEGMENTS);
  for (let count = 0; count < RECORDS; count++) await staged.write("t", [{ key: "k", value: "v" }]);
  const logOf = (id: number) => staged.node(id).machine.medium.entryAt("/data/t-0") as Directory;
  const missingOn = (id: number) => reportedMissing(staged.replica(id, "t")!);
  async function change(edit: typeof harm): Promise<void> {
    await staged.stop(1);
    edit(segmentFiles(logOf(1)), logOf(1));
    for (const id of [1, 2]) staged.node(id).machine.wasCorrupt = true;
    await staged.start();
  }
  async function reassign(replicas: number[]): Promise<void> {
    const topics = [{ name: "t", partitions: [{ partitionIndex: 0, replicas }] }];
    await staged.send(2, alterPartitionReassignments, { timeoutMs: 5000, topics });
    await staged.reach(() =>
      staged.replica(2, "t")?.state.isr.toSorted().join() === replicas.toSorted().join()
    );
    await staged.preferLeaders();
  }
  /** Asserts that each record is either served or reported as lost by the leader. Returns how many are lost. */
  async function countLost(): Promise<number> {
    const { size } = await staged.read("t");
    const { localId } = await staged.leaderOf("t");
    assert.equal(missingOn(localId).reduce((sum, { from, to }) => sum + to - from, 0), RECORDS - size);
    return RECORDS - size;
  }
  await staged.wait(2000);
  const good = segmentFiles((staged.backUp(1).get("data") as Directory).get("t-0") as Directory);
  await change(harm);
  assert(await countLost() > 0);
  const putBack = () =>
    change((_, log) => good.slice(1, 3).forEach(({ name, content }) => place(log, name, content)));
  return { staged, logOf, missingOn, change, reassign, countLost, putBack };
}

for (const [what, harm] of Object.entries(HARMS)) {
  Deno.test(`after a reassignment, ${what} is still reported as lost and the old log is kept until the loss is accepted`, async () => {
    const { staged, logOf, missingOn, reassign } = await withLoss(harm);
    const lost = missingOn(1);
    await reassign([2]);
    await staged.wait(10_000);
    assert.deepEqual(missingOn(2), lost);
    assert.notEqual(logOf(1), undefined);
    staged.replica(2, "t")!.log.repair.acceptLoss();
    await staged.reach(() => logOf(1) === undefined);
  });

  Deno.test(`replacing ${what} with an intact copy on one replica also repairs the other replica`, async () => {
    const { staged, missingOn, reassign, countLost, putBack } = await withLoss(harm);
    await reassign([1, 2]);
    await putBack();
    await staged.reach(() => missingOn(1).length + missingOn(2).length === 0);
    await reassign([2, 1]);
    assert.equal(await countLost(), 0);
  });

  Deno.test(`replacing ${what} with an intact copy clears the loss report of a single replica`, async () => {
    const { staged, missingOn, countLost, putBack } = await withLoss(harm);
    await putBack();
    await staged.reach(() => missingOn(1).length === 0);
    assert.equal(await countLost(), 0);
  });
}

for (const second of [2, 4]) {
  Deno.test(`a corrupt base offset in batch ${second} is reported as a loss although batch 1 of the same segment is already lost`, async () => {
    const { staged, missingOn, change, countLost } = await withLoss((files) => flip(files[1]!, 1));
    await change((files) => flip(files[1]!, second));
    assert.equal(await countLost(), 2);
    await change((files) => flip(files[1]!, 1));
    await staged.wait(10_000);
    assert.equal(await countLost(), 1);
    assert.deepEqual(missingOn(1).map(({ isLost }) => isLost), [true]);
  });
}

for (const [what, harm] of Object.entries(HARMS)) {
  for (const when of ["at once", "after a restart", "on two replicas"]) {
    Deno.test(`compaction does not proceed past ${what} until the loss is accepted ${when}`, async () => {
      const { staged, logOf, missingOn, change, reassign } = await withLoss(harm);
      if (when === "on two replicas") await reassign([1, 2]);
      const served = await staged.read("t");
      const cutFiles = () => [...logOf(1).entries()].filter(([name]) => name.endsWith(".cut"));
      await staged.send(1, incrementalAlterConfigs, {
        validateOnly: false,
        resources: [{
          resourceType: ConfigResourceType.TOPIC,
          resourceName: "t",
          configs: [{ name: "cleanup.policy", configOperation: 0, value: "compact" }],
        }],
      });
      await staged.wait(10_000);
      if (when === "after a restart") await change(() => {}).then(() => staged.wait(10_000));
      // Another replica has placeholders instead of these batches, and compacts its own log.
      assert.equal(staged.replica(1, "t")!.log.firstDirtyOffset, 0);
      assert(missingOn(1).length > 0 && missingOn(1).every(({ isLost }) => isLost));
      assert.deepEqual(cutFiles(), []);

      const { log } = staged.replica(1, "t")!;
      for (const id of [1, 2]) staged.replica(id, "t")?.log.repair.acceptLoss();
      await staged.reach(() => log.firstDirtyOffset === log.active.baseOffset);
      await staged.preferLeaders();
      assert.notDeepEqual(cutFiles(), []);
      const kept = [...served].filter(([offset]) => offset >= log.active.baseOffset - 1);
      for (let starts = 0; starts < 2; starts++) {
        assert.deepEqual([[...await staged.read("t")], missingOn(1)], [kept, []]);
        await change(() => {});
        await staged.preferLeaders();
      }
    });
  }
}
