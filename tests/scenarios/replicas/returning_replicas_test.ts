/** Replicas that return, whole or as older copies, end up with the same records as the others. */

import assert from "node:assert/strict";
import { reportedMissing } from "../../../src/engine/broker/repair/corrupt_replicas.ts";
import { describeLogDirs } from "../../../src/common/protocol/messages/35_describe_log_dirs.ts";
import { electLeaders } from "../../../src/common/protocol/messages/43_elect_leaders.ts";
import { incrementalAlterConfigs } from "../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { batch } from "../../harness/batches.ts";
import { fileOf, place } from "../../simulator/disk/copies.ts";
import type { Directory } from "../../simulator/disk/directory.ts";
import { FileContent } from "../../simulator/disk/file_content.ts";
import { segmentFiles } from "../../simulator/disk/segment_files.ts";
import { StagedCluster, tableOf } from "../staged_cluster.ts";
import { fill, twoReplicas } from "../two_replicas.ts";
import { EPOCHS, logOf, trim } from "./steps.ts";

for (const order of [[2, 1], [1, 2]]) {
  Deno.test(`no record is lost when the most recent leader is restored from an old backup and the brokers start in the order ${order}`, async () => {
    const staged = await twoReplicas();
    await fill(staged, 10);
    await staged.stop(1);
    const backup = staged.backUp(1);
    await staged.start();
    await staged.preferLeaders();
    await fill(staged, 10);
    await staged.stop(2, 1);
    staged.restore(1, backup);
    await staged.start(order[0]!);
    // The doubt must survive a clean stop.
    await staged.stop(order[0]!);
    await staged.start(order[0]!);
    await staged.wait(3000);
    staged.node(order[1]!).start();
    assert.equal(await staged.write("t", [{ value: "next" }]), 20);
    assert.equal((await staged.read("t")).size, 21);
  });
}

Deno.test("a former leader restored from an old backup reports the offset at which it resumed if no replica has its later records", async () => {
  const staged = await twoReplicas();
  await fill(staged, 10);
  await staged.stop(2, 1);
  const backup = staged.backUp(1);
  await staged.start(1);
  await fill(staged, 10);
  await staged.stop(1);
  staged.restore(1, backup);
  await staged.start();
  await fill(staged, 1);
  const { results } = await staged.send(1, describeLogDirs, { topics: null, storage: true });
  assert.equal(results[0]!.topics[0]!.partitions[0]!.restoredAt, 10);
});

Deno.test("a replica that is elected in place of a backup-restored former leader does not report that its own log was restored", async () => {
  const staged = await twoReplicas();
  await fill(staged, 10);
  await staged.stop(2, 1);
  const backup = staged.backUp(1);
  await staged.start(1);
  await staged.stop(1);
  staged.restore(1, backup);
  await staged.start(1);
  await staged.stop(1);
  await staged.start(2);
  await staged.send(2, electLeaders, { electionType: 1, topicPartitions: [{ topic: "t", partitions: [0] }] });
  await fill(staged, 1);
  assert.equal(staged.replica(2, "t")!.log.integrity.restoredAt, -1);
});

/** Broker 2 has stopped. Broker 1 has then acknowledged a record with acks=1 that it could not commit, and stopped too. */
async function withUncommitted(): Promise<StagedCluster> {
  const staged = await twoReplicas({ "min.insync.replicas": "2" }, { lines: 1e6 });
  await fill(staged, 1);
  await staged.stop(2);
  await staged.reach(() => !staged.replica(1, "t")!.hasEnoughInSync);
  staged.replica(1, "t")!.append(batch([{ key: "alone", value: "v", timestamp: 1 }]));
  await staged.stop(1);
  return staged;
}

/** Starts broker 2, writes to it with acks=1 if it leads within `waitMs`, and starts broker 1. */
async function returnAfter(staged: StagedCluster, waitMs: number): Promise<string[]> {
  await staged.start(2);
  await staged.wait(waitMs);
  const first = staged.replica(2, "t")!;
  if (first.isLeader) first.append(batch([{ key: "later", value: "v", timestamp: 1 }]));
  await staged.start();
  await staged.preferLeaders();
  return tableOf(await staged.read("t"));
}

Deno.test("an eligible leader replica waits for the previous leader to return, so the previous leader's uncommitted records are kept", async () => {
  assert.deepEqual(await returnAfter(await withUncommitted(), 5000), ["alone=v", "fill=x"]);
});

