/** No checksum covers the base offset of a batch. These tests try every wrong value in a compacted log. */

import assert from "node:assert/strict";
import type { CopySource } from "../../../../../src/engine/log/corruption/log_repair.ts";
import { offsetPath } from "../../../../../src/engine/log/files/file_names.ts";
import { rangeText } from "../../../../../src/engine/log/offset_range.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { batches, BatchView, setBaseOffset } from "../../../../../src/common/records/batch.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appended, batchOf, bytesOf, openTinyLog } from "../../../../harness/log_world.ts";

/** The base offset and the record count of each batch in the closed segment. */
const LAYOUT = [[0, 1], [5, 2], [7, 1], [12, 1], [13, 3], [20, 1], [21, 1]] as const;
const END_OFFSET = 22;

const WRITTEN = LAYOUT.map(([baseOffset, count]) => {
  const bytes = batchOf(Array.from({ length: count }, () => `batch ${baseOffset}`), {
    key: "k",
    partitionLeaderEpoch: 0,
  });
  setBaseOffset(bytes, 0, baseOffset);
  return new BatchView(bytes);
});

const intactReplica: CopySource = ({ from, to }) => {
  const next = WRITTEN.find(({ lastOffset }) => lastOffset >= from)!;
  const found = { kind: "found", origin: "the test" } as const;
  if (next.baseOffset > from) {
    return Promise.resolve({ ...found, to: Math.min(to, next.baseOffset), batches: new Uint8Array(0) });
  }
  assert(next.baseOffset === from && next.nextOffset <= to, "a repair requests whole batches");
  return Promise.resolve({ ...found, to: next.nextOffset, batches: next.view });
};

const noReplica: CopySource = ({ to }) => Promise.resolve({ kind: "lost", to });

async function openWithWrongOffset(
  index: number,
  wrongOffset: number,
  indexIntervalBytes: number,
): Promise<PartitionLog> {
  const disk = new CrashDisk();
  const options = {
    isRepairable: true,
    config: { cleanupCompact: true, segmentBytes: 1 << 20, indexIntervalBytes },
  };
  const { log } = await openTinyLog(disk, options);
  for (const { view } of WRITTEN) appended(log.appendAsFollower(view.slice()));
  log.roll();
  await log.close();
  const corrupt = WRITTEN[index]!.view.slice();
  setBaseOffset(corrupt, 0, wrongOffset);
  const position = WRITTEN.slice(0, index).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  disk.open(offsetPath(log.directory, 0, ".log")).write(corrupt, position);
  return (await openTinyLog(disk, { ...options, lastEnd: "closed", recoveryPoint: END_OFFSET })).log;
}

/** Reads the log batch by batch, and repairs it if a read is refused. */
async function readAndRepair(log: PartitionLog, source: CopySource): Promise<BatchView[]> {
  const served: BatchView[] = [];
  let isRepaired = false;
  for (let offset = 0; offset < END_OFFSET; offset = served.at(-1)?.nextOffset ?? 0) {
    const first = log.read(offset, 1, { upTo: END_OFFSET, minOneBatch: true });
    const read = first.kind === "cold" ? await first.load() : first;
    if (read.kind === "records") {
      if (read.records.byteLength === 0) break;
      served.push(...batches(bytesOf(read.records)));
      continue;
    }
    assert(!isRepaired, "one repair is enough");
    await log.repair.fillGaps(source, { isAlone: source === noReplica });
    await log.finishRepair();
    isRepaired = true;
  }
  return served;
}

for (const indexIntervalBytes of [0, 200, 4096]) {
  Deno.test(`repairing a corrupt base offset from a replica loses no batch of a compacted log (index interval ${indexIntervalBytes})`, async () => {
    const failures: string[] = [];
    for (const [index, [baseOffset, count]] of LAYOUT.entries()) {
      for (let wrongOffset = 0; wrongOffset <= END_OFFSET; wrongOffset++) {
        const log = await openWithWrongOffset(index, wrongOffset, indexIntervalBytes);
        const served = await readAndRepair(log, intactReplica);
        // An offset that keeps the order of the batches cannot be recognized as wrong.
        const keepsOrder = wrongOffset >= (WRITTEN[index - 1]?.nextOffset ?? 0) &&
          wrongOffset + count <= (WRITTEN[index + 1]?.baseOffset ?? END_OFFSET);
        const identify = (batch: BatchView) => keepsOrder ? batch.crc : `${batch.baseOffset} ${batch.crc}`;
        if (served.map(identify).join() !== WRITTEN.map(identify).join()) {
          failures.push(`${baseOffset} as ${wrongOffset}: served ${served.map((batch) => batch.baseOffset)}`);
        }
        await log.close();
      }
    }
    assert.deepEqual(failures, []);
  });

  Deno.test(`with a corrupt base offset, a sole replica loses at most one batch and reports it (index interval ${indexIntervalBytes})`, async () => {
    const failures: string[] = [];
    for (const [index, [baseOffset]] of LAYOUT.entries()) {
      for (let wrongOffset = 0; wrongOffset <= END_OFFSET; wrongOffset++) {
        const log = await openWithWrongOffset(index, wrongOffset, indexIntervalBytes);
        const served = new Set((await readAndRepair(log, noReplica)).map(({ crc }) => crc));
        const hidden = WRITTEN.filter(({ crc }) => !served.has(crc)).map((batch) => batch.baseOffset);
        // The reported offsets are not compared, because the log cannot tell which of two conflicting batches is right.
        const reported = log.integrity.within({ from: 0, to: END_OFFSET }, "lost");
        if (hidden.length > (reported.length > 0 ? 1 : 0)) {
          failures.push(
            `${baseOffset} as ${wrongOffset}: hid ${hidden}, reported ${reported.map(rangeText)}`,
          );
        }
        await log.close();
      }
    }
    assert.deepEqual(failures, []);
  });
}

Deno.test("after a crash, a corrupt base offset does not make a log look compacted", async () => {
  for (const [index, wrongOffset] of [[0, 64], [2, 64], [2, 3], [2, 0], [4, 0], [4, 64]] as const) {
    const disk = new CrashDisk();
    const options = { isRepairable: true, config: { segmentBytes: 1 << 20 } };
    const { log } = await openTinyLog(disk, options);
    for (let count = 0; count < 6; count++) appended(log.append(batchOf(["value"]), { leaderEpoch: 0 }));
    await log.flushWithNames();
    const corrupt = batchOf(["value"]);
    setBaseOffset(corrupt, 0, wrongOffset);
    disk.open(offsetPath(log.directory, 0, ".log")).write(corrupt.subarray(0, 8), index * corrupt.length);
    const again = await openTinyLog(disk.afterKill(), { ...options, lastEnd: "killed" });
    assert.equal(again.log.mayBeCompacted, false, `${index} as ${wrongOffset}`);
  }
});
