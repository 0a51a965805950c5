/** A log notices what it lacks, and a repair puts copies in its place. */

import assert from "node:assert/strict";
import { offsetForTimestamp } from "../../../../../src/engine/log/read/list_offsets.ts";
import { runSteps } from "../../../../../src/common/core/work/runner.ts";
import { checkSegment, firstCorruption } from "../../../../../src/engine/log/corruption/segment_check.ts";
import type { CopySource, RepairBatches } from "../../../../../src/engine/log/corruption/log_repair.ts";
import {
  INVENTORY,
  offsetPath,
  SEGMENT_FILE_SUFFIXES,
} from "../../../../../src/engine/log/files/file_names.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { abortedTransactions } from "../../../../../src/engine/log/producers/aborted_transactions.ts";
import { enforceRetention, newestMs } from "../../../../../src/engine/log/retention/retention.ts";
import { txnMarkerBatch } from "../../../../../src/common/records/txn_marker.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appended, appendValues, batchOf, openTinyLog, readAll } from "../../../../harness/log_world.ts";

const DIRECTORY = "/data/t-0";

/** Appends an aborted transaction, with other records before its marker. */
function abortOne(log: PartitionLog, others: number): void {
  const producer = { producerId: 7, producerEpoch: 0 };
  appended(
    log.append(batchOf(["aborted"], { ...producer, baseSequence: 0, isTransactional: true }), {
      leaderEpoch: 0,
    }),
  );
  appendValues(log, others);
  const abort = txnMarkerBatch({ ...producer, coordinatorEpoch: 0, committed: false, timestamp: 1000 });
  appended(log.append(abort, { leaderEpoch: 0, origin: "coordinator" }));
}

/** A closed log of several segments, with an aborted transaction that ends in the second one. */
async function closedLog() {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk, { isRepairable: true });
  abortOne(log, 16);
  appendValues(log, 30);
  const all = await readAll(log);
  const bases = log.segments.list.map(({ baseOffset }) => baseOffset);
  assert.equal(await log.close(), true);
  const { logEndOffset: recoveryPoint } = log;
  const reopen = (options: Parameters<typeof openTinyLog>[1] = {}) =>
    openTinyLog(disk, { isRepairable: true, lastEnd: "closed", recoveryPoint, ...options });
  const source: CopySource = ({ from }) => {
    const { view, nextOffset } = all.find(({ baseOffset }) => baseOffset === from)!;
    return Promise.resolve({ kind: "found", to: nextOffset, batches: view, origin: "the test" });
  };
  const remove = (baseOffset: number) => {
    for (const suffix of [...SEGMENT_FILE_SUFFIXES, ".snapshot"]) {
      disk.remove(offsetPath(DIRECTORY, baseOffset, suffix));
    }
  };
  return { disk, all, bases, reopen, source, remove };
}

const answer = (kind: "lost" | "unknown"): CopySource => ({ to }) =>
  Promise.resolve<RepairBatches>({ kind, to });
const rangesOf = ({ integrity }: PartitionLog) => integrity.ranges.filter(({ kind }) => kind !== "repaired");

Deno.test("reads from a missing segment fail with CORRUPT_MESSAGE, and repair restores the records and aborted transactions", async () => {
  const { all, bases, reopen, source, remove } = await closedLog();
  const [, from, to] = bases as [number, number, number];
  remove(from);
  const { log } = await reopen();
  const options = { upTo: log.logEndOffset, minOneBatch: true };
  assert.equal(log.read(from, 1000, options).kind, "corrupt-message");
  assert.equal(await offsetForTimestamp(log, 2000), "storage-error");
  await log.repair.fillGaps(answer("unknown"));
  assert.deepEqual(rangesOf(log), [{ kind: "missing", from, to }]);
  await log.repair.fillGaps(source);
  await log.finishRepair();
  assert.equal(log.repair.corruption, null);
  assert.deepEqual((await readAll(log)).map(({ view }) => view), all.map(({ view }) => view));
  await log.close();
  const again = await reopen();
  assert.deepEqual(again.events, []);
  const aborted = abortedTransactions(again.log, 0, { endOffset: 1 });
  assert.deepEqual(aborted.map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset]), [[0, 17]]);
});

