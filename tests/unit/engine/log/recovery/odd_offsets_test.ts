/**
 * Logs whose offsets or leader epochs do not ascend. No checksum covers either, Kafka keeps such batches after a crash,
 * and so does a recovery here: all bytes stay, and whatever is in place is read.
 */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { batches, setBaseOffset } from "../../../../../src/common/records/batch.ts";
import { oldRecordsOf } from "../../../common/records/old_records.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import {
  appended,
  batchAt,
  batchOf,
  type BatchPlace,
  bytesOf,
  openTinyLog,
  readAll,
} from "../../../../harness/log_world.ts";

const DIRECTORY = "/data/t-0";

/** A disk with a log of the given segments, by their base offsets, as a crash leaves them. */
function diskWith(segments: Readonly<Record<number, readonly BatchPlace[]>>): CrashDisk {
  const disk = new CrashDisk();
  disk.makeDirectory(DIRECTORY);
  for (const [base, batches] of Object.entries(segments)) {
    const file = disk.open(segmentPath(Number(base)), { create: true });
    for (const batch of batches) file.write(batchAt(batch), file.size);
    file.close();
  }
  return disk;
}

const segmentPath = (baseOffset: number, suffix = ".log") =>
  `${DIRECTORY}/${String(baseOffset).padStart(20, "0")}${suffix}`;

const bytesIn = (disk: CrashDisk) =>
  disk.list(DIRECTORY).reduce(
    (sum, { name }) => sum + (name.endsWith(".log") ? disk.fileSize(`${DIRECTORY}/${name}`) : 0),
    0,
  );

function writeEpochs(disk: CrashDisk, checkpoint: string): void {
  disk.open(`${DIRECTORY}/leader-epoch-checkpoint`, { create: true }).write(encodeUtf8(checkpoint), 0);
}

/** The first offsets of the batches that are read, from the log's start to its end. */
async function readOffsets(log: PartitionLog): Promise<number[]> {
  return (await readAll(log)).map(({ baseOffset }) => baseOffset);
}

/** Copies a log as a follower does. */
async function follow(leader: PartitionLog): Promise<PartitionLog> {
  const { log } = await openTinyLog(new CrashDisk());
  while (log.logEndOffset < leader.logEndOffset) {
    const options = { upTo: leader.logEndOffset, minOneBatch: true, checkEpochs: true };
    const first = leader.read(log.logEndOffset, 200, options);
    const read = first.kind === "cold" ? await first.load() : first;
    assert.equal(read.kind, "records");
    if (read.kind === "records") appended(log.appendAsFollower(bytesOf(read.records)));
  }
  return log;
}

interface OddLog {
  readonly what: string;
  readonly batches: readonly BatchPlace[];
  /** The first offsets of the batches that are read, and where the log ends. */
  readonly read: readonly number[];
  readonly end: number;
  /** Whether records may be missing. */
  readonly isCorrupt?: boolean;
}

const oddLogs: readonly OddLog[] = [
  { what: "that go back", batches: [[0, 2], [3, 5], [1, 2], [6, 7]], read: [0, 3, 6], end: 8 },
  { what: "that go back for long", batches: [[0, 5], [2, 3], [4, 5], [6, 7]], read: [0, 6], end: 8 },
  { what: "that go back in a gap", batches: [[0, 1], [0, 1], [3, 3]], read: [0, 3], end: 4 },
  { what: "that overlap", batches: [[0, 4], [3, 6], [7, 7]], read: [0, 7], end: 8, isCorrupt: true },
  {
    what: "that jump",
    batches: [[0, 1], [70, 71], [900_000, 900_001]],
    read: [0, 70, 900_000],
    end: 900_002,
  },
  {
    what: "that jump and come back",
    batches: [[0, 1], [90, 91], [4, 5]],
    read: [0, 4],
    end: 6,
    isCorrupt: true,
  },
  { what: "below 0", batches: [[0, 1], [-4, -3], [4, 5]], read: [0, 4], end: 6, isCorrupt: true },
  {
    what: "beyond 2^53",
    batches: [[0, 1], [2 ** 60, 2 ** 60], [3, 5]],
    read: [0, 3],
    end: 6,
    isCorrupt: true,
  },
];

for (const { what, batches, read, end, isCorrupt = false } of oddLogs) {
  Deno.test(`recovery keeps offsets ${what}, and followers get the batches that are in order`, async () => {
    const disk = diskWith({ 0: batches });
    const before = bytesIn(disk);
    const { log } = await openTinyLog(disk);
    assert.deepEqual([log.logEndOffset, bytesIn(disk)], [end, before]);
    assert.deepEqual(await readOffsets(log), read);
    assert.equal(log.repair.corruption !== null, isCorrupt, String(log.repair.corruption));
    assert.deepEqual(await readOffsets(await follow(log)), read);
    assert.equal(appended(log.append(batchOf(["goes on"]), { leaderEpoch: 0 })).baseOffset, end);
    await log.close();
    const again = await openTinyLog(disk, { lastEnd: "closed", recoveryPoint: end + 1 });
    again.log.readsPastGaps = isCorrupt;
    assert.deepEqual(await readOffsets(again.log), [...read, end]);
  });
}

