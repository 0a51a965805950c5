/** Replicas get lost segments back from each other, or name the loss. */

import assert from "node:assert/strict";
import { reportedMissing } from "../../../src/engine/broker/repair/corrupt_replicas.ts";
import { DiskError } from "../../../src/common/platform/disk.ts";
import { BatchView } from "../../../src/common/records/batch.ts";
import { emptyBatchOf } from "../../../src/common/records/batch_builder.ts";
import { batch } from "../../harness/batches.ts";
import { setPartitionLeaderEpoch } from "../../../src/common/records/batch.ts";
import { place } from "../../simulator/disk/copies.ts";
import type { Directory } from "../../simulator/disk/directory.ts";
import { segmentFiles } from "../../simulator/disk/segment_files.ts";
import { BOTH, SMALL_SEGMENTS, StagedCluster, tableOf } from "../staged_cluster.ts";
import {
  compactAll,
  COMPACTED,
  fill,
  hasLog,
  KEYS,
  reassign,
  twoReplicas,
  writeKeys,
} from "../two_replicas.ts";
import { assertServedByBoth, harmRunning, logOf, removeSegment, trim, withLostSegment } from "./steps.ts";

Deno.test("a single node reports records as lost if their partition directory was deleted just before the node stopped", async () => {
  const staged = new StagedCluster([BOTH]);
  await staged.start();
  await staged.createTopic("t", [1]);
  await fill(staged, 10);
  await staged.wait(6000);
  const { machine } = staged.node(1);
  machine.wasCorrupt = true;
  place(machine.medium.root.get("data") as Directory, "t-0", null);
  await staged.stop(1);
  await staged.start();
  const leader = await staged.leaderOf("t");
  await staged.wait(1000);
  assert.deepEqual(reportedMissing(leader), [{ from: 0, to: 10, isLost: true }]);
});

Deno.test("after a kill, records missing from a log's end are reported as lost, although another log of the broker was offline", async () => {
  const staged = new StagedCluster([BOTH]);
  await staged.start();
  // The journal would have another copy of the records.
  for (const topic of ["t", "other"]) await staged.createTopic(topic, [1], { "flush.before.ack": "false" });
  await fill(staged, 10);
  staged.node(1).machine.wasCorrupt = true;
  (await staged.leaderOf("other")).log.fail(new DiskError("not-found", "/data/other-0", "a file is missing"));
  await staged.wait(6000);
  staged.node(1).crash("process");
  harmRunning(staged, 1, 0, true);
  await staged.start();
  const leader = await staged.leaderOf("t");
  await staged.wait(1000);
  assert.deepEqual(reportedMissing(leader), [{ from: 3, to: 10, isLost: true }]);
});

Deno.test("after a kill, records missing from a log's end come back from the journal", async () => {
  const staged = new StagedCluster([BOTH]);
  await staged.start();
  await staged.createTopic("t", [1]);
  await fill(staged, 10);
  const before = await staged.read("t");
  staged.node(1).crash("process");
  harmRunning(staged, 1, 0, true);
  await staged.start();
  assert.deepEqual(await staged.read("t"), before);
  assert.deepEqual(reportedMissing(await staged.leaderOf("t")), []);
});

Deno.test("an empty batch with timestamp 0 left by Kafka's compaction is not reported as a loss", async () => {
  const staged = await twoReplicas({ ...COMPACTED, "min.compaction.lag.ms": "1000000" });
  await fill(staged, 1);
  await staged.stop(2);
  const { log, leaderEpoch: partitionLeaderEpoch } = await staged.leaderOf("t");
  const header = { baseOffset: 1, partitionLeaderEpoch };
  log.appendAsFollower(emptyBatchOf(new BatchView(batch([{ key: "k", timestamp: 0 }], header)), header));
  await fill(staged, 18);
  await staged.start();
  await staged.preferLeaders();
  assert.deepEqual(reportedMissing(staged.replica(2, "t")!), []);
  await staged.stop(1);
  removeSegment(staged, 1, 0);
  await staged.start();
  await staged.preferLeaders();
  assert.deepEqual(reportedMissing(staged.replica(1, "t")!), []);
});

