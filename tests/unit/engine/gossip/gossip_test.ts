import assert from "node:assert/strict";
import { sum } from "../../../../src/common/core/collections/lists.ts";
import { nodeId } from "../../../../src/common/core/ids.ts";
import { Gossip } from "../../../../src/engine/gossip/gossip.ts";
import { GossipWorld } from "../../../harness/gossip_world.ts";

const SETTLED_MS = 3_000;

function deadIn(world: GossipWorld): number {
  return world.beliefs.filter(({ standing }) => standing === "dead").length;
}

/** When each of the first nodes knew that the last one is dead, after what `strike` does to it. */
function detection(world: GossipWorld, strike: (victim: number) => void): number[] {
  world.run(SETTLED_MS + world.ids.length * 250);
  const victim = world.ids.at(-1)!;
  const startMs = world.nowMs;
  strike(victim);
  world.run(4_000);
  return world.ids.slice(0, Math.min(3, world.ids.length - 1)).map((id) => {
    const found = world.beliefs.find((one) => one.by === id && one.of === victim && one.standing === "dead");
    return found === undefined ? Infinity : found.atMs - startMs;
  });
}

for (const nodes of [2, 3, 5, 60]) {
  Deno.test(`gossip: a frozen node among ${nodes} is declared dead in about a second`, () => {
    for (let seed = 1; seed <= 10; seed++) {
      const world = new GossipWorld({ nodes, seed, loss: 0.01 });
      const times = detection(world, (victim) => world.pause(nodeId(victim), 60_000));
      assert.ok(Math.max(...times) < 1_600, `seed ${seed}: ${times.join()}`);
    }
  });
}

Deno.test("gossip: a node that can only send, or only receive, is declared dead within 1.6 s", () => {
  for (const isDeaf of [true, false]) {
    const world = new GossipWorld({ nodes: 4, seed: 3 });
    const times = detection(world, (victim) => {
      world.passes = (from, to) => (isDeaf ? to : from) !== victim;
    });
    assert.ok(Math.max(...times) < 1_600, `${isDeaf}: ${times.join()}`);
  }
});

Deno.test("gossip: no node is declared dead when only the link between two of three nodes fails (SWIM section 3.1)", () => {
  const world = new GossipWorld({ nodes: 3, seed: 5 });
  world.run(SETTLED_MS);
  world.passes = (from, to) => !(from === 1 && to === 3) && !(from === 3 && to === 1);
  world.run(60_000);
  assert.equal(deadIn(world), 0);
});

Deno.test("gossip: an isolated node is declared dead, and never declares any other node dead", () => {
  for (const nodes of [3, 4, 7]) {
    const world = new GossipWorld({ nodes, seed: 5 });
    world.run(SETTLED_MS);
    world.passes = (from, to) => from !== 1 && to !== 1;
    world.run(20_000);
    assert.deepEqual(
      [...new Set(world.beliefs.filter((one) => one.standing === "dead").map((one) => one.of))],
      [1],
    );
  }
});

Deno.test("gossip: a node that has been unreachable since startup is neither suspected nor declared dead", () => {
  const world = new GossipWorld({ nodes: 4, seed: 8 });
  world.passes = (from, to) => from !== 4 && to !== 4;
  world.run(60_000);
  assert.deepEqual(world.beliefs.filter((one) => one.standing !== "alive"), []);
  assert.equal(world.standingOf(1, 4), null);
  assert.equal(world.standingOf(1, 2), "alive");
});

Deno.test("gossip: healthy nodes are not declared dead with 5% loss, delays and pauses of 300 ms", () => {
  for (const nodes of [2, 3, 6]) {
    const world = new GossipWorld({ nodes, seed: nodes, loss: 0.05, delayMs: [0.2, 20] });
    for (let atMs = 1_000; atMs < 300_000; atMs += 1_000) {
      world.at(atMs + world.prng.below(600), () => world.pause(world.ids[world.prng.below(nodes)]!, 300));
    }
    world.run(300_000);
    assert.equal(deadIn(world), 0);
  }
});

Deno.test("gossip: a node that was declared dead is considered alive again after resuming or restarting", () => {
  for (const isRestarted of [true, false]) {
    const world = new GossipWorld({ nodes: 3, seed: 11 });
    detection(world, (victim) => world.pause(nodeId(victim), 3_000));
    if (isRestarted) world.start(nodeId(3), 2_000);
    world.run(1_500);
    assert.deepEqual([world.standingOf(1, 3), world.standingOf(2, 3)], ["alive", "alive"]);
    assert.deepEqual([world.standingOf(3, 1), world.standingOf(3, 2)], ["alive", "alive"]);
  }
});

/** The datagrams per second of a voter and of all nodes together, after each pair has exchanged its first pings. */
function traffic(world: GossipWorld): { voter: number; all: number } {
  const sent = (ids: readonly number[]) => sum(ids.map((id) => world.sentBy(id).datagrams));
  const [voter, all] = [sent([2]), sent(world.ids)];
  world.run(20_000);
  return { voter: (sent([2]) - voter) / 20, all: (sent(world.ids) - all) / 20 };
}

