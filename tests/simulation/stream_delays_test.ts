/** A result that was held back is not late behind a repartition topic: in a test, in a backlog and in live traffic. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { encodeUtf8, textOf } from "../../src/core/bytes/bytes.ts";
import { declared } from "../../src/stream/graph/program.ts";
import { topologyOf } from "../../src/stream/graph/subtopologies.ts";
import { type KStream, session, stream, untilWindowCloses } from "../../src/stream/index.ts";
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

for (const [name, [delayed, count]] of Object.entries(delays)) {
  const declare = () =>
    delayed().groupBy(() => "all").window("1m", { emit: "onClose" }).count()
      .toStream((_, { start }) => `${start}`).filter((_, start) => start === "0").to("out");
  const expected = [`0 ${count}`];

  Deno.test(`a test counts the results of ${name} in their window`, async () => {
    const run = await tolerantRun(declare);
    for (const [topic, key, at] of INPUT) {
      if (topic === "left" || name === "a left join") await run.give(topic, key, 1, 1_000 * at);
    }
    assert.deepEqual(run.written("out"), expected);
  });

  for (const [how, pauseMs] of [["a backlog", 0], ["live traffic", 2_000]] as const) {
    Deno.test(`a run counts the results of ${name} in their window, in ${how}`, async () => {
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

Deno.test("the idle timeout closes the last window behind results that were held back", async () => {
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
