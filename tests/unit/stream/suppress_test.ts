/** The operators after `suppress`, and after a table that is computed from another, get rows that existed. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { store, stream, table, testStream, untilTimeLimit } from "../../../src/stream/index.ts";

const add = (sum: number, one: number) => sum + one;
const subtract = (sum: number, one: number) => sum - one;

Deno.test("a sum over a table with suppressed updates ends up equal to the sum of each key's latest value", async () => {
  const change = fc.tuple(fc.constantFrom("a", "b"), fc.option(fc.integer({ min: 1, max: 99 })), fc.nat(8));
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 20 }), async (changes) => {
      const app = await testStream(() => {
        table<number>("rows").suppress(untilTimeLimit(10)).groupBy((value) => ["all", value])
          .aggregate(() => 0, add, subtract).to("sum");
      });
      let timestamp = 0;
      for (const [key, value, pauseMs] of changes) {
        await app.send("rows", { key, value, timestamp: timestamp += pauseMs });
      }
      await app.send("rows", { key: "end", value: 0, timestamp: timestamp + 100 });
      const last = new Map(changes.map(([key, value]) => [key, value ?? 0]));
      assert.equal(app.read("sum").at(-1)?.value ?? 0, [...last.values()].reduce(add, 0));
    }),
    { seed: 1, numRuns: 100 },
  );
});

Deno.test("a table's transformValues that uses stores fails when a join re-evaluates it for a row, unless its result is materialized", async () => {
  for (const options of [{}, { store: "kept" }]) {
    const app = await testStream(() => {
      const rows = table<number>("rows")
        .transformValues(() => ({ value }) => value, { ...options, stores: { own: store() } });
      stream("orders").join(rows, () => 1).to("out");
    });
    await app.send("rows", { key: "k", value: 1 });
    const joining = app.send("orders", { key: "k", value: 1 });
    await ("store" in options ? joining : assert.rejects(joining, /would run again/));
  }
});

Deno.test("materializing a versioned table in an unversioned store fails when an out-of-order record would overwrite a newer row", async () => {
  const app = await testStream(() => {
    table<number>("rows", { history: "1h" }).mapValues(String, { store: "texts" }).to("out");
  });
  await app.send("rows", { key: "k", value: 2, timestamp: 500 });
  assert.deepEqual(app.warnings, []);
  await assert.rejects(app.send("rows", { key: "k", value: 1, timestamp: 1 }), /older version of a row/);
});
