/** Topics and groups that change under an application: it follows them, or says that it cannot. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { deleteTopics, growTopic, trimPartitions } from "../../src/client/admin/topics.ts";
import { GroupAdmin } from "../../src/client/group/group_admin.ts";
import { encodeUtf8, textOf } from "../../src/common/core/bytes/bytes.ts";
import { declared } from "../../src/stream/graph/application.ts";
import { topologyOf } from "../../src/stream/graph/subtopologies.ts";
import { globalTable, stream } from "../../src/stream/index.ts";
import { fewerReplicasIn } from "../../src/stream/runtime/topics/internal_topics.ts";
import { type LabInstance, StreamLab } from "../simulator/streams/stream_lab.ts";

const KEYS = [..."abcdefgh"];
const CHANGELOG = "app-n-changelog";
/** Longer than the five seconds that the manual promises. */
const NOTICE_MS = 8_000;

const counts = () => stream("in").groupByKey().count({ store: "n" }).to("out");

/**
 * Runs an application over one record of each key, calls `change`, and resolves with the results of one more record
 * each.
 */
async function run(
  declare: () => unknown,
  change: (lab: StreamLab, first: LabInstance, start: (accepts?: boolean) => LabInstance) => Promise<unknown>,
) {
  const topology = topologyOf(await declared(declare), "app");
  const lab = new StreamLab(realHost, 1);
  const start = (acceptsStateChanges = false) => lab.start({ topology, acceptsStateChanges });
  return await lab.run(async () => {
    await lab.createTopics(["in", "rows", "out"], 1);
    await send(lab, "in");
    const first = start();
    await lab.untilDone(topology, 300);
    await change(lab, first, start);
    await lab.sleep(NOTICE_MS);
    await send(lab, "in");
    await lab.sleep(2_000);
    const last = new Map((await lab.read("out")).map(({ key, value }) => [textOf(key!), textOf(value!)]));
    return { values: [...new Set(last.values())], warnings: lab.warnings.join("\n") };
  });
}

const send = (lab: StreamLab, topic: string) =>
  lab.produce(
    topic,
    KEYS.map((key) => ({ key: encodeUtf8(key), value: encodeUtf8("7"), timestamp: 1, headers: [] })),
  );

async function grow(lab: StreamLab, name: string): Promise<void> {
  await growTopic(lab.client, name, 3);
  await lab.sleep(100);
  await lab.client.refresh([name]);
}

async function replace(lab: StreamLab, name: string): Promise<void> {
  await deleteTopics(lab.client, [name]);
  await lab.createTopics([name], 1, name === CHANGELOG ? { "cleanup.policy": "compact" } : {});
  await lab.sleep(100);
  await lab.client.refresh([name]);
}

Deno.test("a stream application exits with an error when partitions are added to a source topic that feeds its state stores", async () => {
  await assert.rejects(
    run(counts, (lab) => grow(lab, "in")),
    /has 1 partitions, but the application needs 3, because source topic "in" has grown.*with repartition\(\)/,
  );
});

Deno.test("partitions added to a repartitioned source or a global table's topic are consumed without a warning", async () => {
  const regrouped = () => stream("in").groupBy((_, key) => key).count().to("out");
  assert.deepEqual(await run(regrouped, (lab) => grow(lab, "in")), { values: ["2"], warnings: "" });
  const joined = () =>
    stream("in").leftJoin(globalTable("rows"), (_, key) => key, (_, row) => row ?? 0).to("out");
  const { values, warnings } = await run(joined, (lab) => grow(lab, "rows").then(() => send(lab, "rows")));
  assert.deepEqual([values, warnings], [["7"], ""]);
});

Deno.test("a global table keeps the newest row of a key that occurs in several partitions", async () => {
  const joined = () => stream("in").join(globalTable("rows"), (_, key) => key, (_, row) => row).to("out");
  const { values } = await run(joined, async (lab, first, start) => {
    await first.instance.stop();
    await grow(lab, "rows");
    const rows = KEYS.flatMap((key, at) =>
      [1, 2, 3].map((timestamp) => ({
        key: encodeUtf8(key),
        value: encodeUtf8(String(timestamp)),
        partition: (at + timestamp) % 3,
        timestamp,
        headers: [],
      }))
    );
    await lab.produce("rows", rows.sort((one, other) => one.timestamp - other.timestamp));
    start();
  });
  assert.deepEqual(values, ["3"]);
});

