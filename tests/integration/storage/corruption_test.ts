/** Corruption on a single node, where only a store may have a copy: it serves what it has, and names the rest. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { batch } from "../../harness/batches.ts";
import { bootstrapOf, type BrokerProcess, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import {
  consumed,
  flipBit,
  numbers,
  removeSegment,
  segmentsIn,
  SMALL_SEGMENTS,
  tenFrom,
} from "../../harness/corruption.ts";
import { becomes, eventually } from "../../harness/eventually.ts";
import { createTopic, offsetOf, produceTo, tryProduce } from "../../harness/requests.ts";
import { storedFiles, tieredNode } from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

const COUNT = 110;

/** Creates topics with {@link COUNT} records in four segments. */
async function fill(broker: BrokerProcess, topics: readonly string[], configs = {}): Promise<void> {
  using client = await WireClient.connect(broker.address);
  for (const topic of topics) {
    await createTopic(client, topic, { configs: { ...SMALL_SEGMENTS, ...configs } });
    for (let from = 0; from < COUNT; from += 10) {
      await produceTo(client, { topic }, tenFrom(from));
    }
  }
}

const segments = (broker: BrokerProcess, topic: string) => segmentsIn(`${broker.dataDir}/${topic}-0`);
const without = (from: number, to: number) => [...numbers(0, from), ...numbers(to, COUNT)];

async function reportsOf(broker: BrokerProcess) {
  const page = async (path: string) => await (await fetch(broker.httpUrl + path)).text();
  const doctor = await runCommand(["doctor", "-b", bootstrapOf(broker.address)]);
  return { doctor: doctor.stdout, health: await page("/health"), metrics: await page("/metrics") };
}

Deno.test("corruption: without another replica, doctor, health check and metrics report lost offsets until the loss is accepted", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const lost = {
    oldest: [0, 60],
    middle: [30, 60],
    flipped: [40, 50],
    end: [90, COUNT],
    all: [0, COUNT],
  } as const;
  await fill(broker, Object.keys(lost));
  await broker.stop();
  segments(broker, "oldest").slice(0, 2).forEach(removeSegment);
  removeSegment(segments(broker, "middle")[1]!);
  flipBit(segments(broker, "flipped")[1]!, 1);
  Deno.truncateSync(segments(broker, "end").at(-1)!);
  Deno.removeSync(`${broker.dataDir}/all-0`, { recursive: true });
  const verified = await runCommand(["log", "verify", broker.dataDir]);
  assert.match(verified.stdout, /oldest-0.*0{20}\.log is missing/);
  await broker.start();
  const bootstrap = bootstrapOf(broker.address);
  for (const [topic, [from, to]] of Object.entries(lost)) {
    assert.deepEqual(await consumed(bootstrap, topic), without(from, to));
  }
  assert.match(broker.stderr, /log middle-0 has lost offsets 30 to 59/);
  // The reports outlast a restart.
  await broker.kill();
  await broker.start();
  await eventually(async () => {
    const { doctor, health, metrics } = await reportsOf(broker);
    for (const [topic, [from, to]] of Object.entries(lost)) {
      assert.match(
        doctor,
        new RegExp(`wrong +records of ${topic}-0: .*lost offsets ${from} to ${to - 1}.*accept-loss ${topic}`),
      );
      assert.ok(health.includes(`${topic}-0 has lost offsets ${from} to ${to - 1}`), health);
      const labels = `topic="${topic}",partition="0",first_offset="${from}",last_offset="${
        to - 1
      }",state="lost"`;
      assert.ok(metrics.includes(`sluice_broker_damaged_records{${labels}} ${to - from}\n`), labels);
    }
  });
  assert.equal(
    await fetch(`${broker.httpUrl}/health/ready`).then((one) => one.body?.cancel().then(() => one.status)),
    200,
  );
  const accepted = JSON.parse(
    await commands(bootstrap).output(`topic accept-loss ${Object.keys(lost).join(" ")} -o json`),
  );
  assert.equal(accepted.length, 5);
  await broker.restart();
  const { doctor, health, metrics } = await reportsOf(broker);
  assert.doesNotMatch(doctor + health, /has lost/);
  assert.match(metrics, /^sluice_broker_damaged_replicas 0$/m);
  // No offset is given twice.
  using client = await WireClient.connect(broker.address);
  for (const topic of ["end", "all"]) assert.equal(await offsetOf(client, { topic }, -1), COUNT);
  await broker.stop();
  const again = await runCommand(["log", "verify", broker.dataDir]);
  assert.equal(again.code, 0, again.stdout);
});

