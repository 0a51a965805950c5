/** Code of an application that throws: its record fails without a trace, and nothing else is lost. */

import assert from "node:assert/strict";
import { encodeUtf8, textOf } from "../../../src/common/core/bytes/bytes.ts";
import { store, stream, table, untilWindowCloses } from "../../../src/stream/index.ts";
import { declared } from "../../../src/stream/graph/application.ts";
import { topologyOf } from "../../../src/stream/graph/subtopologies.ts";
import type { Failure } from "../../../src/stream/task/attempts.ts";
import { Task } from "../../../src/stream/task/task.ts";
import { tolerantRun } from "./tolerant_run.ts";

function accept(value: string): string {
  if (value === "bad") throw new Error("refused");
  return value;
}

Deno.test("a record that throws downstream of an aggregate is rolled back from the store and written to no sink", async () => {
  const run = await tolerantRun(() => {
    const orders = stream<number>("in");
    orders.to("copies");
    orders.groupByKey().reduce((sum, one) => sum + one).toStream()
      .peek((sum) => void accept(sum === 11 ? "bad" : "")).to("totals");
  });
  for (const total of [1, 10, 100]) await run.give("in", "a", total);
  assert.deepEqual(run.written("totals"), ["a 1", "a 101"]);
  assert.deepEqual(run.written("copies"), ["a 1", "a 100"]);
  assert.deepEqual(run.written("app-in-reduce-changelog"), ["a 1", "a 1", "a 101"]);
  assert.deepEqual(run.reasons(), ["refused"]);
});

Deno.test("a record that fails after some results were forwarded emits nothing, even if the processor catches errors", async () => {
  const run = await tolerantRun(() => {
    stream<string[]>("in").process<string, string, { seen: ReturnType<typeof store<string>> }>(
      ({ stores: { seen }, forward }) => ({ key, value }) => {
        for (const word of value.filter((word) => seen.get(word) === null)) {
          seen.put(word, key);
          try {
            forward({ key, value: word });
          } catch {
            assert.fail("the processor has seen the error");
          }
        }
      },
      { stores: { seen: store<string>({ history: 10 }) } },
    ).mapValues(accept).to("out");
  });
  await run.give("in", "a", ["one", "bad", "two"]);
  await run.give("in", "b", ["one", "two"]);
  assert.deepEqual(run.written("out"), ['b "one"', 'b "two"']);
  assert.deepEqual(run.written("app-in-process-seen-changelog"), ['one "b"', 'two "b"']);
  assert.deepEqual(run.reasons(), ["refused"]);
});

Deno.test("a failed record does not advance stream time, so it closes and expires no window", async () => {
  const run = await tolerantRun(() => {
    stream<string>("in").groupByKey().window(10).reduce((all, one) => all + accept(one), "")
      .toStream((_, { start }) => String(start)).to("out");
  });
  for (const [value, time] of [["x", 1], ["bad", 500], ["y", 2]] as const) {
    await run.give("in", "a", value, time);
  }
  assert.deepEqual(run.written("out").map((line) => line.split(" ")[1]), ['"x"', '"xy"']);
});

Deno.test("a window result that throws downstream is reported as the failure, not the record that closed the window", async () => {
  const run = await tolerantRun(() => {
    stream<string>("in").groupByKey().window(10).reduce((all, one) => all + one, "")
      .suppress(untilWindowCloses()).toStream((_, { key }) => key).mapValues((all) => accept(all!))
      .to("out", { key: "text" });
  });
  for (
    const [key, value, time] of [["a", "bad", 1], ["b", "x", 2], ["a", "y", 15], ["a", "z", 25]] as const
  ) {
    await run.give("in", key, value, time);
  }
  assert.deepEqual(run.written("out"), ['b "x"', 'a "y"']);
  const [{ topic, record }, ...others] = run.failures as [Failure];
  assert.deepEqual([topic, others], ["", []]);
  assert.deepEqual([record.key, record.value].map((bytes) => JSON.parse(textOf(bytes!)!)), [
    { key: "a", start: 0, end: 10 },
    "bad",
  ]);
});

Deno.test("a record whose joiner throws is not stored for later matches", async () => {
  const run = await tolerantRun(() => {
    stream<string>("left")
      .leftJoin(stream<string>("right"), (one, other) => `${accept(one)}+${other}`, { within: 5 })
      .to("out");
  });
  await run.give("right", "a", "x", 1);
  await run.give("left", "a", "bad", 2);
  await run.give("left", "a", "good", 2);
  await run.give("right", "a", "y", 3);
  assert.deepEqual(run.written("out"), ['a "good+x"', 'a "good+y"']);
  assert.deepEqual(run.reasons(), ["refused"]);
  // The time for a partner ends with a record that has one itself.
  await run.give("left", "b", "bad", 10);
  await run.give("right", "c", "y", 14);
  await run.give("left", "c", "good", 18);
  assert.deepEqual(run.written("out").slice(2), ['c "good+y"']);
  assert.deepEqual(run.reasons(), ["refused", "refused"]);
});

Deno.test("a table update whose mapper throws leaves the row unchanged, and the next update applies", async () => {
  const run = await tolerantRun(() => {
    table<string>("in").mapValues(accept).groupBy((value) => [value, value]).count().to("out", {
      key: "text",
    });
  });
  for (const value of ["good", "bad", "better"]) await run.give("in", "a", value);
  assert.deepEqual(run.written("out"), ["good 1", "good 0", "better 1"]);
  assert.deepEqual(run.reasons(), ["refused"]);
});

