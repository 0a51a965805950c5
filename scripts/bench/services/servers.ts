/** Starts the two kinds of cluster that serve the load of many small services. */

import { createMissingTopics } from "../../../src/client/admin/topics.ts";
import { clientOf } from "../../../tests/harness/client.ts";
import { bunPath } from "../../runtimes.ts";
import { freePort, untilListening } from "../../testing/free_ports.ts";
import { spawnPeer } from "../peers/peer.ts";
import { untilBrokers } from "../peers/probe.ts";

const NODES = [0, 1, 2];
const PARTITIONS = 6;
const START_MS = 60_000;

/** Three running nodes. */
export interface Servers extends AsyncDisposable {
  readonly port: number;
  readonly pids: readonly number[];
  readonly metricsPorts: readonly number[];
}

interface NodePorts {
  readonly client: number[];
  readonly peer: number[];
  readonly metrics: number[];
}

async function start(
  commandOf: (node: number, directory: string, ports: NodePorts) => string[],
  untilReady: (port: number) => Promise<unknown>,
): Promise<Servers> {
  await using stack = new AsyncDisposableStack();
  const directory = await Deno.makeTempDir({ prefix: "sluice-services-" });
  stack.defer(() => Deno.remove(directory, { recursive: true }));
  const newPorts = () => NODES.map(() => freePort());
  const ports = { client: newPorts(), peer: newPorts(), metrics: newPorts() };
  const pids = NODES.map((node) => {
    const own = `${directory}/${node}`;
    Deno.mkdirSync(own);
    const process = spawnPeer(commandOf(node, own, ports), {
      port: ports.client[node]!,
      logFile: `${own}.log`,
    });
    stack.defer(() => process.kill());
    return process.pid;
  });
  for (const port of ports.client) await untilReady(port);
  const running = stack.move();
  return {
    port: ports.client[0]!,
    pids,
    metricsPorts: ports.metrics,
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}

export function startBare(): Promise<Servers> {
  return start((node, directory, { client, peer, metrics }) => [
    bunPath(),
    `${import.meta.dirname}/bare_node.mjs`,
    ...[node, directory, metrics[node], client, peer].map(String),
  ], (port) => untilListening(port, START_MS));
}

/** Starts three nodes of an executable, and creates the topics of the services. */
export async function startSluice(executable: string, services: number): Promise<Servers> {
  const servers = await start((node, directory, { client, peer, metrics }) => [
    ...[executable, "broker", "--node-id", String(node + 1), "--data-dir", directory],
    ...["--listen", `127.0.0.1:${client[node]}`, "--http", `127.0.0.1:${metrics[node]}`],
    ...["--controllers", peer.map((port, at) => `${at + 1}@127.0.0.1:${port}`).join(",")],
    ...["--set", "min.insync.replicas=2"],
  ], (port) => untilBrokers(port, NODES.length, START_MS));
  using cluster = clientOf([{ host: "127.0.0.1", port: servers.port }]);
  const topics = Array.from({ length: services }, (_, service) => ({
    name: `service-${service}`,
    partitions: PARTITIONS,
    replicationFactor: NODES.length,
    configs: [],
  }));
  await createMissingTopics(cluster, topics);
  return servers;
}
