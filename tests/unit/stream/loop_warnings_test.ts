/** A test of a program has the same warnings about loops as a run. */

import assert from "node:assert/strict";
import { type KTable, stream, table, testStream } from "../../../src/stream/index.ts";

const joined = (): KTable<string, number> => table("a").join(table("b"), String, () => 1);
const add = (sum: number, one: number) => sum + one;

Deno.test("results that depend on the timing of a loop are told", async () => {
  const options = { store: "told" };
  const programs = [
    () => joined().toStream().groupByKey().count(options),
    () => joined().toStream().mapValues(Number).groupBy(String).reduce(add, 0, options),
    () => joined().toStream().groupByKey().window("1m").count(options),
    () => {
      const numbers = stream<number>("a");
      numbers.merge(
        numbers.groupBy(String).reduce(add, 0, options).toStream((_, key) => key).mapValues(Number),
      );
    },
  ];
  for (const declare of programs) {
    assert.match((await testStream(declare)).warnings.join(), /store "told" depend on when the program runs/);
  }
});

Deno.test("an aggregate of the rows of a foreign-key join has no warning", async () => {
  const app = await testStream(() =>
    joined().groupBy((one) => ["all", one]).reduce(add, (sum, one) => sum - one)
  );
  assert.deepEqual(app.warnings, []);
});
