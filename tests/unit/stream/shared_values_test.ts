/** A result does not depend on which objects, or which rows, two operators happen to share. */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { KStream } from "../../../src/stream/dsl/kstream.ts";
import type { KTable } from "../../../src/stream/dsl/ktable.ts";
import { hopping, session, sliding, stream, table, testStream } from "../../../src/stream/index.ts";
import { unshared } from "../../../src/common/serdes/values.ts";

type Box = { n: number };
type Input = readonly [topic: string, value: unknown, timestamp: number, key?: string];

async function run(declare: () => void, inputs: readonly Input[]) {
  const app = await testStream(declare);
  for (const [topic, value, timestamp, key = "k"] of inputs) await app.send(topic, { key, value, timestamp });
  const records = app.read("out");
  const rows = Object.fromEntries(records.map(({ key, value }) => [key, value]));
  return { records, rows, values: records.map(({ value }) => value), warnings: JSON.stringify(app.warnings) };
}

const add = (one: Box, other: Box) => (one.n += other.n, one);
const raise = (box: Box) => ++box.n;
const boxes = (topic: string, ...times: number[]) => times.map((time): Input => [topic, { n: 1 }, time]);

Deno.test("a sink writes a value that peek has mutated, but the original bytes of a value that filter has mutated", async () => {
  const written = async (step: (from: KStream<string, Box>) => KStream<string, Box>) =>
    (await run(() => step(stream<Box>("a")).to("out"), boxes("a", 1))).values;
  assert.deepEqual(await written((from) => from.peek(raise)), [{ n: 2 }]);
  assert.deepEqual(await written((from) => from.filter((box) => raise(box) > 0)), [{ n: 1 }]);
});

Deno.test("an operator that mutates a record's value does not affect other branches or copies of that record", async () => {
  const twice: ((from: KStream<string, Box>) => KStream<string, number>)[] = [
    (from) => from.mapValues(raise).merge(from.mapValues(raise)),
    (from) => from.flatMapValues((box) => [box, box]).mapValues(raise),
    (from) => from.flatMap((box, key) => [[key, box], [key, box]]).mapValues(raise),
    (from) =>
      from.process<string, Box>(({ forward }) => (record) => [record, record].forEach(forward)).mapValues(
        raise,
      ),
    (from) => from.join(stream<Box>("b"), raise, { within: 9 }),
  ];
  for (const [index, declare] of twice.entries()) {
    const inputs = [...index === 4 ? boxes("b", 1, 2) : [], ...boxes("a", 3)];
    assert.deepEqual(
      (await run(() => declare(stream<Box>("a")).to("out"), inputs)).values,
      [2, 2],
      `${index}`,
    );
  }
});

Deno.test("aggregators that mutate their arguments give the same window results as pure aggregators", async () => {
  const inputs = boxes("a", 100, 108, 104, 125, 116);
  for (
    const windows of [
      null,
      hopping(10, 5, { grace: 99 }),
      sliding(10, { grace: 99 }),
      session(9, { grace: 99 }),
    ]
  ) {
    const countsWith = async (adder: typeof add) =>
      (await run(() => {
        const grouped = stream<Box>("a").groupByKey();
        const sums = windows === null
          ? grouped.reduce(adder)
          : grouped.windowedBy(windows as never).reduce(adder);
        (sums as KTable<unknown, Box>).groupBy(({ n }) => [`${n}`, n]).count().to("out");
      }, inputs)).rows;
    const wanted = await countsWith((sum, box) => ({ n: sum.n + box.n }));
    assert.deepEqual(await countsWith(add), wanted, windows?.kind);
    assert.deepEqual(await countsWith((sum, box) => add(box, sum)), wanted, windows?.kind);
  }
});

Deno.test("a table joiner that mutates its argument does not change the stored row used for later results", async () => {
  const { rows } = await run(() => {
    table<Box>("a").join(table<Box>("b"), add).groupBy(({ n }) => [`${n}`, n]).count().to("out");
  }, [...boxes("a", 1), ["b", { n: 2 }, 2], ["b", { n: 5 }, 3]]);
  assert.deepEqual(rows, { 3: 0, 6: 1 });
});

Deno.test("a header that a processor adds in one branch does not appear in another branch", async () => {
  const { records } = await run(() => {
    const from = stream("a");
    from.process(() => ({ headers }) => void (headers as unknown[]).push({ key: "h", value: null }));
    from.to("out");
  }, boxes("a", 1));
  assert.deepEqual(records[0]!.headers, []);
});

Deno.test("a deep copy of a value shares no mutable object with the original, and keeps circular references", () => {
  const value = {
    list: [{}],
    set: new Set([{}]),
    map: new Map([[1, {}]]),
    at: new Date(1),
    bytes: Buffer.of(1),
    self: {},
  };
  value.self = value;
  const copy = unshared(value);
  assert.deepEqual(copy, value);
  for (const name of Object.keys(value) as (keyof typeof value)[]) assert.notEqual(copy[name], value[name]);
  assert.equal(copy.self, copy);
});

Deno.test("a Buffer in a store comes back as a Buffer", async () => {
  const { values } = await run(() => {
    stream("a").groupByKey().aggregate(() => Buffer.from("a"), (bytes) => bytes).mapValues((bytes) =>
      bytes.toString("hex")
    ).to("out");
  }, boxes("a", 1, 2));
  assert.deepEqual(values, ["61", "61"]);
});

Deno.test("a table self-join emits a tombstone for a deleted row, and regrouping the result fails unless the join has a store", async () => {
  const joined = (options = {}) => {
    const numbers = table<number>("a");
    return numbers.mapValues((n) => 10 * n).join(numbers, (tens, n) => tens + n, options);
  };
  const inputs: Input[] = [["a", 1, 1], ["a", 2, 2], ["a", null, 3]];
  for (const options of [{}, { store: "joined" }]) {
    const { rows } = await run(() => joined(options).filter((n) => n > 0).to("out"), inputs);
    assert.deepEqual(rows, { k: null });
  }
  const counted = (options = {}) =>
    run(() => joined(options).groupBy((n) => [`${n}`, n]).count().to("out"), inputs);
  assert.deepEqual((await counted({ store: "joined" })).rows, { 11: 0, 22: 0 });
  await assert.rejects(counted(), /both sides of a join come from the same table/);
});

Deno.test("a session split because another key advanced stream time causes a warning, which a grace period prevents", async () => {
  const sessions = (grace: number) =>
    run(() => {
      stream("a").groupByKey().windowedBy(session(10, { grace })).count().toStream((_, { key }) => key).to(
        "out",
      );
    }, [["a", 1, 100], ["a", 1, 111, "other"], ["a", 1, 110]]);
  assert.match((await sessions(0)).warnings, /a session that has already closed/);
  const { rows, warnings } = await sessions(1);
  assert.deepEqual([rows["k"], warnings], [2, "[]"]);
});