Deno.test("an application warns if records were deleted from the start of a global table's topic while the application was stopped", async () => {
  const joined = () => stream("in").leftJoin(globalTable("rows"), (_, key) => key, () => 1).to("out");
  const { warnings } = await run(joined, async (lab, first, start) => {
    await first.instance.stop();
    await lab.produce("rows", [{ key: encodeUtf8("x"), value: encodeUtf8("1"), timestamp: 1, headers: [] }]);
    await trimPartitions(lab.client, [{ topic: "rows", partition: 0, offset: 1 }]);
    start();
  });
  assert.match(String(warnings), /lost its first records/);
});

Deno.test("a stream application warns if its internal topics have a lower replication factor than all its source topics", async () => {
  const topology = topologyOf(await declared(counts), "app");
  const warningFor = (ofSource: number, ofOthers: number) =>
    fewerReplicasIn({
      known: (topic) =>
        ({ partitions: [{ replicas: Array(topic === "in" ? ofSource : ofOthers) }] }) as never,
    }, topology);
  assert.match(warningFor(3, 1)!, /"app-.*" has a replication factor of 1, but the sources have 3/);
  assert.deepEqual([warningFor(3, 3), warningFor(1, 3)], [null, null]);
});

Deno.test("an application whose changelog topic was recreated refuses to run until the state loss is accepted", async () => {
  const refusal = /changelog "app-n-changelog" was deleted and created again/;
  await assert.rejects(run(counts, (lab) => replace(lab, CHANGELOG)), refusal);
  const whileStopped = (accepts: boolean) =>
    run(counts, async (lab, first, start) => {
      await first.instance.stop();
      await replace(lab, CHANGELOG);
      const second = start(accepts);
      await lab.sleep(NOTICE_MS);
      await second.instance.stop();
      start();
    });
  await assert.rejects(whileStopped(false), refusal);
  const { values, warnings } = await whileStopped(true);
  assert.deepEqual(values, ["1"]);
  assert.match(warnings, refusal);
});

Deno.test("an application keeps its state when its changelog and metadata topics are replaced by copies with new topic ids", async () => {
  const { values } = await run(counts, async (lab, first, start) => {
    await first.instance.stop();
    for (const topic of [CHANGELOG, "app-sluice-application"]) {
      const records = await lab.read(topic);
      await replace(lab, topic);
      await lab.produce(topic, records.map(({ key, value }) => ({ key, value, timestamp: 1, headers: [] })));
    }
    start();
  });
  assert.deepEqual(values, ["2"]);
});

Deno.test("a stream application warns that a source topic was deleted and recreated while the application was stopped", async () => {
  const { values, warnings } = await run(counts, async (lab, first, start) => {
    await first.instance.stop();
    await replace(lab, "in");
    start();
  });
  assert.deepEqual(values, ["2"]);
  assert.match(warnings, /source topic "in" was deleted and created again/);
});

Deno.test("a stream instance whose consumer group was deleted exits with an error instead of processing its input twice", async () => {
  const lose = async (lab: StreamLab, first: LabInstance) => {
    first.freeze(3_000);
    await lab.sleep(2_500);
    assert.equal((await new GroupAdmin(lab.client, "app").delete()).errorCode, 0);
  };
  await assert.rejects(run(counts, lose), /group "app" was deleted or its offsets have expired/);
});

for (
  const [name, declare, startAt] of [
    ["has state", counts, "start"],
    ["has no state", () => stream("in").to("out"), "start"],
    ["starts at the end", () => stream("in").to("out"), "end"],
  ] as const
) {
  Deno.test(`a stream application that ${name} resumes after a stop that exceeds the retention of offsets`, async () => {
    const topology = topologyOf(await declared(declare), "app");
    const lab = new StreamLab(realHost, 1, { "offsets.retention.check.interval.ms": 1_000 });
    const other = new GroupAdmin(lab.client, "other");
    await lab.run(async () => {
      await lab.createTopics(["in", "out"], 1);
      const first = lab.start({ topology, startAt });
      await lab.sleep(3_000);
      await send(lab, "in");
      await lab.untilDone(topology, 300);
      await first.instance.stop();
      await other.commit([{ topic: "in", partition: 0, offset: 1 }]);
      await send(lab, "in");
      lab.jumpNodeClock(8 * 86_400_000);
      await lab.sleep(5_000);
      assert.deepEqual(await other.committed(), []);
      lab.start({ topology, startAt });
      await lab.sleep(5_000);
      assert.equal((await lab.read("out")).length, 2 * KEYS.length);
    });
  });
}
