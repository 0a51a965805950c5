/**
 * The processor time of a batch with `acks=all` on three nodes, beside that of three bare replicas:
 *
 *     deno run -A scripts/bench/floor/main.ts EXECUTABLE... [--pairs N]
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

/** The records of 1 KB in a batch, the batches in flight, and the batches of one measurement. */
const LOADS = [[1, 1, 5_000], [16, 1, 3_000], [16, 5, 5_000]] as const;
const WARM_UP = [1, 5, 40_000] as const;
const START_MS = 30_000;
const CONNECT_MS = 1_000;

interface Server {
  readonly name: string;
  readonly port: number;
  readonly topic: string;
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
  return { name: "bare", port, topic: "bare", pids: [leader, ...followers] };
}

/** Returns the processor time of all nodes for one batch, in microseconds. */
async function measure(
  { port, topic, pids }: Server,
  [count, pipelined, batches]: readonly number[],
): Promise<number> {
  const frame = produceFrame(topic, { count: count!, size: 1000 }, { acks: -1 });
  const before = cpuSeconds(pids);
  const load = {
    port,
    connections: 1,
    pipelined: pipelined!,
    frame,
    seconds: 300,
    maxBytes: frame.length * batches!,
  };
  const { requests } = await run(load);
  return (cpuSeconds(pids) - before) * 1e6 / requests;
}

async function compare(servers: readonly Server[]): Promise<void> {
  for (const server of servers) await measure(server, WARM_UP);
  for (const load of LOADS) {
    const costs = servers.map((): number[] => []);
    for (let round = 0; round < numberOption("pairs", 5); round++) {
      for (const [index, server] of servers.entries()) costs[index]!.push(await measure(server, load));
    }
    console.log(`${load[0]} KB, ${load[1]} in flight`);
    for (const [index, own] of costs.entries()) {
      const ratio = spread(own.map((cost, round) => cost / costs[0]![round]!));
      console.log(`  ${servers[index]!.name}: ${median(own).toFixed(0)} µs a batch, ratio ${ratio}`);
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
  await withLoadTopic(nodes, { partitions: 1 }, ({ name: topic, leaderPorts }) => {
    const pids = nodes.processes.map(({ pid }) => pid);
    return withClusters(others, [...servers, { name: executable, port: leaderPorts[0]!, topic, pids }]);
  });
}

{
  await using running = new AsyncDisposableStack();
  await withClusters(Deno.args.filter((word) => word.includes("/")), [await startBare(running)]);
}
Deno.exit(0);