Deno.test("the periodic log scrub restores a removed closed segment from another replica, although no client reads the segment", async () => {
  const staged = new StagedCluster([["broker"], ["broker"], ["controller"]], {
    "log.scrub.interval.ms": 2000,
  });
  await staged.start();
  await staged.createTopic("t", [1, 2], SMALL_SEGMENTS);
  await fill(staged, 30);
  await staged.wait(2000);
  harmRunning(staged, 2, 1);
  await staged.wait(10_000);
  assert.equal(segmentFiles(logOf(staged.backUp(2))).flatMap(({ batches }) => batches).length, 30);
});

Deno.test("records that a leader recovers from another replica are not committed until its followers have replicated them", async () => {
  const staged = new StagedCluster([["broker"], ["broker"], ["broker"], ["controller"]]);
  await staged.start();
  await staged.createTopic("t", [1, 2, 3]);
  await fill(staged, 2);
  await staged.stop(3);
  const flushed = staged.backUp(1);
  await fill(staged, 5);
  await staged.stop(2);
  staged.node(1).crash("power");
  staged.restore(1, flushed);
  await staged.start(1, 3);
  const leader = await staged.leaderOf("t");
  await staged.reach(() => leader.state.isr.length === 2);
  for (const link of staged.world.fabric.linksBetween("10.0.0.1", "10.0.0.3")) link.cut = true;
  staged.node(2).start();
  await staged.reach(() => leader.isLeader && leader.log.logEndOffset === 7);
  assert.equal(leader.highWatermark, 2);
  await staged.reach(() => leader.highWatermark === 7);
});

for (const configs of [SMALL_SEGMENTS, COMPACTED]) {
  const kind = configs === COMPACTED ? "compacted" : "plain";
  Deno.test(`a lost segment of a ${kind} log that is restored on one replica is copied to the other replica`, async () => {
    await (await withLostSegment(configs)).putBack();
  });
}

Deno.test("a key that is deleted while the segment with its value is missing stays deleted when the segment is restored", async () => {
  const { staged, put, losses } = await withLostSegment(COMPACTED);
  const table = async () => tableOf(await staged.read("t"));
  const left = await table();
  const key = KEYS.find((one) => !left.includes(`${one}=v`))!;
  await staged.write("t", [{ key, value: null }]);
  for (let pass = 0; pass < 4; pass++) await compactAll(staged);
  await put();
  await staged.reach(() => losses(1) + losses(2) === 0);
  await staged.preferLeaders();
  assert.deepEqual(await table(), ["fill=x", ...KEYS.filter((one) => one !== key).map((one) => `${one}=v`)]);
});

Deno.test("a replica that copies a log with a lost segment reports the loss too, and gets the segment once it is restored", async () => {
  const { losses, putBack, renewFirst } = await withLostSegment();
  await renewFirst();
  assert.equal(losses(1), 1);
  await putBack();
});

for (const configs of [SMALL_SEGMENTS, COMPACTED]) {
  const kind = configs === COMPACTED ? "compacted" : "plain";
  Deno.test(`a segment loss recorded by an earlier release in a ${kind} log is also reported by a new replica`, async () => {
    const { staged, losses, renewFirst } = await withLostSegment(configs);
    await staged.stop(2);
    const { content } = segmentFiles(logOf(staged.node(2).machine.medium.root))[1]!;
    const placeholder = new BatchView(content.view());
    content.view().set(emptyBatchOf(placeholder));
    assert.equal(placeholder.baseTimestamp, -1);
    await staged.start();
    if (configs === COMPACTED) await mergeSegments(staged);
    await renewFirst();
    assert.equal(losses(1), 1);
  });
}

