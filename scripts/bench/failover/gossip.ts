/**
 * Gossip under virtual time: `deno run -A scripts/bench/failover/gossip.ts [--minutes N]`. How soon everybody who acts on it
 * knows of a frozen node, how many healthy nodes are taken for dead in N minutes with delays, 5% loss and pauses of
 * 300 ms, and what it costs each node of a large cluster.
 */

import { GossipWorld } from "../../../tests/harness/gossip_world.ts";
import { numberOption } from "../shared/options.ts";

const minutes = numberOption("minutes", 100);
/** What UDP, IP and the code that proves who has sent it add to a datagram. */
const OVERHEAD_BYTES = 8 + 20 + 16;

function quantiles(values: readonly number[]): string {
  const sorted = values.toSorted((one, other) => one - other);
  const of = (part: number) => Math.round(sorted[Math.ceil(part * sorted.length) - 1]!);
  return `p50 ${of(0.5)} ms, p90 ${of(0.9)} ms, max ${of(1)} ms`;
}

function detection(nodes: number, rounds: number): string {
  const times: number[] = [];
  for (let seed = 1; seed <= rounds; seed++) {
    const world = new GossipWorld({ nodes, seed, loss: 0.01 });
    world.run(nodes * 250 + 2000 + world.prng.below(400));
    const victim = world.ids.at(-1)!;
    const frozenMs = world.nowMs;
    world.pause(victim, 60_000);
    world.run(5_000);
    const found = world.beliefs.filter((one) =>
      one.of === victim && one.standing === "dead" && one.by <= Math.min(3, nodes - 1) && one.atMs > frozenMs
    );
    times.push(
      found.length < Math.min(3, nodes - 1) ? 5_000 : Math.max(...found.map((one) => one.atMs)) - frozenMs,
    );
  }
  return quantiles(times);
}

function mistakes(nodes: number): { dead: number; suspected: number; pauses: number } {
  const world = new GossipWorld({ nodes, seed: 7, loss: 0.05, delayMs: [0.2, 20] });
  let pauses = 0;
  let dead = 0;
  let suspected = 0;
  for (let minute = 0; minute < minutes; minute++) {
    for (let second = 0; second < 60; second += 2) {
      world.at(world.nowMs + second * 1000 + world.prng.below(1700), () => {
        world.pause(world.ids[world.prng.below(nodes)]!, 300);
        pauses++;
      });
    }
    world.run(60_000);
    dead += world.beliefs.filter(({ standing }) => standing === "dead").length;
    suspected += world.beliefs.filter(({ standing }) => standing === "suspect").length;
    world.beliefs.length = 0;
  }
  return { dead, suspected, pauses };
}

for (const nodes of [2, 3, 5, 30, 100]) {
  console.log(
    `${nodes} nodes, one freezes: the controllers know after ${detection(nodes, nodes > 10 ? 40 : 400)}`,
  );
}
for (const nodes of [3, 5]) {
  const { dead, suspected, pauses } = mistakes(nodes);
  console.log(
    `${nodes} nodes, ${minutes} minutes, 5% loss, delays to 20 ms, ${pauses} pauses of 300 ms: ` +
      `${dead} times taken for dead, ${suspected} times suspected`,
  );
}
const world = new GossipWorld({ nodes: 100, loss: 0.001 });
const startMs = performance.now();
world.run(60_000);
const nodeSeconds = 60 * 100;
const { bytes, datagrams } = world.sentBy(50);
const perSecond = (bytes + datagrams * OVERHEAD_BYTES) / 60;
console.log(
  `100 nodes: each sends ${Math.round(perSecond)} bytes and ${
    (datagrams / 60).toFixed(1)
  } datagrams a second, and ` +
    `takes ${Math.round((performance.now() - startMs) * 1000 / nodeSeconds)} us a second for its rules`,
);
