/** Stream applications under virtual time: their results do not depend on when they run. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { alterConfigs, topicConfigValues } from "../../src/client/admin/configs.ts";
import { deleteTopics, growTopic } from "../../src/client/admin/topics.ts";
import { TransactionalProducer } from "../../src/client/transactions/transactional_producer.ts";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { encodeUtf8, textOf } from "../../src/common/core/bytes/bytes.ts";
import { declared } from "../../src/stream/graph/application.ts";
import { topologyOf } from "../../src/stream/graph/subtopologies.ts";
import { type KStream, session, store, stream, table, untilWindowCloses } from "../../src/stream/index.ts";
import type { StreamOptions } from "../../src/stream/runtime/options.ts";
import { BEGINNING_MS } from "../simulator/machine_time.ts";
import { StreamLab } from "../simulator/streams/stream_lab.ts";

const HOUR_MS = 3_600_000;
const OLD_MS = BEGINNING_MS - 100 * HOUR_MS;

type Row = readonly [key: string, value: unknown, timestamp: number];

const rows = (count: number, make: (index: number) => Row) =>
  Array.from({ length: count }, (_, at) => make(at));

/** Declares a test of an application that may use the topics "a", "b", "mid" and "out". */
function test(
  name: string,
  declare: () => void,
  act: (app: Awaited<ReturnType<typeof appOf>>) => Promise<void>,
) {
  Deno.test(name, async () => {
    const lab = new StreamLab(realHost, 1);
    await lab.run(async () => await act(await appOf(lab, declare)));
  });
}

async function appOf(lab: StreamLab, declare: () => void) {
  const topology = topologyOf(await declared(declare), "app");
  await lab.createTopics(["a", "b", "mid", "out"], 3);
  return {
    lab,
    produce: (topic: string, records: readonly Row[]) =>
      lab.produce(
        topic,
        records.map(([key, value, timestamp]) => ({
          key: encodeUtf8(key),
          value: value === null ? null : encodeUtf8(JSON.stringify(value)),
          timestamp,
          headers: [],
        })),
      ),
    start: (options: Partial<StreamOptions> = {}) => lab.start({ topology, ...options }),
    /** The values in "out", once the application has processed everything. */
    async results(): Promise<unknown[]> {
      await lab.untilDone(topology, 300);
      const records = await lab.read("out");
      assert.deepEqual(records.flatMap(({ headers }) => headers), []);
      return records.map(({ value }) => value && JSON.parse(textOf(value)!)).sort();
    },
  };
}

const json = { value: "json" } as const;
const customersBy = () => stream<string>("b").selectKey((code) => code);

for (
  const [way, customers] of Object.entries({
    "a repartition topic": () => customersBy().toTable(),
    "two repartition topics": () => customersBy().repartition().selectKey((code) => code).toTable(),
    "a topic of the program": () => (customersBy().to("mid", json), table<string>("mid")),
    "a foreign-key join": () =>
      customersBy().toTable().leftJoin(table("mid"), (code) => code, (code) => code),
  })
) {
  test(
    `every backlog record of a stream joins the older table rows that reach the table through ${way}`,
    () => stream("a").join(customers(), (_, code) => code).to("out", json),
    async ({ produce, start, results }) => {
      await produce("a", rows(50, (at) => [`c${at}`, 1, OLD_MS + HOUR_MS + at]));
      await produce("b", rows(50, (at) => [`row${at}`, `c${at}`, OLD_MS + at]));
      start();
      assert.equal((await results()).length, 50);
    },
  );
}

test(
  "a stream-time timer downstream of a repartition topic fires while a backlog is being processed",
  () =>
    stream<number>("a").selectKey((id) => `${id}`).repartition().process(
      ({ stores: { seen }, schedule, forward }) => {
        schedule("5s", "stream", (now) => {
          for (const [id, ms] of [...seen.all()]) if (ms < now - 10_000) seen.delete(id);
        });
        return (record) => {
          if (seen.get(record.key) === null) forward(record);
          seen.put(record.key, record.timestamp);
        };
      },
      { stores: { seen: store<number>() } },
    ).to("out", json),
  async ({ produce, start, results }) => {
    await produce("a", rows(300, (at) => [`user${at % 2}`, at % 60, OLD_MS + at * 1_000]));
    start();
    assert.equal((await results()).length, 300);
  },
);

