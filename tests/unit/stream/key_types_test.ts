/** The type of a key stays with it through every operator, also when its task moves or restarts after each record. */

import assert from "node:assert/strict";
import { decodeUtf8, encodeUtf8 } from "../../../src/common/core/bytes/utf8.ts";
import { Decimal } from "../../../src/common/schemas/decimal.ts";
import { DEFAULT_SERDES, typeHeaderOf } from "../../../src/common/serdes/default_formats.ts";
import { declared } from "../../../src/stream/graph/application.ts";
import { topologyOf } from "../../../src/stream/graph/subtopologies.ts";
import {
  globalTable,
  type KTable,
  session,
  sliding,
  stream,
  table,
  tumbling,
  untilTimeLimit,
  untilWindowCloses,
  type Windowed,
} from "../../../src/stream/index.ts";
import { LocalRun } from "../../../src/stream/local_run.ts";
import type { SinkRecord } from "../../../src/stream/records.ts";
import { DiskRun } from "./disk_run.ts";
import { MovingRun } from "./moving_run.ts";

const KEYS: readonly unknown[] = [
  5,
  "6",
  true,
  "text",
  { id: 7 },
  [1, "2"],
  2n ** 60n,
  2 ** 61,
  new Decimal("19.989999999999998"),
  encodeUtf8("bytes"),
  Uint8Array.of(0xff, 1),
];
/** The key of the row to which every foreign key refers. Its type must not pass to the rows that refer to it. */
const REFERENCED = 9;

type Declare = () => { to(topic: string): void };

const left = () => stream<number>("left");
const right = () => stream<number>("right");
const grouped = () => left().groupByKey();
const one = () => 1;
const unwindowed = (windows: KTable<Windowed<string>, number>) => windows.toStream((_, { key }) => key);
const onClose = { emit: "onClose" } as const;

const KEEPING: Readonly<Record<string, Declare>> = {
  filter: () => left().filter(() => true),
  peek: () => left().peek(() => {}),
  merge: () => left().merge(stream("right", { value: "text" }).mapValues(Number)),
  map: () => left().map((value, key) => [key, value]),
  flatMap: () => left().flatMap((value, key) => [[key, value]]),
  selectKey: () => left().selectKey((_, key) => key),
  mapAsync: () => left().mapAsync((value, key) => Promise.resolve([key, value])),
  mapValuesAsync: () => left().mapValuesAsync((value) => Promise.resolve(value)),
  process: () =>
    left().process((context) => ({ key, value }) => context.forward({ key, value, headers: [] })),
  processValues: () => left().processValues((context) => ({ value }) => context.forward({ value })),
  repartition: () => left().repartition(),
  table: () => table("left"),
  "versioned table": () => table("left", { history: "1h" }),
  "derived table": () => left().toTable().filter(() => true).mapValues(one, { store: "ones" }),
  count: () => grouped().count(),
  groupBy: () => left().groupBy((_, key) => key).reduce(one),
  "groupBy of a table": () => table("left").groupBy((value, key) => [key, value]).count(),
  cogroup: () => grouped().cogroup(one).cogroup(right().groupByKey(), one).aggregate(one),
  "tumbling windows": () => unwindowed(grouped().windowedBy(tumbling("1s")).count()),
  "sliding windows": () => unwindowed(grouped().windowedBy(sliding("1s")).count()),
  sessions: () => unwindowed(grouped().windowedBy(session("1s")).count()),
  "closed tumbling windows": () => unwindowed(grouped().windowedBy(tumbling("1s", onClose)).count()),
  "closed sliding windows": () => unwindowed(grouped().windowedBy(sliding("1s", onClose)).count()),
  "closed sessions": () => unwindowed(grouped().windowedBy(session("1s", onClose)).count()),
  "suppressed windows": () => unwindowed(grouped().window("1s").count().suppress(untilWindowCloses())),
  "suppressed table": () => grouped().count().suppress(untilTimeLimit("1s")),
  "join with a table": () => left().leftJoin(table("right"), one),
  "join with a global table": () => left().leftJoin(globalTable("right"), () => `${REFERENCED}`, one),
  "join of streams": () => left().join(right(), one, { within: "1s" }),
  "unmatched records": () => left().outerJoin(stream("silent"), one, { within: "1s" }),
  "join of tables": () => table("left").outerJoin(table("right"), one),
  "foreign-key join": () => table("left").join(table("referenced"), () => `${REFERENCED}`, one),
  "named format": () => stream("left", { key: "bytes", value: "json" }).groupByKey().count(),
};