for (const isPutBack of [true, false]) {
  Deno.test(`after a segment's loss is accepted, a reassignment ${isPutBack ? "keeps a segment that was put back" : "ends"} and removes the old replica`, async () => {
    const { staged, content, name, keys } = await withLostSegment();
    for (const id of [1, 2]) staged.replica(id, "t")!.log.repair.acceptLoss();
    const before = await keys();
    await staged.stop(1, 2);
    if (isPutBack) place(logOf(staged.node(2).machine.medium.root), name, content);
    await staged.start(2);
    await staged.reach(() => staged.replica(2, "t")?.isLeader === true);
    await reassign(staged, [1], 2);
    await staged.start(1);
    await staged.reach(() => !hasLog(staged, 2));
    await staged.wait(1000);
    assert.equal(await keys(), isPutBack ? KEYS.length : before);
  });
}

for (const replicas of [[1, 2], [3, 2]]) {
  Deno.test(`after a segment's loss was accepted, its records are restored on brokers ${replicas} when a replica that has them returns`, async () => {
    const staged = new StagedCluster([["broker"], ["broker"], ["broker"], ["controller"]]);
    await staged.start();
    await staged.createTopic("t", [1, 2], SMALL_SEGMENTS);
    for (const id of replicas) staged.node(id).machine.wasCorrupt = true;
    await fill(staged, 12);
    await staged.stop(2);
    await fill(staged, 28);
    await staged.stop(1);
    removeSegment(staged, 1, 1);
    await staged.start(1);
    await staged.wait(3000);
    staged.replica(1, "t")!.log.repair.acceptLoss();
    assert.equal((await staged.read("t")).size, 31);
    await reassign(staged, replicas, 1);
    await staged.wait(8000);
    await staged.start();
    await staged.wait(15_000);
    await staged.preferLeaders();
    assert.equal((await staged.read("t")).size, 34);
    for (const id of replicas) {
      assert.deepEqual(staged.replica(id, "t")!.log.integrity.ranges, [{
        kind: "accepted",
        from: 12,
        to: 18,
      }]);
    }
    assert.equal(hasLog(staged, 1), replicas.includes(1));
  });
}

Deno.test("after an incomplete copy of a lost segment is restored, the records missing from that copy are still reported as lost", async () => {
  const { staged, content, batches, put } = await withLostSegment();
  content.truncate(batches[2]!.endPosition);
  await put();
  const lost = JSON.stringify([{
    from: batches[2]!.nextOffset,
    to: batches.at(-1)!.nextOffset,
    isLost: true,
  }]);
  await staged.reach(() =>
    [1, 2].every((id) => JSON.stringify(reportedMissing(staged.replica(id, "t")!)) === lost)
  );
});

/** Lets compaction merge the small segments of the running replicas. */
async function mergeSegments(staged: StagedCluster): Promise<void> {
  await fill(staged, 18);
  for (const id of [1, 2]) {
    const { log } = staged.replica(id, "t")!;
    log.config = { ...log.config, segmentIndexBytes: 100_000, segmentMs: 500 };
  }
  await compactAll(staged);
  await compactAll(staged);
}

Deno.test("after compaction, a lost segment is still reported by a new replica and can still be restored", async () => {
  const { staged, losses, putBack, renewFirst } = await withLostSegment(COMPACTED);
  await mergeSegments(staged);
  await renewFirst();
  assert.equal(losses(1), 1);
  await putBack();
});

Deno.test("a segment file that is restored after compaction has merged the segment is renamed to .cut, and all records stay readable", async () => {
  const staged = await twoReplicas(COMPACTED);
  await writeKeys(staged);
  const { name, content } = segmentFiles(logOf(staged.backUp(1)))[1]!;
  await mergeSegments(staged);
  await staged.stop(2, 1);
  const log = logOf(staged.node(1).machine.medium.root);
  assert.equal(log.get(name), undefined);
  place(log, name, content);
  staged.node(1).machine.wasCorrupt = true;
  await staged.start(1, 3);
  assert.deepEqual(tableOf(await staged.read("t")).length, KEYS.length + 1);
  assert(log.entries().some(([one]) => one.startsWith(name) && one.endsWith(".cut")));
});