Deno.test("recovery truncates a last batch whose base offset was zeroed by a torn sector write, and reports no corruption", async () => {
  const sectorBytes = 512;
  const padded = (bytes: number) => batchOf(["a".repeat(250), "b".repeat(250 + bytes)]);
  // The first bytes of the length are 0, too.
  for (const [lostBytes, last] of [[8, 2], [8, 700], [9, 3], [10, 3]] as const) {
    const before = padded(sectorBytes - lostBytes - padded(0).length % sectorBytes);
    assert.equal(before.length % sectorBytes, sectorBytes - lostBytes);
    const disk = diskWith({ 0: [] });
    const file = disk.open(segmentPath(0));
    const torn = batchAt([2, last]);
    setBaseOffset(torn, 0, 0);
    for (const batch of [before, torn, batchAt([last + 1, last + 1])]) file.write(batch, file.size);
    const { log } = await openTinyLog(disk);
    assert.deepEqual([log.logEndOffset, log.repair.corruption, bytesIn(disk)], [2, null, before.length]);
  }
});

Deno.test("compressed magic 1 messages with overlapping offsets are recovered and replicated without reported corruption", async () => {
  // As KAFKA-3919 has it, after an election in a release before 0.11.
  const { bytes, records } = oldRecordsOf("magic 1 gzip");
  const message = [...batches(bytes)][0]!.view;
  const at = (lastOffset: number) => {
    const copy = message.slice();
    setBaseOffset(copy, 0, lastOffset);
    return copy;
  };
  assert.ok(records.length > 1);
  const disk = diskWith({ 0: [] });
  const file = disk.open(segmentPath(0));
  for (const lastOffset of [9, 19, 14, 29]) file.write(at(lastOffset), file.size);
  const { log } = await openTinyLog(disk);
  assert.deepEqual(
    [log.logEndOffset, log.repair.corruption, await readOffsets(log)],
    [30, null, [9, 19, 29]],
  );
  assert.deepEqual(await readOffsets(await follow(log)), [9, 19, 29]);
});

Deno.test("a log without leader epochs does not have its old segments rescanned at startup after a clean stop", async () => {
  const disk = diskWith({ 0: [], 500: [] });
  const message = oldRecordsOf("magic 1 none").bytes;
  for (const base of [0, 500]) {
    const bytes = message.slice();
    for (const [index, batch] of [...batches(bytes)].entries()) setBaseOffset(bytes, batch.at, base + index);
    disk.open(segmentPath(base)).write(bytes, 0);
  }
  // Kafka's file says that there are none.
  writeEpochs(disk, "0\n0\n");
  const { log } = await openTinyLog(disk, { lastEnd: "killed" });
  assert.deepEqual([log.segments.count, log.epochs.entries], [2, []]);
  await log.close();
  disk.onOperation = (operation, path) => {
    assert.ok(operation !== "read" || path !== segmentPath(0), `${operation} ${path}`);
  };
  const again = await openTinyLog(disk, { lastEnd: "closed", recoveryPoint: log.logEndOffset });
  assert.equal(again.log.logEndOffset, log.logEndOffset);
});

Deno.test("recovery keeps batches with decreasing leader epochs, and a follower builds the same epoch cache from them", async () => {
  const disk = diskWith({ 0: [[0, 0, 5], [1, 1, 7], [2, 2, 1], [3, 3, 1], [4, 4, 2]] });
  const before = bytesIn(disk);
  const { log } = await openTinyLog(disk);
  assert.deepEqual([log.logEndOffset, bytesIn(disk)], [5, before]);
  const epochs = [{ epoch: 1, startOffset: 2 }, { epoch: 2, startOffset: 4 }];
  assert.deepEqual(log.epochs.entries, epochs);
  const follower = await follow(log);
  assert.deepEqual([follower.logEndOffset, follower.epochs.entries], [5, epochs]);
});

Deno.test("recovery takes the leader epochs below the recovery point from the checkpoint, not from the batches", async () => {
  const disk = diskWith({ 0: [[0, 0, 3], [1, 1, 9], [2, 2, 3], [3, 3, 4]] });
  writeEpochs(disk, "0\n1\n3 0\n");
  const { log } = await openTinyLog(disk, { recoveryPoint: 3 });
  assert.deepEqual(log.epochs.entries, [{ epoch: 3, startOffset: 0 }, { epoch: 4, startOffset: 3 }]);
  assert.equal(log.repair.corruption, null);
});

