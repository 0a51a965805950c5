/** What recovery cuts off a log stays beside it until an operator has seen it. */

import assert from "node:assert/strict";
import { DiskError } from "../../../../../src/common/platform/disk.ts";
import { MAX_CUT_FILES } from "../../../../../src/engine/log/recovery/cut_records.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appended, batchOf, ManualTime, openTinyLog, readAll } from "../../../../harness/log_world.ts";

const DIRECTORY = "/data/t-0";
const leader = { leaderEpoch: 0 };

/** A log of two segments with two batches each, and the bytes of its files. */
async function twoSegments() {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk);
  for (let count = 0; count < 4; count++) {
    if (count === 2) log.roll();
    appended(log.append(batchOf([`value ${count}`]), leader));
  }
  await log.flush();
  await log.flusher.idle();
  const killed = disk.afterKill();
  const files = logFiles(killed).map((name) => killed.readFile(`${DIRECTORY}/${name}`));
  return { disk: killed, first: files[0]!, second: files[1]! };
}

function logFiles(disk: CrashDisk): string[] {
  return disk.list(DIRECTORY).map(({ name }) => name).filter((name) => name.endsWith(".log")).sort();
}

function cutFiles(disk: CrashDisk): string[] {
  return disk.list(DIRECTORY).map(({ name }) => name).filter((name) => name.endsWith(".cut")).sort();
}

function append(disk: CrashDisk, name: string, bytes: Uint8Array): void {
  const file = disk.open(`${DIRECTORY}/${name}`);
  file.write(bytes, file.size);
  file.close();
}

Deno.test("recovery saves a torn batch at the log end to a .cut file, and logs the file name", async () => {
  const { disk } = await twoSegments();
  const torn = batchOf(["torn"]).subarray(0, 70);
  append(disk, "00000000000000000002.log", torn);
  const { log, events } = await openTinyLog(disk);
  assert.equal(log.logEndOffset, 4);
  const [name, ...others] = cutFiles(disk);
  assert.match(name!, /^0{19}2\.log\.\d+\.cut$/);
  assert.deepEqual([others, disk.readFile(`${DIRECTORY}/${name}`)], [[], torn]);
  assert.ok(events.some(({ kind, ...event }) =>
    kind === "recovered" && "message" in event &&
    event.message.includes(`kept in ${DIRECTORY}/${name}`)
  ));
  assert.equal((await readAll(log)).length, 4);
});

Deno.test("recovery that truncates at a corrupt batch saves the rest of the segment and all later segments as .cut files", async () => {
  const { disk, first, second } = await twoSegments();
  const file = disk.open(`${DIRECTORY}/00000000000000000000.log`);
  file.write(Uint8Array.of(first[first.length - 1]! ^ 1), first.length - 1);
  file.close();
  const { log } = await openTinyLog(disk);
  assert.equal(log.logEndOffset, 1);
  const kept = cutFiles(disk).map((name) => disk.readFile(`${DIRECTORY}/${name}`));
  assert.equal(kept.length, 2);
  assert.equal(kept[0]!.length, first.length / 2);
  assert.deepEqual(kept[1], second);
  // The log goes on where it was cut, in a segment that may have the name of one that was kept.
  appended(log.append(batchOf(["again"]), leader));
  assert.deepEqual(cutFiles(disk).length, 2);
});

Deno.test("on a full disk recovery truncates without saving a .cut file, logs that, and opens the log", async () => {
  const { disk } = await twoSegments();
  append(disk, "00000000000000000002.log", new Uint8Array(100));
  disk.onOperation = (operation, path) => {
    if (path.endsWith(".cut") && operation !== "remove") {
      throw new DiskError("no-space", path, `${operation} ${path}: no space`);
    }
  };
  const { log, events } = await openTinyLog(disk);
  assert.equal(log.logEndOffset, 4);
  assert.deepEqual(cutFiles(disk), []);
  assert.ok(events.some((event) => event.kind === "recovered" && event.message.includes("not kept: ")));
});

Deno.test("recovery keeps only the newest 16 .cut files of truncated data", async () => {
  const time = new ManualTime();
  const { disk } = await twoSegments();
  let last = new Uint8Array(0);
  for (let count = 0; count < MAX_CUT_FILES + 3; count++) {
    time.advance(1000);
    last = new Uint8Array(20 + count);
    append(disk, "00000000000000000002.log", last);
    const { log } = await openTinyLog(disk, {}, { time });
    assert.equal(log.logEndOffset, 4);
    log.abandon();
  }
  const names = cutFiles(disk);
  assert.equal(names.length, MAX_CUT_FILES);
  assert.deepEqual(disk.readFile(`${DIRECTORY}/${names.at(-1)}`), last);
});

Deno.test("the recovery message lists only the .cut files that remain after the limit of 16 is applied", async () => {
  const before = new CrashDisk();
  const { log } = await openTinyLog(before);
  for (let count = 0; count < MAX_CUT_FILES + 3; count++) {
    appended(log.append(batchOf(["value"]), leader));
    log.roll();
  }
  await log.flush();
  await log.flusher.idle();
  const disk = before.afterKill();
  append(disk, "00000000000000000000.log", batchOf(["torn"]).subarray(0, 70));
  const { events } = await openTinyLog(disk);
  const { message } = events.find((event) => event.kind === "recovered")!;
  assert.deepEqual(message.match(/\d+\.log\.\d+\.cut/g)!.sort(), cutFiles(disk));
  assert.match(message, /not kept: data beyond the limit of 16 files/);
});

Deno.test("after a clean stop, a segment with decreasing offsets is not truncated, and appends continue", async () => {
  const { disk, second } = await twoSegments();
  append(disk, "00000000000000000002.log", second);
  const size = disk.fileSize(`${DIRECTORY}/00000000000000000002.log`);
  const { log } = await openTinyLog(disk, { lastEnd: "closed", recoveryPoint: 4 });
  assert.equal(log.logEndOffset, 4);
  assert.equal(disk.fileSize(`${DIRECTORY}/00000000000000000002.log`), size);
  assert.equal(appended(log.append(batchOf(["goes on"]), leader)).baseOffset, 4);
  assert.deepEqual((await readAll(log)).map(({ baseOffset }) => baseOffset), [0, 1, 2, 3, 4]);
  await log.close();
  const again = await openTinyLog(disk, { lastEnd: "closed", recoveryPoint: 5 });
  assert.deepEqual((await readAll(again.log)).map(({ baseOffset }) => baseOffset), [0, 1, 2, 3, 4]);
});
