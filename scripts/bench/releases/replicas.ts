/**
 * The processor time of a replicated batch, in pairs of executables:
 *
 *     deno run -A scripts/bench/releases/replicas.ts OLD NEW... [--pairs N] [--warm-up N] [--only WORD]
 *
 * Each executable is compared with the one before it. With only one, compares three replicas with one node. Needs kcat.
 */

import { median } from "../peers/figures.ts";
import { cpuSeconds } from "../peers/process.ts";
import { sluicePeer } from "../peers/sluice_peer.ts";
import { numberOption, option } from "../shared/options.ts";
import {
  type Nodes,
  type ReplicatedLoad,
  replicatedLoads,
  startNodes,
  withLoadTopic,
} from "../shared/replicated_loads.ts";
import { spread } from "../shared/statistics.ts";

/** Unmeasured rounds, after which the JIT has compiled most of the code. */
const WARM_UP_ROUNDS = 3;

const executables = Deno.args.filter((word) => word.includes("/"));
if (executables.length === 0) {
  console.error("replicas: missing executable; expected at least one path");
  Deno.exit(2);
}

/** Returns the processor time of all nodes for one batch, in microseconds. */
function measure(nodes: Nodes, load: ReplicatedLoad): Promise<number> {
  const pids = nodes.processes.map(({ pid }) => pid);
  return withLoadTopic(nodes, load, async (topic) => {
    const before = cpuSeconds(pids);
    const batches = await load.send(topic, load.batches);
    return (cpuSeconds(pids) - before) * 1e6 / batches;
  });
}

async function compare(sides: readonly Nodes[], load: ReplicatedLoad): Promise<void> {
  const costs = sides.map((): number[] => []);
  for (let round = -numberOption("warm-up", WARM_UP_ROUNDS); round < numberOption("pairs", 5); round++) {
    const order = [...sides.entries()];
    for (const [index, nodes] of round % 2 === 0 ? order : order.reverse()) {
      const cost = await measure(nodes, load);
      if (round >= 0) costs[index]!.push(cost);
    }
  }
  console.log(load.name);
  for (const [index, own] of costs.entries()) {
    const before = costs[index - 1];
    const ratio = before === undefined
      ? ""
      : `, ratio ${spread(own.map((cost, round) => cost / before[round]!))}`;
    const name = executables.length === 1 ? ["one node", "three replicas"][index] : executables[index];
    console.log(`  ${name}: ${median(own).toFixed(0)} µs a batch${ratio}`);
  }
}

{
  await using running = new AsyncDisposableStack();
  const start = async (executable: string, count: 1 | 3) =>
    running.use(await startNodes(await sluicePeer({ form: "executable", executable }), count));
  const sides = executables.length === 1 ? [await start(executables[0]!, 1)] : [];
  for (const executable of executables) sides.push(await start(executable, 3));
  for (const load of replicatedLoads) {
    if (load.name.includes(option("only") ?? "")) await compare(sides, load);
  }
}
Deno.exit(0);
