/** Share groups (KIP-932) with Kafka's own share consumer and tools, and with that of librdkafka while a node is killed. */

import assert from "node:assert/strict";
import { bootstrapOf, startBroker } from "../harness/broker.ts";
import { startCluster } from "../harness/cluster.ts";
import { runCommand } from "../harness/command.ts";
import { eventually, until } from "../harness/eventually.ts";
import { kafkaTools } from "../harness/kafka_tools.ts";
import { setConfigs } from "../harness/requests.ts";
import { newQueue, send, SHARE_CONFIGS } from "../harness/share_member.ts";
import { WireClient } from "../harness/wire.ts";
import { startKafkaAdmin } from "./tools/kafka_admin.ts";

const configs = { ...SHARE_CONFIGS, "group.share.heartbeat.interval.ms": 200 };
const python = Deno.env.get("SLUICE_PYTHON");

Deno.test({
  name: "Kafka's console share consumer, its performance test and kafka-share-groups work",
  ignore: await kafkaTools() === null,
  async fn() {
    await using broker = await startBroker({ configs });
    using client = await WireClient.connect(broker.address);
    await using kafka = (await startKafkaAdmin(bootstrapOf(broker.address)))!;
    const queue = await newQueue(client);
    const [group, topic] = [["--group", queue.groupId], ["--topic", queue.topic]];
    const consume = async (...words: string[]) =>
      (await kafka.done("kafka-console-share-consumer", ...group, ...topic, "--max-messages", "3", ...words))
        .match(/^(Delivery:\d\t)?job \d$/gm);
    const groups = (...words: string[]) => kafka.done("kafka-share-groups", ...group, ...words);
    const lagIs = (lag: number) =>
      eventually(async () =>
        assert.match(await groups("--describe"), new RegExp(`${queue.topic} +0 +\\d+ +${lag}\\s`))
      );
    await send(client, queue, 3);
    assert.deepEqual(await consume("--release"), ["job 0", "job 1", "job 2"]);
    await lagIs(3);
    const again = await consume("--formatter-property", "print.delivery=true");
    assert.deepEqual(again?.map((line) => line.replace(/^Delivery:[2-5]\t/, "")), [
      "job 0",
      "job 1",
      "job 2",
    ]);
    await lagIs(0);
    assert.match(await kafka.done("kafka-share-groups", "--list"), new RegExp(`^${queue.groupId}$`, "m"));
    assert.match(await groups("--describe", "--state"), /Empty +0/);
    await groups("--reset-offsets", ...topic, "--to-earliest", "--execute");
    await lagIs(3);
    for (let batch = 0; batch < 10; batch++) await send(client, queue, 300);
    const measured = await kafka.done(
      "kafka-share-consumer-perf-test",
      ...[...group, ...topic, "--num-records", "3003", "--threads", "3", "--timeout", "60000"],
    );
    assert.match(measured, /, 3003, /);
    await eventually(async () => assert.match(await groups("--delete-offsets", ...topic), /Successful/));
    assert.match(await groups("--delete"), /was successful/);
  },
});

Deno.test({
  name: "workers on confluent-kafka finish every record while the nodes are killed one after the other",
  ignore: python === undefined,
  async fn() {
    await using cluster = await startCluster({ configs });
    const sluice = async (words: string[], input = "") => {
      const { code, stdout, stderr } = await runCommand([...words, "-b", cluster.bootstrap], { input });
      assert.equal(code, 0, stderr);
      return stdout;
    };
    await sluice(["topic", "create", "jobs", "-p", "3", "-r", "3"]);
    {
      using client = await cluster.connect(1);
      await setConfigs(client, { group: "workers" }, { "share.auto.offset.reset": "earliest" });
    }
    const accepted = new Set<string>();
    const args = [
      new URL("clients/share_worker.py", import.meta.url).pathname,
      cluster.bootstrap,
      "workers",
      "jobs",
    ];
    const workers = [1, 2].map(() =>
      new Deno.Command(python!, { args, stdout: "piped", stderr: "null" }).spawn()
    );
    const reading = workers.map(async ({ stdout }) => {
      let rest = "";
      for await (const text of stdout.pipeThrough(new TextDecoderStream())) {
        const lines = (rest + text).split("\n");
        rest = lines.pop()!;
        for (const line of lines) accepted.add(line);
      }
    });
    try {
      for (const [round, id] of [0, 1, 2].entries()) {
        const jobs = Array.from({ length: 200 }, (_, index) => `${index}:job-${round}-${index}\n`);
        await sluice(["produce", "jobs", "-k", ":"], jobs.join(""));
        if (id > 0) await cluster.kill(id);
        await until(() => accepted.size === 200 * (round + 1), `the jobs of round ${round}`);
        if (id > 0) await cluster.start(id);
      }
      await eventually(async () => {
        assert.equal(JSON.parse(await sluice(["group", "describe", "workers", "-o", "json"]))[0].lag, 0);
      });
    } finally {
      for (const worker of workers) worker.kill("SIGKILL");
      await Promise.all([...reading, ...workers.map(({ status }) => status)]);
    }
  },
});