Deno.test("a restart reports an unfinished repair as corruption only if records are unreadable", async () => {
  const { bases, reopen, source, remove } = await closedLog();
  const { log } = await reopen();
  log.repair.markStale("the test says so");
  await log.repair.replaceStale(source);
  assert.equal(log.integrity.stale, null);
  await log.close();
  const copied = await reopen();
  assert.deepEqual([copied.events, copied.log.integrity.needsRepair], [[], true]);
  await copied.log.finishRepair();
  await copied.log.close();

  remove(bases[1]!);
  const { log: corrupt } = await reopen();
  await corrupt.repair.fillGaps(answer("unknown"));
  await corrupt.close();
  assert.deepEqual((await reopen()).events.map(({ kind }) => kind), ["damaged"]);
});

Deno.test("records that a stale log has fetched before an absence are replaced too", async () => {
  const { reopen } = await closedLog();
  const { log } = await reopen();
  log.repair.extendStale();
  assert.equal(log.integrity.stale, null);
  log.repair.markStale("the test says so");
  appendValues(log, 3);
  log.repair.extendStale();
  assert.deepEqual(log.integrity.stale, { from: 0, to: log.logEndOffset });
  await log.close();
});

Deno.test("a missing or modified index of aborted transactions is rebuilt", async () => {
  for (const isRemoved of [true, false]) {
    const { disk, bases, reopen } = await closedLog();
    const path = offsetPath(DIRECTORY, bases[1]!, ".txnindex");
    if (isRemoved) disk.remove(path);
    else disk.open(path).write(Uint8Array.of(8), 9);
    const { log } = await reopen();
    const aborted = abortedTransactions(log, 0, { endOffset: 1 });
    assert.deepEqual(aborted.map(({ producerId, lastOffset }) => [producerId, lastOffset]), [[7, 17]]);
    await log.close();
    assert.deepEqual((await reopen()).events, []);
  }
});

Deno.test("the index of aborted transactions is also rebuilt for a log's only segment", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk, { isRepairable: true });
  abortOne(log, 0);
  await log.close();
  disk.remove(offsetPath(DIRECTORY, 0, ".txnindex"));
  const options = { isRepairable: true, lastEnd: "closed", recoveryPoint: 2 } as const;
  for (const _ of ["rebuilt", "saved"]) {
    const again = await openTinyLog(disk, options);
    assert.equal(abortedTransactions(again.log, 0, { endOffset: 1 }).length, 1);
    await again.log.close();
  }
  assert.deepEqual((await openTinyLog(disk, options)).events, []);
});

Deno.test("a corrupt producer id found during replay is repaired from a replica, and leaves no transaction open", async () => {
  const { disk, bases, reopen, source } = await closedLog();
  disk.open(offsetPath(DIRECTORY, 0, ".log")).write(Uint8Array.of(8), 48);
  for (const { name } of disk.list(DIRECTORY)) {
    if (name.endsWith(".snapshot")) disk.remove(`${DIRECTORY}/${name}`);
  }
  const { log } = await reopen({ highWatermark: bases.at(-1)! });
  assert.deepEqual(rangesOf(log), [{ kind: "suspect", from: 0, to: bases[1] }]);
  await log.repair.fillGaps(source);
  await log.finishRepair();
  assert.equal(log.lastStableOffset, log.highWatermark);
});

Deno.test("a corrupt batch offset below the log start offset is repaired without a replica, and not reported again", async () => {
  const { disk, all, reopen } = await closedLog();
  disk.open(offsetPath(DIRECTORY, 0, ".log")).write(Uint8Array.of(2), all[0]!.view.length);
  const { log } = await reopen();
  log.highWatermark = log.logEndOffset;
  log.raiseLogStartOffset(all[3]!.baseOffset);
  const corruption = async () =>
    firstCorruption(
      await runSteps(checkSegment(log, log.segments.first), { loop: log.context, what: "check" }),
    );
  log.repair.noteCorruption((await corruption())!, 0);
  await log.repair.fillGaps(answer("unknown"));
  assert.equal(await corruption(), null);
});

Deno.test("a delayed repair restores the first batch of a segment even though it starts below the log start offset", async () => {
  for (const meanwhile of ["unknown", "lost"] as const) {
    const disk = new CrashDisk();
    const { log: first } = await openTinyLog(disk, { isRepairable: true });
    appended(first.append(batchOf(["a", "b", "c", "d"]), { leaderEpoch: 0 }));
    appendValues(first, 30);
    const all = (await readAll(first)).map(({ view }) => view);
    await first.close();
    disk.open(offsetPath(DIRECTORY, 0, ".log")).write(Uint8Array.of(0xee), all[0]!.length - 2);
    const recoveryPoint = first.logEndOffset;
    const { log } = await openTinyLog(disk, { isRepairable: true, lastEnd: "closed", recoveryPoint });
    log.highWatermark = log.logEndOffset;
    log.raiseLogStartOffset(1);
    log.repair.noteCorruption("a flipped byte", 1);
    await log.repair.fillGaps(answer(meanwhile));
    log.repair.onRestored({ from: 1, to: 4 });
    await log.repair.fillGaps(() =>
      Promise.resolve({ kind: "found", to: 4, batches: all[0]!, origin: "the test" })
    );
    const file = disk.readFile(offsetPath(DIRECTORY, 0, ".log"));
    assert.deepEqual(file.subarray(0, all[0]!.length), all[0], meanwhile);
  }
});