test(
  "a sink downstream of a repartition topic gets the records of a key in timestamp order",
  () => stream<number>("a").selectKey(() => "all").repartition().to("out"),
  async ({ lab, produce, start, results }) => {
    await produce("a", rows(30, (at) => [`k${at}`, at, OLD_MS + at]));
    start();
    await results();
    const written = (await lab.read("out")).map(({ value }) => Number(textOf(value!)));
    assert.deepEqual([written, lab.warnings], [[...Array(30).keys()], []]);
  },
);

test(
  "a windowed left join emits an unmatched record before a newer match of the same key, although stream time lags",
  () => stream("a").leftJoin(customersBy(), (one, two) => `${one} ${two}`, { within: 10 }).to("out", json),
  async ({ lab, produce, start, results }) => {
    await produce("a", [["k", "old", OLD_MS], ["k", "new", OLD_MS + 100]]);
    await produce("b", [["row", "k", OLD_MS + 101]]);
    start();
    await lab.sleep(6_000);
    await results();
    const written = (await lab.read("out")).map(({ value }) => JSON.parse(textOf(value!)!));
    assert.deepEqual([written, lab.warnings], [["old null", "new k"], []]);
  },
);

const timed = { timestamp: (at: number) => at };

test(
  "a stream-table join orders its inputs by extracted timestamps, and applies a tombstone just before the next row",
  () => stream<number>("a", timed).join(table<number>("b", timed), (_, row) => row - OLD_MS).to("out"),
  async ({ produce, start, results }) => {
    await produce("a", [10, 30, 50].map((at): Row => ["k", OLD_MS + at, BEGINNING_MS]));
    await produce(
      "b",
      [0, null, 40, 60].map((at): Row => ["k", at === null ? null : OLD_MS + at, BEGINNING_MS + 1]),
    );
    start();
    assert.deepEqual(await results(), [0, 0, 40]);
  },
);

test(
  "a stream record joins a repartitioned table row that has the same timestamp",
  () => stream("a").join(customersBy().toTable(), () => 1).to("out"),
  async ({ produce, start, results }) => {
    await produce("a", [["k", 1, OLD_MS]]);
    await produce("b", [["row", "k", OLD_MS]]);
    start();
    assert.deepEqual(await results(), [1]);
  },
);

test(
  "a join processes a record with a future timestamp although its other input topic keeps receiving older records",
  () => stream("a").leftJoin(customersBy().toTable(), () => 1).to("out"),
  async ({ lab, produce, start }) => {
    start();
    await produce("a", [["k", 1, BEGINNING_MS + HOUR_MS / 2]]);
    for (let at = 0; at % 20 !== 0 || (await lab.read("out")).length === 0; at++) {
      await produce("b", [["row", "k", OLD_MS + at]]);
      await lab.sleep(10);
    }
  },
);

test(
  "a join of a stream with a repartitioned count of the same stream produces its result without a warning",
  () => {
    const orders = stream<string>("a");
    orders.leftJoin(orders.groupBy((code) => code).count(), () => 1).to("out");
  },
  async ({ lab, produce, start, results }) => {
    await produce("a", [["k", "k", OLD_MS]]);
    start();
    assert.deepEqual(await results(), [1]);
    assert.deepEqual(lab.warnings, []);
  },
);

test(
  "records that exceed repartition.sort.max.bytes are each processed once, with a warning to raise the limit",
  () => stream<number>("a").groupBy(() => "all").reduce((count) => count + 1, 0).to("out"),
  async ({ lab, produce, start, results }) => {
    await produce("a", rows(3_000, (at) => [`k${at}`, 1, OLD_MS + at]));
    start({ sortBytes: 1 });
    const counts = await results() as number[];
    assert.deepEqual([counts.length, Math.max(...counts)], [3_000, 3_000]);
    assert.match(lab.warnings.join(), /raise repartition.sort.max.bytes/);
  },
);

const CHANGELOG = "app-a-count-changelog";

