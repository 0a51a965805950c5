/** Leaders forward batches to the followers that are in step, and the others fetch. */

import assert from "node:assert/strict";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { batch } from "../../harness/batches.ts";
import { startCluster } from "../../harness/broker.ts";
import { eventually } from "../../harness/eventually.ts";
import { Scrape } from "../../harness/metrics.ts";
import { produceTo, untilLed } from "../../harness/requests.ts";

Deno.test("with replica.forwarding.enable, the leader pushes records to a follower, also after that follower restarts", async () => {
  await using cluster = await startCluster({
    form: "controllers",
    node: (id) => ({ http: "127.0.0.1:0", configs: { "replica.forwarding.enable": id !== 3 } }),
  });
  const wire = await cluster.connect(1);
  const topics = [{
    name: "flow",
    numPartitions: -1,
    replicationFactor: -1,
    configs: [],
    assignments: [{ partitionIndex: 0, brokerIds: [1, 2, 3] }],
  }];
  await eventually(async () => {
    const response = await wire.send(createTopics, 7, { topics, timeoutMs: 30_000, validateOnly: false });
    assert.equal(response.topics[0]!.errorCode, 0);
  });
  await untilLed(wire, "flow");
  const metric = async (id: number, name: string, labels: Readonly<Record<string, string>>) =>
    (await Scrape.of(cluster.node(id).httpUrl)).value(name, labels) ?? 0;
  let sent = 0;
  /** Each batch waits for both followers, so each follower acknowledges each one in a request of its own. */
  const forwardsOneOfTwo = () =>
    eventually(async () => {
      const requests = () =>
        Promise.all(["Forward", "Fetch"].map((api) => metric(1, "sluice_requests_total", { api })));
      const before = await requests();
      for (let left = 100; left > 0; left--, sent++) {
        await produceTo(wire, { topic: "flow" }, batch(["record"]));
      }
      const [forwards, fetches] = (await requests()).map((count, index) => count - before[index]!);
      assert.ok(
        forwards! >= 100 && forwards! < 200 && fetches! >= 100,
        `${forwards} forwards, ${fetches} fetches`,
      );
    });
  await forwardsOneOfTwo();
  await cluster.stop(2);
  await produceTo(wire, { topic: "flow" }, batch(["missed"]));
  await cluster.start(2);
  await forwardsOneOfTwo();
  for (const id of cluster.ids) {
    await eventually(async () =>
      assert.ok(await metric(id, "sluice_partition_high_watermark", { topic: "flow" }) > sent, `broker ${id}`)
    );
  }
  wire.close();
});