Deno.test("a former leader that returns after another replica took over saves its uncommitted records in a .cut file, and warns", async () => {
  const staged = await withUncommitted();
  assert.deepEqual(await returnAfter(staged, 13_000), ["fill=x", "later=v"]);
  const said = staged.transcript.lines().join("\n");
  assert.match(said, /info began to lead without the last records.*\s+partition=t-0 replica=1 offset=1/);
  assert.match(
    said,
    /warn the leader lacks uncommitted records.*\s+partition=t-0 .*offsets 1 to 1; kept in .*\.cut/,
  );
});

Deno.test("a former leader that returns after another replica took over logs no warning if all its records were replicated", async () => {
  const staged = await twoReplicas({ "min.insync.replicas": "2" });
  await fill(staged, 1);
  await staged.stop(2);
  await staged.reach(() => !staged.replica(1, "t")!.hasEnoughInSync);
  await staged.stop(1);
  const warnings = staged.collectWarnings();
  assert.deepEqual(await returnAfter(staged, 13_000), ["fill=x", "later=v"]);
  assert.deepEqual(warnings, []);
});

/** Broker 1 is down with uncommitted records at the offsets 4 and 5. Broker 2 leads, and has committed others there. */
async function withDivergedTail(committed: number) {
  const staged = await twoReplicas({}, { lines: 100_000 });
  await fill(staged, 4);
  await staged.wait(1000);
  const links = staged.world.fabric.linksBetween("10.0.0.1", "10.0.0.2");
  for (const link of links) link.cut = true;
  for (const key of ["a", "b"]) {
    const records = batch([{ key, value: "uncommitted", timestamp: 1 }]);
    assert.equal(staged.replica(1, "t")!.append(records).error, null);
  }
  await staged.wait(10);
  staged.node(1).crash("process");
  assert.equal(segmentFiles(logOf(staged.backUp(1)))[0]!.batches.length, 6);
  await fill(staged, committed);
  for (const link of links) link.cut = false;
  const { machine } = staged.node(2);
  machine.wasCorrupt = true;
  return { staged, root: machine.medium.root };
}

const EPOCH_FILES: Record<string, (text: string) => string> = {
  "a start that is one too late": (text) => text.replace(" 4\n", " 5\n"),
  "a start that is two too late": (text) => text.replace(" 4\n", " 6\n"),
  "a start that is too early": (text) => text.replace(" 4\n", " 0\n"),
  "an epoch that is too low": (text) => text.replace(/\d+ 4\n/, "0 4\n"),
  "an older copy": () => "0\n1\n0 0\n",
  "no entries": () => "0\n0\n",
};

for (const [what, change] of Object.entries(EPOCH_FILES)) {
  for (const committed of [1, 4]) {
    Deno.test(`a replica truncates its diverged records although the leader's epoch checkpoint has ${what} (${committed} new records)`, async () => {
      const { staged, root } = await withDivergedTail(committed);
      await staged.stop(2);
      const text = new TextDecoder().decode((logOf(root).get(EPOCHS) as FileContent).view());
      assert.notEqual(change(text), text);
      place(logOf(root), EPOCHS, fileOf(new TextEncoder().encode(change(text)), 0));
      await staged.start(2);
      await fill(staged, 2);
      await staged.start();
      await staged.preferLeaders();
      assert.deepEqual([...(await staged.read("t")).values()], Array(6 + committed).fill("fill=x"));
    });
  }
}

const LOST_ENDS = {
  "last records": (root: Directory) => {
    const { content, batches } = segmentFiles(logOf(root))[0]!;
    content.truncate(batches[3]!.endPosition);
  },
  "segment": (root: Directory) => place(logOf(root), segmentFiles(logOf(root))[0]!.name, null),
  "directory": (root: Directory) => place(root.get("data") as Directory, "t-0", null),
};

for (const [what, lose] of Object.entries(LOST_ENDS)) {
  for (const when of ["stopped", "stopped twice", "killed", "running"]) {
    Deno.test(`a leader that loses its ${what} (${when}) reports the lost offsets, and copies no diverged records from a follower`, async () => {
      const { staged, root } = await withDivergedTail(2);
      await staged.wait(6000);
      if (when === "killed") staged.node(2).crash("process");
      else if (when !== "running") await staged.stop(2);
      lose(root);
      await staged.start(2);
      await staged.wait(15_000);
      if (when === "stopped twice") await staged.stop(2);
      await staged.start();
      if (when === "running") await staged.wait(50_000);
      await staged.preferLeaders();
      assert.deepEqual([...(await staged.read("t")).values()], Array(4).fill("fill=x"));
      assert.deepEqual(reportedMissing(staged.replica(2, "t")!), [{ from: 4, to: 6, isLost: true }]);
      assert.doesNotMatch(staged.transcript.lines().join("\n"), /are restored/);
    });
  }
}