test(
  "open windows with old timestamps survive a task's move to another instance, even with an earlier release's changelog",
  () => stream("a").groupByKey().window("1h").count().toStream((_, { key }) => key).to("out"),
  async ({ lab, produce, start, results }) => {
    await lab.createTopics([CHANGELOG], 3);
    await alterConfigs(lab.client, { type: ConfigResourceType.TOPIC, name: CHANGELOG }, [
      { name: "cleanup.policy", value: "compact,delete" },
      { name: "retention.ms", value: String(25 * HOUR_MS) },
    ]);
    for (const at of [0, 1]) {
      await produce("a", [["k", 1, OLD_MS + at]]);
      const { kill } = start();
      await results();
      await lab.sleep(2_000);
      kill();
    }
    assert.deepEqual(await results(), [1, 2]);
    assert.equal(
      (await topicConfigValues(lab.client, [CHANGELOG], "cleanup.policy")).get(CHANGELOG),
      "compact",
    );
  },
);

test(
  "an expired window is deleted from the changelog",
  () => stream("a").groupByKey().window("1h").count().toStream((_, { key }) => key).to("out"),
  async ({ lab, produce, start, results }) => {
    start();
    for (const time of [OLD_MS, OLD_MS + 2 * HOUR_MS]) {
      await produce("a", [["k", 1, time]]);
      await results();
    }
    const last = new Map((await lab.read(CHANGELOG)).map(({ key, value }) => [key!.toHex(), value !== null]));
    assert.deepEqual([...last.values()], [false, true]);
  },
);

test(
  "a versioned store's changelog gets a current-time record before old versions, so that they are not compacted",
  () => table("a", { history: "1h", store: "rows" }).to("out"),
  async ({ lab, produce, start, results }) => {
    await produce("a", [["k", 1, OLD_MS], ["k", 2, OLD_MS + 1]]);
    start();
    await results();
    const times = (await lab.read("app-rows-changelog")).map(({ timestamp }) => Number(timestamp));
    assert.deepEqual(times.map((time) => time > BEGINNING_MS - HOUR_MS), [true, false, false]);
  },
);

for (
  const [way, other] of Object.entries({
    "new keys": customersBy,
    "a processor": () =>
      stream<string>("b").process(({ forward }) => (record) => forward(record)) as KStream<string, string>,
  })
) {
  test(
    `a windowed left join emits an unmatched record once its left input's time advances, while the right input (${way}) is idle`,
    () =>
      stream<string>("a").leftJoin(other(), (one, two) => `${one} ${two}`, { within: 10 }).to("out", json),
    async ({ lab, produce, start, results }) => {
      await produce("b", [["row", "other", OLD_MS]]);
      await produce("a", [["k", "first", OLD_MS + 100], ["k", "second", OLD_MS + 200]]);
      start();
      await lab.sleep(6_000);
      assert.deepEqual(await results(), ["first null"]);
    },
  );
}

test(
  "a stream joined with a running count sees the count as of each record's timestamp",
  () => stream("a").join(customersBy().groupByKey().count(), (_, count) => count).to("out"),
  async ({ produce, start, results }) => {
    await produce("a", rows(9, (at) => ["k", 1, OLD_MS + 2 * at + 1]));
    await produce("b", rows(9, (at) => [`row${at}`, "k", OLD_MS + 2 * at]));
    start();
    assert.deepEqual(await results(), [1, 2, 3, 4, 5, 6, 7, 8, 9]);
  },
);

test(
  "a stream joined with a table sees each row as of the record's timestamp, even if the table is also in a foreign-key join",
  () => {
    const versions = table<number>("b");
    versions.join(table("mid"), String, () => 1);
    stream("a").join(versions, (_, version) => version).to("out");
  },
  async ({ lab, produce, start, results }) => {
    await produce("a", rows(5, (at) => ["k", 1, OLD_MS + 2 * at + 1]));
    await produce("b", rows(5, (at) => ["k", at, OLD_MS + 2 * at]));
    start();
    assert.deepEqual(await results(), [0, 1, 2, 3, 4]);
    assert.deepEqual(lab.warnings, []);
  },
);