Deno.test("corruption: a sole controller that lost committed metadata starts only after the loss is accepted", async () => {
  await using broker = await startBroker();
  await fill(broker, ["first", "second"]);
  await broker.stop();
  const [path] = segmentsIn(`${broker.dataDir}/__cluster_metadata-0`);
  const whole = Deno.readFileSync(path!);
  flipBit(path!, -2);
  const mark = `${broker.dataDir}/.sluice_committed`;
  const refusal = new RegExp(`has lost the committed offsets \\d+ to \\d+, .*delete ${mark}`);
  // The second start finds the log cut, without the corrupt batch.
  for (const _ of [1, 2]) await assert.rejects(broker.start(), refusal);
  Deno.writeFileSync(path!, whole);
  await broker.start();
  assert.deepEqual(await consumed(bootstrapOf(broker.address), "second"), numbers(0, COUNT));
  await broker.stop();
  flipBit(path!, -2);
  Deno.removeSync(mark);
  await broker.start();
  assert.deepEqual(await consumed(bootstrapOf(broker.address), "first"), numbers(0, COUNT));
});

Deno.test("corruption: a wrong checkpointed log start offset deletes no records, and a missing checkpoint is logged", async () => {
  await using broker = await startBroker();
  await fill(broker, ["whole", "trimmed"]);
  await commands(broker).output("topic trim trimmed --before 40");
  await broker.stop();
  const path = `${broker.dataDir}/log-start-offset-checkpoint`;
  Deno.writeTextFileSync(path, "0\n2\nwhole 0 70\ntrimmed 0 90\n");
  await broker.start();
  assert.deepEqual(await consumed(bootstrapOf(broker.address), "whole"), numbers(0, COUNT));
  assert.deepEqual(await consumed(bootstrapOf(broker.address), "trimmed"), numbers(40, COUNT));
  assert.match(broker.stderr, /ignored the start offset 70 .*whole-0 begins at 0/);
  await broker.stop();
  Deno.removeSync(path);
  await broker.start();
  assert.deepEqual(await consumed(bootstrapOf(broker.address), "trimmed"), numbers(40, COUNT));
  await broker.stop();
  for (const each of [path, `${broker.dataDir}/trimmed-0/.sluice_inventory`]) Deno.removeSync(each);
  await broker.start();
  assert.match(broker.stderr, /offsets before 40 in \S+trimmed-0 can be read again/);
});

Deno.test("corruption: the background log scan detects a bit flip in a segment that no client reads, and reports it in the metrics", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0", configs: { "log.scrub.interval.ms": 500 } });
  await fill(broker, ["t"]);
  flipBit(segments(broker, "t")[2]!, 2);
  await eventually(async () => {
    const { metrics } = await reportsOf(broker);
    assert.match(metrics, /first_offset="80",last_offset="89",state="lost"/);
    assert.match(metrics, /^sluice_broker_damaged_replicas 1$/m);
    assert.match(metrics, /^sluice_broker_scrubbed_bytes_total [1-9]/m);
  });
});

