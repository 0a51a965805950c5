/** A new version of an application loses no record on its way, and separates no key from its rows. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { crcPartitionOfKey, partitionOfKey } from "../../src/client/partitioner.ts";
import { APPLICATION_ENTRY } from "../../src/client/stream_application.ts";
import { encodeUtf8, textOf } from "../../src/common/core/bytes/bytes.ts";
import { declared } from "../../src/stream/graph/application.ts";
import { topologyOf } from "../../src/stream/graph/subtopologies.ts";
import { type KStream, stream, table } from "../../src/stream/index.ts";
import { StreamLab } from "../simulator/streams/stream_lab.ts";

const KEYS = [..."abcdefgh"];

interface Version {
  readonly declare: () => unknown;
  readonly accepts?: boolean;
  readonly deployment?: string;
  /** Set if the version is stopped with a record of each key in this repartition topic. */
  readonly leaves?: string;
}

/** Runs one version after the other, each over one more record of each key. Resolves with the last results. */
async function run(versions: readonly Version[], { partitions = 3, hash = partitionOfKey } = {}) {
  const lab = new StreamLab(realHost, 1);
  const send = (topic: string) =>
    lab.produce(
      topic,
      KEYS.map(encodeUtf8).map((key) => ({
        key,
        value: encodeUtf8("7"),
        timestamp: 1,
        headers: [],
        partition: hash(key, partitions),
      })),
    );
  const topologies = await Array.fromAsync(
    versions,
    async ({ declare }) => topologyOf(await declared(declare), "app"),
  );
  return await lab.run(async () => {
    await lab.createTopics(["in", "out"], partitions);
    for (const [index, { accepts = false, deployment = null, leaves }] of versions.entries()) {
      const topology = topologies[index]!;
      await send("in");
      const { instance } = lab.start({ topology, acceptsStateChanges: accepts, deployment });
      await lab.untilDone(topology, 300);
      await instance.stop();
      if (leaves !== undefined) await send(leaves);
    }
    const last = new Map((await lab.read("out")).map(({ key, value }) => [textOf(key!), textOf(value!)]));
    return { values: [...new Set(last.values())], warnings: lab.warnings };
  });
}

type Records = KStream<string, unknown>;
const counting = (before: (records: Records) => Records): Version => ({
  declare: () => before(stream("in")).groupByKey().count({ store: "n" }).to("out"),
});
const direct = counting((records) => records);
const through = (options: Parameters<Records["repartition"]>[0] = {}) =>
  counting((records) => records.repartition(options));
const unfinished = { ...through({ name: "old" }), leaves: "app-old-repartition" };
const renamed = through({ name: "new" });

Deno.test("a topology change that drops a repartition topic with unprocessed records is refused unless explicitly accepted", async () => {
  const refusal = /topic "app-old-repartition" has 8 unprocessed records.*\{ name: "old" \}/;
  for (const next of [renamed, direct, { declare: () => stream("in").to("out") }]) {
    await assert.rejects(run([unfinished, next]), refusal);
  }
  assert.deepEqual(await run([unfinished, through({ name: "old" })]), { values: ["3"], warnings: [] });
  const { values, warnings } = await run([unfinished, { ...renamed, accepts: true }, renamed]);
  assert.deepEqual([values, warnings.length], [["3"], 1]);
  assert.match(warnings[0]!, /has 8 unprocessed records/);
});

Deno.test("a topology change is refused if a repartition topic with unprocessed records would feed a different operator", async () => {
  const first = { ...through(), leaves: "app-in-repartitioned-repartition" };
  const second = counting((records) => (records.repartition().to("side"), records.repartition()));
  await assert.rejects(run([first, second]), /8 unprocessed records, which would not reach store "n"/);
});

Deno.test("renaming a fully processed repartition topic keeps the application's state and causes no warning", async () => {
  assert.deepEqual(await run([through({ name: "old" }), renamed]), { values: ["2"], warnings: [] });
});

Deno.test("a topology change is refused if it would send keys to other partitions than their rows in a state store", async () => {
  const refusal = /keys may be separated from their rows in store "n".*sluice stream reset app/;
  const librdkafka = { hash: crcPartitionOfKey };
  await assert.rejects(run([direct, through()], librdkafka), refusal);
  await assert.rejects(run([through(), direct], librdkafka), refusal);
  await assert.rejects(run([through(), through({ partitioner: () => 0 })]), refusal);
  const asJson = () =>
    stream("in").repartition({ key: "json" }).groupByKey().count({ store: "n", key: "text" });
  await assert.rejects(run([direct, { declare: asJson }]), refusal);
  const rows = [() => table("in", { store: "n" }), () => stream("in").repartition().toTable({ store: "n" })];
  await assert.rejects(run(rows.map((declare) => ({ declare })), librdkafka), refusal);
  const { warnings } = await run([direct, { ...through(), accepts: true }, through()], librdkafka);
  assert.equal(warnings.length, 1);
});

Deno.test("a topology change keeps a state store if it has one partition, or its keys are placed as before", async () => {
  const kept = { values: ["2"], warnings: [] };
  assert.deepEqual(await run([direct, through()], { partitions: 1 }), kept);
  assert.deepEqual(
    await run([through({ partitioner: () => 0 }), through({ partitioner: () => 1 - 1 })]),
    kept,
  );
  await assert.rejects(run([direct, through()]), /keys may be separated from their rows/);
  assert.deepEqual((await run([direct, { ...through(), accepts: true }])).values, ["2"]);
});

Deno.test("a store in which an earlier release has kept a rounded key is refused, and other stores are taken over", async () => {
  const upgrade = async (key: string) => {
    const declare = () => stream("in", { key: "json" }).groupByKey().count({ store: "n" }).to("out");
    const topology = topologyOf(await declared(declare), "app");
    const lab = new StreamLab(realHost, 1);
    const record = (key: string) => ({
      key: encodeUtf8(key),
      value: encodeUtf8("1"),
      timestamp: 1,
      headers: [],
    });
    await lab.run(async () => {
      await lab.createTopics(["in", "out"], 1);
      const runOnce = async () => {
        await lab.produce("in", [record("7")]);
        const { instance } = lab.start({ topology });
        await lab.untilDone(topology, 300);
        await instance.stop();
      };
      await runOnce();
      const saved = (await lab.read("app-sluice-application")).findLast(({ key }) =>
        textOf(key!) === APPLICATION_ENTRY
      )!;
      const earlier = encodeUtf8(textOf(saved.value!)!.replace('"route"', '"origin"'));
      await lab.produce("app-sluice-application", [{ ...record(APPLICATION_ENTRY), value: earlier }]);
      await lab.produce("app-n-changelog", [record(key)]);
      await runOnce();
    });
  };
  for (const key of ["1234567890123456800", '{"id":-9007199254740992}']) {
    await assert.rejects(upgrade(key), /store "n" has a key with the rounded number .*stream reset app/);
  }
  for (const key of ["9007199254740991", '"1234567890123456800"', '~["bigint","1234567890123456789"]']) {
    await upgrade(key);
  }
});

Deno.test("--accept applies only to a deployment's first run: a later incompatible change needs a new deployment", async () => {
  const first = {
    ...through({ name: "old" }),
    accepts: true,
    deployment: "1",
    leaves: "app-old-repartition",
  };
  const second = { ...renamed, accepts: true, deployment: "2" };
  await assert.rejects(
    run([first, { ...second, deployment: "1" }]),
    /deploy the application again with --accept/,
  );
  assert.deepEqual((await run([first, second, second])).values, ["3"]);
});
