/** Applications inside another process: their time, their state on disk, their limits, and queries of their stores. */

import assert from "node:assert/strict";
import { alterConfigs } from "../../../src/client/admin/configs.ts";
import { createTopics, trimPartitions } from "../../../src/client/admin/topics.ts";
import type { Cluster } from "../../../src/client/cluster.ts";
import { findOffsets, LATEST } from "../../../src/client/offsets.ts";
import type { ProducerRecord } from "../../../src/client/producer/options.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { storeRecords } from "../../../src/client/producer/store_records.ts";
import { queriesTopic } from "../../../src/client/stream_queries.ts";
import { ConfigResourceType } from "../../../src/common/protocol/config_resources.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { sum } from "../../../src/common/core/collections/lists.ts";
import { start, type StartOptions, stream, table, untilWindowCloses } from "../../../src/stream/index.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { freshTopic } from "../../harness/requests.ts";
import { runSluice } from "../../harness/sluice_command.ts";
import { committedRecords, createStreamTopics, store } from "../../harness/stream_world.ts";

const shared = sharedBroker({
  // Retention would delete results with the timestamps of 1970 while a slow test still reads them.
  args: ["group.initial.rebalance.delay.ms=0", "group.min.session.timeout.ms=100", "log.retention.ms=-1"]
    .flatMap((config) => ["--set", config]),
  http: "127.0.0.1:0",
});

/** An application with the topics `in` and `out`, and a state directory. */
async function world(partitions = 1) {
  const cluster = clientOf([shared.address]);
  const id = freshTopic("app");
  const [input, output] = [`${id}.in`, `${id}.out`];
  await createStreamTopics(cluster, { [input]: partitions, [output]: 1 });
  const stateDir = Deno.makeTempDirSync();
  const bootstrap = `${shared.address.host}:${shared.address.port}`;
  return {
    cluster,
    id,
    input,
    output,
    stateDir,
    values: async (topic = output) => (await committedRecords(cluster, topic)).map(([, value]) => value),
    command: (...words: string[]) => runSluice(["stream", ...words, "-b", bootstrap]),
    async start(declare: () => unknown, options: Partial<StartOptions> = {}) {
      const app = await start(declare, { applicationId: id, bootstrap, stateDir, ...options });
      const said: string[] = [];
      app.on("warning", (text) => said.push(text));
      app.on("error", (error) => said.push(error.message));
      const says = (pattern: RegExp) => eventually(() => assert.match(said.join("\n"), pattern), 60_000);
      return { app, said, says, [Symbol.asyncDispose]: () => app.stop() };
    },
    [Symbol.dispose]() {
      cluster.close();
      Deno.removeSync(stateDir, { recursive: true });
    },
  };
}

const recordOf = (key: string, value: string, rest: Partial<ProducerRecord> = {}) => ({
  key: encodeUtf8(key),
  value: encodeUtf8(value),
  ...rest,
});

async function produce(cluster: Cluster, topic: string, records: readonly ProducerRecord[]): Promise<void> {
  const producer = new Producer(cluster, { maxRequestBytes: 10_000_000 });
  await storeRecords(producer, topic, records).finally(() => producer.close());
}

Deno.test("windowed counts after a repartition include the whole backlog, and a late record goes to the late-records topic", async () => {
  using w = await world(4);
  const lateTopic = `${w.id}.late`;
  await createStreamTopics(w.cluster, { [lateTopic]: 1 });
  // The fourth partition stays empty, and must not hold the others back.
  const orders = Array.from(
    { length: 3_000 },
    (_, n) => recordOf(`${n}`, `${n % 7}`, { timestamp: n * 10, partition: n % 3 }),
  );
  await produce(w.cluster, w.input, orders);
  const declare = () =>
    stream<number>(w.input).groupBy((n) => n).window("1s").count().suppress(untilWindowCloses()).to(w.output);
  await using run = await w.start(declare, { lateTopic, idleTimeout: "1s" });
  await eventually(async () => assert.equal(sum((await w.values()).map(Number)), 3_000), 60_000);
  assert.deepEqual([(await w.values()).length, run.app.lateRecords], [7 * 30, 0]);
  await produce(w.cluster, w.input, [recordOf("late", "3", { timestamp: 5 })]);
  await run.says(/late records so far: 1, written to .* was too late for store/);
  await eventually(async () => assert.deepEqual(await w.values(lateTopic), ["3"]));
});

