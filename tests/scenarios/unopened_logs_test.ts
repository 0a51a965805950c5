/** A broker that cannot open a log leaves the partition to the other replicas, and returns when the log opens. */

import assert from "node:assert/strict";
import { DiskError, type DiskErrorCode } from "../../src/common/platform/disk.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";
import { failedChecks } from "../simulator/checks/health_check.ts";
import { checkCluster } from "../../src/tools/admin/health/operations.ts";

const RECORD = [{ key: "k", value: "v" }];

/** Three nodes. On those in `ids`, the files of each topic in `failing` cannot be created or opened. */
async function withFailingFiles(ids = [1]) {
  const staged = new StagedCluster([BOTH, BOTH, BOTH], { "replica.lag.time.max.ms": 30_000 });
  const failing = new Map<string, DiskErrorCode>();
  for (const { machine } of ids.map((id) => staged.node(id))) {
    machine.wasCorrupt = true; // Its errors are expected.
    const boot = machine.boot.bind(machine);
    machine.boot = () => {
      const process = boot();
      const { disk } = process.platform;
      const open = disk.open.bind(disk);
      disk.open = (path, options) => {
        const code = failing.get(/^\/data\/(.+)-0\//.exec(path)?.[1] ?? "");
        if (code !== undefined) throw new DiskError(code, path, `open ${path}: ${code}`);
        return open(path, options);
      };
      return process;
    };
  }
  await staged.start();
  const stateOf = (topic: string) => staged.cluster.newestImage!.topics.byName.get(topic)!.partitions[0]!;
  return { staged, failing, stateOf };
}

Deno.test("a new replica whose log fails to open gives up leadership, and stays out of the ISR until the log can be opened", async () => {
  const { staged, failing, stateOf } = await withFailingFiles();
  for (const code of ["no-space", "too-many-files", "denied", "io"] as const) {
    failing.set(`led-${code}`, code).set(`followed-${code}`, code);
    await staged.createTopic(`led-${code}`, [1, 2, 3]);
    await staged.createTopic(`followed-${code}`, [2, 1, 3]);
  }
  await staged.wait(3000);
  const topics = [...failing.keys()];
  for (const topic of topics) {
    assert.deepEqual([stateOf(topic).leader, stateOf(topic).isr], [2, [2, 3]], topic);
    await staged.write(topic, RECORD);
  }
  // A log that still fails does not hold up the later ones.
  for (const mended of [topics.slice(1, -2), topics]) {
    for (const topic of mended) failing.delete(topic);
    // After an I/O error, the next start tries again.
    if (mended === topics) await staged.stop(1).then(() => staged.start());
    await staged.reach(() => mended.every((topic) => stateOf(topic).isr.length === 3));
    for (const topic of mended) assert.equal(staged.replica(1, topic)!.log.logEndOffset, 1);
  }
});

Deno.test("a replica whose log cannot be opened after a power cut leaves the ISR, and the other replicas accept writes", async () => {
  const { staged, failing, stateOf } = await withFailingFiles();
  await staged.createTopic("t", [1, 2, 3]);
  await staged.write("t", RECORD);
  staged.node(1).crash("power");
  failing.set("t", "denied");
  await staged.start();
  await staged.write("t", RECORD);
  assert.deepEqual(stateOf("t").isr, [2, 3]);
});

Deno.test("a transient failure to open a log causes no leader change", async () => {
  const { staged, failing, stateOf } = await withFailingFiles();
  failing.set("t", "too-many-files");
  await staged.createTopic("t", [1, 2, 3]);
  await staged.wait(500);
  failing.clear();
  await staged.write("t", RECORD);
  await staged.wait(2000);
  assert.deepEqual([stateOf("t").leader, stateOf("t").partitionEpoch], [1, 0]);
});

Deno.test("a partition whose only log cannot be opened is leaderless and fails health and doctor checks until the log opens", async () => {
  const { staged, failing, stateOf } = await withFailingFiles();
  failing.set("t", "denied");
  await staged.createTopic("t", [1]);
  await staged.wait(3000);
  assert.equal(stateOf("t").leader, -1);
  assert.deepEqual(failedChecks(staged.node(1)).map(({ detail }) => detail), ["t-0 cannot be opened."]);
  const { findings } = await staged.withClient((cluster) => checkCluster.run(cluster, { report: false }));
  const finding = findings.find(({ check }) => check === "records of t-0");
  assert.match(`${finding?.status} ${finding?.detail}`, /^wrong broker 1 could not open its log: .*denied/);
  failing.clear();
  await staged.write("t", RECORD);
  assert.deepEqual(failedChecks(staged.node(1)), []);
});

Deno.test("a working replica becomes leader if the last in-sync replica has never been able to create its log", async () => {
  const staged = new StagedCluster([BOTH, BOTH, BOTH]);
  await staged.start();
  for (const { machine } of staged.cluster.nodes) machine.life!.lacksInodes = true;
  await staged.createTopic("t", [1, 2, 3], { "min.insync.replicas": "2" });
  await staged.wait(4000);
  const { isr, elr } = staged.cluster.newestImage!.topics.byName.get("t")!.partitions[0]!;
  const [last] = [...isr, ...elr];
  for (const { machine, plan } of staged.cluster.nodes) machine.life!.lacksInodes = plan.id === last;
  await staged.write("t", RECORD);
  staged.node(last!).machine.life!.lacksInodes = false;
  await staged.reach(() => staged.cluster.isWhole);
});

Deno.test("a partition stays leaderless while the only replica that has its records cannot recover its log", async () => {
  const { staged, failing, stateOf } = await withFailingFiles();
  await staged.createTopic("t", [1, 2], { "flush.messages": "1" });
  await staged.stop(2);
  await staged.write("t", RECORD);
  staged.node(1).crash("power");
  failing.set("t", "too-many-files");
  await staged.start();
  await staged.wait(15_000);
  assert.equal(stateOf("t").leader, -1);
  assert.deepEqual(failedChecks(staged.node(2)).map(({ detail }) => detail), ["t-0 has no leader."]);
  failing.clear();
  assert.equal((await staged.read("t")).size, 1);
});

Deno.test("a partition whose logs fail to open on all replicas regains a leader and a full ISR once the logs can be opened", async () => {
  const { staged, failing, stateOf } = await withFailingFiles([1, 2, 3]);
  failing.set("t", "too-many-files");
  await staged.createTopic("t", [1, 2, 3]);
  await staged.wait(8000);
  failing.clear();
  await staged.reach(() => stateOf("t").isr.length === 3 && stateOf("t").leader > 0);
  await staged.write("t", RECORD);
});

Deno.test("the disk-space health check fails on a full disk even with log.reserved.disk.bytes=0", async () => {
  const staged = new StagedCluster([["broker", "controller"]], { "log.reserved.disk.bytes": 0 });
  await staged.start();
  staged.node(1).machine.medium.capacityBytes = 1;
  assert.deepEqual(failedChecks(staged.node(1)).map(({ name }) => name), ["disk-space"]);
});