Deno.test("a zeroed time index is rebuilt, so retention uses the segment's real newest timestamp", async () => {
  const { disk, bases, reopen } = await closedLog();
  const path = offsetPath(DIRECTORY, bases[0]!, ".timeindex");
  disk.open(path).write(new Uint8Array(disk.fileSize(path)), 0);
  const { log, events } = await reopen();
  const newest = Math.max(...(await readAll(log)).slice(0, bases[1]).map((one) => Number(one.maxTimestamp)));
  assert.equal(await newestMs(log, log.segments.first), newest);
  assert.deepEqual(events.map(({ kind }) => kind), ["rebuilt"]);
});

Deno.test("retention does not advance the log start offset past a lost first segment until the data loss is accepted", async () => {
  const { bases, reopen, remove } = await closedLog();
  remove(bases[0]!);
  const { log } = await reopen({ highWatermark: bases.at(-1)! });
  await log.repair.fillGaps(answer("lost"));
  const clock = { limitMs: () => 1 };
  await enforceRetention(log, clock);
  assert.equal(log.logStartOffset, 0);
  log.repair.acceptLoss();
  await enforceRetention(log, clock);
  assert.equal(log.logStartOffset, bases[1]);
});

Deno.test("a missing segment file that is put back is reported as restored, not as corruption, and needs no copy from a replica", async () => {
  const { disk, all, bases, reopen, remove } = await closedLog();
  const path = offsetPath(DIRECTORY, bases[2]!, ".log");
  const bytes = disk.readFile(path);
  remove(bases[2]!);
  const { log } = await reopen();
  await log.repair.fillGaps(answer("lost"));
  await log.finishRepair();
  await log.close();
  await disk.writeFileAtomic(path, bytes);
  const again = await reopen();
  await again.log.repair.fillGaps(() => assert.fail("no copy is needed"));
  await again.log.finishRepair();
  assert.equal((await readAll(again.log)).length, all.length);
  assert.deepEqual(again.events.map(({ kind }) => kind), ["restored"]);
});

Deno.test("a segment that was detected as missing is still reported as missing after the process is killed and restarted", async () => {
  const { disk, bases, reopen, remove } = await closedLog();
  remove(bases[0]!);
  await (await reopen()).log.repair.fillGaps(answer("unknown"));
  const { log } = await openTinyLog(disk.afterKill(), { isRepairable: true, lastEnd: "killed" });
  assert.deepEqual([log.logStartOffset, rangesOf(log)], [0, [{ kind: "missing", from: 0, to: bases[1] }]]);
});

Deno.test("when a batch has a corrupt length and no replica has a copy, only that batch is lost and later batches stay readable", async () => {
  const { disk, all, bases, reopen } = await closedLog();
  const from = bases[2]!;
  disk.open(offsetPath(DIRECTORY, from, ".log")).write(Uint8Array.of(1), 9);
  const { log } = await reopen();
  await assert.rejects(readAll(log), /corrupt-message/);
  await log.repair.fillGaps(answer("lost"));
  assert.deepEqual(rangesOf(log), [{ kind: "lost", from, to: from + 1 }]);
  const withRecords = (await readAll(log)).filter(({ recordsCount }) => recordsCount > 0);
  assert.equal(withRecords.length, all.length - 1);
});

Deno.test("segments deleted by raising the log start offset are not reported as corruption after a kill", async () => {
  const { disk, bases, reopen } = await closedLog();
  const { log } = await reopen();
  log.raiseLogStartOffset(bases[2]!);
  // No checkpoint has the new log start offset.
  const again = await openTinyLog(disk.afterKill(), { isRepairable: true, lastEnd: "killed" });
  assert.deepEqual([again.log.logStartOffset, again.log.repair.corruption], [bases[2], null]);
});

