/** A node for analyses: it only reads the remote storage of a cluster that goes on writing. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import { batch } from "../../harness/batches.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { mockBucket } from "../../harness/bucket_mock.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import { createTopic, offsetOf, tryProduce } from "../../harness/requests.ts";
import { bucketConfigs } from "../../harness/s3_server.ts";
import {
  createTiered,
  deleteBelow,
  fill,
  filled,
  readTiered,
  storedFiles,
  tieredNode,
} from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

const [EARLIEST, LATEST] = [-2, -1];
const place = { topic: "orders" };

/** A cluster with 20 records in its store, and the configs of a node that reads them there. */
async function startOwner() {
  const folder = temporaryDirectory();
  const node = await startNode({ ...tieredNode(folder), "remote.storage.backup.interval.ms": 20 });
  using writer = await WireClient.connect(node.address);
  await createTiered(writer, "orders");
  await fill(writer, place, 3);
  await until(() => storedFiles(folder, ".rsm-manifest").length === 2, "the closed segments");
  await until(
    () =>
      storedFiles(`${folder}/backup`, "").some((one) =>
        one.endsWith(".checkpoint") && Deno.readTextFileSync(one).includes("orders")
      ),
    "the metadata",
  );
  return { owner: node, folder, settings: { ...tieredNode(folder), "remote.storage.read.only": true } };
}

Deno.test("read-only: a read-only node serves the records that another cluster uploads, and refuses writes with POLICY_VIOLATION", async () => {
  const { owner, folder, settings } = await startOwner();
  await using _ = owner;
  using writer = await WireClient.connect(owner.address);
  await using reader = await startNode(settings);
  using client = await WireClient.connect(reader.address);
  await eventually(async () => assert.equal(await offsetOf(client, place, EARLIEST), 0));
  assert.deepEqual(await readTiered(client, place, 0), filled(0, 20));

  await fill(writer, place, 4, 30);
  await until(async () => await offsetOf(client, place, LATEST) === 60, "the next segments");
  assert.deepEqual(await readTiered(client, place, 0), filled(0, 60));
  const refused = await tryProduce(client, place, batch([{ value: "mine" }]));
  assert.equal(refused.errorCode, ErrorCode.POLICY_VIOLATION);
  assert.match(
    refused.errorMessage!,
    /is read-only: this node serves it from the remote storage of another cluster/,
  );
  assert.equal(storedFiles(folder, ".rsm-manifest").length, 6);
});

Deno.test("read-only: a node stopped for longer than the retention resumes at the first tiered offset", async () => {
  const { owner, folder, settings } = await startOwner();
  await using _ = owner;
  using writer = await WireClient.connect(owner.address);
  const ownSettings = { ...settings, "log.dirs": temporaryDirectory() };
  const latestIs = async (address: Address, offset: number) => {
    using client = await WireClient.connect(address);
    await until(async () => await offsetOf(client, place, LATEST) === offset, `the end at ${offset}`);
  };
  {
    await using reader = await startNode(ownSettings);
    await latestIs(reader.address, 20);
  }
  await fill(writer, place, 4, 30);
  await until(() => storedFiles(folder, ".rsm-manifest").length === 6, "the next segments");
  await deleteBelow(writer, "orders", 50);
  await until(() => storedFiles(folder, ".rsm-manifest").length === 1, "the removal of the others");
  await using reader = await startNode(ownSettings);
  await latestIs(reader.address, 60);
  using client = await WireClient.connect(reader.address);
  assert.deepEqual(await readTiered(client, place, 50), filled(50, 60));
});

Deno.test("read-only: an idle node polls object storage without repeating a list request for each partition", async () => {
  const lists: string[] = [];
  await using bucket = mockBucket({
    pageEntries: 1_000,
    difference(request, serve) {
      if (request.key === "") lists.push(request.query.get("prefix")!);
      return serve(request);
    },
  });
  const settings = { ...tieredNode(""), ...bucketConfigs(bucket), "remote.storage.backup.interval.ms": 20 };
  {
    await using owner = await startNode(settings);
    using writer = await WireClient.connect(owner.address);
    await createTopic(writer, "orders", { partitions: 20, configs: { "remote.storage.enable": "true" } });
    const hasTopic = (bytes: Uint8Array) => new TextDecoder().decode(bytes).includes("orders");
    await until(() => [...bucket.objects.values()].some(hasTopic), "the metadata");
  }
  await using _ = await startNode({ ...settings, "remote.storage.read.only": true });
  lists.length = 0;
  await until(() => lists.filter((prefix) => prefix.endsWith(".changes/")).length >= 20, "20 turns");
  const ofPartitions = lists.filter((prefix) => prefix.includes("/orders-"));
  assert.equal(ofPartitions.length, new Set(ofPartitions).size);
});
