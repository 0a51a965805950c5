/** The state of nodes and clients follows what is in use, and not what was once used. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { deleteTopics } from "../../src/tools/admin/topics/delete.ts";
import { Cluster } from "../../src/client/cluster.ts";
import { GroupAdmin } from "../../src/client/group/group_admin.ts";
import { RENEWAL_INTERVAL_MS } from "../../src/client/group/member/commits.ts";
import { GroupConsumer } from "../../src/client/group/member/group_consumer.ts";
import { Producer } from "../../src/client/producer/producer.ts";
import { storeRecords } from "../../src/client/producer/store_records.ts";
import { OFFSETS_TOPIC } from "../../src/common/core/topic_names.ts";
import { MirrorLab, recordOf, type Side } from "../simulator/mirror/mirror_lab.ts";

/** Runs a test against one simulated node. `skip` advances the monotonic clock of `client`. */
function test(
  name: string,
  act: (parts: { lab: MirrorLab; side: Side; client: Cluster; skip(ms: number): void }) => Promise<void>,
): void {
  Deno.test(name, async () => {
    const lab = new MirrorLab(realHost);
    const { options } = lab.target.client;
    let skippedMs = 0;
    const clock = {
      wallMs: () => options.clock.wallMs(),
      monotonicMs: () => options.clock.monotonicMs() + skippedMs,
    };
    const client = new Cluster({ ...options, clock });
    await lab.run(() => act({ lab, side: lab.target, client, skip: (ms) => skippedMs += ms }));
  });
}

const offsetsLog = ({ cluster }: Side) =>
  cluster.nodes[0]!.partitions.find(({ topic }) => topic === OFFSETS_TOPIC)!.log;

test("a producer forgets idle topics, and its next record for one of them is no duplicate", async ({ side, client, skip }) => {
  const producer = new Producer(client);
  const send = (topic: string, value: string) =>
    producer.open(topic).then(() => storeRecords(producer, topic, [recordOf(value)]));
  for (let index = 0; index < 110; index++) await send(`topic-${index}`, "first");
  skip(600_000);
  await send("topic-0", "second");
  assert.equal(producer.topicCount, 1);
  await send("topic-1", "second");
  for (const topic of ["topic-0", "topic-1"]) {
    assert.deepEqual(await side.values(topic), ["0:first", "1:second"]);
  }
});

test("a consumer of a quiet topic commits its offset again every hour, with its metadata", async ({ lab, side, client, skip }) => {
  await side.createTopic("quiet");
  await side.produce("quiet", ["one"]);
  const group = new GroupAdmin(side.client, "billing");
  await group.commit([{ topic: "quiet", partition: 0, offset: 1, metadata: "kept" }]);
  const consumer = new GroupConsumer(client, { groupId: "billing", topics: ["quiet"], protocol: "consumer" });
  const ended = consumer.next();
  await lab.sleep(20_000);
  const before = offsetsLog(side).logEndOffset;
  await lab.sleep(20_000);
  assert.equal(offsetsLog(side).logEndOffset, before);
  skip(RENEWAL_INTERVAL_MS);
  await lab.sleep(20_000);
  assert.equal(offsetsLog(side).logEndOffset, before + 1);
  assert.deepEqual((await group.committed()).map(({ offset, metadata }) => [offset, metadata]), [[
    1,
    "kept",
  ]]);
  await consumer.close();
  await ended;
});

test("the log that a coordinator must load stays small, however often a group has committed", async ({ lab, side }) => {
  await side.createTopic("busy", 50);
  const offsets = Array.from(
    { length: 50 },
    (_, partition) => ({ topic: "busy", partition, offset: 0, metadata: "x".repeat(4_000) }),
  );
  for (let count = 0; count < 40; count++) await new GroupAdmin(side.client, "billing").commit(offsets);
  await lab.eventually(() => assert.ok(offsetsLog(side).sizeBytes < 3_000_000));
});

test("a data directory forgets the names of removed logs", async ({ lab, side }) => {
  await side.createTopic("gone", 300);
  await side.createTopic("kept");
  await lab.sleep(10_000);
  const [directory] = side.cluster.nodes[0]!.parts!.logs!.directories;
  await deleteTopics.run(side.client, { topics: ["gone"], purge: true });
  assert.ok(directory!.checkpointedNames.size > 300);
  await lab.eventually(() => assert.ok(directory!.checkpointedNames.size < 260));
  assert.ok(directory!.checkpointedNames.has("kept-0"));
});