Deno.test("recovery keeps overlapping segments, and offsets in the overlap are read from the later segment", async () => {
  const disk = diskWith({ 0: [[0, 1], [2, 3], [4, 5]], 4: [[4, 4], [5, 6]] });
  const before = bytesIn(disk);
  const { log } = await openTinyLog(disk);
  assert.deepEqual([log.logEndOffset, bytesIn(disk)], [7, before]);
  assert.deepEqual(await readOffsets(log), [0, 2, 4, 5]);
});

Deno.test("recovery removes the segments after an offset gap only if a power failure could have caused the gap", async () => {
  const segments = { 0: [[0, 1]], 4: [[4, 5]], 6: [[6, 7]] } satisfies Record<number, BatchPlace[]>;
  const killed = await openTinyLog(diskWith(segments), { lastEnd: "killed" });
  assert.deepEqual(await readOffsets(killed.log), [0, 4, 6]);
  // Indexes are written once everything before them is durable; Kafka's are there from the beginning.
  const flushed = diskWith(segments);
  flushed.open(segmentPath(6, ".index"), { create: true }).close();
  assert.deepEqual(await readOffsets((await openTinyLog(flushed)).log), [0, 4, 6]);
  const { log } = await openTinyLog(diskWith(segments));
  assert.deepEqual([await readOffsets(log), log.logEndOffset], [[0], 2]);
});

Deno.test("a read at an offset gap where records may be missing fails, unless no other replica exists to repair the log", async () => {
  const disk = diskWith({ 0: [[0, 1], [0, 1], [4, 5]] });
  const { log } = await openTinyLog(disk, { lastEnd: "closed", recoveryPoint: 6 });
  const kindAt = async (offset: number) => {
    const read = log.read(offset, 500, { upTo: 6, minOneBatch: true });
    return read.kind === "cold" ? (await read.load()).kind : read.kind;
  };
  assert.deepEqual(
    [await kindAt(0), await kindAt(2), await kindAt(4)],
    ["records", "corrupt-message", "records"],
  );
  log.readsPastGaps = true;
  assert.deepEqual([await kindAt(2), await readOffsets(log)], ["records", [0, 4]]);
});

for (
  const [what, batches, checkpoint, highWatermark, expected] of [
    ["a late start is corrected", [3, 3, 4, 4], "2\n3 0\n4 3", 4, "3@0 4@2"],
    ["a missing epoch is added", [3, 4, 4, 6], "2\n3 0\n6 3", 4, "3@0 4@1 6@3"],
    ["a wrong epoch is corrected", [3, 3, 4, 4], "2\n3 0\n6 2", 4, "3@0 4@2"],
    ["a flipped epoch of a batch changes nothing", [3, 67, 4, 4], "2\n3 0\n4 2", 4, "3@0 4@2"],
    ["a flipped epoch of the last batch changes nothing", [3, 3, 3, 67], "1\n3 0", 4, "3@0"],
    ["an uncommitted last batch begins no epoch", [3, 3, 3, 7], "1\n3 0", 3, "3@0"],
  ] as const
) {
  Deno.test(`recovery reconciles the leader epoch checkpoint with the epochs in the batches: ${what}`, async () => {
    const disk = diskWith({ 0: batches.map((epoch, offset) => [offset, offset, epoch]), 4: [] });
    writeEpochs(disk, `0\n${checkpoint}\n`);
    const { log } = await openTinyLog(disk, { recoveryPoint: 4, highWatermark });
    assert.equal(log.epochs.entries.map((one) => `${one.epoch}@${one.startOffset}`).join(" "), expected);
  });
}

Deno.test("recovery leaves the leader epoch cache unchanged when a batch has a corrupt lastOffsetDelta", async () => {
  const disk = diskWith({ 0: [[0, 0, 3], [1, 1, 3], [2, 2, 4], [3, 3, 4]], 4: [] });
  const LAST_OFFSET_DELTA_AT = 26;
  disk.open(segmentPath(0)).write(Uint8Array.of(2), LAST_OFFSET_DELTA_AT);
  writeEpochs(disk, "0\n2\n3 0\n4 2\n");
  const { log } = await openTinyLog(disk, { recoveryPoint: 4, highWatermark: 4, isRepairable: true });
  assert.deepEqual(log.epochs.entries, [{ epoch: 3, startOffset: 0 }, { epoch: 4, startOffset: 2 }]);
});

Deno.test("a log that ends below its log start offset after a power failure is not reported as an older restored copy", async () => {
  const committedEpochs = [{ epoch: 0, startOffset: 0 }, { epoch: 1, startOffset: 3 }];
  const reportsFrom = async (logStartOffset: number) => {
    const disk = diskWith({ 0: [[0, 4]] });
    const { events } = await openTinyLog(disk, { logStartOffset, committedEpochs, isRepairable: true });
    return events.filter(({ message }) => message.includes("older copy")).length;
  };
  assert.deepEqual([await reportsFrom(0), await reportsFrom(9)], [1, 0]);
});
