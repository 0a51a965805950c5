/** Numbers, sizes and durations as the dashboard writes them. */

import assert from "node:assert/strict";
import {
  byteRate,
  bytes,
  compact,
  count,
  duration,
  plural,
  rate,
  timestamp,
} from "../../../../../src/tools/http/dashboard/client/format.ts";
import { parseMoment } from "../../../../../src/common/core/text/moment.ts";

Deno.test("a null, undefined or -1 count, size, duration or timestamp is formatted as a dash", () => {
  for (const format of [bytes, byteRate, compact, count, duration, rate, timestamp]) {
    assert.deepEqual([format(null), format(undefined)], ["–", "–"], format.name);
  }
  assert.deepEqual([count(-1), bytes(-1), duration(-1), timestamp(-1)], ["–", "–", "–", "–"]);
});

Deno.test("byte sizes are formatted in powers of 1024, and compact numbers in powers of 1000", () => {
  assert.deepEqual(
    [bytes(0), bytes(1023), bytes(1536), bytes(10 * 2 ** 20)],
    ["0 B", "1023 B", "1.5 KiB", "10 MiB"],
  );
  assert.deepEqual(
    [compact(0), compact(1234), compact(98.64), compact(2.5e6)],
    ["0", "1.23K", "98.6", "2.5M"],
  );
  assert.deepEqual([count(1234567), rate(12), byteRate(2048)], ["1,234,567", "12/s", "2.0 KiB/s"]);
});

Deno.test("durations are formatted with fractions below a minute, and as in the commands from there on", () => {
  assert.deepEqual(
    [0.456, 3.21, 120.4, 4_200, 180_000, 7_200_000, 4 * 86_400_000].map(duration),
    ["0.46 ms", "3.2 ms", "120 ms", "4.2 s", "3m", "2h", "4d"],
  );
});

Deno.test("a count of one is formatted with the singular noun, and other counts with the plural", () => {
  assert.deepEqual(
    [plural(1, "topic"), plural(1200, "topic"), plural(0, "copy", "copies")],
    ["1 topic", "1,200 topics", "0 copies"],
  );
});

Deno.test("millisecond, microsecond and nanosecond timestamps are shown as times, -1 as a dash, and other values as numbers", () => {
  const at = Date.UTC(2026, 10, 20, 14, 3, 7, 123);
  const shown = timestamp(at);
  assert.equal(shown, "2026-11-20 14:03:07.123 UTC");
  assert.equal(parseMoment(shown), at, "a filter reads the shown time as the same moment");
  assert.equal(timestamp(at * 1000 + 456), shown.replace(".123", ".123456"));
  assert.equal(timestamp(BigInt(at) * 1_000_000n + 456_789n), shown.replace(".123", ".123456789"));
  assert.equal(timestamp(90_071_992_547_409_931n), "90071992547409931");
  assert.equal(timestamp(2n ** 63n - 1n).slice(0, 4), "2262");
  assert.deepEqual([timestamp(0), timestamp(-1n)], ["1970-01-01 00:00:00.000 UTC", "–"]);
});
