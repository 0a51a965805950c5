/** Remote storage is turned off for a topic, or takes no more (KIP-950). */

import assert from "node:assert/strict";
import { temporaryDirectory } from "../../harness/broker.ts";
import { becomes, until } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import { batch } from "../../harness/batches.ts";
import { offsetOf, produceTo, readAll, setConfigs } from "../../harness/requests.ts";
import { createTiered, fill, filled, readTiered, storedFiles, tieredNode } from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

const [EARLIEST, EARLIEST_LOCAL] = [-2, -4];
const place = { topic: "orders" };

Deno.test("remote.log.delete.on.disable: deletes the tiered data, and the topic starts at its local log start", async () => {
  const folder = temporaryDirectory();
  await using node = await startNode(tieredNode(folder));
  using client = await WireClient.connect(node.address);
  await createTiered(client, place.topic);
  await fill(client, place, 5);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 40);
  const off = { "remote.storage.enable": false, "remote.log.delete.on.disable": true };
  assert.equal(await setConfigs(client, place, off), null);
  await becomes(() => storedFiles(folder, ".log").length, 0);
  assert.equal(await offsetOf(client, place, EARLIEST), 40);
  // From now on the disk keeps what the topic keeps.
  await fill(client, place, 5, 50);
  assert.deepEqual(await readTiered(client, place, 40), filled(40, 100));
  assert.equal(await setConfigs(client, place, { "remote.storage.enable": true }), null);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 90);
  assert.equal(await offsetOf(client, place, EARLIEST), 40);
  assert.deepEqual(await readTiered(client, place, 40), filled(40, 100));
});

Deno.test("remote.storage.enable: a formerly compacted topic that becomes tiered returns all records that compaction kept", async () => {
  const cleaner = { "log.cleaner.backoff.ms": 20, "log.cleaner.min.cleanable.ratio": 0 };
  await using node = await startNode({ ...tieredNode(), ...cleaner });
  using client = await WireClient.connect(node.address);
  const compacted = {
    "cleanup.policy": "compact",
    "remote.storage.enable": "false",
    "local.retention.bytes": "-2",
  };
  await createTiered(client, place.topic, compacted);
  // Each segment ends with a batch of which compaction leaves no record.
  for (let count = 0; count < 10; count++) {
    await produceTo(client, place, batch([{ key: `key ${count}`, value: "" }]));
    await produceTo(client, place, batch([{ key: "same", value: "x".repeat(800) }]));
  }
  const kept = [0, 2, 4, 6, 8, 10, 12, 14, 16, 17, 18, 19];
  const read = async () => (await readAll(client, place)).map(({ offset }) => offset);
  await becomes(async () => (await read()).length, kept.length);
  const tiered = { "cleanup.policy": "delete", "remote.storage.enable": true, "local.retention.bytes": 1 };
  assert.equal(await setConfigs(client, place, tiered), null);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 18);
  const found = await readTiered(client, place, 0);
  assert.deepEqual(found.map((one) => parseInt(one, 10)), kept);
});

Deno.test("remote.log.copy.disable: uploads stop, and tiered records stay readable until the topic's retention deletes them", async () => {
  const folder = temporaryDirectory();
  await using node = await startNode(tieredNode(folder));
  using client = await WireClient.connect(node.address);
  await createTiered(client, place.topic);
  await fill(client, place, 5);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 40);
  const readOnly = { "remote.log.copy.disable": true, "local.retention.bytes": -2 };
  assert.equal(await setConfigs(client, place, readOnly), null);
  await fill(client, place, 5, 50);
  assert.deepEqual(await readTiered(client, place, 0), filled(0, 100));
  // That is about three of the ten segments, so that some of those must go that are on the disk only.
  assert.equal(await setConfigs(client, place, { "retention.bytes": 3_000 }), null);
  await becomes(async () => await offsetOf(client, place, EARLIEST) >= 50, true);
  await becomes(() => storedFiles(folder, ".rsm-manifest").length, 0);
  assert.equal(await offsetOf(client, place, EARLIEST), await offsetOf(client, place, EARLIEST_LOCAL));
});

Deno.test("remote.storage.url: a node that has used remote storage refuses to start when this config is unset", async () => {
  const folder = temporaryDirectory();
  const settings = { "log.dirs": temporaryDirectory() };
  {
    await using node = await startNode({ ...tieredNode(folder), ...settings });
    await until(() => storedFiles(folder, node.node.clusterId).length > 0, "the mark of the cluster");
  }
  await assert.rejects(
    startNode(settings),
    /remote\.storage\.url is not set, but .*file:\/\/.*\. Set remote\.storage\.url again/,
  );
});