Deno.test("corruption: restoring lost segments from a backup makes their records readable and clears the doctor finding", async () => {
  await using broker = await startBroker();
  await fill(broker, ["t"]);
  await broker.stop();
  const files = segments(broker, "t").filter((_, index) => index % 2 === 0)
    .map((path) => ({ path, bytes: Deno.readFileSync(path) }));
  for (const { path } of files) removeSegment(path);
  await broker.start();
  const bootstrap = bootstrapOf(broker.address);
  assert.deepEqual(await consumed(bootstrap, "t"), [...numbers(30, 60), ...numbers(90, COUNT)]);
  await broker.stop();
  for (const { path, bytes } of files) Deno.writeFileSync(path, bytes);
  await broker.start();
  assert.deepEqual(await consumed(bootstrap, "t"), numbers(0, COUNT));
  assert.doesNotMatch((await runCommand(["doctor", "-b", bootstrap])).stdout, /records of/);
});

Deno.test("corruption: records of a corrupt local segment are read from remote storage if the segment was uploaded", async () => {
  const folder = temporaryDirectory();
  await using broker = await startBroker({ configs: tieredNode(folder) });
  await fill(broker, ["middle", "all"], { "remote.storage.enable": "true" });
  await becomes(() => storedFiles(folder, ".rsm-manifest").length, 6);
  await broker.stop();
  removeSegment(segments(broker, "middle")[2]!);
  Deno.removeSync(`${broker.dataDir}/all-0`, { recursive: true });
  await broker.start();
  const bootstrap = bootstrapOf(broker.address);
  assert.deepEqual(await consumed(bootstrap, "middle"), numbers(0, COUNT));
  assert.deepEqual(await consumed(bootstrap, "all"), numbers(0, 90));
  const { stdout } = await runCommand(["doctor", "-b", bootstrap]);
  assert.deepEqual(
    stdout.match(/records of \S+ .*lost offsets \d+ to \d+/g),
    [
      "records of all-0: broker 1 has lost offsets 90 to 109",
    ],
  );
});

Deno.test("corruption: all records are readable if a segment and its remote copy each have one flipped bit", async () => {
  const folder = temporaryDirectory();
  await using broker = await startBroker({ configs: tieredNode(folder) });
  await fill(broker, ["t"], { "remote.storage.enable": "true", "local.retention.ms": "3600000" });
  await becomes(() => storedFiles(folder, ".rsm-manifest").length, 3);
  await broker.stop();
  flipBit(segments(broker, "t")[1]!, 2);
  flipBit(storedFiles(folder, ".log").find((path) => path.includes("030-"))!, 0);
  await broker.start();
  assert.deepEqual(await consumed(bootstrapOf(broker.address), "t"), numbers(0, COUNT));
});

Deno.test("corruption: on a single node, produce gets KAFKA_STORAGE_ERROR only as long as the partition directory is missing", async () => {
  await using broker = await startBroker();
  await fill(broker, ["t"]);
  using client = await WireClient.connect(broker.address);
  const directory = `${broker.dataDir}/t-0`;
  await produceTo(client, { topic: "t" }, batch(["110"]));
  Deno.renameSync(directory, `${directory}.aside`);
  const produce = async () => (await tryProduce(client, { topic: "t" }, batch(["111"]))).errorCode;
  assert.equal(await produce(), ErrorCode.KAFKA_STORAGE_ERROR);
  Deno.renameSync(`${directory}.aside`, directory);
  await becomes(produce, ErrorCode.NONE);
  assert.deepEqual(await consumed(bootstrapOf(broker.address), "t"), numbers(0, 112));
});

Deno.test("corruption: doctor and the health check report an offline log", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  await fill(broker, ["gone"]);
  Deno.renameSync(`${broker.dataDir}/gone-0`, `${temporaryDirectory()}/gone-0`);
  await eventually(async () => {
    const { doctor, health } = await reportsOf(broker);
    assert.match(doctor, /wrong +records of gone-0: the log on broker \d+ is offline: .*gone-0/);
    assert.match(health, /gone-0 is offline/);
  });
});
