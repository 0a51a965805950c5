/** Remote storage in a cluster: whoever leads finds what others have copied, and followers need no store. */

import assert from "node:assert/strict";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { becomes, until } from "../../harness/eventually.ts";
import { startNodes } from "../../harness/node.ts";
import { check, offsetOf, untilLed } from "../../harness/requests.ts";
import { fill, filled, readTiered, storedFiles, tieredNode } from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

const [EARLIEST, EARLIEST_LOCAL] = [-2, -4];
const place = { topic: "orders" };

Deno.test("tiered: across leader changes, every record stays readable and is uploaded once", async () => {
  const folder = temporaryDirectory();
  await using cluster = await startNodes(3, tieredNode(folder));
  const leader = async () => {
    const leaderOf = () =>
      cluster.nodes.map((node) => node.image().topics.byName.get(place.topic)?.partitions[0]?.leader ?? -1);
    await until(() => new Set(leaderOf().slice(-1)).size === 1 && leaderOf().at(-1)! > 0, "a leader");
    return cluster.nodes[leaderOf().at(-1)! - 1]!;
  };
  using admin = await WireClient.connect(cluster.nodes[0]!.address);
  const { topics } = await admin.send(createTopics, 7, {
    topics: [{
      name: place.topic,
      numPartitions: -1,
      replicationFactor: -1,
      // The last node never leads, so that it can tell who does.
      assignments: [{ partitionIndex: 0, brokerIds: [1, 2, 3] }],
      configs: Object.entries({
        "remote.storage.enable": "true",
        "internal.segment.bytes": "1000",
        "local.retention.bytes": "1",
      }).map(([name, value]) => ({ name, value })),
    }],
    timeoutMs: 10_000,
    validateOnly: false,
  });
  check("create a topic", topics[0]!.errorCode, topics[0]!.errorMessage);
  const first = await leader();
  assert.equal(first, cluster.nodes[0]);
  {
    using client = await WireClient.connect(first.address);
    await untilLed(client, place.topic);
    await fill(client, place, 10);
    await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 90);
  }
  await first.node.stop();
  await until(async () => await leader() === cluster.nodes[1], "another leader");
  using client = await WireClient.connect(cluster.nodes[1]!.address);
  await untilLed(client, place.topic);
  await becomes(() => offsetOf(client, place, EARLIEST), 0);
  assert.deepEqual(await readTiered(client, place, 0), filled(0, 100));
  await fill(client, place, 10, 100);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 190);
  assert.deepEqual(await readTiered(client, place, 0), filled(0, 200));
  assert.equal(storedFiles(folder, ".rsm-manifest").length, 19);
});