Deno.test("a restarted application resumes from its local state, and the changelog gets at most one record per key per commit", async () => {
  using w = await world();
  const declare = () => stream(w.input).groupByKey().count({ store: "counts" }).to(w.output);
  const changelog = `${w.id}-counts-changelog`;
  await store(w.cluster, w.input, Array.from({ length: 5_000 }, () => ["a", "1"]));
  {
    await using _ = await w.start(declare);
    await eventually(async () => assert.equal((await w.values()).length, 5_000));
  }
  assert.ok((await w.values(changelog)).length < 500);
  // Only the disk has the count of "a" then, and only the changelog has that of "b".
  const place = { topic: changelog, partition: 0 };
  const [end] = await findOffsets(w.cluster, [place], { timestamp: LATEST });
  await alterConfigs(w.cluster, { type: ConfigResourceType.TOPIC, name: changelog }, [{
    name: "cleanup.policy",
    value: "delete",
  }]);
  await eventually(async () => void await trimPartitions(w.cluster, [{ ...place, offset: end! - 1 }]));
  await produce(w.cluster, changelog, [recordOf("b", "7")]);
  await store(w.cluster, w.input, [["a", "1"], ["b", "1"]]);
  // A trimmed changelog is refused otherwise.
  await using _ = await w.start(declare, { acceptStateChanges: true });
  await eventually(async () => assert.deepEqual((await w.values()).slice(5_000), ["5001", "8"]));
});

Deno.test("after a store is added to an application, the outdated local state files are replaced without a restore warning", async () => {
  using w = await world();
  const counts = () => stream(w.input).groupByKey().count({ store: "counts" }).to(w.output);
  const added = () => {
    const grouped = stream(w.input).groupByKey();
    grouped.count({ store: "counts" }).to(w.output);
    grouped.count({ store: "added" });
  };
  for (const [index, declare] of [counts, added].entries()) {
    await store(w.cluster, w.input, [["a", "1"]]);
    await using run = await w.start(declare);
    await eventually(async () => assert.equal((await w.values())[index], `${index + 1}`));
    assert.doesNotMatch(run.said.join("\n"), /restoring/);
  }
});

Deno.test("a table loads its source topic before the first lookup, and keeps its rows after DeleteRecords on that topic", async () => {
  using w = await world();
  const prices = `${w.id}.prices`;
  await createStreamTopics(w.cluster, { [prices]: 1 });
  await store(w.cluster, prices, [["tea", "3"]]);
  {
    await using _ = await w.start(() => table(prices).to(w.output));
    await eventually(async () => assert.deepEqual(await w.values(), ["3"]));
  }
  const declare = () =>
    stream<number>(w.input).leftJoin(table<number>(prices), (n, price) => n * (price ?? 0)).to(w.output);
  for (const expected of [["3", "6"], ["3", "6", "6"]]) {
    await store(w.cluster, w.input, [["tea", "2"]]);
    await using _ = await w.start(declare, { stateDir: `${w.stateDir}/${expected.length}` });
    await eventually(async () => assert.deepEqual(await w.values(), expected));
    await trimPartitions(w.cluster, [{ topic: prices, partition: 0, offset: -1 }]);
  }
});

Deno.test("an application with a renamed state store refuses to start until stream reset is run", async () => {
  using w = await world();
  const grouped = () => stream<number>(w.input).groupByKey();
  const next = () => grouped().aggregate(() => 0, (all, n) => all + n).to(w.output);
  await store(w.cluster, w.input, [["a", "30"]]);
  {
    await using _ = await w.start(() => grouped().reduce((all, n) => all + n, 0).to(w.output));
    await eventually(async () => assert.deepEqual(await w.values(), ["30"]));
    assert.match((await w.command("reset", w.id)).stderr, /cannot reset .*: it has 1 member/);
  }
  await assert.rejects(w.start(next), /-reduce" is no longer used.*-aggregate" is new and begins empty/);
  assert.equal((await w.command("reset", w.id, "--state-dir", w.stateDir)).code, 0);
  assert.match((await w.command("reset", w.id)).stderr, /there is no application/);
  await store(w.cluster, w.input, [["a", "1"]]);
  await using _ = await w.start(next);
  await eventually(async () => assert.deepEqual(await w.values(), ["30", "30", "31"]));
});

