/** An application never rounds or merges data. A record that would get a wrong result fails, and a dropped one is reported. */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { encodeUtf8, textOf } from "../../../../src/common/core/bytes/bytes.ts";
import { session, sliding, stream, table, testStream, windowStore } from "../../../../src/stream/index.ts";
import { RecordWarnings } from "../../../../src/stream/runtime/record_warnings.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import type { Clock } from "../../../../src/common/platform/platform.ts";
import { LocalRun } from "../../../../src/stream/local_run.ts";
import { declared } from "../../../../src/stream/graph/application.ts";
import { topologyOf } from "../../../../src/stream/graph/subtopologies.ts";

type Bytes = string | Uint8Array;

/** Sends each record to topic "in". */
async function run(declare: () => unknown, ...records: (readonly [key: Bytes | null, value: Bytes])[]) {
  const [problems, values]: [string[], unknown[]] = [[], []];
  const local = new LocalRun(topologyOf(await declared(declare), "app"), {
    wallMs: 0,
    written: (topic, { value }) => void (topic === "out" && values.push(value && textOf(value))),
    failed: ({ error }) => assert.fail(error as Error),
    warn: ({ problem }) => void problems.push(problem),
  });
  const bytes = (one: Bytes) => typeof one === "string" ? encodeUtf8(one) : one;
  for (const [key, value] of records) {
    await local.process("in", {
      key: key === null ? null : bytes(key),
      value: bytes(value),
      timestamp: 1,
      headers: [],
    });
  }
  return { warned: problems.join("\n"), values };
}

const grouped = () => stream<number>("in").groupByKey();

Deno.test("the default formats keep the digits of a JSON number at any position", async () => {
  const copy = () => stream("in").mapValues((value) => [value]).to("out");
  for (
    const json of [
      "9007199254740993",
      `{"a":0.30000000000000004,"b":[-9007199254740993],"c":1.123456789012345678}`,
      `[9007199254740992,100000000000000000,"\\" 9007199254740993"]`,
    ]
  ) assert.deepEqual(await run(copy, ["k", json]), { warned: "", values: [`[${json}]`] });
  const longs = () => stream("in", { key: "long", value: "json" }).map((_, key) => ["k", key]).to("out");
  assert.deepEqual((await run(longs, [new Uint8Array(8).fill(1), "1"])).values, ["72340172838076673"]);
});

Deno.test("the json serde keeps the digits of integers in keys, stores and sinks", async () => {
  const declare = () =>
    stream<{ id: bigint }>("in", { value: "json" }).groupBy(({ id }) => id)
      .aggregate(() => [] as bigint[], (ids, { id }) => [...ids, id]).to("out");
  const [odd, even] = ["9007199254740993", "9007199254740992"];
  assert.deepEqual(await run(declare, ...[odd, even, odd].map((id) => ["k", `{"id":${id}}`] as const)), {
    warned: "",
    values: [`[${odd}]`, `[${even}]`, `[${odd},${odd}]`],
  });
});

Deno.test("keys that are not UTF-8 stay distinct", async () => {
  const records = [[Uint8Array.of(0xfe), "1"], [Uint8Array.of(0xff), "1"], ["\ufffd", "1"]] as const;
  assert.deepEqual(await run(() => grouped().count().to("out"), ...records), {
    warned: "",
    values: ["1", "1", "1"],
  });
});

Deno.test("each operator that drops a record with a null key reports it once", async () => {
  for (
    const declare of [
      () => grouped().count(),
      () => grouped().window(10).count(),
      () => grouped().windowedBy(sliding(10)).count(),
      () => grouped().windowedBy(session(10)).count(),
      () => stream<{ missing: string }>("in").groupBy(({ missing }) => missing).count(),
      () => table("in").to("out"),
      () => table("in", { history: 10 }).to("out"),
      () => stream("in").join(table("other"), () => 1),
      () => stream("in").join(stream("other"), () => 1, { within: 10 }),
    ]
  ) assert.match((await run(declare, [null, "1"])).warned, /^a record with a null key.*$/, `${declare}`);
  const regrouped = () => table("in").groupBy((value) => [null, value]).count();
  assert.match((await run(regrouped, ["k", "1"])).warned, /null key/);
  assert.equal((await run(() => stream("in").leftJoin(table("other"), () => 1), [null, "1"])).warned, "");
});