Deno.test("a stale segment inventory is ignored after Kafka has used the directory, so a deleted segment is not reported as lost", async () => {
  const { disk, bases, reopen, remove } = await closedLog();
  const stale = disk.readFile(`${DIRECTORY}/${INVENTORY}`);
  const { log } = await reopen({ isRepairable: false });
  appendValues(log, 30);
  await log.close();
  remove(bases[0]!);
  assert.deepEqual(disk.readFile(`${DIRECTORY}/${INVENTORY}`), stale);
  const again = await reopen({ recoveryPoint: log.logEndOffset });
  assert.deepEqual([again.log.logStartOffset, again.log.repair.corruption], [bases[1], null]);
});

Deno.test("a log that ends before its recovery point is flagged as truncated and reports data loss", async () => {
  const { disk, all, bases, reopen } = await closedLog();
  disk.open(offsetPath(DIRECTORY, bases.at(-1)!, ".log")).truncate(0);
  let losses = 0;
  const { log } = await reopen({ onLoss: () => losses++ });
  assert.deepEqual([log.isShort, log.integrity.expectedEnd, losses > 0], [true, all.length, true]);
});

Deno.test("a log that was emptied to be copied again is short after a restart, but corrupt only if it loses records", async () => {
  const { all, reopen } = await closedLog();
  const { log: emptied } = await reopen();
  emptied.repair.onRecopy(all.length);
  await emptied.truncateFullyAndStartAt(0);
  await emptied.close();
  for (const [recoveryPoint, isCorrupt] of [[0, false], [1, true], [0, true]] as const) {
    let hasLoss = false;
    const { log, events } = await reopen({ recoveryPoint, onLoss: () => hasLoss = true });
    assert.deepEqual(
      [log.integrity.expectedEnd, log.integrity.isEndProven, hasLoss],
      [all.length, false, true],
    );
    assert.equal(events.some(({ kind }) => kind === "damaged"), isCorrupt);
    await log.close();
  }
});

Deno.test("a repair during a full truncation of the log fetches nothing from replicas", async () => {
  const { disk, bases, reopen, remove } = await closedLog();
  remove(bases[1]!);
  const { log } = await reopen();
  const repairs: Promise<void>[] = [];
  disk.onOperation = () => {
    if (log.segments.first.baseOffset === 100 && log.isBusy) {
      repairs.push(log.repair.fillGaps(() => assert.fail("no copy is needed")));
    }
  };
  await log.truncateFullyAndStartAt(100);
  assert(repairs.length > 0, "the segments go before the truncation ends");
  await Promise.all(repairs);
});

Deno.test("corruption in a segment whose records were just deleted needs no repair", async () => {
  const { log } = await openTinyLog(new CrashDisk(), { isRepairable: true });
  appendValues(log, 2);
  log.roll();
  appendValues(log, 1);
  log.raiseLogStartOffset(2);
  log.repair.noteCorruption("a flipped byte", 0);
  while (log.segments.count > 1) await log.flusher.idle().then(() => log.context.timers.yield());
  await log.repair.fillGaps(() => assert.fail("no copy is needed"));
  assert.equal(log.integrity.unreadableFrom(0), undefined);
});

for (const valueBytes of [10, 100_000]) {
  Deno.test(`after a kill, a flipped bit in the producer id, epoch or sequence of a ${valueBytes}-byte batch flags the log for repair`, async () => {
    const config = { segmentBytes: 1_000_000, maxMessageBytes: 1_000_000 };
    // The producer id with its sign, its epoch, and the first sequence number.
    for (const [at, bit] of [[43, 0x80], [50, 1], [52, 1], [56, 1], [56, 0]] as const) {
      const disk = new CrashDisk();
      const { log } = await openTinyLog(disk, { isRepairable: true, config });
      let position = 0;
      for (const baseSequence of [0, 1]) {
        position = log.sizeBytes;
        const bytes = batchOf(["v".repeat(valueBytes)], { producerId: 7, producerEpoch: 0, baseSequence });
        appended(log.append(bytes, { leaderEpoch: 0 }));
      }
      appendValues(log, 1);
      const killed = disk.afterKill();
      const path = offsetPath(DIRECTORY, 0, ".log");
      killed.open(path).write(Uint8Array.of(killed.readFile(path)[position + at]! ^ bit), position + at);
      const again = await openTinyLog(killed, { isRepairable: true, lastEnd: "killed", config });
      assert.equal(again.log.integrity.needsRepair, bit !== 0, `byte ${at}`);
    }
  });
}