test(
  "a foreign-key join on a table does not reorder the stream records that are joined with the same table",
  () => {
    const customers = table<number>("b");
    customers.join(table("mid"), String, () => 1);
    stream<number>("a").selectKey((at) => `c${at % 7}`).join(customers, (at) => at).groupBy(() => "all")
      .reduce((last, at) => at === last + 1 ? at : -1).to("out");
  },
  async ({ lab, produce, start, results }) => {
    await produce("mid", [["1", 1, OLD_MS + HOUR_MS]]);
    await produce("b", rows(7, (at) => [`c${at}`, 1, OLD_MS]));
    start();
    await results();
    await produce("a", rows(30, (at) => [`o${at}`, at, OLD_MS + 1 + at]));
    assert.deepEqual([await results(), lab.warnings], [[...Array(30).keys()].sort(), []]);
  },
);

test(
  "a record that reaches a join through two branches is processed in the order in which the branches were declared",
  () => {
    const orders = stream<string>("a");
    orders.selectKey((code) => code).leftJoin(
      orders.groupBy((code) => code).count(),
      (_, count) => count ?? 0,
    )
      .to("out");
  },
  async ({ lab, produce, start, results }) => {
    await produce("a", rows(3, (at) => [`o${at}`, "k", OLD_MS + at]));
    start();
    assert.deepEqual([await results(), lab.warnings], [[0, 1, 2], []]);
  },
);

for (const guarantee of ["exactly-once", "at-least-once"] as const) {
  for (const isKilled of [false, true]) {
    test(
      `a source that is created again is read from its start, ${guarantee}${
        isKilled ? ", after a kill" : ""
      }`,
      () => stream("a").merge(stream("b")).to("out"),
      async ({ lab, produce, start, results }) => {
        const { kill } = start({ guarantee, startAt: isKilled ? "start" : "end" });
        await lab.sleep(2_000);
        await produce("a", rows(5, (at) => ["k", "old", OLD_MS + at]));
        await results();
        await deleteTopics(lab.client, ["a"]);
        await lab.createTopics(["a"], 3);
        if (isKilled) {
          await produce("b", [["k", "other", OLD_MS + 10]]);
          await lab.sleep(35_000);
          kill();
        }
        await produce("a", rows(8, (at) => ["k", "new", OLD_MS + 20 + at]));
        if (isKilled) start({ guarantee });
        assert.equal((await results()).filter((value) => value === "new").length, 8);
        assert.match(lab.warnings.join(), /deleted|resuming from the last commit/);
      },
    );
  }
}

const closedCounts = () =>
  stream<number>("a").groupBy((at) => `g${at % 8}`).window("2s").count().suppress(untilWindowCloses());

Deno.test("a slow windowed aggregation over the results of closed windows drops no record of a backlog", async () => {
  const lab = new StreamLab(realHost, 1);
  await lab.run(async () => {
    const { produce, start, results } = await appOf(
      lab,
      () =>
        closedCounts().toStream(() => "all").repartition()
          .mapValuesAsync((count) => lab.sleep(10).then(() => count), { concurrency: 1 })
          .groupByKey().window("10s").reduce((sum, count) => sum + count!, 0)
          .suppress(untilWindowCloses()).toStream(() => "sum").to("out", json),
    );
    await produce("a", rows(1_050, (at) => [`k${at % 7}`, at, OLD_MS - OLD_MS % 10_000 + at * 100]));
    start();
    await results();
    await lab.sleep(5_000);
    assert.deepEqual([await results(), lab.warnings], [Array(10).fill(100), []]);
  });
});

test(
  "a window fed by a direct and a repartitioned topic closes when only the direct topic has a later record",
  () =>
    stream("a").merge(stream("b").repartition()).groupBy(() => "all").window("1s", { emit: "onClose" })
      .count()
      .toStream(() => "count").to("out", json),
  async ({ lab, produce, start, results }) => {
    await produce("b", [["k", 1, OLD_MS]]);
    await produce("a", [["k", 1, OLD_MS + HOUR_MS]]);
    start();
    await lab.sleep(10_000);
    assert.deepEqual(await results(), [1]);
  },
);

const regrouped = () => stream<number>("a").selectKey((at) => `g${at}`).repartition();

