/** A node whose store lacks objects, and a disk whose records have odd timestamps. */

import assert from "node:assert/strict";
import { batch } from "../../harness/batches.ts";
import { startNode } from "../../harness/node.ts";
import { bootstrapOf, temporaryDirectory } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { offsetOf, produceTo } from "../../harness/requests.ts";
import { createTiered, fill, filled, readTiered, storedFiles, tieredNode } from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

const [EARLIEST, EARLIEST_LOCAL] = [-2, -4];
const place = { topic: "orders" };

Deno.test("tiered: a remote segment whose indexes are missing is still read from its first offset, and the indexes are rebuilt", async () => {
  const folder = temporaryDirectory();
  const node = await startNode(tieredNode(folder));
  {
    await using _ = node;
    using client = await WireClient.connect(node.address);
    await createTiered(client, place.topic);
    await fill(client, place, 4);
    await until(async () => await offsetOf(client, place, EARLIEST_LOCAL) === 30, "the copies");
  }
  const indexes = storedFiles(folder, ".indexes");
  Deno.removeSync(indexes[0]!);
  await using next = await node.again();
  using client = await WireClient.connect(next.address);
  await eventually(async () => assert.equal(await offsetOf(client, place, EARLIEST), 0));
  assert.deepEqual(await readTiered(client, place, 0), filled(0, 40));
  await eventually(() => assert.deepEqual(storedFiles(folder, ".indexes"), indexes));
});

Deno.test("tiered: consumers wait at records lost from object storage until an operator accepts the loss", async () => {
  const folder = temporaryDirectory();
  await using node = await startNode({ ...tieredNode(folder), "http.listen": "127.0.0.1:0" });
  using client = await WireClient.connect(node.address);
  await createTiered(client, place.topic);
  await fill(client, place, 4);
  await until(async () => await offsetOf(client, place, EARLIEST_LOCAL) === 30, "the copies");
  Deno.removeSync(storedFiles(folder, ".log")[1]!);
  await assert.rejects(readTiered(client, place, 0), /from 10: KAFKA_STORAGE_ERROR/);
  const sluice = commands(node).run;
  const page = async (path: string) =>
    await (await fetch(`http://${bootstrapOf(node.node.httpAddress!)}${path}`)).text();
  await eventually(async () => {
    assert.match(
      (await sluice("doctor")).stdout,
      /offsets 10 to 19 of orders-0 are missing in remote storage/,
    );
    assert.match(await page("/health"), /orders-0 has lost offsets 10 to 19/);
    assert.match(await page("/metrics"), /sluice_broker_damaged_records.*first_offset="10",last_offset="19"/);
  });
  const accepted = await sluice(["topic", "accept-loss", place.topic]);
  assert.equal(accepted.code, 0, accepted.stderr);
  await eventually(async () =>
    assert.deepEqual(await readTiered(client, place, 0), [...filled(0, 10), ...filled(20, 40)])
  );
  assert.doesNotMatch((await sluice("doctor")).stdout, /wrong +(records|remote storage)/);
});

Deno.test("tiered: uploaded records with future timestamps are deleted locally", async () => {
  await using node = await startNode(tieredNode());
  using client = await WireClient.connect(node.address);
  await createTiered(client, place.topic, {
    "local.retention.bytes": "-2",
    "local.retention.ms": "100",
    "remote.copy.lag.ms": "50",
    "message.timestamp.after.max.ms": "9223372036854775807",
  });
  const timestamp = Date.now() + 365 * 86_400_000;
  for (let count = 0; count < 3; count++) {
    await produceTo(client, place, batch([{ value: String(count).padEnd(800, "."), timestamp }]));
  }
  await until(async () => await offsetOf(client, place, EARLIEST_LOCAL) === 3, "an empty disk");
  assert.deepEqual(await readTiered(client, place, 0), filled(0, 3));
});