for (const waitMs of [0, 6000]) {
  for (const start of [3, 5]) {
    Deno.test(`DeleteRecords up to offset ${start} stays in effect after a kill and the loss of the log directory (after ${waitMs} ms)`, async () => {
      const staged = await twoReplicas({});
      await staged.wait(waitMs);
      await fill(staged, 5);
      await staged.stop(1);
      await trim(staged, start);
      const node = staged.node(2);
      node.crash("process");
      node.machine.wasCorrupt = true;
      LOST_ENDS.directory(node.machine.medium.root);
      await staged.start();
      await staged.preferLeaders();
      assert.deepEqual([...(await staged.read("t")).keys()], [3, 4].filter((offset) => offset >= start));
    });
  }
}

for (const isEndKnown of [true, false]) {
  for (const start of [0, 5, 10]) {
    Deno.test(`a leader that lost its log directory recovers all records from a replica that returns late (start ${start}, ${isEndKnown})`, async () => {
      const staged = new StagedCluster([["broker"], ["broker"], ["broker"], ["controller"]]);
      await staged.start();
      await staged.createTopic("t", [1, 2, 3], { "min.insync.replicas": "1" });
      const writeTen = () => staged.write("t", Array.from({ length: 10 }, () => ({ value: "x" })));
      for (const _ of [1, 2]) await writeTen();
      await staged.stop(2);
      await staged.wait(6000);
      for (const _ of [1, 2, 3]) await writeTen();
      await trim(staged, start);
      if (isEndKnown) await staged.stop(3, 1);
      else for (const id of [3, 1]) staged.node(id).crash("process");
      staged.node(1).machine.wasCorrupt = true;
      LOST_ENDS.directory(staged.node(1).machine.medium.root);
      await staged.start(1, 2);
      await staged.wait(20_000);
      assert.equal(staged.replica(1, "t")!.isLeader, !isEndKnown);
      await staged.start();
      await staged.reach(() => staged.cluster.isWhole);
      await staged.wait(2000);
      assert.equal((await staged.leaderOf("t")).highWatermark, 50);
      assert.equal((await staged.read("t")).size, 50 - start);
    });
  }
}

Deno.test("a partition directory removed while its broker runs is restored from another replica once that replica returns", async () => {
  const staged = await twoReplicas();
  await fill(staged, 3);
  await staged.stop(2);
  const { machine } = staged.node(1);
  machine.wasCorrupt = true;
  LOST_ENDS.directory(machine.medium.root);
  await staged.reach(() => staged.replica(1, "t")!.log.offline !== null);
  await staged.wait(5000);
  await staged.start();
  await staged.wait(10_000);
  await staged.preferLeaders();
  assert.equal((await staged.read("t")).size, 3);
});

Deno.test("a broker restart keeps the producer state that a dynamically raised producer.id.expiration.ms has not expired", async () => {
  const staged = await twoReplicas();
  const configs = [{ name: "producer.id.expiration.ms", configOperation: 0, value: "3600000" }];
  await staged.send(1, incrementalAlterConfigs, {
    resources: [{ resourceType: 4, resourceName: "", configs }],
    validateOnly: false,
  });
  await fill(staged, 1);
  await staged.stop(1);
  await staged.wait(2000);
  await staged.start();
  await staged.wait(2000);
  assert.deepEqual([1, 2].map((id) => staged.replica(id, "t")!.log.producers.size), [1, 1]);
});

Deno.test("uncommitted records of a later epoch do not replace records that a still later leader has committed", async () => {
  const staged = new StagedCluster([["broker"], ["broker"], ["broker"], ["controller"]], {
    "replica.lag.time.max.ms": 60_000,
  });
  await staged.start();
  await staged.createTopic("t", [1, 2, 3]);
  await staged.write("t", [{ value: "first" }]);
  const links = ["10.0.0.1", "10.0.0.3"].flatMap((host) =>
    staged.world.fabric.linksBetween("10.0.0.2", host)
  );
  for (const link of links) link.cut = true;
  for (const [id, value] of [[1, "committed later"], [2, "never committed"]] as const) {
    await staged.reach(() => staged.replica(id, "t")!.isLeader);
    assert.equal(staged.replica(id, "t")!.append(batch([{ value }]), { origin: "coordinator" }).error, null);
    await staged.wait(100);
    staged.node(id).crash("process");
  }
  const committed = await staged.read("t");
  assert.equal(committed.get(1), "=committed later");
  staged.node(3).crash("process");
  for (const link of links) link.cut = false;
  await staged.start(2);
  await staged.start(3);
  assert.deepEqual(await staged.read("t"), committed);
});