for (const [times, stepMs] of [["increase", 1], ["are equal", 0], ["go back", -1]] as const) {
  const input = rows(10, (at) => ["k", at, OLD_MS + at * stepMs]);
  test(
    `a reduce after two repartition topics gives no warning and keeps ordered input in order if a partition's timestamps ${times}`,
    () => regrouped().groupBy(() => "all").reduce((last, at) => at === last + 1 ? at : -1).to("out"),
    async ({ lab, produce, start, results }) => {
      await produce("a", input);
      start();
      const found = await results();
      assert.deepEqual([found.length, lab.warnings], [10, []]);
      if (stepMs > 0) assert.deepEqual(found, [...Array(10).keys()]);
    },
  );
  test(
    `a table join and a count after two repartition topics give no warning if a partition's timestamps ${times}`,
    () => regrouped().selectKey(() => "all").leftJoin(table("b"), () => 1).groupByKey().count().to("out"),
    async ({ lab, produce, start, results }) => {
      await produce("a", input);
      start();
      assert.deepEqual([(await results()).length, lab.warnings], [10, []]);
    },
  );
}

for (
  const [operator, declare] of Object.entries({
    "a left join": () => stream("a").leftJoin(stream("b"), () => 1, { within: "1m" }),
    "onClose": () => stream("a").groupByKey().window("1m", { emit: "onClose" }).count(),
    "sessions": () => stream("a").groupByKey().windowedBy(session("1m", { emit: "onClose" })).count(),
    "suppress": () => stream("a").groupBy((_, key) => key).window("1m").count().suppress(untilWindowCloses()),
  })
) {
  test(
    `an idle partition causes a warning when it holds back overdue results of ${operator}`,
    declare,
    async (app) => {
      const { lab, produce, start } = app;
      await produce("a", [["k", 1, OLD_MS], ...rows(9, (at) => [`k${at}`, 1, OLD_MS + 1])]);
      start();
      await lab.sleep(15_000);
      assert.deepEqual(lab.warnings, []);
      await produce("a", [["k", 1, OLD_MS + HOUR_MS]]);
      await lab.sleep(15_000);
      assert.match(lab.warnings.join("\n"), /^an idle partition holds back results .*--idle-timeout[^\n]*$/);
    },
  );
}

test(
  "records that an open upstream transaction delays in one partition are still counted in their window, not dropped as late",
  () => stream("a").groupBy(() => "g").window(1_000, { emit: "onClose" }).count().to("out", json),
  async ({ lab, produce, start, results }) => {
    const options = { transactionalId: "upstream", timeoutMs: 60_000, lingerMs: 0 };
    const upstream = await TransactionalProducer.init(lab.client, options);
    upstream.begin();
    await upstream.open("a");
    await upstream.send("a", {
      key: encodeUtf8("x"),
      value: encodeUtf8("1"),
      timestamp: OLD_MS,
      partition: 0,
    });
    await lab.sleep(500);
    await produce("a", rows(60, (at) => [`k${at % 20}`, 1, OLD_MS + 50 * at]));
    start();
    await lab.sleep(8_000);
    await upstream.commit();
    await upstream.close();
    await produce("a", rows(20, (at) => [`k${at}`, 1, OLD_MS + 9_000]));
    await lab.sleep(3_000);
    assert.deepEqual(await results(), [20, 20, 21]);
  },
);

for (const [name, source] of [["a topic", "a"], ["a pattern", /^(a|later)$/]] as const) {
  test(
    `an application that first started at the log end reads topics or partitions created while it was stopped: ${name}`,
    () => stream(source).to("out"),
    async ({ lab, produce, start }) => {
      const results = async () => {
        await lab.sleep(10_000);
        return (await lab.read("out")).map(({ value }) => JSON.parse(textOf(value!)!));
      };
      await produce("a", rows(9, (at) => [`k${at}`, "old", OLD_MS]));
      const { instance } = start({ startAt: "end" });
      assert.deepEqual(await results(), []);
      await instance.stop();
      await growTopic(lab.client, "a", 6);
      await lab.createTopics(["later"], 2);
      await lab.client.refresh(["a"]);
      for (const topic of ["a", "later"]) {
        await produce(topic, rows(30, (at) => [`${topic}${at}`, "new", OLD_MS]));
      }
      start({ startAt: "end" });
      assert.deepEqual(await results(), Array(source === "a" ? 30 : 60).fill("new"));
    },
  );
}

