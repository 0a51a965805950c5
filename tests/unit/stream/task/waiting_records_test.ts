/** A record that waits for its schema has the effects of one that runs at once. */

import assert from "node:assert/strict";
import { store, stream } from "../../../../src/stream/index.ts";
import { jsonSerde, type Serde } from "../../../../src/common/serdes/serde.ts";
import { tolerantRun } from "../tolerant_run.ts";

/** JSON that waits once for each value that it reads. */
function waiting<T>(): Serde<T> {
  const loaded = new Set<string>();
  const load = (name: string) =>
    loaded.has(name) ? null : Promise.resolve().then(() => void loaded.add(name));
  return { ...jsonSerde as Serde<T>, beforeReading: (bytes) => load(bytes.join()) };
}

Deno.test("a stream-time timer fires only after the asynchronously deserialized record that triggered it is processed", async () => {
  const run = await tolerantRun(() =>
    stream("in", { value: waiting<number>() }).process(({ stores: { sums }, schedule, forward }) => {
      schedule(10, "stream", () => forward({ key: "sum", value: sums.get("sum")! }));
      return ({ value }) => sums.put("sum", (sums.get("sum") ?? 0) + value);
    }, { stores: { sums: store<number>() } }).to("out")
  );
  for (const time of [1, 4, 10, 12, 20]) await run.give("in", "k", time, time);
  assert.deepEqual(run.written("out"), ["sum 1", "sum 15", "sum 47"]);
});

Deno.test("when two streams read one topic, a record that fails in the asynchronously deserialized stream is emitted by neither", async () => {
  const run = await tolerantRun(() => {
    stream("in", { value: waiting<number>() }).mapValues((value) => 1 / value).to("out", { value: "json" });
    stream<number>("in").to("out");
  });
  for (const value of [2, 0]) await run.give("in", "k", value);
  assert.deepEqual([run.written("out"), run.failures.length], [["k 0.5", "k 2"], 1]);
});
