/** Somebody has put a log's directory or one of its segments in another place while the node was stopped. */

import assert from "node:assert/strict";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { offsetPath } from "../../../../../src/engine/log/files/file_names.ts";
import { VerifyReport } from "../../../../../src/engine/log/inspect/finding.ts";
import { planVerification, verifyDirectory } from "../../../../../src/engine/log/inspect/verify_directory.ts";
import { LogManager } from "../../../../../src/engine/log/log_manager.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appendValues, manualPlatform, tinyConfig } from "../../../../harness/log_world.ts";

const topicId = "yZb7s2CqTLepIWqJH7Yd8w" as Uuid;

async function start(disk: CrashDisk) {
  const damage: string[] = [];
  const logs = await LogManager.open({
    platform: manualPlatform(disk),
    directories: ["/a", "/b"],
    configOf: () => tinyConfig,
    report: ({ kind, message }) => void (kind === "damaged" && damage.push(message)),
  });
  return { logs, damage, log: logs.get("t", 0)! };
}

/** Starts a node, appends one segment for each count to a log in "/a", and stops the node. */
async function use(
  disk: CrashDisk,
  counts: readonly number[],
  { topic = "t", partition = 0, id = topicId, trimTo = 0 } = {},
): Promise<void> {
  const { logs } = await start(disk);
  logs.prefer(topic, partition, logs.directories[0]!);
  const log = logs.getOrCreate(topic, partition, { topicId: id, config: tinyConfig });
  for (const [index, count] of counts.entries()) {
    if (index > 0) log.roll();
    appendValues(log, count);
  }
  log.highWatermark = log.logEndOffset;
  log.raiseLogStartOffset(trimTo);
  await logs.close();
}

async function copyDirectory(disk: CrashDisk, from: string, to: string): Promise<void> {
  disk.makeDirectory(to);
  for (const { name } of disk.list(from)) {
    await disk.writeFileAtomic(`${to}/${name}`, disk.readFile(`${from}/${name}`));
  }
}

for (const first of ["nothing", "an even older copy"]) {
  Deno.test(`a log replaced by an older copy from another data directory is detected as truncated (${first} in the first directory)`, async () => {
    const disk = new CrashDisk();
    await use(disk, [3]);
    await copyDirectory(disk, "/a/t-0", "/oldest");
    await use(disk, [3]);
    await copyDirectory(disk, "/a/t-0", "/older");
    await use(disk, [3]);
    disk.remove("/a/t-0");
    disk.rename("/older", "/b/t-0");
    if (first !== "nothing") disk.rename("/oldest", "/a/t-0");
    for (let starts = 0; starts < 2; starts++) {
      const { logs, log } = await start(disk);
      assert.deepEqual([log.logEndOffset, log.integrity.expectedEnd], [6, 9]);
      await logs.close();
    }
  });
}

Deno.test("a log moved manually to another data directory keeps its start offset and high watermark, with no corruption reported", async () => {
  const disk = new CrashDisk();
  await use(disk, [3, 3], { trimTo: 4 });
  disk.rename("/a/t-0", "/b/t-0");
  const { logs, log, damage } = await start(disk);
  assert.deepEqual([log.logStartOffset, log.highWatermark, damage], [4, 6, []]);
  logs.abandon();
});

Deno.test("when two data directories hold the same partition, the copy from before the log start offset was raised is not used", async () => {
  const disk = new CrashDisk();
  await use(disk, [3]);
  await copyDirectory(disk, "/a/t-0", "/older");
  await use(disk, [], { trimTo: 2 });
  disk.rename("/older", "/b/t-0");
  const { logs, log } = await start(disk);
  assert.deepEqual([logs.directoryOf(log), log.logStartOffset], ["/a", 2]);
  logs.abandon();
});

Deno.test("when two data directories hold the same partition, the longer copy is used and inherits the other copy's log start offset", async () => {
  const disk = new CrashDisk();
  await use(disk, [3]);
  await copyDirectory(disk, "/a/t-0", "/older");
  const first = await start(disk);
  await first.log.truncateTo(2);
  first.log.raiseLogStartOffset(1);
  await first.logs.close();
  disk.rename("/older", "/b/t-0");
  const { logs, log } = await start(disk);
  assert.deepEqual([logs.directoryOf(log), log.logStartOffset], ["/b", 1]);
  logs.abandon();
});

Deno.test("a renamed partition directory without partition.metadata opens with all its records", async () => {
  const disk = new CrashDisk();
  await use(disk, [5], { topic: "u" });
  disk.rename("/a/u-0", "/a/t-0");
  disk.remove("/a/t-0/partition.metadata");
  const { logs, log } = await start(disk);
  assert.equal(log.logEndOffset, 5);
  logs.abandon();
});

Deno.test("a log that is recreated after its duplicate in another data directory was deleted still expects the original end offset", async () => {
  const disk = new CrashDisk();
  await use(disk, [3]);
  await copyDirectory(disk, "/a/t-0", "/b/t-0");
  const segment = disk.open(offsetPath("/a/t-0", 0, ".log"));
  segment.truncate(0);
  segment.close();
  await (await start(disk)).logs.close();
  assert(disk.list("/a").some(({ name }) => name.endsWith("-stray")));
  disk.remove("/b/t-0");
  await disk.writeFileAtomic("/b/replication-offset-checkpoint", new TextEncoder().encode("0\n0\n"));
  const { logs } = await start(disk);
  assert.equal(logs.getOrCreate("t", 0, { topicId, config: tinyConfig }).integrity.expectedEnd, 3);
  logs.abandon();
});

Deno.test("offline verification reports a partition whose directory or only segment was deleted", async () => {
  const disk = new CrashDisk();
  for (const partition of [0, 1, 2]) await use(disk, [3], { partition });
  disk.remove("/a/t-0");
  disk.remove(offsetPath("/a/t-1", 0, ".log"));
  const found: string[] = [];
  const report = new VerifyReport(({ path, message }) =>
    void (/has no segment,/.test(message) && found.push(path))
  );
  const options = { disk, report, isLive: false, deep: false, sleep: () => Promise.resolve() };
  await verifyDirectory(planVerification(disk, "/a")!, options);
  assert.deepEqual(found, ["/a/t-0", "/a/t-1"]);
});

for (const content of [null, "", "version: 0\ntopic_i"]) {
  Deno.test(`a log keeps its topic id if partition.metadata becomes ${JSON.stringify(content)}`, async () => {
    const disk = new CrashDisk();
    await use(disk, [3]);
    const path = "/a/t-0/partition.metadata";
    const whole = disk.readFile(path).slice();
    if (content === null) disk.remove(path);
    else await disk.writeFileAtomic(path, new TextEncoder().encode(content));
    const { logs, log } = await start(disk);
    assert.deepEqual([log.topicId, log.logEndOffset, disk.readFile(path)], [topicId, 3, whole]);
    logs.abandon();
  });
}
