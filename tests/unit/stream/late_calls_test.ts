/** A processor that goes on after its function has returned. */

import assert from "node:assert/strict";
import { store, stream, testStream } from "../../../src/stream/index.ts";
import { tolerantRun } from "./tolerant_run.ts";

Deno.test("an async function passed to process() fails each record, and its later put and forward have no effect", async () => {
  const run = await tolerantRun(() =>
    stream("in").process(({ stores: { rows }, forward }) => async ({ key }) => {
      await Promise.resolve();
      rows.put(key, 1);
      forward({ key, value: 1 });
    }, { stores: { rows: store<number>() } }).to("out")
  );
  for (const key of ["a", "b"]) await run.give("in", key, 1);
  assert.equal(run.reasons().length, 2);
  assert.deepEqual([run.written("out"), run.written("app-in-process-rows-changelog")], [[], []]);
});

for (const call of ["forward", "put", "delete"] as const) {
  Deno.test(`calling ${call} after the processor function has returned throws an error that suggests mapAsync`, async () => {
    let act = () => {};
    const app = await testStream(() =>
      stream("in").process(({ stores: { rows }, forward }) => {
        rows.put("first", 0);
        return (record) => {
          act = () => call === "forward" ? forward(record) : rows[call](record.key, 1);
          act();
        };
      }, { stores: { rows: store<number>() } }).to("out")
    );
    await app.send("in", { key: "a", value: 1 });
    assert.equal(app.warnings.length, 0);
    assert.throws(act, /after its function had returned.*mapAsync/);
  });
}
