/** What programs do with input that is out of order in time. stream_programs_test.ts generates more of it. */

import assert from "node:assert/strict";
import { globalTable, session, sliding, stream, table, testStream } from "../../../src/stream/index.ts";

type Row = readonly [topic: string, key: string, value: number | null, timestamp: number];

async function run(declare: () => void, rows: readonly Row[]) {
  const app = await testStream(declare);
  for (const [topic, key, value, timestamp] of rows) await app.send(topic, { key, value, timestamp });
  return { out: app.read("out").map(({ value }) => value), late: app.lateRecords, told: app.warnings.join() };
}

const both = (one: unknown, other: unknown) => `${one}+${other}`;

Deno.test("a record whose own sliding window has closed is late", async () => {
  for (const [grace, late] of [[0, 1], [1, 0]] as const) {
    const result = await run(
      () =>
        stream("a").groupByKey().windowedBy(sliding(5_000, { grace })).count().toStream(() => "").to("out"),
      [["a", "j", 1, 25_000], ["a", "k", 1, 24_999]],
    );
    assert.deepEqual([result.late, result.out.length], [late, 2 - late]);
  }
});

Deno.test("a record near a session that is closed and deleted gets a warning", async () => {
  const { told } = await run(
    () => stream("a").groupByKey().windowedBy(session(80)).count().toStream(() => "").to("out"),
    [["a", "k", 1, 1_000], ["a", "j", 1, 1_100], ["a", "k", 1, 1_070]],
  );
  assert.match(told, /begins another session/);
});

Deno.test("a left join waits for a partner until the grace is over, and a later partner is late", async () => {
  const joined = (grace: number, rows: readonly Row[]) =>
    run(() => stream("a").leftJoin(stream("b"), both, { within: 10, grace }).to("out"), rows);
  const waited = await joined(600, [["b", "x", 0, 60], ["a", "k", 1, 20], ["b", "k", 2, 25]]);
  assert.deepEqual([waited.out, waited.late], [["1+2"], 0]);
  assert.match(waited.told, /^the results of to\("out"\) .* the same order, but .* older than earlier ones/);
  const missed = await joined(0, [["a", "k", 1, 20], ["b", "x", 0, 31], ["b", "k", 2, 25]]);
  assert.deepEqual([missed.out, missed.late], [["1+null", "1+2"], 1]);
});

Deno.test("only a step that needs the order is warned of a record that is behind in its partition", async () => {
  const rows: Row[] = [["a", "j", 1, 60_000], ["a", "k", 1, 20_000]];
  const joined = await run(() => stream("a").leftJoin(table("b"), both).to("out"), rows);
  assert.match(joined.told, /results of leftJoin .* older than earlier ones/);
  assert.equal((await run(() => stream("a").groupBy(() => "all").count().to("out"), rows)).told, "");
  assert.equal((await run(() => stream("a").groupByKey().reduce(both).to("out"), rows)).told, "");
});

Deno.test("a join is warned of a tombstone without a time", async () => {
  const timed = { timestamp: (value: number) => value };
  const { told } = await run(
    () => stream("a", timed).leftJoin(table("b", timed), both).to("out"),
    [["b", "k", 10, 50], ["b", "k", null, 60]],
  );
  assert.match(told, /results of leftJoin .* a tombstone has no value/);
});

Deno.test("a row of a global table that arrives behind a joined record gets a warning", async () => {
  for (const [rowMs, warning] of [[10_000, /row of a global table arrived after/], [21_000, /^$/]] as const) {
    const { told } = await run(
      () => stream("a").leftJoin(globalTable("b"), (_, key) => key, both).to("out"),
      [["a", "k", 1, 20_000], ["b", "k", 2, rowMs]],
    );
    assert.match(told, warning);
  }
});

Deno.test("a join of tables is warned of its input's order only if each of its changes counts", async () => {
  const rows: Row[] = [["a", "k", 1, 20_000], ["b", "k", 2, 10_000]];
  const joined = () => table("a").leftJoin(table("b"), both);
  assert.match((await run(() => joined().toStream().groupByKey().count().to("out"), rows)).told, /is older/);
  assert.equal((await run(() => joined().filter(() => true).toStream().to("out"), rows)).told, "");
  assert.equal((await run(() => joined().groupBy((value) => [value, 1]).count().to("out"), rows)).told, "");
});

Deno.test("one millisecond of disorder gets a warning, and so does a row behind a record of its time", async () => {
  const local = () => stream("a").leftJoin(table("b"), both).to("out");
  const global = () => stream("a").leftJoin(globalTable("b"), (_, key) => key, both).to("out");
  const cases: [() => void, Row[], RegExp][] = [
    [local, [["a", "j", 1, 21], ["a", "k", 1, 20]], /older than earlier ones/],
    [local, [["a", "k", 1, 20], ["b", "k", 2, 20]], /a row with the same time/],
    [local, [["b", "k", 2, 20], ["a", "k", 1, 20]], /^$/],
    [global, [["b", "k", 2, 21], ["a", "k", 1, 20]], /newer than the record/],
    [global, [["a", "k", 1, 20], ["b", "k", 2, 20]], /arrived after/],
    [global, [["a", "k", 1, 20], ["b", "other", 2, 10]], /^$/],
  ];
  for (const [declare, rows, warning] of cases) assert.match((await run(declare, rows)).told, warning);
});
