/** Starts a cluster with corrupt files, and judges what it serves. */

import assert from "node:assert/strict";
import { type MissingRecords, reportedMissing } from "../../../src/engine/broker/repair/corrupt_replicas.ts";
import { parentOf } from "../../../src/engine/log/files/paths.ts";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import { fileOf, place } from "../../simulator/disk/copies.ts";
import type { FileContent } from "../../simulator/disk/file_content.ts";
import { type StagedCluster, tableOf } from "../staged_cluster.ts";
import { newCluster, TOPICS, TRIMMED_TO, type UsedDisks } from "./used_disks.ts";

/** From the best to the worst. Anything else fails the test. */
export const OUTCOMES = ["all records", "the loss is named", "no start; the way out is named"] as const;
export type Outcome = typeof OUTCOMES[number];

/** The new contents of files on node 1, by path; null removes a file. */
export type Changes = ReadonlyMap<string, Uint8Array | null>;

export async function outcomeOf(used: UsedDisks, changes: Changes): Promise<Outcome> {
  const staged = newCluster(used.disks.length);
  used.disks.forEach((disk, at) => staged.restore(at + 1, disk));
  for (const [path, content] of changes) {
    const { parent, name, entry } = staged.node(1).machine.medium.find("damage", path);
    place(parent, name, content && fileOf(content, (entry as FileContent).modifiedMs));
  }
  try {
    await staged.start();
    await staged.preferLeaders();
    return await judge(staged, used);
  } catch (error) {
    const { detail = "" } = staged.world.findings.first ?? {};
    const isRefusal = detail.includes("UsageError") &&
      [...changes.keys()].some((path) => detail.includes(parentOf(path))) &&
      /[Rr]estore|delete/.test(detail);
    if (isRefusal) return OUTCOMES[2];
    for (const line of staged.world.scheduler.transcript.lines()) console.log(line);
    throw error;
  }
}

async function judge(staged: StagedCluster, used: UsedDisks): Promise<Outcome> {
  let lost = await checkRecords(staged, used);
  // Node 1 may hand a partition over to repair it. It must finish that repair, and then serve the records itself.
  if (used.disks.length > 1 && lost.some(({ isLost }) => !isLost)) {
    await staged.reach(() =>
      TOPICS.every((topic) => reportedMissing(staged.replica(1, topic)!).every(({ isLost }) => isLost))
    );
    await staged.preferLeaders();
    lost = await checkRecords(staged, used);
  }
  assert(await staged.write("events", [{ value: "next" }]) >= used.endOffset, "an offset is used twice");
  assert(staged.cluster.newestImage!.topics.byName.has("later"), "a topic is forgotten");
  return OUTCOMES[lost.length === 0 ? 0 : 1];
}

/** Fails unless the served records are right, apart from the ranges that node 1 reports. Returns those ranges. */
async function checkRecords(staged: StagedCluster, used: UsedDisks): Promise<MissingRecords[]> {
  const events = await staged.read("events");
  const added = [...events.keys()].filter((offset) => !used.served.events.has(offset));
  assert.deepEqual(added, [], "trimmed or aborted records are served");
  const table = await staged.read("table");
  const isWhole = events.size === used.served.events.size;
  const served = { events: isWhole ? events : await staged.read("events", { isolationLevel: 0 }), table };
  const lost = TOPICS.flatMap((topic) => {
    const named = reportedMissing(staged.replica(1, topic)!);
    const absent = [...used.served[topic].keys()].filter((offset) => !served[topic].has(offset));
    const isNamed = (offset: number) => named.some(({ from, to }) => from <= offset && offset < to);
    const silent = absent.filter((offset) => !isNamed(offset));
    // Compaction may go on, so only the table counts as long as nothing is called lost.
    if (topic === "table" && named.length === 0) assert.deepEqual(tableOf(table), tableOf(used.served.table));
    else assert.deepEqual(silent, [], `offsets of ${topic} are gone in silence`);
    return named;
  });
  if (lost.length === 0) {
    assert.deepEqual([...events], [...used.served.events]);
    await checkTimes(staged, used);
  }
  return lost;
}

/** A search by time never skips a record. */
async function checkTimes(staged: StagedCluster, { times }: UsedDisks): Promise<void> {
  const { localId } = await staged.leaderOf("events");
  for (const [timestamp, offset] of times) {
    if (offset < TRIMMED_TO) continue;
    const topics = [{ name: "events", partitions: [{ partitionIndex: 0, timestamp }] }];
    const response = await staged.send(localId, listOffsets, { replicaId: -1, topics });
    const found = response.topics[0]!.partitions[0]!;
    assert(
      found.errorCode !== 0 || found.offset === offset,
      `time ${timestamp}: ${found.offset}, not ${offset}`,
    );
  }
}
