/** Numbers keep their meaning as the bounds of a range and as the initial value of an aggregate. */

import assert from "node:assert/strict";
import { Decimal, sliding, store, stream, testStream } from "../../../src/stream/index.ts";

const INTEGERS = [-100, -9, -1, 0, 1, 2, 9, 10, 11, 50, 99, 100, 300];

for (const serde of ["json", "int", "long", "double"] as const) {
  Deno.test(`a range query over ${serde} keys returns exactly the numbers between its bounds`, async () => {
    const keys = serde === "json" || serde === "double" ? [...INTEGERS, -2.5, 1e-7, 10.5, 1e21] : INTEGERS;
    const app = await testStream(() =>
      stream<number[]>("in").process(({ stores: { rows }, forward }) => ({ key, value }) => {
        for (const one of keys) rows.put(one, 1);
        forward({ key, value: Array.from(rows.range(value[0]!, value[1]!), ([found]) => found) });
      }, { stores: { rows: store<number, number>({ key: serde }) } }).to("out")
    );
    const sorted = (list: number[]) => list.sort((one, other) => one - other);
    const ranges = keys.flatMap((from) => keys.map((to) => [from, to] as const));
    for (const value of ranges) await app.send("in", { key: "k", value });
    assert.deepEqual(
      app.read("out").map(({ value }) => sorted(value as number[])),
      ranges.map(([from, to]) => sorted(keys.filter((key) => from <= key && key <= to))),
    );
  });
}

Deno.test("the initial value of reduce keeps the scale of its Decimal, and is copied for each key", async () => {
  const app = await testStream(() =>
    stream<string>("in").groupByKey().reduce((sum, amount) => {
      sum.total = sum.total.plus(new Decimal(amount));
      return sum;
    }, { total: new Decimal("0.00") }).mapValues(({ total }) => String(total)).to("out")
  );
  for (const key of ["a", "b", "a"]) await app.send("in", { key, value: "0.10" });
  assert.deepEqual(app.read("out").map(({ value }) => value), ["0.10", "0.10", "0.20"]);
});

Deno.test("a range query over JSON string keys returns exactly the strings between its bounds", async () => {
  const keys = ["", "1", "10", "2", "a", "a\n", "a b", "a!", 'a"', "aA", "a\\", "az", "aü", "b", "b c"];
  const app = await testStream(() =>
    stream<string[]>("in").process(({ stores: { rows }, forward }) => ({ key, value }) => {
      for (const one of keys) rows.put(one, 1);
      forward({ key, value: Array.from(rows.range(value[0]!, value[1]!), ([found]) => found) });
    }, { stores: { rows: store<number, string>({ key: "json" }) } }).to("out")
  );
  const ranges = keys.flatMap((from) => keys.map((to) => [from, to] as const));
  for (const value of ranges) await app.send("in", { key: "k", value });
  assert.deepEqual(
    app.read("out").map(({ value }) => (value as string[]).sort()),
    ranges.map(([from, to]) => keys.filter((key) => from <= key && key <= to)),
  );
});

Deno.test("a sliding window whose aggregate becomes null fails the record", async () => {
  const app = await testStream(() =>
    stream<number>("in").groupByKey().windowedBy(sliding(10))
      .aggregate<number | null>(() => 0, (sum, one) => one === 0 ? null : sum! + one).toStream(() => "k").to(
        "out",
      )
  );
  await app.send("in", { key: "k", value: 1, timestamp: 100 });
  await assert.rejects(
    app.send("in", { key: "k", value: 0, timestamp: 101 }),
    /returned null in a sliding window/,
  );
});

Deno.test("Decimal.round() with a negative scale throws an error that names the scale", () => {
  assert.throws(() => new Decimal("125").round(-1), /invalid scale -1/);
});

Deno.test("a range query over Date keys returns exactly the dates between its bounds", async () => {
  const times = [-1e12, -5, 0, 9e11, 1e12 - 1, 1e12, 1.7e12, 1e13];
  const app = await testStream(() =>
    stream<number[]>("in").process(({ stores: { rows }, forward }) => ({ key, value }) => {
      for (const one of times) rows.put(new Date(one), 1);
      const found = rows.range(new Date(value[0]!), new Date(value[1]!));
      forward({ key, value: Array.from(found, ([date]) => date.getTime()) });
    }, { stores: { rows: store<number, Date>({ key: "json" }) } }).to("out")
  );
  const ranges = times.flatMap((from) => times.map((to) => [from, to] as const));
  for (const value of ranges) await app.send("in", { key: "k", value });
  assert.deepEqual(
    app.read("out").map(({ value }) => (value as number[]).sort((one, other) => one - other)),
    ranges.map(([from, to]) => times.filter((time) => from <= time && time <= to)),
  );
});