/** Runs an application on records as `sluice/client` writes them, and returns the records of its sink. */
async function outputOf(
  declare: Declare,
  Run: typeof LocalRun | typeof MovingRun = LocalRun,
): Promise<SinkRecord[]> {
  const topology = topologyOf(await declared(() => declare().to("out")), "app");
  const output: SinkRecord[] = [];
  const run = new Run(topology, {
    wallMs: 0,
    written: (topic, record) => void (topic === "out" && output.push(record)),
    failed: ({ error }) => {
      throw error;
    },
  });
  const send = (topic: string, key: unknown, timestamp: number) =>
    run.process(topic, {
      key: DEFAULT_SERDES.key.serialize(key, topic).slice(),
      value: encodeUtf8("1"),
      timestamp,
      headers: [typeHeaderOf("key", key)].filter((header) => header !== null),
    });
  for (const topic of ["left", "right"]) for (const key of KEYS) await send(topic, key, 5_000);
  await send("referenced", REFERENCED, 5_000);
  // This record closes all windows.
  await send("left", KEYS[0], 60_000);
  return output;
}

/** The distinct keys as `sluice/client` reads them. */
function keysOf(output: readonly SinkRecord[]): Set<unknown> {
  const keys = output.map(({ key, headers }) => DEFAULT_SERDES.key.deserialize(key!, "out", headers));
  return new Set(new Map(keys.map((key) => [Deno.inspect([key]), key])).values());
}

for (const [name, declare] of Object.entries(KEEPING)) {
  Deno.test(`a key keeps its type through: ${name}`, async () => {
    for (const Run of [LocalRun, MovingRun, DiskRun]) {
      assert.deepEqual(keysOf(await outputOf(declare, Run)), new Set(KEYS));
    }
  });
}

Deno.test("a new key has its own type, and not that of the key which it replaces", async () => {
  for (const key of ["8", 8, { id: 8 }, encodeUtf8("8")]) {
    for (
      const declare of [
        () => left().selectKey(() => key),
        () => left().map((value) => [key, value]).repartition(),
        () => left().flatMap((value) => [[key, value]]),
        () => left().mapAsync((value) => Promise.resolve([key, value])),
        () => left().process((context) => (record) => context.forward({ ...record, key: key as string })),
        () => left().groupBy(() => key).count().suppress(untilTimeLimit("1s")),
        () => table("left").toStream(() => key),
        () => table("left").groupBy((value) => [key, value]).count(),
      ]
    ) assert.deepEqual(keysOf(await outputOf(declare)), new Set([key]), String(declare));
  }
});

Deno.test("the JSON of a window has the type of its key", async () => {
  const output = await outputOf(() =>
    left().filter((_, key) => key === "5" || key === "6").groupByKey().window("1s", onClose).count()
  );
  assert.deepEqual(output.map(({ key, headers }) => [decodeUtf8(key!, 0, key!.length), headers]), [
    ['{"key":5,"start":5000,"end":6000}', []],
    ['{"key":"6","start":5000,"end":6000}', []],
  ]);
});

Deno.test("a sink that names another format for keys writes no type header", async () => {
  const output = await outputOf(() => ({ to: (topic) => grouped().count().to(topic, { key: "json" }) }));
  assert.deepEqual(output.flatMap(({ headers }) => headers), []);
});
