/** Code of a program that throws: its record fails, and nothing else is lost. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../src/core/bytes/bytes.ts";
import { stream, table } from "../../../src/stream/index.ts";
import { declared } from "../../../src/stream/graph/program.ts";
import { topologyOf } from "../../../src/stream/graph/subtopologies.ts";
import { Task } from "../../../src/stream/task/task.ts";
import { tolerantRun } from "./tolerant_run.ts";

function accept(value: string): string {
  if (value === "bad") throw new Error("refused");
  return value;
}

Deno.test("a pair that a joiner refuses keeps no other pair back", async () => {
  const run = await tolerantRun(() => {
    stream<string>("left")
      .leftJoin(stream<string>("right"), (one, other) => `${accept(one)}+${other}`, { within: 5 })
      .to("out");
  });
  await run.give("left", "a", "bad", 1);
  await run.give("left", "a", "good", 2);
  await run.give("right", "a", "x", 3);
  assert.deepEqual(run.written("out"), ['a "good+x"']);
  assert.deepEqual(run.reasons(), ["refused"]);

  // The time for a partner ends with a record that has one itself.
  await run.give("left", "b", "bad", 10);
  await run.give("right", "c", "y", 14);
  await run.give("left", "c", "good", 18);
  assert.deepEqual(run.written("out").slice(1), ['c "good+y"']);
  assert.deepEqual(run.reasons(), ["refused", "refused"]);
});

Deno.test("a row that the program refuses leaves its group, and the next one of its key counts", async () => {
  const run = await tolerantRun(() => {
    table<string>("in").groupBy((value) => ["all", accept(value)]).count().to("grouped");
    table<string>("in").mapValues(accept).groupBy((value) => ["all", value]).count().to("mapped");
  });
  for (const value of ["good", "bad", "better"]) await run.give("in", "a", value);
  for (const topic of ["grouped", "mapped"]) {
    assert.deepEqual(run.written(topic), ["all 1", "all 0", "all 1"], topic);
  }
  assert.deepEqual(run.reasons(), ["refused", "refused"]);
});

Deno.test("a timer that throws is not the failure of a record", async () => {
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

Deno.test("asynchronous code is refused where nothing would wait for it", async () => {
  const later = () => Promise.reject(new Error("nobody hears of it"));
  const untyped = later as () => never;
  const run = await tolerantRun(() => {
    stream("in").foreach(later);
    stream("in").process(() => later);
    stream("in").mapValues(later).filter((value) => value !== null).to("out");
    stream("in").filter(untyped).to("out");
    stream("in").filterNot(untyped).to("out");
    stream("in").split().branch(untyped).to("out");
    stream("in").map(untyped).to("out");
    stream("in").flatMapValues(untyped).to("out");
    stream("in").groupByKey().reduce(untyped, 0).to("out");
  });
  await run.give("in", "a", "x");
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

Deno.test("a record that is sent to an impossible topic is the one that fails", async () => {
  const run = await tolerantRun(() => stream<string>("in").to((value) => value));
  await run.give("in", "a", "no name");
  await run.give("in", "a", "name");
  assert.deepEqual(run.written("name"), ['a "name"']);
  assert.match(run.reasons().join(), /^Topic name is invalid: 'no name'/);
  await assert.rejects(tolerantRun(() => void stream("no name")), /'no name'/);
});

Deno.test("a task that was closed passes nothing on", async () => {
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
