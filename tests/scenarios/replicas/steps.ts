/** Steps that the scenarios of this folder share. */

import assert from "node:assert/strict";
import { reportedMissing } from "../../../src/engine/broker/repair/corrupt_replicas.ts";
import { deleteRecords } from "../../../src/common/protocol/messages/21_delete_records.ts";
import { place } from "../../simulator/disk/copies.ts";
import type { Directory } from "../../simulator/disk/directory.ts";
import { segmentFiles } from "../../simulator/disk/segment_files.ts";
import { StagedCluster, tableOf } from "../staged_cluster.ts";
import { compactAll, COMPACTED, KEYS, reassign, twoReplicas, writeKeys } from "../two_replicas.ts";

export function logOf(root: Directory): Directory {
  return (root.get("data") as Directory).get("t-0") as Directory;
}

export function removeSegment(staged: StagedCluster, id: number, index: number): void {
  const log = logOf(staged.node(id).machine.medium.root);
  place(log, segmentFiles(log).at(index)!.name, null);
  staged.node(id).machine.wasCorrupt = true;
}

export async function assertTable(staged: StagedCluster, keys: readonly string[]): Promise<void> {
  await staged.preferLeaders();
  assert.deepEqual(tableOf(await staged.read("t")), ["fill=x", ...keys.map((key) => `${key}=v`)]);
}

export async function trim(staged: StagedCluster, offset: number): Promise<void> {
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, offset }] }];
  const response = await staged.send((await staged.leaderOf("t")).localId, deleteRecords, {
    topics,
    timeoutMs: 5000,
  });
  assert.equal(response.topics[0]!.partitions[0]!.lowWatermark, offset);
}

/** Removes or halves a segment's file under a running broker. */
export function harmRunning(staged: StagedCluster, id: number, index: number, isCut = false): void {
  const { machine } = staged.node(id);
  const log = logOf(machine.medium.root);
  const { name, content, batches } = segmentFiles(log).at(index)!;
  machine.wasCorrupt = true;
  if (isCut) content.truncate(batches[2]!.endPosition);
  else machine.medium.removeEntry(log, name);
}

/** Both replicas have lost their second segment. `putBack` restores it on broker 2. */
export async function withLostSegment(configs?: Record<string, string>) {
  const staged = await twoReplicas(configs);
  await writeKeys(staged);
  if (configs === COMPACTED) await compactAll(staged);
  await staged.stop(2, 1);
  const { name, content, batches } = segmentFiles(logOf(staged.backUp(2)))[1]!;
  for (const id of [1, 2]) removeSegment(staged, id, 1);
  await staged.start();
  await staged.preferLeaders();
  const keys = async () => tableOf(await staged.read("t")).filter((row) => row.startsWith("k")).length;
  const losses = (id: number) => reportedMissing(staged.replica(id, "t")!).length;
  assert(await keys() < KEYS.length);
  if (configs === COMPACTED) await compactAll(staged);
  async function put(): Promise<void> {
    await staged.stop(2);
    place(logOf(staged.node(2).machine.medium.root), name, content);
    await staged.start();
  }
  async function putBack(): Promise<void> {
    await put();
    await staged.reach(() => losses(1) + losses(2) === 0);
    await staged.preferLeaders();
    assert.equal(await keys(), KEYS.length);
  }
  async function renewFirst(): Promise<void> {
    await staged.stop(1);
    staged.node(1).wipe();
    await staged.start();
    await staged.preferLeaders();
  }
  return { staged, name, content, batches, keys, losses, put, putBack, renewFirst };
}

export const EPOCHS = "leader-epoch-checkpoint";

export async function assertServedByBoth(staged: StagedCluster, from: number, to: number): Promise<void> {
  const expected = Array.from({ length: to - from }, (_, at) => [from + at, "fill=x"]);
  await staged.reach(() => staged.cluster.isWhole);
  const { localId } = await staged.leaderOf("t");
  // The present leader comes first, so that it cannot learn from the other one as its follower.
  for (const first of [localId, 3 - localId]) {
    await reassign(staged, [first, 3 - first]);
    await staged.wait(500);
    await staged.preferLeaders();
    assert.deepEqual([...await staged.read("t")], expected);
  }
}
