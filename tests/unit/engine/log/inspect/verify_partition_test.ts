import assert from "node:assert/strict";
import { compactLog } from "../../../../../src/engine/log/compaction/compaction.ts";
import { planCompaction } from "../../../../../src/engine/log/compaction/compaction_plan.ts";
import { type Finding, VerifyReport } from "../../../../../src/engine/log/inspect/finding.ts";
import { verifyPartition } from "../../../../../src/engine/log/inspect/verify_partition.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appended, batchOf, openTinyLog } from "../../../../harness/log_world.ts";

Deno.test("verification reports no corruption for a time index that omits batches emptied by compaction", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk, { config: { cleanupCompact: true } });
  // Two producers whose clocks differ. The first batch stays for its sequence numbers, and keeps its timestamp.
  const idempotent = { producerId: 7, producerEpoch: 0, baseSequence: 0 };
  appended(log.append(batchOf(["a"], { key: "k", timestamp: 2000, ...idempotent }), { leaderEpoch: 0 }));
  appended(log.append(batchOf(["b"], { key: "k", timestamp: 1990 }), { leaderEpoch: 0 }));
  log.roll();
  await log.flush();
  await log.flusher.idle();
  log.highWatermark = log.logEndOffset;
  const { recordsKept } = await compactLog(log, await planCompaction(log, 5000), { mapBytes: 1 << 20 });
  assert.equal(recordsKept, 1);
  assert.equal(await log.close(), true);
  const found: Finding[] = [];
  await verifyPartition({
    disk,
    report: new VerifyReport((finding) => found.push(finding)),
    directory: log.directory,
    deep: true,
    isLive: false,
    isUnclean: false,
    isCompacted: true,
    recoveryPoint: 2,
    logStartOffset: 0,
    highWatermark: 2,
  });
  assert.deepEqual(found.filter(({ severity }) => severity === "damage"), []);
});
