/**
 * The processor time of a batch with `acks=all` on three nodes, beside that of three bare replicas:
 *
 *     deno run -A scripts/bench/floor/main.ts EXECUTABLE... [--pairs N] [--scale X]
 *
 * All servers run side by side, and get the same ready-made requests in turn.
 */

import { bunPath } from "../../runtimes.ts";
import { freePort, untilListening } from "../../testing/free_ports.ts";
import { produceFrame, run } from "../shared/load.ts";
import { numberOption } from "../shared/options.ts";
import { endWithUs } from "../peers/peer.ts";
import { cpuSeconds, sleep } from "../peers/process.ts";
import { sluicePeer } from "../peers/sluice_peer.ts";
import { startNodes, withLoadTopic } from "../shared/replicated_loads.ts";
import { median, spread } from "../shared/statistics.ts";

/** Requests with one batch for each of `partitions`. `records` of 1 KB make a batch; `requests` one measurement. */
interface Load {
  readonly records: number;
  readonly partitions: number;
  readonly pipelined: number;
  readonly requests: number;
}

const MOST_PARTITIONS = 16;
const LOADS: readonly Load[] = [
  { records: 1, partitions: 1, pipelined: 1, requests: 5_000 },
  { records: 16, partitions: 1, pipelined: 1, requests: 3_000 },
  { records: 16, partitions: 1, pipelined: 5, requests: 5_000 },
  { records: 16, partitions: MOST_PARTITIONS, pipelined: 1, requests: 300 },
  { records: 256, partitions: 1, pipelined: 2, requests: 600 },
];
const WARM_UP: Load = { records: 1, partitions: 1, pipelined: 5, requests: 40_000 };
const START_MS = 30_000;
const CONNECT_MS = 1_000;

interface Server {
  readonly name: string;
  readonly port: number;
  readonly topic: string;
  /** The partitions whose leader is at `port`. */
  readonly led: readonly number[];
  readonly pids: readonly number[];
}

async function startBare(running: AsyncDisposableStack): Promise<Server> {
  const directory = await Deno.makeTempDir({ prefix: "sluice-floor-" });
  running.defer(() => Deno.remove(directory, { recursive: true }));
  const [port, followerPort] = [freePort(), freePort()];
  const start = (role: string, file: string, ...ports: number[]) => {
    const args = [
      `${import.meta.dirname}/bare_replica.mjs`,
      role,
      `${directory}/${file}`,
      ...ports.map(String),
    ];
    const child = running.use(new Deno.Command(bunPath(), { args }).spawn());
    endWithUs(child);
    return child.pid;
  };
  const leader = start("leader", "1", port, followerPort);
  await untilListening(port, START_MS);
  const followers = ["2", "3"].map((file) => start("follower", file, followerPort));
  await sleep(CONNECT_MS);
  const led = Array.from({ length: MOST_PARTITIONS }, (_, index) => index);
  return { name: "bare", port, topic: "bare", led, pids: [leader, ...followers] };
}

interface Cost {
  /** The processor time of all nodes for one batch. */
  readonly batchUs: number;
  readonly megabytesPerSecond: number;
}

async function measure({ port, topic, led, pids }: Server, load: Load): Promise<Cost> {
  const partitions = led.slice(0, load.partitions);
  const frame = produceFrame(topic, { count: load.records, size: 1000 }, { partitions, acks: -1 });
  const maxBytes = frame.length * load.requests * numberOption("scale", 1);
  const before = cpuSeconds(pids);
  const { requests, megabytesPerSecond } = await run({
    port,
    connections: 1,
    pipelined: load.pipelined,
    frame,
    seconds: 300,
    maxBytes,
  });
  return { batchUs: (cpuSeconds(pids) - before) * 1e6 / requests / partitions.length, megabytesPerSecond };
}

async function compare(servers: readonly Server[]): Promise<void> {
  for (const server of servers) await measure(server, WARM_UP);
  for (const load of LOADS) {
    const costs = servers.map((): Cost[] => []);
    for (let round = 0; round < numberOption("pairs", 5); round++) {
      for (const [index, server] of servers.entries()) costs[index]!.push(await measure(server, load));
    }
    console.log(`${load.partitions} x ${load.records} KB a request, ${load.pipelined} in flight`);
    for (const [index, own] of costs.entries()) {
      const ratio = spread(own.map(({ batchUs }, round) => batchUs / costs[0]![round]!.batchUs));
      const us = median(own.map(({ batchUs }) => batchUs));
      const rate = median(own.map(({ megabytesPerSecond }) => megabytesPerSecond));
      const figures = `${us.toFixed(0)} µs a batch, ${(us / load.records).toFixed(1)} s a GB, ${
        rate.toFixed(0)
      } MB/s`;
      console.log(`  ${servers[index]!.name}: ${figures}, ratio of processor time ${ratio}`);
    }
  }
}

/** Starts a cluster with a topic for each of `executables`, and compares them when all are ready. */
async function withClusters(
  [executable, ...others]: readonly string[],
  servers: readonly Server[],
): Promise<void> {
  if (executable === undefined) return await compare(servers);
  await using nodes = await startNodes(await sluicePeer({ form: "executable", executable }), 3);
  await withLoadTopic(nodes, { partitions: 3 * MOST_PARTITIONS }, ({ name: topic, leaderPorts }) => {
    const pids = nodes.processes.map(({ pid }) => pid);
    const port = leaderPorts[0]!;
    const led = [...leaderPorts.keys()].filter((partition) => leaderPorts[partition] === port);
    return withClusters(others, [...servers, { name: executable, port, topic, led, pids }]);
  });
}

{
  await using running = new AsyncDisposableStack();
  await withClusters(Deno.args.filter((word) => word.includes("/")), [await startBare(running)]);
}
Deno.exit(0);
