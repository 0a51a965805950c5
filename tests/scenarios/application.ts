/** An application with `sluice/client` beside a simulated cluster. */

import { silentLogger } from "../../src/common/core/logger.ts";
import type { ClientAccess } from "../../src/package/client/access.ts";
import { connectWith } from "../../src/package/client/client.ts";
import type { ClientEvent } from "../../src/package/client/index.d.cts";
import { SINGLE_NODE, SmallCluster } from "./small_cluster.ts";

export const SMALL_INTERNAL_TOPICS = {
  "offsets.topic.num.partitions": 1,
  "share.coordinator.state.topic.num.partitions": 1,
  "transaction.state.log.num.partitions": 1,
};

/** Starts a cluster, by default a single node, and connects a client to it. */
export async function startApplication(small = new SmallCluster(SMALL_INTERNAL_TOPICS, SINGLE_NODE)) {
  const admin = await small.start();
  const { platform } = small.world.addMachine("10.0.3.1").boot();
  const events: ClientEvent[] = [];
  const warnings: string[] = [];
  const cluster = {
    ...platform,
    clientId: "application",
    softwareVersion: "1",
    requestTimeoutMs: 30_000,
    connectTimeoutMs: 10_000,
    bootstrap: small.cluster.addresses,
    logger: { ...silentLogger, warn: (message: string) => void warnings.push(message) },
  };
  const onEvent = (event: ClientEvent) => void events.push(event);
  const kafka = await small.until(
    connectWith({ cluster, settings: {} as ClientAccess["settings"] }, { onEvent }),
  );
  const node = small.cluster.node(3)!;
  return {
    small,
    admin,
    options: cluster,
    kafka,
    node,
    events,
    warnings,
    /** For the application's code; the test itself lets time pass with `wait`. */
    sleep: (ms: number) => platform.timers.sleep(ms),
    wait: (ms: number) => small.world.runFor(ms * 1000),
    results: () => events.flatMap((event) => event.type === "job.ended" ? event.result : []),
    async stopNode() {
      node.stop();
      await small.reach(() => node.state === "down");
    },
    async startNode() {
      node.start();
      await small.reach(() => small.cluster.areUp);
    },
  };
}
