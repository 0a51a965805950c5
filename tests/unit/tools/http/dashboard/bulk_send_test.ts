/** Sending records again from the dashboard: each is stored once, and keeps what the user has not changed. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  BulkSend,
  CountedMatches,
  type Store,
} from "../../../../../src/tools/http/dashboard/client/records/bulk_send.ts";
import { withLineEnds } from "../../../../../src/tools/http/dashboard/client/records/line_ends.ts";
import type { StoredRecord } from "../../../../../src/tools/http/dashboard/client/records/stored_record.ts";

const recordAt = (offset: number) =>
  ({
    topic: "t",
    partition: offset % 2,
    offset,
    timestamp: 1,
    value: "x".repeat(100_000),
    headers: [],
  }) as unknown as StoredRecord;

Deno.test("retrying a bulk send after random failures stores no record twice, and counts each record as sent or of unknown outcome", async () => {
  const fates = fc.array(fc.constantFrom("stored", "refused", "forbidden", "lost", "stored unseen"), {
    maxLength: 20,
  });
  await fc.assert(
    fc.property(fates, async (planned) => {
      const records = Array.from({ length: 10 }, (_, offset) => recordAt(offset));
      const matches = new CountedMatches();
      for (const one of records.slice(0, 8)) matches.add(one);
      const [left, stored] = [[...planned], [] as number[]];
      const store: Store = (some) =>
        Promise.resolve(some.map(({ offset }) => {
          const fate = left.shift() ?? "stored";
          if (fate.startsWith("stored")) stored.push(offset);
          const status = fate === "refused" ? 422 : fate === "forbidden" ? 403 : 504;
          return fate === "stored" ? null : { status, detail: fate };
        }));
      const bulk = new BulkSend(matches, "id");
      while (bulk.left + bulk.refused.size > 0) await bulk.send(records, store);
      const sure = stored.filter((offset) => !bulk.unknown.has(`${offset % 2}/${offset}`));
      assert.equal(new Set(stored).size, stored.length);
      assert.deepEqual([sure.length, bulk.sent + bulk.unknown.size], [bulk.sent, 8]);
      assert.ok(stored.every((offset) => offset < 8), "a record that came after the count is not sent");
    }),
    { numRuns: 30 },
  );
});

Deno.test("a bulk send skips a selected offset whose record now has a different timestamp, as after topic recreation", async () => {
  const matches = new CountedMatches();
  matches.add({ ...recordAt(0), timestamp: 1 });
  const bulk = new BulkSend(matches, "id");
  await bulk.send([{ ...recordAt(0), timestamp: 2 }], (some) => Promise.resolve(some.map(() => null)));
  assert.deepEqual([bulk.sent, bulk.left], [0, 1]);
  bulk.endPass();
  assert.deepEqual([bulk.gone, bulk.left], [1, 0]);
});

Deno.test("a bulk send counts a rejected record as no longer existing if the record is deleted before the retry", async () => {
  const records = [0, 2, 4, 6].map(recordAt);
  const matches = new CountedMatches();
  for (const one of records) matches.add(one);
  const bulk = new BulkSend(matches, "id");
  const store: Store = (some) =>
    Promise.resolve(some.map(({ offset }) => ({ status: offset % 4 === 0 ? 413 : 504, detail: "" })));
  for (const one of records) await bulk.send([one], store);
  bulk.beginPass();
  await bulk.send(records.slice(2), store);
  bulk.endPass();
  assert.deepEqual([bulk.gone, [...bulk.refused], bulk.unknown.size, bulk.repeatable], [1, ["0/4"], 2, 1]);
});

Deno.test("lines that an edit leaves unchanged keep their line endings", () => {
  const original = "a\r\nb\nc\r\nd\r";
  assert.equal(withLineEnds("a\nb\nc\nd\n", original), original);
  assert.equal(withLineEnds("a\nB\nc\nd\n", original), "a\r\nB\nc\r\nd\r");
  assert.equal(withLineEnds("a\nb\nnew\nc\nd\n", original), "a\r\nb\nnew\r\nc\r\nd\r");
  assert.equal(withLineEnds("a\nd\n", original), "a\r\nd\r");
});
