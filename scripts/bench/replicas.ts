/**
 * The processor time of a replicated batch, in pairs of two executables:
 *
 *     deno run -A scripts/bench/replicas.ts OLD NEW [--pairs N] [--only WORD]
 *
 * With one executable, compares three replicas with one node. Needs kcat.
 */

import { median } from "./peers/figures.ts";
import { cpuSeconds } from "./peers/process.ts";
import { sluicePeer } from "./peers/sluice_peer.ts";
import { numberOption, option } from "./options.ts";
import {
  type Nodes,
  type ReplicatedLoad,
  replicatedLoads,
  startNodes,
  withLoadTopic,
} from "./replicated_loads.ts";
import { spread } from "./statistics.ts";

/** Unmeasured rounds, after which the JIT has compiled most of the code. */
const WARM_UP_ROUNDS = 3;

const [first, second] = Deno.args.filter((word) => word.includes("/"));
if (first === undefined) {
  console.error("replicas: missing executable; expected the path of one, or of an old and a new one");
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

async function compare(left: Nodes, right: Nodes): Promise<void> {
  for (const load of replicatedLoads.filter(({ name }) => name.includes(option("only") ?? ""))) {
    const pairs: (readonly [number, number])[] = [];
    for (let round = -numberOption("warm-up", WARM_UP_ROUNDS); round < numberOption("pairs", 5); round++) {
      const isSwapped = round % 2 !== 0;
      const one = await measure(isSwapped ? right : left, load);
      const other = await measure(isSwapped ? left : right, load);
      if (round >= 0) pairs.push(isSwapped ? [other, one] : [one, other]);
    }
    const [a, b] = [0, 1].map((side) => median(pairs.map((pair) => pair[side]!)).toFixed(0));
    console.log(
      `${load.name.padEnd(32)} ${a} and ${b} µs a batch, ratio ${spread(pairs.map(([a, b]) => b / a))}`,
    );
  }
}

const peerOf = (executable: string) => sluicePeer({ form: "executable", executable });
{
  await using left = await startNodes(await peerOf(first), second === undefined ? 1 : 3);
  await using right = await startNodes(await peerOf(second ?? first), 3);
  await compare(left, right);
}
Deno.exit(0);
