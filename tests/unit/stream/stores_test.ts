/** Stores go on elsewhere with what their changelog has, and say so when they are full. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { stream, table } from "../../../src/stream/index.ts";
import { declared } from "../../../src/stream/graph/application.ts";
import type { SinkRecord } from "../../../src/stream/records.ts";
import { serdeOf } from "../../../src/common/serdes/serde.ts";
import { StateMemory, StateMemoryError } from "../../../src/stream/stores/rows/memory.ts";
import { subscriptionStore } from "../../../src/stream/stores/subscription_store.ts";
import { timeStore } from "../../../src/stream/stores/time_store.ts";
import { topologyOf } from "../../../src/stream/graph/subtopologies.ts";
import { Task } from "../../../src/stream/task/task.ts";
import { TaskState } from "../../../src/stream/task/task_state.ts";
import { openedStore } from "./opened_store.ts";

interface Run {
  readonly task: Task;
  readonly state: TaskState;
  readonly sent: [topic: string, record: SinkRecord][];
  give(key: string, timestamp: number): void;
  results(): string[];
}

async function runOf(
  declare: () => void,
  options: { marks?: string; memory?: StateMemory } = {},
): Promise<Run> {
  const topology = topologyOf(await declared(declare), "app");
  const sent: Run["sent"] = [];
  const state = new TaskState(topology.subtopologies[0]!.stores, options.memory ?? new StateMemory());
  const task = new Task(topology, {
    ...options,
    state,
    subtopology: topology.subtopologies[0]!,
    partition: 3,
    wallMs: 0,
    host: {
      send: (topic, record) => void sent.push([topic, record]),
      failed: () => assert.fail("nothing may be left out when a store is full"),
    },
  });
  const text = new TextDecoder();
  return {
    task,
    state,
    sent,
    give: (key, timestamp) =>
      void task.process("in", {
        offset: 0,
        timestamp,
        key: encodeUtf8(key),
        value: encodeUtf8("1"),
        headers: [],
      }),
    results: () => sent.filter(([topic]) => topic === "out").map(([, { value }]) => text.decode(value!)),
  };
}

const windows = () => stream("in").groupByKey().window(10, { grace: 5 }).count({ store: "counts" }).to("out");

Deno.test("a task moved to another instance resumes its window counts from the changelog and still drops late records", async () => {
  const first = await runOf(windows);
  for (const timestamp of [1, 2, 12]) first.give("a", timestamp);
  first.give("b", 30);
  await first.task.flush();
  const changelog = first.sent.filter(([topic]) => topic === "app-counts-changelog");
  assert.ok(changelog.every(([, { partition }]) => partition === 3));

  const second = await runOf(windows, { marks: first.task.marks });
  for (const [, record] of changelog) second.task.state.restore("counts", record);
  second.give("b", 31);
  second.give("a", 3);
  second.give("b", 25);
  assert.deepEqual(second.results(), ["2", "1"]);
});

const record = (key: string, value: string) => ({
  offset: 0,
  timestamp: 0,
  key: encodeUtf8(key),
  value: encodeUtf8(value),
  headers: [],
});

Deno.test("a table restored from its topic omits rows that do not parse or are null", async () => {
  const { task, state, results } = await runOf(() =>
    stream("visits").join(table<number>("in", { store: "rows" }), (_, row) => row).to("out")
  );
  for (const [key, value] of [["a", "1"], ["a", "{"], ["b", "2"], ["b", "null"]]) {
    state.takeOver("rows", record(key!, value!));
  }
  for (const key of ["a", "b"]) void task.process("visits", record(key, "0"));
  assert.deepEqual(results(), ["1"]);
});

Deno.test("restoring a changelog whose values have another type fails with an error that names the store", async () => {
  const { task } = await runOf(() => stream("in").groupByKey().count({ store: "counts", value: "long" }));
  assert.throws(() => task.state.restore("counts", record("a", "1")), {
    name: "UsageError",
    message:
      /^cannot restore store "counts", because another application wrote its rows: cannot deserialize 1 bytes as long; expected exactly 8 bytes; rename the store to start/,
  });
});

Deno.test("restoring a plain changelog into a windowed store fails with an error that names the store", async () => {
  const plain = () => stream("in").groupByKey().count({ store: "counts" }).to("out");
  for (const key of ["a", "a customer whose name is long"]) {
    const first = await runOf(plain);
    first.give(key, Date.UTC(2026, 6, 1));
    await first.task.flush();
    const [, row] = first.sent.find(([topic]) => topic === "app-counts-changelog")!;
    const next = await runOf(windows);
    // Keys are views of what was fetched, with other bytes around them.
    const fetched = new Uint8Array(200);
    fetched.set(row.key!, 100);
    const viewed = { ...row, key: fetched.subarray(100, 100 + row.key!.length) };
    assert.throws(
      () => next.task.state.restore("counts", viewed),
      /^UsageError: cannot restore store "counts", because another application/,
    );
  }
});

Deno.test("a window store counts its keys and timestamps towards state memory, and frees that memory as rows are removed", () => {
  const memory = new StateMemory();
  const { store: rows, state } = openedStore(
    timeStore<string, number>({
      layout: "windows",
      name: "rows",
      keySerde: serdeOf("text"),
      valueSerde: serdeOf("json"),
      retentionMs: 1000,
      secondBytes: 4,
    }),
    memory,
  );
  const put = (time: number, value: number | null) =>
    rows.put(`key ${time}`, { time, value, timestamp: time });
  for (let time = 0; time < 100; time++) put(time, 1);
  assert.ok(memory.usedBytes > 35_000 && memory.usedBytes < 65_000, `${memory.usedBytes} bytes`);
  for (let time = 0; time < 50; time++) put(time, null);
  put(100_000, 1);
  put(100_000, null);
  state.log(0);
  assert.equal(memory.usedBytes, 0);
});

Deno.test("a foreign-key subscription store restored from its changelog has the same entries, and frees its memory when emptied", () => {
  const memory = new StateMemory();
  const spec = subscriptionStore({
    name: "rows",
    foreignKeySerde: serdeOf("int"),
    keySerde: serdeOf("text"),
  });
  const { store: rows, state, changes } = openedStore(spec, memory);
  const subscriber = { partition: 7, hash: "0123456789abcdef", keyType: "json" } as const;
  for (const key of ["b", "a", "c"]) rows.put(1, key, subscriber, 0);
  rows.put(2, "a", subscriber, 0);
  rows.put(1, "c", null, 0);
  state.log(0);
  const { store: restored, state: other } = openedStore(spec, memory);
  for (const change of changes) restored.restore(...change);
  for (const one of [rows, restored]) {
    assert.deepEqual([...one.of(1)], [["a", subscriber], ["b", subscriber]]);
    assert.deepEqual([...one.of(2)], [["a", subscriber]]);
  }
  other.close();
  assert.ok(memory.usedBytes > 0);
  for (const [foreignKey, key] of [[1, "a"], [1, "b"], [2, "a"]]) rows.put(foreignKey, key, null, 0);
  state.log(0);
  assert.equal(memory.usedBytes, 0);
});

Deno.test("a store that exceeds the memory limit stops its task, and releases all its memory", async () => {
  const memory = new StateMemory(1000);
  const { task, give } = await runOf(
    () => stream("in").groupByKey().count({ store: "counts" }).to("out"),
    { memory },
  );
  assert.throws(
    () => {
      for (let index = 0; index < 100; index++) give(`key ${index}`, index);
    },
    (error: Error) => error instanceof StateMemoryError && /"counts" is full.*1000 bytes/.test(error.message),
  );
  assert.throws(() => give("key 0", 0), StateMemoryError);
  assert.ok(memory.usedBytes > 800);
  task.close();
  assert.equal(memory.usedBytes, 0);
});
