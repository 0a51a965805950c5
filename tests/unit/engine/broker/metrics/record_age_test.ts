/** How old a record is by what segments and their indexes in memory say. */

import assert from "node:assert/strict";
import { timestampBefore } from "../../../../../src/engine/broker/metrics/broker_metrics.ts";
import { TimeIndex } from "../../../../../src/engine/log/segments/time_index.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";

const START_MS = Date.UTC(2026, 0);

interface FakeSegment {
  readonly baseOffset: number;
  readonly firstTimestamp: number;
  readonly maxTimestamp: number;
  readonly indexes: { readonly times: TimeIndex } | null;
}

function logOf(...list: FakeSegment[]): PartitionLog {
  const indexOf = (offset: number) => list.findLastIndex(({ baseOffset }) => baseOffset <= offset);
  return { segments: { list, indexOf } } as unknown as PartitionLog;
}

Deno.test("a record's timestamp is estimated from the time index, or else from the previous segment, or else from the first batch", () => {
  const times = new TimeIndex(100);
  times.maybeAppend(START_MS + 5_000, 110);
  times.maybeAppend(START_MS + 6_000, 120);
  const first = {
    baseOffset: 0,
    firstTimestamp: START_MS + 1_000,
    maxTimestamp: START_MS + 4_000,
    indexes: null,
  };
  const second = {
    baseOffset: 100,
    firstTimestamp: START_MS + 4_500,
    maxTimestamp: START_MS + 7_000,
    indexes: { times },
  };
  const log = logOf(first, second);
  assert.equal(timestampBefore(log, 50), START_MS + 1_000);
  assert.equal(timestampBefore(log, 105), START_MS + 4_000, "not before the segment that came before");
  assert.equal(timestampBefore(log, 115), START_MS + 5_000);
  assert.equal(timestampBefore(log, 130), START_MS + 6_000);
});

Deno.test("a record's estimated timestamp falls back to its segment's maximum timestamp, and is unknown if that is not loaded", () => {
  assert.equal(
    timestampBefore(logOf({ baseOffset: 0, firstTimestamp: -2, maxTimestamp: NaN, indexes: null }), 5),
    null,
  );
  const oldest = { baseOffset: 0, firstTimestamp: -2, maxTimestamp: START_MS + 9_000, indexes: null };
  assert.equal(timestampBefore(logOf(oldest), 5), START_MS + 9_000);
});