Deno.test("gossip: the traffic of a voter does not grow with the cluster, and an observer adds one datagram per second", () => {
  for (const nodes of [5, 80]) {
    const world = new GossipWorld({ nodes, seed: 2 });
    world.run(1_000);
    const greetings = world.sentBy(2).datagrams;
    assert.ok(greetings < nodes * 5 + 20, `${greetings} for ${nodes}`);
    const { voter, all } = traffic(world);
    assert.ok(voter < 17 && all < 60 + nodes, `${voter} and ${all} for ${nodes}`);
  }
});

Deno.test("gossip: when every response is late, as on an overloaded machine, traffic does not grow with the cluster", () => {
  const [small, large] = [40, 100].map((nodes) => {
    const world = new GossipWorld({ nodes, seed: 2, delayMs: [600, 900] });
    world.run(10_000);
    return traffic(world).all;
  });
  assert.ok(large! < 1.5 * small!, `${small} and ${large}`);
});

Deno.test("gossip: two observers that missed each other's first pings meet soon after their link heals (seed 8275)", () => {
  const world = new GossipWorld({ nodes: 30 });
  world.passes = (from, to) => from < 29 || to < 29;
  world.run(10_000);
  assert.equal(world.standingOf(29, 30), null);
  world.passes = () => true;
  world.run(2_100);
  assert.deepEqual([world.standingOf(29, 30), world.standingOf(30, 29)], ["alive", "alive"]);
});

Deno.test("gossip: all observers learn within 1.1 s that a voter is dead, and then that it has returned", () => {
  const world = new GossipWorld({ nodes: 60 });
  const standings = () => new Set(world.ids.slice(3).map((id) => world.standingOf(id, 1)));
  world.run(SETTLED_MS);
  world.pause(nodeId(1), 2_000);
  world.run(1_100);
  assert.deepEqual(standings(), new Set(["dead"]));
  world.run(1_500);
  assert.deepEqual(standings(), new Set(["alive"]));
});

Deno.test("gossip: a node that freezes within a second of its own or a peer's start is declared dead within 1.6 s", () => {
  for (let seed = 1; seed <= 20; seed++) {
    const world = new GossipWorld({ nodes: 3, seed, loss: 0.01 });
    world.run(SETTLED_MS);
    world.start(nodeId(3), 2_000);
    world.run(20 + world.prng.below(1_000));
    const victim = nodeId(2 + seed % 2);
    const frozenMs = world.nowMs;
    world.pause(victim, 60_000);
    world.run(2_000);
    const other = victim === 2 ? 3 : 2;
    for (const by of [1, other]) {
      const found = world.beliefs.find((one) =>
        one.by === by && one.of === victim && one.standing === "dead"
      );
      assert.ok(found !== undefined && found.atMs - frozenMs < 1_600, `seed ${seed}: ${by} of ${victim}`);
    }
  }
});

Deno.test("gossip: two of five nodes that freeze together are both declared dead within 1.6 s", () => {
  for (let seed = 1; seed <= 20; seed++) {
    const world = new GossipWorld({ nodes: 5, seed, loss: 0.01 });
    const victims = [world.ids[seed % 3]!, world.ids[4]!];
    world.run(SETTLED_MS);
    for (const victim of victims) world.pause(victim, 60_000);
    world.run(1_600);
    for (const by of world.ids.filter((id) => !victims.includes(id))) {
      assert.deepEqual(
        victims.map((of) => world.standingOf(by, of)),
        ["dead", "dead"],
        `seed ${seed}: ${by}`,
      );
    }
  }
});

Deno.test("gossip: a node that repeatedly stalls for two seconds is never declared dead by a voter", () => {
  for (const nodes of [2, 3, 6]) {
    const world = new GossipWorld({ nodes, seed: nodes, delayMs: [0.2, 5] });
    for (let atMs = 5_000; atMs < 200_000; atMs += 5_000) {
      world.at(atMs + world.prng.below(600), () => world.stall(world.ids.at(-1)!, 2_000));
    }
    world.run(200_000);
    assert.deepEqual(world.beliefs.filter(({ by, standing }) => by <= 3 && standing === "dead"), []);
  }
});

Deno.test("gossip: a node that stalls permanently is declared dead within four seconds", () => {
  const world = new GossipWorld({ nodes: 3 });
  for (const ms of detection(world, (victim) => world.stall(nodeId(victim), 60_000))) {
    assert(ms < 4_000, `${ms} ms`);
  }
});

Deno.test("gossip: an observer pings a node that it counts as dead as soon as that node pings it", () => {
  const [voter, local, other] = [nodeId(1), nodeId(2), nodeId(3)];
  const gossip = new Gossip({ localId: local, incarnation: 1, random: (below) => below - 1 });
  const common = { to: local, about: other, incarnation: 1, number: 0, news: [] };
  gossip.step({ type: "members", ids: [voter, local, other], voters: [voter] }, 0);
  gossip.step({ type: "message", message: { ...common, kind: "response", from: other } }, 1);
  gossip.step({ type: "tick" }, 500);
  const news = [{ id: other, incarnation: 1, standing: "dead", witnesses: [] }] as const;
  gossip.step({ type: "message", message: { ...common, kind: "news", from: voter, news } }, 1_000);
  assert.equal(gossip.standingOf(other), "dead");
  const { effects } = gossip.step(
    { type: "message", message: { ...common, kind: "ping", from: other } },
    1_001,
  );
  const sent = effects.flatMap((one) =>
    one.type === "send" && one.message.to === other ? one.message.kind : []
  );
  assert.deepEqual(sent, ["response", "ping"]);
});
