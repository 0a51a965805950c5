/** `startBroker` of the package, which runs a broker in the caller's process, or a cluster in child processes. */

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { root } from "../../../scripts/checks/check.ts";
import { denoPath } from "../../../scripts/runtimes.ts";
import { connect } from "../../../src/package/client/client.ts";
import type { RunningBroker } from "../../../src/package/index.d.cts";
import { startBroker } from "../../../src/package/start_broker.ts";
import { temporaryDirectory } from "../../harness/broker.ts";

Deno.test("startBroker stores its data in the directory given by log.dirs or log.dir", async () => {
  for (const name of ["log.dirs", "log.dir"]) {
    const directory = temporaryDirectory();
    const broker = await startBroker({ configs: { [name]: directory } });
    await broker.stop();
    assert.notDeepEqual([...Deno.readDirSync(directory)], [], name);
  }
});

Deno.test("startBroker refuses unknown options, an invalid broker count, and port combined with several brokers", async () => {
  const refusals: readonly (readonly [object, RegExp])[] = [
    [{ config: {} }, /unknown option "config"; did you mean "?configs/],
    [{ brokers: 0 }, /brokers is 0; expected an integer from 1 to 9/],
    [{ brokers: 3, port: 9092 }, /port cannot be used with brokers/],
    [{ brokers: 3, configs: { "node.id": 7 } }, /cannot set node.id/],
    [{ brokers: 1, configs: { "num.partitions": "many" } }, /num\.partitions/],
  ];
  for (const [options, message] of refusals) await assert.rejects(startBroker(options), message);
});

const topicsOf = async ({ admin }: RunningBroker) =>
  (await admin.listTopics()).topics.map(({ name }) => name);

for (
  const [kind, options] of [
    ["broker", { configs: { listeners: "plaintext://127.0.0.1:0" } }],
    ["cluster", {
      brokers: 1,
    }],
  ] as const
) {
  Deno.test(`restarting a ${kind} from startBroker keeps its ports and data, and does not recreate a deleted initial topic`, async () => {
    await using broker = await startBroker({ ...options, apply: { topics: { orders: {}, old: {} } } });
    await using kafka = await connect(broker.bootstrap, { onWarning() {} });
    await kafka.send("orders", { value: 1 });
    await broker.admin.deleteTopic({ topic: "old" });
    await broker.restart();
    assert.equal((await kafka.send("orders", { value: 2 })).offset, 1);
    assert.deepEqual(await topicsOf(broker), ["orders"]);
    assert.deepEqual(await (await fetch(`${broker.schemaRegistry}/subjects`)).json(), []);

    await broker.stop();
    await assert.rejects(broker.restart(), /is stopped/);
    await assert.rejects(broker.admin.listTopics(), /is stopped/);
  });
}

Deno.test("a stop during a restart leaves no broker running", async () => {
  const broker = await startBroker();
  await Promise.all([broker.restart(), broker.restart(), broker.stop()]);
  await assert.rejects(Deno.connect({ hostname: broker.host, port: broker.port }), /refused/);
});

Deno.test("a startBroker cluster moves a partition leader on request, and keeps its records when nodes are killed or restarted", async () => {
  const lines: string[] = [];
  await using cluster = await startBroker({ brokers: 3, log: (line) => lines.push(line) });
  await using kafka = await connect(cluster.bootstrap, { onWarning() {} });
  const leaderId = async () => (await cluster.admin.describeTopic({ topic: "orders" })).partitions[0]!.leader;
  const send = async () => (await kafka.send("orders", { value: "tea" })).offset;
  assert.equal(await send(), 0);

  // A rule for the application disturbs neither `admin` nor `moveLeader`.
  await cluster.admin.addFault({ api: "metadata", topic: "orders", error: "TOPIC_AUTHORIZATION_FAILED" });
  const first = await leaderId();
  const second = await cluster.moveLeader("orders");
  assert.notEqual(second, first);
  assert.equal(await leaderId(), second);
  await cluster.admin.clearFaults();

  await cluster.node(second).kill();
  assert.equal(await send(), 1);
  await assert.rejects(cluster.moveLeader("orders", { to: second }), /the healthy nodes with a replica are/);
  await assert.rejects(cluster.moveLeader("orders", { partition: 1 }), /has no partition 1/);
  await assert.rejects(cluster.node(second).kill(), /cannot kill node/);
  assert.throws(() => cluster.node(4), /expected an integer from 1 to 3/);

  await cluster.node(second).start();
  assert.equal(await cluster.moveLeader("orders", { to: second }), second);
  await cluster.node(first).stop();
  await cluster.restart();
  assert.equal(await send(), 2);
  assert(lines.some((line) => line.startsWith("node 3 ")));

  const { configs } = await cluster.admin.describeBrokerConfigs({ broker: 1 });
  const directory = dirname(configs.find(({ name }) => name === "log.dirs")!.value!);
  assert(existsSync(directory));
  await kafka.close();
  await cluster.stop();
  assert(!existsSync(directory));
});

Deno.test("a program exits after broker.stop(), although deleted segments are still waiting for log.segment.delete.delay.ms", async () => {
  const program = `
    import { startBroker } from "${root}src/package/start_broker.ts";
    import { connect } from "${root}src/package/client/client.ts";
    const broker = await startBroker({ configs: { "log.segment.delete.delay.ms": "1h" } });
    const kafka = await connect(broker.bootstrap);
    await broker.admin.createTopic({ topic: "prices", configs: { "cleanup.policy": "compact" } });
    for (const value of [1, 2]) await kafka.send("prices", { key: "tea", value });
    await kafka.close();
    await broker.admin.cleanTopic({ topic: "prices" });
    await broker.admin.resetCluster();
    await broker.stop();`;
  const signal = AbortSignal.timeout(60_000);
  const { code, stderr } = await new Deno.Command(denoPath(), { args: ["eval", program], cwd: root, signal })
    .output();
  assert.equal(code, 0, new TextDecoder().decode(stderr));
});