Deno.test("a large output record is written if max.message.bytes allows it, and otherwise goes to the dead-letter topic", async () => {
  using w = await world();
  const [from, to, deadLetterTopic] = [`${w.id}.from`, `${w.id}.to`, `${w.id}.failed`];
  const configs = [["max.message.bytes", "10000000"]] as const;
  await createTopics(
    w.cluster,
    [from, to].map((name) => ({ name, partitions: 1, replicationFactor: 1, configs })),
  );
  await createStreamTopics(w.cluster, { [deadLetterTopic]: 1 });
  await produce(w.cluster, from, [recordOf("a", "x".repeat(2_000_000))]);
  await produce(w.cluster, from, [recordOf("b", "x".repeat(2_000_000))]);
  await using run = await w.start(() => {
    const large = stream(from, { value: "text" });
    large.groupBy(() => "all").reduce((_, text) => text).to(to);
    large.filter((_, key) => key === "a").to(w.output);
  }, { deadLetterTopic });
  await run.says(
    /was written to the topic ".*" without its value, because the record is too large: .* at offset 0: .* is too large for topic .*\.out"/,
  );
  await eventually(async () => assert.deepEqual((await w.values(to)).map((one) => one?.length), [2_000_000]));
  assert.deepEqual(await w.values(deadLetterTopic), [null]);
});

Deno.test("an async operator that never resolves fails the application, naming the record, before the transaction times out", async () => {
  using w = await world();
  await store(w.cluster, w.input, [["a", "1"]]);
  const declare = () => stream(w.input).mapValuesAsync(() => new Promise(() => {})).to(w.output);
  await using run = await w.start(declare, { configs: { "transaction.timeout.ms": 400 } });
  await run.says(/\.in-0 at offset 0: an asynchronous step did not finish within 300 ms/);
  assert.equal(run.app.state, "failed");
});

Deno.test("an operator that blocks longer than the session timeout stops the application, with the input record's offset in the error", async () => {
  using w = await world();
  await store(w.cluster, w.input, [["a", "1"]]);
  const block = () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_000);
  await using run = await w.start(() => stream(w.input).peek(block).to(w.output), { sessionTimeout: "1s" });
  await run.says(
    /failed to commit the results of .*\.in-0 at offset 0 in 3 attempts, because processing took \d+ ms/,
  );
});

Deno.test("a sink topic without a registered schema stops the application, and no dead-letter record is written", async () => {
  using w = await world();
  await store(w.cluster, w.input, [["a", "1"]]);
  const declare = () => stream(w.input).mapValues((n) => ({ n })).to(`${w.id}.typed`, { value: "schema" });
  await using run = await w.start(declare, { deadLetterTopic: w.output });
  await run.says(/has no schema to write with/);
  assert.deepEqual([run.app.state, await w.values()], ["failed", []]);
});

Deno.test("a regex source picks up a newly created topic, and a sink's custom partitioner selects the output partitions", async () => {
  using w = await world();
  const placed = `placed.${w.id}`;
  await createStreamTopics(w.cluster, { [placed]: 3 });
  await store(w.cluster, w.input, [["a", "1"]]);
  const partitioner = (n: number, _: string, count: number) => count - n;
  await using _ = await w.start(() =>
    stream<number>(new RegExp(`^${w.id}\\.in`)).to(placed, { partitioner })
  );
  await eventually(async () => assert.deepEqual(await w.values(placed), ["1"]));
  await createStreamTopics(w.cluster, { [`${w.input}2`]: 2 });
  await store(w.cluster, `${w.input}2`, [["a", "2"], ["a", "3"]]);
  await eventually(async () => assert.deepEqual(await w.values(placed), ["3", "2", "1"]), 60_000);
});

Deno.test("an output record whose timestamp the sink topic would refuse goes to the dead-letter topic, and the others are written", async () => {
  using w = await world();
  const deadLetterTopic = `${w.id}.failed`;
  await createStreamTopics(w.cluster, { [deadLetterTopic]: 1 });
  await store(w.cluster, w.input, [["a", "1"], ["a", "4102444800000"], ["a", "2"]]);
  await using _ = await w.start(
    () => stream<number>(w.input, { timestamp: (ms) => ms }).to(w.output),
    { deadLetterTopic },
  );
  await eventually(async () => assert.deepEqual(await w.values(), ["1", "2"]));
  assert.deepEqual(await w.values(deadLetterTopic), ["4102444800000"]);
});

