/** The content of an upload is intact, or the upload fails and the corruption is reported. */

import assert from "node:assert/strict";
import { LOG_SUFFIX } from "../../../../src/engine/log/files/file_names.ts";
import type { PartitionLog } from "../../../../src/engine/log/partition_log.ts";
import { contentOfSegment } from "../../../../src/engine/tier/segment_copy.ts";
import { StoreError } from "../../../../src/engine/tier/store/object_store.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { openTinyLog } from "../../../harness/log_world.ts";
import { fillLog, logOf } from "../../../harness/tier_world.ts";
import { oldFormats } from "../../common/records/old_records.ts";

const PIECE_BYTES = 100;

function contentOfFirst(log: PartitionLog) {
  return contentOfSegment({ log, segment: log.segments.list[0]!, platform: {} });
}

/** Returns false if the first segment cannot be read to its end. */
async function isUploaded(log: PartitionLog, afterScan = () => {}): Promise<boolean> {
  const content = await contentOfFirst(log);
  if (content === null) return false;
  afterScan();
  try {
    for (let at = 0; at < content.byteLength; at += PIECE_BYTES) {
      await content.read(new Uint8Array(Math.min(PIECE_BYTES, content.byteLength - at)), at);
    }
    return true;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return false;
  }
}

function flip(log: PartitionLog, position: number): void {
  const { disk } = log.context;
  const path = log.segments.list[0]!.path(LOG_SUFFIX);
  const file = disk.open(path, { create: true });
  file.write(Uint8Array.of(disk.readFile(path)[position]! ^ 1), position);
  file.close();
}

Deno.test("upload: a flipped bit in any byte of a segment is noticed, before or after the scan of its headers", async () => {
  const twoBatches = () => logOf(3, { segmentBytes: 800 });
  const intact = await twoBatches();
  assert.deepEqual([await isUploaded(intact), intact.endOf(intact.segments.list[0]!)], [true, 20]);
  for (let position = 0; position < intact.segments.list[0]!.sizeBytes; position++) {
    const [before, after] = [await twoBatches(), await twoBatches()];
    flip(before, position);
    const uploaded = [await isUploaded(before), await isUploaded(after, () => flip(after, position))];
    assert.deepEqual(uploaded, [false, false], `byte ${position}`);
    assert.ok(before.repair.corruption !== null && after.repair.corruption !== null, `byte ${position}`);
  }
});

Deno.test("upload: old-format messages are checked before the upload, and do not count as verified", async () => {
  const { bytes } = oldFormats[0]!;
  const disk = new CrashDisk();
  disk.makeDirectory("/data/t-0");
  await disk.writeFileAtomic("/data/t-0/00000000000000000100.log", bytes);
  const { log } = await openTinyLog(disk, { config: { segmentBytes: bytes.length } });
  fillLog(log, 1);
  assert.deepEqual([(await contentOfFirst(log))?.isVerified, await isUploaded(log)], [false, true]);
  flip(log, bytes.length - 1);
  assert.equal(await contentOfFirst(log), null);
});