Deno.test("a failure in an asynchronous step is flagged isPartial only if an earlier step has updated a store", async () => {
  const later = (value: unknown) => Promise.resolve(accept(String(value)));
  const run = await tolerantRun(() => {
    stream<string>("plain").filter(() => true).mapValuesAsync(later).to("out");
    stream<string>("kept").toTable().toStream().mapValuesAsync(later).to("out");
  });
  for (const topic of ["plain", "kept"]) await run.give(topic, "a", "bad");
  assert.deepEqual(run.failures.map(({ isPartial }) => isPartial), [false, true]);
});

Deno.test("a timer that throws is reported as a failure without an input record, and other timers still fire", async () => {
  const run = await tolerantRun(() => {
    stream<string>("in").process<string, string>((context) => {
      context.schedule(10, "wall", () => void accept("bad"));
      context.schedule(10, "wall", (now) => context.forward({ key: "now", value: `${now}` }));
      return () => {};
    }).mapValuesAsync((value) => Promise.resolve(value)).to("out");
  });
  await run.tick(10);
  await run.give("in", "a", "x", 15);
  await run.tick(20);
  assert.deepEqual(run.written("out"), ['now "10"', 'now "20"']);
  assert.deepEqual(run.failures.map(({ topic, record }) => [topic, record.offset, record.key]), [
    ["", -1, null],
    ["", -1, null],
  ]);
});

Deno.test("an async function passed to a synchronous operator fails the record with an error that suggests mapValuesAsync", async () => {
  const later = () => Promise.reject(new Error("nobody hears of it"));
  const untyped = later as () => never;
  const run = await tolerantRun(() => {
    stream("in0").foreach(later);
    stream("in1").process(() => later);
    stream("in2").mapValues(later).filter((value) => value !== null).to("out");
    stream("in3").filter(untyped).to("out");
    stream("in4").filterNot(untyped).to("out");
    stream("in5").split().branch(untyped).to("out");
    stream("in6").map(untyped).to("out");
    stream("in7").flatMapValues(untyped).to("out");
    stream("in8").groupByKey().reduce(untyped, 0).to("out");
  });
  for (let index = 0; index < 9; index++) await run.give(`in${index}`, "a", "x");
  assert.deepEqual(run.written("out"), []);
  assert.deepEqual(run.reasons().map((reason) => /^(.*) is a promise, .*mapValuesAsync/.exec(reason)?.[1]), [
    "the result of peek or foreach",
    "the result of a processor",
    "the result of mapValues",
    "the result of filter",
    "the result of filterNot",
    "the result of branch",
    "the result of map",
    "the result of flatMapValues",
    "a key or value",
  ]);
});

Deno.test("a record routed to an invalid topic name fails, and the next record is still written", async () => {
  const run = await tolerantRun(() => stream<string>("in").to((value) => value));
  await run.give("in", "a", "no name");
  await run.give("in", "a", "name");
  assert.deepEqual(run.written("name"), ['a "name"']);
  assert.match(run.reasons().join(), /^Topic name is invalid: 'no name'/);
  await assert.rejects(tolerantRun(() => void stream("no name")), /'no name'/);
});

Deno.test("a closed task discards the result of a pending asynchronous step, and its flush() rejects", async () => {
  const answer = Promise.withResolvers<string>();
  const topology = topologyOf(
    await declared(() => stream("in").mapValuesAsync(() => answer.promise).groupByKey().count().to("out")),
    "app",
  );
  const task = new Task(topology, {
    subtopology: topology.subtopologies[0]!,
    partition: 0,
    wallMs: 0,
    host: { send: () => assert.fail("it was sent"), failed: () => assert.fail("it failed") },
  });
  void task.process("in", {
    offset: 0,
    timestamp: 0,
    key: encodeUtf8("a"),
    value: encodeUtf8("1"),
    headers: [],
  });
  const flushed = assert.rejects(task.flush(), /closed/);
  task.close();
  answer.resolve("x");
  await flushed;
});

Deno.test("a record is reported as failed once, however many of its results fail after an asynchronous step", async () => {
  const later = (value: string) => Promise.resolve(value).then(accept);
  const run = await tolerantRun(() => {
    const words = stream<string[]>("in").flatMapValues((all) => all);
    words.mapValuesAsync(later).to("out");
    words.mapValuesAsync((word) => Promise.resolve(word)).mapValuesAsync(later).to("other");
  });
  await run.give("in", "a", ["good", "bad", "bad"]);
  await run.give("in", "a", ["bad"]);
  assert.deepEqual(run.failures.map(({ record }) => textOf(record.value!)), [
    '["good","bad","bad"]',
    '["bad"]',
  ]);
});

Deno.test("each closed window whose result fails in an asynchronous step is reported as a separate failure", async () => {
  const run = await tolerantRun(() =>
    stream("in").groupByKey().window(10, { emit: "onClose" }).count().toStream()
      .mapValuesAsync(() => Promise.reject(new Error("refused"))).to("out")
  );
  for (const [key, time] of [["a", 1], ["b", 2], ["c", 20]] as const) await run.give("in", key, 1, time);
  assert.deepEqual(
    run.failures.map(({ topic, record }) => [topic, JSON.parse(textOf(record.key!)!).key]),
    [["", "a"], ["", "b"]],
  );
});
