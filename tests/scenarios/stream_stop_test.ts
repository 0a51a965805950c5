/** A stop ends within its limit in each state of an instance, and the log names what is left to do or has failed. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { encodeUtf8 } from "../../src/common/core/bytes/bytes.ts";
import { declared } from "../../src/stream/graph/application.ts";
import { topologyOf } from "../../src/stream/graph/subtopologies.ts";
import { stream } from "../../src/stream/index.ts";
import { StreamLab } from "../simulator/streams/stream_lab.ts";

/** The eight seconds that the manual promises, and a little more. */
const LIMIT_MS = 8_100;
const FREEZE_MS = 30_000;

const send = (lab: StreamLab, count: number, value = "7") =>
  lab.produce(
    "in",
    Array.from({ length: count }, () => ({
      key: encodeUtf8("a"),
      value: encodeUtf8(value),
      timestamp: 1,
      headers: [],
    })),
  );

for (const guarantee of ["exactly-once", "at-least-once"] as const) {
  Deno.test(`${guarantee}: stopping a stream instance finishes in time and loses no record, although the broker freezes`, async () => {
    // The node freezes while the instance joins, restores, waits for records, and processes its first one.
    for (const freezesAt of ["joining", "restoring", "running", "record"] as const) {
      const lab = new StreamLab(realHost, 1);
      const frozen = Promise.withResolvers<void>();
      let mayFreeze = true;
      const freeze = () => {
        if (mayFreeze) lab.freezeNode(FREEZE_MS);
        mayFreeze = false;
        frozen.resolve();
      };
      const declare = () =>
        stream("in").peek(() => void (freezesAt === "record" && freeze())).groupByKey().count().to("out");
      const topology = topologyOf(await declared(declare), "app");
      await lab.run(async () => {
        await lab.createTopics(["in", "out"], 1);
        await send(lab, 3);
        const { instance, ended } = lab.start({
          topology,
          guarantee,
          onState: (state) => state === freezesAt && freeze(),
        });
        if (freezesAt === "joining") await lab.sleep(1_000).then(freeze);
        await frozen.promise;
        await lab.sleep(200);
        const { clock } = lab.client.options;
        const startMs = clock.monotonicMs();
        await Promise.all([instance.stop(), ended]);
        const tookMs = clock.monotonicMs() - startMs;
        assert(tookMs < LIMIT_MS, `frozen at ${freezesAt}: the stop took ${tookMs} ms`);
        if (freezesAt === "record") {
          assert.match(
            lab.lines.join("\n"),
            /stop took more than 8 s.*not committed: in-0 at offset 0 to 2/,
          );
        }
        // The process lives on, as one that embeds the application does. Its abandoned work must do no harm.
        await lab.sleep(FREEZE_MS);
        lab.start({ topology, guarantee });
        await lab.untilDone(topology, 300);
        const count = Number(new TextDecoder().decode((await lab.read("out")).at(-1)?.value!));
        assert(guarantee === "exactly-once" ? count === 3 : count >= 3, `frozen at ${freezesAt}: ${count}`);
      });
    }
  });
}

Deno.test("stopping a stream instance before its commit interval has elapsed commits all output and logs nothing", async () => {
  const topology = topologyOf(await declared(() => stream("in").to("out")), "app");
  const lab = new StreamLab(realHost, 1);
  await lab.run(async () => {
    await lab.createTopics(["in", "out"], 1);
    await send(lab, 3);
    const { instance, ended } = lab.start({ topology, commitIntervalMs: 60_000 });
    await lab.sleep(5_000);
    await Promise.all([instance.stop(), ended]);
    await lab.sleep(2 * LIMIT_MS);
    assert.deepEqual([(await lab.read("out")).length, lab.lines], [3, []]);
  });
});

Deno.test("dead-letter records are logged at a bounded rate, with their position and cause", async () => {
  const topology = topologyOf(await declared(() => stream("in").to("out", { value: "text" })), "app");
  const lab = new StreamLab(realHost, 1);
  await lab.run(async () => {
    await lab.createTopics(["in", "out", "failed"], 1);
    await send(lab, 50, "{");
    const { instance, ended } = lab.start({ topology, deadLetterTopic: "failed" });
    await lab.untilDone(topology, 300);
    assert.equal(lab.lines.length, 1);
    await lab.sleep(11_000);
    await send(lab, 1, "{");
    await lab.untilDone(topology, 300);
    await Promise.all([instance.stop(), ended]);
  });
  const form = /^failed records so far: (\d+), written to "failed": in-0 at offset (\d+): .*JSON/;
  assert.deepEqual(lab.lines.map((one) => form.exec(one)?.slice(1).join() ?? one), [
    "1,0",
    "50,49",
    "51,50",
  ]);
});
