/** Options of sources and operators: unknown ones are refused, and the others act. */

import assert from "node:assert/strict";
import {
  session,
  store,
  stream,
  table,
  testStream,
  tumbling,
  untilWindowCloses,
  windowStore,
} from "../../../src/stream/index.ts";

Deno.test("an unknown operator option is rejected with an error that names the option and suggests the closest valid name", async () => {
  const wrong = { stor: "x", grase: "1s" } as never;
  const grouped = () => stream("in").groupByKey();
  for (
    const declare of [
      () => stream("in", wrong),
      () => table("in", wrong),
      () => stream("in").to("out", wrong),
      () => stream("in").mapValuesAsync(() => Promise.resolve(1), wrong),
      () => stream("in").join(stream("other"), () => 1, wrong),
      () => table("in").join(table("other"), () => 1, wrong),
      () => grouped().window("1m", wrong),
      () => grouped().window("1m").count(wrong),
      () => session("1m", wrong),
      () => store(wrong),
    ]
  ) await assert.rejects(testStream(declare), /unknown option "stor"/);
  await assert.rejects(
    testStream(() => grouped().count(wrong)),
    /count: unknown option "stor"; did you mean store\?/,
  );
  await assert.rejects(
    testStream(() => grouped().window("1m", "10s" as never)),
    /the options must be an object, but got "10s"/,
  );
});

Deno.test("with a timestamp extractor, windows use the extracted time, drop late records and close when the input is idle", async () => {
  const app = await testStream(() =>
    stream<{ at: number }>("in", { timestamp: ({ at }) => new Date(at) })
      .groupByKey().window(10).count().suppress(untilWindowCloses()).toStream((_, { start }) => start).to(
        "out",
      ), { startMs: 5_000, idleTimeout: "1s" });
  const results = () => app.read("out").map(({ key, value }) => [key, value]);
  for (const at of [1, 2, 11, 3]) await app.send("in", { key: "a", value: { at } });
  await app.advance(999);
  assert.deepEqual([results(), app.lateRecords], [[[0, 2]], 1]);
  await app.advance(1);
  assert.deepEqual(results(), [[10, 1]]);
  await assert.rejects(app.send("in", { key: "a", value: {} }), /the "timestamp" function returned/);
});

Deno.test("a left join emits an unmatched record after idleTimeout passes without input", async () => {
  const app = await testStream(
    () => stream("one").leftJoin(stream("two"), (one, two) => [one, two], { within: "1s" }).to("out"),
    { idleTimeout: "1s" },
  );
  await app.send("one", { key: "a", value: 1 });
  await app.advance("2s");
  assert.deepEqual(app.read("out").map(({ value }) => value), [[1, null]]);
});

Deno.test("stream() reads from a list of topics, or from the topics matching a pattern except the application's own sinks", async () => {
  const app = await testStream(() => {
    stream(["one", "two"]).groupByKey().count().to("counts");
    stream(/^logs-/).to("logs-all");
  });
  for (const topic of ["one", "two", "logs-a", "logs-b"]) await app.send(topic, { key: "a", value: topic });
  assert.deepEqual(app.read("counts").map(({ value }) => value), [1, 2]);
  assert.deepEqual(app.read("logs-all").map(({ value }) => value), ["logs-a", "logs-b"]);
});

Deno.test("a generator processor yields records, and its window store expires old rows", async () => {
  const app = await testStream(() =>
    stream<number>("in").process(({ stores: { seen } }) =>
      function* ({ key, value, timestamp }) {
        seen.put(key, timestamp, value);
        yield { key, value: Array.from(seen.fetch(key, 0, timestamp), ([, one]) => one).join() };
      }, { stores: { seen: windowStore<number>({ retention: 10 }) } }).to("out")
  );
  for (const timestamp of [1, 5, 12, 2]) await app.send("in", { key: "a", value: timestamp, timestamp });
  assert.deepEqual(app.read("out").map(({ value }) => value), ["1", "1,5", "5,12", ""]);
  assert.equal(app.lateRecords, 1);
});

Deno.test("records yielded by a generator timer callback are forwarded downstream", async () => {
  const app = await testStream(() =>
    stream("in").process(({ schedule }) => {
      schedule("1s", "stream", function* (nowMs) {
        yield { key: "tick", value: nowMs };
      });
      return () => {};
    }).to("out")
  );
  for (const timestamp of [1, 5_000]) await app.send("in", { key: "a", value: 1, timestamp });
  assert.deepEqual(app.read("out").map(({ value }) => value), [1, 5_000]);
});

Deno.test("passing an extra argument that an operator does not accept is an error that names the operator", async () => {
  const extra = [{ grace: "1m" }] as unknown as [];
  const grouped = () => stream("in").groupByKey();
  const cogrouped = () => grouped().cogroup(() => 1);
  const cases: [string, () => unknown][] = [
    ["windowedBy", () => grouped().windowedBy(tumbling("1s"), ...extra).count()],
    ["windowedBy", () => cogrouped().windowedBy(tumbling("1s"), ...extra)],
    ["aggregate", () => cogrouped().windowedBy(tumbling("1s")).aggregate(() => 0, {}, ...extra)],
    ["mapValues", () => stream("in").mapValues(String, ...extra)],
    ["defaultBranch", () => stream("in").split().defaultBranch(...extra)],
    ["join", () => table("in").join(table("other"), () => 1, {}, ...extra)],
    ["join", () => table("in").join(table("other"), String, () => 1, {}, ...extra)],
    ["session", () => grouped().windowedBy(session("1s", {}, ...extra)).count()],
    ["stream", () => stream("in", {}, ...extra)],
  ];
  for (const [name, declare] of cases) {
    await assert.rejects(testStream(declare), RegExp(`${name}: too many arguments`));
  }
  const { warnings } = await testStream(() => {
    table("in").join(table("other"), String, () => 1, {}).toStream(String, ...[undefined] as unknown as []);
  });
  assert.deepEqual(warnings, []);
});

Deno.test("a record older than a state store's history window is counted as late", async () => {
  const app = await testStream(() =>
    stream("in").process(({ stores: { rows } }) => ({ key }) => rows.put(key, 1), {
      stores: { rows: store({ history: 10 }) },
    })
  );
  for (const timestamp of [100, 90, 89]) await app.send("in", { key: "a", value: 1, timestamp });
  assert.equal(app.lateRecords, 1);
});
