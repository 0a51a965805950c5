/** The data directory remembers the topic id of each log, which tells a replaced log from a topic that was made again. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import type { Uuid } from "../../../../src/common/core/ids.ts";
import { LogManager } from "../../../../src/engine/log/log_manager.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { appendValues, batchOf, manualPlatform, readAll, tinyConfig } from "../../../harness/log_world.ts";

const OWN = "yZb7s2CqTLepIWqJH7Yd8w" as Uuid;
const FOREIGN = "Q1c8t3DrUMfqJXrKI8Ze9w" as Uuid;
const THIRD = "7xk0m4EsVNgrKYsLJ9af-w" as Uuid;

function start(disk: CrashDisk, directories = ["/a", "/b"]): Promise<LogManager> {
  return LogManager.open({
    platform: manualPlatform(disk),
    directories,
    configOf: () => tinyConfig,
    report: () => {},
  });
}

/** Opens the log as a broker does when the metadata names `topicId`. */
function host(logs: LogManager, topicId: Uuid) {
  if ((logs.get("t", 0)?.topicId ?? topicId) !== topicId) logs.setAside("t", 0, { isReplaced: true });
  return logs.getOrCreate("t", 0, { topicId, config: tinyConfig });
}

/** "/a/t-0" has the offsets 6 to 9 of the own topic, and "/other/t-0" has 4 records of the foreign one. */
async function usedDisk(): Promise<CrashDisk> {
  const disk = new CrashDisk();
  for (const [path, topicId, from, end] of [["/a", OWN, 6, 10], ["/other", FOREIGN, 0, 4]] as const) {
    const logs = await start(disk, [path]);
    const log = host(logs, topicId);
    appendValues(log, end);
    log.highWatermark = end;
    log.raiseLogStartOffset(from);
    await log.saveTopicId(topicId);
    await logs.close({ brokerEpoch: 7 });
  }
  return disk;
}

async function replacedDisk(target = "/a/t-0"): Promise<CrashDisk> {
  const disk = await usedDisk();
  disk.remove("/a/t-0");
  disk.makeDirectory("/b");
  disk.rename("/other/t-0", target);
  return disk;
}

for (const target of ["/a/t-0", "/b/t-0"]) {
  Deno.test(`a log with another topic id at ${target} does not overwrite the partition's checkpointed offsets, across restarts`, async () => {
    for (const [topicId, offsets] of [[OWN, [6, 6, 10]], [FOREIGN, [0, 4, 0]], [THIRD, [0, 0, 0]]] as const) {
      const disk = await replacedDisk(target);
      await (await start(disk)).close({ brokerEpoch: 7 });
      for (let starts = 0; starts < 2; starts++) {
        const logs = await start(disk);
        if (starts === 0) assert.equal(logs.previousBrokerEpoch, -1);
        const log = host(logs, topicId);
        assert.deepEqual([log.logStartOffset, log.logEndOffset, log.integrity.expectedEnd], offsets);
        await log.saveTopicId(topicId);
        await logs.close();
      }
    }
  });
}

Deno.test("a log start offset checkpointed for a different topic id deletes no records", async () => {
  const logs = await start(await replacedDisk());
  assert.equal((await readAll(logs.get("t", 0)!)).length, 4);
  logs.abandon();
});

Deno.test("a log whose directory was replaced by another topic's log in a different data directory still expects its old end offset", async () => {
  const disk = await usedDisk();
  disk.makeDirectory("/b");
  disk.rename("/other/t-0", "/b/t-0");
  const logs = await start(disk);
  assert.equal(logs.get("t", 0)!.topicId, FOREIGN);
  assert.equal(host(logs, OWN).integrity.expectedEnd, 10);
  logs.abandon();
});

Deno.test("a missing log is detected even if a -stray directory of another topic has the same partition name", async () => {
  const logs = await start(await replacedDisk(`/a/t-0.${"a".repeat(32)}-stray`));
  assert.equal(host(logs, OWN).integrity.expectedEnd, 10);
  logs.abandon();
});

Deno.test("checkpoint files written by Kafka or an earlier release are applied even if the topic id that Sluice saved differs", async () => {
  const disk = await replacedDisk();
  for (const [file, offset] of [["replication", 4], ["recovery-point", 4], ["log-start", 0]]) {
    await disk.writeFileAtomic(`/a/${file}-offset-checkpoint`, encodeUtf8(`0\n1\nt 0 ${offset}\n`));
  }
  const logs = await start(disk);
  const log = host(logs, FOREIGN);
  assert.equal(log.highWatermark, 4);
  logs.abandon();
});

Deno.test("saved leader epochs do not flag a log as truncated after Kafka or an earlier release has used the directory", async () => {
  const disk = new CrashDisk();
  for (const [path, topicId, leaderEpoch] of [["/a", OWN, 3], ["/other", FOREIGN, 0]] as const) {
    const logs = await start(disk, [path]);
    const log = host(logs, topicId);
    log.append(batchOf(["v"]), { leaderEpoch });
    log.highWatermark = 1;
    await log.saveTopicId(topicId);
    await logs.close({ brokerEpoch: 7 });
  }
  disk.remove("/a/t-0");
  disk.rename("/other/t-0", "/a/t-0");
  await disk.writeFileAtomic("/a/replication-offset-checkpoint", encodeUtf8("0\n1\nt 0 1\n"));
  const logs = await start(disk);
  assert.equal(host(logs, FOREIGN).isShort, false);
  logs.abandon();
});