Deno.test("a replica that copies a log stops reporting a lost segment whose loss was accepted on the other replica", async () => {
  const { staged, losses, renewFirst } = await withLostSegment();
  staged.replica(2, "t")!.log.repair.acceptLoss();
  await renewFirst();
  await staged.reach(() => losses(1) === 0);
});

Deno.test("a bit flip in the base offset of the leader's last batch duplicates no record and leaves no offset gap", async () => {
  const staged = await twoReplicas({});
  await fill(staged, 3);
  await staged.stop(2, 1);
  const { content, batches } = segmentFiles(logOf(staged.node(1).machine.medium.root))[0]!;
  content.view()[batches.at(-1)!.position + 6]! ^= 1;
  staged.node(1).machine.wasCorrupt = true;
  await staged.start();
  await staged.preferLeaders();
  assert.deepEqual([...(await staged.read("t")).keys()], [0, 1, 2]);
  assert.equal(await staged.write("t", [{ value: "next" }]), 3);
});

Deno.test("repairing a log's corrupt first batch also corrects a bit flip in the leader epoch of the second batch", async () => {
  const staged = await twoReplicas({});
  await fill(staged, 5);
  await staged.wait(6000);
  const { machine } = staged.node(2);
  staged.node(2).crash("process");
  const { content, batches } = segmentFiles(logOf(machine.medium.root))[0]!;
  const written = content.view().slice();
  content.view()[batches[0]!.endPosition - 1]! ^= 1;
  setPartitionLeaderEpoch(content.view(), batches[1]!.position, 1);
  machine.wasCorrupt = true;
  await staged.start();
  await staged.preferLeaders();
  assert.deepEqual(segmentFiles(logOf(machine.medium.root))[0]!.content.view(), written);
});

Deno.test("a log compacted by another broker implementation serves all records and reports no loss, despite a stale segment list", async () => {
  const staged = new StagedCluster([BOTH]);
  await staged.start();
  await staged.createTopic("t", [1], { ...COMPACTED, "min.compaction.lag.ms": "10000" });
  for (let key = 0; key < 30; key++) await staged.write("t", [{ key: `k${key}`, value: "v" }]);
  await staged.stop(1);
  const stale = logOf(staged.backUp(1));
  await staged.start();
  const { log } = await staged.leaderOf("t");
  log.config = { ...log.config, segmentIndexBytes: 100_000 };
  await staged.reach(() => log.segments.count < segmentFiles(stale).length);
  await staged.wait(1000);
  await staged.stop(1);
  const directory = logOf(staged.node(1).machine.medium.root);
  for (const [name] of directory.entries()) if (name.endsWith(".deleted")) place(directory, name, null);
  place(directory, ".sluice_inventory", stale.get(".sluice_inventory")!);
  await staged.start();
  assert.equal((await staged.read("t")).size, 30);
  assert.deepEqual(reportedMissing(staged.replica(1, "t")!), []);
});

Deno.test("a broker restores its active segment file within seconds after the file is removed", async () => {
  const staged = await twoReplicas({});
  await fill(staged, 1);
  const { machine } = staged.node(1);
  machine.wasCorrupt = true;
  const log = logOf(machine.medium.root);
  machine.medium.removeEntry(log, segmentFiles(log)[0]!.name);
  await fill(staged, 1);
  await staged.wait(3000);
  await fill(staged, 1);
  await staged.preferLeaders();
  assert.equal(segmentFiles(logOf(machine.medium.root)).flatMap(({ batches }) => batches).length, 3);
});

