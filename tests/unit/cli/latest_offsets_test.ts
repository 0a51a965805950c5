import assert from "node:assert/strict";
import { LatestOffsetFinder } from "../../../src/cli/consume/latest_per_key.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";

const forSlowRequests = {
  topic: () => Promise.resolve({ partitions: [{}] }),
  sendToAny: () => Promise.resolve({ results: [{ errorCode: 0, resourceName: "t", configs: [] }] }),
};

Deno.test("--latest-per-key finds the same offsets in several passes if the keys exceed its memory", async () => {
  const records = Array.from({ length: 20_001 }, (_, offset) => ({
    offset,
    timestamp: 0,
    key: offset === 20_000 ? null : encodeUtf8(`${offset % 10_000}`),
    value: offset % 7 === 0 ? null : new Uint8Array(0),
  }));
  const fetched = { topic: "t", partition: 0, forEach: records.forEach.bind(records) };
  const live = records.slice(10_000, 20_000).filter(({ value }) => value !== null).map(({ offset }) =>
    offset
  );
  for (const [maxBytes, expectedPasses] of [[Infinity, 1], [300_000, 5], [120_000, 21]]) {
    const finder = new LatestOffsetFinder({ forSlowRequests } as never, maxBytes);
    let passes = 0;
    const found = await finder.find(async () => {
      passes++;
      await finder.take(fetched as never, () => true);
      return true;
    });
    assert.deepEqual([[...found!.get("t-0")!], finder.keyless, passes], [live, 1, expectedPasses]);
  }
});
