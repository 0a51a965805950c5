/** Runs the cluster of `startBroker({ brokers })`. It is the cluster of `sluice demo --fixture`. */

import type { ClusterOptions, RunningCluster, RunningNode } from "./index.d.cts";
import { DemoCluster } from "../node/local_cluster/demo_cluster.ts";
import { encodeUtf8 } from "../common/core/bytes/bytes.ts";
import { UsageError } from "../common/core/errors.ts";
import { checkOptions, checkValue } from "../common/core/input/options.ts";
import { integer, TEXT } from "../common/core/input/rules.ts";
import { currentPlatform, currentProcess } from "../common/platform/adapters/current.ts";
import { formatAddress } from "../common/platform/network/address.ts";
import { brokerAdmin } from "./broker_admin.ts";
import { PARTITION, throwPublic } from "./client/calls.ts";

export async function startCluster(options: ClusterOptions): Promise<RunningCluster> {
  const { brokers, apply, log = false } = options;
  const [platform, process] = await Promise.all([currentPlatform(), currentProcess()]);
  if (platform.startHelper === undefined) {
    throw new UsageError("startBroker: brokers needs the permission to start child processes");
  }
  const given = { ...typeof log === "string" && { "logging.level": log }, ...options.configs };
  const configs = Object.fromEntries(Object.entries(given).map(([name, value]) => [name, String(value)]));
  const cluster = new DemoCluster(
    { brokers, mode: "fixture", configs, apply },
    {
      platform,
      startCommand: platform.startHelper,
      onLog(id, line) {
        if (typeof log === "function") log(`node ${id} ${line}`);
        else if (log !== false) process.stderr.writeNow(encodeUtf8(`node ${id} ${line}\n`));
      },
    },
  );
  try {
    const http = await cluster.listen({ host: "127.0.0.1", port: 0 });
    await cluster.start();
    return handleOf(cluster, `http://${formatAddress(http)}`);
  } catch (error) {
    await cluster.end();
    throw error;
  }
}

function handleOf(cluster: DemoCluster, schemaRegistry: string): RunningCluster {
  const { nodes, bootstrap } = cluster;
  const nodeId = integer(1, nodes.length);
  const running = () => {
    if (cluster.isEnded) throw new UsageError("the cluster is stopped");
    return cluster;
  };
  const run = async (id: number, action: "stop" | "kill" | "start" | "restart") =>
    await running().supervisor.run(id, action);
  const node = (id: number): RunningNode => {
    checkValue("node: the id", id, nodeId);
    return {
      id,
      bootstrap: formatAddress(nodes[id - 1]!.client),
      stop: () => run(id, "stop"),
      kill: () => run(id, "kill"),
      start: () => run(id, "start"),
      restart: () => run(id, "restart"),
    };
  };
  const stop = () => cluster.end();
  return {
    ...nodes[0]!.client,
    bootstrap,
    clusterId: nodes[0]!.clusterId,
    schemaRegistry,
    admin: brokerAdmin(() => running().connect()),
    node,
    async moveLeader(topic, options = {}) {
      checkValue("moveLeader: the topic", topic, TEXT);
      checkOptions("moveLeader", options, { partition: PARTITION, to: nodeId });
      const { partition = 0, to } = options;
      return await running().moveLeader({ topic, partition, to }).catch(throwPublic);
    },
    restart: async () => await running().supervisor.restart(),
    stop,
    [Symbol.asyncDispose]: stop,
  };
}