test(
  "timestamp-ordered input causes no warning after a restart, although a processor advances the timestamps",
  () =>
    stream("a").processValues(({ forward }) => (one) =>
      forward({ ...one, timestamp: one.timestamp + HOUR_MS })
    )
      .selectKey(() => "k").join(table("b"), () => 1).to("out", json),
  async ({ lab, produce, start, results }) => {
    for (const [round, row] of ["k", "other"].entries()) {
      const atMs = OLD_MS + 100 * round;
      await produce("b", [["k", 1, atMs], ...rows(9, (at) => [`${row}${at}`, 1, atMs + 1 + at])]);
      await produce("a", [["x", 1, atMs + 50]]);
      const { instance } = start();
      assert.equal((await results()).length, round + 1);
      await instance.stop();
    }
    assert.deepEqual(lab.warnings, []);
  },
);

test(
  "a foreign-key join's final result has the timestamp of its rows, although stale responses arrived before it",
  () =>
    table<string>("a").join(table<string>("b"), (team) => team, (_, city) => city)
      .transformValues(() => ({ value, timestamp }) => value && `${value} ${timestamp - OLD_MS}`).to(
        "out",
        json,
      ),
  async ({ lab, produce, start, results }) => {
    await produce("b", [["sales", "Rome", OLD_MS], ["dev", "Oslo", OLD_MS + 1]]);
    await produce("a", [["ann", "sales", OLD_MS + 2_000]]);
    const { instance } = start();
    await results();
    await instance.stop();
    await produce("a", [["ann", null, OLD_MS + 3_000], ["ann", "dev", OLD_MS + 9_000]]);
    start();
    await results();
    assert.equal(textOf((await lab.read("out")).at(-1)!.value!), '"Oslo 9000"');
  },
);

test(
  "an application with a table join and a sum gives correct results and no ordering warning for records with equal timestamps",
  () => {
    const orders = stream<string>("a");
    orders.selectKey((customer) => customer).join(table("b"), () => 1).to("mid");
    orders.groupBy((customer) => customer).reduce((sum) => sum + 1, 0).to("out", json);
  },
  async ({ lab, produce, start, results }) => {
    await produce("b", rows(5, (at) => [`c${at}`, 1, OLD_MS]));
    await produce("a", rows(100, (at) => [`o${at}`, `c${at % 5}`, OLD_MS + 1]));
    start();
    assert.equal((await results()).filter((sum) => sum === 20).length, 5);
    assert.deepEqual([(await lab.read("mid")).length, lab.warnings], [100, []]);
  },
);

for (
  const [rowsMs, joined, warnings] of [
    [1, 0, [
      'the join of "a" with "b" has dropped 90 of 90 records, because it found no row for them',
    ]],
    [-1, 90, []],
  ] as const
) {
  test(
    `a stream-table join warns only if it drops its whole backlog: table rows are ${rowsMs} ms newer than the records`,
    () => stream("a").join(table("b"), () => 1).to("out", json),
    async ({ lab, produce, start, results }) => {
      await produce("a", rows(90, (at) => [`c${at % 30}`, 1, OLD_MS]));
      await produce("b", rows(30, (at) => [`c${at}`, 1, OLD_MS + rowsMs]));
      start();
      assert.equal((await results()).length, joined);
      assert.deepEqual(lab.warnings.map((text) => text.replace(/\d+ of \d+/, "90 of 90")), warnings);
    },
  );
}

test(
  "a stream-table join warns once when it starts dropping most records because their keys match no table row",
  () => {
    stream("a").join(table("b"), () => 1).to("out", json);
  },
  async ({ lab, produce, start, results }) => {
    await produce("b", rows(30, (at) => [`c${at}`, 1, OLD_MS]));
    start();
    const warnings = [];
    for (const [count, prefix] of [[10_000, "c"], [20, "C"], [10_000, "C"], [10_000, "C"]] as const) {
      await produce("a", rows(count, (at) => [`${prefix}${at % 30}`, 1, OLD_MS + 1]));
      await results();
      warnings.push(lab.warnings.filter((text) => text.includes("has dropped")).length);
    }
    assert.deepEqual(warnings, [0, 0, 1, 1]);
  },
);
