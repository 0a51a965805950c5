/** A staged cluster with one replicated topic "t", and the steps that its tests share. */

import assert from "node:assert/strict";
import { alterPartitionReassignments } from "../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import { SMALL_SEGMENTS, StagedCluster } from "./staged_cluster.ts";

export const COMPACTED = {
  ...SMALL_SEGMENTS,
  "cleanup.policy": "compact",
  "delete.retention.ms": "500",
  "min.cleanable.dirty.ratio": "0.01",
};

/** Brokers 1 and 2 have the topic "t", and node 3 is the controller. */
export async function twoReplicas(
  configs: Record<string, string> = SMALL_SEGMENTS,
  options: ConstructorParameters<typeof StagedCluster>[2] = {},
): Promise<StagedCluster> {
  const staged = new StagedCluster([["broker"], ["broker"], ["controller"]], {
    // Compaction keeps the last marker of a producer that is still known.
    "producer.id.expiration.ms": 1000,
    "producer.id.expiration.check.interval.ms": 500,
  }, options);
  await staged.start();
  await staged.createTopic("t", [1, 2], configs);
  return staged;
}

export async function fill(staged: StagedCluster, batches: number): Promise<void> {
  for (let count = 0; count < batches; count++) await staged.write("t", [{ key: "fill", value: "x" }]);
}

/** Writes until compaction has removed all that lies before the first record of "fill". */
export async function compactAway(staged: StagedCluster, offset: number): Promise<void> {
  for (let rounds = 0; (await staged.leaderOf("t")).log.compaction.deletionsEnd <= offset; rounds++) {
    assert(rounds < 20, "an absent replica must not keep tombstones and markers for ever");
    await fill(staged, 9);
    await staged.wait(1000);
  }
}

/** Writes until broker 1 has compacted all that it has now. */
export async function compactAll(staged: StagedCluster): Promise<void> {
  const { log } = staged.replica(1, "t")!;
  for (const endOffset = log.logEndOffset; log.firstDirtyOffset <= endOffset;) {
    assert(log.logEndOffset < endOffset + 200, "the log is compacted");
    await fill(staged, 9);
    await staged.wait(1000);
  }
}

export const KEYS = Array.from({ length: 30 }, (_, at) => `k${String(at).padStart(2, "0")}`);

export async function writeKeys(staged: StagedCluster): Promise<void> {
  for (const key of KEYS) await staged.write("t", [{ key, value: "v" }]);
}

export async function reassign(
  staged: StagedCluster,
  replicas: number[],
  through = replicas[0]!,
): Promise<void> {
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, replicas }] }];
  await staged.send(through, alterPartitionReassignments, { timeoutMs: 5000, topics });
}

export function hasLog(staged: StagedCluster, id: number): boolean {
  return staged.node(id).machine.medium.entryAt("/data/t-0") !== undefined;
}