Deno.test("an aggregator that returns undefined fails its record, and one that returns null fails only in sliding windows", async () => {
  for (const result of [undefined, null] as unknown as number[]) {
    const broken = () => result;
    for (
      const declare of [
        () => grouped().reduce(broken),
        () => grouped().window(10).aggregate(() => 0, broken),
        () => grouped().windowedBy(sliding(10)).aggregate(() => 0, broken),
        () => grouped().windowedBy(session(10)).aggregate(() => 0, () => 1, broken),
        () => table<number>("in").groupBy((value) => ["all", value]).reduce(() => 1, broken),
      ]
    ) {
      const running = run(declare, ["k", "1"], ["k", "2"]);
      if (result === undefined) await assert.rejects(running, /returned undefined/);
      else if (`${declare}`.includes("sliding")) await assert.rejects(running, /returned null in a sliding/);
      else assert.equal((await running).warned, "");
    }
  }
});

Deno.test("testStream lists each warning once", async () => {
  const app = await testStream(() => grouped().count());
  for (const value of [1, 2]) await app.send("in", { value });
  assert.equal(app.warnings.length, 1);
});

const ones = (count: number) => Array.from({ length: count }, () => ["k", "1"] as const);

Deno.test("through internal topics, -0 is preserved and a Buffer becomes a plain Uint8Array", async () => {
  const make = () => ({ zero: -0, bytes: Buffer.from("a") });
  const show = ({ zero, bytes }: ReturnType<typeof make>) =>
    `${Object.is(zero, -0)} ${Buffer.isBuffer(bytes)} ${bytes[0]}`;
  const rows = () => table("in").mapValues(make);
  for (
    const declare of [
      () => stream("in").mapValues(make).repartition().mapValues(show),
      () => rows().groupBy((row) => ["g", row]).aggregate(() => "", (_, row) => show(row), () => ""),
      () => table("in").join(rows(), () => "k", (_, row) => show(row)),
    ]
  ) {
    assert.equal(
      (await run(() => declare().to("out", { value: "text" }), ...ones(1))).values.at(-1),
      "true false 97",
    );
  }
});

Deno.test("the warning for a late record names the option to increase: retention, history or grace", async () => {
  const warningOf = async (declare: () => unknown, timestamps: readonly number[]) => {
    let text = "";
    const warn = (message: string, fields?: object) => void (text = `${message} ${Object.values(fields!)}`);
    const clock = { monotonicMs: () => 0 } as Clock;
    const late = new RecordWarnings({ clock, logger: { ...silentLogger, warn } });
    const local = new LocalRun(topologyOf(await declared(declare), "app"), {
      wallMs: 0,
      written: () => {},
      failed: ({ error }) => assert.fail(error as Error),
      late: (record) => late.onLate(record, 0, null),
    });
    for (const [at, value] of ["86400000", "1"].entries()) {
      const record = { key: encodeUtf8("k"), value: encodeUtf8(value), headers: [] };
      await local.process("in", { ...record, timestamp: timestamps[at]! });
    }
    return text;
  };
  const putting = () =>
    stream<number>("in").process(({ stores }) => ({ key, value }) => stores.seen.put(key, value, 1), {
      stores: { seen: windowStore({ retention: "1h" }) },
    });
  assert.match(await warningOf(putting, [1, 2]), /increase the retention.*earlier put .* 1970-01-02T/);
  assert.match(await warningOf(() => table("in", { history: 10 }), [100, 1]), /increase the history/);
  assert.match(await warningOf(() => grouped().window(10).count(), [100, 1]), /increase the grace/);
});
