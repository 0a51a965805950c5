/** The figures that a mirror reports about one partition. */

import assert from "node:assert/strict";
import { startOffsetTexts } from "../../../../src/tools/admin/mirrors/completeness.ts";
import { emptyImage } from "../../../../src/common/metadata/image.ts";
import { MirroredPartition } from "../../../../src/features/mirror/records/mirrored_partition.ts";

Deno.test("the report of offsets that only the mirror still has excludes ranges that the mirror never copied", () => {
  const place = { topic: "t", partition: 0 };
  const mirror = {
    startOffsets: [{ ...place, local: 10, source: 300 }],
    partitions: [{ ...place, missed: [{ from: 0, to: 5 }, { from: 100, to: 200 }, { from: 250, to: 300 }] }],
  };
  assert.deepEqual(startOffsetTexts(mirror as never).join().match(/\d+ to \d+/g), ["10 to 99", "200 to 249"]);
});

Deno.test("a mirror's time lag is reported as -1 if the last copied record's timestamp is not a plausible wall-clock time", () => {
  const settings = { writeMode: {} };
  const replica = { topic: "t", index: 0, highWatermark: 1, settings, log: { producers: {} } };
  const partition = new MirroredPartition(
    replica as never,
    { image: emptyImage("c"), settings: {} } as never,
  );
  const nowMs = Date.UTC(2026, 0);
  partition.onSourceEnd(5, nowMs);
  const lags = [-1, 0, 1_000, nowMs - 7_000].map((timestamp) => {
    partition.log.lastTimestampMs = timestamp;
    return partition.describe({ nowMs, isCurrent: true }).lagMs;
  });
  assert.deepEqual(lags, [-1, -1, -1, 7_000]);
});
