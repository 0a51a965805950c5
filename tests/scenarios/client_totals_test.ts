/** A client that pushes its metrics to several brokers (KIP-714), as a busy Java producer does. */

import assert from "node:assert/strict";
import { listConnections } from "../../src/tools/admin/access/connections.ts";
import { subscribeToClients } from "../../src/tools/admin/cluster/telemetry.ts";
// A broker loads this module at its first use, which would take real time.
import "../../src/engine/broker/telemetry/receiver.ts";
import { Cluster } from "../../src/client/cluster.ts";
import { ZERO_UUID } from "../../src/common/core/bytes/uuid.ts";
import { getTelemetrySubscriptions } from "../../src/common/protocol/messages/71_get_telemetry_subscriptions.ts";
import { pushTelemetry } from "../../src/common/protocol/messages/72_push_telemetry.ts";
import { otlp } from "../harness/telemetry.ts";
import { startApplication } from "./application.ts";
import { SmallCluster } from "./small_cluster.ts";

Deno.test("client telemetry sums a client's counters and keeps its newest gauge values after the client switches to another broker", async () => {
  const { small, options, wait } = await startApplication(new SmallCluster());
  const cluster = new Cluster(options);
  await small.until(subscribeToClients.run(cluster, { name: "all", metrics: ["*"], intervalMs: 1_000 }));
  await wait(1_000);
  const [first, second] = [await small.connect(2), await small.connect(3)];
  const subscription = await small.until(
    first.send(getTelemetrySubscriptions, { clientInstanceId: ZERO_UUID }),
  );
  const push = async (connection: typeof first, delta: number, value: number) => {
    const metrics = otlp([{ name: "errors", delta }, { name: "latency", value }]);
    await small.until(
      connection.send(pushTelemetry, { ...subscription, terminating: false, compressionType: 0, metrics }),
    );
    await wait(1_000);
    const { connections } = await small.until(listConnections.run(cluster, { metrics: true, limit: 100 }));
    return connections.flatMap(({ broker, metrics }) =>
      metrics!.map((one) => `${broker}: ${one.name} ${one.value}`)
    );
  };
  assert.deepEqual(await push(first, 5, 20), ["2: errors 5", "2: latency 20"]);
  assert.deepEqual(await push(second, 3, 10), ["3: errors 8", "3: latency 10"]);
  await wait(61_000);
  assert.deepEqual(await push(second, 1, 30), ["3: errors 9", "3: latency 30"]);
});
