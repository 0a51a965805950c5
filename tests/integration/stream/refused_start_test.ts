/** A start that is refused leaves nothing that stands in the way of the corrected application. */

import assert from "node:assert/strict";
import { listTopics } from "../../../src/client/admin/topics.ts";
import type { Cluster } from "../../../src/client/cluster.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import { stream, table } from "../../../src/stream/index.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";
import { committedRecords, createStreamTopics, startInstance, store } from "../../harness/stream_world.ts";

const shared = sharedBroker({
  configs: { "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1 },
});

const topicsOf = async (cluster: Cluster, id: string) =>
  (await listTopics(cluster)).map(({ name }) => name).filter((name) => name.startsWith(`${id}-`));

Deno.test("a join of topics with different partitioners is refused before any internal topic is created", async () => {
  using cluster = clientOf([shared.address]);
  await createStreamTopics(cluster, { java: 3, librdkafka: 3, joined: 1 });
  const producer = new Producer(cluster);
  for (const hash of ["java", "librdkafka"] as const) {
    for (let n = 0; n < 30; n++) {
      await producer.send(hash, { key: encodeUtf8(`k${n}`), value: encodeUtf8("1"), hash });
    }
  }
  await producer.close();
  await using refused = await startInstance([shared.address], "mixed", () => {
    stream("java").leftJoin(table("librdkafka"), () => 1).groupByKey().count().to("joined");
  });
  await assert.rejects(refused.ended, /of "librdkafka", but the partitioner in use \(java\) selects another/);
  assert.deepEqual(await topicsOf(cluster, "mixed"), []);
});

Deno.test("a join of a rekeyed stream with a custom-partitioned table is refused before any internal topic is created", async () => {
  using cluster = clientOf([shared.address]);
  await createStreamTopics(cluster, { orders: 3, custom: 3, missed: 1 });
  const producer = new Producer(cluster);
  for (let n = 0; n < 30; n++) {
    await producer.send("custom", { key: encodeUtf8(`k${n}`), value: encodeUtf8("1"), partition: n % 3 });
  }
  await producer.close();
  await using refused = await startInstance([shared.address], "rekeyed", () => {
    stream("orders").selectKey(() => "k1").leftJoin(table("custom"), () => 1).to("missed");
  });
  await assert.rejects(refused.ended, /of "custom", but the partitioner in use .* selects another/);
  assert.deepEqual(await topicsOf(cluster, "rekeyed"), []);
});

Deno.test("an application whose first start was refused can start with different state stores without a warning", async () => {
  using cluster = clientOf([shared.address]);
  await createStreamTopics(cluster, { sales: 2, prices: 3, counts: 1 });
  await store(cluster, "sales", [["tea", "1"]]);
  await using refused = await startInstance([shared.address], "shop", () => {
    stream("sales").leftJoin(table("prices"), () => 1).groupByKey().count({ store: "old" }).to("counts");
  });
  await assert.rejects(refused.ended, /same number of partitions/);
  assert.deepEqual(await topicsOf(cluster, "shop"), []);

  const warnings: string[] = [];
  await using corrected = await startInstance([shared.address], "shop", () => {
    const prices = stream("prices").repartition().toTable();
    stream("sales").leftJoin(prices, () => 1).groupByKey().count({ store: "new" }).to("counts");
  }, { logger: { ...silentLogger, warn: (text) => void warnings.push(text) } });
  await Promise.race([
    corrected.ended,
    eventually(async () => assert.equal((await committedRecords(cluster, "counts")).length, 1)),
  ]);
  assert.deepEqual(warnings, []);
});

Deno.test("a second file with the same name is refused before it takes the offsets of the first", async () => {
  using cluster = clientOf([shared.address]);
  await createStreamTopics(cluster, { events: 1, "out-a": 1, "out-b": 1 });
  const start = (path: string, sink: string, namesApplication = true) =>
    startInstance([shared.address], "main", () => void stream("events").to(sink), {
      file: { path, namesApplication },
    });
  /** Runs an application until it has copied a new record. */
  const run = async (...given: Parameters<typeof start>) => {
    const before = (await committedRecords(cluster, given[1])).length;
    await store(cluster, "events", [["k", "1"]]);
    await using instance = await start(...given);
    await Promise.race([
      instance.ended,
      eventually(async () => assert.ok((await committedRecords(cluster, given[1])).length > before)),
    ]);
  };
  await run("/a/main.ts", "out-a");
  await run("/release-2/main.ts", "out-a", false);
  await using sameSink = await start("/b/main.ts", "out-a");
  await assert.rejects(sameSink.ended, /belongs to another application/);
  await using second = await start("/b/main.ts", "out-b");
  await assert.rejects(
    second.ended,
    /belongs to another application, \/release-2\/main.ts.*--application-id/,
  );
  assert.deepEqual(await committedRecords(cluster, "out-b"), []);
  await run("/b/main.ts", "out-b", false);
});

Deno.test("group reset does not move an application with stores backward, and points to stream reset", async () => {
  using cluster = clientOf([shared.address]);
  await createStreamTopics(cluster, { clicks: 1, totals: 1 });
  await store(cluster, "clicks", [["k", "1"]]);
  {
    await using _instance = await startInstance([shared.address], "counter", () => {
      stream("clicks").groupByKey().count().to("totals");
    });
    await eventually(async () => assert.equal((await committedRecords(cluster, "totals")).length, 1));
  }
  const { code, stderr } = await commands(shared).run("group reset counter --topic clicks --to start");
  assert.deepEqual([code, /count twice.*"sluice stream reset counter"/.test(stderr)], [1, true], stderr);
});
