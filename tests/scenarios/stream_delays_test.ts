/** A result that was held back is not late behind a repartition topic: in a test, in a backlog and in live traffic. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { encodeUtf8, textOf } from "../../src/common/core/bytes/bytes.ts";
import { declared } from "../../src/stream/graph/application.ts";
import { orderNotes } from "../../src/stream/graph/proof/notes.ts";
import { topologyOf } from "../../src/stream/graph/subtopologies.ts";
import {
  type KStream,
  session,
  store,
  stream,
  testStream,
  untilWindowCloses,
} from "../../src/stream/index.ts";
import type { Any } from "../simulator/streams/model/events.ts";
import { StreamLab } from "../simulator/streams/stream_lab.ts";
import { tolerantRun } from "../unit/stream/tolerant_run.ts";

/** Topic, key and time in seconds. The result of "b" at 55 comes after the result of "a" at 62. */
const INPUT = [
  ["left", "a", 1],
  ["right", "a", 2],
  ["left", "b", 55],
  ["left", "a", 62],
  ["right", "a", 63],
  ...[200, 400, 600].flatMap((at) => [["left", "a", at], ["left", "b", at], ["right", "a", at + 1]] as const),
] as const;

const counts = (options = {}) => stream("left").groupByKey().window("100s", options).count();
const delays: Record<string, readonly [() => KStream<Any, Any>, number]> = {
  "a left join": [() => stream("left").leftJoin(stream("right"), () => 1, { within: "10s" }), 2],
  "onClose": [() => counts({ emit: "onClose" }).toStream(), 1],
  "untilWindowCloses": [() => counts().suppress(untilWindowCloses()).toStream(), 1],
  "sessions": [
    () => stream("left").groupByKey().windowedBy(session("20s", { emit: "onClose" })).count().toStream(),
    2,
  ],
};

const join = (all: Any, one: Any): Any => `${all} ${one}`;

/** The times at which a timer behind a repartition topic runs, in a backlog of 30 seconds on three partitions. */
async function ticksOf(input: () => KStream<Any, Any>) {
  const declare = () =>
    input().selectKey(() => "all").repartition().process(({ schedule, forward }) => {
      schedule("10s", "stream", (nowMs) => forward({ key: "tick", value: nowMs }));
      return () => {};
    }).to("out");
  const topology = topologyOf(await declared(declare), "app");
  const lab = new StreamLab(realHost, 1);
  return await lab.run(async () => {
    await lab.createTopics(["left", "right", "side", "out"], 3);
    const recordAt = (at: number) => ({
      key: encodeUtf8(`k${at}`),
      value: encodeUtf8("1"),
      timestamp: 1_000 * at,
      headers: [],
    });
    await lab.produce("left", Array.from({ length: 30 }, (_, at) => recordAt(at)));
    lab.start({ topology });
    await lab.untilDone(topology, 4_000);
    const ticks = (await lab.read("out")).map(({ value }) => textOf(value!));
    return { ticks, warnings: orderNotes(topology, { hasAnyCode: true }).join() };
  });
}

for (const [name, [delayed, count]] of Object.entries(delays)) {
  const declare = () =>
    delayed().groupBy(() => "all").window("1m", { emit: "onClose" }).count()
      .toStream((_, { start }) => `${start}`).filter((_, start) => start === "0").to("out");
  const expected = [`0 ${count}`];

  Deno.test(`${name} in another branch does not stop the timers downstream of a repartition topic`, async () => {
    const { ticks, warnings } = await ticksOf(() => (delayed().to("side"), stream("left")));
    assert.deepEqual(ticks, ["0", "10000", "20000"]);
    assert.doesNotMatch(warnings, /held back/);
  });

  Deno.test(`timers downstream of ${name} and a repartition topic cause a warning that records are delayed`, async () => {
    const { warnings } = await ticksOf(() => delayed().selectKey(() => "all").merge(stream("left")));
    assert.match(warnings, /of process .* held back/);
  });

  Deno.test(`an order-sensitive aggregation that gets the results of ${name} out of order causes a warning`, async () => {
    const told = { store: "told" };
    const rekeyed = () => delayed().selectKey(() => "all");
    for (
      const declare of [
        () => rekeyed().groupByKey().reduce(join, "", told),
        () => rekeyed().groupByKey().window("1m").aggregate(() => "", join, told),
        () => rekeyed().repartition().process(() => () => {}, { stores: { told: store() } }),
      ]
    ) assert.match((await testStream(declare)).warnings.join(), /told" .* held back/);
  });

  Deno.test(`in a test run without a broker, the delayed results of ${name} are counted in the window of their own timestamp`, async () => {
    const run = await tolerantRun(declare);
    for (const [topic, key, at] of INPUT) {
      if (topic === "left" || name === "a left join") await run.give(topic, key, 1, 1_000 * at);
    }
    assert.deepEqual(run.written("out"), expected);
  });

  for (const [how, pauseMs] of [["a backlog", 0], ["live traffic", 2_000]] as const) {
    Deno.test(`in a cluster, the delayed results of ${name} are counted in the window of their own timestamp, for ${how}`, async () => {
      const topology = topologyOf(await declared(declare), "app");
      const lab = new StreamLab(realHost, 1);
      await lab.run(async () => {
        await lab.createTopics(["left", "right", "out"], 1);
        if (pauseMs > 0) lab.start({ topology });
        for (const [topic, key, at] of INPUT) {
          const record = { key: encodeUtf8(key), value: encodeUtf8("1"), timestamp: 1_000 * at, headers: [] };
          await lab.produce(topic, [record]);
          await lab.sleep(pauseMs);
        }
        if (pauseMs === 0) lab.start({ topology });
        await lab.untilDone(topology, 4_000);
        const results = (await lab.read("out")).map(({ key, value }) => `${textOf(key!)} ${textOf(value!)}`);
        assert.deepEqual([results, lab.warnings], [expected, []]);
      });
    });
  }
}

Deno.test("the idle timeout closes the last open window of an aggregation over a left join's delayed results", async () => {
  const declare = () =>
    delays["a left join"]![0]().groupBy(() => "all").window("10s", { emit: "onClose" }).count().to("out");
  const topology = topologyOf(await declared(declare), "app");
  const lab = new StreamLab(realHost, 1);
  await lab.run(async () => {
    await lab.createTopics(["left", "right", "out"], 1);
    await lab.produce("left", [{
      key: encodeUtf8("a"),
      value: encodeUtf8("1"),
      timestamp: 1_000,
      headers: [],
    }]);
    lab.start({ topology, idleTimeoutMs: 3_000 });
    await lab.sleep(30_000);
    assert.deepEqual([(await lab.read("out")).length, lab.warnings], [1, []]);
  });
});

Deno.test("a reduce after a windowed left join causes an ordering warning only if the reduce also gets records from another stream", async () => {
  const joined = delays["a left join"]![0];
  const warningsOf = async (declare: () => unknown) => (await testStream(declare)).warnings.join();
  assert.equal(await warningsOf(() => joined().groupByKey().reduce(join)), "");
  assert.equal(await warningsOf(() => joined().groupBy(String).count()), "");
  const rows = () => counts().suppress(untilWindowCloses()).groupBy((count) => ["all", count]);
  assert.equal(await warningsOf(() => rows().reduce(join, join)), "");
  assert.match(
    await warningsOf(() => joined().merge(stream("other")).groupByKey().reduce(join)),
    /held back/,
  );
  const both = () => joined().groupByKey().cogroup(join).cogroup(stream("other").groupByKey(), join);
  assert.match(await warningsOf(() => both().aggregate(() => "")), /held back/);
});