Deno.test("all stores of two instances can be queried through either instance, the CLI and HTTP", async () => {
  using w = await world(4);
  const declare = () => {
    const grouped = stream<number>(w.input).groupByKey();
    grouped.aggregate(() => new Set<number>(), (all, n) => all.add(n), { store: "sets" });
    grouped.window("1s", { grace: "1h" }).count({ store: "windows" });
  };
  const configs = { "heartbeat.interval.ms": 100 };
  await using one = await w.start(declare, { instanceName: "one", configs });
  await using two = await w.start(declare, { instanceName: "two", configs });
  await until(() => one.app.tasks.length === 2 && two.app.tasks.length === 2, "two tasks for each");
  const keys = [..."abcdefgh"];
  await produce(
    w.cluster,
    w.input,
    keys.flatMap((key) => [1, 2].map((n) => recordOf(key, `${n}`, { timestamp: n * 1_000 }))),
  );
  const sets = one.app.store<Set<number>>("sets");
  await eventually(async () =>
    assert.deepEqual(
      (await sets.range()).map(({ key, value }) => [key, value]),
      keys.map((key) => [key, new Set([1, 2])]),
    )
  );
  assert.deepEqual([await sets.get("a"), await sets.get("z")], [new Set([1, 2]), null]);
  assert.deepEqual(
    new Set(await Promise.all(keys.map((key) => sets.instanceOf(key)))),
    new Set(["one", "two"]),
  );
  assert.deepEqual((await sets.range({ from: "c", to: "g", limit: 2 })).map(({ key }) => key), ["c", "d"]);
  const windows = await two.app.store("windows").windows({ key: "a", sinceMs: 2_000 });
  assert.deepEqual(windows.map(({ start, end, value }) => [start, end, value]), [[2_000, 3_000, 1]]);
  await assert.rejects(one.app.store("set").get("a"), /unknown store "set"; expected sets, windows/);
  assert.match((await w.command("query", w.id, "sets", "b")).stdout, /^b\t\[1,2\]\t(one|two)\n$/);
  const response = await fetch(`${shared.broker.httpUrl}/streams/${w.id}/stores/sets?from=b&limit=1`);
  const { rows: [row], hasMore } = await response.json();
  assert.deepEqual([row.key, row.value, hasMore], ["b", [1, 2], true]);
  for (const since of ["2000", "1970-01-01T00:00:02Z"]) {
    const { stdout } = await w.command("query", w.id, "windows", "a", "--since", since, "-o", "json");
    const found = await fetch(`${shared.broker.httpUrl}/streams/${w.id}/stores/windows?key=a&since=${since}`);
    assert.deepEqual([stdout.match(/"value"/g)?.length, (await found.json()).rows.length], [1, 1], since);
  }
  await Promise.all([one.app.stop(), two.app.stop()]);
  assert.match(
    (await w.command("query", w.id, "sets", "--wait", "100ms")).stderr,
    /no instance has responded/,
  );
});

Deno.test("get() of a key whose store partition is local to the instance sends nothing to the query topic", async () => {
  using w = await world();
  await store(w.cluster, w.input, [["a", "1"]]);
  await using run = await w.start(() => void stream(w.input).groupByKey().count({ store: "counts" }));
  const counts = run.app.store("counts");
  await eventually(async () => assert.equal(await counts.get("a"), 1));
  const queries = () =>
    findOffsets(w.cluster, [{ topic: queriesTopic(w.id), partition: 0 }], { timestamp: LATEST });
  const before = await queries();
  await store(w.cluster, w.input, [["a", "1"]]);
  await eventually(async () =>
    assert.deepEqual(await Promise.all([counts.get("a"), counts.get("z")]), [2, null])
  );
  assert.deepEqual(await queries(), before);
});

Deno.test("an output record that the broker rejects stops the application, with the position of its input record", async () => {
  using w = await world();
  await store(w.cluster, w.input, [["a", "1"]]);
  await using run = await w.start(() =>
    stream(w.input).mapValues(() => "x".repeat(2_000_000)).to(() => w.output)
  );
  await run.says(/rejected an output record \(its input was .*\.in-0 at offset 0\): .*\.out-0/);
});
