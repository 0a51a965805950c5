// What `sluice cluster handover` refuses. That Kafka takes what it has prepared is tested in tests/interop/tiered.

import assert from "node:assert/strict";
import { startNode } from "../../harness/node.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
import { createTopic, offsetOf } from "../../harness/requests.ts";
import { createTiered, fill, storedFiles, tieredNode } from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

/** A running node whose topic has offsets 0 to 29 in a folder only. */
async function startFilled({ hasCatalogue = true } = {}) {
  const directory = temporaryDirectory();
  const folder = temporaryDirectory();
  const node = await startNode({ ...tieredNode(folder), "log.dirs": directory });
  using client = await WireClient.connect(node.address);
  if (hasCatalogue) await createTopic(client, "__remote_log_metadata", { partitions: 2 });
  await createTiered(client, "orders");
  await fill(client, { topic: "orders" }, 4);
  await becomes(() => offsetOf(client, { topic: "orders" }, -4), 30);
  const handOver = (from = folder) =>
    runCommand(["cluster", "handover", directory, "--from", `file://${from}`]);
  const assertRefused = async (reason: RegExp, from = folder) => {
    const { code, stderr } = await handOver(from);
    assert.notEqual(code, 0);
    assert.match(stderr, reason);
  };
  return { node, directory, folder, handOver, assertRefused };
}

Deno.test("handover: handing over to Kafka is refused for a running or uncleanly stopped node, and for another cluster's storage", async () => {
  const { node, directory, handOver, assertRefused } = await startFilled();
  await assertRefused(/a node is using .*: stop it first/);
  await node[Symbol.asyncDispose]();
  await assertRefused(/the remote storage does not belong to cluster/, temporaryDirectory());
  assert.match(
    (await handOver()).stdout,
    /^orders-0: offsets 0 to 29 are in remote storage\nKafka can start now/,
  );
  Deno.removeSync(`${directory}/.kafka_cleanshutdown`);
  await assertRefused(/was not shut down cleanly/);
});

Deno.test("handover: if __remote_log_metadata is missing, the refusal prints the command that creates the topic", async () => {
  const { node, assertRefused } = await startFilled({ hasCatalogue: false });
  await node[Symbol.asyncDispose]();
  await assertRefused(/sluice topic create __remote_log_metadata --partitions 50/);
});

Deno.test("handover: an unreadable manifest or an offset gap is refused, and nothing is written to __remote_log_metadata", async () => {
  const { node, directory, folder, assertRefused } = await startFilled();
  await node[Symbol.asyncDispose]();
  const second = storedFiles(folder, ".rsm-manifest")[1]!;
  Deno.writeTextFileSync(second, "{}");
  await assertRefused(/0010-.*rsm-manifest: cannot read manifest/);
  Deno.removeSync(second);
  await assertRefused(/offsets 10 to 19 of orders-0 are missing from both remote storage and the disk/);
  const catalogue = storedFiles(directory, ".log").filter((path) => path.includes("__remote_log_metadata"));
  assert.deepEqual(catalogue.map((path) => Deno.statSync(path).size), [0, 0]);
});
