/** Positions and partitions as queries say them. */

import assert from "node:assert/strict";
import { position } from "../../../../../src/tools/admin/fields.ts";
import { continuationOf, rangesOf } from "../../../../../src/tools/admin/records/search_topic.ts";
import { parsePartitions } from "../../../../../src/tools/http/rest/records/partition_list.ts";
import { idOfOffsets, offsetsOfId } from "../../../../../src/tools/http/rest/records/stream_position.ts";
import { Problem } from "../../../../../src/tools/admin/problem.ts";
import { InvalidValue } from "../../../../../src/tools/admin/schema.ts";

Deno.test("positions", () => {
  const parsePosition = position("").read;
  assert.deepEqual(parsePosition("start"), { at: "start" });
  assert.deepEqual(parsePosition("-15m"), { at: "ago", ms: 900_000 });
  assert.deepEqual(parsePosition(1700000000000), { at: "time", timestampMs: 1700000000000 });
  assert.deepEqual(parsePosition("earliest"), { at: "start" });
  assert.deepEqual(parsePosition("latest"), { at: "end" });
  assert.deepEqual(parsePosition("42"), { at: "offset", offset: 42 });
  assert.deepEqual(parsePosition("-10"), { at: "tail", count: 10 });
  assert.deepEqual(parsePosition("@1700000000000"), { at: "time", timestampMs: 1700000000000 });
  assert.deepEqual(parsePosition("9223372036854775807"), { at: "offset", offset: 2 ** 63 });
  assert.deepEqual(parsePosition("@9223372036854775807"), { at: "time", timestampMs: 2n ** 63n - 1n });
  const time = Date.UTC(2026, 0, 31, 12);
  assert.deepEqual(parsePosition("2026-01-31T12:00:00Z"), { at: "time", timestampMs: time });
  assert.deepEqual(parsePosition("2026-01-31T13:00+01:00"), { at: "time", timestampMs: time });
  assert.deepEqual(parsePosition("2026-01-31 12:00"), { at: "time", timestampMs: time });
  for (
    const text of ["", "soon", "1.5", "--1", "9999999999999999999", "2026-99-99T00:00Z", "2026-02-30", "@-1"]
  ) {
    assert.throws(() => parsePosition(text), InvalidValue, text);
  }
});

Deno.test("a partition list is sorted, deduplicated and limited in length", () => {
  assert.deepEqual(parsePartitions("3,0-2,1"), [0, 1, 2, 3]);
  for (const text of ["", "a", "1-", "-1", "2-1", "0-999999999", "1,,2", "0-999,1000"]) {
    assert.throws(() => parsePartitions(text), InvalidValue, text);
  }
});

Deno.test("a continuation token round-trips the remaining offset ranges, and a malformed token is rejected", () => {
  const ranges = [{ partition: 0, next: 5, end: 9 }, { partition: 12, next: 0, end: 3 }];
  assert.deepEqual(rangesOf(continuationOf(ranges)), ranges);
  for (const text of ["", "0-1", "a", "0-1-2,", "0-1-9999999999999999"]) {
    assert.throws(() => rangesOf(text), Problem, text);
  }
});

Deno.test("a server-sent event id round-trips the next offset of each partition, and a malformed id yields no offsets", () => {
  const offsets = new Map([[0, 7], [3, 0]]);
  assert.deepEqual(offsetsOfId(idOfOffsets(offsets)), offsets);
  assert.equal(offsetsOfId("").size, 0);
  assert.equal(offsetsOfId("x-1,2-y,3").size, 0);
});