for (const copied of ["disk", "folder"]) {
  for (const [tail, start] of [[5, 0], [5, 10], [5, 12], [5, 20], [20, 0], [40, 0], [40, 20]] as const) {
    Deno.test(`a leader restored from an old ${copied} drops its ${tail} uncommitted records and serves the committed log (start ${start})`, async () => {
      const staged = await twoReplicas();
      await fill(staged, 10);
      await staged.wait(1000);
      const links = staged.world.fabric.linksBetween("10.0.0.1", "10.0.0.2");
      for (const link of links) link.cut = true;
      for (let count = 0; count < tail; count++) {
        staged.replica(1, "t")!.append(batch([{ key: "k", value: "uncommitted", timestamp: 1 }]));
      }
      await staged.wait(10);
      staged.node(1).crash("process");
      const backup = staged.backUp(1);
      await fill(staged, 1);
      for (const link of links) link.cut = false;
      await staged.start();
      await staged.preferLeaders();
      await fill(staged, 19);
      if (start > 0) await trim(staged, start);
      await staged.stop(2, 1);
      const { machine } = staged.node(1);
      machine.wasCorrupt = true;
      if (copied === "disk") staged.restore(1, backup);
      else place(machine.medium.root.get("data") as Directory, "t-0", logOf(backup));
      await staged.start(1);
      await staged.wait(2000);
      await staged.start();
      await assertServedByBoth(staged, start, 30);
      assert.deepEqual(reportedMissing(staged.replica(1, "t")!), []);
    });
  }
}

Deno.test("a segment file restored after its loss was accepted is served, although it was missing from the saved segment list", async () => {
  const staged = await twoReplicas();
  await writeKeys(staged);
  await staged.stop(2, 1);
  const { name, content } = segmentFiles(logOf(staged.backUp(1)))[2]!;
  for (const id of [1, 2]) for (const _ of [1, 2]) removeSegment(staged, id, 1);
  await staged.start();
  await staged.preferLeaders();
  await staged.stop(1);
  staged.node(1).wipe();
  await staged.start();
  await staged.preferLeaders();
  const before = (await staged.read("t")).size;
  for (const id of [1, 2]) staged.replica(id, "t")!.log.repair.acceptLoss();
  await staged.stop(2, 1);
  const log = logOf(staged.node(1).machine.medium.root);
  assert.equal(log.get(name), undefined);
  place(log, name, content);
  staged.node(1).machine.wasCorrupt = true;
  await staged.start();
  await staged.wait(8000);
  await staged.preferLeaders();
  const after = await staged.read("t");
  assert(after.size > before);
  await staged.stop(1);
  assert.deepEqual(await staged.read("t"), after);
});

/** What the controller logs of partitions with one replica. A snapshot of a running machine looks like a power cut. */
const NOTICES = {
  "stop": undefined,
  "kill": undefined,
  "power cut": "info",
  "snapshot": "info",
  "power cut without syncs": "warn",
  "snapshot without syncs": "warn",
  "kill and lost directory": "warn",
};

for (const [end, level] of Object.entries(NOTICES)) {
  Deno.test(`after a ${end}, partitions with one replica get ${level ?? "no"} log line`, async () => {
    const staged = await twoReplicas({}, { lines: 100_000 });
    await staged.createTopic("alone", [1], { "flush.before.ack": String(!end.endsWith("without syncs")) });
    await staged.write("alone", [{ key: "k", value: "v" }]);
    await staged.wait(6000);
    const [node, snapshot] = [staged.node(1), staged.backUp(1)];
    if (end === "stop") await staged.stop(1);
    else node.crash(end.startsWith("kill") ? "process" : "power");
    if (end.startsWith("snapshot")) staged.restore(1, snapshot);
    if (end === "kill and lost directory") {
      node.machine.wasCorrupt = true;
      place(node.machine.medium.root.get("data") as Directory, "alone-0", null);
    }
    await staged.start(1);
    const notices = staged.transcript.lines().join("\n").matchAll(
      /(\w+) a broker has restarted after a power failure.*\s+broker=(.*)/g,
    );
    assert.deepEqual(
      Array.from(notices, ([, level, fields]) => `${level} ${fields}`),
      level === undefined ? [] : [`${level} 1 partitions=1 first=alone-0`],
    );
  });
}
