/** Without transactions, a change of a store must not outlive a result that was never stored. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { alterConfigs } from "../../src/client/admin/configs.ts";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { encodeUtf8, textOf } from "../../src/common/core/bytes/bytes.ts";
import { declared } from "../../src/stream/graph/application.ts";
import { topologyOf } from "../../src/stream/graph/subtopologies.ts";
import { store, stream, table, untilTimeLimit } from "../../src/stream/index.ts";
import { StreamInstance } from "../../src/stream/runtime/instance.ts";
import { StreamLab } from "../simulator/streams/stream_lab.ts";

const send = (lab: StreamLab, key: string, value = "7") =>
  lab.produce("in", [{ key: encodeUtf8(key), value: encodeUtf8(value), timestamp: 1, headers: [] }]);

Deno.test("a record whose output the sink topic rejects is not counted twice after a restart", async () => {
  const topology = topologyOf(await declared(() => stream("in").groupByKey().count().to("out")), "app");
  const options = { topology, guarantee: "at-least-once" } as const;
  const lab = new StreamLab(realHost, 1);
  const limitSink = async (value: string) => {
    await alterConfigs(lab.client, { type: ConfigResourceType.TOPIC, name: "out" }, [{
      name: "max.message.bytes",
      value,
    }]);
    await lab.sleep(200);
  };
  await lab.run(async () => {
    await lab.createTopics(["in", "out"], 1);
    await send(lab, "k");
    const ended = assert.rejects(new StreamInstance(lab.client, options).run(), /rejected an output record/);
    await lab.untilDone(topology, 300);
    await limitSink("10");
    await send(lab, "k");
    await ended;
    await limitSink("1000000");
    lab.start(options);
    await lab.untilDone(topology, 300);
    assert.deepEqual((await lab.read("out")).map(({ value }) => textOf(value!)), ["1", "2"]);
  });
});

Deno.test("with at-least-once, changelog records are buffered until the commit, and a full buffer triggers an early commit", async () => {
  // A store with a history gives its changelog each change as it happens.
  const topology = topologyOf(await declared(() => table("in", { store: "n", history: "1h" })), "app");
  const lab = new StreamLab(realHost, 1);
  const large = JSON.stringify("x".repeat(500_000));
  await lab.run(async () => {
    await lab.createTopics(["in"], 1);
    lab.start({ topology, guarantee: "at-least-once", commitIntervalMs: 60_000 });
    await send(lab, "first");
    await lab.sleep(5_000);
    assert.equal((await lab.read("app-n-changelog")).length, 0);
    for (let at = 0; at < 40; at++) await send(lab, `k${at}`, large);
    await lab.sleep(2_000);
    assert.ok((await lab.read("app-n-changelog")).length > 30);
  });
});

Deno.test("a result that passes through two stores is not lost when one of their changelog topics rejects a write", async () => {
  const declare = () =>
    stream("in").processValues(({ stores: { seen }, forward }) => ({ key, value }) => {
      if (seen.get(key) !== null) return;
      seen.put(key, 1);
      forward({ value });
    }, { stores: { seen: store<number>() } }).groupByKey().count({ store: "n" })
      .suppress(untilTimeLimit(10)).toStream().to("out");
  for (const refused of [/-n-changelog/, /suppress/]) {
    const topology = topologyOf(await declared(declare), "app");
    const options = { topology, guarantee: "at-least-once" } as const;
    const changelog = topology.subtopologies[0]!.stores.map(({ changelog }) => changelog.topic)
      .find((topic) => refused.test(topic))!;
    const lab = new StreamLab(realHost, 1);
    const limit = async (value: string) => {
      await alterConfigs(lab.client, { type: ConfigResourceType.TOPIC, name: changelog }, [{
        name: "max.message.bytes",
        value,
      }]);
      await lab.sleep(200);
    };
    await lab.run(async () => {
      await lab.createTopics(["in", "out"], 1);
      await send(lab, "first");
      const ended = assert.rejects(new StreamInstance(lab.client, options).run(), /rejected/);
      await lab.untilDone(topology, 300);
      await limit("10");
      await send(lab, "k");
      await ended;
      await limit("1000000");
      await lab.produce("in", [{
        key: encodeUtf8("last"),
        value: encodeUtf8("7"),
        timestamp: 99,
        headers: [],
      }]);
      lab.start(options);
      await lab.untilDone(topology, 300);
      assert.deepEqual((await lab.read("out")).map(({ key }) => textOf(key!)), ["first", "k"], changelog);
    });
  }
});
