/** How long fetches wait for remote storage, how much a second goes there and back, and what is kept on the disk. */

import assert from "node:assert/strict";
import { temporaryDirectory } from "../../harness/broker.ts";
import { becomes, until } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import { offsetOf, setConfigs, tryFetch } from "../../harness/requests.ts";
import { S3_SERVER } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";
import { bucketConfigs, startS3Server } from "../../harness/s3_server.ts";
import { createTiered, fill, filled, readTiered, storedFiles, tieredNode } from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

const place = { topic: "orders" };
const EARLIEST_LOCAL = -4;
/** What is transferred counts for ten minutes: two bytes a second let two segments pass, and one lets one. */
const COPY_QUOTA = {
  "remote.log.manager.copy.max.bytes.per.second": 2,
  "remote.log.manager.copy.quota.window.num": 1,
  "remote.log.manager.copy.quota.window.size.seconds": 600,
};
const READ_QUOTA = {
  "remote.log.manager.fetch.max.bytes.per.second": 1,
  "remote.log.manager.fetch.quota.window.num": 1,
  "remote.log.manager.fetch.quota.window.size.seconds": 600,
};

Deno.test("remote.fetch.max.wait.ms: limits how long a fetch waits for remote storage, whatever its own maxWaitMs", async () => {
  const data = { "log.dirs": temporaryDirectory() };
  const first = await startNode({ ...tieredNode(), ...data });
  {
    using client = await WireClient.connect(first.address);
    await createTiered(client, place.topic);
    await fill(client, place, 3);
    await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 20);
  }
  await first.node.stop();
  const stop = new AbortController();
  const silent = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {}, signal: stop.signal },
    () => new Promise<Response>(() => {}),
  );
  await using node = await startNode({
    ...data,
    "remote.storage.url": "s3://archive",
    "remote.storage.endpoint": `http://127.0.0.1:${silent.addr.port}`,
    "remote.storage.access.key.id": "tester",
    "remote.storage.secret.access.key": "secret",
    "remote.fetch.max.wait.ms": 200,
  });
  using client = await WireClient.connect(node.address);
  for (const maxWaitMs of [0, 60_000]) {
    const startMs = performance.now();
    const { errorCode, records } = await tryFetch(client, place, 0, { maxWaitMs });
    assert.deepEqual([errorCode, records?.length ?? 0], [0, 0]);
    assert.ok(performance.now() - startMs >= 199);
  }
  // What is on the disk comes at once.
  assert.deepEqual(await readTiered(client, place, 20, { maxWaitMs: 60_000 }), filled(20, 30));
  stop.abort();
});

Deno.test("remote.log.manager.copy.*: the next segment is uploaded only when the rate is below the quota", async () => {
  const folder = temporaryDirectory();
  await using node = await startNode({ ...tieredNode(folder), ...COPY_QUOTA });
  using client = await WireClient.connect(node.address);
  await createTiered(client, place.topic);
  await fill(client, place, 5);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 20);
  assert.equal(storedFiles(folder, ".log").length, 2);
  const raised = { "remote.log.manager.copy.max.bytes.per.second": 1_000_000 };
  assert.equal(await setConfigs(client, { broker: "" }, raised), null);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 40);
});

Deno.test("remote.log.manager.fetch.*: the next segment is read only when the rate is below the quota", async () => {
  await using node = await startNode({ ...tieredNode(), ...READ_QUOTA, "remote.fetch.max.wait.ms": 100 });
  using client = await WireClient.connect(node.address);
  await createTiered(client, place.topic);
  await fill(client, place, 5);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 40);
  const sizeAt = async (offset: number) => (await tryFetch(client, place, offset)).records?.length ?? 0;
  await until(async () => await sizeAt(0) > 0, "the first segment");
  assert.equal(await sizeAt(30), 0);
  const raised = { "remote.log.manager.fetch.max.bytes.per.second": 1_000_000 };
  assert.equal(await setConfigs(client, { broker: "" }, raised), null);
  await until(async () => await sizeAt(30) > 0, "the segment that waits");
});

requires(S3_SERVER).test({
  name:
    "lowering remote.storage.cache.size.bytes or remote.log.index.file.cache.total.size.bytes shrinks the corresponding cache",
  async fn() {
    await using server = await startS3Server();
    const directory = temporaryDirectory();
    await using node = await startNode({ ...tieredNode(), ...bucketConfigs(server), "log.dirs": directory });
    using client = await WireClient.connect(node.address);
    // With an index entry for the second batch of each segment.
    await createTiered(client, place.topic, {
      "internal.segment.bytes": "2000",
      "index.interval.bytes": "1",
    });
    await fill(client, place, 5);
    await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 40);
    assert.deepEqual(await readTiered(client, place, 10), filled(10, 50));
    for (
      const [file, config, least] of [
        [".sluice_remote_reads", "remote.storage.cache.size.bytes", 0],
        [".sluice_remote_indexes", "remote.log.index.file.cache.total.size.bytes", 1],
      ] as const
    ) {
      const size = () => Deno.statSync(`${directory}/${file}`).size;
      await until(() => size() > least, file);
      assert.equal(await setConfigs(client, { broker: "" }, { [config]: least }), null);
      await becomes(size, least);
    }
  },
});
